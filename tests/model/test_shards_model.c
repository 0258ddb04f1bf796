/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Random holds over three shards beside the plain reference: what shards tell each other
 * arrives in any order, some of it twice, and a shard dies in between; once all of it has
 * arrived, every answer and every level is as the reference says.
 *
 * Another seed: SOUK_SEED=n. A failure is shrunk to the few operations that do it.
 */
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "tests/lib/test.h"
#include "tests/model/shards_model.h"
#include "tests/model/shrink.h"
#include "tests/model/tell_command.h"
#include "tests/unit/inventory/shards.h"

enum {
    SHARDS = 3,
    OPERATIONS = 4000, /* of a seed */
    SEEDS = 20,
    SEEDS_LONG = 250,
    UNITS_MOST = 24,
    NAME_BYTES = 3,
    DEATHS_PERCENT = 15,
    SPLIT_OPERATIONS = 120, /* of a seed in which shards split */
    SPLIT_SEEDS = 40,
    SPLIT_FIRST_SEED = 1000000,
    SPLIT_PERCENT = 4,
};

struct run {
    const struct shrink *shrink;
    struct rng rng;
    struct shards shards;
    struct shards_model model;
    struct inventory_hold_id ids[SHARDS_MODEL_HOLDS];
    char skus[SHARDS_MODEL_SKUS][NAME_BYTES];
    int operation;
    uint64_t statuses[STATUS_COUNT];
    struct inventory_outcome outcome; /* of the shard that was asked */
    struct inventory_command last;    /* to be asked again */
    enum status last_status;
    int replaced; /* holds that took the place of others */
    int retaken;  /* commits after the hold had expired */
    int partly;   /* holds of less than was asked for */
};

static const char *const locations[SHARDS_MODEL_LOCATIONS] = {"L0", "L1"};

static void run_fail(struct run *run, const char *what)
{
    test_fail(__FILE__, __LINE__, "operation %d differs in %s", run->operation, what);
}

static int pick(struct run *run, int bound)
{
    return (int)rng_below(&run->rng, (uint64_t)bound);
}

static void run_later(struct run *run, int64_t ms)
{
    shards_later(&run->shards, ms);
    for (unsigned i = 0; i < run->shards.count; i++) {
        world_tick(&run->shards.worlds[i]);
    }
    shards_model_time(&run->model, run->shards.now_ms);
}

static bool run_splits(const struct shrink *shrink)
{
    return shrink->seed >= SPLIT_FIRST_SEED;
}

static void run_maybe_split(struct run *run)
{
    if (!run_splits(run->shrink) || pick(run, 100) >= SPLIT_PERCENT ||
        !shards_split(&run->shards, run->skus[pick(run, SHARDS_MODEL_SKUS)])) {
        return;
    }
    for (int sku = 0; sku < SHARDS_MODEL_SKUS; sku++) {
        run->model.shard_of[sku] = (int)shards_of(&run->shards, run->skus[sku]);
    }
}

/* In any order, some twice; perhaps a shard dies, and what it had in mind is told again. */
static void run_carry(struct run *run)
{
    struct shards *shards = &run->shards;
    shards_pull(shards);
    run_maybe_split(run);
    for (int steps = pick(run, 8); steps > 0 && shards->parcel_count > 0; steps--) {
        unsigned at = (unsigned)pick(run, (int)shards->parcel_count);
        shards_deliver(shards, at);
        if (pick(run, 4) > 0) {
            shards_drop(shards, at);
        }
        shards_pull(shards);
        run_maybe_split(run);
    }
    if (pick(run, 100) < DEATHS_PERCENT) {
        shards_die(shards, (unsigned)pick(run, (int)shards->count));
        shards_carry(shards);
        run_later(run, 300);
    }
    shards_carry(shards);
    if (shards_unsettled(shards) > 0) {
        /* A line heard of the end before the beginning, and asks once it has waited. */
        run_later(run, 4000);
        shards_carry(shards);
    }
    if (shards_unsettled(shards) > 0) {
        run_fail(run, "everything being told");
    }
}

