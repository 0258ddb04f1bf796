/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a list goes on: version, query kind, two be64, two byte strings, le32 check. The
 * check is seeded with the cluster's hash seed, so that other clusters' tokens and typing
 * errors are told apart; it is no secret.
 */
#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"

enum {
    TOKEN_VERSION = 1,
    TOKEN_CHECK_BYTES = 4,
    TOKEN_BYTES_MAX = 512,
};

static uint32_t token_check(const struct inventory *inventory, struct slice bytes)
{
    return (uint32_t)hash64(bytes, inventory->options.hash_seed);
}

static void token_wire(struct wire *wire, struct page_token *token)
{
    wire_version(wire, TOKEN_VERSION, TOKEN_VERSION, TOKEN_VERSION);
    WIRE_BYTE(wire, token->kind);
    wire_be64(wire, &token->first);
    wire_be64(wire, &token->second);
    wire_slice(wire, &token->id);
    wire_slice(wire, &token->sub_id);
}

struct slice token_encode(const struct inventory *inventory, struct arena *arena,
                          const struct page_token *token)
{
    struct buffer bytes;
    struct slice copy;
    buffer_init(&bytes);
    token_wire(WIRE_WRITER(&bytes), WIRE_MUTABLE(token));
    encode_le32(&bytes, token_check(inventory, buffer_slice(&bytes)));
    copy = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return copy;
}

enum status token_decode(const struct inventory *inventory, struct slice bytes,
                         enum inventory_query_kind kind, struct page_token *out_token)
{
    struct page_token token = {.kind = kind};
    struct slice body;
    if (bytes.size < TOKEN_CHECK_BYTES || bytes.size > TOKEN_BYTES_MAX) {
        return STATUS_BAD_TOKEN;
    }
    body = slice_of(bytes.data, bytes.size - TOKEN_CHECK_BYTES);
    struct wire *wire = WIRE_READER(body, NULL);
    token_wire(wire, &token);
    if (load_le32(body.data + body.size) != token_check(inventory, body) ||
        wire_finish(wire) != STATUS_OK || token.kind != kind) {
        return STATUS_BAD_TOKEN;
    }
    *out_token = token;
    return STATUS_OK;
}
