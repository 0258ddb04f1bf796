/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/favourite.h"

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
