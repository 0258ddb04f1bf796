/* SPDX-License-Identifier: Apache-2.0 */
/* Sorting arrays, and searching sorted ones. */
#ifndef SOUK_SHARD_BASE_SORTED_H
#define SOUK_SHARD_BASE_SORTED_H

#include <stdint.h>

/* Ascending order, for qsort and bsearch. */
static inline int compare_u64(const void *left, const void *right)
{
    uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

/* Binary search: the first `index` below `count` at which `before` is false, or else `count`.
 * `before` must be true for a prefix of the items, as in LOWER_BOUND(i, count, ids[i] < id). */
#define LOWER_BOUND(index, count, before)                                                \
    __extension__({                                                                      \
        __typeof__((count) + 0) low_ = 0, high_ = (count);                               \
        while (low_ < high_) {                                                           \
            const __typeof__(low_) index = low_ + (high_ - low_) / 2;                    \
            if (before) {                                                                \
                low_ = (index) + 1;                                                      \
            } else {                                                                     \
                high_ = (index);                                                         \
            }                                                                            \
        }                                                                                \
        low_;                                                                            \
    })

#endif
