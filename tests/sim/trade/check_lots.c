/* SPDX-License-Identifier: Apache-2.0 */
/*
 * No expired or blocked lot ships, lots ship first expired first out, a serial number ships once and returns only
 * from its order, and a level's lots add up to it.
 */
#include "proto/souk/internal/v1/lot.pb-c.h"
#include "shard/query/message.h"
#include "shard/replica/codec.h"
#include "tests/sim/trade/trade_private.h"

enum {
    LOTS_PAGE = 1000,
};

static int64_t sellable(const int64_t *buckets)
{
    return trade_sound(buckets) > 0 ? trade_sound(buckets) : 0;
}

static bool names_serials(const struct trade_call *call)
{
    return call != NULL && call->command.kind == INVENTORY_ORDER_CHANGE &&
           call->command.order.item_count > 0 &&
           call->command.order.items[0].trace.serials.size > 0;
}

static const char *serials_follow(const struct trade_step *step)
{
    const struct inventory_movement *movement = step->movement;
    bool ships = movement->reason == STOCK_REASON_FULFIL;
    bool returns = movement->reason == STOCK_REASON_RETURN ||
                   movement->reason == STOCK_REASON_UNSHIP;
    if (returns &&
        step->after[STOCK_BUCKET_ON_HAND] == step->before[STOCK_BUCKET_ON_HAND]) {
        return NULL; /* a later value or a deficit has taken it, and the order keeps its numbers */
    }
    if (ships && step->sku == TRADE_SKU_SERIALS && movement->trace.serials.size == 0 &&
        step->order != NULL) {
        step->order->shipped_unnumbered = true;
    }
    for (struct slice rest = movement->trace.serials; rest.size > 0;) {
        const struct trade_order **with =
            &step->trade->serials[world_number(inventory_serial_next(&rest))];
        if (*with != NULL && ships && step->spans && names_serials(step->call)) {
            continue; /* it has vanished while the shipment was under way */
        }
        if (*with != NULL
                ? !returns || *with != step->order
                : returns && (step->order == NULL || !step->order->shipped_unnumbered)) {
            return returns ? "a serial number returns that the order does not have"
                           : "a serial number moves that has shipped";
        }
        *with = ships ? step->order : NULL;
    }
    return NULL;
}

static int64_t apart(const int64_t *buckets)
{
    return buckets[STOCK_BUCKET_DAMAGED] + buckets[STOCK_BUCKET_QUALITY_CONTROL];
}

static bool lot_is_sellable(const struct trade_step *step, unsigned number)
{
    const struct trade_lot *lot = &step->level->lots[number];
    return lot->on_hand > apart(step->before) ||
           (lot->sellable > 0 && step->level->lots_vague_index == 0);
}

static const char *lots_shipment(const struct trade_step *step, unsigned lot)
{
    int64_t units =
        step->before[STOCK_BUCKET_ON_HAND] - step->after[STOCK_BUCKET_ON_HAND];
    /* If its units vanish while it is under way, a shipment takes what is left. */
    if (units == 0 || trade_sound(step->before) < units) {
        return NULL;
    }
    if (lot != 0 && trade_lot_expiry(step->trade, lot) <= step->movement->log_ms) {
        return "it ships an expired lot";
    }
    if (step->trade->blocked[step->sku][lot]) {
        return "it ships a blocked lot";
    }
    /* Shipments of the other SKU may name their units. */
    for (unsigned earlier = 1;
         step->sku == TRADE_SKU_LOTS && earlier < (lot != 0 ? lot : TRADE_LOTS);
         earlier++) {
        if (lot_is_sellable(step, earlier)) {
            return "it leaves a lot that expires earlier";
        }
    }
    step->trade->world->counts.trade.lot_shipments++;
    return NULL;
}

/* An entry that starts with more set apart than is on hand does not show which lots become sellable.
 * That is known again once none is. */
static void lots_resume(const struct trade_step *step)
{
    struct trade_level *level = step->level;
    uint64_t index = step->movement->position.index;
    if (sellable(step->before) == 0 && index != level->lots_vague_index) {
        level->lots_vague_index = trade_sound(step->before) < 0 ? index : 0;
        for (unsigned i = 0; i < TRADE_LOTS; i++) {
            level->lots[i].sellable = 0;
        }
    }
}

