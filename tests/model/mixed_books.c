/* SPDX-License-Identifier: Apache-2.0 */
/* The rules that keep levels, orders and promotions in agreement. */
#include "shard/inventory/prices.h"
#include "tests/model/mixed_model.h"

static void check_level(struct mixed *mixed, int level)
{
    const struct mixed_level *is = &mixed->after.levels[level];
    int64_t held = 0, committed = 0, expected = 0;
    for (int bucket = 1; bucket < STOCK_BUCKET_HELD; bucket++) {
        int64_t balance = timeline_balance(&mixed->timelines[level][bucket]);
        SEEN(deficit, balance < 0);
        RULE(is->buckets[bucket] == (balance > 0 ? balance : 0),
             "a bucket is its latest value plus the changes since, in any order");
    }
    for (int i = 0; i < MIXED_SLOTS; i++) {
        const struct mixed_hold *hold = &mixed->after.holds[i];
        *(hold->state == HOLD_STATE_HELD ? &held : &committed) +=
            mixed_sum_at(hold, level).open;
    }
    RULE(is->buckets[STOCK_BUCKET_HELD] == held &&
             is->buckets[STOCK_BUCKET_COMMITTED] == committed,
         "held and committed are the sums of the holds");
    for (int i = 0; i < MIXED_DELIVERIES; i++) {
        expected += is->deliveries[i].open;
    }
    RULE(expected <= is->buckets[STOCK_BUCKET_INCOMING],
         "the open units of deliveries are part of incoming");
}

static void check_kit(struct mixed *mixed, const struct mixed_hold *hold, int kit)
{
    const struct mixed_units *units = &hold->lines[kit].units;
    int64_t shipped = INT64_MAX, returned = INT64_MAX, waiting = 0;
    for (int sku = 1; sku < MIXED_SKUS; sku++) {
        int64_t per_kit = MIXED_SKUS - sku;
        struct mixed_units part = {0};
        for (int i = 0; i < hold->line_count; i++) {
            const struct mixed_line *line = &hold->lines[i];
            if (line->sku == sku && line->kit_role == KIT_ROLE_PART + kit) {
                part.granted += line->units.granted;
                part.open += line->units.open;
                part.shipped += line->units.shipped;
                part.returned += line->units.returned;
                waiting += line->units.waiting;
            }
        }
        RULE(part.granted == per_kit * units->granted &&
                 part.open + part.shipped >= per_kit * (units->open + units->shipped),
             "all parts of a kit are reserved, or none");
        shipped = mixed_least(shipped, part.shipped / per_kit);
        returned = mixed_least(returned, part.returned / per_kit);
    }
    RULE(units->shipped == shipped && units->returned == returned,
         "a kit counts as shipped or returned once all its parts do");
    RULE((units->waiting > 0) == (waiting > 0 && units->open > 0),
         "a kit is backordered while any part is");
    SEEN(kit_held, units->open > 0);
    SEEN(kit_shipped, shipped > 0);
    SEEN(kit_backordered, waiting > 0);
}

static void check_hold(struct mixed *mixed, const struct mixed_hold *hold)
{
    const struct mixed_units all = mixed_sum(hold, MIXED_ANY, MIXED_ANY);
    for (int i = 0; i < hold->line_count; i++) {
        const struct mixed_units *units = &hold->lines[i].units;
        RULE(units->waiting >= 0 && units->waiting <= units->open &&
                 units->returned <= units->shipped && units->cancelled >= 0 &&
                 units->shipped + units->cancelled <= units->granted,
             "a line's counts fit into each other");
        if (hold->lines[i].kit_role == KIT_ROLE_KIT) {
            check_kit(mixed, hold, i);
        }
    }
    RULE(mixed_is_open(hold) == (all.open > mixed_sum(hold, MIXED_KIT, MIXED_ANY).open) &&
             (hold->state != HOLD_STATE_FULFILLED ||
              (all.shipped > 0 && all.shipped + all.cancelled == all.granted)),
         "an order is fulfilled when no unit is open and some have shipped");
}

