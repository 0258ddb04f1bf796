/* SPDX-License-Identifier: Apache-2.0 */
/* Books, places, lots and serial numbers in memory. */
#include <stdlib.h>

#include "shard/inventory/lot/lot_private.h"

enum {
    /* Beside the structs: the allocator's share, and the slots in tables and heaps. */
    ROW_OVERHEAD_BYTES = 48,
    BOOK_BYTES = 640,
    BLOCK_BYTES = sizeof(struct lot_block) + ROW_OVERHEAD_BYTES,
    SHELF_LIFE_DAY_MS = 24 * 60 * 60 * 1000,
    PLACE_BYTES = sizeof(struct lot_place) + 3 * (size_t)ROW_OVERHEAD_BYTES,
    LOT_BYTES = sizeof(struct lot) + ROW_OVERHEAD_BYTES,
    SERIAL_BYTES = sizeof(struct lot_serial) + ROW_OVERHEAD_BYTES,
    SERIAL_HEAPS_BYTES =
        LOT_CONDITIONS_END * sizeof(struct heap) + 4 * (size_t)ROW_OVERHEAD_BYTES,
    FORGET_PER_ENTRY_MAX = 4096,
    GUESSED_JOIN_MS =
        2 * 24 * 60 * 60 * 1000, /* guesses within this time are kept together */
};

static bool place_less(const struct lot_place *a, const struct lot_place *b)
{
    return a->book != b->book ? a->book->node.hash < b->book->node.hash
                              : slice_compare(a->node.id, b->node.id) < 0;
}

static bool due_less(const struct heap_node *left, const struct heap_node *right)
{
    const struct lot *a = CONTAINER_OF(left, const struct lot, due);
    const struct lot *b = CONTAINER_OF(right, const struct lot, due);
    if (a->due_ms != b->due_ms) {
        return a->due_ms < b->due_ms;
    }
    return a->expire_ms != b->expire_ms || a->place == b->place
               ? lot_compare(a, b->expire_ms, b->name) < 0
               : place_less(a->place, b->place);
}

static bool shipped_less(const struct heap_node *left, const struct heap_node *right)
{
    const struct lot_place *a = CONTAINER_OF(left, const struct lot_place, shipped);
    const struct lot_place *b = CONTAINER_OF(right, const struct lot_place, shipped);
    return a->ship_ms != b->ship_ms ? a->ship_ms < b->ship_ms : place_less(a, b);
}

static bool serial_less(const struct heap_node *a, const struct heap_node *b)
{
    return slice_compare(CONTAINER_OF(a, const struct lot_serial, in_lot)->node.id,
                         CONTAINER_OF(b, const struct lot_serial, in_lot)->node.id) < 0;
}

/* Copies the name to the end of the block that holds its row. */
static struct slice name_behind(void *end, struct slice name)
{
    if (name.size > 0) {
        memcpy(end, name.data, name.size);
    }
    return slice_of(end, name.size);
}

void lot_conditions(const int64_t buckets[STOCK_BUCKET_COUNT],
                    int64_t out[LOT_CONDITIONS_END])
{
    int64_t left = buckets[STOCK_BUCKET_ON_HAND];
    for (unsigned i = STOCK_BUCKET_DAMAGED; i <= STOCK_BUCKET_QUALITY_CONTROL; i++) {
        out[i] = buckets[i] < left ? buckets[i] : left;
        left -= out[i];
    }
    out[0] = 0;
    out[STOCK_BUCKET_ON_HAND] = left;
    out[STOCK_BUCKET_INCOMING] = buckets[STOCK_BUCKET_INCOMING];
}

/* --- Serial numbers ------------------------------------------------------------------------- */

int64_t lot_anonymous(const struct lot *lot, enum stock_bucket condition)
{
    if (lot == NULL) {
        return 0;
    }
    return lot->units[condition] -
           (lot->serials != NULL ? (int64_t)lot->serials[condition].count : 0);
}

struct lot_serial *lot_serial_find_any(const struct inventory *inventory,
                                       const struct lot_book *book, struct slice name)
{
    struct table_node *node =
        table_find(&book->serials, state_hash(inventory, name), name);
    return node != NULL ? CONTAINER_OF(node, struct lot_serial, node) : NULL;
}

