/* SPDX-License-Identifier: Apache-2.0 */
/* Lines of "key:value", an empty line and a body: any of them gets a JSON object in response. */
#include "server/http/connect_body.h"
#include "server/http/connect_head.h"
#include "shard/base/assert.h"
#include "shard/base/working_memory.h"
#include "tests/unit/json/sample.pb-c.h"

enum {
    HEADERS_MAX = 16
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void convert(struct slice text)
{
    const ProtobufCMessageDescriptor *type = &json__test__sample__descriptor;
    struct buffer body = {0}, json = {0};
    struct problem problem;
    buffer_append_slice(&body, text);
    enum status status = connect_body_from_json(type, &body, &problem);
    if (status == STATUS_OK) {
        /* The decoder's limit on nesting may be lower than the JSON reader's. */
        status = connect_body_to_json(type, buffer_slice(&body), &json, &problem);
    }
    if (status != STATUS_OK) {
        connect_body_error(
            &(struct rpc_result){.status = status, .message = problem.message}, &json);
    }
    ASSERT(json.size >= 2 && json.data[0] == '{' && json.data[json.size - 1] == '}');
    buffer_close(&body);
    buffer_close(&json);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct rpc_method method = {.path = "/a.B/Get", .kind = RPC_UNARY};
    struct rpc_metadatum headers[HEADERS_MAX];
    struct connect_head head = {
        .verb = "POST", .method = &method, .headers = headers, .hosts = "a.test, b"};
    const uint8_t *end = data + size, *line_end, *colon;
    struct connect_call call;
    struct problem problem;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    while (head.header_count < HEADERS_MAX &&
           (line_end = memchr(data, '\n', (size_t)(end - data))) != NULL &&
           (colon = memchr(data, ':', (size_t)(line_end - data))) != NULL) {
        const struct rpc_metadatum raw = {
            slice_of(data, (size_t)(colon - data)),
            slice_of(colon + 1, (size_t)(line_end - colon - 1))};
        if (connect_header_copy(raw, &arena, &headers[head.header_count], &problem) ==
            STATUS_OK) {
            head.header_count++;
        }
        data = line_end + 1;
    }
    unsigned refusal = connect_head_check(&head, &call, &problem);
    ASSERT(refusal == 0 ? call.timeout_ms >= 0 : refusal >= 400);
    convert(slice_of(data, (size_t)(end - data)));
    arena_close(&arena);
    ASSERT(working_memory_used() == 0);
    return 0;
}
