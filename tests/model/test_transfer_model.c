/* SPDX-License-Identifier: Apache-2.0 */
/* Random transfers and purchases to one level, with everything that takes units out of `incoming`, and
 * preorders against them. Another seed: SOUK_SEED=n. */
#include <stdlib.h>

#include "tests/model/mixed_model.h"
#include "tests/model/tell_command.h"
#include "tests/model/transfer_model.h"

enum {
    SEEDS = 60,
    OPERATIONS = 150,
    STEP_MS = 60000,
};

struct run {
    struct shop *shop;
    struct rng rng;
    bool by_serial;
    const char *origin, *level;
    int serial_count;
    struct transfer_view before;
};

static const char *const lot_names[TRANSFER_LOTS] = {"x", "y", ""};

static int pick(struct run *run, int bound)
{
    return (int)rng_below(&run->rng, (uint64_t)bound);
}

static int64_t expiry_of(struct slice lot)
{
    return lot.size > 0
               ? WORLD_START_MS + (int64_t)(lot.data[0] - 'x' + 1) * 100 * STEP_MS
               : 0;
}

/* Nothing, a lot, or serial numbers: of `among` where it has enough, and else new ones. */
static struct inventory_trace draw_trace(struct run *run, int64_t units,
                                         const struct transfer_units *among)
{
    int lot = pick(run, TRANSFER_LOTS);
    struct inventory_trace trace = {.lot = S(lot_names[lot])};
    if (!run->by_serial || pick(run, 2) == 0 ||
        run->serial_count + units > TRANSFER_SERIALS) {
        return trace;
    }
    uint64_t known = among != NULL ? among->serials[lot] : 0;
    char *serials = arena_zalloc(&run->shop->shards.arena, 2 * (size_t)units);
    for (int64_t i = 0; i < units; i++) {
        int number = known != 0 ? 63 - __builtin_clzll(known) : run->serial_count++;
        known &= ~(UINT64_C(1) << number);
        serials[2 * i] = (char)('0' + number);
    }
    trace.serials = slice_of(serials, 2 * (size_t)units);
    trace.lot = pick(run, 2) == 0 ? trace.lot : S("");
    return trace;
}

static int64_t draw_occurred(struct run *run)
{
    return pick(run, 5) == 0
               ? run->shop->shards.now_ms - (int64_t)pick(run, 4) * STEP_MS - 1
               : 0;
}

static struct slice draw_reference(struct run *run)
{
    return pick(run, 2) == 0 ? mixed_reference_id(pick(run, TRANSFER_DELIVERIES)) : S("");
}

static struct inventory_command draw_adjust(struct run *run)
{
    bool loses = pick(run, 3) == 0;
    int64_t units = 1 + pick(run, loses ? 2 : 5);
    struct inventory_command command = shop_adjust_command(
        run->shop, loses ? run->level : run->origin, loses ? -units : units);
    struct inventory_stock_adjust *adjust = &command.stock_adjust;
    adjust->trace = draw_trace(run, units, loses ? &run->before.incoming : NULL);
    if (loses) {
        adjust->bucket = STOCK_BUCKET_INCOMING;
        adjust->reference = draw_reference(run);
        adjust->occurred_ms = draw_occurred(run);
    } else {
        adjust->expire_ms = expiry_of(adjust->trace.lot);
    }
    return command;
}

static struct inventory_command draw_move(struct run *run)
{
    struct inventory_command command = {.kind = INVENTORY_STOCK_MOVE};
    struct inventory_stock_move *move = &command.stock_move;
    move->sku_id = shop_sku(run->shop, run->level[0]);
    move->quantity = 1 + pick(run, 3);
    if (pick(run, 3) > 0) {
        move->location_id = S(run->origin + 2);
        move->bucket = STOCK_BUCKET_ON_HAND;
        move->to_location_id = S(run->level + 2);
        move->to_bucket = STOCK_BUCKET_INCOMING;
        move->trace.lot = S(lot_names[pick(run, TRANSFER_LOTS)]);
        return command;
    }
    move->location_id = S(run->level + 2);
    move->bucket = STOCK_BUCKET_INCOMING;
    move->to_location_id = S((pick(run, 2) == 0 ? run->level : run->origin) + 2);
    move->to_bucket =
        pick(run, 3) == 0 ? STOCK_BUCKET_QUALITY_CONTROL : STOCK_BUCKET_ON_HAND;
    move->trace = draw_trace(run, move->quantity, &run->before.incoming);
    move->expire_ms = expiry_of(move->trace.lot);
    move->reference = draw_reference(run);
    move->occurred_ms = draw_occurred(run);
    return command;
}

