/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A plain reference for holds over several shards, once everything that shards tell each
 * other has arrived: arrays, loops, the rules of the design, no shard. It knows SKUs
 * "S0".. and locations "L0".., and which SKUs lie together.
 */
#ifndef SOUK_TESTS_MODEL_SHARDS_MODEL_H
#define SOUK_TESTS_MODEL_SHARDS_MODEL_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/status.h"

enum {
    SHARDS_MODEL_SKUS = 9,
    SHARDS_MODEL_LOCATIONS = 2,
    SHARDS_MODEL_LINES = 4,
    SHARDS_MODEL_HOLDS = 20000,
    SHARDS_MODEL_ANYWHERE = -1, /* a line without a location */
};

enum shards_model_state {
    SHARDS_MODEL_HELD = 1, /* numbers of souk.v1 */
    SHARDS_MODEL_COMMITTED = 2,
    SHARDS_MODEL_FULFILLED = 3,
    SHARDS_MODEL_RELEASED = 4,
    SHARDS_MODEL_EXPIRED = 5,
    SHARDS_MODEL_CANCELLED = 6,
};

enum shards_model_change {
    SHARDS_MODEL_EXTEND,
    SHARDS_MODEL_COMMIT,
    SHARDS_MODEL_RELEASE,
    SHARDS_MODEL_FULFIL,
    SHARDS_MODEL_CANCEL,
};

struct shards_model_line {
    int sku, location;
    int64_t quantity;
    bool left; /* fulfilled */
};

struct shards_model_hold {
    enum shards_model_state state;
    struct shards_model_line lines[SHARDS_MODEL_LINES];
    int line_count;
    int home; /* the SKU whose shard decides: of the first line, or of the hold it replaced */
    int64_t create_ms, expire_ms;
    bool partly; /* COMMITTED: less than it had */
};

struct shards_model_level {
    int64_t on_hand, held, committed, damaged;
};

struct shards_model {
    int shard_of[SHARDS_MODEL_SKUS];
    struct shards_model_level levels[SHARDS_MODEL_SKUS][SHARDS_MODEL_LOCATIONS];
    struct shards_model_hold *holds;
    int hold_count;
    int64_t now_ms, ttl_ms, life_ms;
    /* Of what is created next: */
    bool best_effort; /* as much as there is will do */
    int nearest;      /* the location to take from if it has enough; -1: where most is */
};

/* Time passes, and every shard hears of it. */
void shards_model_time(struct shards_model *model, int64_t now_ms);
/* OK: the hold is made (the newest), its lines placed, and as long as what it has of them.
 * INSUFFICIENT_STOCK: nothing is. */
enum status shards_model_create(struct shards_model *model,
                                const struct shards_model_line *lines, int line_count);
/* The same in the place of others, which go if it is made. */
enum status shards_model_replace(struct shards_model *model,
                                 const struct shards_model_line *lines, int line_count,
                                 const int *replaces, int replace_count);
enum status shards_model_end(struct shards_model *model, int hold,
                             enum shards_model_change change);
/* A commit that takes the units again if the hold has expired, or nothing. Of one SKU so
 * many are sold, and nothing else; below 0: all is. */
enum status shards_model_commit_late(struct shards_model *model, int hold, int sku,
                                     int64_t units);
/* A partial commit: so many units of this SKU are sold, and nothing else. */
enum status shards_model_commit_part(struct shards_model *model, int hold, int sku,
                                     int64_t units);
/* Stock is counted; never below 0. */
void shards_model_set(struct shards_model *model, int sku, int location, int64_t units);
/* Units come or go, of those on hand or of the damaged ones; no bucket ends below 0. */
enum status shards_model_adjust(struct shards_model *model, int sku, int location,
                                bool damaged, int64_t units);
/* Sound units go to another location, or break where they lie (to == from): only then may they
 * be promised. */
enum status shards_model_carry(struct shards_model *model, int sku, int from, int to,
                               int64_t units);

#endif