struct lot_serial *lot_serial_find(const struct inventory *inventory,
                                   const struct lot_book *book, struct slice name)
{
    struct lot_serial *serial = lot_serial_find_any(inventory, book, name);
    return serial != NULL && (serial->lot->place->level != NULL ||
                              serial->lot->place->node.id.data[0] == 0)
               ? serial
               : NULL;
}

static void serial_detach(struct inventory *inventory, struct lot_serial *serial)
{
    heap_remove(&serial->lot->serials[serial->condition], &serial->in_lot);
    inventory->lots.shipped_count -= serial->lot->place->level == NULL;
}

struct lot_serial *lot_serial_put(struct inventory *inventory, struct lot *lot,
                                  enum stock_bucket condition, struct slice name)
{
    struct lot_serial *serial = lot_serial_find_any(inventory, lot->place->book, name);
    if (serial != NULL) {
        serial_detach(inventory, serial);
    } else {
        serial = memory_zalloc(sizeof *serial + name.size);
        serial->node.id = name_behind(serial + 1, name);
        serial->node.hash = state_hash(inventory, name);
        table_insert(&lot->place->book->serials, &serial->node);
        inventory->row_bytes += SERIAL_BYTES + name.size;
    }
    if (lot->serials == NULL) {
        lot->serials = memory_alloc(LOT_CONDITIONS_END * sizeof *lot->serials);
        for (unsigned i = 0; i < LOT_CONDITIONS_END; i++) {
            heap_init(&lot->serials[i], serial_less);
        }
        inventory->row_bytes += SERIAL_HEAPS_BYTES;
    }
    serial->lot = lot;
    serial->condition = condition;
    heap_push(&lot->serials[condition], &serial->in_lot);
    inventory->lots.shipped_count += lot->place->level == NULL;
    return serial;
}

static void serial_free(struct inventory *inventory, struct lot_serial *serial)
{
    serial_detach(inventory, serial);
    table_remove(&serial->lot->place->book->serials, &serial->node);
    inventory->row_bytes -= SERIAL_BYTES + serial->node.id.size;
    free(serial);
}

void lot_serial_remove(struct inventory *inventory, struct lot_serial *serial)
{
    lot_row_delete(inventory, serial->lot->place->book, ROW_SERIAL, serial->node.id);
    serial_free(inventory, serial);
}

/* --- Lots ------------------------------------------------------------------------------------ */

int lot_compare(const struct lot *lot, int64_t expire_ms, struct slice name)
{
    if (lot->expire_ms == expire_ms) {
        return slice_compare(lot->name, name);
    }
    return expire_ms == 0 || (lot->expire_ms != 0 && lot->expire_ms < expire_ms) ? -1 : 1;
}

struct lot *lot_find(const struct lot_place *place, struct slice name)
{
    for (size_t i = 0; place != NULL && i < place->count; i++) {
        if (slice_equal(place->lots[i]->name, name)) {
            return place->lots[i];
        }
    }
    return NULL;
}

const struct lot *lot_find_in_stock(const struct inventory *inventory,
                                    const struct lot_book *book, struct slice name)
{
    const struct lot *lot = NULL;
    for (uint32_t i = 0; lot == NULL && i < book->sku->level_count; i++) {
        lot = lot_find(
            lot_place_find(inventory, book, book->sku->levels[i]->location->node.id),
            name);
    }
    return lot;
}

static void lot_derive(struct inventory *inventory, struct lot *lot)
{
    const struct lot_book *book = lot->place->book;
    heap_remove(&inventory->lots.due, &lot->due);
    lot->blocked = lot_block_reason(inventory, book, lot->name).size > 0;
    lot->due_ms = lot->blocked || lot_too_old(book, lot->expire_ms, 1) ? 1
                  : lot->expire_ms != 0 ? lot->expire_ms - book->shelf_life_ms
                                        : 0;
}

