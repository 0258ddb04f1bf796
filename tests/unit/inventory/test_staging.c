/* SPDX-License-Identifier: Apache-2.0 */
/* Parallel commit: a hold is acknowledged on its votes, and stays held whatever fails afterwards. */
#include "shard/base/feature_level.h"
#include "shard/base/memory.h"
#include "shard/replica/command.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/inventory/shards.h"

enum {
    UNITS = 10,
    WANTED = 4,
    SEEDS = 300,
    STEPS = 60,
};

/* A hold of one SKU on each of three shards, whose home is shard 0. */
struct cart {
    struct shards shards;
    struct inventory_hold_line lines[SHARDS_MAX];
    struct inventory_command command;
    struct inventory_hold_id id;
};

static void cart_open(struct cart *cart)
{
    shards_open(&cart->shards, 3);
    shards_set_level(&cart->shards, FEATURE_LEVEL_3);
    shards_stock(&cart->shards, UNITS);
    cart->command = shards_hold_command(&cart->shards, 0, WANTED, cart->lines);
    cart->command.hold_create.owner = S("anna");
    cart->command.hold_create.parallel_commit = true;
}

static void cart_propose(struct cart *cart)
{
    const struct inventory_outcome *outcome = shards_apply(&cart->shards, &cart->command);
    EXPECT(outcome->pending);
    cart->id = outcome->hold.hold_id;
    shards_pull(&cart->shards);
}

/* Applies what is on the table, and leaves the replies there. */
static void cart_step(struct cart *cart)
{
    for (; cart->shards.parcel_count > 0; shards_drop(&cart->shards, 0)) {
        shards_deliver(&cart->shards, 0);
    }
    shards_pull(&cart->shards);
}

static void cart_receive_all(struct cart *cart)
{
    for (unsigned i = 0; i < cart->shards.parcel_count; i++) {
        shards_receive(&cart->shards, i);
    }
}

/* The votes have reached the leader, and are still on the table. */
static void cart_acknowledge(struct cart *cart)
{
    cart_propose(cart);
    cart_step(cart);
    cart_receive_all(cart);
}

static struct inventory *cart_home(struct cart *cart)
{
    return cart->shards.worlds[shards_owner(&cart->shards, cart->id.anchor)].inventory;
}

static struct inventory_query query_of(const struct cart *cart,
                                       enum inventory_query_kind kind)
{
    return (struct inventory_query){
        .kind = kind, .hold_id = cart->id, .owner = S("anna")};
}

static const struct inventory_answer *cart_read(struct cart *cart,
                                                enum inventory_query_kind kind)
{
    return world_read(&cart->shards.worlds[shards_owner(&cart->shards, cart->id.anchor)],
                      query_of(cart, kind));
}

static const struct inventory_outcome *cart_outcome(struct cart *cart)
{
    return shards_outcome(&cart->shards, &cart->command)->outcome;
}

static void expect_held(const struct inventory_hold *hold)
{
    EXPECT_EQ(hold->state, HOLD_STATE_HELD);
    EXPECT_EQ(hold->line_count, 3);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        EXPECT_SLICE(hold->lines[i].location_id, S("L1"));
        EXPECT_EQ(hold->lines[i].granted, WANTED);
    }
}

/* Nothing arrives meanwhile. */
static void cart_wait(struct cart *cart, int64_t ms)
{
    cart->shards.parcel_count = 0;
    shards_later(&cart->shards, ms);
    for (unsigned i = 0; i < cart->shards.count; i++) {
        world_tick(&cart->shards.worlds[i]);
    }
}

/* Only what is addressed to the home arrives. */
static void cart_carry_home(struct cart *cart)
{
    shards_pull(&cart->shards);
    for (; cart->shards.parcel_count > 0; shards_drop(&cart->shards, 0)) {
        if (cart->shards.parcels[0].to_hash == cart->id.anchor) {
            shards_deliver(&cart->shards, 0);
        }
    }
}

