/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the traders' ledger: who may reserve, and who may ship. */
#include "shard/base/memory.h"
#include "tests/sim/trade/trade_private.h"

static void step_fail(const struct trade_step *step, const char *invariant,
                      const char *what)
{
    const struct inventory_movement *movement = step->movement;
    world_violation(step->trade->world, invariant,
                    "SKU T%u at L%u, index %llu, hold %llx, request %llu: %s",
                    TRADE_SKU_FIRST + step->sku, TRADE_LOCATION_FIRST + step->location,
                    (unsigned long long)movement->position.index,
                    (unsigned long long)movement->hold_id.unique,
                    step->call != NULL ? (unsigned long long)step->call->request : 0,
                    what);
}

static int64_t step_change(const struct trade_step *step, enum stock_bucket bucket)
{
    return step->after[bucket] - step->before[bucket];
}

static bool order_is_firm(const struct trade_order *order)
{
    return order != NULL && !order->inherits && !order->created->allow_backorder;
}

/* Is the order's only line at the level one that has been backordered? */
static bool step_is_queued(const struct trade_step *step, const struct trade_order *order)
{
    const struct trade_account *account = &order->accounts[step->sku][step->location];
    return account->queued && account->entries == 1 && !order->inherits;
}

static int64_t step_allotted(const struct trade_step *step)
{
    return step->location == TRADE_GUARDED ? TRADE_IDLE_ALLOTMENT : 0;
}

/* Can the order have an allotment here? That may be in stock while other orders wait. */
static bool step_favours(const struct trade_step *step, const struct trade_order *order)
{
    return step->location != TRADE_GUARDED && order->created->channel.size > 0;
}

static void step_check_hold(const struct trade_step *step, int64_t firm)
{
    const struct inventory_hold_create *created = step->order->created;
    const struct inventory_command *command =
        step->call != NULL ? &step->call->command : NULL;
    const int64_t *after = step->after;
    bool moves =
        command != NULL && command->kind == INVENTORY_ORDER_CHANGE &&
        (command->order.item_count == 0 || command->order.items[0].action == ORDER_MOVE);
    int64_t spare = trade_sound(after) - after[STOCK_BUCKET_SAFETY_STOCK];
    if (step_favours(step, step->order)) {
        spare = created->allow_backorder ? 0 : spare - firm;
    } else {
        spare -= after[STOCK_BUCKET_HELD] + after[STOCK_BUCKET_COMMITTED];
        spare += !created->allow_backorder || moves
                     ? -step_allotted(step)
                     : after[STOCK_BUCKET_BACKORDER_LIMIT] +
                           (created->allow_preorder ? after[STOCK_BUCKET_INCOMING] : 0);
    }
    if (spare < 0) {
        step_fail(step, "reserved", "it reserves more than the hold may have");
    }
}

/* What a line that was backordered must leave: the safety stock, the idle channel's allotment and the
 * units of earlier backorders. */
static int64_t step_ahead(const struct trade_step *step)
{
    const struct trade *trade = step->trade;
    const struct trade_account *own = &step->order->accounts[step->sku][step->location];
    int64_t units =
        step_allotted(step) + (step->location == TRADE_GUARDED ? TRADE_SAFETY_LEAST : 0);
    for (size_t i = 0; !step_favours(step, step->order) && i < trade->order_count; i++) {
        const struct trade_order *other = trade->orders[i];
        const struct trade_account *account = &other->accounts[step->sku][step->location];
        if (step_is_queued(step, other) && account->place < own->place &&
            !step_favours(step, other)) {
            units += account->held + account->committed;
        }
    }
    return units;
}

/* Units may vanish while a shipment over several shards is under way. So there it is enough that they
 * were in stock at some moment since the request. */
static void step_check_shipment(const struct trade_step *step)
{
    struct sim_world *world = step->trade->world;
    const struct trade_level *level = step->level;
    int64_t units = -step_change(step, STOCK_BUCKET_COMMITTED);

    bool queued = step_is_queued(step, step->order), sellable = false, own = !queued;
    int64_t ahead = queued ? step_ahead(step) : 0;
    for (size_t i = level->moment_count; i-- > 0;) {
        const struct trade_moment *moment = &level->moments[i];
        sellable = sellable || moment->sound >= units;
        own = own || moment->sound - moment->firm - ahead >= units;
        if (!step->spans || moment->index <= step->call->after_index[step->sku]) {
            break;
        }
    }
    if (!sellable) {
        step_fail(step, "sellable", "it ships units that are not sellable");
    } else if (!own) {
        step_fail(step, "own_units", "a backorder ships units that others are ahead for");
    }
    world->counts.trade.shipments++;
    world->counts.trade.backorder_shipments += queued;
}

static bool call_deducts(const struct trade_call *call)
{
    return call->command.kind != INVENTORY_ORDER_CHANGE ||
           call->command.order.item_count == 0 ||
           call->command.order.items[0].action != ORDER_CLOSE;
}

