/* SPDX-License-Identifier: Apache-2.0 */
/* A hold that takes the place of others: a cart that changed. */
#include <stdlib.h>

#include "shard/base/memory.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shards.h"

enum {
    UNITS = 10,
};

static struct inventory_command replacing(const struct inventory_hold_line *line,
                                          const struct inventory_hold_id *ids,
                                          uint32_t count)
{
    struct inventory_command command = world_hold_command(line, 1);
    command.hold_create.replaces = ids;
    command.hold_create.replace_count = count;
    return command;
}

TEST(hold_replace, what_the_old_hold_has_counts_as_available_to_the_new_one)
{
    struct world world;
    struct inventory_hold_line line = {.sku_id = S("MUG"), .quantity = 9};
    struct inventory_hold_id old;
    const struct inventory_outcome *outcome;
    world_open(&world);
    world_stock(&world, "MUG", "L1", UNITS);
    old = world_hold(&world, "MUG", "L1", 8)->hold.hold_id;
    EXPECT_STATUS(world_hold(&world, "MUG", "L1", 9)->status, STATUS_INSUFFICIENT_STOCK);
    outcome = world_apply(&world, replacing(&line, &old, 1));
    EXPECT_OK(outcome->status);
    EXPECT_EQ(outcome->hold.state, HOLD_STATE_HELD);
    EXPECT(outcome->hold.hold_id.unique != old.unique);
    EXPECT_EQ(world_bucket(&world, "MUG", STOCK_BUCKET_HELD), 9);
    EXPECT_STATUS(world_change(&world, INVENTORY_HOLD_COMMIT, old)->status,
                  STATUS_HOLD_ALREADY_RELEASED);
    world_reload(&world);
    world_close(&world);
}