TEST(staging, the_last_vote_acknowledges_the_hold_before_it_is_applied)
{
    struct cart cart;
    cart_open(&cart);
    cart_propose(&cart);
    cart_step(&cart);
    uint64_t digest = inventory_digest(cart_home(&cart));
    shards_receive(&cart.shards, 0);
    shards_receive(&cart.shards, 0);
    EXPECT(shards_waits(&cart.shards, &cart.command) && cart_outcome(&cart)->pending);
    EXPECT_STATUS(cart_read(&cart, INVENTORY_QUERY_HOLD)->status, STATUS_NOT_FOUND);
    EXPECT_EQ(cart_read(&cart, INVENTORY_QUERY_HOLD_LIST)->hold_count, 0);
    shards_receive(&cart.shards, 1);
    EXPECT_EQ(inventory_digest(cart_home(&cart)), digest);
    for (int applied = 0; applied < 2; applied++) {
        const struct inventory_outcome *outcome = cart_outcome(&cart);
        EXPECT(!shards_waits(&cart.shards, &cart.command));
        EXPECT(outcome->status == STATUS_OK && outcome->created && !outcome->pending);
        expect_held(&outcome->hold);
        expect_held(cart_read(&cart, INVENTORY_QUERY_HOLD)->holds);
        EXPECT_EQ(cart_read(&cart, INVENTORY_QUERY_HOLD_LIST)->hold_count, 1);
        expect_held(cart_read(&cart, INVENTORY_QUERY_HOLD_LIST)->holds);
        shards_carry(&cart.shards);
    }
    shards_expect(&cart.shards, WANTED, 0, UNITS);
    shards_close(&cart.shards);
}

/* Else a watch would begin without the hold, and report its creation as news. */
TEST(staging, a_watch_begins_after_the_acknowledged_holds_are_in_the_log)
{
    struct cart cart;
    cart_open(&cart);
    cart_propose(&cart);
    cart_step(&cart);
    const struct inventory *home = cart_home(&cart);
    const uint64_t created = cart.shards.worlds[0].index;
    const struct inventory_query starts[] = {
        {.kind = INVENTORY_QUERY_HOLD_OPEN},
        {.kind = INVENTORY_QUERY_HOLD_OPEN, .owner = S("anna")},
        {.kind = INVENTORY_QUERY_HOLD_OPEN, .hold_ids = &cart.id, .hold_id_count = 1},
        {.kind = INVENTORY_QUERY_HOLD_FEED, .from.index = INVENTORY_FEED_END},
    };
    const struct inventory_query others[] = {
        {.kind = INVENTORY_QUERY_HOLD_OPEN, .owner = S("ben")},
        {.kind = INVENTORY_QUERY_HOLD_FEED, .from.index = created + 1},
    };
    EXPECT(!inventory_query_waits(home, &starts[0], created));
    cart_receive_all(&cart);
    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        EXPECT(inventory_query_waits(home, &starts[i], created));
        EXPECT(
            !inventory_query_waits(home, &starts[i], created - 1)); /* it began before */
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        EXPECT(!inventory_query_waits(home, &others[i], created));
    }
    shards_die(&cart.shards, 0);
    EXPECT(inventory_query_waits(cart_home(&cart), &starts[0], created));
    shards_carry(&cart.shards);
    EXPECT(!inventory_query_waits(cart_home(&cart), &starts[0], created));
    expect_held(world_read(&cart.shards.worlds[0], starts[0])->holds);
    shards_close(&cart.shards);
}

TEST(staging,
     the_proposer_times_a_hold_out_at_its_deadline_and_then_never_acknowledges_it)
{
    struct cart cart;
    cart_open(&cart);
    cart_propose(&cart);
    cart_step(&cart);
    const struct shards_parcel votes[] = {cart.shards.parcels[0], cart.shards.parcels[1]};
    cart_wait(&cart, SHARDS_PREPARE_MS - 1);
    cart_carry_home(&cart);
    EXPECT(cart_outcome(&cart)->pending);
    cart_wait(&cart, 1);
    shards_pull(&cart.shards);
    cart.shards.parcels[cart.shards.parcel_count++] = votes[0];
    cart.shards.parcels[cart.shards.parcel_count++] = votes[1];
    cart_receive_all(&cart);
    EXPECT(cart_outcome(&cart)->pending);
    shards_carry(&cart.shards);
    EXPECT_STATUS(cart_outcome(&cart)->status, STATUS_QUORUM_LOST);
    shards_expect(&cart.shards, 0, 0, UNITS);
    shards_close(&cart.shards);
}

