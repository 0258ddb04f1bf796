/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Arrival order does not matter: a bucket is its latest value plus the changes since, and not below 0.
 * That is computed from the set of acknowledged updates, without their order in the log, for every
 * response that no other update of the level overlaps.
 */
#include "shard/base/memory.h"
#include "tests/sim/trade/trade_private.h"

enum {
    EXACT_CHANGES = 128, /* the manual's limit on how late a value may be */
    SKEW_MS = 60000,
};

static const char *const bucket_names[] = {"", "on_hand", "damaged", "quality_control"};

static void fact_add(struct trade_level *level, struct trade_fact fact)
{
    memory_reserve((void **)&level->facts, &level->fact_capacity, level->fact_count + 1,
                   sizeof fact);
    level->facts[level->fact_count++] = fact;
}

static int64_t call_time(const struct trade_call *call, unsigned sku, int64_t occurred_ms)
{
    return occurred_ms > 0 ? occurred_ms : call->logged_ms[sku];
}

/* Units in a condition come or go. Those that are set apart are on hand too. */
static void fact_add_units(struct trade_level *level, struct trade_fact fact)
{
    if (fact.bucket != STOCK_BUCKET_INCOMING) {
        fact_add(level, fact);
    }
    if (fact.bucket == STOCK_BUCKET_DAMAGED ||
        fact.bucket == STOCK_BUCKET_QUALITY_CONTROL) {
        fact.bucket = STOCK_BUCKET_ON_HAND;
        fact_add(level, fact);
    }
}

static bool call_ships_undated(const struct trade_call *call)
{
    const struct inventory_order *order = &call->command.order;
    return call->command.kind == INVENTORY_HOLD_FULFIL ||
           (call->command.kind == INVENTORY_ORDER_CHANGE && order->occurred_ms == 0 &&
            (order->item_count > 0 ? order->items[0].action : order->all) == ORDER_SHIP);
}

/* Only the ledger says from which locations an order ships. */
void arrival_movement(struct trade *trade, const struct trade_call *call,
                      const struct inventory_movement *movement)
{
    bool dated = movement->occurred_ms > 0;
    /* An undated shipment stops at 0. The lot that leaves is then first put back by a correction. */
    bool puts_back =
        movement->reason == STOCK_REASON_CORRECTION && call_ships_undated(call);
    enum stock_bucket shown =
        puts_back || (movement->reason == STOCK_REASON_FULFIL && !dated)
            ? STOCK_BUCKET_ON_HAND
            : STOCK_BUCKET_COMMITTED;
    if (puts_back || movement->reason == STOCK_REASON_FULFIL ||
        movement->reason == STOCK_REASON_UNSHIP) {
        int64_t asked_ms = call->command.kind == INVENTORY_ORDER_CHANGE
                               ? call->command.order.occurred_ms
                               : 0;
        fact_add(
            &trade->levels[trade_sku(movement->sku_id)]
                          [trade_location(movement->location_id)],
            (struct trade_fact){.call = call,
                                .bucket = STOCK_BUCKET_ON_HAND,
                                .receipt = puts_back,
                                .undated = !dated,
                                .units = movement->after[shown] - movement->before[shown],
                                .time_ms = asked_ms > 0 ? asked_ms : movement->log_ms});
    }
}

static void facts_of_return(struct trade *trade, const struct trade_call *call,
                            const struct inventory_order_item *item)
{
    unsigned named = trade_sku(item->sku_id);
    for (unsigned sku = 0; sku < TRADE_SKUS; sku++) {
        if (sku == named || (named == TRADE_KIT && trade_per_kit(sku) > 0)) {
            fact_add_units(
                &trade->levels[sku][trade_location(item->to_location_id)],
                (struct trade_fact){
                    .call = call,
                    .bucket = item->action == ORDER_RETURN ? STOCK_BUCKET_ON_HAND
                              : item->action == ORDER_RETURN_DAMAGED
                                  ? STOCK_BUCKET_DAMAGED
                                  : STOCK_BUCKET_QUALITY_CONTROL,
                    .vague = named == TRADE_KIT, /* some parts may be back already */
                    .units = item->quantity,
                    .time_ms = call_time(call, sku, call->command.order.occurred_ms)});
        }
    }
}

