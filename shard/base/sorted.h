/* SPDX-License-Identifier: Apache-2.0 */
/* Sorting arrays, and searching sorted ones. */
#ifndef SOUK_SHARD_BASE_SORTED_H
#define SOUK_SHARD_BASE_SORTED_H

#include <stdint.h>

#include "shard/base/hash.h"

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

/* Partitions the items around a pseudo-random one, and returns its place. `before` compares two pointers to
 * items, of which no two are equal. */
#define PARTITION(items, count, before)                                                  \
    __extension__({                                                                      \
        const size_t others_ = (size_t)(count)-1,                                        \
                     chosen_ = hash_mix(others_) % (others_ + 1);                        \
        const __typeof__(*(items)) pivot_ = (items)[chosen_];                            \
        size_t place_ = 0;                                                               \
        (items)[chosen_] = (items)[others_];                                             \
        for (size_t i_ = 0; i_ < others_; i_++) {                                        \
            const __typeof__(*(items)) item_ = (items)[i_];                              \
            (items)[i_] = (items)[place_];                                               \
            (items)[place_] = item_;                                                     \
            place_ += before(&item_, &pivot_);                                           \
        }                                                                                \
        (items)[others_] = (items)[place_];                                              \
        (items)[place_] = pivot_;                                                        \
        place_;                                                                          \
    })

/* Quickselect: moves the first `limit` items of the order to the front, and the last of them to limit - 1. */
#define SELECT_FIRST(items, count, limit, before)                                        \
    for (size_t low_ = 0, end_ = (count), last_ = (size_t)(limit)-1;                     \
         last_ < end_ && low_ <= last_ && low_ + 1 < end_;) {                            \
        const size_t at_ = low_ + PARTITION((items) + low_, end_ - low_, before);        \
        low_ = at_ <= last_ ? at_ + 1 : low_;                                            \
        end_ = at_ <= last_ ? end_ : at_;                                                \
    }

#endif
