/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the units that a change names are there, and the pins that keep them for a prepared step. */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/lot/lot_private.h"

enum {
    PIN_KEY_BYTES = 2 + LOT_ORDER_ID_BYTES + INVENTORY_REFERENCE_BYTES_MAX,
    ON_HAND_ANY = 1u << STOCK_BUCKET_ON_HAND | 1u << STOCK_BUCKET_DAMAGED |
                  1u << STOCK_BUCKET_QUALITY_CONTROL,
};

/* --- Pins ------------------------------------------------------------------------------------ */

/* The length of the place's id, the id, and the name. A serial number has no place. */
static struct slice pin_key(struct slice place, struct slice name,
                            uint8_t out[PIN_KEY_BYTES])
{
    size_t size = 0;
    out[size++] = (uint8_t)place.size;
    for (size_t i = 0; i < place.size + name.size && size < PIN_KEY_BYTES; i++) {
        out[size++] = i < place.size ? place.data[i] : name.data[i - place.size];
    }
    return slice_of(out, size);
}

static struct lot_pin *pin_find(const struct inventory *inventory,
                                const struct lot_book *book, struct slice place,
                                struct slice name)
{
    uint8_t bytes[PIN_KEY_BYTES];
    if (book->pins.count == 0) {
        return NULL;
    }
    const struct slice key = pin_key(place, name, bytes);
    struct table_node *node = table_find(&book->pins, state_hash(inventory, key), key);
    return node != NULL ? CONTAINER_OF(node, struct lot_pin, node) : NULL;
}

static void pin_add(const struct inventory *inventory, struct lot_book *book,
                    struct slice place, struct slice name, wide units, bool claim)
{
    struct lot_pin *pin = pin_find(inventory, book, place, name);
    if (pin == NULL) {
        pin = memory_zalloc(sizeof *pin + 1 + place.size + name.size);
        pin->node.id = pin_key(place, name, (uint8_t *)(pin + 1));
        pin->node.hash = state_hash(inventory, pin->node.id);
        table_insert(&book->pins, &pin->node);
    }
    *(claim ? &pin->claim : &pin->units) += units;
    if (pin->units == 0 && pin->claim == 0) {
        table_remove(&book->pins, &pin->node);
        free(pin);
    }
}

bool lot_serial_pinned(const struct inventory *inventory, const struct lot_book *book,
                       struct slice serial)
{
    return pin_find(inventory, book, slice_of(NULL, 0), serial) != NULL;
}

int64_t lot_pinned(const struct inventory *inventory, const struct lot *lot)
{
    const struct lot_pin *pin =
        pin_find(inventory, lot->place->book, lot->place->node.id, lot->name);
    return pin != NULL ? level_clip(pin->units) : 0;
}

/* All that steps have named of a lot, by its name or by serial number. */
static struct lot_pin pin_total(const struct inventory *inventory, const struct lot *lot)
{
    const struct lot_book *book = lot->place->book;
    const struct lot_pin *own = pin_find(inventory, book, lot->place->node.id, lot->name);
    struct lot_pin total = own != NULL ? *own : (struct lot_pin){.units = 0};
    for (const struct table_node *node = NULL;
         lot->serials != NULL && (node = table_next(&book->pins, node)) != NULL;) {
        const struct lot_serial *serial =
            node->id.data[0] == 0
                ? lot_serial_find(inventory, book,
                                  slice_of(node->id.data + 1, node->id.size - 1))
                : NULL;
        if (serial != NULL && serial->lot == lot) {
            total.units += CONTAINER_OF(node, const struct lot_pin, node)->units;
            total.claim += CONTAINER_OF(node, const struct lot_pin, node)->claim;
        }
    }
    return total;
}

bool lot_has_pins(const struct inventory *inventory, const struct lot *lot)
{
    return pin_total(inventory, lot).units > 0;
}

/* --- What a change asks for ------------------------------------------------------------------- */

