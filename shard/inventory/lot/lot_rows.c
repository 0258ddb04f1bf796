/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored forms, all under the SKU's hash:
 *
 *     ROW_LOTS    id of the place:  version, zigzag ship_ms,
 *                                   (bytes name, varint expire_ms, varint units of each condition)...
 *     ROW_SERIAL  serial number:    version, condition, bytes id of the place, bytes name of the lot
 *     ROW_LOT_BLOCK  name of the lot:  version, bytes reason
 */
#include "shard/inventory/lot/lot_private.h"
#include "shard/inventory/state/row_parts.h"

static struct slice row_key(struct inventory *inventory, const struct lot_book *book,
                            enum row_kind kind, struct slice id)
{
    struct buffer *key = &inventory->scratch.key;
    buffer_clear(key);
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_SKU,
                                              .kind = (uint8_t)kind,
                                              .hash = book->node.hash,
                                              .id = id});
    return buffer_slice(key);
}

/* Reading adds the lots to the place, and only that needs the inventory. */
WIRE_INLINE void lot_place_wire(struct wire *wire, struct lot_place *place,
                                struct inventory *inventory)
{
    row_head_wire(wire, &place->ship_ms);
    for (size_t i = 0; wire_has_tail(wire, i < place->count); i++) {
        struct lot *lot = wire_writes(wire) ? place->lots[i] : &(struct lot){0};
        wire_slice(wire, &lot->name);
        wire_quantity(wire, &lot->expire_ms);
        WIRE_SET(wire, lot, lot_add(inventory, place, lot->name, lot->expire_ms));
        WIRE_EACH(wire, lot->units + 1, LOT_CONDITIONS_END - 1, wire_quantity);
    }
}

static void place_encode(struct buffer *out, const struct lot_place *place)
{
    lot_place_wire(WIRE_WRITER(out), WIRE_MUTABLE(place), NULL);
}

WIRE_INLINE void serial_wire(struct wire *wire, enum stock_bucket *condition,
                             struct slice *place_id, struct slice *lot_name)
{
    row_version_wire(wire);
    WIRE_BYTE(wire, *condition);
    wire_slice(wire, place_id);
    wire_slice(wire, lot_name);
}

static void serial_encode(struct buffer *out, const struct lot_serial *serial)
{
    serial_wire(WIRE_WRITER(out), WIRE_MUTABLE(&serial->condition),
                &serial->lot->place->node.id, &serial->lot->name);
}

void lot_serial_store(struct inventory *inventory, const struct lot_serial *serial)
{
    struct buffer *value = &inventory->scratch.value;
    serial_encode(value, serial);
    store_batch_put(
        &inventory->staged,
        row_key(inventory, serial->lot->place->book, ROW_SERIAL, serial->node.id),
        buffer_slice(value));
    buffer_clear(value);
}

WIRE_INLINE void block_wire(struct wire *wire, struct slice *reason)
{
    row_version_wire(wire);
    wire_nonempty(wire, reason);
}

void lot_block_store(struct inventory *inventory, const struct lot_book *book,
                     struct slice name, struct slice reason)
{
    struct buffer *value = &inventory->scratch.value;
    if (reason.size == 0) {
        lot_row_delete(inventory, book, ROW_LOT_BLOCK, name);
        return;
    }
    block_wire(WIRE_WRITER(value), &reason);
    store_batch_put(&inventory->staged, row_key(inventory, book, ROW_LOT_BLOCK, name),
                    buffer_slice(value));
    buffer_clear(value);
}

void lot_row_delete(struct inventory *inventory, const struct lot_book *book,
                    enum row_kind kind, struct slice id)
{
    store_batch_delete(&inventory->staged, row_key(inventory, book, kind, id));
}

void lots_collect(struct inventory *inventory, struct store_batch *batch)
{
    struct buffer *value = &inventory->scratch.value;
    for (struct list *node; (node = list_pop(&inventory->lots.dirty)) != NULL;) {
        const struct lot_place *place = LIST_ENTRY(node, struct lot_place, dirty);
        place_encode(value, place);
        store_batch_put(batch, row_key(inventory, place->book, ROW_LOTS, place->node.id),
                        buffer_slice(value));
        buffer_clear(value);
    }
}

