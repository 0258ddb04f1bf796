/* SPDX-License-Identifier: Apache-2.0 */
/* A retry with the same request id is decided anew, and takes effect at most once. */
#include "tests/lib/test.h"
#include "tests/unit/inventory/shards.h"

static struct shards shards;

/* A hold over two shards whose other shard does not answer in time. */
static struct inventory_command timed_out(struct inventory_hold_line lines[2])
{
    shards_open(&shards, 2);
    shards_set_level(&shards, FEATURE_LEVEL_2);
    shards_stock(&shards, 5);
    struct inventory_command command = shards_hold_command(&shards, 0, 2, lines);
    EXPECT(shards_apply(&shards, &command)->pending);
    shards_later(&shards, SHARDS_PREPARE_MS);
    world_tick(&shards.worlds[0]);
    shards_carry(&shards);
    EXPECT_STATUS(shards_outcome(&shards, &command)->outcome->status, STATUS_QUORUM_LOST);
    return command;
}

TEST(retry, a_hold_that_timed_out_succeeds_once_when_it_is_retried)
{
    struct inventory_hold_line lines[2];
    struct inventory_command command = timed_out(lines);
    const struct inventory_outcome *outcome = shards_apply(&shards, &command);
    EXPECT(outcome->replayed);
    EXPECT_EQ(outcome->next_attempt, 1);
    shards_expect(&shards, 0, 0, 5);
    for (uint32_t attempt = 1; attempt < 4; attempt++) {
        command.identity.attempt = attempt;
        EXPECT_OK(shards_apply(&shards, &command)->status);
        shards_carry(&shards);
        shards_expect(&shards, 2, 0, 5);
    }
    shards_close(&shards);
}

TEST(retry, a_request_closed_by_get_outcome_no_longer_asks_for_a_retry)
{
    struct inventory_hold_line lines[2];
    struct inventory_command command = timed_out(lines);
    struct inventory_command seal = {.kind = INVENTORY_REQUEST_SEAL,
                                     .identity = command.identity};
    EXPECT_STATUS(shards_apply(&shards, &seal)->status, STATUS_QUORUM_LOST);
    command.identity.attempt = 1;
    EXPECT_STATUS(shards_apply(&shards, &command)->status, STATUS_CANCELLED);
    EXPECT_STATUS(shards_apply(&shards, &seal)->status, STATUS_QUORUM_LOST);
    shards_expect(&shards, 0, 0, 5);
    shards_close(&shards);
}
