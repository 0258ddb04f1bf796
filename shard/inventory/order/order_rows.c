/* SPDX-License-Identifier: Apache-2.0 */
/* Stored forms of steps, and of what orders add to holds and parts. Canonical and total. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    ITEM_KIT = 0x20,   /* beside the action: `varint kit_role` follows */
    ITEM_DATED = 0x40, /* and then `varint occurred_ms` */
    ITEM_ON_HAND_STAYS = 0x80,
    ORDER_SPLIT = 1,
    ORDER_KITS = 2, /* each line begins with `varint kit_role` */
    ORDER_PREORDER = 4,
    ORDER_FLAGS = 7,
    STEP_BACKORDER = 1,
    STEP_PREORDER = 2,
    STEP_WINDOWS = 4,   /* each item is followed by `zigzag ready_ms, zigzag lapse_ms` */
    STEP_PRICES = 8,    /* `bytes prices` follow the flags */
    STEP_DETAILED = 16, /* level 4: more fields follow those, and each item */
    STEP_FLAGS = 31,
};

/* --- Steps --------------------------------------------------------------------------------- */

WIRE_INLINE void order_item_wire(struct wire *wire, struct inventory_order_item *item)
{
    unsigned flags = item->action | wire_bit(item->kit_role != KIT_ROLE_NONE, ITEM_KIT) |
                     wire_bit(item->occurred_ms > 0, ITEM_DATED);
    flags = WIRE_FLAGS(wire, BYTE, flags, {ITEM_ON_HAND_STAYS, &item->on_hand_stays});
    WIRE_SET(wire, item->action, flags % ITEM_KIT);
    wire_require(wire, item->action != 0 && item->action <= ORDER_ACTION_LAST);
    if (flags & ITEM_KIT) {
        WIRE_BOUNDED(wire, item->kit_role, UINT16_MAX);
        wire_require(wire, item->kit_role != KIT_ROLE_NONE);
    }
    if (flags & ITEM_DATED) {
        wire_quantity(wire, &item->occurred_ms);
        wire_require(wire, item->occurred_ms != 0);
    }
    wire_nonempty(wire, &item->sku_id);
    wire_slice(wire, &item->location_id);
    wire_slice(wire, &item->to_location_id);
    wire_quantity(wire, &item->quantity);
    wire_slice(wire, &item->trace.lot);
    wire_slice(wire, &item->trace.serials);
    wire_u32(wire, &item->line);
    wire_u32(wire, &item->origin);
    wire_u32(wire, &item->asked);
}

static bool step_detailed(const struct order_step *step)
{
    bool detailed = step->even_exchange || step->statement.size > 0;
    for (uint32_t i = 0; i < step->item_count; i++) {
        detailed = detailed || step->items[i].fact || step->items[i].reference.size > 0;
    }
    return detailed;
}

WIRE_INLINE void order_step_wire(struct wire *wire, struct order_step *step)
{
    row_version_wire(wire);
    hold_id_wire(wire, &step->hold_id);
    wire_be64(wire, &step->id);
    wire_be64(wire, &step->key);
    hold_id_wire(wire, &step->donor);
    wire_slice(wire, &step->reference);
    wire_slice(wire, &step->channel);
    unsigned flags = wire_bit(step->windows != NULL, STEP_WINDOWS) |
                     wire_bit(step->prices.size > 0, STEP_PRICES) |
                     wire_bit(step_detailed(step), STEP_DETAILED);
    flags = WIRE_FLAGS(wire, VARINT, flags, {STEP_BACKORDER, &step->allow_backorder},
                       {STEP_PREORDER, &step->allow_preorder});
    wire_require(wire, flags <= STEP_FLAGS);
    if (flags & STEP_PRICES) {
        wire_slice(wire, &step->prices);
        wire_require(wire, prices_valid(step->prices));
    }
    if (flags & STEP_DETAILED) {
        wire_bool(wire, &step->even_exchange);
        wire_slice(wire, &step->statement);
    }
    WIRE_LE32(wire, step->near.latitude_e7);
    WIRE_LE32(wire, step->near.longitude_e7);
    wire_count(wire, &step->item_count, UINT32_MAX);
    WIRE_ALLOCATE(wire, step->items, step->item_count + 1);
    if (flags & STEP_WINDOWS) {
        WIRE_ALLOCATE(wire, step->windows, step->item_count + 1);
    }
    for (uint32_t i = 0; i < step->item_count && wire_ok(wire); i++) {
        order_item_wire(wire, &step->items[i]);
        if (flags & STEP_DETAILED) {
            wire_bool(wire, &step->items[i].fact);
            wire_slice(wire, &step->items[i].reference);
        }
        wire_require(wire, step->items[i].fact || step->items[i].action <= ORDER_RESTORE);
        if (step->windows != NULL) {
            window_wire(wire, &step->windows[i]);
        }
    }
    WIRE_BOUNDED(wire, step->phase, ORDER_PHASE_RELEASE);
    if (step->phase == 0) {
        return; /* at a participant */
    }
    wire_i64(wire, &step->due_ms);
    WIRE_BOUNDED(wire, step->lines_max, INVENTORY_HOLD_LINES_MAX);
    waiter_wire(wire, &step->ask);
    wire_count(wire, &step->peer_count, UINT32_MAX);
    WIRE_ALLOCATE(wire, step->peers, step->peer_count + 1);
    for (uint32_t i = 0; i < step->peer_count && wire_ok(wire); i++) {
        wire_be64(wire, &step->peers[i].key);
        WIRE_BOUNDED(wire, step->peers[i].replied, 1);
    }
}
WIRE_ENCODER(struct order_step, order_step_wire, order_step_encode)

