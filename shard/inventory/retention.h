/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How long a SKU shard keeps ended holds and its ledger. The leader plans what leaves early from
 * the shard's allowance, and a TICK carries the plan; apply never looks at the allowance.
 */
#ifndef SOUK_SHARD_INVENTORY_RETENTION_H
#define SOUK_SHARD_INVENTORY_RETENTION_H

#include "shard/base/buffer.h"
#include "shard/base/list.h"
#include "shard/inventory/command.h"

struct hold_row;
struct inventory;
struct store_batch;

struct inventory_allowance {
    uint64_t request_bytes;
    uint64_t ended_bytes;
    int64_t ledger_retention_ms; /* 0: keep */
    int64_t now_ms;
};
void inventory_allow(struct inventory *inventory,
                     const struct inventory_allowance *allowance);

struct inventory_usage {
    uint64_t fixed_bytes;
    uint64_t ended_bytes;
    /* Log times since which all are kept; 0: none has left before its time. */
    int64_t requests_from_ms;
    int64_t expired_from_ms;
    uint64_t sources;
    uint64_t unowned_holds;
};
struct inventory_usage inventory_usage(const struct inventory *inventory);
/* Whether a TICK would free memory that is over the allowance. Cheap. */
bool inventory_over_allowance(const struct inventory *inventory);

/* Whether its outcome is remembered and final, so that asking again takes no memory. */
bool inventory_request_decided(const struct inventory *inventory,
                               struct hash128 request_id);

/* --- Within shard/inventory ------------------------------------------------------------ */

struct retention {
    /* Replicated. Expired holds are apart from `ended`, because they are kept for a whole day. */
    struct list expired;
    uint64_t ledger_floor; /* the ledger below this log index is deleted */
    /* This replica's own. */
    uint64_t floor_collected;
    uint64_t floor_swept;    /* of the last pass over the ledger's index that was begun */
    struct buffer sweep_key; /* where that pass resumes; empty: it has ended */
    uint64_t ended_max_bytes; /* 0: no limit */
    int64_t ledger_ms;
    uint64_t hold_bytes;     /* of all holds in memory */
    int64_t expired_from_ms; /* end of the last one that left early */
};

/* Queues a hold that has ended and has its end_sequence. */
void retention_hold_ended(struct inventory *inventory, struct hold_row *hold);
/* At the end of each entry: forgets the holds whose time is over. */
void retention_forget_old(struct inventory *inventory);
/* Fills the tick's fields of level 2; false if they ask for nothing. Reads the store. */
bool retention_plan(const struct inventory *inventory, int64_t bounded_ms,
                    struct inventory_tick *tick);
void retention_apply(struct inventory *inventory, const struct inventory_tick *tick);
/* After the ledger's blocks in the batch. */
void retention_collect(struct inventory *inventory, struct store_batch *batch);
/* ROW_LEDGER_FLOOR. CHECKSUM, VERSION. */
MUST_USE enum status retention_decode(struct slice value, uint64_t *out_floor);
MUST_USE enum status retention_load(struct inventory *inventory, struct slice value);

#endif