/* The answer once nothing is pending. */
static const struct inventory_outcome *run_ask(struct run *run,
                                               struct inventory_command *command)
{
    const struct inventory_outcome *outcome = &run->outcome;
    run->outcome = *shards_apply(&run->shards, command);
    run_carry(run);
    if (outcome->pending) {
        const struct inventory_answer *answer = shards_outcome(&run->shards, command);
        EXPECT_OK(answer->status);
        EXPECT_EQ(answer->pending_count, 0);
        outcome = answer->outcome;
        if (outcome->pending) {
            run_fail(run, "being decided");
        }
    }
    tell_command(run->shrink, run->operation, command, outcome->status);
    run->last = *command;
    run->last_status = outcome->status;
    run->statuses[outcome->status]++;
    return outcome;
}

static void run_levels(struct run *run)
{
    for (int sku = 0; sku < SHARDS_MODEL_SKUS; sku++) {
        unsigned shard = (unsigned)run->model.shard_of[sku];
        for (int i = 0; i < SHARDS_MODEL_LOCATIONS; i++) {
            const struct shards_model_level *wanted = &run->model.levels[sku][i];
            struct inventory_level level =
                world_level(&run->shards.worlds[shard], run->skus[sku], locations[i]);
            if (level.buckets[STOCK_BUCKET_ON_HAND] != wanted->on_hand ||
                level.buckets[STOCK_BUCKET_HELD] != wanted->held ||
                level.buckets[STOCK_BUCKET_COMMITTED] != wanted->committed ||
                level.buckets[STOCK_BUCKET_DAMAGED] != wanted->damaged) {
                run_fail(run, "a level");
            }
        }
    }
}

/* One of the newest holds, and others that are open and have their home by the same SKU. */
static int run_replaces(struct run *run, int *replaces)
{
    int first = run->model.hold_count - 1 - pick(run, 8);
    int count = 0;
    for (int i = first; i >= 0 && i > first - 40 && count < 3; i--) {
        if (i == first || (run->model.holds[i].state == SHARDS_MODEL_HELD &&
                           run->ids[i].anchor == run->ids[first].anchor)) {
            replaces[count++] = i;
        }
    }
    return count;
}

static void run_granted(struct run *run, const struct inventory_hold *told,
                        const struct shards_model_hold *hold)
{
    bool all = true;
    for (int i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &told->lines[i];
        const char *location = locations[hold->lines[i].location];
        all = all && line->granted == line->quantity;
        if (line->granted != hold->lines[i].quantity) {
            run_fail(run, "how much of a line is granted");
        }
        if (!slice_equal(line->location_id,
                         slice_from_string(line->granted > 0 ? location : ""))) {
            run_fail(run, "where a line lies");
        }
    }
    run->partly += !all;
}

static void run_create(struct run *run)
{
    struct shards_model_line lines[SHARDS_MODEL_LINES];
    struct inventory_hold_line *asked =
        arena_zalloc(&run->shards.arena, sizeof *asked * SHARDS_MODEL_LINES);
    int count = 1 + pick(run, SHARDS_MODEL_LINES);
    for (int i = 0; i < count; i++) {
        lines[i] = (struct shards_model_line){.sku = pick(run, SHARDS_MODEL_SKUS),
                                              .location = pick(run, 3) - 1,
                                              .quantity = 1 + pick(run, 4)};
        asked[i] = (struct inventory_hold_line){
            .sku_id = slice_from_string(run->skus[lines[i].sku]),
            .location_id = lines[i].location >= 0
                               ? slice_from_string(locations[lines[i].location])
                               : slice_of(NULL, 0),
            .quantity = lines[i].quantity};
    }
    struct inventory_command command = world_hold_command(asked, (uint32_t)count);
    command.hold_create.prepare_ms = SHARDS_PREPARE_MS;
    command.hold_create.nonce = rng_next(&run->rng);
    command.hold_create.best_effort_spans = true;
    run->model.best_effort = pick(run, 3) == 0;
    command.hold_create.mode =
        run->model.best_effort ? HOLD_MODE_BEST_EFFORT : HOLD_MODE_ALL_OR_NOTHING;
    run->model.nearest = pick(run, 1 + SHARDS_MODEL_LOCATIONS) - 1;
    if (run->model.nearest >= 0) {
        command.hold_create.near = shards_point(locations[run->model.nearest]);
    }
    int replaces[INVENTORY_REPLACES_MAX];
    int replace_count = pick(run, 3) == 0 ? run_replaces(run, replaces) : 0;
    struct inventory_hold_id *ids =
        arena_zalloc(&run->shards.arena, sizeof *ids * INVENTORY_REPLACES_MAX);
    for (int i = 0; i < replace_count; i++) {
        ids[i] = run->ids[replaces[i]];
    }
    command.hold_create.replaces = ids;
    command.hold_create.replace_count = (uint32_t)replace_count;
    enum status wanted =
        shards_model_replace(&run->model, lines, count, replaces, replace_count);
    const struct inventory_outcome *outcome = run_ask(run, &command);
    if (outcome->status != wanted) {
        fprintf(stderr, "%s, not %s\n", status_name(outcome->status),
                status_name(wanted));
        run_fail(run, "whether a hold is made");
    }
    if (wanted != STATUS_OK) {
        return;
    }
    run->replaced += replace_count > 0;
    const struct shards_model_hold *hold = &run->model.holds[run->model.hold_count - 1];
    run->ids[run->model.hold_count - 1] = outcome->hold.hold_id;
    run_granted(run, &outcome->hold, hold);
}