struct order_step *order_step_decode(struct slice bytes)
{
    struct order_step *step = memory_zalloc(sizeof *step);
    arena_init(&step->arena, NULL, 0, 0);
    struct wire *wire = WIRE_READER(arena_slice(&step->arena, bytes), &step->arena);
    order_step_wire(wire, step);
    if (wire_finish(wire) != STATUS_OK) {
        order_step_free(step);
        return NULL;
    }
    return step;
}

struct order_step *order_step_copy(const struct order_step *step)
{
    struct buffer bytes;
    buffer_init(&bytes);
    order_step_encode(&bytes, step);
    struct order_step *copy = order_step_decode(buffer_slice(&bytes));
    ASSERT(copy != NULL);
    buffer_close(&bytes);
    return copy;
}

void order_step_free(struct order_step *step)
{
    if (step != NULL) {
        arena_close(&step->arena);
        free(step);
    }
}

/* --- Holds and parts ----------------------------------------------------------------------- */

/* Level 3, beside `missing`: nothing of the line waits, but it has a place in the queue. */
static const uint64_t STOCK_SERVED = UINT64_C(1) << 63;

/* Level 3, beside the units that wait: the number of further places follows the first, and then each. */
static const uint64_t STOCK_PLACES = UINT64_C(1) << 63;

static bool stock_plain(const struct line_stock *stock)
{
    return stock->waiting == NULL && stock->missing == 0;
}

WIRE_INLINE void places_wire(struct wire *wire, struct backorder_places *places,
                             bool several)
{
    wire_u64(wire, &places->at[0].sequence);
    uint32_t further =
        several ? wire_number(wire, places->count - 1, BACKORDER_PLACES_MAX - 1) : 0;
    wire_require(wire, !several || further > 0);
    WIRE_SET(wire, places->count, 1 + further);
    for (uint32_t i = 1; i < places->count; i++) {
        struct backorder_place *place = &places->at[i];
        wire_u64(wire, &place->sequence);
        wire_quantity(wire, &place->units);
        wire_require(wire, place->units > 0 && place->sequence > place[-1].sequence);
    }
}

/* `line` is a move of the line's open units. Reading puts those that wait into their queue. */
WIRE_INLINE void line_stock_wire(struct wire *wire, struct hold_moved line,
                                 bool committed)
{
    struct line_stock *stock = line.stock;
    struct backorder_places places = backorder_places_of(stock->waiting);
    bool served = stock->waiting != NULL && stock->waiting->units == 0;
    uint64_t missing =
        wire_varint(wire, (uint64_t)stock->missing | (served ? STOCK_SERVED : 0));
    uint64_t waiting = wire_varint(wire, (uint64_t)backorder_units(stock) |
                                             (places.count > 1 ? STOCK_PLACES : 0));
    int64_t units = (int64_t)(waiting & ~STOCK_PLACES);
    served = missing & STOCK_SERVED;
    WIRE_SET(wire, stock->missing, missing & ~STOCK_SERVED);
    wire_require(wire, units <= (line.level != NULL ? line.quantity : 0));
    wire_require(wire,
                 served ? units == 0 && line.level != NULL : waiting != STOCK_PLACES);
    if (units > 0 || served) {
        places_wire(wire, &places, waiting & STOCK_PLACES);
        if (!wire_writes(wire) && wire_ok(wire)) {
            backorder_restore(&line, units, &places, committed);
        }
    }
}

static bool hold_plain(const struct hold_row *hold)
{
    bool plain = hold->step == NULL && hold->kept_ms == 0 && !hold->allow_split &&
                 !hold->allow_preorder;
    for (uint32_t i = 0; plain && i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        plain =
            line->origin == i && line->kit_role == KIT_ROLE_NONE &&
            stock_plain(&line->stock) &&
            (line->shipped | line->cancelled | line->returned | line->backordered) == 0;
    }
    for (uint32_t i = 0; plain && hold->home != NULL && i < hold->home->share_count;
         i++) {
        plain = hold->home->shares[i].heard == 0;
    }
    return plain;
}