/* --- What a request does to its order ---------------------------------------------------------- */

static void units_apply(struct mixed_units *units, enum order_action action,
                        int64_t count)
{
    if (action == ORDER_SHIP || action == ORDER_CLOSE || action == ORDER_UNSHIP) {
        units->shipped += action == ORDER_UNSHIP ? -count : count;
    } else if (action == ORDER_ADD) {
        units->granted += count;
    } else if (action == ORDER_CANCEL) {
        units->cancelled += count;
    } else if (action != ORDER_MOVE) {
        units->returned += count;
    }
}

static void check_items(struct mixed *mixed, const struct mixed_request *request)
{
    const struct inventory_order *order = &request->command.order;
    const struct mixed_hold *was = &mixed->before.holds[request->slot];
    const struct mixed_hold *is = &mixed->after.holds[request->slot];
    bool kits = false, parts = false;
    for (uint32_t i = 0; i < order->item_count; i++) {
        int sku = mixed_sku_of(order->items[i].sku_id);
        kits = kits || sku == MIXED_KIT;
        parts = parts || (sku != MIXED_KIT && sku != 0);
    }
    for (int sku = 0; sku <= MIXED_KIT && order->item_count > 0; sku++) {
        struct mixed_units wanted = mixed_sum(was, sku, MIXED_ANY);
        const struct mixed_units got = mixed_sum(is, sku, MIXED_ANY);
        for (uint32_t i = 0; i < order->item_count; i++) {
            if (mixed_sku_of(order->items[i].sku_id) == sku) {
                units_apply(&wanted, order->items[i].action, order->items[i].quantity);
            }
        }
        bool follows = sku == MIXED_KIT ? parts : sku != 0 && kits; /* check_kit has it */
        RULE(follows ||
                 (got.granted == wanted.granted && got.shipped == wanted.shipped &&
                  got.cancelled == wanted.cancelled && got.returned == wanted.returned),
             "a change of an order happens completely, and once");
    }
}

static void check_cart(struct mixed *mixed, const struct mixed_request *request)
{
    const struct inventory_hold_create *create = &request->command.hold_create;
    const struct mixed_hold *is = &mixed->after.holds[request->slot];
    bool merges = request->command.kind == INVENTORY_HOLD_MERGE;
    for (int sku = 0; sku <= MIXED_KIT; sku++) {
        int64_t wanted =
            mixed_sum(&mixed->before.holds[request->slot], sku, MIXED_ANY).open;
        int64_t got = mixed_sum(is, sku, MIXED_ANY).open;
        if (merges) {
            wanted +=
                mixed_sum(&mixed->before.holds[request->source], sku, MIXED_ANY).open;
        }
        for (uint32_t i = 0; !merges && i < create->line_count; i++) {
            wanted += mixed_sku_of(create->lines[i].sku_id) == sku
                          ? create->lines[i].quantity
                          : 0;
        }
        RULE(got == wanted || (got < wanted && request->feature == FEATURE_best_effort),
             "a hold reserves all its lines or none");
    }
    SEEN(split_line, !merges && is->line_count > (int)create->line_count);
    RULE(request->source == MIXED_ANY ||
             mixed->after.holds[request->source].state == HOLD_STATE_RELEASED,
         "a cart that is replaced or merged ends");
}

static void check_request(struct mixed *mixed, const struct mixed_request *request)
{
    enum inventory_command_kind kind = request->command.kind;
    bool refused = request->status != STATUS_OK;
    RULE(request->expectation != (refused ? MIXED_ACCEPTED : MIXED_REFUSED) ||
             request->status == STATUS_PROMOTION_EXHAUSTED,
         refused ? "this request succeeds" : "this request is refused");
    RULE(!refused || memcmp(mixed->before.levels, mixed->after.levels,
                            sizeof mixed->after.levels) == 0,
         "a refused request changes no level");
    for (int i = 0; i < MIXED_SLOTS; i++) {
        RULE((!refused && (i == request->slot || i == request->source)) ||
                 mixed_hold_same(&mixed->before.holds[i], &mixed->after.holds[i],
                                 !refused),
             refused ? "a refused request changes no hold"
                     : "a request changes only the backorders of other holds");
    }
    if (!refused && kind == INVENTORY_ORDER_CHANGE) {
        check_items(mixed, request);
    } else if (!refused &&
               (kind == INVENTORY_HOLD_CREATE || kind == INVENTORY_HOLD_MERGE)) {
        check_cart(mixed, request);
    }
}