static struct inventory_command draw_delivery(struct run *run)
{
    int kind = pick(run, 10);
    struct inventory_command command = shop_delivery_command(
        run->shop,
        kind < 6   ? INVENTORY_DELIVERY_PUT
        : kind < 9 ? INVENTORY_DELIVERY_RECEIVE
                   : INVENTORY_DELIVERY_CANCEL,
        (const char *)mixed_reference_id(pick(run, TRANSFER_DELIVERIES)).data, run->level,
        0, 0);
    struct inventory_delivery_change *change = &command.delivery_change;
    if (kind < 6) {
        change->quantity = 1 + pick(run, 6);
        change->expected_ms =
            run->shop->shards.now_ms + (int64_t)pick(run, 120) * STEP_MS;
        change->already_incoming = kind > 0;
        if (kind > 3) {
            change->trace = draw_trace(run, 1 + pick(run, 2), &run->before.incoming);
        }
    } else if (kind < 9) {
        change->quantity = 1 + pick(run, 2);
        change->trace = draw_trace(run, change->quantity, &run->before.incoming);
        change->expire_ms = expiry_of(change->trace.lot);
        change->occurred_ms = draw_occurred(run);
    }
    return command;
}

static struct inventory_command draw_other(struct run *run)
{
    int kind = pick(run, 4);
    struct inventory_command command = shop_set_command(run->shop, run->level, 0);
    if (kind == 0) {
        command.stock_set.mask = 1U << STOCK_BUCKET_INCOMING;
        command.stock_set.buckets[STOCK_BUCKET_INCOMING] = pick(run, 8);
        command.stock_set.occurred_ms = draw_occurred(run);
    } else if (kind == 1) {
        command = (struct inventory_command){
            .kind = INVENTORY_LOT_LABEL,
            .lot_label = {.sku_id = shop_sku(run->shop, run->level[0]),
                          .location_id = S(run->level + 2),
                          .trace.lot = S("y"),
                          .expire_ms = expiry_of(S("y")),
                          .incoming = pick(run, 4)}};
    } else {
        command = shop_hold_command(run->shop, run->by_serial ? "C:2@L2" : "B:2@L2");
        command.hold_create.allow_backorder = command.hold_create.allow_preorder = true;
        command.hold_create.ttl_ms = command.hold_create.life_max_ms =
            (int64_t)30 * STEP_MS;
    }
    return command;
}

/* --- Rules --------------------------------------------------------------------------------- */

static void check_change(const struct run *run, const struct inventory_command *command,
                         enum status status, const struct transfer_view *after)
{
    const struct transfer_view *before = &run->before;
    bool of_delivery = command->kind >= INVENTORY_DELIVERY_PUT &&
                       command->kind <= INVENTORY_DELIVERY_CANCEL;
    RULE(status == STATUS_OK || memcmp(before, after, sizeof *after) == 0,
         "a refusal changes nothing");
    for (int i = 0; of_delivery && i < TRANSFER_DELIVERIES; i++) {
        RULE(slice_equal(command->delivery_change.reference, mixed_reference_id(i)) ||
                 memcmp(&before->deliveries[i], &after->deliveries[i],
                        sizeof after->deliveries[i]) == 0,
             "a change of one delivery leaves the others alone");
    }
    /* A later value of `incoming` may include a dated receipt. */
    if (command->kind == INVENTORY_LOT_LABEL ||
        (of_delivery && command->delivery_change.occurred_ms != 0)) {
        return;
    }
    for (int lot = 0; lot < TRANSFER_LOTS; lot++) {
        int64_t left = before->incoming.lots[lot] - after->incoming.lots[lot], lost = 0;
        for (int i = 0; i < TRANSFER_DELIVERIES; i++) {
            lost += before->deliveries[i].lots[lot] - after->deliveries[i].lots[lot];
            RULE((before->deliveries[i].serials[lot] &
                  ~after->deliveries[i].serials[lot] & after->incoming.serials[lot]) == 0,
                 "a delivery keeps a serial number while that is incoming");
        }
        RULE(lost <= 0 || lost <= left, "deliveries lose only units that leave");
        RULE(!of_delivery || left <= 0 || left == lost,
             "a delivery takes only its own units");
    }
}