static void run_change(struct run *run)
{
    static const enum inventory_command_kind kinds[] = {
        INVENTORY_HOLD_EXTEND, INVENTORY_HOLD_COMMIT, INVENTORY_HOLD_RELEASE,
        INVENTORY_HOLD_FULFIL, INVENTORY_HOLD_CANCEL};
    int change = pick(run, 5);
    int number = run->model.hold_count - 1 - pick(run, 12);
    if (number < 0) {
        return;
    }
    struct inventory_command command =
        world_change_command(kinds[change], run->ids[number]);
    command.hold_change.whole = true;
    enum status wanted =
        shards_model_end(&run->model, number, (enum shards_model_change)change);
    const struct inventory_outcome *outcome = run_ask(run, &command);
    if (outcome->status != wanted) {
        fprintf(stderr, "kind %d: %s, not %s\n", (int)command.kind,
                status_name(outcome->status), status_name(wanted));
        run_fail(run, "what a change meets");
    }
    if (outcome->has_hold &&
        (int)outcome->hold.state != (int)run->model.holds[number].state &&
        run->model.holds[number].state != SHARDS_MODEL_EXPIRED) {
        run_fail(run, "a hold's state");
    }
    for (uint32_t i = 0; outcome->has_hold && i < outcome->hold.line_count; i++) {
        const struct shards_model_line *line = &run->model.holds[number].lines[i];
        if (outcome->hold.lines[i].fulfilled != (line->left && line->quantity > 0)) {
            run_fail(run, "whether a line has left");
        }
    }
}

static void run_commit_part(struct run *run)
{
    int number = run->model.hold_count - 1 - pick(run, 6);
    if (number < 0) {
        return;
    }
    const struct shards_model_hold *hold = &run->model.holds[number];
    int sku = hold->lines[pick(run, hold->line_count)].sku;
    sku = pick(run, 10) > 0 ? sku : pick(run, SHARDS_MODEL_SKUS);
    struct inventory_hold_line *sold = arena_zalloc(&run->shards.arena, sizeof *sold);
    sold->sku_id = slice_from_string(run->skus[sku]);
    sold->quantity = 1 + pick(run, 4);
    struct inventory_command command =
        world_change_command(INVENTORY_HOLD_COMMIT, run->ids[number]);
    command.hold_change.lines = sold;
    command.hold_change.line_count = 1;
    enum status wanted =
        shards_model_commit_part(&run->model, number, sku, sold->quantity);
    if (run_ask(run, &command)->status != wanted) {
        run_fail(run, "what a partial commit meets");
    }
}

