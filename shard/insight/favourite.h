/* SPDX-License-Identifier: Apache-2.0 */
/* Ranks SKUs, brands or categories by their purchases. */
#ifndef SOUK_SHARD_INSIGHT_FAVOURITE_H
#define SOUK_SHARD_INSIGHT_FAVOURITE_H

#include "shard/base/slice.h"

struct favourite {
    struct slice name;
    uint32_t purchases;
};

/* Merges equal names, drops empty ones, and sorts by purchases, then by name. Returns how many
 * are left, at most `limit`. */
size_t favourite_rank(struct favourite *items, size_t count, size_t limit);
/* The same for names that are distinct, without sorting them all. */
size_t favourite_best(struct favourite *items, size_t count, size_t limit);

#endif
