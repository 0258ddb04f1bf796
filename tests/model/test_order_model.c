/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Random orders over three shards, whose messages are lost, repeated and reordered and which
 * restart, against order_model. Another seed: SOUK_SEED=n.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/inventory/inventory_private.h"
#include "tests/lib/test.h"
#include "tests/model/order_model.h"
#include "tests/model/shrink.h"
#include "tests/unit/inventory/shop.h"

enum {
    SHARDS = 3,
    OPERATIONS = 1500,
    SEEDS = 4,
    SEEDS_LONG = 200,
    SPLIT_FIRST_SEED = 1000000, /* in these, shards split */
    SPLIT_SEEDS_FACTOR = 10,
    SPLIT_OPERATIONS = 120,
    SPLIT_PERCENT = 4,
    REPORT_AGAIN_MS = 17000, /* by then a lost report of backorders is repeated */
    ITEMS_MAX = 3,
    TEXT_BYTES = 96,
};
#define HOUR_MS ((int64_t)3600 * 1000)
#define TTL_MS  (20 * HOUR_MS)
#define JUMP_MS (7 * HOUR_MS) /* no multiple is near the TTL */

struct run {
    const struct shrink *shrink;
    struct shards_chances chances;
    struct shop *shop;
    struct order_model model;
    struct inventory_hold_id ids[ORDER_MODEL_HOLDS];
    int64_t end_ms[ORDER_MODEL_HOLDS]; /* no later than its last change; 0: it is open */
    int64_t squeezed_ms;               /* when memory was last short */
    int64_t ledger_from_ms;            /* no retention has reached beyond this */
    int operation;
    int pieces, forgotten, late_returns, trimmed;
    int done[ORDER_ACTION_LAST + 1];
};

static int pick(struct run *run, int bound)
{
    return (int)rng_below(&run->chances.rng, (uint64_t)bound);
}

static const char *level_name(int sku, int location)
{
    static const char *const names[] = {"A@L1", "A@L2", "B@L1", "B@L2",
                                        "C@L1", "C@L2", "D@L1", "D@L2"};
    return names[sku * ORDER_MODEL_LOCATIONS + location];
}

/* As a client would: what timed out is retried with the same request id. */
static void run_ask(struct run *run, struct inventory_command command, bool allowed,
                    const char *text)
{
    struct shop *shop = run->shop;
    enum status status = shop_ask(shop, command);
    while (status == STATUS_QUORUM_LOST || status == STATUS_STOCK_CONTENDED) {
        EXPECT(shop->last.identity.attempt++ < 20);
        status = shop_ask(shop, shop->last);
    }
    shards_later(&shop->shards, REPORT_AGAIN_MS);
    shards_carry(&shop->shards);
    shrink_tell(run->shrink, "%d: kind %d %s: %s\n", run->operation, command.kind, text,
                status_name(status));
    if ((status == STATUS_OK) != allowed) {
        test_fail(__FILE__, __LINE__, "operation %d (%s) ends with %s", run->operation,
                  text, status_name(status));
    }
}

static void run_adjust(struct run *run)
{
    int sku = pick(run, ORDER_MODEL_SKUS), location = pick(run, ORDER_MODEL_LOCATIONS);
    int64_t delta = run->model.levels[sku][location].on_hand < 4 + pick(run, 6)
                        ? 1 + pick(run, 5)
                        : -1 - pick(run, 8);
    run_ask(run, shop_adjust_command(run->shop, level_name(sku, location), delta),
            order_model_adjust(&run->model, sku, location, delta),
            level_name(sku, location));
}

static void item_say(const struct order_model_item *item, const char *action,
                     char text[TEXT_BYTES])
{
    size_t at = strlen(text);
    snprintf(text + at, TEXT_BYTES - at, "%s%c:%" PRId64 "%s ", action, 'A' + item->sku,
             item->quantity, item->location < 0 ? "" : level_name(0, item->location) + 1);
}