/* The payment took longer than the hold. */
static void run_commit_late(struct run *run)
{
    int number = run->model.hold_count - 1 - pick(run, 24);
    for (int i = 0;
         i < 8 && number >= 0 && run->model.holds[number].state != SHARDS_MODEL_EXPIRED;
         i++) {
        number = run->model.hold_count - 1 - pick(run, 24);
    }
    if (number < 0) {
        return;
    }
    const struct shards_model_hold *hold = &run->model.holds[number];
    struct inventory_hold_line *sold = arena_zalloc(&run->shards.arena, sizeof *sold);
    struct inventory_command command =
        world_change_command(INVENTORY_HOLD_COMMIT, run->ids[number]);
    int sku = -1;
    command.hold_change.retake = true;
    command.hold_change.whole = true;
    command.hold_change.prepare_ms = SHARDS_PREPARE_MS;
    if (pick(run, 3) == 0) {
        sku = hold->lines[pick(run, hold->line_count)].sku;
        sold->sku_id = slice_from_string(run->skus[sku]);
        sold->quantity = 1 + pick(run, 4);
        command.hold_change.lines = sold;
        command.hold_change.line_count = 1;
    }
    enum status wanted =
        shards_model_commit_late(&run->model, number, sku, sold->quantity);
    const struct inventory_outcome *outcome = run_ask(run, &command);
    if (outcome->status != wanted) {
        fprintf(stderr, "%s, not %s\n", status_name(outcome->status),
                status_name(wanted));
        run_fail(run, "what a late commit meets");
    }
    run->retaken += outcome->retaken;
}

static void run_stock(struct run *run)
{
    int sku = pick(run, SHARDS_MODEL_SKUS), location = pick(run, SHARDS_MODEL_LOCATIONS);
    int64_t units = pick(run, UNITS_MOST);
    struct inventory_command command =
        world_set_command(run->skus[sku], locations[location], units);
    EXPECT_OK(shards_apply(&run->shards, &command)->status);
    tell_command(run->shrink, run->operation, &command, STATUS_OK);
    shards_model_set(&run->model, sku, location, units);
}

static void run_told(struct run *run, struct inventory_command *command,
                     enum status wanted, const char *what)
{
    enum status status = shards_apply(&run->shards, command)->status;
    tell_command(run->shrink, run->operation, command, status);
    if (status != wanted) {
        run_fail(run, what);
    }
    run->statuses[status]++;
}

/* What comes and goes, breaks, and is carried to another place. */
static void run_goods(struct run *run)
{
    int sku = pick(run, SHARDS_MODEL_SKUS), from = pick(run, SHARDS_MODEL_LOCATIONS);
    int to = pick(run, SHARDS_MODEL_LOCATIONS);
    int64_t units = 1 + pick(run, 6);
    bool damaged = pick(run, 3) == 0;
    struct inventory_command command =
        world_adjust_command(run->skus[sku], locations[from], units);
    if (pick(run, 2)) {
        command.stock_adjust.bucket =
            damaged ? STOCK_BUCKET_DAMAGED : STOCK_BUCKET_ON_HAND;
        command.stock_adjust.delta = units = pick(run, 3) ? -units : units;
        run_told(run, &command,
                 shards_model_adjust(&run->model, sku, from, damaged, units),
                 "what an adjustment meets");
        return;
    }
    command = (struct inventory_command){.kind = INVENTORY_STOCK_MOVE};
    command.stock_move = (struct inventory_stock_move){
        .sku_id = slice_from_string(run->skus[sku]),
        .location_id = slice_from_string(locations[from]),
        .bucket = STOCK_BUCKET_ON_HAND,
        .to_location_id = slice_from_string(locations[to]),
        .to_bucket = from == to ? STOCK_BUCKET_DAMAGED : STOCK_BUCKET_ON_HAND,
        .quantity = units};
    run_told(run, &command, shards_model_carry(&run->model, sku, from, to, units),
             "what a move meets");
}

/* The same id and payload again: the same answer, and nothing moves. */
static void run_again(struct run *run)
{
    if (run->last.identity.kind == INVENTORY_IDENTITY_NONE) {
        return;
    }
    const struct inventory_outcome *outcome = shards_apply(&run->shards, &run->last);
    if (outcome->status != run->last_status || !outcome->replayed || outcome->pending) {
        run_fail(run, "an answer given again");
    }
}