static void facts_of_set(struct trade_level *level, const struct trade_call *call)
{
    const struct inventory_stock_set *set = &call->command.stock_set;
    for (unsigned bucket = 1; bucket < STOCK_BUCKET_INCOMING; bucket++) {
        if ((set->mask >> bucket & 1) != 0) {
            bool undated = set->occurred_ms == 0;
            fact_add(level,
                     (struct trade_fact){call, (enum stock_bucket)bucket, true, undated,
                                         set->buckets[bucket],
                                         undated ? call->value_ms : set->occurred_ms,
                                         false, undated});
        }
    }
}

static void facts_of_call(struct trade *trade, const struct trade_call *call)
{
    const struct inventory_command *command = &call->command;
    struct trade_level *level = &trade->levels[call->sku][call->location];
    struct trade_fact fact = {
        .call = call, .bucket = STOCK_BUCKET_ON_HAND, .units = call->units};
    if (command->kind == INVENTORY_STOCK_ADJUST) {
        fact.units = command->stock_adjust.delta;
        fact.undated = command->stock_adjust.occurred_ms == 0;
        fact.receipt = fact.units > 0 &&
                       command->stock_adjust.reason != STOCK_REASON_SALE &&
                       command->stock_adjust.reason != STOCK_REASON_RETURN;
        fact.time_ms = call_time(call, call->sku, command->stock_adjust.occurred_ms);
        fact_add(level, fact);
    } else if (command->kind == INVENTORY_DELIVERY_RECEIVE) {
        fact.receipt = true;
        fact.undated = command->delivery_change.occurred_ms == 0;
        fact.time_ms = call_time(call, call->sku, command->delivery_change.occurred_ms);
        fact_add(level, fact);
    } else if (command->kind == INVENTORY_STOCK_MOVE) {
        const struct inventory_stock_move *move = &command->stock_move;
        fact.time_ms = call_time(call, call->sku, move->occurred_ms);
        fact.undated = move->occurred_ms == 0;
        fact.bucket = move->bucket;
        fact.units = -move->quantity;
        fact_add_units(level, fact);
        fact.bucket = move->to_bucket;
        fact.units = move->quantity;
        fact.receipt = move->bucket == STOCK_BUCKET_INCOMING ||
                       trade_location(move->to_location_id) != call->location;
        fact_add_units(&trade->levels[call->sku][trade_location(move->to_location_id)],
                       fact);
    } else if (command->kind == INVENTORY_STOCK_SET) {
        facts_of_set(level, call);
    } else if (command->kind == INVENTORY_COUNT_CLOSE && !command->count_close.discard) {
        fact_add(level,
                 (struct trade_fact){call, STOCK_BUCKET_ON_HAND, true, call->value_vague,
                                     call->units, call->value_ms, false, false});
    }
    for (uint32_t i = 0;
         command->kind == INVENTORY_ORDER_CHANGE && i < command->order.item_count; i++) {
        const struct inventory_order_item *item = &command->order.items[i];
        if (item->action != ORDER_MOVE && item->to_location_id.size > 0) {
            facts_of_return(trade, call, item);
        }
    }
}

static bool fact_precedes(const struct trade_fact *fact, const struct trade_call *call)
{
    const struct trade_call *other = fact->call;
    return other == call || (other->completed_us < call->invoked_us &&
                             (!other->unsettled || other->logged_index[call->sku] <=
                                                       call->after_index[call->sku]));
}

/* Such a move leaves on_hand as it is. */
static bool call_moves_in_place(const struct trade_call *call)
{
    const struct inventory_stock_move *move = &call->command.stock_move;
    return call->command.kind == INVENTORY_STOCK_MOVE &&
           trade_location(move->to_location_id) == call->location &&
           move->bucket != STOCK_BUCKET_INCOMING &&
           move->to_bucket != STOCK_BUCKET_INCOMING;
}

/* An undated receipt counts from a minute earlier, but from after the changes that were logged before it. */
static int64_t receipt_time(const struct trade_level *level,
                            const struct trade_fact *receipt, unsigned sku, bool *vague)
{
    const uint64_t index = receipt->call->logged_index[sku];
    int64_t time_ms = receipt->time_ms - (receipt->undated ? SKEW_MS : 0);
    for (size_t i = 0; i < level->fact_count; i++) {
        const struct trade_fact *fact = &level->facts[i];
        if (fact->bucket == STOCK_BUCKET_ON_HAND && fact->units != 0 &&
            !call_moves_in_place(fact->call) && fact->call->logged_index[sku] != 0 &&
            fact->call->logged_index[sku] <= index && fact->time_ms >= time_ms &&
            fact->time_ms < receipt->time_ms) {
            *vague |= fact->call->logged_index[sku] == index; /* they share an entry */
            time_ms = fact->time_ms + 1;
        }
    }
    return time_ms;
}