TEST(staging, the_proposer_does_not_time_out_what_it_has_acknowledged)
{
    struct cart cart;
    cart_open(&cart);
    cart_acknowledge(&cart);
    cart_wait(&cart, 5 * (int64_t)SHARDS_PREPARE_MS); /* the other shards ask by now */
    cart_carry_home(&cart);
    shards_later(&cart.shards, SHARDS_PREPARE_MS);
    shards_carry(&cart.shards);
    expect_held(&cart_outcome(&cart)->hold);
    shards_expect(&cart.shards, WANTED, 0, UNITS);
    shards_close(&cart.shards);
}

TEST(staging, a_new_leader_asks_the_shares_before_it_reads_changes_or_aborts_the_hold)
{
    const enum inventory_query_kind kinds[] = {
        INVENTORY_QUERY_HOLD, INVENTORY_QUERY_ORDER, INVENTORY_QUERY_HOLD_LIST};
    struct cart cart;
    struct inventory_hold_line lines[SHARDS_MAX];
    cart_open(&cart);
    cart_acknowledge(&cart);
    shards_die(&cart.shards, 0);
    cart_wait(&cart, 5 * (int64_t)SHARDS_PREPARE_MS);
    cart_carry_home(&cart);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        const struct inventory_query query = query_of(&cart, kinds[i]);
        EXPECT(inventory_query_waits(cart_home(&cart), &query, 0));
        EXPECT_STATUS(cart_read(&cart, kinds[i])->status, STATUS_QUORUM_LOST);
    }
    EXPECT(!inventory_query_waits(
        cart_home(&cart),
        &(struct inventory_query){.kind = INVENTORY_QUERY_HOLD_LIST, .owner = S("ben")},
        0));
    EXPECT_STATUS(shards_change(&cart.shards, INVENTORY_HOLD_COMMIT, cart.id)->status,
                  STATUS_STOCK_CONTENDED);
    struct inventory_command replace = shards_hold_command(&cart.shards, 0, 1, lines);
    replace.hold_create.owner = S("anna");
    replace.hold_create.replaces = &cart.id;
    replace.hold_create.replace_count = 1;
    EXPECT_STATUS(shards_apply(&cart.shards, &replace)->status, STATUS_STOCK_CONTENDED);
    shards_later(&cart.shards, SHARDS_PREPARE_MS);
    shards_carry(&cart.shards);
    expect_held(cart_read(&cart, INVENTORY_QUERY_HOLD)->holds);
    EXPECT_OK(shards_change(&cart.shards, INVENTORY_HOLD_COMMIT, cart.id)->status);
    shards_carry(&cart.shards);
    shards_expect(&cart.shards, 0, WANTED, UNITS);
    shards_close(&cart.shards);
}

TEST(staging, a_hold_in_doubt_past_its_expiry_is_expired_and_not_missing)
{
    struct cart cart;
    cart_open(&cart);
    cart_acknowledge(&cart);
    shards_die(&cart.shards, 0);
    cart_wait(&cart, 2 * (int64_t)WORLD_TTL_MS);
    shards_come_clean(&cart.shards);
    EXPECT_OK(cart_outcome(&cart)->status);
    EXPECT_EQ(cart_read(&cart, INVENTORY_QUERY_HOLD)->holds->state, HOLD_STATE_EXPIRED);
    shards_expect(&cart.shards, 0, 0, UNITS);
    shards_close(&cart.shards);
}

/* Everything arrives but what is addressed to shard 2. */
static void cart_carry_around(struct cart *cart)
{
    struct shards *shards = &cart->shards;
    for (shards_pull(shards); shards->parcel_count > 0; shards_pull(shards)) {
        if (shards_owner(shards, shards->parcels[0].to_hash) != 2) {
            shards_deliver(shards, 0);
        }
        shards_drop(shards, 0);
    }
}

