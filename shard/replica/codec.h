/* SPDX-License-Identifier: Apache-2.0 */
/* What the codecs of commands (souk.internal.v1) share; stays in this directory. */
#ifndef SOUK_SHARD_REPLICA_CODEC_H
#define SOUK_SHARD_REPLICA_CODEC_H

#include "proto/souk/internal/v1/command.pb-c.h"
#include "shard/query/codec.h"
#include "shard/replica/command.h"
#include "shard/replica/work.h"

enum {
    COMMAND_KIND_FIELD_BASE = 10, /* field number of a kind in the command's oneof */
};

/* Version byte and message; TOO_LARGE past the arena's limit. */
enum status command_pack(const ProtobufCMessage *message, struct arena *arena,
                         struct slice *out_bytes);
/* The message in the arena; the memory that it took is capped. */
enum status command_unpack(const ProtobufCMessageDescriptor *descriptor,
                           struct slice bytes, struct arena *arena,
                           ProtobufCMessage **out_message);

/* clang-format off */
/* (KIND, kind): a command's kind, which selects the case of its oneof. */
#define MAPPING_ENCODE_KIND(kind) \
    MAPPING_CAST(out->command_case, (uint32_t)in->kind + COMMAND_KIND_FIELD_BASE)
#define MAPPING_DECODE_KIND(kind) \
    MAPPING_REQUIRE(in->command_case != 0, STATUS_VERSION) \
    MAPPING_CAST(out->kind, (uint32_t)in->command_case - COMMAND_KIND_FIELD_BASE)

/* (CASE, kind, KIND, ...): a row of the commands of one kind, and their last. A kind that reaches
 * (UNKNOWN, status) has no case. */
#define MAPPING_ENCODE_CASE(value, row, ...) \
    if (in->kind == (value)) { MAPPING_ENCODE_##row(__VA_ARGS__) return STATUS_OK; }
#define MAPPING_DECODE_CASE(value, row, ...) \
    if (out->kind == (value)) { MAPPING_DECODE_##row(__VA_ARGS__) return STATUS_OK; }
#define MAPPING_ENCODE_UNKNOWN(status) return status;
#define MAPPING_DECODE_UNKNOWN(status) return status;

/* (IDENTITY_ID, import): the import's id if the identity's kind is `import`, else the request's. */
#define MAPPING_ENCODE_IDENTITY_ID(import) \
    MAPPING_ALLOCATE(out->id, 1) \
    TRY(hash128_encode(in->kind == (import) ? &in->import_id : &in->request_id, out->id, arena));
#define MAPPING_DECODE_IDENTITY_ID(import) \
    TRY(hash128_decode(in->id, out->kind == (import) ? &out->import_id : &out->request_id, arena));

/* Rows of the messages that both tables use, each with structs of its own. */
#define IDENTITY_ROWS(import) \
    (ENUM, kind) (IDENTITY_ID, import) (NUMBER, fingerprint) (NUMBER, request_ms) (NUMBER, attempt) \
    (NUMBER, line) (NUMBER, prev_line) (NUMBER, imports_max) (NUMBER, imports_refused_max)
#define ATTRIBUTE_ROWS (BYTES, name) (ENUM, kind) (BYTES, text) (NUMBER, number)

CODEC(hash128, Hash128, struct hash128, (NUMBER, high) (NUMBER, low))
/* clang-format on */

#endif
