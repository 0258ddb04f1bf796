/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/allowance.h"
#include "shard/replica/cluster_limits.h"
#include "shard/replica/command.h"
#include "tests/lib/test.h"

static void offer(struct allowances *all, uint64_t node_id, uint64_t now_us,
                  struct shard_allowance allowance)
{
    struct arena arena;
    struct slice request;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(allowance_pack(node_id, &allowance, &arena, &request));
    EXPECT_OK(allowances_take(all, request, &arena, now_us));
    arena_close(&arena);
}

TEST(allowance, the_smallest_node_counts_until_it_falls_silent)
{
    struct allowances all = {0};
    offer(&all, 1, 0,
          (struct shard_allowance){10, 500, 30, 0, 2000, true, {0}, 0, false, 0, false});
    offer(&all, 2, 1000,
          (struct shard_allowance){
              100, 200, 300, 1000, 1000, false, {5, 6, 7, 0}, 0, false, 0, false});
    struct shard_allowance least = allowances_least(&all, 1000, 7);
    EXPECT(least.evidence_bytes == 10 && least.request_bytes == 200 && least.full);
    EXPECT(least.event_retention_ms == 0 && least.ledger_retention_ms == 2000);
    EXPECT_EQ(least.sessions.gap_ms, 0); /* they disagree */
    least = allowances_least(&all, ALLOWANCE_LEASE_US, 7);
    EXPECT(least.sessions.gap_ms == 5 && least.sessions.sessions_max == 7);
    EXPECT(least.evidence_bytes == 100 && least.event_retention_ms == 1000 &&
           !least.full);
    least = allowances_least(&all, ALLOWANCE_LEASE_US + 1000, 7);
    EXPECT(least.evidence_bytes == UINT64_MAX && least.request_bytes == 7);
}

TEST(allowance, a_rebuild_needs_a_majority_of_the_voters_and_fits_the_smallest)
{
    const struct raft_member each[] = {
        {1, 1, RAFT_VOTER}, {2, 2, RAFT_VOTER}, {3, 3, RAFT_VOTER}, {4, 4, RAFT_LEARNER}};
    const uint64_t order[] = {4, 3, 2, 1}, bytes[] = {0, 0, 200, 100};
    struct allowances all = {0};
    struct raft_members members;
    EXPECT_OK(raft_members_make(&members, each, 4));
    for (unsigned i = 0; i < 4; i++) {
        offer(&all, order[i], 0,
              (struct shard_allowance){.rebuild_bytes = 100 * order[i]});
        struct shard_allowance least = allowances_least(&all, 1, 0);
        allowances_confirm(&all, 1, &members, &least);
        EXPECT_EQ(least.rebuild_bytes, bytes[i]);
        EXPECT_EQ(least.unanimous, i == 3);
    }
}

TEST(cluster_limits, the_command_and_the_row_are_the_golden_ones)
{
    static const uint8_t command[] = {1, 0xc2, 2, 4, 8, 1, 16, 60}, row[] = {1, 1, 120};
    static const uint8_t later[] = {1, 99, 2};
    struct cluster_limits limits = {0}, back;
    struct command_peek peek;
    struct problem problem;
    struct buffer stored = {0};
    struct arena arena;
    struct slice bytes, name = slice_from_string("event_retention_s");
    enum cluster_limit limit;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_STATUS(cluster_limits_command((struct cluster_limit_change){name, -1, 0},
                                         &arena, &problem, &limit, &bytes),
                  STATUS_INVALID);
    EXPECT_OK(cluster_limits_command((struct cluster_limit_change){name, 60, 0}, &arena,
                                     &problem, &limit, &bytes));
    EXPECT(slice_equal(bytes, slice_of(command, sizeof command)));
    EXPECT_OK(command_peek(bytes, &peek));
    EXPECT_EQ(peek.kind, CLUSTER_LIMITS_COMMAND_KIND);
    EXPECT_OK(cluster_limits_apply(&limits, peek.payload, &arena));
    cluster_limits_encode(&limits, &stored);
    EXPECT(slice_equal(buffer_slice(&stored), slice_of(row, sizeof row)));
    EXPECT_OK(cluster_limits_decode(slice_of(row, sizeof row), &back));
    EXPECT_EQ(back.values[CLUSTER_LIMIT_EVENT_RETENTION], 60);
    EXPECT_STATUS(cluster_limits_decode(slice_of(row, 2), &back), STATUS_CHECKSUM);
    EXPECT_STATUS(cluster_limits_decode(slice_of(later, sizeof later), &back),
                  STATUS_VERSION);
    buffer_close(&stored);
    arena_close(&arena);
}

#define DAYS(count)        ((count)*INT64_C(86400000))
#define RETENTION_AT(time) cluster_limit_at(&limits, CLUSTER_LIMIT_LEDGER_RETENTION, time)