static void run_create(struct run *run, int place)
{
    struct order_model_item items[ITEMS_MAX];
    char text[TEXT_BYTES] = "";
    int count = 1 + pick(run, ITEMS_MAX), first = pick(run, ORDER_MODEL_SKUS);
    bool anywhere = pick(run, 2) == 0;
    struct order_model_terms terms = {.allow_backorder = pick(run, 2) == 0,
                                      .expire_ms = run->shop->shards.now_ms + TTL_MS};
    terms.allow_split = pick(run, 3) > 0;
    for (int i = 0; i < count; i++) {
        items[i] =
            (struct order_model_item){.action = ORDER_ADD,
                                      .sku = anywhere ? (first + i) % ORDER_MODEL_SKUS
                                                      : pick(run, ORDER_MODEL_SKUS)};
        items[i].location = anywhere ? -1 : pick(run, ORDER_MODEL_LOCATIONS);
        items[i].quantity = 1 + pick(run, anywhere ? 10 : 4);
        item_say(&items[i], "", text);
    }
    struct inventory_command command = shop_hold_command(run->shop, text);
    command.hold_create.allow_backorder = terms.allow_backorder;
    command.hold_create.allow_split = terms.allow_split;
    command.hold_create.ttl_kind = HOLD_TTL_DURATION;
    command.hold_create.ttl_ms = command.hold_create.life_max_ms = TTL_MS;
    run_ask(run, command, order_model_create(&run->model, place, &terms, items, count),
            text);
    if (run->shop->outcome.status == STATUS_OK) {
        run->ids[place] = run->shop->outcome.hold.hold_id;
        run->end_ms[place] = 0;
        run->pieces += run->model.holds[place].line_count - count;
    }
}

static bool run_in_memory(struct run *run, int place)
{
    const struct shards *shards = &run->shop->shards;
    bool kept = false;
    for (unsigned i = 0; i < shards->count; i++) {
        kept =
            kept || state_hold_find(shards->worlds[i].inventory, run->ids[place]) != NULL;
    }
    return kept;
}

/* Items of one kind, as the API has them; those of an edit are of different SKUs. */
static void run_change(struct run *run, int place)
{
    static const char *const actions[] = {"",        "ship ",    "close ", "cancel ",
                                          "return ", "damaged ", "add "};
    const struct order_model_hold *hold = &run->model.holds[place];
    struct order_model_item items[2];
    char text[TEXT_BYTES] = "";
    enum order_action action = (enum order_action)(ORDER_SHIP + pick(run, ORDER_ADD));
    int count = 1 + pick(run, 2);
    if (action == ORDER_ADD && hold->line_count + count > ORDER_MODEL_LINES) {
        return;
    }
    for (int i = 0; i < count; i++) {
        const struct order_model_line *line = &hold->lines[pick(run, hold->line_count)];
        items[i] = (struct order_model_item){action, line->sku, line->location,
                                             1 + pick(run, 2)};
        if (action == ORDER_ADD && i == 1 && line->sku != items[0].sku) {
            items[i].action = ORDER_CANCEL;
        } else if (action == ORDER_ADD) {
            items[i].sku = i == 0 ? pick(run, ORDER_MODEL_SKUS)
                                  : (items[0].sku + 1) % ORDER_MODEL_SKUS;
        }
        if (items[i].action != ORDER_ADD &&
            (order_model_untracked(&run->model, items[i].sku) ||
             (action != ORDER_ADD && pick(run, 2) == 0))) {
            items[i].location = -1;
        }
        item_say(&items[i], actions[items[i].action], text);
    }
    bool allowed = order_model_change(&run->model, place, items, count);
    run->done[action] += allowed;
    struct inventory_command command =
        shop_order_command(run->shop, run->ids[place], text);
    if (action == ORDER_RETURN || action == ORDER_RETURN_DAMAGED) {
        run->late_returns += allowed && !run_in_memory(run, place);
        command.order.copy = arena_slice(
            &run->shop->shards.arena,
            shop_get(run->shop, INVENTORY_QUERY_ORDER, run->ids[place])->order_copy);
    }
    run_ask(run, command, allowed, text);
}

static void run_merge(struct run *run, int place)
{
    int donor = pick(run, ORDER_MODEL_HOLDS);
    if (run->model.holds[donor].line_count > 0 &&
        run->model.holds[place].line_count + run->model.holds[donor].line_count <=
            ORDER_MODEL_LINES) {
        bool allowed = order_model_merge(&run->model, place, donor);
        run->done[ORDER_ADOPT] += allowed;
        run_ask(run, shop_merge_command(run->ids[place], run->ids[donor]), allowed,
                "merge");
    }
}

