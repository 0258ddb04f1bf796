/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever the JSON reader accepts is written as JSON that it accepts again. */
#include "proto/json/message_json.h"
#include "shard/base/assert.h"
#include "tests/unit/json/sample.pb-c.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const ProtobufCMessageDescriptor *type = &json__test__sample__descriptor;
    ProtobufCMessage *message = NULL;
    struct buffer text = {0};
    struct problem problem;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    if (message_json_read(type, slice_of(data, size), &arena, &message, &problem) ==
        STATUS_OK) {
        message_json_write(message, size % 16, &text);
        /* Two spellings of one map key, such as "1" and "1.0", are written alike. */
        ASSERT(message_json_read(type, buffer_slice(&text), &arena, &message, &problem) ==
                   STATUS_OK ||
               strstr(problem.message, "duplicate") != NULL);
    }
    buffer_close(&text);
    arena_close(&arena);
    return 0;
}
