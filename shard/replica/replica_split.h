/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's part in a split (shard/placement/split.h): turning the rows of a retired parent into
 * its children's. Rows are keyed by hash, so few are copied (shard/inventory/split.h). Both
 * children start at the index of the freeze, with an empty log.
 *
 * The caller closes the parent, then writes `log` and then `state`. `state` is atomic and marks
 * the parent as done, so a crash at any point only repeats the work. A node without the frozen
 * state, because its replica had been replaced, deletes what it has of the parent.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_SPLIT_H
#define SOUK_SHARD_REPLICA_REPLICA_SPLIT_H

#include "shard/inventory/split.h"
#include "shard/placement/directory.h"
#include "shard/replica/replica.h"

struct replica_split {
    struct log_batch log; /* may be empty */
    struct store_batch state;
    uint64_t parent_replica_id; /* whose log can be forgotten afterwards; 0: none */
    struct replica_split_child {
        uint64_t replica_id; /* 0: this node gets none */
        bool campaigns;      /* it is to be the first leader */
    } children[2];
};

struct replica_split_node {
    uint64_t node_id;
    uint64_t hash_seed; /* of the cluster */
    /* Optional. From feature level 3 on, a large conversion writes some rows early. */
    enum status (*write_stage)(void *context, struct store_batch *batch);
    void *context;
    struct store_batch *activity; /* optional: from replica_halves_begin */
    struct log_store *log;        /* optional: keeps the parent's log for the archive */
};

/*
 * Changes the store only through `write_stage`. `directory` names the children's replicas, and its layout has retired
 * the parent. ALREADY_EXISTS: it was done before. Close `out_split` whatever the status.
 */
MUST_USE enum status replica_split_prepare(struct store *store,
                                           const struct directory *directory,
                                           struct replica_split_node node,
                                           uint64_t parent_id,
                                           struct replica_split *out_split);
void replica_split_close(struct replica_split *split);
/* Finishes every split of the layout. Before any replica is open; blocks on store and log. */
MUST_USE enum status replica_split_catch_up(struct store *store, struct log_store *log,
                                            const struct directory *directory,
                                            struct replica_split_node node);

/* Replaces `layout` by the one that this store last converted to, if that is newer. */
MUST_USE enum status replica_layout_read(struct store *store, struct layout *layout);
void replica_layout_put(struct store_batch *batch, const struct layout *layout);

/* The applied state of the directory's replica, until the next call that changes it. */
const struct directory *replica_directory(const struct replica *replica);

/* --- Freezing the parent (replica_freeze.h) -------------------------------------------- */

/* As souk.internal.v1.FreezeResponse. */
struct freeze_state {
    uint64_t replica_id;
    uint64_t operation;
    bool frozen;
    bool durable;
    bool ready;
};

MUST_USE enum status replica_freeze_request(uint64_t operation, bool thaw,
                                            struct arena *arena,
                                            struct replica_query *out_query);
MUST_USE enum status replica_freeze_response(struct slice response, struct arena *arena,
                                             struct freeze_state *out_state);
/* Appends the key of a shard's freeze, which a restore drops. */
void replica_freeze_key(uint64_t shard_id, struct buffer *key);

#endif
