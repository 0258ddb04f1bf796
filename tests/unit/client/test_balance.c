/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/balance.h"

#include "tests/lib/test.h"

static unsigned begin(struct balance *balance, uint64_t now_us)
{
    unsigned address = balance_pick(balance, now_us);
    EXPECT(balance_begin(balance, address, now_us));
    return address;
}

TEST(balance, calls_one_after_the_other_take_all_addresses_in_turn)
{
    struct balance balance = {.count = 3};
    for (unsigned i = 0; i < 9; i++) {
        EXPECT_EQ(begin(&balance, 0), i % 3);
        balance_end(&balance, i % 3, BALANCE_ANSWERED, 0);
    }
}

TEST(balance, a_node_that_hangs_gets_no_more_and_is_tried_again_after_a_while)
{
    struct balance balance = {.count = 2};
    EXPECT_EQ(begin(&balance, 0), 0);
    for (unsigned i = 0; i < 4; i++) {
        EXPECT_EQ(begin(&balance, 0), 1);
        balance_end(&balance, 1, BALANCE_ANSWERED, 0);
    }
    balance_end(&balance, 0, BALANCE_UNAVAILABLE, 0);
    EXPECT_EQ(begin(&balance, BALANCE_AVOID_US - 1), 1);
    EXPECT_EQ(begin(&balance, BALANCE_AVOID_US - 1), 1);
    EXPECT_EQ(begin(&balance, BALANCE_AVOID_US), 0);
}

TEST(balance, an_overloaded_node_is_kept_full_and_has_little_to_refuse)
{
    enum {
        ROOM = 100,
        ANSWERS = 10000
    };
    struct balance balance = {.count = 1};
    unsigned open = 0, refused = 0;
    for (unsigned step = 0; step < ANSWERS; step++) {
        for (unsigned i = 0; i < 3 && balance_begin(&balance, 0, step); i++) {
            if (open < ROOM) {
                open++;
            } else {
                refused++;
                balance_end(&balance, 0, BALANCE_OVERLOADED, step);
            }
        }
        EXPECT(step < ROOM || open == ROOM);
        open--;
        balance_end(&balance, 0, BALANCE_ANSWERED, step);
    }
    EXPECT(refused <= ANSWERS / BALANCE_ANSWERS_PER_STEP + 1);
}

TEST(balance, a_few_attempts_always_go_and_all_once_refusals_are_past)
{
    struct balance balance = {.count = 1};
    balance_end(&balance, begin(&balance, 0), BALANCE_OVERLOADED, 0);
    for (unsigned i = 0; i < BALANCE_LIMIT_MIN; i++) {
        begin(&balance, 0);
    }
    EXPECT(!balance_begin(&balance, 0, BALANCE_LIMIT_US - 1));
    EXPECT(balance_begin(&balance, 0, BALANCE_LIMIT_US));
}

static unsigned fill(struct balance *balance, unsigned most, uint64_t now_us)
{
    unsigned sent = 0;
    while (sent < most && balance_begin(balance, 0, now_us)) {
        sent++;
    }
    return sent;
}

static void end_all(struct balance *balance, enum balance_end end, uint64_t now_us)
{
    while (balance->addresses[0].open > 0) {
        balance_end(balance, 0, end, now_us);
    }
}

TEST(balance, a_node_too_busy_to_refuse_is_held_back_for_as_long_as_the_crowd_presses)
{
    struct balance balance = {.count = 1};
    uint64_t now_us = 0;
    EXPECT_EQ(fill(&balance, 10000, now_us), 10000);
    for (; now_us < 4 * BALANCE_LIMIT_US; now_us += BALANCE_LIMIT_US / 2) {
        end_all(&balance, BALANCE_SILENT, now_us);
        EXPECT_EQ(fill(&balance, 10000, now_us), BALANCE_CROWD);
    }
    end_all(&balance, BALANCE_ANSWERED, now_us);
    EXPECT_EQ(fill(&balance, 10000, now_us),
              BALANCE_CROWD + BALANCE_CROWD / BALANCE_ANSWERS_PER_STEP);
    EXPECT_EQ(fill(&balance, 10000, now_us + BALANCE_LIMIT_US), 10000);
}

TEST(balance, neither_a_few_late_attempts_nor_a_lost_connection_hold_anything_back)
{
    struct balance balance = {.count = 1};
    fill(&balance, BALANCE_CROWD, 0);
    end_all(&balance, BALANCE_SILENT, 0);
    EXPECT_EQ(fill(&balance, 10000, 0), 10000);
    end_all(&balance, BALANCE_UNAVAILABLE, 0);
    EXPECT_EQ(fill(&balance, 10000, 0), 10000);
}
