/* SPDX-License-Identifier: Apache-2.0 */
/* The checkers follow shard 1 into its children 2 and 3, which begin at index 10. */
#include "tests/lib/test.h"
#include "tests/unit/sim_check/sample.h"

#define SPLIT_INTO(id)                                                                   \
    {                                                                                    \
        .type = HISTORY_SPLIT, .split = { 1, id, 10 }                                    \
    }
#define FEED(what, id, at)                                                               \
    {                                                                                    \
        .type = HISTORY_FEED, .feed = { HISTORY_FEED_##what, 0, id, at, 0 }              \
    }
#define FINDS(events, invariant)                                                         \
    finds(events, sizeof(events) / sizeof((events)[0]), invariant)

static bool finds(const struct history_event *events, uint32_t count,
                  enum check_invariant invariant)
{
    struct check_verdict verdict;
    struct checker *checker = sample_check(events, count, &verdict);
    bool found = sample_found(&verdict, invariant);
    checker_free(checker);
    return found;
}

static bool read_fails(uint64_t shard, uint64_t index, enum check_invariant invariant)
{
    const struct history_call read = {
        .op = HISTORY_OP_READ_LEVEL, .shard = shard, .index = index};
    const struct history_event events[] = {{.type = HISTORY_INVOKE, .call = read},
                                           SPLIT_INTO(2),
                                           {.type = HISTORY_OK, .call = read}};
    return FINDS(events, invariant);
}

TEST(check_split, a_parent_answers_below_its_freeze_and_a_child_from_it_on)
{
    EXPECT(!read_fails(1, 9, CHECK_SPLIT));
    EXPECT(read_fails(1, 10, CHECK_SPLIT));
    EXPECT(!read_fails(2, 10, CHECK_SESSION));
    EXPECT(read_fails(2, 9, CHECK_SESSION));
}

static bool late_read_fails(uint64_t staleness_us)
{
    const struct history_call child = {
        .op = HISTORY_OP_READ_LEVEL, .shard = 2, .index = 11};
    const struct history_call parent = {.op = HISTORY_OP_READ_LEVEL,
                                        .shard = 1,
                                        .index = 9,
                                        .session = true,
                                        .staleness_us = staleness_us};
    const struct history_event events[] = {
        SPLIT_INTO(2),
        {.type = HISTORY_INVOKE, .at_us = 1, .call = child},
        {.type = HISTORY_OK, .at_us = 2, .call = child},
        {.type = HISTORY_INVOKE, .at_us = 100, .call = parent},
        {.type = HISTORY_OK, .at_us = 101, .call = parent}};
    return FINDS(events, CHECK_SPLIT);
}

TEST(check_split, a_lagging_parent_answers_only_within_the_bound_of_a_stale_read)
{
    EXPECT(!late_read_fails(200));
    EXPECT(late_read_fails(50));
}

static bool watch_fails(uint64_t through_parent, uint64_t through_child)
{
    const struct history_event events[] = {
        FEED(FROM, 1, 1),  FEED(SEEN, 1, through_parent),
        FEED(UPTO, 1, 6),  SPLIT_INTO(2),
        FEED(FROM, 2, 6),  FEED(SEEN, 2, through_child),
        FEED(UPTO, 2, 12), FEED(ROW, 2, 4),
        FEED(ROW, 2, 8)};
    return FINDS(events, CHECK_FEED);
}

TEST(check_split, a_watch_gets_each_row_of_the_parent_through_it_or_through_the_child)
{
    EXPECT(!watch_fails(4, 8));
    EXPECT(watch_fails(3, 8));
    EXPECT(watch_fails(4, 11));
}

static bool stream_fails(uint64_t in_parent, uint64_t in_child)
{
    const struct history_event events[] = {
        {.type = HISTORY_STREAM, .stream = {.kind = HISTORY_STREAM_SENT, .sequence = 2}},
        SPLIT_INTO(3),
        {.type = HISTORY_STREAM,
         .stream =
             {.kind = HISTORY_STREAM_ROW, .sequence = in_parent, .shard = 1, .index = 9}},
        {.type = HISTORY_STREAM,
         .stream = {
             .kind = HISTORY_STREAM_ROW, .sequence = in_child, .shard = 3, .index = 11}}};
    return FINDS(events, CHECK_STREAMS);
}

TEST(check_split, a_child_continues_the_streams_of_its_parent)
{
    EXPECT(!stream_fails(1, 2));
    EXPECT(stream_fails(1, 1));
    EXPECT(stream_fails(2, 1));
}