/* The home has lost its leader, shard 1 has voted, and shard 2 stays silent past the TTL. */
static void cart_expire_in_doubt(struct cart *cart, bool acknowledged)
{
    cart_open(cart);
    if (acknowledged) {
        cart_acknowledge(cart);
    } else {
        cart_propose(cart);
    }
    shards_die(&cart->shards, 0);
    cart_wait(cart, WORLD_TTL_MS - 1);
    cart_carry_around(cart);
    EXPECT_EQ(shards_bucket(&cart->shards, 0, STOCK_BUCKET_HELD), WANTED);
    EXPECT_EQ(shards_bucket(&cart->shards, 1, STOCK_BUCKET_HELD), WANTED);
    cart_wait(cart, 1);
    cart_carry_around(cart);
    EXPECT_EQ(shards_bucket(&cart->shards, 0, STOCK_BUCKET_HELD), 0);
    EXPECT_EQ(shards_bucket(&cart->shards, 1, STOCK_BUCKET_HELD), 0);
    EXPECT(cart_outcome(cart)->pending);
    EXPECT_STATUS(cart_read(cart, INVENTORY_QUERY_HOLD)->status, STATUS_QUORUM_LOST);
}

TEST(staging, a_hold_in_doubt_frees_its_units_at_its_ttl_and_keeps_its_outcome)
{
    enum {
        PLAIN,
        RESTART,
        SPLIT,
        EVENTS
    };
    for (int variant = 0; variant < 2 * EVENTS; variant++) {
        bool acknowledged = variant >= EVENTS;
        struct cart cart;
        cart_expire_in_doubt(&cart, acknowledged);
        if (variant % EVENTS == RESTART) {
            shards_die(&cart.shards, 0);
        } else if (variant % EVENTS == SPLIT) {
            EXPECT(shards_split(&cart.shards, shards_sku(&cart.shards, 0)));
        }
        shards_come_clean(&cart.shards);
        const struct inventory_answer *read = cart_read(&cart, INVENTORY_QUERY_HOLD);
        EXPECT_STATUS(read->status, acknowledged ? STATUS_OK : STATUS_NOT_FOUND);
        EXPECT(!acknowledged || read->holds->state == HOLD_STATE_EXPIRED);
        EXPECT_STATUS(cart_outcome(&cart)->status,
                      acknowledged ? STATUS_OK : STATUS_HOLD_EXPIRED);
        EXPECT_EQ(shards_unsettled(&cart.shards), 0);
        if (variant % EVENTS != SPLIT) {
            shards_expect(&cart.shards, 0, 0, UNITS);
        }
        shards_close(&cart.shards);
    }
}

/* As in a hold that is not staged. HOLD_EXPIRED is final, so no retry makes a second hold. */
TEST(staging, a_refusal_that_arrives_after_the_ttl_is_told_as_expiry)
{
    struct cart cart;
    cart_open(&cart);
    EXPECT_OK(
        world_adjust(&cart.shards.worlds[2], shards_sku(&cart.shards, 2), "L1", -UNITS)
            ->status);
    cart_propose(&cart);
    cart_step(&cart);
    shards_die(&cart.shards, 0);
    cart_wait(&cart, WORLD_TTL_MS);
    shards_come_clean(&cart.shards);
    EXPECT_STATUS(cart_outcome(&cart)->status, STATUS_HOLD_EXPIRED);
    EXPECT_EQ(shards_unsettled(&cart.shards), 0);
    shards_close(&cart.shards);
}