struct lot *lot_add(struct inventory *inventory, struct lot_place *place,
                    struct slice name, int64_t expire_ms)
{
    struct lot *lot = memory_zalloc(sizeof *lot + name.size);
    void *lots = place->lots;
    lot->place = place;
    lot->name = name_behind(lot + 1, name);
    lot->expire_ms = expire_ms;
    if (place->level != NULL) {
        lot_derive(inventory, lot);
    }
    memory_reserve(&lots, &place->capacity, place->count + 1, sizeof(struct lot *));
    place->lots = lots;
    size_t at = place->count++;
    for (; at > 0 && lot_compare(place->lots[at - 1], expire_ms, name) > 0; at--) {
        place->lots[at] = place->lots[at - 1];
    }
    place->lots[at] = lot;
    inventory->row_bytes += LOT_BYTES + name.size;
    inventory->lots.shipped_count += place->level == NULL;
    return lot;
}

struct lot *lot_credit(struct inventory *inventory, struct lot_place *place,
                       const struct lot *like, int64_t units)
{
    struct lot *lot = lot_find(place, like->name);
    lot = lot != NULL ? lot : lot_add(inventory, place, like->name, like->expire_ms);
    lot->units[STOCK_BUCKET_ON_HAND] =
        level_clip((wide)lot->units[STOCK_BUCKET_ON_HAND] + units);
    return lot;
}

/* `erase`: from the store too. */
static void lot_free(struct inventory *inventory, struct lot *lot, bool erase)
{
    for (unsigned i = 0; lot->serials != NULL && i < LOT_CONDITIONS_END; i++) {
        for (struct heap_node *node; (node = heap_peek(&lot->serials[i])) != NULL;) {
            (erase ? lot_serial_remove : serial_free)(
                inventory, CONTAINER_OF(node, struct lot_serial, in_lot));
        }
        heap_close(&lot->serials[i]);
    }
    heap_remove(&inventory->lots.due, &lot->due);
    inventory->row_bytes -=
        LOT_BYTES + lot->name.size + (lot->serials != NULL ? SERIAL_HEAPS_BYTES : 0);
    inventory->lots.shipped_count -= lot->place->level == NULL;
    free(lot->serials);
    free(lot);
}

/* --- Places ---------------------------------------------------------------------------------- */

struct slice lot_order_id(struct inventory_hold_id id, struct slice location_id,
                          uint8_t out[LOT_ORDER_ID_BYTES])
{
    ASSERT(location_id.size <= INVENTORY_ID_BYTES_MAX);
    out[0] = 0;
    store_be64(out + 1, id.anchor);
    store_be64(out + 1 + sizeof id.anchor, id.unique);
    (void)name_behind(out + LOT_ORDER_PREFIX_BYTES, location_id);
    return slice_of(out, LOT_ORDER_PREFIX_BYTES + location_id.size);
}

struct lot_place *lot_place_find(const struct inventory *inventory,
                                 const struct lot_book *book, struct slice id)
{
    struct table_node *node = table_find(&book->places, state_hash(inventory, id), id);
    return node != NULL ? CONTAINER_OF(node, struct lot_place, node) : NULL;
}

struct lot_place *lot_place_get(struct inventory *inventory, struct lot_book *book,
                                struct slice id)
{
    struct lot_place *place = lot_place_find(inventory, book, id);
    if (place == NULL) {
        place = memory_zalloc(sizeof *place + id.size);
        place->node.id = name_behind(place + 1, id);
        place->node.hash = state_hash(inventory, id);
        place->book = book;
        place->level = state_level_find(book->sku, id);
        list_init(&place->dirty);
        table_insert(&book->places, &place->node);
        inventory->row_bytes += PLACE_BYTES + id.size;
    }
    return place;
}

static void place_free(struct inventory *inventory, struct lot_place *place, bool erase)
{
    for (size_t i = 0; i < place->count; i++) {
        lot_free(inventory, place->lots[i], erase);
    }
    if (erase) {
        lot_row_delete(inventory, place->book, ROW_LOTS, place->node.id);
    }
    heap_remove(&inventory->lots.shipped, &place->shipped);
    list_remove(&place->dirty);
    table_remove(&place->book->places, &place->node);
    inventory->row_bytes -= PLACE_BYTES + place->node.id.size;
    free(place->lots);
    free(place);
}

struct slice lot_tagged_id(uint8_t tag, const struct level_row *level,
                           uint8_t out[1 + INVENTORY_ID_BYTES_MAX])
{
    const struct slice location_id = level->location->node.id;
    out[0] = tag;
    memcpy(out + 1, location_id.data, location_id.size);
    return slice_of(out, 1 + location_id.size);
}