struct lot_ask {
    const struct inventory *inventory;
    const struct lot_book *book;
    struct inventory_trace trace; /* without serial numbers that are only recorded */
    int64_t units;
    const struct lot_place *from; /* NULL: it has nothing */
    uint32_t conditions; /* 1u << each that they may be in; 0: they come from outside */
    bool labels;         /* anonymous units will do, and get the names */
    bool leaves;         /* the level, so that a step could not ship them */
    bool heals;          /* they become sound where they are */
    bool found;          /* a serial number may have shipped */
    bool claimed;        /* the units are among the pins' claims */
    bool returned;       /* from an order */
    bool
        fact; /* it has happened, perhaps before a receipt that is still to be reported */
};

static struct lot_ask ask_of(const struct inventory *inventory, const struct sku_row *sku,
                             struct inventory_trace trace, int64_t units,
                             struct slice place)
{
    const struct lot_book *book = lot_book(inventory, sku);
    if (sku->lots != SKU_LOTS_SERIALS) {
        trace.serials = slice_of(NULL, 0);
    }
    return (struct lot_ask){.inventory = inventory,
                            .book = book,
                            .trace = trace,
                            .units = units,
                            .from = lot_place_find(inventory, book, place)};
}

static wide ask_units(const struct lot_ask *ask, const struct lot *lot, bool anonymous)
{
    wide units = 0;
    for (enum stock_bucket i = 1; lot != NULL && i <= STOCK_BUCKET_INCOMING; i++) {
        if (ask->conditions & 1u << i) {
            units += anonymous ? lot_anonymous(lot, i) : lot->units[i];
        }
    }
    return units;
}

/* The units that can get a new serial number. */
static wide ask_blanks(const struct lot_ask *ask)
{
    wide units = 0;
    for (size_t i = 0; ask->labels && ask->from != NULL && i < ask->from->count; i++) {
        const struct lot *lot = ask->from->lots[i];
        if (ask->trace.lot.size == 0 || lot->name.size == 0 ||
            slice_equal(lot->name, ask->trace.lot)) {
            units += ask_units(ask, lot, true);
        }
    }
    return units;
}

static bool ask_refuse_due(const struct lot *lot, struct inventory_outcome *out)
{
    return lot_refuse(out, STATUS_INVALID,
                      lot->blocked ? INVENTORY_FIELD_LOT_BLOCK : INVENTORY_FIELD_LOT);
}

/* Refuses if the units are there, but only with those of expired or blocked lots. */
static bool ask_check_fresh(const struct lot_ask *ask, struct inventory_outcome *out)
{
    const struct lot *due = NULL;
    wide all = 0, fresh = 0;
    for (size_t i = 0; ask->from != NULL && i < ask->from->count; i++) {
        const struct lot *lot = ask->from->lots[i];
        const wide units = ask_units(ask, lot, false);
        all += units;
        if (units > 0 && lot_due(lot, ask->inventory->log_ms)) {
            due = lot;
        } else {
            fresh += units;
        }
    }
    return due == NULL || fresh >= ask->units || ask->units > all ||
           ask_refuse_due(due, out);
}

static bool ask_has_serial(const struct lot_ask *ask, const struct lot_serial *row)
{
    return row->lot->place == ask->from && ask->conditions & 1u << row->condition &&
           (ask->trace.lot.size == 0 || slice_equal(row->lot->name, ask->trace.lot) ||
            (ask->labels && row->lot->name.size == 0));
}

