/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/favourite.h"

#include <stdio.h>

#include "shard/base/rng.h"
#include "tests/lib/test.h"

TEST(favourite, merges_names_and_breaks_ties_alphabetically)
{
    struct favourite items[] = {{slice_from_string("c"), 2},
                                {slice_from_string("b"), 2},
                                {slice_from_string(""), 9},
                                {slice_from_string("a"), 2},
                                {slice_from_string("c"), 1}};
    EXPECT_EQ(favourite_rank(items, 5, 2), 2);
    EXPECT(slice_equal(items[0].name, slice_from_string("c")));
    EXPECT_EQ(items[0].purchases, 3);
    EXPECT(slice_equal(items[1].name, slice_from_string("a")));
}

TEST(favourite, the_best_of_distinct_names_are_those_of_a_full_ranking)
{
    enum {
        COUNT = 300,
        LIMIT = 7
    };
    char names[COUNT][4];
    struct favourite all[COUNT], some[COUNT];
    struct rng rng;
    rng_init(&rng, 1);
    for (size_t count = 1; count <= COUNT; count += 13) {
        for (size_t i = 0; i < count; i++) {
            (void)snprintf(names[i], sizeof names[i], "%u", (unsigned)(i % COUNT));
            all[i] = some[i] =
                (struct favourite){slice_from_string(i == 5 ? "" : names[i]),
                                   1 + (uint32_t)rng_below(&rng, 9)};
        }
        size_t kept = favourite_rank(all, count, LIMIT);
        EXPECT_EQ(favourite_best(some, count, LIMIT), kept);
        for (size_t i = 0; i < kept; i++) {
            EXPECT(slice_equal(some[i].name, all[i].name));
        }
    }
}
