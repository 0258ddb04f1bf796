/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/call_route.h"
#include "tests/lib/test.h"

enum {
    HERE = 1,
    NOW_US = 1000 * 1000,
    DEADLINE_US = NOW_US + 5 * 1000 * 1000,
};

/* An attempt that ended so. */
static struct shard_call ended(enum status status, uint64_t sent_to)
{
    return (struct shard_call){.kind = SHARD_CALL_PROPOSE,
                               .command_count = 2,
                               .deadline_us = DEADLINE_US,
                               .status = status,
                               .travel.sent_to = sent_to};
}

TEST(call_route, what_was_decided_is_the_submitters)
{
    static const enum status decided[] = {STATUS_OK,        STATUS_OVERLOADED,
                                          STATUS_TOO_LARGE, STATUS_DISK_FULL,
                                          STATUS_NOT_FOUND, STATUS_EPOCH_CHANGED};
    for (size_t i = 0; i < sizeof decided / sizeof decided[0]; i++) {
        struct shard_call call = ended(decided[i], 0);
        EXPECT_EQ(call_route_next(&call, HERE, NOW_US).next, CALL_NEXT_DONE);
        EXPECT_STATUS(call.status, decided[i]);
    }
}

TEST(call_route, the_leader_that_is_named_is_asked_at_once)
{
    struct shard_call call = ended(STATUS_NOT_LEADER, 0);
    call.leader_node_id = 3;
    struct call_step step = call_route_next(&call, HERE, NOW_US);
    EXPECT_EQ(step.next, CALL_NEXT_FORWARD);
    EXPECT_EQ(step.node_id, 3);
    /* And whom that one names. */
    call.travel.sent_to = 3;
    call.status = STATUS_NOT_LEADER;
    call.leader_node_id = 2;
    step = call_route_next(&call, HERE, NOW_US);
    EXPECT_EQ(step.next, CALL_NEXT_FORWARD);
    EXPECT_EQ(step.node_id, 2);
}

TEST(call_route, without_a_leader_it_pauses_longer_and_longer)
{
    struct shard_call call = ended(STATUS_NOT_LEADER, 0);
    uint64_t before_us = 0;
    for (unsigned i = 0; i < 20; i++) {
        call.status = STATUS_NOT_LEADER;
        call.leader_node_id = i % 2 == 0 ? 0 : HERE; /* an election, or about to lead */
        struct call_step step = call_route_next(&call, HERE, NOW_US);
        EXPECT_EQ(step.next, CALL_NEXT_PAUSE);
        EXPECT(step.at_us - NOW_US >= before_us);
        EXPECT(step.at_us - NOW_US <= CALL_PAUSE_MAX_US);
        before_us = step.at_us - NOW_US;
    }
    EXPECT_EQ(before_us, CALL_PAUSE_MAX_US);
}

TEST(call_route, a_leader_without_room_is_asked_again_while_another_may_take_over)
{
    struct shard_call call = ended(STATUS_DISK_FULL, 3);
    call.leader_node_id = 3;
    for (unsigned i = 0; i < CALL_ATTEMPTS_DISK_FULL; i++) {
        EXPECT_EQ(call_route_next(&call, HERE, NOW_US).next, CALL_NEXT_PAUSE);
        EXPECT_STATUS(call.status, STATUS_DISK_FULL);
    }
    EXPECT_EQ(call_route_next(&call, HERE, NOW_US).next, CALL_NEXT_DONE);
    call_route_end(&call);
    EXPECT_STATUS(call.status, STATUS_DISK_FULL); /* for sure not done */
}

TEST(call_route, a_call_from_elsewhere_goes_to_no_third_node)
{
    struct shard_call call = ended(STATUS_NOT_LEADER, 0);
    call.leader_node_id = 3;
    call.travel.from_elsewhere = true;
    EXPECT_EQ(call_route_next(&call, HERE, NOW_US).next, CALL_NEXT_DONE);
    EXPECT_STATUS(call.status, STATUS_NOT_LEADER);
    EXPECT_EQ(call.leader_node_id, 3);
}

