/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/hash.h"
#include "shard/base/rng.h"
#include "shard/inventory/term_sets.h"
#include "tests/lib/test.h"

enum {
    NUMBERS = 3000,
    TERMS = 9000,
};

TEST(term_sets, batched_changes_give_the_same_sets)
{
    struct term_sets plain, batched;
    struct rng rng;
    rng_init(&rng, 1);
    term_sets_init(&plain);
    term_sets_init(&batched);
    term_sets_begin_batch(&batched);
    for (uint32_t number = 1; number <= NUMBERS; number++) {
        for (uint64_t choices = 2; choices <= TERMS; choices *= 3) {
            uint64_t term = hash_mix(rng_below(&rng, choices)); /* some come twice */
            term_sets_add(&plain, term, number);
            term_sets_add(&batched, term, number);
            if (rng_below(&rng, 8) ==
                0) { /* as when a SKU's next level changes its band */
                term_sets_remove(&plain, term, number);
                term_sets_remove(&batched, term, number);
            }
        }
    }
    term_sets_end_batch(&batched);
    EXPECT_EQ(batched.member_count, plain.member_count);
    EXPECT_EQ(batched.terms.count, plain.terms.count);
    EXPECT_EQ(batched.bitmap_count, plain.bitmap_count);
    for (uint64_t i = 0; i < TERMS; i++) {
        bool more = true;
        for (uint32_t want = 0, got = 0; more; got = ++want) {
            more = term_sets_next(&plain, hash_mix(i), &want);
            EXPECT_EQ(term_sets_next(&batched, hash_mix(i), &got), more);
            EXPECT_EQ(got, want);
        }
    }
    term_sets_close(&plain);
    term_sets_close(&batched);
}

TEST(term_sets, a_batch_takes_more_additions_than_it_has_room_for)
{
    const uint32_t count = 10000;
    struct term_sets sets;
    term_sets_init(&sets);
    term_sets_begin_batch(&sets);
    for (uint32_t number = 0; number < count; number++) {
        term_sets_add(&sets, UINT64_MAX << (8 + number % 3),
                      number); /* one partition, and its last slot */
    }
    term_sets_end_batch(&sets);
    EXPECT_EQ(sets.member_count, count);
    for (uint32_t number = 0; number < count; number++) {
        uint32_t found = number;
        EXPECT(term_sets_next(&sets, UINT64_MAX << (8 + number % 3), &found));
        EXPECT_EQ(found, number);
    }
    term_sets_close(&sets);
}
