/* SPDX-License-Identifier: Apache-2.0 */
#include "server/http/connect_body.h"

#include <string.h>

#include "google/rpc/error_details.pb-c.h"
#include "google/rpc/status.pb-c.h"
#include "proto/json/message_json.h"
#include "proto/pack/pack.h"
#include "proto/rpc/rpc_message.h"
#include "shard/base/assert.h"
#include "shard/base/base64.h"
#include "shard/base/working_memory.h"

enum {
    CONNECT_VALUE_BYTES = 256, /* the most that jansson takes for a value, besides text */
    CONNECT_SCRATCH_BYTES = 8192,
};

static const struct {
    const char *name;
    unsigned http_status;
} connect_codes[] = {
    [STATUS_CODE_OK] = {"ok", 200},
    [STATUS_CODE_CANCELLED] = {"canceled", 499},
    [STATUS_CODE_UNKNOWN] = {"unknown", 500},
    [STATUS_CODE_INVALID_ARGUMENT] = {"invalid_argument", 400},
    [STATUS_CODE_DEADLINE_EXCEEDED] = {"deadline_exceeded", 504},
    [STATUS_CODE_NOT_FOUND] = {"not_found", 404},
    [STATUS_CODE_ALREADY_EXISTS] = {"already_exists", 409},
    [STATUS_CODE_PERMISSION_DENIED] = {"permission_denied", 403},
    [STATUS_CODE_RESOURCE_EXHAUSTED] = {"resource_exhausted", 429},
    [STATUS_CODE_FAILED_PRECONDITION] = {"failed_precondition", 400},
    [STATUS_CODE_ABORTED] = {"aborted", 409},
    [STATUS_CODE_OUT_OF_RANGE] = {"out_of_range", 400},
    [STATUS_CODE_UNIMPLEMENTED] = {"unimplemented", 501},
    [STATUS_CODE_INTERNAL] = {"internal", 500},
    [STATUS_CODE_UNAVAILABLE] = {"unavailable", 503},
    [STATUS_CODE_DATA_LOSS] = {"data_loss", 500},
    [STATUS_CODE_UNAUTHENTICATED] = {"unauthenticated", 401},
};

static const ProtobufCMessageDescriptor *const connect_detail_types[] = {
    &google__rpc__error_info__descriptor,
    &google__rpc__retry_info__descriptor,
    &google__rpc__bad_request__descriptor,
    &google__rpc__precondition_failure__descriptor,
};

unsigned connect_http_status(enum status status)
{
    return connect_codes[status_code(status)].http_status;
}

bool connect_key_is_binary(struct slice key)
{
    return key.size > 4 && memcmp(key.data + key.size - 4, "-bin", 4) == 0;
}

void connect_append_base64(struct buffer *out, struct slice bytes)
{
    base64_encode(bytes, BASE64_JSON,
                  (char *)buffer_extend(out, (bytes.size + 2) / 3 * 4));
    out->size -= (3 - bytes.size % 3) % 3;
}

/* --- Messages -------------------------------------------------------------------------- */

/* An upper bound: every value but the outermost follows a bracket or a comma. */
static size_t json_count_values(struct slice text)
{
    size_t count = 1;
    bool quoted = false;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        if (quoted && byte == '\\') {
            i++;
        } else if (byte == '"') {
            quoted = !quoted;
        } else if (!quoted && (byte == '{' || byte == '[' || byte == ',')) {
            count++;
        }
    }
    return count;
}

