/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/unmatched_movements.h"
#include "tests/lib/test.h"

/* The number of reversals after movements that ship so many units, and then their order. */
static size_t reversals(const int64_t *moved, int64_t shipped, int64_t complete_ms)
{
    const struct hash128 hold = {1, 2};
    struct journal_tally tallies[] = {{.sku_hash = UINT64_MAX},
                                      {.sku_hash = 8, .shipped = 100}};
    json_t *unmatched = json_object();
    for (; *moved != 0; moved++) {
        tallies[0].shipped = *moved;
        unmatched_movements_follow(unmatched,
                                   &(struct journal_change){.kind = JOURNAL_MOVEMENT,
                                                            .id.high = UINT64_MAX,
                                                            .other = hold,
                                                            .number = 1000,
                                                            .tallies = tallies,
                                                            .tally_count = 1});
    }
    tallies[0].shipped = shipped;
    unmatched_movements_follow(unmatched, &(struct journal_change){.kind = JOURNAL_ORDER,
                                                                   .id = hold,
                                                                   .tallies = tallies,
                                                                   .tally_count = 2});
    unmatched_movements_expire(unmatched, complete_ms);
    json_t *pages = unmatched_movements_pages(unmatched);
    const size_t count = json_array_size(pages);
    json_decref(pages);
    json_decref(unmatched);
    return count;
}

TEST(unmatched_movements, are_those_that_their_order_does_not_show)
{
    static const int64_t two[] = {2, 3, 0}, undone[] = {2, -2, 0};
    EXPECT_EQ(reversals(two, 5, 0), 0);
    EXPECT_EQ(reversals(two, 2, 0), 1);
    EXPECT_EQ(reversals(two, 0, 0), 2);
    EXPECT_EQ(reversals(undone, 0, 0), 0);
    EXPECT_EQ(reversals(two, 0, 60000), 0);
}