/* --- The promotion, which each buyer may use once ---------------------------------------------- */

static struct mixed_units promoted_units(const struct mixed *mixed,
                                         const struct mixed_hold *hold)
{
    struct mixed_units sum = {0};
    for (int i = 0; i < hold->line_count; i++) {
        const struct mixed_line *line = &hold->lines[i];
        if (line->sku == mixed->promoted && line->kit_role < KIT_ROLE_PART) {
            sum.granted += line->units.granted;
            sum.shipped += line->units.shipped;
        }
    }
    return sum;
}

static void promotion_follow(struct mixed *mixed, struct mixed_hold *hold)
{
    const struct mixed_units units = promoted_units(mixed, hold);
    bool kept = hold->state == HOLD_STATE_EXPIRED || /* for a retake */
                (mixed_is_open(hold) ? units.granted : units.shipped) > 0;
    SEEN(promotion_given_back, hold->buyer != 0 && !kept);
    hold->buyer = kept ? hold->buyer : 0;
}

static void check_promotion(struct mixed *mixed)
{
    struct shards *shards = &mixed->shop->shards;
    uint64_t key = promotion_key(S("once"), shards->worlds[0].options.hash_seed);
    uint64_t uses[MIXED_BUYERS] = {0};
    for (int i = 0; i < MIXED_SLOTS + mixed->retired_count; i++) {
        struct mixed_hold *hold =
            i < MIXED_SLOTS ? &mixed->after.holds[i] : &mixed->retired[i - MIXED_SLOTS];
        if (hold->buyer != 0) {
            promotion_follow(mixed, hold);
            uses[hold->buyer] += hold->state != HOLD_STATE_EXPIRED;
        }
    }
    for (uint64_t buyer = 1; buyer < MIXED_BUYERS; buyer++) {
        SEEN(promotion, uses[buyer] > 0);
        RULE(uses[buyer] <= 1, "the limit of a promotion is exact");
        RULE(redemption_uses(shards->worlds[shards_owner(shards, key)].inventory, key,
                             &(struct promotion_user){.buyer = {buyer, buyer}})
                     .decided[PROMOTION_USES_BY_BUYER] == uses[buyer],
             "a use stays until its hold ends without shipping a discounted unit");
    }
}

void mixed_check_books(struct mixed *mixed)
{
    if (mixed->requests[0].command.kind != 0 && !mixed_overlaps(mixed)) {
        check_request(mixed, &mixed->requests[0]);
    }
    for (int level = 0; level < MIXED_LEVELS; level++) {
        check_level(mixed, level);
    }
    for (int i = 0; i < MIXED_SLOTS; i++) {
        const struct mixed_hold *was = &mixed->before.holds[i],
                                *is = &mixed->after.holds[i];
        check_hold(mixed, is);
        RULE(was->state == 0 || was->prices == is->prices, "a hold keeps its prices");
        RULE(mixed->requests[0].command.kind != 0 || mixed_hold_same(was, is, true) ||
                 (was->state == HOLD_STATE_HELD && is->state == HOLD_STATE_EXPIRED),
             "time and stock change only a hold's backorders, or let it expire");
        SEEN(expiry, was->state == HOLD_STATE_HELD && is->state == HOLD_STATE_EXPIRED);
        SEEN(reopened, was->state == HOLD_STATE_FULFILLED && mixed_is_open(is));
    }
    check_promotion(mixed);
}