TEST(call_route, past_its_deadline_it_says_what_may_have_happened)
{
    struct shard_call never = ended(STATUS_NOT_LEADER, 0);
    EXPECT_EQ(call_route_next(&never, HERE, DEADLINE_US).next, CALL_NEXT_DONE);
    EXPECT_STATUS(never.status, STATUS_QUORUM_LOST);

    /* The way there broke once, and then no leader was found. */
    struct shard_call perhaps = ended(STATUS_UNREACHABLE, 2);
    EXPECT_EQ(call_route_next(&perhaps, HERE, NOW_US).next, CALL_NEXT_PAUSE);
    perhaps.status = STATUS_NOT_LEADER;
    perhaps.travel.sent_to = 0;
    EXPECT_EQ(call_route_next(&perhaps, HERE, DEADLINE_US).next, CALL_NEXT_DONE);
    EXPECT_STATUS(perhaps.status, STATUS_OUTCOME_UNKNOWN);
    EXPECT_EQ(perhaps.appended_count, 2);

    /* Nothing left this node. */
    struct shard_call kept = ended(STATUS_UNREACHABLE, 0);
    EXPECT_EQ(call_route_next(&kept, HERE, DEADLINE_US).next, CALL_NEXT_DONE);
    EXPECT_STATUS(kept.status, STATUS_QUORUM_LOST);
}

TEST(call_route, a_deadline_too_short_to_reach_the_leader_is_no_lost_quorum)
{
    struct shard_call call = ended(STATUS_NOT_LEADER, 0);
    call.leader_node_id = 3;
    EXPECT_EQ(call_route_next(&call, HERE, DEADLINE_US - 1).next, CALL_NEXT_DONE);
    EXPECT_STATUS(call.status, STATUS_OUTCOME_UNKNOWN);
    EXPECT_EQ(call.appended_count, 0);

    /* The leader's response to a read was merely late. */
    call = ended(STATUS_UNREACHABLE, 3);
    call.kind = SHARD_CALL_READ;
    call.travel.attempts = 1;
    EXPECT_EQ(call_route_next(&call, HERE, DEADLINE_US).next, CALL_NEXT_DONE);
    EXPECT_STATUS(call.status, STATUS_OUTCOME_UNKNOWN);

    /* That leader has been tried in vain. */
    call = ended(STATUS_NOT_LEADER, 0);
    call.leader_node_id = 3;
    call.travel.attempts = 2;
    EXPECT_EQ(call_route_next(&call, HERE, DEADLINE_US - 1).next, CALL_NEXT_DONE);
    EXPECT_STATUS(call.status, STATUS_QUORUM_LOST);
}

TEST(call_route, who_asked_hears_that_nobody_leads_before_the_deadline)
{
    struct shard_call call = ended(STATUS_NOT_LEADER, 0);
    uint64_t now_us = NOW_US;
    struct call_step step;
    while ((step = call_route_next(&call, HERE, now_us)).next == CALL_NEXT_PAUSE) {
        EXPECT(step.at_us > now_us && step.at_us < DEADLINE_US);
        now_us = step.at_us;
        call.status = STATUS_NOT_LEADER;
    }
    EXPECT_EQ(step.next, CALL_NEXT_DONE);
    EXPECT_STATUS(call.status, STATUS_QUORUM_LOST);
    EXPECT(now_us + CALL_PAUSE_MAX_US + CALL_ANSWER_US >= DEADLINE_US);
    EXPECT(now_us + CALL_MARGIN_US < DEADLINE_US);
}

TEST(call_route, who_waits_by_no_deadline_gives_up_as_well)
{
    struct shard_call call = ended(STATUS_NOT_LEADER, 0);
    unsigned attempts = 0;
    call.deadline_us = 0;
    while (call_route_next(&call, HERE, NOW_US).next == CALL_NEXT_PAUSE) {
        call.status = STATUS_NOT_LEADER;
        attempts++;
    }
    EXPECT_EQ(attempts, CALL_ATTEMPTS_WITHOUT_DEADLINE);
}

TEST(call_route, a_node_that_stops_says_so_to_its_own_callers_alone)
{
    struct shard_call here = ended(STATUS_DRAINING, 0);
    EXPECT_EQ(call_route_next(&here, HERE, NOW_US).next, CALL_NEXT_DONE);
    EXPECT_STATUS(here.status, STATUS_DRAINING);
    struct shard_call there = ended(STATUS_DRAINING, 2);
    EXPECT_EQ(call_route_next(&there, HERE, NOW_US).next, CALL_NEXT_PAUSE);
}