/* A late write-off may take back a guess whole and make it anew, units that are set apart
 * included. Its corrections move only on_hand, so they do not show which of a lot's units those are. */
static bool step_guesses_anew(const struct trade_step *step)
{
    const struct inventory_command *command =
        step->call != NULL ? &step->call->command : NULL;
    return step->movement->reason == STOCK_REASON_CORRECTION && apart(step->after) > 0 &&
           command != NULL && command->kind == INVENTORY_STOCK_ADJUST &&
           command->stock_adjust.occurred_ms != 0 && command->stock_adjust.delta < 0;
}

const char *lots_step(const struct trade_step *step, bool ships_from_stock)
{
    unsigned number = world_number(step->movement->trace.lot);
    struct trade_lot *lot = &step->level->lots[number];
    lots_resume(step);
    if (step->movement->reason == STOCK_REASON_BLOCK ||
        step->movement->reason == STOCK_REASON_UNBLOCK) {
        step->trade->blocked[step->sku][number] =
            step->movement->reason == STOCK_REASON_BLOCK;
    }
    const char *fault = ships_from_stock ? lots_shipment(step, number) : NULL;
    lot->on_hand +=
        step->after[STOCK_BUCKET_ON_HAND] - step->before[STOCK_BUCKET_ON_HAND];
    lot->sellable += sellable(step->after) - sellable(step->before);
    if (step_guesses_anew(step)) {
        lot->sellable = 0;
    }
    if (fault == NULL && lot->on_hand < 0) {
        fault = "it takes more units than the lot has";
    }
    return fault != NULL ? fault : serials_follow(step);
}

static const PB(LotPage) * lots_read(struct trade *trade,
                                     const struct inventory_level *level,
                                     struct arena *arena)
{
    PB(LotCursor) cursor = SOUK__INTERNAL__V1__LOT_CURSOR__INIT;
    PB(LotQuery) asked = SOUK__INTERNAL__V1__LOT_QUERY__INIT;
    struct replica_query query;
    ProtobufCMessage *page;
    cursor.sku_hash = key_hash(level->sku_id, SIM_HASH_SEED);
    asked.sku_id = mapping_bytes(level->sku_id);
    asked.location_id = mapping_bytes(level->location_id);
    asked.page_size = LOTS_PAGE;
    asked.cursor = &cursor;
    replica_query_message(&query)->method = REPLICA_METHOD_LOTS;
    if (message_pack(&asked.base, arena, &query.message.request) != STATUS_OK) {
        return NULL;
    }
    const struct replica_answer *answer =
        people_read(trade->world, REPLICA_SKU, cursor.sku_hash, &query, arena);
    return message_unpack(&souk__internal__v1__lot_page__descriptor, answer->response,
                          arena, &page) == STATUS_OK
               ? (const void *)page
               : NULL;
}

const char *lots_level(struct trade *trade, const struct inventory_level *level,
                       struct arena *arena)
{
    const struct trade_lot *lots =
        trade->levels[trade_sku(level->sku_id)][trade_location(level->location_id)].lots;
    const PB(LotPage) *page = lots_read(trade, level, arena);
    int64_t on_hand = 0, incoming = 0, sound = 0;
    for (size_t i = 0; page != NULL && i < page->n_lots; i++) {
        const PB(ListedLot) *lot = page->lots[i];
        unsigned number = world_number(slice_of(lot->lot.data, lot->lot.len));
        if (lot->on_hand != lots[number].on_hand ||
            lot->expire_ms != trade_lot_expiry(trade, number)) {
            return "has a lot with other units or another expiry than its movements";
        }
        on_hand += lot->on_hand;
        incoming += lot->incoming;
        sound += lot->on_hand - lot->damaged - lot->quality_control;
    }
    return on_hand != level->buckets[STOCK_BUCKET_ON_HAND] ||
                   incoming != level->buckets[STOCK_BUCKET_INCOMING] ||
                   sound != sellable(level->buckets)
               ? "is not the sum of its lots"
               : NULL;
}