static enum status place_load(struct inventory *inventory, struct lot_book *book,
                              struct slice id, struct slice value)
{
    struct wire *wire = WIRE_READER(value, NULL);
    struct lot_place *place = lot_place_get(inventory, book, id);
    int64_t expected[LOT_CONDITIONS_END];
    lot_place_wire(wire, place, inventory);
    TRY(wire_finish(wire));
    lot_place_schedule(inventory, place);
    if (place->level == NULL) {
        bool of_order = id.size >= LOT_ORDER_PREFIX_BYTES && id.data[0] == 0;
        bool tagged = id.data[0] >= LOT_GUESSED_TAG && id.data[0] < LOT_TAGS_END;
        return of_order || tagged ? STATUS_OK : STATUS_CHECKSUM;
    }
    lot_conditions(place->level->buckets, expected);
    for (unsigned c = 1; c < LOT_CONDITIONS_END; c++) {
        wide sum = 0;
        for (size_t i = 0; i < place->count; i++) {
            sum += place->lots[i]->units[c];
        }
        if (sum != expected[c]) {
            return STATUS_CHECKSUM;
        }
    }
    return STATUS_OK;
}

static enum status serial_load(struct inventory *inventory, const struct lot_book *book,
                               struct slice name, struct slice value)
{
    struct wire *wire = WIRE_READER(value, NULL);
    enum stock_bucket condition;
    struct slice place_id, lot_name;
    serial_wire(wire, &condition, &place_id, &lot_name);
    TRY(wire_finish(wire));
    struct lot *lot = lot_find(lot_place_find(inventory, book, place_id), lot_name);
    if (condition > STOCK_BUCKET_INCOMING || lot_anonymous(lot, condition) == 0) {
        return STATUS_CHECKSUM;
    }
    (void)lot_serial_put(inventory, lot, condition, name);
    return STATUS_OK;
}

enum status lots_load(struct inventory *inventory, struct sku_row *sku,
                      const struct key_state *key, struct slice value)
{
    if (sku == NULL || sku->node.hash != key->hash || sku->lots == SKU_LOTS_NONE ||
        key->id.size == 0 || value.size == 0) {
        return STATUS_CHECKSUM;
    }
    struct lot_book *book = lot_book(inventory, sku);
    if (key->kind == ROW_LOT_BLOCK) {
        struct wire *wire = WIRE_READER(value, NULL);
        struct slice reason = {0};
        block_wire(wire, &reason);
        TRY(wire_finish(wire));
        lot_block_put(inventory, book, key->id, reason);
        return STATUS_OK;
    }
    return key->kind == ROW_LOTS ? place_load(inventory, book, key->id, value)
                                 : serial_load(inventory, book, key->id, value);
}

static uint64_t digest_take(struct buffer *row, uint64_t seed, struct slice id)
{
    encode_bytes(row, id);
    uint64_t hash = hash64(buffer_slice(row), seed);
    buffer_clear(row);
    return hash;
}

uint64_t lots_digest(const struct inventory *inventory, struct digest_part part)
{
    const struct table *books = &inventory->lots.books;
    struct buffer row = {0};
    uint64_t sum = 0;
    for (const struct table_node *at = table_part_next(part, books, NULL); at != NULL;
         at = table_part_next(part, books, at)) {
        const struct lot_book *book = CONTAINER_OF(at, const struct lot_book, node);
        for (const struct table_node *node = NULL;
             (node = table_next(&book->places, node)) != NULL;) {
            place_encode(&row, CONTAINER_OF(node, const struct lot_place, node));
            sum += digest_take(&row, at->hash ^ ROW_LOTS, node->id);
        }
        for (const struct table_node *node = NULL;
             (node = table_next(&book->serials, node)) != NULL;) {
            serial_encode(&row, CONTAINER_OF(node, const struct lot_serial, node));
            sum += digest_take(&row, at->hash ^ ROW_SERIAL, node->id);
        }
        for (const struct table_node *node = NULL;
             (node = table_next(&book->blocks, node)) != NULL;) {
            buffer_append_slice(&row,
                                CONTAINER_OF(node, const struct lot_block, node)->reason);
            sum += digest_take(&row, at->hash ^ ROW_LOT_BLOCK, node->id);
        }
    }
    buffer_close(&row);
    return sum;
}

void lots_stage_all(struct inventory *inventory)
{
    for (struct table_node *at = NULL;
         (at = table_next(&inventory->lots.books, at)) != NULL;) {
        const struct lot_book *book = CONTAINER_OF(at, struct lot_book, node);
        for (struct table_node *node = NULL;
             (node = table_next(&book->places, node)) != NULL;) {
            (void)row_key(inventory, book, ROW_LOTS, node->id);
            place_encode(&inventory->scratch.value,
                         CONTAINER_OF(node, struct lot_place, node));
            flush_stage_scratch(inventory);
        }
        for (struct table_node *node = NULL;
             (node = table_next(&book->serials, node)) != NULL;) {
            lot_serial_store(inventory, CONTAINER_OF(node, struct lot_serial, node));
        }
        for (struct table_node *node = NULL;
             (node = table_next(&book->blocks, node)) != NULL;) {
            lot_block_store(inventory, book, node->id,
                            CONTAINER_OF(node, struct lot_block, node)->reason);
        }
    }
}