/* A level without a value has no deficit from before its earliest receipt. */
static int64_t level_forgiven(const struct trade_level *level,
                              const struct trade_call *call, bool *vague)
{
    int64_t opened_ms = 0, sum = 0;
    for (size_t turn = 0; turn < 2 * level->fact_count; turn++) {
        const struct trade_fact *fact = &level->facts[turn % level->fact_count];
        if (!fact_precedes(fact, call) || fact->bucket != STOCK_BUCKET_ON_HAND) {
            continue;
        }
        if (turn >= level->fact_count) {
            sum += fact->time_ms < opened_ms ? fact->units : 0;
        } else if (fact->receipt) {
            const int64_t time_ms = receipt_time(level, fact, call->sku, vague);
            opened_ms = opened_ms == 0 || time_ms < opened_ms ? time_ms : opened_ms;
        }
    }
    return sum < 0 ? -sum : 0;
}

/* The bucket after the call. False: it depends on more than the updates. */
static bool level_expects(const struct trade_level *level, const struct trade_call *call,
                          enum stock_bucket bucket, int64_t *out_units)
{
    struct trade_fact value = {0};
    unsigned changes = 0;
    for (size_t i = 0; i < level->fact_count; i++) {
        const struct trade_fact *fact = &level->facts[i];
        if (!fact_precedes(fact, call) && fact->call->invoked_us <= call->completed_us) {
            return false;
        }
        if (fact_precedes(fact, call) && fact->bucket == bucket && fact->absolute &&
            fact->time_ms >= value.time_ms) {
            bool ties = fact->time_ms == value.time_ms;
            value = *fact;
            value.vague |= ties;
        }
    }
    bool counted =
        value.call != NULL && value.call->command.kind == INVENTORY_COUNT_CLOSE;
    for (size_t i = 0; i < level->fact_count; i++) {
        const struct trade_fact *fact = &level->facts[i];
        if (fact_precedes(fact, call) && !fact->absolute &&
            fact->time_ms >= value.time_ms) {
            changes++;
            value.units += fact->bucket == bucket ? fact->units : 0;
            /* In the millisecond of a baseline, a change may be on either side of it. */
            value.vague |= fact->bucket == bucket &&
                           (fact->vague || (counted && fact->time_ms == value.time_ms));
        }
    }
    value.units += value.call == NULL && bucket == STOCK_BUCKET_ON_HAND
                       ? level_forgiven(level, call, &value.vague)
                       : 0;
    *out_units = value.units > 0 ? value.units : 0;
    return !value.vague && (value.call == NULL || changes <= EXACT_CHANGES);
}

void arrival_finish(struct trade *trade)
{
    for (size_t i = 0; i < trade->call_count; i++) {
        if (trade->calls[i]->done) {
            facts_of_call(trade, trade->calls[i]);
        }
    }
    for (size_t i = 0; i < trade->call_count; i++) {
        const struct trade_call *call = trade->calls[i];
        const struct trade_level *level = &trade->levels[call->sku][call->location];
        /* Where lots expire, the shard itself sets units apart. */
        unsigned last = call->sku >= TRADE_SKU_LOTS ? STOCK_BUCKET_ON_HAND
                                                    : STOCK_BUCKET_QUALITY_CONTROL;
        for (unsigned bucket = 1; call->has_level && bucket <= last; bucket++) {
            int64_t units;
            if (!level_expects(level, call, (enum stock_bucket)bucket, &units)) {
                continue;
            }
            trade->world->counts.trade.dated_levels += bucket == STOCK_BUCKET_ON_HAND;
            if (units != call->buckets[bucket]) {
                world_violation(trade->world, "arrival",
                                "SKU T%u at L%u has %lld %s after request %llu, and its "
                                "updates give %lld",
                                TRADE_SKU_FIRST + call->sku,
                                TRADE_LOCATION_FIRST + call->location,
                                (long long)call->buckets[bucket], bucket_names[bucket],
                                (unsigned long long)call->request, (long long)units);
            }
        }
    }
}
