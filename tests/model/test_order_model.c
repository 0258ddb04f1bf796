/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Random orders over three shards, whose messages are lost, repeated and reordered and which
 * restart, against order_model. Another seed: SOUK_SEED=n.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"
#include "tests/model/order_model.h"
#include "tests/model/shrink.h"
#include "tests/unit/inventory/shop.h"

enum {
    SHARDS = 3,
    OPERATIONS = 1500,
    SEEDS = 4,
    SEEDS_LONG = 200,
    ITEMS_MAX = 3,
    TEXT_BYTES = 96,
};
#define NEVER_MS ((int64_t)20 * 3600 * 1000)

struct run {
    const struct shrink *shrink;
    struct shards_chances chances;
    struct shop *shop;
    struct order_model model;
    struct inventory_hold_id ids[ORDER_MODEL_HOLDS];
    int operation;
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
    int count = 1 + pick(run, ITEMS_MAX);
    bool backorder = pick(run, 2) == 0;
    for (int i = 0; i < count; i++) {
        items[i] = (struct order_model_item){.action = ORDER_ADD,
                                             .sku = pick(run, ORDER_MODEL_SKUS)};
        items[i].location = pick(run, ORDER_MODEL_LOCATIONS);
        items[i].quantity = 1 + pick(run, 4);
        item_say(&items[i], "", text);
    }
    struct inventory_command command = shop_hold_command(run->shop, text);
    command.hold_create.allow_backorder = backorder;
    command.hold_create.ttl_kind = HOLD_TTL_DURATION;
    command.hold_create.ttl_ms = command.hold_create.life_max_ms = NEVER_MS;
    run_ask(run, command, order_model_create(&run->model, place, backorder, items, count),
            text);
    if (run->shop->outcome.status == STATUS_OK) {
        run->ids[place] = run->shop->outcome.hold.hold_id;
    }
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
        } else if (pick(run, 2) == 0) {
            items[i].location = -1;
        }
        item_say(&items[i], actions[items[i].action], text);
    }
    bool allowed = order_model_change(&run->model, place, items, count);
    run->done[action] += allowed;
    run_ask(run, shop_order_command(run->shop, run->ids[place], text), allowed, text);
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

static void run_compare_hold(struct run *run, int place)
{
    const struct order_model_hold *wanted = &run->model.holds[place];
    const struct inventory_hold *hold =
        &shop_get(run->shop, INVENTORY_QUERY_HOLD, run->ids[place])->holds[0];
    bool same =
        hold->state == wanted->state && (int)hold->line_count == wanted->line_count;
    for (int i = 0; same && i < wanted->line_count; i++) {
        const struct order_model_line *model = &wanted->lines[i];
        const struct inventory_hold_line *line = &hold->lines[i];
        same = line->granted == model->granted &&
               inventory_line_shipped(line) == model->shipped &&
               inventory_line_cancelled(line, hold->state) == model->cancelled &&
               line->returned == model->returned &&
               line->backordered == model->backordered && line->missing == model->missing;
    }
    if (!same) {
        const struct slice text = shop_describe(run->shop, run->ids[place]);
        test_fail(__FILE__, __LINE__, "operation %d leaves hold %d as %.*s",
                  run->operation, place, (int)text.size, (const char *)text.data);
    }
}

static void run_compare(struct run *run)
{
    for (int i = 0; i < ORDER_MODEL_SKUS * ORDER_MODEL_LOCATIONS; i++) {
        int sku = i / ORDER_MODEL_LOCATIONS, location = i % ORDER_MODEL_LOCATIONS;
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
        if (run->model.holds[place].line_count > 0) {
            run_compare_hold(run, place);
        }
    }
}

static void run_operation(struct run *run)
{
    int place = pick(run, ORDER_MODEL_HOLDS), kind = pick(run, 100);
    enum hold_state state = run->model.holds[place].state;
    bool open = state == HOLD_STATE_HELD || state == HOLD_STATE_COMMITTED;
    if (kind < 20) {
        run_adjust(run);
    } else if (state == HOLD_STATE_UNSPECIFIED || (!open && kind < 65)) {
        run_create(run, place);
    } else if (kind < (state == HOLD_STATE_HELD ? 60 : 22)) {
        run_merge(run, place);
    } else if (kind < (state == HOLD_STATE_HELD ? 65 : 85)) {
        run_change(run, place);
    } else {
        run_whole(run, place);
    }
    run_compare(run);
}

static void run_seed(const struct shrink *shrink)
{
    struct run run = {.shrink = shrink,
                      .shop = shop_open(SHARDS),
                      .chances = {.lose = 15, .repeat = 25, .die = 2}};
    run.shop->reloads = false;
    for (int i = 0; i < ORDER_MODEL_SKUS * ORDER_MODEL_LOCATIONS; i++) {
        shop_allow_backorder(
            run.shop, level_name(i / ORDER_MODEL_LOCATIONS, i % ORDER_MODEL_LOCATIONS),
            ORDER_MODEL_BACKORDER_LIMIT);
    }
    run.shop->chances = &run.chances;
    for (run.operation = 1; run.operation <= shrink->last; run.operation++) {
        if (shrink_keeps(shrink, run.operation)) {
            shrink_at(run.operation);
            shrink_rng(shrink, run.operation, &run.chances.rng);
            run_operation(&run);
        }
    }
    for (int action = ORDER_SHIP; shrink->kept == NULL && action <= ORDER_ADOPT;
         action++) {
        EXPECT(run.done[action] > 0 ||
               action == ORDER_CONFIRM); /* the mix reaches them all */
    }
    shop_close(run.shop);
}

TEST(order_model, orders_over_three_shards_end_as_the_reference_says)
{
    const char *seed = getenv("SOUK_SEED"), *wish = getenv("SOUK_TEST_LONG");
    uint64_t first = seed != NULL ? strtoull(seed, NULL, 10) : 1;
    unsigned count = wish != NULL && wish[0] != '\0' ? SEEDS_LONG : test_rounds(SEEDS);
    for (unsigned i = 0; i < (seed != NULL ? 1 : count); i++) {
        struct shrink shrink = {.seed = first + i, .run = run_seed, .last = OPERATIONS};
        shrink_run(&shrink);
    }
}
