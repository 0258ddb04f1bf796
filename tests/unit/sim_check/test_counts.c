/* SPDX-License-Identifier: Apache-2.0 */
/* What a count posts: sound histories pass, wrong numbers are found. */
#include "tests/lib/test.h"
#include "tests/sim/check/check.h"

enum {
    RECEIPT = 1,
    SALE = 2,
    COUNT = 7,
    MOVE = 17,
};

struct told {
    struct checker *checker;
    uint64_t now_us, index;
    int64_t on_hand;
    struct history_event rows[8];
    unsigned row_count;
};

static void ask(struct told *told, struct history_call call)
{
    struct history_event event = {.at_us = ++told->now_us, .call = call};
    event.call.number = event.call.request = ++told->index;
    checker_event(told->checker, &event);
    event.type = HISTORY_OK;
    event.at_us = ++told->now_us;
    event.call.shard = 1;
    event.call.index = told->index;
    checker_event(told->checker, &event);
}

static void move(struct told *told, uint32_t reason, int64_t units)
{
    struct history_event *row = &told->rows[told->row_count++];
    *row = (struct history_event){.type = HISTORY_MOVEMENT,
                                  .row = {.replica = 1,
                                          .shard = 1,
                                          .index = told->index,
                                          .reason = reason,
                                          .request = told->index,
                                          .before = {[HISTORY_ON_HAND] = told->on_hand}}};
    told->on_hand += units;
    row->row.after[HISTORY_ON_HAND] = told->on_hand;
}

static void adjust(struct told *told, int64_t units)
{
    ask(told, (struct history_call){.op = HISTORY_OP_ADJUST, .quantity = units});
    move(told, units > 0 ? RECEIPT : SALE, units);
}

/* 10 are there as the count begins, 4 are sold before 7 are counted, 1 after. */
static uint64_t judge(bool at_submit, int64_t posted, bool in_ledger)
{
    struct told told = {.checker = checker_new(NULL)};
    struct check_verdict verdict;
    adjust(&told, 10);
    ask(&told, (struct history_call){
                   .op = HISTORY_OP_COUNT_START, .count = 5, .at_submit = at_submit});
    adjust(&told, -4);
    ask(&told,
        (struct history_call){.op = HISTORY_OP_COUNT_SUBMIT, .count = 5, .quantity = 7});
    adjust(&told, -1);
    ask(&told, (struct history_call){
                   .op = HISTORY_OP_COUNT_CLOSE, .count = 5, .posted = posted});
    if (in_ledger) {
        move(&told, COUNT, posted);
    }
    for (unsigned i = 0; i < told.row_count; i++) {
        told.rows[i].at_us = ++told.now_us;
        checker_event(told.checker, &told.rows[i]);
    }
    checker_verdict(told.checker, &verdict);
    uint64_t seen = verdict.violations_seen;
    checker_free(told.checker);
    return seen;
}

TEST(counts, post_what_differs_from_the_beginning_or_from_the_moment_of_counting)
{
    EXPECT_EQ(judge(false, -3, true), 0);
    EXPECT_EQ(judge(true, 1, true), 0);
}

TEST(counts, may_take_units_away_that_an_unanswered_hold_had_taken_before)
{
    struct told told = {.checker = checker_new(NULL)};
    struct check_verdict verdict;
    struct history_event hold = {.call = {.client = 1,
                                          .number = 900,
                                          .request = 900,
                                          .op = HISTORY_OP_HOLD_CREATE,
                                          .ttl_ms = 60000,
                                          .lines = {{.quantity = 5}},
                                          .line_count = 1}};
    adjust(&told, 10);
    hold.at_us = ++told.now_us;
    checker_event(told.checker, &hold);
    ask(&told,
        (struct history_call){.op = HISTORY_OP_COUNT_CLOSE, .count = 5, .posted = -8});
    ask(&told,
        (struct history_call){.op = HISTORY_OP_READ_LEVEL,
                              .has_level = true,
                              .buckets = {[HISTORY_ON_HAND] = 2, [HISTORY_HELD] = 5}});
    hold.type = HISTORY_INFO;
    hold.at_us = ++told.now_us;
    checker_event(told.checker, &hold);
    checker_verdict(told.checker, &verdict);
    EXPECT_EQ(verdict.violations_seen, 0);
    checker_free(told.checker);
}

TEST(counts, that_post_another_difference_are_found)
{
    EXPECT(judge(false, 1, true) > 0);
    EXPECT(judge(true, -3, true) > 0);
    EXPECT(judge(true, 2, true) > 0);
}

TEST(counts, that_post_nothing_though_units_differ_are_found)
{
    EXPECT(judge(false, 0, false) > 0);
    EXPECT(judge(true, 1, false) > 0);
}

/* A count leaves a deficit of 3. Then 5 units move in, of which the ledger shows `shown`. */
static uint64_t judge_deficit(int64_t shown, bool set_to_zero)
{
    struct told told = {.checker = checker_new(NULL)};
    struct check_verdict verdict;
    adjust(&told, 4);
    ask(&told, (struct history_call){.op = HISTORY_OP_COUNT_START, .count = 5});
    adjust(&told, -3);
    ask(&told, (struct history_call){.op = HISTORY_OP_COUNT_SUBMIT, .count = 5});
    ask(&told,
        (struct history_call){.op = HISTORY_OP_COUNT_CLOSE, .count = 5, .posted = -4});
    move(&told, COUNT, -1);
    if (set_to_zero) {
        ask(&told, (struct history_call){.op = HISTORY_OP_SET});
    }
    ask(&told,
        (struct history_call){.op = HISTORY_OP_ADJUST, .location = 1, .quantity = 5});
    move(&told, RECEIPT, 5);
    told.rows[told.row_count - 1].row.location = 1;
    ask(&told,
        (struct history_call){.op = HISTORY_OP_MOVE, .location = 1, .quantity = 5});
    move(&told, MOVE, -5);
    told.rows[told.row_count - 1].row.location = 1;
    move(&told, MOVE, shown);
    for (unsigned i = 0; i < told.row_count; i++) {
        told.rows[i].at_us = ++told.now_us;
        checker_event(told.checker, &told.rows[i]);
    }
    checker_verdict(told.checker, &verdict);
    uint64_t seen = verdict.violations_seen;
    checker_free(told.checker);
    return seen;
}

TEST(counts, leave_a_deficit_that_a_move_pays_off_exactly)
{
    EXPECT_EQ(judge_deficit(2, false), 0);
    EXPECT(judge_deficit(1, false) > 0);
    EXPECT(judge_deficit(3, false) > 0);
    EXPECT(judge_deficit(5, false) > 0);
    EXPECT_EQ(judge_deficit(5, true), 0);
}