static void run_whole(struct run *run, int place)
{
    static const enum inventory_command_kind kinds[] = {
        INVENTORY_HOLD_RELEASE, INVENTORY_HOLD_FULFIL, INVENTORY_HOLD_CANCEL};
    static const enum hold_state states[] = {HOLD_STATE_RELEASED, HOLD_STATE_FULFILLED,
                                             HOLD_STATE_CANCELLED};
    int end = pick(run, 3);
    if (run->model.holds[place].state == HOLD_STATE_HELD && pick(run, 3) > 0) {
        struct inventory_command command =
            world_change_command(INVENTORY_HOLD_COMMIT, run->ids[place]);
        command.hold_change.require_stock = pick(run, 2) == 0;
        run_ask(run, command,
                order_model_commit(&run->model, place, command.hold_change.require_stock),
                "commit");
    } else {
        run_ask(run, world_change_command(kinds[end], run->ids[place]),
                order_model_end(&run->model, place, states[end]), "end");
    }
}

/* --- Time and retention -------------------------------------------------------------------- */

static void run_wait(struct run *run)
{
    shards_later(&run->shop->shards, JUMP_MS);
    shards_come_clean(&run->shop->shards);
    order_model_expire(&run->model, run->shop->shards.now_ms);
}

/* The movements that a shard keeps, or those of them from a log time on. */
static int ledger_count(struct world *world, int64_t from_ms)
{
    struct inventory_query query = {.kind = INVENTORY_QUERY_LEDGER, .page_size = 1000};
    int count = 0;
    do {
        const struct inventory_answer *page = world_read(world, query);
        EXPECT_OK(page->status);
        for (uint32_t i = 0; i < page->movement_count; i++) {
            count += page->movements[i].log_ms >= from_ms;
        }
        query.page_token = page->next_page_token;
    } while (query.page_token.size > 0);
    return count;
}

/* One shard's leader acts on a memory allowance and a ledger retention, each perhaps none. */
static void run_trim(struct run *run)
{
    struct shards *shards = &run->shop->shards;
    struct world *world = &shards->worlds[pick(run, (int)shards->count)];
    struct inventory_allowance allowance = {.request_bytes = UINT64_MAX};
    struct inventory_command tick;
    allowance.ended_bytes = (uint64_t)pick(run, 3) * 200;
    allowance.ledger_retention_ms = 10 * HOUR_MS * pick(run, 3);
    int64_t from_ms = allowance.ledger_retention_ms > 0
                          ? world->now_ms - allowance.ledger_retention_ms
                          : 0;
    int all = ledger_count(world, 0), young = ledger_count(world, from_ms);
    /* Trimming waits until a movement is older by a 64th of the retention. */
    int kept = ledger_count(world, from_ms - allowance.ledger_retention_ms / 64) == all
                   ? all
                   : young;
    world_tick(world); /* after a restart, an entry tells the feature level */
    inventory_allow(world->inventory, &allowance);
    for (int i = 0; inventory_tick_wanted(world->inventory, world->now_ms, &tick); i++) {
        EXPECT(i < 100);
        EXPECT_OK(world_apply(world, tick)->status);
    }
    inventory_allow(world->inventory,
                    &(struct inventory_allowance){.request_bytes = UINT64_MAX});
    EXPECT_EQ(ledger_count(world, from_ms), young);
    EXPECT_EQ(ledger_count(world, 0), kept);
    run->trimmed += all - kept;
    run->ledger_from_ms = from_ms > run->ledger_from_ms ? from_ms : run->ledger_from_ms;
    run->squeezed_ms = allowance.ended_bytes > 0 ? world->now_ms : run->squeezed_ms;
}

/* Whether the hold is gone. A finished one may leave memory after a day or under pressure. An
 * order can be read from the ledger for as long as that reaches back. */
static bool run_forgets(struct run *run, int place, int64_t began_ms)
{
    struct order_model_hold *hold = &run->model.holds[place];
    int64_t *end_ms = &run->end_ms[place];
    bool open = hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_COMMITTED;
    *end_ms = open || *end_ms != 0 ? *end_ms : began_ms;
    if (run_in_memory(run, place)) {
        return false;
    }
    EXPECT(!open);
    EXPECT(run->squeezed_ms >= *end_ms ||
           run->shop->shards.now_ms - *end_ms >= 24 * HOUR_MS);
    if (shop_get(run->shop, INVENTORY_QUERY_HOLD, run->ids[place])->status == STATUS_OK) {
        return false;
    }
    for (int i = 0; i < hold->line_count; i++) {
        EXPECT(hold->lines[i].shipped == 0 || *end_ms < run->ledger_from_ms);
    }
    *hold = (struct order_model_hold){0};
    run->forgotten++;
    return true;
}