struct lot_place *lot_tagged_find(const struct inventory *inventory, uint8_t tag,
                                  const struct level_row *level)
{
    uint8_t bytes[1 + INVENTORY_ID_BYTES_MAX];
    struct lot_place *place = lot_place_find(inventory, lot_book(inventory, level->sku),
                                             lot_tagged_id(tag, level, bytes));
    return place != NULL && inventory->log_ms - LEVEL_HISTORY_KEEP_MS < place->ship_ms
               ? place
               : NULL;
}

struct lot_place *lot_tagged_get(struct inventory *inventory, uint8_t tag,
                                 const struct level_row *level)
{
    uint8_t bytes[1 + INVENTORY_ID_BYTES_MAX];
    struct lot_book *book = lot_book(inventory, level->sku);
    struct lot_place *place =
        lot_place_find(inventory, book, lot_tagged_id(tag, level, bytes));
    if (place != NULL && inventory->log_ms - GUESSED_JOIN_MS < place->ship_ms) {
        return place;
    }
    if (place != NULL) {
        place_free(inventory, place, true);
    }
    place = lot_place_get(inventory, book, lot_tagged_id(tag, level, bytes));
    place->ship_ms = inventory->log_ms;
    return place;
}

void lot_tagged_drop(struct inventory *inventory, uint8_t tag,
                     const struct level_row *level)
{
    struct lot_place *place = lot_tagged_find(inventory, tag, level);
    if (place != NULL) {
        place_free(inventory, place, true);
    }
}

struct lot_place *lot_level_place(const struct inventory *inventory,
                                  const struct level_row *level)
{
    return lot_place_find(inventory, lot_book(inventory, level->sku),
                          level->location->node.id);
}

void lot_place_schedule(struct inventory *inventory, struct lot_place *place)
{
    if (place->level == NULL && place->shipped.place == 0) {
        heap_push(&inventory->lots.shipped, &place->shipped);
    }
    for (size_t i = 0; place->level != NULL && i < place->count; i++) {
        struct lot *lot = place->lots[i];
        if (lot->due_ms == 0 || lot->units[STOCK_BUCKET_ON_HAND] == 0) {
            heap_remove(&inventory->lots.due, &lot->due);
        } else if (lot->due.place == 0) {
            heap_push(&inventory->lots.due, &lot->due);
        }
    }
}

void lot_place_changed(struct inventory *inventory, struct lot_place *place)
{
    static const int64_t none[LOT_CONDITIONS_END];
    size_t kept = 0;
    for (size_t i = 0; i < place->count; i++) {
        if (memcmp(place->lots[i]->units, none, sizeof none) != 0) {
            place->lots[kept++] = place->lots[i];
        } else {
            lot_free(inventory, place->lots[i], true);
        }
    }
    place->count = kept;
    if (kept == 0) {
        place_free(inventory, place, true);
        return;
    }
    lot_place_schedule(inventory, place);
    state_dirty(inventory, &inventory->lots.dirty, &place->dirty,
                kept * ROW_OVERHEAD_BYTES);
}

void lots_forget_old(struct inventory *inventory)
{
    struct lots *lots = &inventory->lots;
    for (int i = 0;
         i < FORGET_PER_ENTRY_MAX && lots->shipped_count > LOTS_SHIPPED_KEEP_MAX; i++) {
        place_free(inventory,
                   CONTAINER_OF(heap_peek(&lots->shipped), struct lot_place, shipped),
                   true);
    }
}

/* --- Books ----------------------------------------------------------------------------------- */

struct lot_book *lot_book(const struct inventory *inventory, const struct sku_row *sku)
{
    struct table_node *node = table_find_hash(&inventory->lots.books, sku->node.hash);
    ASSERT(node != NULL);
    return CONTAINER_OF(node, struct lot_book, node);
}

/* After a change of the rules for one lot or, without a name, for all. */
static void book_reschedule(struct inventory *inventory, const struct lot_book *book,
                            struct slice name)
{
    for (uint32_t i = 0; book->places.count > 0 && i < book->sku->level_count; i++) {
        struct lot_place *place = lot_level_place(inventory, book->sku->levels[i]);
        if (place == NULL) {
            continue;
        }
        for (size_t k = 0; k < place->count; k++) {
            if (name.size == 0 || lot_names_alike(place->lots[k]->name, name)) {
                lot_derive(inventory, place->lots[k]);
            }
        }
        lot_place_schedule(inventory, place);
    }
}

