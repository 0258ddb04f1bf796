/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Splitting a shard, as the directory records it and its leader decides it. One split runs at
 * a time, and any leader continues it.
 *
 *     BEGIN -- the parent is frozen, and every replica has that on disk --> COMMIT
 *       |
 *       +---> ABORT -- the parent is thawed --> END
 *
 * COMMIT retires the parent and places two children on its nodes. Each node then converts its
 * own rows (shard/replica/replica_split.h). The parent never thaws after COMMIT, and the
 * children do not exist before it, so no key has two serving shards. Pure; any thread.
 */
#ifndef SOUK_SHARD_PLACEMENT_SPLIT_H
#define SOUK_SHARD_PLACEMENT_SPLIT_H

#include "shard/placement/directory.h"

enum {
    SPLIT_SILENCE_MS = 2000, /* of a replica, before the attempt is aborted */
    SPLIT_FREEZE_MS = 10000, /* the longest that an attempt may take */
};

/* Stored in the log: do not renumber. */
enum split_phase {
    SPLIT_BEGIN = 1,
    SPLIT_COMMIT = 2,
    SPLIT_ABORT = 3,
    SPLIT_END = 4,
};

struct split_command {
    enum split_phase phase;
    uint64_t operation; /* BEGIN: one above the layout's; else the running one */
    uint64_t shard_id;  /* BEGIN */
    struct slice seed; /* BEGIN: layout_encode; used if the directory has no layout yet */
    uint64_t cut;      /* COMMIT: the first hash of the upper child */
    uint64_t
        replica_ids[DIRECTORY_NODES_MAX]; /* COMMIT: those that confirmed, ascending */
    uint32_t replica_count;
};

/*
 * ETAG_MISMATCH: not the operation or the phase that is due. NOT_FOUND: no such serving shard.
 * INVALID: a cut outside the range. SHARD_MOVING: the replicas that confirmed
 * are not the parent's. QUANTITY_LIMIT: no room for the children.
 */
MUST_USE enum status split_apply(struct directory *directory,
                                 const struct split_command *command);

/* The shard to split next for the counts or the size limit of the spec; 0: none.
 * `layout` is the directory's, or the store's first
 * one if it has none yet. */
uint64_t split_wanted(const struct directory *directory, const struct layout *layout,
                      uint32_t buckets);

/* Whether release 0.4 would split the store by size without a setting: it began with one SKU shard, at feature
 * level 4 or above. Its manifest may then name fewer SKU shards than it has. */
bool split_by_default(uint32_t first_sku_shards, uint32_t first_feature_level);
/* Whether shards.sku is a minimum under this value of the setting sku_shard_max_bytes. */
bool split_count_is_minimum(int64_t setting, bool by_default);
/* The SKU shard to split for that setting; 0: none. The directory records sizes only with a spec,
 * so without one `measured` has them. */
uint64_t split_outgrown(const struct directory *directory, const struct layout *layout,
                        const struct sizes *measured, uint64_t max_bytes);

/* The upper half of the newest split; NULL: there was none. A node opens both halves together. */
const struct layout_shard *split_newest_half(const struct layout *layout);
/* The number of shards of one table at which every voter of the spec gets a replica; 0: a table has as many.
 * The tables are balanced separately, so their shards do not add up. */
uint32_t split_advised_count(const struct spec *spec, uint32_t sku_shards,
                             uint32_t customer_shards);

/* How many splits the spec takes in all by the present sizes, a running one included. */
uint32_t split_count_left(const struct directory *directory, const struct layout *layout,
                          uint32_t buckets);

struct split_forecast {
    uint64_t shard_id;
    uint64_t pause_ms; /* 0: its size is not known */
};

/* Writes the shards that would be split, in order and by the present sizes, to `out_splits`.
 * Returns their number, or limit + 1 if there are more. */
size_t split_preview(const struct directory *directory, const struct layout *layout,
                     uint32_t buckets, size_t limit, struct split_forecast *out_splits);

/* What one replica of the parent said. */
struct split_report {
    uint64_t replica_id;
    uint64_t node_id;
    bool answered;      /* and it is that replica */
    bool ready;         /* it hears its leader and is not far behind */
    uint64_t frozen_by; /* the operation whose freeze it has on disk; 0: none */
};

struct split_survey {
    struct split_report reports[DIRECTORY_NODES_MAX];
    uint32_t count;
};

/* Lists the replicas that are to stay; `node_id` is this node's. One that is leaving gets no
 * child, so it need not respond. Nor does a reader: without the frozen state, it copies the children. */
void split_survey_begin(const struct directory *directory, uint64_t shard_id,
                        uint64_t node_id, struct split_survey *out_survey);
/* Has every replica answered that it is ready? */
bool split_survey_ready(const struct split_survey *survey);

enum split_action {
    SPLIT_WAIT,
    SPLIT_DO_FREEZE,
    SPLIT_DO_COMMIT,
    SPLIT_DO_ABORT,
};
/* For a running attempt. `unready_ms`: since the last survey that found all replicas ready. */
enum split_action split_decide(const struct split_survey *survey, uint64_t operation,
                               uint64_t running_ms, uint64_t unready_ms);

#endif