static bool ask_check_serials(const struct lot_ask *ask, struct inventory_outcome *out)
{
    const enum status absent = ask->returned          ? STATUS_EXCEEDS_ORDER
                               : ask->conditions == 0 ? STATUS_ALREADY_EXISTS
                                                      : STATUS_NOT_FOUND;
    wide blanks = ask->conditions == 0 || (ask->returned && ask->from == NULL)
                      ? ask->units
                      : ask_blanks(ask);
    size_t count = ask->book->serials.count;
    bool contended = false;
    for (struct slice serials = ask->trace.serials; serials.size > 0;) {
        const struct slice serial = inventory_serial_next(&serials);
        const struct lot_serial *row = lot_serial_find(ask->inventory, ask->book, serial);
        const struct lot_pin *pin =
            pin_find(ask->inventory, ask->book, slice_of(NULL, 0), serial);
        if (row != NULL && row->lot->blocked && ask->claimed && ask->leaves) {
            return ask_refuse_due(row->lot, out);
        }
        bool there = row == NULL ? blanks-- > 0
                                 : ask_has_serial(ask, row) ||
                                       (ask->found && row->lot->place->level == NULL);
        if ((!there && !MUTANT(serial_unchecked)) || (pin != NULL && pin->claim > 1)) {
            bool duplicate = row != NULL && ask->labels && !ask->returned &&
                             row->condition != STOCK_BUCKET_INCOMING;
            return lot_refuse(out, duplicate ? STATUS_ALREADY_EXISTS : absent,
                              INVENTORY_FIELD_SERIALS);
        }
        if (row == NULL && !ask->claimed && ++count > LOTS_SERIALS_MAX) {
            return lot_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_SERIALS);
        }
        if (row != NULL && ask->heals && lot_due(row->lot, ask->inventory->log_ms)) {
            return ask_refuse_due(row->lot, out);
        }
        contended = contended || (pin != NULL && pin->units > 0 &&
                                  (ask->leaves || ask->conditions == 0 || ask->claimed));
        if (row != NULL && ask->leaves && lot_pinned(ask->inventory, row->lot) > 0) {
            const struct lot_pin total = pin_total(ask->inventory, row->lot);
            contended =
                contended || total.units + (ask->claimed ? total.claim : ask->units) >
                                 ask_units(ask, row->lot, false);
        }
    }
    return !contended || lot_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_SERIALS);
}

static bool ask_check_lot(const struct lot_ask *ask, struct inventory_outcome *out)
{
    const struct lot *lot = lot_find(ask->from, ask->trace.lot);
    const struct lot_pin total =
        lot != NULL ? pin_total(ask->inventory, lot) : (struct lot_pin){.units = 0};
    wide wanted = total.claim > ask->units ? total.claim : ask->units;
    wide there =
        ask_units(ask, lot, false) +
        (ask->labels ? ask_units(ask, lot_find(ask->from, slice_of(NULL, 0)), false) : 0);
    if (ask->conditions == 0 || (ask->returned && ask->from == NULL)) {
        return true;
    }
    if (lot != NULL && lot->blocked && ask->claimed && ask->leaves) {
        return ask_refuse_due(lot, out);
    }
    if (wanted > there) {
        out->shortages[0] = (struct inventory_shortage){.requested = level_clip(wanted),
                                                        .available = level_clip(there)};
        out->shortage_count = 1;
        return lot_refuse(
            out, ask->returned ? STATUS_EXCEEDS_ORDER : STATUS_INSUFFICIENT_STOCK,
            INVENTORY_FIELD_LOT);
    }
    if (lot != NULL && ask->heals && lot_due(lot, ask->inventory->log_ms)) {
        return ask_refuse_due(lot, out);
    }
    return !ask->leaves || wanted + total.units <= there ||
           lot_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_LOT);
}

/* Of a fact, only a serial number that is known to be elsewhere is refused. */
static bool ask_check_fact(const struct lot_ask *ask, struct inventory_outcome *out)
{
    size_t count = ask->book->serials.count;
    for (struct slice serials = ask->trace.serials; serials.size > 0;) {
        const struct slice serial = inventory_serial_next(&serials);
        const struct lot_serial *row = lot_serial_find(ask->inventory, ask->book, serial);
        const struct lot_pin *pin =
            pin_find(ask->inventory, ask->book, slice_of(NULL, 0), serial);
        if ((row != NULL && !ask_has_serial(ask, row)) ||
            (pin != NULL && pin->claim > 1)) {
            return lot_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_SERIALS);
        }
        if (row == NULL && ask->labels && ++count > LOTS_SERIALS_MAX) {
            return lot_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_SERIALS);
        }
        if (pin != NULL && pin->units > 0) {
            return lot_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_SERIALS);
        }
    }
    return true;
}

static bool ask_check(const struct lot_ask *ask, struct inventory_outcome *out)
{
    if (ask->fact) {
        return ask_check_fact(ask, out);
    }
    return ask->trace.serials.size > 0
               ? ask_check_serials(ask, out)
               : ask->trace.lot.size == 0 || ask_check_lot(ask, out);
}