void lots_set_shelf_life(struct inventory *inventory, const struct sku_row *sku,
                         uint32_t days)
{
    struct lot_book *book = sku->lots != SKU_LOTS_NONE ? lot_book(inventory, sku) : NULL;
    if (book != NULL && book->shelf_life_ms != (int64_t)days * SHELF_LIFE_DAY_MS) {
        book->shelf_life_ms = (int64_t)days * SHELF_LIFE_DAY_MS;
        book_reschedule(inventory, book, slice_of(NULL, 0));
    }
}

static uint8_t upper_case(uint8_t byte)
{
    return byte >= 'a' && byte <= 'z' ? (uint8_t)(byte - 'a' + 'A') : byte;
}

bool lot_names_alike(struct slice a, struct slice b)
{
    bool alike = a.size == b.size;
    for (size_t i = 0; alike && i < a.size; i++) {
        alike = upper_case(a.data[i]) == upper_case(b.data[i]);
    }
    return alike;
}

uint64_t lot_block_hash(const struct inventory *inventory, struct slice name)
{
    uint8_t folded[INVENTORY_ID_BYTES_MAX];
    const size_t size = name.size < sizeof folded ? name.size : sizeof folded;
    for (size_t i = 0; i < size; i++) {
        folded[i] = upper_case(name.data[i]);
    }
    return state_hash(inventory, slice_of(folded, size));
}

struct lot_block *lot_block_find(const struct inventory *inventory,
                                 const struct lot_book *book, struct slice name)
{
    struct table_node *node =
        book->blocks.count > 0
            ? table_find_hash(&book->blocks, lot_block_hash(inventory, name))
            : NULL;
    return node != NULL && lot_names_alike(node->id, name)
               ? CONTAINER_OF(node, struct lot_block, node)
               : NULL;
}

struct slice lot_block_reason(const struct inventory *inventory,
                              const struct lot_book *book, struct slice name)
{
    const struct lot_block *block = lot_block_find(inventory, book, name);
    return block != NULL ? block->reason : slice_of(NULL, 0);
}

static void book_free_block(struct inventory *inventory, struct lot_book *book,
                            struct table_node *node)
{
    struct lot_block *block = CONTAINER_OF(node, struct lot_block, node);
    table_remove(&book->blocks, node);
    inventory->row_bytes -= BLOCK_BYTES + node->id.size + block->reason.size;
    free(block);
}

void lot_block_put(struct inventory *inventory, struct lot_book *book, struct slice name,
                   struct slice reason)
{
    struct lot_block *old = lot_block_find(inventory, book, name);
    if (old != NULL) {
        book_free_block(inventory, book, &old->node);
    }
    if (reason.size > 0) {
        struct lot_block *block = memory_zalloc(sizeof *block + name.size + reason.size);
        block->node.id = name_behind(block + 1, name);
        block->node.hash = lot_block_hash(inventory, name);
        block->reason = name_behind((uint8_t *)(block + 1) + name.size, reason);
        table_insert(&book->blocks, &block->node);
        inventory->row_bytes += BLOCK_BYTES + name.size + reason.size;
    }
    book_reschedule(inventory, book, name);
}

/* What is in stock goes into the unnamed lot. */
static void book_open(struct inventory *inventory, struct sku_row *sku)
{
    struct lot_book *book = memory_zalloc(sizeof *book);
    book->node.hash = sku->node.hash;
    book->sku = sku;
    table_init(&book->places, 0, 0);
    table_init(&book->serials, 0, 0);
    table_init(&book->pins, 0, 0);
    table_init(&book->blocks, 0, 0);
    table_insert(&inventory->lots.books, &book->node);
    inventory->row_bytes += BOOK_BYTES;
    for (uint32_t i = 0; i < sku->level_count; i++) {
        struct lot_place *place =
            lot_place_get(inventory, book, sku->levels[i]->location->node.id);
        lot_conditions(sku->levels[i]->buckets,
                       lot_add(inventory, place, slice_of(NULL, 0), 0)->units);
        lot_place_changed(inventory, place);
    }
}

