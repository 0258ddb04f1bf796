/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The triggers of a customer shard: one ROW_TRIGGERS per customer, and a feed of all of them in
 * the order of the log. A split's children continue their parent's log index, so a position in
 * the parent's feed holds for both.
 */
#ifndef SOUK_SHARD_CUSTOMER_OUTBOX_H
#define SOUK_SHARD_CUSTOMER_OUTBOX_H

#include "shard/customer/customer.h"
#include "shard/customer/trigger.h"

/* --- Reads, between entries ------------------------------------------------------------ */

/* For trigger_state_decode; borrowed until the next entry. */
struct slice outbox_row(const struct customer_shard *shard, struct hash128 customer);
/* The first trigger at or after `*position`, which becomes its own. It may have been withdrawn.
 * False if there is none. */
bool outbox_next(const struct customer_shard *shard, uint64_t *position,
                 struct hash128 *out_customer);
/* Whether a command may revise stored triggers: from level 3 on. */
bool outbox_takes_revisions(const struct customer_shard *shard);
struct trigger_merges outbox_merges(const struct customer_shard *shard,
                                    struct hash128 customer);

/* --- For the rest of shard/customer ---------------------------------------------------- */

struct outbox;
struct outbox *outbox_new(void);
void outbox_free(struct outbox *outbox);

/* CHECKSUM, VERSION. */
MUST_USE enum status outbox_load(struct outbox *outbox, struct hash128 customer,
                                 struct slice value);
void outbox_loaded(struct outbox *outbox);

/* OK, or nothing changes: ETAG_MISMATCH (decided on an older state), QUANTITY_LIMIT (the cap),
 * EPOCH_CHANGED, INVALID. */
enum status outbox_apply(struct customer_shard *shard,
                         const struct customer_triggers *command, struct arena *arena);
/* From level 3 on, a checkout withdraws the triggers of the person's carts that are not newer. */
void outbox_note_event(struct customer_shard *shard, const struct customer_event *event);
/* Keeps only what the cap needs. */
void outbox_withdraw(struct outbox *outbox, struct hash128 customer);
void outbox_erase(struct outbox *outbox, struct hash128 customer);
void outbox_expire(struct outbox *outbox, int64_t log_ms);

void outbox_collect(struct outbox *outbox, struct store_batch *batch);
uint64_t outbox_dirty_bytes(const struct outbox *outbox);
uint64_t outbox_bytes(const struct outbox *outbox);
/* 0 if it is empty. */
uint64_t outbox_digest(const struct outbox *outbox);

#endif