static struct inventory_check check_preorder(struct run *run, int64_t units)
{
    const struct slice sku_id = shop_sku(run->shop, run->level[0]);
    const struct inventory_check_line line = {.quantity = units,
                                              .location_id = S(run->level + 2)};
    return world_read(shop_world(run->shop, run->level[0]),
                      (struct inventory_query){
                          .kind = INVENTORY_QUERY_CHECK,
                          .sku_ids = &sku_id,
                          .sku_count = 1,
                          .check_lines = &line,
                          .now_ms = run->shop->shards.now_ms,
                          .demand = {.allow_backorder = true, .allow_preorder = true}})
        ->checks[0];
}

static void check_promises(struct run *run)
{
    int64_t most = check_preorder(run, 1).available;
    for (int64_t units = most > 0 ? most : 1; units <= most + 1; units++) {
        const struct inventory_check check = check_preorder(run, units);
        RULE(check.backordered == 0 ||
                 (check.status == STATUS_OK) == (check.promise_ms != 0),
             "a preorder is granted if, and only if, it has a date");
    }
}

static void run_seed(const struct shrink *shrink)
{
    static struct inventory_command (*const draws[])(struct run *) = {
        draw_adjust,   draw_adjust,   draw_move,     draw_move, draw_move,
        draw_delivery, draw_delivery, draw_delivery, draw_other};
    struct run run = {.shop = shop_open_at(1, FEATURE_LEVEL_3),
                      .by_serial = shrink->seed % 2 == 0};
    struct shop *shop = run.shop;
    run.origin = run.by_serial ? "C@L1" : "B@L1";
    run.level = run.by_serial ? "C@L2" : "B@L2";
    struct inventory_command sku = world_sku_command(shop->skus[run.level[0] - 'A']);
    sku.sku_upsert.sku.lots = run.by_serial ? SKU_LOTS_SERIALS : SKU_LOTS_LOTS;
    sku.sku_upsert.update_mask = SKU_FIELD_LOTS;
    EXPECT_OK(shop_ask(shop, sku));
    for (int operation = 1; operation <= shrink->last; operation++) {
        if (!shrink_keeps(shrink, operation)) {
            continue;
        }
        shrink_at(operation);
        shrink_rng(shrink, operation, &run.rng);
        shards_later(&shop->shards, STEP_MS);
        shards_come_clean(&shop->shards);
        shop->reloads = pick(&run, 50) == 0;
        const struct inventory_command command =
            draws[pick(&run, sizeof draws / sizeof draws[0])](&run);
        enum status status = shop_ask(shop, command);
        tell_command(shrink, operation, &command, status);
        const struct transfer_view after = transfer_look(shop, run.level);
        check_change(&run, &command, status, &after);
        check_promises(&run);
        run.before = after;
    }
    shop_close(shop);
}

TEST(transfer_model, each_incoming_unit_is_in_at_most_one_delivery)
{
    const char *seed = getenv("SOUK_SEED");
    uint64_t first = seed != NULL ? strtoull(seed, NULL, 10) : 1;
    for (uint64_t i = 0; i < (seed != NULL ? 1 : test_rounds(SEEDS)); i++) {
        shrink_run(
            &(struct shrink){.seed = first + i, .run = run_seed, .last = OPERATIONS});
    }
}