TEST(staging, a_hold_that_expired_in_doubt_is_in_the_feed_and_can_be_committed_late)
{
    struct cart cart;
    cart_expire_in_doubt(&cart, true);
    struct inventory_command commit =
        world_change_command(INVENTORY_HOLD_COMMIT, cart.id);
    commit.hold_change.retake = true;
    commit.hold_change.prepare_ms = SHARDS_PREPARE_MS;
    struct inventory_command early = commit;
    EXPECT_STATUS(shards_apply(&cart.shards, &early)->status, STATUS_STOCK_CONTENDED);
    shards_later(&cart.shards, 5 * (int64_t)SHARDS_PREPARE_MS);
    shards_carry(&cart.shards);
    const struct inventory_answer *feed =
        world_read(&cart.shards.worlds[0],
                   (struct inventory_query){.kind = INVENTORY_QUERY_HOLD_FEED});
    EXPECT_EQ(feed->hold_event_count, 2);
    EXPECT_EQ(feed->hold_events[0].kind, HOLD_EVENT_CREATED);
    expect_held(&feed->hold_events[0].hold);
    EXPECT_EQ(feed->hold_events[0].hold.end_ms, 0);
    EXPECT_EQ(feed->hold_events[1].kind, HOLD_EVENT_EXPIRED);
    EXPECT_OK(shards_apply(&cart.shards, &commit)->status);
    shards_carry(&cart.shards);
    shards_expect(&cart.shards, 0, WANTED, UNITS);
    shards_close(&cart.shards);
}

TEST(staging, an_acknowledged_hold_survives_a_split_of_any_of_its_shards)
{
    for (unsigned shard = 0; shard < 3; shard++) {
        struct cart cart;
        cart_open(&cart);
        cart_acknowledge(&cart);
        EXPECT(shards_split(&cart.shards, shards_sku(&cart.shards, shard)));
        cart_wait(&cart, 5 * (int64_t)SHARDS_PREPARE_MS);
        shards_carry(&cart.shards);
        EXPECT_EQ(shards_unsettled(&cart.shards), 0);
        expect_held(cart_read(&cart, INVENTORY_QUERY_HOLD)->holds);
        shards_close(&cart.shards);
    }
}

TEST(staging, a_share_that_has_refused_refuses_again_when_stock_has_come)
{
    struct cart cart;
    cart_open(&cart);
    struct world *short_one = &cart.shards.worlds[1];
    EXPECT_OK(world_adjust(short_one, shards_sku(&cart.shards, 1), "L1", -UNITS)->status);
    cart_propose(&cart);
    cart_step(&cart);
    cart_wait(&cart, SHARDS_PREPARE_MS / 2);
    EXPECT_OK(world_adjust(short_one, shards_sku(&cart.shards, 1), "L1", UNITS)->status);
    shards_pull(&cart.shards);
    cart_step(&cart);
    cart_receive_all(&cart);
    EXPECT(cart_outcome(&cart)->pending);
    shards_carry(&cart.shards);
    EXPECT_STATUS(cart_outcome(&cart)->status, STATUS_STOCK_CONTENDED);
    shards_expect(&cart.shards, 0, 0, UNITS);
    shards_close(&cart.shards);
}

TEST(staging, other_holds_wait_for_the_log_and_time_out_in_it)
{
    for (int variant = 0; variant < 4; variant++) {
        struct cart cart;
        cart_open(&cart);
        struct inventory_hold_create *create = &cart.command.hold_create;
        create->mode = variant == 0 ? HOLD_MODE_BEST_EFFORT : create->mode;
        create->best_effort_spans = true;
        create->allow_split = variant == 1;
        create->allow_backorder = variant == 2;
        shards_set_level(&cart.shards, variant == 3 ? FEATURE_LEVEL_2 : FEATURE_LEVEL_3);
        cart_acknowledge(&cart);
        EXPECT(cart_outcome(&cart)->pending);
        shards_die(&cart.shards, 0);
        cart_wait(&cart, SHARDS_PREPARE_MS);
        EXPECT_STATUS(cart_outcome(&cart)->status, STATUS_QUORUM_LOST);
        shards_close(&cart.shards);
    }
}

