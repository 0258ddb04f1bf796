/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an erasure leaves for a week, so that an old batch or a report that was under way does not bring
 * the person back (feature level 3). A marker has 64 bits of a hash of the pseudonym, the time, and
 * hashes of the hold ids of its orders and of the event ids that were still remembered.
 *
 * At level 4 the hash and the time then stay, because a shop may state the person's old orders at any time. A shard
 * keeps the newest ERASED_LASTING_MAX of these. Private to this directory.
 */
#ifndef SOUK_SHARD_CUSTOMER_ERASED_H
#define SOUK_SHARD_CUSTOMER_ERASED_H

#include "shard/base/buffer.h"
#include "shard/customer/types.h"

struct customer_shard;
struct erased;
struct store_batch;

#define ERASED_KEEP_MS     (INT64_C(7) * 24 * 60 * 60 * 1000)
#define ERASED_LASTING_MAX 100000

struct erased *erased_new(void);
void erased_free(struct erased *erased);

/* When the erasure that is being applied took place. */
int64_t erased_time(const struct customer_shard *shard);
/* The actor's orders from before this time are erased; 0: none are. */
int64_t erased_orders_time(const struct customer_shard *shard, struct hash128 actor);
/* Deletes the actor's orders too. Call it before the actor's event ids are forgotten. */
void erased_mark(struct customer_shard *shard, struct hash128 actor);
static inline uint64_t erased_hold_hash(struct hash128 hold_id)
{
    return hash_mix(hold_id.low ^ hash_mix(hold_id.high));
}
bool erased_has_actor(const struct erased *erased, struct hash128 actor);
bool erased_has_order(const struct erased *erased, struct hash128 actor,
                      int64_t named_ms);
/* Whether it occurred or got its id before an erasure of its actor, or names an order that was erased. */
bool erased_has_event(const struct erased *erased, const struct customer_event *event);
void erased_expire(struct erased *erased, int64_t log_ms, bool lasting);

void erased_collect(struct erased *erased, struct store_batch *batch);
/* CHECKSUM, VERSION. */
MUST_USE enum status erased_load(struct erased *erased, uint64_t hash,
                                 struct slice value);
MUST_USE enum status erased_rewind(struct slice value, int64_t now_ms,
                                   struct buffer *out);
uint64_t erased_bytes(const struct erased *erased);
uint64_t erased_dirty_bytes(const struct erased *erased);
uint64_t erased_digest(const struct erased *erased);

#endif
