/* SPDX-License-Identifier: Apache-2.0 */
/* The log generator that the files apply_bytes*.c share. */
#ifndef SOUK_TESTS_MODEL_APPLY_BYTES_H
#define SOUK_TESTS_MODEL_APPLY_BYTES_H

#include "shard/base/rng.h"
#include "shard/inventory/inventory.h"

enum {
    ENTRIES = 40000, /* a fifth at each feature level */
    SKUS = 8,
    PLACES = 3,
    LOT_SKUS = 4, /* K0 to K3 */
    LOTS = 6,
    CHANNELS = 2,
    HOLDS = 6, /* the newest: others have expired */
    START_MS = 1700000000,
    SHARDS = 2,
    SEED = 9,
    KINDS = 256,
    PREPARE_MS = 2000,
};

struct shard {
    struct store *store;
    struct inventory *inventory;
    struct key_range range;
    uint64_t index;
    uint64_t sequence; /* of the source's last item that lies here */
};

struct log_maker {
    struct shard shards[SHARDS];
    uint64_t outcomes; /* a hash over all of them */
    uint32_t feature_level;
    uint64_t done[KINDS];     /* commands carried out, by kind */
    uint64_t sequence, lines; /* of the source; of the import */
    struct inventory_source source;
    uint64_t deleted_epoch; /* of the source that is opened and deleted again */
    struct rng rng;
    struct arena arena;
    struct inventory_hold_id holds[HOLDS];
    uint64_t hold_count, requests;
    int64_t now_ms;
};

/* These two advance the generator. C leaves the order of operands, arguments and initializers
 * open, so two calls in one expression may give each compiler a different log. */
uint64_t pick(struct log_maker *maker, uint64_t bound);
struct slice pick_name(struct log_maker *maker, char letter, uint64_t count);

/* Gives a complete command a new request id. */
void make_identity(struct log_maker *maker, struct inventory_command *command);
struct shard *shard_of(struct log_maker *maker, uint64_t hash);
void shard_apply(struct log_maker *maker, struct shard *shard,
                 const struct inventory_command *command, struct inventory_outcome *out);
void shards_talk(struct log_maker *maker);

/* Applies a client's request at the shard that it is routed to. */
struct inventory_outcome request(struct log_maker *maker,
                                 struct inventory_command *command);

/* One random operation of that feature level. */
void apply_level_3(struct log_maker *maker);
void apply_level_4(struct log_maker *maker);

#endif