/* The first attempt may stand, whatever became of the second. */
TEST(call_route, a_later_refusal_does_not_hide_an_attempt_that_may_stand)
{
    static const enum status later[] = {
        STATUS_OVERLOADED, STATUS_TOO_LARGE,     STATUS_VERSION,   STATUS_DRAINING,
        STATUS_DISK_FULL,  STATUS_EPOCH_CHANGED, STATUS_NOT_LEADER};
    for (size_t i = 0; i < sizeof later / sizeof later[0]; i++) {
        struct shard_call call = ended(STATUS_UNREACHABLE, 2);
        EXPECT_EQ(call_route_next(&call, HERE, NOW_US).next, CALL_NEXT_PAUSE);
        call.travel.sent_to = 0;
        call.status = later[i];
        call_route_end(&call);
        EXPECT_STATUS(call.status, STATUS_OUTCOME_UNKNOWN);
        EXPECT_EQ(call.appended_count, 2);

        struct shard_call only = ended(later[i], 0);
        call_route_end(&only);
        EXPECT_STATUS(only.status, later[i]);
        EXPECT_EQ(only.appended_count, 0);
    }
    struct shard_call good = ended(STATUS_OK, 2);
    good.travel.perhaps_done = true;
    call_route_end(&good);
    EXPECT_STATUS(good.status, STATUS_OK);

    struct shard_call read = ended(STATUS_OVERLOADED, 0);
    read.kind = SHARD_CALL_READ;
    read.travel.perhaps_done = true;
    call_route_end(&read);
    EXPECT_STATUS(read.status, STATUS_OVERLOADED);
}

TEST(call_route, an_answer_that_cannot_be_read_tells_nothing_of_a_proposal)
{
    static const enum status why[] = {STATUS_TOO_LARGE, STATUS_CHECKSUM, STATUS_VERSION};
    for (size_t i = 0; i < sizeof why / sizeof why[0]; i++) {
        struct shard_call call = ended(STATUS_OK, 2);
        call_route_unread(&call, why[i]);
        EXPECT_STATUS(call.status, STATUS_OUTCOME_UNKNOWN);
        EXPECT_EQ(call.appended_count, 2);
        EXPECT_EQ(call_route_next(&call, HERE, DEADLINE_US).next, CALL_NEXT_DONE);
        EXPECT_STATUS(call.status, STATUS_OUTCOME_UNKNOWN);

        struct shard_call read = ended(STATUS_OK, 2);
        read.kind = SHARD_CALL_READ;
        call_route_unread(&read, why[i]);
        EXPECT_STATUS(read.status, why[i]);
    }
}

TEST(call_route, a_node_that_was_silent_once_is_asked_again)
{
    struct call_silence silence = {0};
    call_silence_note(&silence, 3, false, NOW_US);
    call_silence_note(&silence, 2, true,
                      NOW_US); /* a removed replica, which never leads */
    EXPECT(!call_silence_skips(&silence, 2, NOW_US));
    EXPECT(call_silence_skips(&silence, 3, NOW_US + CALL_SILENCE_US - 1));
    uint64_t later_us = NOW_US + CALL_SILENCE_US;
    EXPECT(!call_silence_skips(&silence, 3, later_us));
    EXPECT(call_silence_skips(&silence, 3, later_us)); /* one call finds out */
    call_silence_note(&silence, 3, true, later_us);
    EXPECT(!call_silence_skips(&silence, 3, later_us));
}

TEST(call_route, a_known_outage_ends_a_call_after_a_few_attempts)
{
    struct shard_call call = ended(STATUS_NOT_LEADER, 0);
    call.travel.attempts = CALL_ATTEMPTS_IN_OUTAGE;
    EXPECT_EQ(call_route_next(&call, HERE, NOW_US).next, CALL_NEXT_PAUSE);
    call.travel.in_outage = true;
    call.leader_node_id = 2;
    EXPECT_EQ(call_route_next(&call, HERE, NOW_US).next, CALL_NEXT_FORWARD);
    call.leader_node_id = 0;
    EXPECT_EQ(call_route_next(&call, HERE, NOW_US).next, CALL_NEXT_DONE);
    EXPECT_STATUS(call.status, STATUS_QUORUM_LOST);
}

TEST(call_route, an_election_is_no_outage)
{
    struct call_outage outage = {0};
    call_outage_note(&outage, STATUS_QUORUM_LOST, 10, 59, 50);
    EXPECT(!outage.known && !outage.silent);
    call_outage_note(&outage, STATUS_OUTCOME_UNKNOWN, 59, 60, 50);
    EXPECT(outage.known && outage.silent);
    call_outage_note(&outage, STATUS_OK, 101, 102, 50);
    call_outage_note(&outage, STATUS_QUORUM_LOST, 102, 103, 50);
    EXPECT_EQ(outage.known, false);
}
