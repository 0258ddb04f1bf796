/* SPDX-License-Identifier: Apache-2.0 */
/* What of a level is kept for sales channels: its rows, and the arithmetic of allot.c. Private
 * to this folder, as inventory_private.h is. */
#ifndef SOUK_SHARD_INVENTORY_ALLOT_H
#define SOUK_SHARD_INVENTORY_ALLOT_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/encode.h"
#include "shard/inventory/types.h"

struct level_row;

/* Wide enough for every sum of int64 buckets. */
__extension__ typedef __int128 wide;

/* What is kept for a channel, and what holds have taken since it was set (allot.c). */
struct level_allotment {
    struct slice channel;
    int64_t units;
    uint32_t share;
    int64_t taken;   /* through this channel */
    int64_t sold;    /* through any, or none */
    int64_t waiting; /* of `taken`, backordered; derived from the level's queue */
};
/* One block of memory with the channels' names. */
struct level_allotments {
    uint32_t count;
    struct level_allotment items[]; /* by channel */
};

/* What of the level's available units the channel may have; all others: empty. */
wide allot_available(const struct level_row *level, struct slice channel);
/* Units in stock that the channel's backorders may get. Below 0: units that its holds count on,
 * and that are gone or are not theirs to ship. */
wide allot_balance(const struct level_row *level, struct slice channel);
/* The same once so many more units have arrived, and no share has grown. */
wide allot_balance_after(const struct level_row *level, struct slice channel,
                         wide arrived);
/* Whether the balance is above 0 for a channel that may have backorders. */
bool allot_any_spare(const struct level_row *level);
/* So many more units of the channel are backordered. */
void allot_wait(struct level_row *level, struct slice channel, wide units);
/* Level 3. Backorders from before an allotment are served from it, so they count as taken. False:
 * all do already. */
bool allot_charge_waiting(struct level_row *level);
/* A hold through the channel is about to change the buckets of a level with allotments. */
void allot_follow(struct level_row *level, const int64_t after[STOCK_BUCKET_COUNT],
                  struct slice channel);
void allot_view(const struct level_row *level, struct arena *arena,
                struct inventory_level *out);
/* Copies all; freed with free(). */
struct level_allotments *allot_new(const struct level_allotment *items, uint32_t count);

#endif
