/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A single-pass protobuf encoder, driven by protobuf-c's descriptors. It writes the same bytes as
 * protobuf_c_message_pack.
 *
 *     struct packing packing;
 *     uint8_t *bytes = memory_alloc(pack_begin(&packing, message));
 *     pack_finish(&packing, bytes);
 *
 * It allocates nothing. Pure; any thread.
 */
#ifndef SOUK_PROTO_PACK_PACK_H
#define SOUK_PROTO_PACK_PACK_H

#include <protobuf-c/protobuf-c.h>

enum {
    PACK_SCRATCH_BYTES = 16 << 10, /* a larger message takes a second pass */
};

struct packing {
    const ProtobufCMessage *message;
    size_t size;
    uint8_t scratch[PACK_SCRATCH_BYTES];
};

/* Returns the size of the encoded message, which must not change until pack_finish. */
size_t pack_begin(struct packing *packing, const ProtobufCMessage *message);
/* Writes exactly that many bytes. */
void pack_finish(const struct packing *packing, uint8_t *out);

/* The size alone. */
size_t pack_size(const ProtobufCMessage *message);

#endif