enum status connect_body_from_json(const ProtobufCMessageDescriptor *descriptor,
                                   struct buffer *body, struct problem *problem)
{
    _Alignas(16) uint8_t scratch[CONNECT_SCRATCH_BYTES];
    struct arena arena;
    ProtobufCMessage *message = NULL;
    size_t values = json_count_values(buffer_slice(body));
    size_t tree_bytes = values * CONNECT_VALUE_BYTES + body->size;
    if (body->size == 0) {
        return STATUS_OK;
    }
    if (values > CONNECT_JSON_VALUES_MAX) {
        return problem_set(problem, STATUS_TOO_LARGE, "",
                           "the request has more than %d JSON values; send less at once",
                           CONNECT_JSON_VALUES_MAX);
    }
    arena_init(&arena, scratch, sizeof scratch, 0);
    arena_charge(&arena, NULL);
    working_memory_add(tree_bytes);
    enum status status =
        message_json_read(descriptor, buffer_slice(body), &arena, &message, problem);
    working_memory_remove(tree_bytes);
    if (status == STATUS_OK) {
        struct packing packing;
        buffer_clear(body);
        pack_finish(&packing, buffer_extend(body, pack_begin(&packing, message)));
    } else if (problem->field[0] != '\0') {
        const struct problem cause = *problem;
        problem_set(problem, status, cause.field, "%s: %s", cause.field, cause.message);
    }
    arena_close(&arena);
    return status;
}

enum status connect_body_to_json(const ProtobufCMessageDescriptor *descriptor,
                                 struct slice packed, struct buffer *out,
                                 struct problem *problem)
{
    _Alignas(16) uint8_t scratch[CONNECT_SCRATCH_BYTES];
    struct arena arena;
    struct problem cause;
    ProtobufCMessage *message = NULL;
    arena_init(&arena, scratch, sizeof scratch, 0);
    arena_charge(&arena, NULL);
    enum status status =
        rpc_message_unpack(descriptor, packed, false, &arena, &message, &cause);
    if (status == STATUS_OK) {
        message_json_write(message, 0, out);
    } else {
        status = problem_set(problem, STATUS_INTERNAL, "",
                             "the response cannot be written as JSON: %s", cause.message);
    }
    arena_close(&arena);
    return status;
}

/* --- Errors ---------------------------------------------------------------------------- */

static void append_text(struct buffer *out, const char *text)
{
    buffer_append_slice(out, slice_from_string(text));
}

/* `debug` repeats the value as JSON, for clients without a protobuf library. */
static void error_append_detail(const Google__Protobuf__Any *any, struct arena *arena,
                                struct buffer *out)
{
    const char *type = strrchr(any->type_url, '/') + 1;
    struct slice value = slice_of(any->value.data, any->value.len);
    append_text(out, "{\"type\":");
    message_json_write_string(type, out);
    append_text(out, ",\"value\":\"");
    connect_append_base64(out, value);
    append_text(out, "\"");
    for (size_t i = 0; i < sizeof connect_detail_types / sizeof(void *); i++) {
        ProtobufCMessage *detail = NULL;
        if (strcmp(connect_detail_types[i]->name, type) == 0 &&
            rpc_message_unpack(connect_detail_types[i], value, false, arena, &detail,
                               NULL) == STATUS_OK) {
            append_text(out, ",\"debug\":");
            message_json_write(detail, 0, out);
        }
    }
    append_text(out, "}");
}

void connect_body_error(const struct rpc_result *result, struct buffer *out)
{
    const struct rpc_status plain = {.status = result->status,
                                     .message = result->message};
    struct arena arena;
    ProtobufCMessage *message = NULL;
    ASSERT(result->status != STATUS_OK);
    arena_init(&arena, NULL, 0, 0);
    struct slice details =
        result->details.size > 0 ? result->details : rpc_status_encode(&plain, &arena);
    append_text(out, "{\"code\":");
    message_json_write_string(connect_codes[status_code(result->status)].name, out);
    if (rpc_message_unpack(&google__rpc__status__descriptor, details, false, &arena,
                           &message, NULL) == STATUS_OK) {
        const Google__Rpc__Status *status = (const Google__Rpc__Status *)message;
        append_text(out, ",\"message\":");
        message_json_write_string(status->message, out);
        append_text(out, ",\"details\":[");
        for (size_t i = 0; i < status->n_details; i++) {
            append_text(out, i > 0 ? "," : "");
            error_append_detail(status->details[i], &arena, out);
        }
        append_text(out, "]");
    }
    append_text(out, "}");
    arena_close(&arena);
}