/* --- Comparing ----------------------------------------------------------------------------- */

static bool line_same(const struct run *run, const struct order_model_line *model,
                      const struct inventory_hold_line *line, enum hold_state state)
{
    const char *location = order_model_untracked(&run->model, model->sku)
                               ? ""
                               : level_name(0, model->location) + 2;
    return slice_equal(line->location_id, S(location)) &&
           line->granted == model->granted &&
           inventory_line_shipped(line) == model->shipped &&
           inventory_line_cancelled(line, state) == model->cancelled &&
           line->returned == model->returned && line->backordered == model->backordered &&
           line->missing == model->missing;
}

/* SKU by SKU, since the pieces of split lines are appended as their shards answer. */
static bool run_hold_same(struct run *run, int place)
{
    const struct order_model_hold *wanted = &run->model.holds[place];
    const struct inventory_hold *hold =
        &shop_get(run->shop, INVENTORY_QUERY_HOLD, run->ids[place])->holds[0];
    uint32_t next[ORDER_MODEL_SKUS] = {0};
    bool same =
        hold->state == wanted->state && (int)hold->line_count == wanted->line_count;
    for (int i = 0; same && i < wanted->line_count; i++) {
        const struct order_model_line *model = &wanted->lines[i];
        uint32_t *at = &next[model->sku];
        while (*at < hold->line_count &&
               hold->lines[*at].sku_id.data[0] != 'A' + model->sku) {
            ++*at;
        }
        same = *at < hold->line_count &&
               line_same(run, model, &hold->lines[(*at)++], hold->state);
    }
    return same;
}

static void run_compare_hold(struct run *run, int place)
{
    if (run_hold_same(run, place)) {
        return;
    }
    shards_come_clean(&run->shop->shards); /* a lost report of backorders is repeated */
    if (!run_hold_same(run, place)) {
        const struct slice text = shop_describe(run->shop, run->ids[place]);
        test_fail(__FILE__, __LINE__, "operation %d leaves hold %d as %.*s",
                  run->operation, place, (int)text.size, (const char *)text.data);
    }
}

static void run_compare(struct run *run, int64_t began_ms)
{
    for (int i = 0; i < ORDER_MODEL_SKUS * ORDER_MODEL_LOCATIONS; i++) {
        int sku = i / ORDER_MODEL_LOCATIONS, location = i % ORDER_MODEL_LOCATIONS;
        if (order_model_untracked(&run->model, sku)) {
            continue;
        }
        const struct inventory_level level =
            shop_level(run->shop, level_name(sku, location));
        EXPECT_EQ(level.buckets[STOCK_BUCKET_ON_HAND],
                  run->model.levels[sku][location].on_hand);
        EXPECT_EQ(level.buckets[STOCK_BUCKET_DAMAGED],
                  run->model.levels[sku][location].damaged);
        EXPECT_EQ(level.buckets[STOCK_BUCKET_HELD],
                  order_model_reserved(&run->model, sku, location, HOLD_STATE_HELD));
        EXPECT_EQ(level.buckets[STOCK_BUCKET_COMMITTED],
                  order_model_reserved(&run->model, sku, location, HOLD_STATE_COMMITTED));
    }
    for (int place = 0; place < ORDER_MODEL_HOLDS; place++) {
        if (run->model.holds[place].line_count > 0 &&
            !run_forgets(run, place, began_ms)) {
            run_compare_hold(run, place);
        }
    }
}

static void run_maybe_split(struct shards_chances *chances)
{
    struct run *run = CONTAINER_OF(chances, struct run, chances);
    if (run->operation > SPLIT_OPERATIONS / 4 && pick(run, 100) < SPLIT_PERCENT) {
        (void)shards_split(&run->shop->shards, run->shop->skus[pick(run, SHOP_SKUS)]);
    }
}

