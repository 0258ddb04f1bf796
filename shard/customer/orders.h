/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The orders of a shard's actors (feature level 3).
 *
 * A report from an order's SKU shard (shard/base/sale.h) becomes purchases, cancellations and
 * returns in the buyer's history. The order's row has the last version that was stored, so a report
 * that comes again adds nothing, however late. Only the first report names the buyer. Later ones find
 * the row by the hold id, and are dropped once an erasure has deleted it.
 *
 * A shop may send an order's purchases as events that name the hold. After the first report they are
 * duplicates. Before it they are stored and noted in the row, and the report cancels them and stores its own
 * lines. A shop's cancellation or return is stored unless the order has reported one of that SKU, and the
 * order's later ones add only the units beyond it.
 */
#ifndef SOUK_SHARD_CUSTOMER_ORDERS_H
#define SOUK_SHARD_CUSTOMER_ORDERS_H

#include "shard/base/arena.h"
#include "shard/base/sale.h"
#include "shard/customer/types.h"

struct customer_shard;
struct key_state;
struct orders;
struct store;
struct store_batch;

/* Below feature level 4, an order is deleted this long after its last change. */
#define ORDER_KEEP_MS (INT64_C(400) * 24 * 60 * 60 * 1000)

enum {
    ORDERS_PAGE_MAX = 100,
};

/* Lists are in the order of placed_ms and then hold_id, newest first. */
struct order_place {
    int64_t placed_ms;
    struct hash128 hold_id;
};
/* Negative if `a` is listed before `b`. */
int order_place_compare(const struct order_place *a, const struct order_place *b);

/* Up to `count` (ORDERS_PAGE_MAX) orders of the actor that are listed after `after`; with a placed_ms
 * of 0, from the newest. Returns their number. */
uint32_t orders_list(const struct customer_shard *shard, struct hash128 actor,
                     const struct order_place *after, uint32_t count,
                     struct order_place *out);
/* False if this shard knows no buyer of the hold. The sealed id is empty for an order that only
 * events have named, and is borrowed until the next entry or read. */
bool orders_buyer(const struct customer_shard *shard, struct hash128 hold_id,
                  struct hash128 *out_actor, struct slice *out_sealed_id);
/* The profile_id with which a report restores the order to its sub-profile, even a deleted one. Empty for an order
 * of the account, and below feature level 4. */
struct slice orders_profile_id(const struct customer_shard *shard, struct hash128 hold_id,
                               struct arena *arena);
/* Of the actor, or of a sub-profile's customer. Empty unless one of its orders has brought it. */
struct slice orders_sealed_id(const struct customer_shard *shard, struct hash128 actor);

/* --- Acknowledgements to SKU shards; no part of the replicated state --------------------- */

struct order_ack {
    struct hash128 hold_id;
    uint64_t version;
    struct hash128 actor;
};
bool orders_take_ack(struct customer_shard *shard, struct order_ack *out);
bool orders_have_acks(const struct customer_shard *shard);

/* --- For the other files of this directory ----------------------------------------------- */

struct orders *orders_new(struct store *store);
void orders_free(struct orders *orders);
/* INVALID. */
MUST_USE enum status orders_apply(struct customer_shard *shard,
                                  const struct sale_report *report);
/* Whether an event that names a hold repeats what the order itself has reported. */
bool orders_have_event(const struct customer_shard *shard,
                       const struct customer_event *event);
/* After an event of the shop was stored. */
void orders_note_event(struct customer_shard *shard, const struct customer_event *event);
bool orders_exist(const struct customer_shard *shard, struct hash128 actor);
/* Returns a time after that of every report so far. Appends erased_hold_hash of each order, big-endian. */
int64_t orders_erase(struct customer_shard *shard, struct hash128 actor,
                     struct buffer *holds);
/* Gives a sub-profile's orders to its customer, without their events or later corrections. */
void orders_detach(struct customer_shard *shard, struct hash128 profile,
                   struct hash128 customer);
/* Deletes some orders that have expired. */
void orders_entry_begin(struct customer_shard *shard);
/* Leaves all but `rows_max` orders to the store, as far as that has them. */
void orders_evict(struct orders *orders, uint32_t rows_max, uint64_t flushed_index);
MUST_USE enum status orders_take_failure(struct orders *orders);
void orders_collect(struct orders *orders, struct store_batch *batch);
/* CHECKSUM, VERSION. */
MUST_USE enum status orders_load(struct orders *orders, const struct key_state *key,
                                 struct slice value);
MUST_USE enum status orders_rewind(struct slice value, int64_t now_ms,
                                   struct buffer *out);
uint64_t orders_bytes(const struct orders *orders);
uint64_t orders_dirty_bytes(const struct orders *orders);
uint64_t orders_digest(const struct orders *orders);

#endif
