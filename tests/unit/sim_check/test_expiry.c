/* SPDX-License-Identifier: Apache-2.0 */
/* A hold may outlive its TTL only while a merge that names it is undecided. */
#include "tests/lib/test.h"
#include "tests/unit/sim_check/sample.h"

enum {
    EXPIRE_MS = 1000,
    STEPS_MAX = 8,
};

static const struct history_hold_id target = {7, 8}, donor = {9, 10};

/*
 * Returns whether the checker rejects a read that finds the hold HELD `late_ms` after its expiry.
 * Each letter is an event:
 *     m, o     a merge or an order change is requested
 *     S, U, L  its response is settled, unsettled or lost
 *     r, R     the read is requested, and returns
 */
static bool rejected(const char *steps, struct history_hold_id id, int64_t late_ms)
{
    const struct history_call read = {.client = 1,
                                      .number = STEPS_MAX,
                                      .op = HISTORY_OP_READ_HOLD,
                                      .hold = id,
                                      .shard = 1,
                                      .index = 1,
                                      .log_ms = EXPIRE_MS + late_ms,
                                      .has_hold = true,
                                      .hold_state = HISTORY_HOLD_HELD,
                                      .expire_ms = EXPIRE_MS};
    struct history_call change = {.hold = target,
                                  .donor = donor,
                                  .quantity = HISTORY_ORDER_SHIP,
                                  .status = STATUS_QUORUM_LOST};
    struct history_event events[STEPS_MAX];
    struct check_verdict verdict;
    uint32_t count = 0;
    for (; steps[count] != '\0'; count++) {
        char step = steps[count];
        enum history_type type = step == 'L' ? HISTORY_INFO : HISTORY_OK;
        if (step == 'm' || step == 'o') {
            change.op = step == 'm' ? HISTORY_OP_MULTI_MERGE : HISTORY_OP_MULTI_ORDER;
            change.request = ++change.number;
        }
        change.settled = step == 'S';
        events[count] = (struct history_event){
            .type = strchr("mor", step) != NULL ? HISTORY_INVOKE : type,
            .at_us = count + 1,
            .call = step == 'r' || step == 'R' ? read : change};
    }
    struct checker *checker = sample_check(events, count, &verdict);
    bool found = sample_found(&verdict, CHECK_HOLDS);
    EXPECT(!sample_found(&verdict, CHECK_HISTORY));
    checker_free(checker);
    return found;
}

TEST(expiry, is_not_delayed_by_a_settled_merge)
{
    EXPECT(!rejected("mSrR", target, -1));
    EXPECT(rejected("mSrR", target, 0));
    EXPECT(rejected("mSrR", donor, 0));
}

TEST(expiry, is_not_delayed_by_an_order_change)
{
    EXPECT(rejected("orR", target, 0));
    EXPECT(rejected("oSrR", target, 0));
}

TEST(expiry, is_delayed_by_an_undecided_merge_for_less_than_15_seconds)
{
    static const char *const histories[] = {"mrR",  "rmR",  "mrSR",
                                            "mUrR", "mLrR", "mLmSrR"};
    for (size_t i = 0; i < sizeof histories / sizeof histories[0]; i++) {
        EXPECT(!rejected(histories[i], target, 14999));
        EXPECT(!rejected(histories[i], donor, 14999));
        EXPECT(rejected(histories[i], target, 15000));
    }
}