static void run_open(struct run *run, const struct shrink *shrink)
{
    run->shrink = shrink;
    shards_open(&run->shards, run_splits(shrink) ? 1 + shrink->seed % 2 : SHARDS);
    run->model.holds = memory_zalloc(SHARDS_MODEL_HOLDS * sizeof *run->model.holds);
    run->model.ttl_ms = WORLD_TTL_MS;
    run->model.life_ms = WORLD_LIFE_MS;
    run->model.now_ms = run->shards.now_ms;
    for (int i = 0; i < SHARDS_MODEL_LOCATIONS; i++) {
        shards_location(&run->shards, locations[i]);
    }
    for (int sku = 0; sku < SHARDS_MODEL_SKUS; sku++) {
        snprintf(run->skus[sku], NAME_BYTES, "S%d", sku);
        run->model.shard_of[sku] = (int)shards_of(&run->shards, run->skus[sku]);
        world_sku(&run->shards.worlds[run->model.shard_of[sku]], run->skus[sku]);
    }
}

static void run_operation(struct run *run)
{
    int kind = pick(run, 100);
    if (kind < 10) {
        run_stock(run);
    } else if (kind < 18) {
        run_goods(run);
    } else if (kind < 50) {
        run_create(run);
    } else if (kind < 80) {
        run_change(run);
    } else if (kind < 82) {
        run_commit_late(run);
    } else if (kind < 88) {
        run_commit_part(run);
    } else if (kind < 94) {
        run_again(run);
    } else {
        run_later(run, pick(run, 2 * WORLD_TTL_MS / 3));
        shards_carry(&run->shards);
    }
    run_levels(run);
}

static void run_forget(struct run *run)
{
    run->last.identity.kind = INVENTORY_IDENTITY_NONE; /* borrows the arena */
    arena_reset(&run->shards.arena);
    for (unsigned i = 0; i < run->shards.count; i++) {
        arena_reset(&run->shards.worlds[i].arena);
    }
}

/* The mix must reach what it is meant to test. */
static void run_reached(const struct run *run)
{
    if (getenv("SOUK_VERBOSE") != NULL) {
        fprintf(stderr, "%d replaced, %d retaken, %d partly\n", run->replaced,
                run->retaken, run->partly);
    }
    EXPECT(run->statuses[STATUS_OK] > OPERATIONS / 10);
    EXPECT(run->statuses[STATUS_INSUFFICIENT_STOCK] > 0);
    EXPECT(run->statuses[STATUS_HOLD_EXPIRED] > 0);
    EXPECT(run->statuses[STATUS_STOCK_CONTENDED] == 0);
    EXPECT(run->replaced > OPERATIONS / 200);
    EXPECT(run->retaken > OPERATIONS / 1000);
    EXPECT(run->partly > OPERATIONS / 200);
}

static void run_seed(const struct shrink *shrink)
{
    struct run *run = memory_zalloc(sizeof *run);
    run_open(run, shrink);
    for (run->operation = 1; run->operation <= shrink->last; run->operation++) {
        if (shrink_keeps(shrink, run->operation)) {
            shrink_at(run->operation);
            shrink_rng(shrink, run->operation, &run->rng);
            run_operation(run);
        }
        if (run->operation % 50 == 0) {
            run_forget(run);
        }
    }
    if (shrink->kept == NULL && !run_splits(shrink)) {
        run_reached(run);
    }
    free(run->model.holds);
    shards_close(&run->shards);
    free(run);
}

static void run_one(uint64_t seed)
{
    struct shrink shrink = {.seed = seed, .run = run_seed};
    shrink.last = run_splits(&shrink) ? SPLIT_OPERATIONS : OPERATIONS;
    shrink_run(&shrink);
}

/* A million operations in a long run. */
static unsigned run_seeds(void)
{
    const char *wish = getenv("SOUK_TEST_LONG");
    return wish != NULL && wish[0] != '\0' ? SEEDS_LONG : test_rounds(SEEDS);
}

TEST(shards_model, holds_over_three_shards_end_as_the_reference_says)
{
    const char *seed = getenv("SOUK_SEED");
    if (seed != NULL) {
        run_one(strtoull(seed, NULL, 10));
        return;
    }
    for (uint64_t i = 1; i <= run_seeds(); i++) {
        run_one(i);
    }
}

TEST(shards_model, shards_split_at_any_point_and_holds_end_the_same)
{
    for (uint64_t i = 0; i < (uint64_t)run_seeds() * SPLIT_SEEDS / SEEDS; i++) {
        run_one(SPLIT_FIRST_SEED + i);
    }
}
