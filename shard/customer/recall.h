/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reading the own history of a person who was evicted, wholly or in part. The store is read without the
 * shard, so on any thread. The shard's reads can then be made again as if nothing had been evicted.
 */
#ifndef SOUK_SHARD_CUSTOMER_RECALL_H
#define SOUK_SHARD_CUSTOMER_RECALL_H

#include "shard/customer/customer.h"

struct recall;

/* False if memory has all that reads may use of the person. Between entries. */
bool recall_is_needed(const struct customer_shard *shard, struct hash128 person);
/* Copies what is not stored yet into the arena, which has no limit. It does not read the store. */
struct recall *recall_new(const struct customer_shard *shard, struct hash128 person,
                          struct arena *arena);
void recall_free(struct recall *recall);

/* Any thread. CHECKSUM, VERSION, IO. */
MUST_USE enum status recall_read(struct recall *recall);

/* On the shard's thread, after recall_read. False if the store had nothing more, which the shard then
 * remembers. Otherwise the person's context, actions and impressions are the recalled ones until
 * recall_leave, and no entry may be applied meanwhile. */
bool recall_enter(struct customer_shard *shard, struct recall *recall);
void recall_leave(struct customer_shard *shard);

#endif
