/* SPDX-License-Identifier: Apache-2.0 */
/* A set of the document's promotions, by their position. */
#ifndef SOUK_SHARD_MERCHANDISING_PROMOTION_SET_H
#define SOUK_SHARD_MERCHANDISING_PROMOTION_SET_H

#include <stdbool.h>
#include <stdint.h>

enum {
    PROMOTIONS_MAX = 1000,
    PROMOTION_SET_WORDS = (PROMOTIONS_MAX + 63) / 64,
};

struct promotion_set {
    uint64_t words[PROMOTION_SET_WORDS];
};

static inline bool promotion_set_has(const struct promotion_set *set, uint32_t promotion)
{
    return (set->words[promotion / 64] >> promotion % 64 & 1) != 0;
}

static inline void promotion_set_put(struct promotion_set *set, uint32_t promotion,
                                     bool member)
{
    uint64_t bit = UINT64_C(1) << promotion % 64, *word = &set->words[promotion / 64];
    *word = member ? *word | bit : *word & ~bit;
}

static inline void promotion_set_unite(struct promotion_set *set,
                                       const struct promotion_set *other)
{
    for (unsigned i = 0; i < PROMOTION_SET_WORDS; i++) {
        set->words[i] |= other->words[i];
    }
}

static inline void promotion_set_subtract(struct promotion_set *set,
                                          const struct promotion_set *other)
{
    for (unsigned i = 0; i < PROMOTION_SET_WORDS; i++) {
        set->words[i] &= ~other->words[i];
    }
}

static inline bool promotion_set_meets(const struct promotion_set *a,
                                       const struct promotion_set *b)
{
    uint64_t common = 0;
    for (unsigned i = 0; i < PROMOTION_SET_WORDS; i++) {
        common |= a->words[i] & b->words[i];
    }
    return common != 0;
}

static inline bool promotion_set_empty(const struct promotion_set *set)
{
    return !promotion_set_meets(set, set);
}

/* The first member from `from` on; PROMOTIONS_MAX: there is none. */
static inline uint32_t promotion_set_next(const struct promotion_set *set, uint32_t from)
{
    for (; from < PROMOTIONS_MAX; from = (from / 64 + 1) * 64) {
        uint64_t rest = set->words[from / 64] >> from % 64;
        if (rest != 0) {
            return from + (uint32_t)__builtin_ctzll(rest);
        }
    }
    return PROMOTIONS_MAX;
}

#endif