/* The hold's step, if it has one, takes the rest of the bytes. So a new field needs a flag. */
WIRE_INLINE void order_hold_wire(struct wire *wire, struct hold_row *hold)
{
    unsigned flags = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        flags |= wire_bit(hold->lines[i].kit_role != KIT_ROLE_NONE, ORDER_KITS);
    }
    flags = WIRE_FLAGS(wire, VARINT, flags, {ORDER_SPLIT, &hold->allow_split},
                       {ORDER_PREORDER, &hold->allow_preorder});
    wire_require(wire, flags <= ORDER_FLAGS);
    wire_quantity(wire, &hold->kept_ms);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        if (flags & ORDER_KITS) {
            kit_role_wire(wire, &line->kit_role, i);
        }
        WIRE_BOUNDED(wire, line->origin, i);
        WIRE_BOUNDED(wire, line->shipped, line->granted);
        WIRE_BOUNDED(wire, line->cancelled, line->granted - line->shipped);
        WIRE_BOUNDED(wire, line->returned, line->granted);
        wire_quantity(wire, &line->backordered);
        line_stock_wire(wire, hold_line_moved(hold, i, hold_line_open(line)),
                        hold->state == HOLD_STATE_COMMITTED);
    }
    for (uint32_t i = 0; hold->home != NULL && i < hold->home->share_count; i++) {
        wire_u64(wire, &hold->home->shares[i].heard);
    }
}

void order_hold_encode(struct buffer *out, const struct hold_row *hold)
{
    if (!hold_plain(hold)) {
        order_hold_wire(WIRE_WRITER(out), WIRE_MUTABLE(hold));
    }
    if (hold->step != NULL) {
        order_step_encode(out, hold->step);
    }
}

/* Can the step be decided without reading or counting past a line of the hold? */
static bool step_fits(struct order_step *step, const struct hold_row *hold)
{
    uint32_t line_count = hold->line_count;
    const bool records = step->statement.size > 0;
    for (uint32_t i = 0;
         !records && step->phase == ORDER_PHASE_PREPARE && i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        if (order_item_adds(item)
                ? item->line != line_count++
                : item->line >= hold->line_count ||
                      item->quantity > hold->lines[item->line].granted) {
            return false;
        }
    }
    return step->phase != 0 && step->peer_count > 0 && hold->end_sequence == 0 &&
           hold->state < HOLD_STATE_TENTATIVE &&
           order_id_equal(step->hold_id, hold->id) &&
           (!records || order_record_fits(step, hold));
}

static enum status hold_load_step(struct inventory *inventory, struct hold_row *hold,
                                  struct slice bytes)
{
    struct order_step *step = order_step_decode(bytes);
    if (step == NULL || !step_fits(step, hold)) {
        order_step_free(step);
        return STATUS_CHECKSUM;
    }
    step->hold = hold;
    hold->step = step;
    if (step->phase == ORDER_PHASE_PREPARE) {
        order_items_pin(inventory, step, 1);
    }
    order_schedule(inventory, hold);
    order_step_send(inventory, step);
    return STATUS_OK;
}

enum status order_hold_load(struct inventory *inventory, struct hold_row *hold,
                            struct slice bytes)
{
    struct wire *wire = WIRE_READER(bytes, NULL);
    if (bytes.size > 0) {
        order_hold_wire(wire, hold);
    }
    return wire_unread(wire).size > 0 ? hold_load_step(inventory, hold, wire_unread(wire))
                                      : wire_result(wire);
}

WIRE_INLINE void order_part_wire(struct wire *wire, struct part_row *part)
{
    WIRE_BOUNDED(wire, part->allow_backorder, 1);
    wire_u64(wire, &part->unreported);
    for (uint32_t i = 0; i < part->line_count; i++) {
        line_stock_wire(wire, part_line_moved(part, i, part->lines[i].quantity),
                        part->state == HOLD_STATE_COMMITTED);
    }
}

void order_part_encode(struct buffer *out, const struct part_row *part)
{
    bool plain = !part->allow_backorder && part->unreported == 0;
    for (uint32_t i = 0; plain && i < part->line_count; i++) {
        plain = stock_plain(&part->lines[i].stock);
    }
    if (!plain) {
        order_part_wire(WIRE_WRITER(out), WIRE_MUTABLE(part));
    }
}

enum status order_part_load(struct part_row *part, struct slice bytes)
{
    struct wire *wire = WIRE_READER(bytes, NULL);
    if (bytes.size > 0) {
        order_part_wire(wire, part);
    }
    return wire_finish(wire);
}