static void book_free(struct inventory *inventory, struct lot_book *book, bool erase)
{
    struct table_node *node, *next;
    for (node = table_next(&book->places, NULL); node != NULL; node = next) {
        next = table_next(&book->places, node);
        place_free(inventory, CONTAINER_OF(node, struct lot_place, node), erase);
    }
    for (node = table_next(&book->pins, NULL); node != NULL; node = next) {
        next = table_next(&book->pins, node);
        free(CONTAINER_OF(node, struct lot_pin, node));
    }
    for (node = table_next(&book->blocks, NULL); node != NULL; node = next) {
        next = table_next(&book->blocks, node);
        book_free_block(inventory, book, node);
    }
    table_close(&book->blocks);
    table_close(&book->places);
    table_close(&book->serials);
    table_close(&book->pins);
    table_remove(&inventory->lots.books, &book->node);
    inventory->row_bytes -= BOOK_BYTES;
    free(book);
}

static bool book_has_names_in_stock(const struct inventory *inventory,
                                    const struct lot_book *book)
{
    for (uint32_t i = 0; i < book->sku->level_count; i++) {
        const struct lot_place *place =
            lot_place_find(inventory, book, book->sku->levels[i]->location->node.id);
        for (size_t k = 0; place != NULL && k < place->count; k++) {
            const struct lot *lot = place->lots[k];
            for (enum stock_bucket c = 1; c <= STOCK_BUCKET_INCOMING; c++) {
                if (lot->name.size > 0 || lot_anonymous(lot, c) < lot->units[c]) {
                    return true;
                }
            }
        }
    }
    return false;
}

bool lots_may_configure(const struct inventory *inventory, const struct sku_row *sku,
                        enum sku_lots mode, struct inventory_outcome *out)
{
    if (mode < sku->lots &&
        book_has_names_in_stock(inventory, lot_book(inventory, sku))) {
        outcome_refuse(out, STATUS_SKU_IN_USE, INVENTORY_FIELD_LOT_TRACKING);
        return false;
    }
    if (mode < sku->lots && lots_have_blocks(inventory, sku)) {
        return lot_refuse(out, STATUS_SKU_IN_USE, INVENTORY_FIELD_LOT_BLOCK);
    }
    /* A prepared step was checked and pinned by the present rules. */
    if (mode != sku->lots && sku->step_pins > 0) {
        outcome_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_LOT_TRACKING);
        return false;
    }
    return true;
}

void lots_configure(struct inventory *inventory, struct sku_row *sku, enum sku_lots mode)
{
    if (mode < sku->lots) {
        book_free(inventory, lot_book(inventory, sku), true);
        sku->lots = SKU_LOTS_NONE;
    }
    if (sku->lots == SKU_LOTS_NONE && mode != SKU_LOTS_NONE) {
        book_open(inventory, sku);
    }
    sku->lots = (uint8_t)mode;
}

void lots_init(struct inventory *inventory)
{
    const struct key_range range = inventory->options.range;
    table_init(&inventory->lots.books, range.start, range.end - range.start);
    heap_init(&inventory->lots.due, due_less);
    heap_init(&inventory->lots.shipped, shipped_less);
    list_init(&inventory->lots.dirty);
}

void lots_close(struct inventory *inventory)
{
    struct lots *lots = &inventory->lots;
    for (struct table_node *node = table_next(&lots->books, NULL), *next; node != NULL;
         node = next) {
        next = table_next(&lots->books, node);
        book_free(inventory, CONTAINER_OF(node, struct lot_book, node), false);
    }
    table_close(&lots->books);
    heap_close(&lots->due);
    heap_close(&lots->shipped);
}

int64_t lots_expiry_of(const struct inventory *inventory, struct slice sku_id,
                       struct slice name)
{
    const struct sku_row *sku = name.size > 0 ? state_sku_find(inventory, sku_id) : NULL;
    const struct lot *lot =
        sku != NULL && sku->lots != SKU_LOTS_NONE
            ? lot_find_in_stock(inventory, lot_book(inventory, sku), name)
            : NULL;
    return lot != NULL ? lot->expire_ms : 0;
}