TEST(hold_replace, a_refusal_leaves_the_old_holds_as_they_were)
{
    struct world world;
    struct inventory_hold_line line = {.sku_id = S("MUG"), .quantity = 11};
    struct inventory_hold_id old[2];
    const struct inventory_outcome *outcome;
    struct inventory_level before;
    world_open(&world);
    world_stock(&world, "MUG", "L1", UNITS);
    old[0] = world_hold(&world, "MUG", "L1", 3)->hold.hold_id;
    old[1] = world_hold(&world, "MUG", "L1", 4)->hold.hold_id;
    before = world_level(&world, "MUG", "L1");
    outcome = world_apply(&world, replacing(&line, old, 2));
    EXPECT_STATUS(outcome->status, STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(outcome->shortages[0].available, UNITS); /* with what they have */
    EXPECT_EQ(world_level(&world, "MUG", "L1").etag, before.etag);
    EXPECT_OK(world_change(&world, INVENTORY_HOLD_COMMIT, old[0])->status);
    EXPECT_OK(world_change(&world, INVENTORY_HOLD_COMMIT, old[1])->status);
    EXPECT_EQ(world_bucket(&world, "MUG", STOCK_BUCKET_COMMITTED), 7);
    world_close(&world);
}

static void expect_refused(struct world *world, struct inventory_command command,
                           enum status status, const char *field)
{
    struct problem problem;
    const struct inventory_outcome *outcome = world_apply(world, command);
    EXPECT_STATUS(outcome->status, status);
    inventory_outcome_problem(outcome, &problem);
    EXPECT_STRING(problem.field, field);
}

TEST(hold_replace, each_hold_that_cannot_be_replaced_is_named)
{
    struct world world;
    struct inventory_hold_line line = {.sku_id = S("MUG"), .quantity = 1};
    struct inventory_hold_id ids[3];
    struct inventory_command command;
    world_open(&world);
    world_stock(&world, "MUG", "L1", UNITS);
    for (int i = 0; i < 3; i++) {
        ids[i] = world_hold(&world, "MUG", "L1", 1)->hold.hold_id;
    }
    command = replacing(&line, ids, 2);
    command.hold_create.owner = S("ann"); /* they are nobody's */
    expect_refused(&world, command, STATUS_NOT_FOUND, "replaces[0]");
    command = replacing(&line, ids, 2);
    command.hold_create.channel = S("web");
    expect_refused(&world, command, STATUS_INVALID, "replaces[0]");
    EXPECT_OK(world_change(&world, INVENTORY_HOLD_COMMIT, ids[1])->status);
    expect_refused(&world, replacing(&line, ids, 2), STATUS_HOLD_ALREADY_COMMITTED,
                   "replaces[1]");
    EXPECT_OK(world_change(&world, INVENTORY_HOLD_RELEASE, ids[2])->status);
    expect_refused(&world, replacing(&line, &ids[2], 1), STATUS_HOLD_ALREADY_RELEASED,
                   "replaces[0]");
    world.now_ms += WORLD_TTL_MS;
    expect_refused(&world, replacing(&line, ids, 1), STATUS_HOLD_EXPIRED, "replaces[0]");
    world_close(&world);
}

TEST(hold_replace, ids_named_twice_or_of_another_anchor_are_refused_before_anything)
{
    struct inventory_hold_line line = {.sku_id = S("MUG"), .quantity = 1};
    struct inventory_hold_id ids[] = {{1, 2}, {1, 3}, {1, 2}, {4, 5}};
    struct inventory_command command = replacing(&line, ids, 3);
    struct problem problem;
    EXPECT_STATUS(inventory_command_check(&command, &problem), STATUS_INVALID);
    EXPECT_STRING(problem.field, "replaces[2]");
    ids[2] = ids[3];
    EXPECT_STATUS(inventory_command_check(&command, &problem), STATUS_INVALID);
    EXPECT_STRING(problem.field, "replaces[2]");
    command.hold_create.replace_count = INVENTORY_REPLACES_MAX + 1;
    EXPECT_STATUS(inventory_command_check(&command, &problem), STATUS_INVALID);
    EXPECT_STRING(problem.field, "replaces");
}

TEST(hold_replace, the_same_request_is_answered_the_same_and_another_is_told_apart)
{
    struct world world;
    struct inventory_hold_line line = {.sku_id = S("MUG"), .quantity = 9};
    struct inventory_hold_id old[2], made;
    struct inventory_command command;
    world_open(&world);
    world_stock(&world, "MUG", "L1", UNITS);
    old[0] = world_hold(&world, "MUG", "L1", 3)->hold.hold_id;
    old[1] = world_hold(&world, "MUG", "L1", 4)->hold.hold_id;
    command = replacing(&line, old, 2);
    world_identify(&world, &command);
    made = world_apply(&world, command)->hold.hold_id;
    world_reload(&world);
    EXPECT_OK(world_apply(&world, command)->status);
    EXPECT(world.last.replayed);
    EXPECT_EQ(world.last.hold.hold_id.unique, made.unique);
    EXPECT_EQ(world_bucket(&world, "MUG", STOCK_BUCKET_HELD), 9);
    command.hold_create.replace_count = 1;
    command.identity.fingerprint = inventory_command_fingerprint(&command);
    EXPECT_STATUS(world_apply(&world, command)->status, STATUS_REQUEST_ID_REUSED);
    world_close(&world);
}

TEST(hold_replace, an_owner_at_the_limit_may_still_change_the_cart)
{
    struct world world;
    struct inventory_hold_line line = {.sku_id = S("MUG"), .quantity = 2};
    struct inventory_command command = world_hold_command(&line, 1);
    struct inventory_hold_id old;
    world_open(&world);
    world_stock(&world, "MUG", "L1", UNITS);
    command.hold_create.owner = S("ann");
    command.hold_create.owner_holds_max = 1;
    old = world_apply(&world, command)->hold.hold_id;
    command.hold_create.nonce++;
    EXPECT_STATUS(world_apply(&world, command)->status, STATUS_QUOTA);
    command.hold_create.replaces = &old;
    command.hold_create.replace_count = 1;
    EXPECT_OK(world_apply(&world, command)->status);
    world_close(&world);
}

/* --- Over several shards ------------------------------------------------------------------ */

/* A hold over all shards in the place of another; the outcome once it is decided. */
static struct inventory_command replace_all(struct shards *shards, int64_t quantity,
                                            struct inventory_hold_id *old,
                                            struct inventory_hold_line *lines)
{
    struct inventory_command command = shards_hold_command(shards, 0, quantity, lines);
    command.hold_create.replaces = old;
    command.hold_create.replace_count = 1;
    return command;
}

static struct inventory_hold_id held(struct shards *shards, int64_t quantity)
{
    struct inventory_hold_line lines[SHARDS_MAX];
    struct inventory_command command = shards_hold_command(shards, 0, quantity, lines);
    struct inventory_hold_id id = shards_apply(shards, &command)->hold.hold_id;
    shards_carry(shards);
    return id;
}

TEST(hold_replace, a_cart_over_three_shards_changes_in_one_decision_or_not_at_all)
{
    struct shards shards;
    struct inventory_hold_line lines[SHARDS_MAX];
    struct inventory_command command;
    struct inventory_hold_id old;
    shards_open(&shards, 3);
    shards_stock(&shards, UNITS);
    old = held(&shards, 8);
    command = replace_all(&shards, 9, &old, lines);
    EXPECT(shards_apply(&shards, &command)->pending);
    shards_carry(&shards);
    EXPECT_OK(shards_outcome(&shards, &command)->outcome->status);
    shards_expect(&shards, 9, 0, UNITS);
    old = shards_outcome(&shards, &command)->outcome->hold.hold_id;
    command = replace_all(&shards, 8, &old, lines);
    lines[2].quantity = UNITS + 1; /* one shard has not so many */
    EXPECT(shards_apply(&shards, &command)->pending);
    shards_carry(&shards);
    EXPECT_STATUS(shards_outcome(&shards, &command)->outcome->status,
                  STATUS_INSUFFICIENT_STOCK);
    shards_expect(&shards, 9, 0, UNITS);
    EXPECT_OK(shards_change(&shards, INVENTORY_HOLD_COMMIT, old)->status);
    shards_carry(&shards);
    shards_expect(&shards, 0, 9, UNITS);
    EXPECT_EQ(shards_unsettled(&shards), 0);
    shards_close(&shards);
}

TEST(hold_replace, a_participant_that_misses_the_decision_still_takes_over_the_units)
{
    struct shards shards;
    struct inventory_hold_line lines[SHARDS_MAX];
    shards_open(&shards, 2);
    shards_stock(&shards, UNITS);
    struct inventory_hold_id old = held(&shards, 4);
    struct inventory_command command = replace_all(&shards, 6, &old, lines);
    EXPECT(shards_apply(&shards, &command)->pending);
    for (unsigned i = 0; i < 2; i++) { /* PREPARE, then the vote */
        shards_pull(&shards);
        EXPECT_EQ(shards.parcel_count, 1);
        shards_deliver(&shards, 0);
        shards_drop(&shards, 0);
    }
    const struct inventory_hold_id id =
        shards_outcome(&shards, &command)->outcome->hold.hold_id;
    shards_pull(&shards);
    while (shards.parcel_count > 0) {
        shards_drop(&shards, 0);
    }
    EXPECT_OK(shards_change(&shards, INVENTORY_HOLD_RELEASE, id)->status);
    shards_carry(&shards);

    struct world *participant = &shards.worlds[1];
    const struct slice sku = S(shards_sku(&shards, 1));
    world_read(participant, (struct inventory_query){.kind = INVENTORY_QUERY_MOVEMENTS,
                                                     .sku_ids = &sku,
                                                     .sku_count = 1});
    const struct inventory_movement *last = &participant->answer.movements[0];
    EXPECT_EQ(last->hold_id.unique, id.unique);
    EXPECT_EQ(last->before[STOCK_BUCKET_HELD] - last->after[STOCK_BUCKET_HELD], 6);
    shards_come_clean(&shards);
    shards_expect(&shards, 0, 0, UNITS);
    shards_close(&shards);
}

TEST(hold_replace, the_home_stays_where_it_was_though_no_line_lies_there_any_more)
{
    struct shards shards;
    struct inventory_hold_line lines[SHARDS_MAX];
    struct inventory_command command;
    struct inventory_hold_id old, made;
    shards_open(&shards, 2);
    shards_stock(&shards, UNITS);
    old = held(&shards, 4);
    command = replace_all(&shards, 6, &old, lines);
    lines[0] = lines[1];
    command.hold_create.line_count = 1;
    EXPECT(shards_apply(&shards, &command)->pending);
    shards_carry(&shards);
    made = shards_outcome(&shards, &command)->outcome->hold.hold_id;
    EXPECT_EQ(made.anchor, old.anchor);
    EXPECT_EQ(shards_bucket(&shards, 0, STOCK_BUCKET_HELD), 0);
    EXPECT_EQ(shards_bucket(&shards, 1, STOCK_BUCKET_HELD), 6);
    shards_die(&shards, 0);
    EXPECT_OK(shards_change(&shards, INVENTORY_HOLD_COMMIT, made)->status);
    EXPECT(shards_change(&shards, INVENTORY_HOLD_FULFIL, made)->pending);
    shards_carry(&shards);
    EXPECT_EQ(shards_bucket(&shards, 1, STOCK_BUCKET_ON_HAND), UNITS - 6);
    shards_close(&shards);
}

TEST(hold_replace, whoever_pays_for_the_old_cart_meanwhile_gets_it)
{
    struct shards shards;
    struct inventory_hold_line lines[SHARDS_MAX];
    struct inventory_command command;
    struct inventory_hold_id old;
    shards_open(&shards, 3);
    shards_stock(&shards, UNITS);
    old = held(&shards, 6);
    command = replace_all(&shards, 9, &old, lines);
    EXPECT(shards_apply(&shards, &command)->pending);
    shards_pull(&shards);
    shards_deliver(&shards, 0); /* one line has heard of the new one */
    shards_drop(&shards, 0);
    shards_die(&shards, 0);
    EXPECT_OK(shards_change(&shards, INVENTORY_HOLD_COMMIT, old)->status);
    EXPECT_STATUS(shards_outcome(&shards, &command)->outcome->status,
                  STATUS_STOCK_CONTENDED);
    shards_carry(&shards);
    shards_expect(&shards, 0, 6, UNITS);
    command.identity.attempt = 1; /* and the next attempt hears why */
    EXPECT_STATUS(shards_apply(&shards, &command)->status, STATUS_HOLD_ALREADY_COMMITTED);
    shards_carry(&shards);
    shards_expect(&shards, 0, 6, UNITS);
    EXPECT_EQ(shards_unsettled(&shards), 0);
    shards_close(&shards);
}

/* The cart has 8 or 9 of 10 everywhere, so whoever wants 3 never gets them. */
static void rival_asks(struct shards *shards, struct shards_chances *chances)
{
    unsigned shard = (unsigned)rng_below(&chances->rng, shards->count);
    const struct inventory_outcome *outcome =
        world_hold(&shards->worlds[shard], shards_sku(shards, shard), "L1", 3);
    EXPECT(outcome->status == STATUS_INSUFFICIENT_STOCK ||
           outcome->status == STATUS_STOCK_CONTENDED);
}

static int change_cart_often(struct shards *shards, struct shards_chances *chances)
{
    struct inventory_hold_id cart = held(shards, 8);
    int changed = 0;
    for (int i = 0; i < 12; i++) {
        struct inventory_hold_line lines[SHARDS_MAX];
        struct inventory_hold_id old = cart;
        struct inventory_command command = replace_all(shards, 8 + i % 2, &old, lines);
        (void)shards_apply(shards, &command);
        for (int k = 0; k < 6; k++) {
            const struct inventory_outcome *told;
            shards_stumble(shards, chances, (int)rng_below(&chances->rng, 8));
            rival_asks(shards, chances);
            told = shards_outcome(shards, &command)->outcome;
            if (told->status == STATUS_OK && !told->pending) {
                cart = told->hold.hold_id;
                changed++;
                break;
            }
            if (told->status != STATUS_OK && rng_below(&chances->rng, 2) == 0) {
                command.identity.attempt++;
                command.hold_create.nonce++;
                (void)shards_apply(shards, &command);
            }
        }
        const struct inventory_outcome *last = shards_outcome(shards, &command)->outcome;
        if (last->pending) {
            break; /* whichever it will be */
        }
    }
    EXPECT_OK(shards_change(shards, INVENTORY_HOLD_COMMIT, cart)->status);
    return changed;
}

TEST(hold_replace, no_unit_of_a_changing_cart_is_ever_free_through_loss_and_deaths)
{
    int changed = 0;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct shards *shards = memory_zalloc(sizeof *shards);
        struct shards_chances chances = {.lose = (unsigned)(seed % 3) * 15,
                                         .repeat = (unsigned)(seed % 5) * 15,
                                         .die = 5};
        int64_t sold;
        rng_init(&chances.rng, seed);
        shards_open(shards, 3);
        shards_stock(shards, UNITS);
        changed += change_cart_often(shards, &chances);
        shards->parcel_count = 0;
        shards_come_clean(shards);
        sold = shards_bucket(shards, 0, STOCK_BUCKET_COMMITTED);
        EXPECT(sold == 8 || sold == 9);
        shards_expect(shards, 0, sold, UNITS);
        EXPECT_EQ(shards_unsettled(shards), 0);
        shards_close(shards);
        free(shards);
    }
    EXPECT(changed > 600);
}