TEST(staging, a_commit_and_a_shipment_end_when_their_last_reply_is_received)
{
    const enum inventory_command_kind kinds[] = {INVENTORY_HOLD_COMMIT,
                                                 INVENTORY_HOLD_FULFIL};
    struct cart cart;
    cart_open(&cart);
    cart_propose(&cart);
    shards_carry(&cart.shards);
    for (int64_t ships = 0; ships < 2; ships++) {
        struct inventory_command command = world_change_command(kinds[ships], cart.id);
        EXPECT_OK(shards_apply(&cart.shards, &command)->status);
        shards_pull(&cart.shards);
        for (int64_t round = 0; round < 2 * ships;
             round++) { /* PREPARE and its replies */
            cart_step(&cart);
            cart_receive_all(&cart);
            EXPECT(shards_waits(&cart.shards, &command));
        }
        cart_step(&cart);
        shards_receive(&cart.shards, 0);
        EXPECT(shards_waits(&cart.shards, &command));
        shards_receive(&cart.shards, 1);
        EXPECT(!shards_waits(&cart.shards, &command));
        EXPECT_EQ(shards_outcome(&cart.shards, &command)->pending_count, 0);
        shards_expect(&cart.shards, 0, (1 - ships) * WANTED, UNITS - ships * WANTED);
        shards_carry(&cart.shards);
    }
    shards_close(&cart.shards);
}

/* The create, its PREPAREs, and then the rows of the home, of a "yes" and of a "no". */
TEST(staging, commands_and_rows_keep_their_bytes)
{
    struct cart cart;
    struct buffer bytes = {0};
    struct slice command;
    cart_open(&cart);
    EXPECT_OK(
        world_adjust(&cart.shards.worlds[1], shards_sku(&cart.shards, 1), "L1", -UNITS)
            ->status);
    cart_propose(&cart);
    EXPECT_OK(command_encode_sku(&cart.command, &cart.shards.arena, &command));
    encode_bytes(&bytes, command);
    for (unsigned i = 0; i < cart.shards.parcel_count; i++) {
        encode_bytes(&bytes, cart.shards.parcels[i].bytes);
    }
    cart_step(&cart);
    shards_encode_rows(&cart.shards, &bytes);
    golden_expect("golden/inventory/staged_hold.bin", buffer_slice(&bytes));
    buffer_close(&bytes);
    shards_close(&cart.shards);
}

struct trial {
    struct shards_chances chances;
    struct cart *cart;
    int64_t step_ms; /* the longest pause */
    bool acknowledged;
};

/* Votes reach the leader whether or not they are ever applied, while stock comes and goes. */
static void trial_meanwhile(struct shards_chances *chances)
{
    struct trial *trial = CONTAINER_OF(chances, struct trial, chances);
    struct shards *shards = &trial->cart->shards;
    if (shards->parcel_count > 0) {
        shards_receive(shards, (unsigned)rng_below(&chances->rng, shards->parcel_count));
    }
    const struct inventory_outcome *outcome = cart_outcome(trial->cart);
    trial->acknowledged |= outcome->status == STATUS_OK && !outcome->pending;
    if (rng_below(&chances->rng, 4) == 0) {
        (void)world_apply(&shards->worlds[1],
                          world_set_command(shards_sku(shards, 1), "L1",
                                            (int64_t)rng_below(&chances->rng, UNITS)));
        shards_later(shards, (int64_t)rng_below(&chances->rng, (uint64_t)trial->step_ms));
    }
}

TEST(staging, no_loss_repeat_or_crash_aborts_an_acknowledged_hold)
{
    unsigned acknowledged = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct cart cart;
        struct trial trial = {
            .chances = {.lose = 50, .repeat = 40, .die = 8, .meanwhile = trial_meanwhile},
            .cart = &cart,
            .step_ms = seed % 3 == 0 ? WORLD_TTL_MS / 4 : SHARDS_PREPARE_MS / 2};
        rng_init(&trial.chances.rng, seed);
        cart_open(&cart);
        cart_propose(&cart);
        shards_stumble(&cart.shards, &trial.chances, STEPS);
        shards_come_clean(&cart.shards);
        EXPECT(!cart_outcome(&cart)->pending);
        EXPECT(!trial.acknowledged || cart_outcome(&cart)->status == STATUS_OK);
        EXPECT_EQ(shards_unsettled(&cart.shards), 0);
        acknowledged += trial.acknowledged;
        shards_close(&cart.shards);
    }
    EXPECT(acknowledged > SEEDS / 4 && acknowledged < SEEDS);
}