static void run_operation(struct run *run)
{
    int place = pick(run, ORDER_MODEL_HOLDS), kind = pick(run, 100);
    enum hold_state state = run->model.holds[place].state;
    bool open = state == HOLD_STATE_HELD || state == HOLD_STATE_COMMITTED;
    int64_t began_ms = run->shop->shards.now_ms;
    if (kind < 1) {
        run_wait(run);
    } else if (kind < 7) {
        run_trim(run);
    } else if (kind < 22) {
        run_adjust(run);
    } else if (state == HOLD_STATE_UNSPECIFIED ||
               (!open && kind < (state == HOLD_STATE_FULFILLED ? 32 : 65))) {
        run_create(run, place);
    } else if (kind < (state == HOLD_STATE_HELD ? 60 : 24)) {
        run_merge(run, place);
    } else if (kind < (state == HOLD_STATE_HELD ? 65 : 85)) {
        run_change(run, place);
    } else if (run_in_memory(run, place)) {
        run_whole(run, place);
    }
    run_compare(run, began_ms);
    for (unsigned i = 0; i < run->shop->shards.count; i++) {
        arena_reset(&run->shop->shards.worlds[i].arena);
    }
}

static void run_seed(const struct shrink *shrink)
{
    bool splits = shrink->seed >= SPLIT_FIRST_SEED;
    struct run run = {.shrink = shrink,
                      .shop = shop_open(splits ? 1 + shrink->seed % 2 : SHARDS),
                      .chances = {.lose = 15,
                                  .repeat = 25,
                                  .die = 2,
                                  .meanwhile = splits ? run_maybe_split : NULL}};
    run.shop->reloads = false;
    run.model.untracked = 1U << shrink->seed % (ORDER_MODEL_SKUS + 1); /* or none */
    for (int sku = 0; sku < ORDER_MODEL_SKUS; sku++) {
        struct inventory_command untrack = world_sku_command(run.shop->skus[sku]);
        untrack.sku_upsert.sku.tracking = SKU_TRACKING_UNTRACKED;
        if (order_model_untracked(&run.model, sku)) {
            EXPECT_OK(shop_ask(run.shop, untrack));
            continue;
        }
        for (int i = 0; i < ORDER_MODEL_LOCATIONS; i++) {
            shop_allow_backorder(run.shop, level_name(sku, i),
                                 ORDER_MODEL_BACKORDER_LIMIT);
        }
    }
    run.shop->chances = &run.chances;
    for (run.operation = 1; run.operation <= shrink->last; run.operation++) {
        if (shrink_keeps(shrink, run.operation)) {
            shrink_at(run.operation);
            shrink_rng(shrink, run.operation, &run.chances.rng);
            run_operation(&run);
            if (splits && shrink->seed % 4 != 1) { /* else only between messages */
                run_maybe_split(&run.chances);
            }
        }
    }
    for (int action = ORDER_SHIP;
         !splits && shrink->kept == NULL && action <= ORDER_ADOPT; action++) {
        EXPECT(run.done[action] > 0 ||
               action == ORDER_CONFIRM); /* the mix reaches them all */
    }
    EXPECT(
        shrink->kept != NULL || shrink->seed > SEEDS ||
        (run.pieces > 0 && run.forgotten > 0 && run.late_returns > 0 && run.trimmed > 0));
    shop_close(run.shop);
}

static void run_one(uint64_t seed)
{
    struct shrink shrink = {.seed = seed,
                            .run = run_seed,
                            .last =
                                seed >= SPLIT_FIRST_SEED ? SPLIT_OPERATIONS : OPERATIONS};
    shrink_run(&shrink);
}

static unsigned run_seeds(void)
{
    const char *wish = getenv("SOUK_TEST_LONG");
    return wish != NULL && wish[0] != '\0' ? SEEDS_LONG : test_rounds(SEEDS);
}

TEST(order_model, orders_over_three_shards_end_as_the_reference_says)
{
    const char *seed = getenv("SOUK_SEED");
    if (seed != NULL) {
        run_one(strtoull(seed, NULL, 10));
        return;
    }
    for (unsigned i = 1; i <= run_seeds(); i++) {
        run_one(i);
    }
}

TEST(order_model, shards_split_at_any_point_and_orders_end_the_same)
{
    for (unsigned i = 0; i < run_seeds() * SPLIT_SEEDS_FACTOR; i++) {
        run_one(SPLIT_FIRST_SEED + i);
    }
}
