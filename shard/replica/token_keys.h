/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keys that sign tokens, as a row of the metadata group (feature level 3). A rotation first
 * adds a key, so that every node accepts it, and then activates it. No query returns the row.
 */
#ifndef SOUK_SHARD_REPLICA_TOKEN_KEYS_H
#define SOUK_SHARD_REPLICA_TOKEN_KEYS_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/secret.h"
#include "shard/base/status.h"

struct replica;

enum {
    TOKEN_KEYS_COMMAND_KIND = 81, /* among the commands of the metadata group */
    TOKEN_KEYS_KEPT = 64,
};

/* Zeroed before the first rotation. Key 0 is that of cluster_secrets, and is not stored here. */
struct token_keys {
    uint64_t newest_id;
    uint64_t signing_id;
    struct secret secrets[TOKEN_KEYS_KEPT]; /* by id modulo their number */
};

static inline uint64_t token_keys_oldest(uint64_t newest_id)
{
    return newest_id < TOKEN_KEYS_KEPT ? 0 : newest_id - TOKEN_KEYS_KEPT + 1;
}

/* The log command that adds or activates a key. Its outcome has the signing id in
 * directory.replica_id. TOO_LARGE. */
MUST_USE enum status token_keys_command(const struct secret *secret, bool activate,
                                        struct arena *arena, struct slice *out_command);
/* Applies the payload of that command; repeating it changes nothing. INVALID. */
MUST_USE enum status token_keys_apply(struct token_keys *keys, struct slice payload,
                                      struct arena *arena);

/* Appends the key of the row, which a restore drops. */
void token_keys_row_key(struct buffer *key);
void token_keys_encode(const struct token_keys *keys, struct buffer *out);
/* CHECKSUM. */
MUST_USE enum status token_keys_decode(struct slice bytes, struct token_keys *out_keys);
uint64_t token_keys_digest(const struct token_keys *keys);

/* As applied by this replica of the metadata group. NULL while it has no state. */
const struct token_keys *token_keys_of(const struct replica *replica);

#endif
