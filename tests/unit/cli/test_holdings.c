/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/holdings.h"
#include "tests/lib/test.h"

enum {
    HOUR_MS = 3600 * 1000,
    DRILL = 7,
};

/* The original has backups at 1:00 and 3:00, and a cut at `last_cut`. Its restored copy has one at 5:00. */
static enum status choose(int64_t last_cut, struct backup_wish wish, int64_t *out_hour)
{
    struct backup_entry entries[] = {
        {.name = {.created_ms = HOUR_MS}},
        {.name = {.created_ms = 3LL * HOUR_MS}},
        {.name = {.created_ms = 5LL * HOUR_MS, .timeline = DRILL}}};
    struct archive_name cut = {.time_ms = last_cut * HOUR_MS, .previous_ms = 1};
    const struct holdings holdings = {.backups = {.entries = entries, .count = 3},
                                      .archive = {.items = &cut, .count = 1}};
    const struct backup_name *chosen = NULL;
    struct problem problem;
    wish.now_ms = 9LL * HOUR_MS;
    wish.until_ms = wish.until_ms != 0 ? wish.until_ms : INT64_MAX;
    const enum status status = holdings_choose(&holdings, &wish, &chosen, &problem);
    *out_hour = status == STATUS_OK && chosen != NULL ? chosen->created_ms / HOUR_MS : 0;
    return status;
}

TEST(holdings, a_timeline_that_follows_another_replaces_it)
{
    int64_t hour;
    EXPECT_OK(choose(4, (struct backup_wish){.asks = true}, &hour));
    EXPECT_EQ(hour, 5);
}

TEST(holdings, timelines_that_ran_side_by_side_need_a_choice)
{
    int64_t hour;
    EXPECT_STATUS(choose(6, (struct backup_wish){.asks = true}, &hour), STATUS_INVALID);
    EXPECT_OK(choose(6, (struct backup_wish){.asks = true, .has_timeline = true}, &hour));
    EXPECT_EQ(hour, 3);
    EXPECT_OK(
        choose(6, (struct backup_wish){.has_timeline = true, .timeline = DRILL}, &hour));
    EXPECT_EQ(hour, 5);
}

TEST(holdings, a_time_chooses_the_last_backup_that_has_nothing_later)
{
    int64_t hour;
    EXPECT_OK(
        choose(6, (struct backup_wish){.asks = true, .until_ms = 4LL * HOUR_MS}, &hour));
    EXPECT_EQ(hour, 3);
    EXPECT_OK(choose(3, (struct backup_wish){.until_ms = 3LL * HOUR_MS + 1}, &hour));
    EXPECT_EQ(hour, 1);
    EXPECT_OK(choose(6, (struct backup_wish){.until_ms = HOUR_MS + 1}, &hour));
    EXPECT_EQ(hour, 1);
    EXPECT_OK(choose(6, (struct backup_wish){.until_ms = HOUR_MS - 1}, &hour));
    EXPECT_EQ(hour, 0);
}