static void step_account(const struct trade_step *step)
{
    struct trade_account *account = &step->order->accounts[step->sku][step->location];
    enum stock_reason reason = step->movement->reason;
    account->held += step_change(step, STOCK_BUCKET_HELD);
    account->committed += step_change(step, STOCK_BUCKET_COMMITTED);
    if (reason == STOCK_REASON_FULFIL || reason == STOCK_REASON_UNSHIP) {
        account->shipped -= step_change(step, STOCK_BUCKET_COMMITTED);
    }
    if ((reason == STOCK_REASON_HOLD || reason == STOCK_REASON_UNSHIP) &&
        account->entries++ == 0) {
        account->place = step->movement->sequence;
    }
    if (account->held < 0 || account->committed < 0 || account->shipped < 0) {
        step_fail(step, "own_units", "the order gives up units that it does not have");
    }
}

static void step_take(const struct trade_step *step)
{
    const struct inventory_movement *movement = step->movement;
    struct trade_level *level = step->level;
    int64_t firm =
        level->moment_count > 0 ? level->moments[level->moment_count - 1].firm : 0;
    bool from_stock = movement->reason == STOCK_REASON_FULFIL &&
                      movement->occurred_ms == 0 && step->call != NULL &&
                      call_deducts(step->call);
    if (order_is_firm(step->order)) {
        firm += step_change(step, STOCK_BUCKET_HELD) +
                step_change(step, STOCK_BUCKET_COMMITTED);
    }
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        if (step->before[i] != level->buckets[i] || step->after[i] < 0) {
            step_fail(step, "conservation", "it does not continue the level's ledger");
        }
        level->buckets[i] = step->after[i];
    }
    if (movement->reason == STOCK_REASON_FULFIL &&
        (step->order == NULL || step->call == NULL)) {
        step_fail(step, "conservation", "units ship that nobody has asked for");
    } else if (from_stock) {
        step_check_shipment(step);
    } else if (movement->reason == STOCK_REASON_HOLD && step->order != NULL &&
               !step->order->inherits) {
        step_check_hold(step, firm);
    }
    const char *fault = step->sku >= TRADE_SKU_LOTS ? lots_step(step, from_stock) : NULL;
    if (fault != NULL) {
        step_fail(step, "lots", fault);
    }
    if (step->order != NULL) {
        step_account(step);
    }
    if (step->call != NULL) {
        step->call->committed[step->sku][step->location] +=
            step_change(step, STOCK_BUCKET_COMMITTED);
        step->call->logged_ms[step->sku] = movement->log_ms;
        step->call->logged_index[step->sku] = movement->position.index;
        step->call->moves_stock |= step_change(step, STOCK_BUCKET_COMMITTED) != 0 ||
                                   step_change(step, STOCK_BUCKET_ON_HAND) != 0;
    }
    memory_reserve((void **)&level->moments, &level->moment_capacity,
                   level->moment_count + 1, sizeof *level->moments);
    level->moments[level->moment_count++] =
        (struct trade_moment){movement->position.index, trade_sound(step->after), firm};
}

static bool order_spans(const struct sim_world *world, const struct trade_order *order)
{
    uint64_t home = world_owner(world->map, SHARD_MAP_SKU, order->id.anchor);
    bool spans = false;
    for (unsigned sku = 0; sku <= TRADE_KIT; sku++) {
        uint64_t hash = world->sku_hashes[TRADE_SKU_FIRST + sku];
        spans = spans || ((order->skus >> sku & 1) != 0 &&
                          world_owner(world->map, SHARD_MAP_SKU, hash) != home);
    }
    return spans;
}

bool trade_movement(struct trade *trade, const struct inventory_movement *movement)
{
    if (movement->sku_id.data[0] != 'T') {
        return movement->sku_id.data[0] == 'R'; /* the outbox checks its levels */
    }
    struct trade_step step = {
        .trade = trade,
        .movement = movement,
        .sku = trade_sku(movement->sku_id),
        .location = trade_location(movement->location_id),
        .before = movement->before,
        .after = movement->after,
        .call = trade_call_find(trade, (struct hash128){.high = movement->request_high,
                                                        .low = movement->request_low}),
        .order = trade_order_find(trade, movement->hold_id)};
    if (step.sku == TRADE_KIT || movement->sequence != ++trade->sequences[step.sku]) {
        step_fail(&step, "conservation",
                  "it is a kit's, or the one before it is missing");
        return true;
    }
    step.spans = step.order != NULL && order_spans(trade->world, step.order);
    step.level = &trade->levels[step.sku][step.location];
    step_take(&step);
    if (step.call != NULL && call_deducts(step.call)) {
        arrival_movement(trade, step.call, movement);
    }
    if (movement->to.location_id.size > 0) {
        step.location = trade_location(movement->to.location_id);
        step.level = &trade->levels[step.sku][step.location];
        step.before = movement->to.before;
        step.after = movement->to.after;
        step_take(&step);
    }
    return true;
}

void trade_finish(struct trade *trade)
{
    books_finish(trade);
    arrival_finish(trade);
    prices_finish(trade);
    if (trade->outbox != NULL) {
        trade_outbox_finish(trade);
    }
}
