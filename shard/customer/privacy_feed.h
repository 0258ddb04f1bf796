/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The recent erasures, unlinks and withdrawals of consent, for the archive and the journal (feature level 4).
 * A change holds pseudonyms and no clear id.
 *
 * Changes are kept only while a reader renews the feed, and each for a day. All state belongs to a virtual
 * bucket, so a split needs to move nothing.
 */
#ifndef SOUK_SHARD_CUSTOMER_PRIVACY_FEED_H
#define SOUK_SHARD_CUSTOMER_PRIVACY_FEED_H

#include "shard/base/journal_page.h"
#include "shard/customer/command.h"

struct customer_shard;
struct key_state;
struct privacy_feed;
struct store_batch;

struct privacy_feed *privacy_feed_new(void);
void privacy_feed_free(struct privacy_feed *feed);

/* In apply. */
void privacy_feed_renew(struct customer_shard *shard);
void privacy_feed_add(struct customer_shard *shard, struct journal_change change);
void privacy_feed_expire(struct privacy_feed *feed, int64_t log_ms);

/* Fills the page from its position on, and advances that. The arena has no limit. RESUME_POINT_COMPACTED. */
MUST_USE enum status privacy_feed_read(const struct customer_shard *shard, int64_t now_ms,
                                       struct arena *arena, struct journal_page *page);

/* The command that repeats a change in a restored cluster, without its identity. `id` is the change's body,
 * decrypted. */
struct customer_command privacy_change_command(const struct journal_change *change,
                                               struct slice id);

void privacy_feed_collect(struct privacy_feed *feed, struct store_batch *batch);
/* In the order of the keys. CHECKSUM, VERSION. */
MUST_USE enum status privacy_feed_load(struct privacy_feed *feed,
                                       const struct key_state *key, struct slice value);
uint64_t privacy_feed_bytes(const struct privacy_feed *feed);
uint64_t privacy_feed_digest(const struct privacy_feed *feed);

#endif
