/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/json_request.h"

#include <stdio.h>
#include <string.h>

#include "client/lib/client.h"
#include "client/lib/error.h"
#include "client/lib/rows.h"
#include "proto/json/message_field.h"
#include "proto/json/message_json.h"

_Static_assert((int)SOUK_JSON_PROTO_NAMES == (int)MESSAGE_JSON_PROTO_NAMES &&
                   (int)SOUK_JSON_DEFAULTS == (int)MESSAGE_JSON_DEFAULTS &&
                   (int)SOUK_JSON_NUMBERS == (int)MESSAGE_JSON_NUMBERS &&
                   (int)SOUK_JSON_INDENT == (int)MESSAGE_JSON_INDENT,
               "the public format options are passed to the converter unchanged");

/* Gives each write in a request its request_id and request_time. */
struct keys {
    struct arena *arena;
    const char *base;     /* the first key handed out, and the stem of the others */
    int64_t base_time_ms; /* for keys derived from the base */
    int64_t time_ms;      /* the caller's request time, or 0 */
    int64_t now_ms;
    size_t count;          /* keys handed out */
    const char *first_own; /* the first key that came with the JSON */
};

static char *keys_next(struct keys *keys)
{
    size_t size = strlen(keys->base) + sizeof ".18446744073709551615";
    char *key = arena_alloc(keys->arena, size);
    if (keys->count == 0) {
        snprintf(key, size, "%s", keys->base);
    } else {
        snprintf(key, size, "%s.%zu", keys->base, keys->count);
    }
    keys->count++;
    return key;
}

static void keys_fill_write(struct keys *keys, char **request_id,
                            Google__Protobuf__Timestamp **request_time)
{
    int64_t time_ms = keys->now_ms;
    int64_t uuid_time_ms = 0;
    if ((*request_id)[0] == '\0') {
        *request_id = keys_next(keys);
        time_ms = keys->base_time_ms;
    } else if (keys->first_own == NULL) {
        keys->first_own = *request_id;
    }
    if (*request_time != NULL) {
        return;
    }
    if (keys->time_ms != 0) {
        *request_time = convert_time(keys->arena, keys->time_ms);
    } else if (!uuid7_time_ms(slice_from_string(*request_id), &uuid_time_ms)) {
        *request_time = convert_time(keys->arena, time_ms);
    }
}

/* The singular field of this name and type, or NULL. */
static void *keys_member(ProtobufCMessage *message, const char *name, ProtobufCType type)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    if (field == NULL || field->type != type ||
        field->label == PROTOBUF_C_LABEL_REPEATED || message_field_in_oneof(field)) {
        return NULL;
    }
    return message_member(message, field->offset);
}

/* A write is a message with request_id and request_time; a batch has them in its items. */
/* NOLINTNEXTLINE(misc-no-recursion): limited by MESSAGE_JSON_DEPTH_MAX. */
static void keys_fill(struct keys *keys, ProtobufCMessage *message)
{
    void *request_id = keys_member(message, "request_id", PROTOBUF_C_TYPE_STRING);
    void *request_time = keys_member(message, "request_time", PROTOBUF_C_TYPE_MESSAGE);
    if (request_id != NULL && request_time != NULL) {
        keys_fill_write(keys, request_id, request_time);
        return;
    }
    /* An event's id is its idempotency key, which the caller must choose. */
    char **event_id = keys_member(message, "event_id", PROTOBUF_C_TYPE_STRING);
    if (event_id != NULL && (*event_id)[0] != '\0' && keys->first_own == NULL) {
        keys->first_own = *event_id;
    }
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
            struct message_values values = message_field_values(message, field);
            ProtobufCMessage *const *children = (const void *)values.first;
            for (size_t child = 0; child < values.count; child++) {
                keys_fill(keys, children[child]);
            }
        }
    }
}

static struct keys keys_new(struct souk_client *client,
                            const struct souk_json_request *input, struct arena *arena)
{
    struct keys keys = {.arena = arena,
                        .time_ms = input->request_time_ms,
                        .now_ms = client_now(client).wall_ms};
    char fresh[UUID_TEXT_BYTES + 1];
    client_request_id(client, fresh);
    keys.base =
        arena_string(arena, input->request_id != NULL ? input->request_id : fresh);
    if (!uuid7_time_ms(slice_from_string(keys.base), &keys.base_time_ms)) {
        keys.base_time_ms = keys.now_ms;
    }
    return keys;
}

enum souk_code json_request_build(struct souk_client *client,
                                  const struct rpc_method *rpc,
                                  const struct souk_json_request *input,
                                  struct arena *arena, struct json_request *out_request,
                                  struct souk_error *out_error)
{
    struct keys keys = keys_new(client, input, arena);
    ProtobufCMessage *message = NULL;
    struct problem problem;
    if (message_json_read(rpc->request,
                          slice_from_string(input->json != NULL ? input->json : "{}"),
                          arena, &message, &problem) != STATUS_OK) {
        return error_set(out_error, problem.status, problem.field, "%s%s%s",
                         problem.field, problem.field[0] != '\0' ? ": " : "",
                         problem.message);
    }
    /* A Get method never writes: the request_id of GetOutcome names an earlier request. */
    if (strncmp(api_short_name(rpc), "Get", strlen("Get")) != 0) {
        keys_fill(&keys, message);
    }
    const char *request_id = keys.count > 0 ? keys.base : keys.first_own;
    if (request_id == NULL &&
        (input->request_id != NULL || input->request_time_ms != 0)) {
        return error_set(out_error, STATUS_INVALID, "request_id",
                         "this request to %s takes no idempotency key",
                         api_short_name(rpc));
    }
    if (input->request_id != NULL && strcmp(request_id, input->request_id) != 0) {
        return error_set(out_error, STATUS_INVALID, "request_id",
                         "the JSON already has another request_id");
    }
    *out_request = (struct json_request){message, request_id};
    return SOUK_OK;
}