/* The result passes through the stored row. */
static void set_retention(struct cluster_limits *limits, int64_t value, int64_t from_ms)
{
    struct command_peek peek;
    struct problem problem;
    struct buffer stored = {0};
    struct arena arena;
    struct slice bytes;
    enum cluster_limit limit;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(cluster_limits_command(
        (struct cluster_limit_change){slice_from_string("ledger_retention_s"), value,
                                      from_ms},
        &arena, &problem, &limit, &bytes));
    EXPECT_OK(command_peek(bytes, &peek));
    EXPECT_OK(cluster_limits_apply(limits, peek.payload, &arena));
    cluster_limits_encode(limits, &stored);
    EXPECT_OK(cluster_limits_decode(buffer_slice(&stored), limits));
    buffer_close(&stored);
    arena_close(&arena);
}

TEST(cluster_limits, only_a_shortened_retention_waits_a_day)
{
    struct cluster_limits limits = {0};
    set_retention(&limits, 700, DAYS(1));
    set_retention(&limits, 700, DAYS(2) - 1);
    EXPECT_EQ(RETENTION_AT(DAYS(2) - 1), 0);
    EXPECT_EQ(RETENTION_AT(DAYS(2)), 700);
    /* A correction that is longer than the mistake is still shorter than what applies. */
    set_retention(&limits, 7, DAYS(3));
    set_retention(&limits, 70, DAYS(3) + 1);
    EXPECT_EQ(RETENTION_AT(DAYS(4)), 700);
    EXPECT_EQ(RETENTION_AT(DAYS(4) + 1), 70);
    set_retention(&limits, 900, DAYS(3) + 2);
    EXPECT_EQ(RETENTION_AT(DAYS(3) + 2), 900);
    EXPECT_EQ(RETENTION_AT(DAYS(9)), 900);
    set_retention(&limits, 7, DAYS(9));
    set_retention(&limits, 7, 0);
    EXPECT_EQ(RETENTION_AT(DAYS(9)), 7);
    set_retention(&limits, 0, DAYS(9));
    EXPECT_EQ(RETENTION_AT(DAYS(9)), 0);
}

TEST(cluster_limits, a_restore_restarts_only_a_delay_that_was_running)
{
    struct cluster_limits limits = {0};
    set_retention(&limits, 7, DAYS(1));
    cluster_limits_restart_delays(&limits, DAYS(2), DAYS(5));
    EXPECT_EQ(RETENTION_AT(DAYS(5)), 7);
    cluster_limits_restart_delays(&limits, DAYS(2) - 1, DAYS(5));
    EXPECT_EQ(RETENTION_AT(DAYS(6) - 1), 0);
    EXPECT_EQ(RETENTION_AT(DAYS(6)), 7);
}

TEST(cluster_limits, a_delay_has_golden_bytes)
{
    static const uint8_t payload[] = {8, 2, 16, 7, 24, 1};
    static const uint8_t row[] = {2, 2, 14, 0x82, 0xf0, 0xb2, 0x52, 120};
    struct cluster_limits limits = {.values[CLUSTER_LIMIT_LEDGER_RETENTION] = 60};
    struct buffer stored = {0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(cluster_limits_apply(&limits, slice_of(payload, sizeof payload), &arena));
    cluster_limits_encode(&limits, &stored);
    EXPECT_SLICE(buffer_slice(&stored), slice_of(row, sizeof row));
    buffer_close(&stored);
    arena_close(&arena);
}

static void expect_golden_trim(struct customer_trim trim, struct slice golden)
{
    struct customer_command command = {.kind = CUSTOMER_TRIM, .trim = trim};
    struct arena arena;
    struct slice bytes;
    arena_init(&arena, NULL, 0, 0);
    for (int pass = 0; pass < 2; pass++) { /* the second with what the first decoded */
        EXPECT_OK(command_encode_customer(&command, &arena, &bytes));
        EXPECT(slice_equal(bytes, golden));
        command = (struct customer_command){0};
        EXPECT_OK(command_decode_customer(golden, &arena, &command));
    }
    arena_close(&arena);
}

TEST(allowance, the_trim_commands_are_the_golden_ones)
{
    static const uint8_t times[] = {1, 0x82, 1, 8, 8, 1, 16, 2, 24, 3, 32, 4};
    static const uint8_t limits[] = {1,  0x82, 1, 15, 40, 5, 48, 6, 56, 7,
                                     65, 8,    0, 0,  0,  0, 0,  0, 0};
    expect_golden_trim((struct customer_trim){1, 2, 3, .purge_before_ms = 4},
                       slice_of(times, sizeof times));
    expect_golden_trim((struct customer_trim){.limits = {5, 6, 7, 0}, .sweep_to = 8},
                       slice_of(limits, sizeof limits));
}
