/* SPDX-License-Identifier: Apache-2.0 */
/* Valid histories in which the search must find the one place of a write whose response was lost. */
#include "tests/lib/test.h"
#include "tests/sim/check/check.h"

enum {
    SHORT_MS = 100,
    LONG_MS = 60000,
};

struct script {
    struct checker *checker;
    uint64_t now_us, number;
    int64_t log_ms;
};

/* Records a request and how it ended. Returns the call. */
static struct history_call record(struct script *script, struct history_call call,
                                  enum history_type end)
{
    call.number = ++script->number;
    if (call.op != HISTORY_OP_READ_LEVEL) {
        call.request = call.number;
    }
    struct history_event event = {
        .type = HISTORY_INVOKE, .at_us = ++script->now_us, .call = call};
    checker_event(script->checker, &event);
    event.type = end;
    event.at_us = ++script->now_us;
    event.call.shard = 1;
    event.call.index = call.number;
    event.call.log_ms = script->log_ms;
    checker_event(script->checker, &event);
    return call;
}

/* Starts with ten units at location 0. */
static struct script begin(void)
{
    struct script script = {.checker = checker_new(NULL), .log_ms = 1000};
    record(&script, (struct history_call){.op = HISTORY_OP_ADJUST, .quantity = 10},
           HISTORY_OK);
    return script;
}

static void expect_valid(struct script *script)
{
    struct check_verdict verdict;
    checker_verdict(script->checker, &verdict);
    EXPECT_STRING(verdict.violation_count > 0 ? verdict.violations[0].text : "", "");
    EXPECT(verdict.searches > 0 && verdict.unknown == 0);
    checker_free(script->checker);
}

static struct history_call hold(const struct script *script, int64_t units,
                                int64_t ttl_ms, bool channel)
{
    return (struct history_call){.op = HISTORY_OP_HOLD_CREATE,
                                 .channel = channel,
                                 .ttl_ms = ttl_ms,
                                 .lines = {{.quantity = units, .granted = units}},
                                 .line_count = 1,
                                 .has_hold = true,
                                 .hold = {7, script->number},
                                 .hold_state = HISTORY_HOLD_HELD,
                                 .create_ms = script->log_ms,
                                 .expire_ms = script->log_ms + ttl_ms};
}

static void refuse_hold(struct script *script, int64_t units)
{
    record(script,
           (struct history_call){.op = HISTORY_OP_HOLD_CREATE,
                                 .ttl_ms = LONG_MS,
                                 .lines = {{.quantity = units}},
                                 .line_count = 1,
                                 .status = STATUS_INSUFFICIENT_STOCK},
           HISTORY_OK);
}

static void read_level(struct script *script, int64_t on_hand, int64_t held,
                       int64_t committed)
{
    struct history_call call = {.op = HISTORY_OP_READ_LEVEL, .has_level = true};
    call.buckets[HISTORY_ON_HAND] = on_hand;
    call.buckets[HISTORY_HELD] = held;
    call.buckets[HISTORY_COMMITTED] = committed;
    record(script, call, HISTORY_OK);
}

TEST(lost_responses, an_allotment_may_precede_a_hold_of_its_channel)
{
    struct script script = begin();
    record(&script, (struct history_call){.op = HISTORY_OP_ALLOT, .quantity = 5},
           HISTORY_INFO);
    record(&script, hold(&script, 3, LONG_MS, true), HISTORY_OK);
    refuse_hold(&script, 6);
    record(&script, hold(&script, 5, LONG_MS, false), HISTORY_OK);
    expect_valid(&script);
}

TEST(lost_responses, a_commit_may_precede_a_count_of_another_location)
{
    struct script script = begin();
    const struct history_call held =
        record(&script, hold(&script, 3, SHORT_MS, false), HISTORY_OK);
    record(&script,
           (struct history_call){.op = HISTORY_OP_HOLD_COMMIT, .hold = held.hold},
           HISTORY_INFO);
    script.log_ms += SHORT_MS;
    record(&script,
           (struct history_call){
               .op = HISTORY_OP_COUNT_CLOSE, .location = 1, .count = 5, .posted = 1},
           HISTORY_OK);
    read_level(&script, 10, 0, 3);
    expect_valid(&script);
}

/* The expiry then gives the second hold's units back to the allotment. */
TEST(lost_responses, a_hold_may_precede_the_expiry_of_one_older_than_its_allotment)
{
    struct script script = begin();
    record(&script, hold(&script, 3, SHORT_MS, true), HISTORY_OK);
    record(&script, (struct history_call){.op = HISTORY_OP_ALLOT, .quantity = 5},
           HISTORY_OK);
    record(&script, hold(&script, 2, LONG_MS, true), HISTORY_INFO);
    script.log_ms += SHORT_MS;
    record(&script,
           (struct history_call){
               .op = HISTORY_OP_READ_LEVEL, .location = 1, .has_level = true},
           HISTORY_OK);
    read_level(&script, 10, 2, 0);
    refuse_hold(&script, 4);
    expect_valid(&script);
}

TEST(lost_responses, a_move_may_lie_between_an_expiry_and_a_replayed_response)
{
    struct script script = begin();
    record(&script, hold(&script, 8, SHORT_MS, false), HISTORY_OK);
    record(&script,
           (struct history_call){.op = HISTORY_OP_MOVE, .to_location = 1, .quantity = 5},
           HISTORY_INFO);
    script.log_ms += SHORT_MS;
    record(&script,
           (struct history_call){.op = HISTORY_OP_ADJUST,
                                 .quantity = 1,
                                 .replayed = true,
                                 .has_level = true,
                                 .buckets = {[HISTORY_ON_HAND] = 6}},
           HISTORY_OK);
    expect_valid(&script);
}

/* The lost hold expires between 1100 and 1190, and the other one at 1150. */
TEST(lost_responses, a_hold_of_uncertain_expiry_may_outlive_a_replayed_response)
{
    struct script script = begin();
    record(&script, hold(&script, 3, 150, false), HISTORY_OK);
    record(&script, hold(&script, 2, 100, false), HISTORY_INFO);
    script.log_ms = 1090;
    read_level(&script, 10, 5, 0);
    script.log_ms = 1160;
    record(&script,
           (struct history_call){.op = HISTORY_OP_ADJUST,
                                 .quantity = 1,
                                 .replayed = true,
                                 .has_level = true,
                                 .buckets = {[HISTORY_ON_HAND] = 11, [HISTORY_HELD] = 2}},
           HISTORY_OK);
    expect_valid(&script);
}
