/* SPDX-License-Identifier: Apache-2.0 */
/*
 * repack TYPE: decodes messages as the server and libsouk do, and encodes them again. On stdin and
 * stdout, each message follows its size as a 32-bit integer in the machine's byte order.
 */
#include <stdio.h>
#include <string.h>

#include "proto/rpc/rpc_message.h"
#include "proto/souk/v1/catalog.pb-c.h"
#include "proto/souk/v1/hold.pb-c.h"
#include "proto/souk/v1/import.pb-c.h"
#include "proto/souk/v1/merchandising.pb-c.h"
#include "tests/unit/json/sample.pb-c.h"

static const ProtobufCMessageDescriptor *const types[] = {
    &json__test__sample__descriptor,
    &souk__v1__upsert_sku_request__descriptor,
    &souk__v1__import_row__descriptor,
    &souk__v1__create_hold_response__descriptor,
    &souk__v1__merchandising_spec__descriptor,
};

static bool repack(const ProtobufCMessageDescriptor *type, uint32_t size,
                   struct arena *arena)
{
    uint8_t *bytes = arena_alloc(arena, size + 1);
    ProtobufCMessage *message;
    struct problem problem;
    if (fread(bytes, 1, size, stdin) != size) {
        return false;
    }
    if (rpc_message_unpack(type, slice_of(bytes, size), true, arena, &message,
                           &problem) != STATUS_OK) {
        fprintf(stderr, "%s: %s\n", problem.field, problem.message);
        return false;
    }
    size = (uint32_t)protobuf_c_message_get_packed_size(message);
    bytes = arena_alloc(arena, size + 1);
    (void)protobuf_c_message_pack(message, bytes);
    return fwrite(&size, sizeof size, 1, stdout) == 1 &&
           fwrite(bytes, 1, size, stdout) == size;
}

int main(int argc, char **argv)
{
    const ProtobufCMessageDescriptor *type = NULL;
    for (size_t i = 0; argc == 2 && i < sizeof types / sizeof types[0]; i++) {
        type = strcmp(argv[1], types[i]->name) == 0 ? types[i] : type;
    }
    bool good = type != NULL;
    for (uint32_t size; good && fread(&size, sizeof size, 1, stdin) == 1;) {
        struct arena arena;
        arena_init(&arena, NULL, 0, 0);
        good = repack(type, size, &arena);
        arena_close(&arena);
    }
    return good ? 0 : 1;
}
