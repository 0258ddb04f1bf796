/* SPDX-License-Identifier: Apache-2.0 */
/* The checkers of backorders, placed lines and forgotten holds, on short histories. */
#include <string.h>

#include "tests/lib/test.h"
#include "tests/unit/sim_check/sample.h"

enum {
    RECEIPT = 1,
    HOLD = 10,
    COMMIT = 11,
    FULFIL = 14,
    CANCEL = 15,
    EVENTS_MAX = 32,
    A = 1,
    B = 2,
};

struct story {
    struct history_event events[EVENTS_MAX];
    uint32_t count;
    int64_t level[HISTORY_BUCKETS];
};

static struct history_event *story_add(struct story *story, enum history_type type)
{
    EXPECT(story->count < EVENTS_MAX);
    story->events[story->count] = (struct history_event){.type = type};
    return &story->events[story->count++];
}

static void row(struct story *story, uint32_t reason, uint64_t hold, int64_t units)
{
    struct history_row *made = &story_add(story, HISTORY_MOVEMENT)->row;
    int64_t *level = story->level;
    *made = (struct history_row){
        .shard = 1, .index = story->count, .reason = reason, .hold = {hold, hold}};
    memcpy(made->before, level, sizeof made->before);
    level[HISTORY_BACKORDER_LIMIT] = 10;
    level[HISTORY_ON_HAND] += reason == RECEIPT ? units : reason == FULFIL ? -units : 0;
    level[HISTORY_HELD] += reason == HOLD ? units : reason == COMMIT ? -units : 0;
    level[HISTORY_COMMITTED] += reason == COMMIT ? units : reason >= FULFIL ? -units : 0;
    memcpy(made->after, level, sizeof made->after);
}

static void sell(struct story *story, uint64_t hold, int64_t units)
{
    row(story, HOLD, hold, units);
    row(story, COMMIT, hold, units);
}

static void call(struct story *story, struct history_call asked, struct history_call told)
{
    told.op = asked.op;
    asked.number = told.number = asked.request = told.request = story->count + 1;
    story_add(story, HISTORY_INVOKE)->call = asked;
    story_add(story, HISTORY_OK)->call = told;
}

static bool finds(const struct story *story, enum check_invariant invariant)
{
    struct check_verdict verdict;
    struct checker *checker = sample_check(story->events, story->count, &verdict);
    bool found = sample_found(&verdict, invariant);
    checker_free(checker);
    return found;
}

/* A has the 4 units that there are, and B waits for 4 more. */
static void open_story(struct story *story)
{
    row(story, RECEIPT, 0, 4);
    sell(story, A, 4);
    sell(story, B, 4);
}

TEST(check_backorders, the_second_order_ships_only_once_units_are_free)
{
    for (int freed = 0; freed < 3; freed++) {
        struct story story = {0};
        open_story(&story);
        if (freed > 0) {
            row(&story, freed == 1 ? RECEIPT : CANCEL, freed == 1 ? 0 : A, 4);
        }
        row(&story, FULFIL, B, 4);
        EXPECT_EQ(finds(&story, CHECK_BACKORDERS), freed == 0);
    }
}

TEST(check_backorders, a_receipt_goes_to_the_oldest_backorder)
{
    for (uint64_t ships = B; ships <= B + 1; ships++) {
        struct story story = {0};
        open_story(&story);
        sell(&story, B + 1, 4);
        row(&story, RECEIPT, 0, 4);
        row(&story, FULFIL, ships, 4);
        EXPECT_EQ(finds(&story, CHECK_BACKORDERS), ships != B);
    }
}

TEST(check_backorders, only_a_hold_that_allows_it_may_wait)
{
    for (int allows = 0; allows < 2; allows++) {
        struct story story = {0};
        call(&story,
             (struct history_call){.op = HISTORY_OP_MULTI_CREATE, .backorder = allows},
             (struct history_call){.has_hold = true, .hold = {B, B}});
        open_story(&story);
        EXPECT_EQ(finds(&story, CHECK_OVERSOLD), !allows);
    }
}

static bool pieces_fail(bool split, int64_t second)
{
    struct story story = {0};
    call(&story,
         (struct history_call){.op = HISTORY_OP_MULTI_CREATE,
                               .split = split,
                               .lines = {{0, HISTORY_NOWHERE, 5, 0}},
                               .line_count = 1},
         (struct history_call){.lines = {{0, 0, 3, 3}, {0, 1, second, second}},
                               .line_count = 2});
    return finds(&story, CHECK_BACKORDERS);
}

TEST(check_backorders, pieces_add_up_and_must_be_allowed)
{
    EXPECT(!pieces_fail(true, 2));
    EXPECT(pieces_fail(true, 1));
    EXPECT(pieces_fail(false, 2));
}

TEST(check_backorders, an_untracked_sku_neither_moves_nor_runs_short)
{
    const struct history_call line = {.op = HISTORY_OP_MULTI_CREATE,
                                      .lines = {{0, HISTORY_NOWHERE, 5, 5}},
                                      .line_count = 1};
    struct story story = {0};
    call(&story, line, line);
    EXPECT(!finds(&story, CHECK_BACKORDERS));
    struct story moved = story;
    row(&moved, RECEIPT, 0, 1);
    EXPECT(finds(&moved, CHECK_BACKORDERS));
    call(&story, line, (struct history_call){.status = STATUS_INSUFFICIENT_STOCK});
    EXPECT(finds(&story, CHECK_BACKORDERS));
}

static bool forgetting_fails(bool short_memory, bool finished)
{
    struct story story = {0};
    story_add(&story, HISTORY_WORLD)->world.short_memory = short_memory;
    call(&story, (struct history_call){.op = HISTORY_OP_MULTI_CANCEL, .hold = {A, A}},
         (struct history_call){.status = STATUS_NOT_FOUND});
    open_story(&story);
    if (finished) {
        row(&story, FULFIL, A, 4);
    }
    return finds(&story, CHECK_HOLDS);
}

TEST(check_holds, only_a_finished_hold_is_forgotten_and_only_under_pressure)
{
    EXPECT(!forgetting_fails(true, true));
    EXPECT(forgetting_fails(true, false));
    EXPECT(forgetting_fails(false, true));
}