bool lot_check_arrival(const struct inventory *inventory, const struct lot_book *book,
                       struct slice location_id, struct slice name, int64_t expire_ms,
                       struct inventory_outcome *out)
{
    const struct lot_place *place = lot_place_find(inventory, book, location_id);
    const struct lot *known =
        expire_ms != 0 ? lot_find_in_stock(inventory, book, name) : NULL;
    if (known != NULL && known->expire_ms != expire_ms) {
        return lot_refuse(out, STATUS_INVALID, INVENTORY_FIELD_LOT_EXPIRY);
    }
    return place == NULL || place->count < LOTS_PER_LEVEL_MAX || name.size == 0 ||
           lot_find(place, name) != NULL ||
           (place->count == LOTS_PER_LEVEL_MAX &&
            lot_find(place, slice_of(NULL, 0)) != NULL) ||
           lot_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LOT);
}

/* --- Adjustments and moves --------------------------------------------------------------------- */

bool lots_check_adjust(struct inventory *inventory, struct sku_row *sku,
                       const struct inventory_stock_adjust *command,
                       struct inventory_outcome *out)
{
    if (sku->lots == SKU_LOTS_NONE || command->bucket > STOCK_BUCKET_INCOMING) {
        return command->expire_ms == 0 ||
               lot_refuse(out, STATUS_INVALID, INVENTORY_FIELD_LOT_TRACKING);
    }
    struct lot_ask ask =
        ask_of(inventory, sku, command->trace,
               level_clip(command->delta < 0 ? -(wide)command->delta : command->delta),
               command->location_id);
    bool apart = command->bucket == STOCK_BUCKET_DAMAGED ||
                 command->bucket == STOCK_BUCKET_QUALITY_CONTROL;
    if (command->delta < 0) {
        ask.conditions =
            command->bucket == STOCK_BUCKET_ON_HAND ? ON_HAND_ANY : 1u << command->bucket;
        ask.leaves = command->bucket == STOCK_BUCKET_ON_HAND;
        ask.heals = apart;
        ask.fact = state_takes_as_fact(inventory, command->occurred_ms);
    } else if (apart) {
        ask.conditions = 1u << STOCK_BUCKET_ON_HAND;
    } else {
        ask.found = command->reason == STOCK_REASON_FOUND;
    }
    return ask_check(&ask, out) &&
           (ask.conditions != 0 ||
            lot_check_arrival(inventory, ask.book, command->location_id, ask.trace.lot,
                              command->expire_ms, out));
}

bool lots_check_move(struct inventory *inventory, struct sku_row *sku,
                     const struct inventory_stock_move *command,
                     struct inventory_outcome *out)
{
    if (sku->lots == SKU_LOTS_NONE) {
        return command->expire_ms == 0 ||
               lot_refuse(out, STATUS_INVALID, INVENTORY_FIELD_LOT_TRACKING);
    }
    struct lot_ask ask =
        ask_of(inventory, sku, command->trace, command->quantity, command->location_id);
    bool stays = slice_equal(command->location_id, command->to_location_id) &&
                 command->to_bucket != STOCK_BUCKET_INCOMING;
    ask.conditions = 1u << command->bucket;
    ask.labels = command->bucket == STOCK_BUCKET_INCOMING;
    ask.leaves = !stays && command->bucket == STOCK_BUCKET_ON_HAND;
    ask.heals = !ask.labels && command->to_bucket == STOCK_BUCKET_ON_HAND;
    ask.fact = state_takes_as_fact(inventory, command->occurred_ms);
    if (ask.heals && stays && !ask.fact && !ask_check_fresh(&ask, out)) {
        return false;
    }
    return ask_check(&ask, out) &&
           lot_check_arrival(inventory, ask.book, command->to_location_id, ask.trace.lot,
                             command->expire_ms, out);
}

bool lots_check_receipt(struct inventory *inventory, struct sku_row *sku,
                        const struct inventory_delivery_change *command, int64_t units,
                        struct inventory_outcome *out)
{
    const struct inventory_stock_move move = {.location_id = command->location_id,
                                              .bucket = STOCK_BUCKET_INCOMING,
                                              .to_location_id = command->location_id,
                                              .to_bucket = STOCK_BUCKET_ON_HAND,
                                              .quantity = units,
                                              .trace = command->trace,
                                              .expire_ms = command->expire_ms};
    return lots_check_move(inventory, sku, &move, out);
}

/* --- Steps ----------------------------------------------------------------------------------- */

static bool item_ships(const struct inventory_order_item *item)
{
    return item->action == ORDER_SHIP || item->action == ORDER_CLOSE;
}

/* NULL unless the item names units of a SKU of this shard that has opted in. */
static const struct sku_row *item_sku(const struct inventory *inventory,
                                      const struct inventory_order_item *item)
{
    if (!inventory_trace_given(&item->trace) || !order_item_stocked(item)) {
        return NULL;
    }
    const struct sku_row *sku = state_sku_find(inventory, item->sku_id);
    return sku != NULL && sku->lots != SKU_LOTS_NONE ? sku : NULL;
}

static struct slice item_source(const struct order_step *step,
                                const struct inventory_order_item *item,
                                uint8_t bytes[LOT_ORDER_ID_BYTES])
{
    return item_ships(item) ? item->location_id
                            : lot_order_id(step->hold_id, item->location_id, bytes);
}

/* The units have left, and another write may have taken them off their lot. */
static bool item_is_fact(const struct inventory *inventory,
                         const struct inventory_order_item *item)
{
    return item->action == ORDER_CLOSE ||
           (item->action == ORDER_SHIP &&
            state_takes_as_fact(inventory, item->occurred_ms));
}

static void item_pin(struct inventory *inventory, const struct order_step *step,
                     const struct inventory_order_item *item, int sign, bool claim)
{
    const struct sku_row *sku = item_sku(inventory, item);
    uint8_t bytes[LOT_ORDER_ID_BYTES];
    if (sku == NULL) {
        return;
    }
    struct lot_book *book = lot_book(inventory, sku);
    struct slice serials =
        sku->lots == SKU_LOTS_SERIALS ? item->trace.serials : slice_of(NULL, 0);
    if (serials.size == 0 && item->trace.lot.size > 0 && item->action != ORDER_CLOSE) {
        pin_add(inventory, book, item_source(step, item, bytes), item->trace.lot,
                (wide)sign * item->quantity, claim);
    }
    while (serials.size > 0) {
        pin_add(inventory, book, slice_of(NULL, 0), inventory_serial_next(&serials), sign,
                claim);
    }
}

void lots_pin(struct inventory *inventory, const struct order_step *step,
              const struct inventory_order_item *item, int sign)
{
    item_pin(inventory, step, item, sign, false);
}

static bool item_check(const struct inventory *inventory, const struct order_step *step,
                       const struct inventory_order_item *item,
                       struct inventory_outcome *out)
{
    const struct sku_row *sku = item_sku(inventory, item);
    uint8_t bytes[LOT_ORDER_ID_BYTES];
    if (sku == NULL) {
        return true;
    }
    struct lot_ask ask = ask_of(inventory, sku, item->trace, item->quantity,
                                item_source(step, item, bytes));
    ask.fact = item_is_fact(inventory, item);
    ask.conditions = ask.fact ? ON_HAND_ANY : 1u << STOCK_BUCKET_ON_HAND;
    ask.claimed = true;
    ask.leaves = item_ships(item);
    ask.labels = ask.returned = !ask.leaves;
    if (ask_check(&ask, out)) {
        return true;
    }
    out->line = out->shortages[0].line = item->asked;
    return false;
}

bool lots_check_step(struct inventory *inventory, const struct order_step *step,
                     struct inventory_outcome *out)
{
    bool fits = true;
    if (inventory->lots.books.count == 0) {
        return true;
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        item_pin(inventory, step, &step->items[i], 1, true);
    }
    for (uint32_t i = 0; fits && i < step->item_count; i++) {
        fits = item_check(inventory, step, &step->items[i], out);
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        item_pin(inventory, step, &step->items[i], -1, true);
    }
    return fits;
}
