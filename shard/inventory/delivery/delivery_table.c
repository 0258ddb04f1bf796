/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Deliveries in memory and in the store. A row lies under its SKU's hash:
 *
 *     id:    sku_id NUL location_id NUL reference
 *     value: version, varint quantity, varint received, varint expected_ms,
 *            [a transfer: u8 1, [bytes packing list]]
 */
#include <stdlib.h>

#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"

enum {
    /* With its slot in the SKU's array, which may be half empty. */
    DELIVERY_ROW_BYTES = sizeof(struct delivery_row) + 2 * sizeof(void *),
    DELIVERY_SKU_BYTES = sizeof(struct delivery_sku) + 8 * sizeof(void *),
};

void deliveries_init(struct inventory *inventory)
{
    const struct key_range range = inventory->options.range;
    table_init(&inventory->deliveries.skus, range.start, range.end - range.start);
    table_init(&inventory->deliveries.references, 0, 0);
}

void deliveries_close(struct inventory *inventory)
{
    struct table *skus = &inventory->deliveries.skus;
    struct table *references = &inventory->deliveries.references;
    for (struct table_node *node = table_next(skus, NULL); node != NULL;) {
        struct delivery_sku *sku = CONTAINER_OF(node, struct delivery_sku, node);
        node = table_next(skus, node);
        for (size_t i = 0; i < sku->count; i++) {
            free(sku->rows[i]);
        }
        free((void *)sku->rows);
        free(sku);
    }
    for (struct table_node *node = table_next(references, NULL); node != NULL;) {
        struct delivery_reference *reference =
            CONTAINER_OF(node, struct delivery_reference, node);
        node = table_next(references, node);
        free(reference);
    }
    table_close(skus);
    table_close(references);
}

/* --- Finding ------------------------------------------------------------------------------- */

static struct delivery_sku *delivery_sku_find(const struct inventory *inventory,
                                              const struct sku_row *sku)
{
    struct table_node *node =
        table_find(&inventory->deliveries.skus, sku->node.hash, sku->node.id);
    return node != NULL ? CONTAINER_OF(node, struct delivery_sku, node) : NULL;
}

struct delivery_reference *delivery_reference_find(const struct inventory *inventory,
                                                   struct slice reference)
{
    struct table_node *node = table_find(&inventory->deliveries.references,
                                         state_hash(inventory, reference), reference);
    return node != NULL ? CONTAINER_OF(node, struct delivery_reference, node) : NULL;
}

size_t delivery_place(const struct delivery_sku *sku, struct slice location_id,
                      int64_t expected_ms, struct slice reference)
{
    size_t low = 0, high = sku->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct delivery_row *row = sku->rows[middle];
        int order = slice_compare(row->level->location->node.id, location_id);
        if (order == 0) {
            order = row->view.expected_ms != expected_ms
                        ? (row->view.expected_ms < expected_ms ? -1 : 1)
                        : slice_compare(row->reference->node.id, reference);
        }
        if (order < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct delivery_span delivery_span(const struct inventory *inventory,
                                   const struct level_row *level)
{
    const struct delivery_sku *sku =
        level != NULL && level->buckets[STOCK_BUCKET_INCOMING] > 0
            ? delivery_sku_find(inventory, level->sku)
            : NULL;
    if (sku == NULL) {
        return (struct delivery_span){NULL, 0};
    }
    size_t first = delivery_place(sku, level->location->node.id, 0, slice_of(NULL, 0));
    size_t end = first;
    while (end < sku->count && sku->rows[end]->level == level) {
        end++;
    }
    return (struct delivery_span){sku->rows + first, end - first};
}

struct delivery_row *delivery_find(const struct inventory *inventory,
                                   const struct level_row *level, struct slice reference)
{
    const struct delivery_span span = delivery_span(inventory, level);
    for (size_t i = 0; i < span.count; i++) {
        if (slice_equal(span.rows[i]->reference->node.id, reference)) {
            return span.rows[i];
        }
    }
    return NULL;
}

wide delivery_units(const struct inventory *inventory, const struct level_row *level,
                    int64_t from_ms)
{
    const struct delivery_span span = delivery_span(inventory, level);
    wide units = 0;
    for (size_t i = 0; i < span.count; i++) {
        units +=
            span.rows[i]->view.expected_ms >= from_ms ? delivery_open(span.rows[i]) : 0;
    }
    return units;
}

/* --- Adding and removing ------------------------------------------------------------------- */

static struct delivery_reference *delivery_reference_get(struct inventory *inventory,
                                                         struct slice text)
{
    struct delivery_reference *reference = delivery_reference_find(inventory, text);
    if (reference == NULL) {
        reference = memory_zalloc(sizeof *reference + text.size);
        memcpy(reference + 1, text.data, text.size);
        reference->node.id = slice_of(reference + 1, text.size);
        reference->node.hash = state_hash(inventory, text);
        list_init(&reference->rows);
        table_insert(&inventory->deliveries.references, &reference->node);
        inventory->row_bytes += sizeof *reference + text.size;
    }
    return reference;
}

static void delivery_add(struct inventory *inventory, struct level_row *level,
                         struct slice reference, struct inventory_delivery view,
                         struct delivery_origin origin)
{
    struct delivery_sku *sku = delivery_sku_find(inventory, level->sku);
    struct delivery_row *row = memory_alloc(sizeof *row + origin.lot.size);
    if (sku == NULL) {
        sku = memory_zalloc(sizeof *sku);
        sku->node.id = level->sku->node.id;
        sku->node.hash = level->sku->node.hash;
        table_insert(&inventory->deliveries.skus, &sku->node);
        inventory->row_bytes += DELIVERY_SKU_BYTES;
    }
    *row = (struct delivery_row){
        .level = level,
        .reference = delivery_reference_get(inventory, reference),
        .view = view,
        .origin = {origin.transfer, slice_of(row + 1, origin.lot.size)}};
    if (origin.lot.size > 0) {
        memcpy(row + 1, origin.lot.data, origin.lot.size);
    }
    list_init(&row->of_reference);
    list_append(&row->reference->rows, &row->of_reference);
    row->reference->count++;
    size_t at =
        delivery_place(sku, level->location->node.id, view.expected_ms, reference);
    memory_reserve((void **)&sku->rows, &sku->capacity, sku->count + 1, sizeof(void *));
    memmove((void *)(sku->rows + at + 1), (const void *)(sku->rows + at),
            (sku->count++ - at) * sizeof(void *));
    sku->rows[at] = row;
    inventory->row_bytes += DELIVERY_ROW_BYTES + origin.lot.size;
}

static void delivery_remove(struct inventory *inventory, struct delivery_row *row)
{
    struct delivery_sku *sku = delivery_sku_find(inventory, row->level->sku);
    struct delivery_reference *reference = row->reference;
    ASSERT(sku != NULL);
    size_t at = delivery_place(sku, row->level->location->node.id, row->view.expected_ms,
                               reference->node.id);
    while (sku->rows[at] != row) { /* its replacement may have the same place */
        at++;
    }
    memmove((void *)(sku->rows + at), (const void *)(sku->rows + at + 1),
            (--sku->count - at) * sizeof(void *));
    list_remove(&row->of_reference);
    inventory->row_bytes -= DELIVERY_ROW_BYTES + row->origin.lot.size;
    free(row);
    if (--reference->count == 0) {
        table_remove(&inventory->deliveries.references, &reference->node);
        inventory->row_bytes -= sizeof *reference + reference->node.id.size;
        free(reference);
    }
    if (sku->count == 0) {
        table_remove(&inventory->deliveries.skus, &sku->node);
        inventory->row_bytes -= DELIVERY_SKU_BYTES;
        free((void *)sku->rows);
        free(sku);
    }
}

/* --- The store ----------------------------------------------------------------------------- */

static void delivery_key(struct buffer *key, const struct level_row *level,
                         struct slice reference)
{
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_SKU,
                                              .kind = ROW_DELIVERY,
                                              .hash = level->sku->node.hash});
    buffer_append_slice(key, level->sku->node.id);
    encode_u8(key, 0);
    buffer_append_slice(key, level->location->node.id);
    encode_u8(key, 0);
    buffer_append_slice(key, reference);
}

WIRE_INLINE void delivery_wire(struct wire *wire, struct inventory_delivery *view,
                               struct delivery_origin *origin)
{
    wire_version(wire, ROW_VERSION, 0, ROW_VERSION);
    wire_quantity(wire, &view->quantity);
    wire_quantity(wire, &view->received);
    wire_quantity(wire, &view->expected_ms);
    wire_require(wire, view->quantity > view->received && view->expected_ms > 0);
    if (wire_has_tail(wire, origin->transfer)) {
        WIRE_BYTE(wire, origin->transfer);
    }
    if (wire_has_tail(wire, origin->lot.size > 0)) {
        wire_slice(wire, &origin->lot);
    }
}

static void delivery_encode(struct buffer *out, const struct inventory_delivery *view,
                            struct delivery_origin origin)
{
    delivery_wire(WIRE_WRITER(out), WIRE_MUTABLE(view), &origin);
}

void delivery_store(struct inventory *inventory, struct level_row *level,
                    struct slice reference, struct inventory_delivery view,
                    struct delivery_origin origin)
{
    struct delivery_row *before = delivery_find(inventory, level, reference);
    struct buffer key = {0}, value = {0};
    delivery_key(&key, level, reference);
    if (view.received < view.quantity) {
        delivery_encode(&value, &view, origin);
        store_batch_put(&inventory->staged, buffer_slice(&key), buffer_slice(&value));
        delivery_add(inventory, level, reference, view, origin);
    } else {
        store_batch_delete(&inventory->staged, buffer_slice(&key));
    }
    if (before != NULL) {
        delivery_remove(inventory, before);
    }
    buffer_close(&key);
    buffer_close(&value);
}

enum status delivery_load(struct inventory *inventory, const struct key_state *key,
                          struct slice value)
{
    struct slice reference = key->id;
    const struct sku_row *sku =
        state_sku_find(inventory, inventory_serial_next(&reference));
    struct level_row *level =
        sku != NULL ? state_level_find(sku, inventory_serial_next(&reference)) : NULL;
    struct inventory_delivery view = {0};
    struct delivery_origin origin = {0};
    struct wire *wire = WIRE_READER(value, NULL);
    delivery_wire(wire, &view, &origin);
    TRY(wire_finish(wire));
    if (level == NULL || key->hash != sku->node.hash || reference.size == 0 ||
        delivery_units(inventory, level, 0) + view.quantity - view.received >
            level->buckets[STOCK_BUCKET_INCOMING]) {
        return STATUS_CHECKSUM;
    }
    delivery_add(inventory, level, reference, view, origin);
    return STATUS_OK;
}

uint64_t deliveries_digest(const struct inventory *inventory, struct digest_part part)
{
    const struct table *skus = &inventory->deliveries.skus;
    struct buffer bytes = {0};
    uint64_t sum = 0;
    for (const struct table_node *node = table_part_next(part, skus, NULL); node != NULL;
         node = table_part_next(part, skus, node)) {
        const struct delivery_sku *sku =
            CONTAINER_OF(node, const struct delivery_sku, node);
        for (size_t i = 0; i < sku->count; i++) {
            buffer_clear(&bytes);
            delivery_encode(&bytes, &sku->rows[i]->view, sku->rows[i]->origin);
            delivery_key(&bytes, sku->rows[i]->level, sku->rows[i]->reference->node.id);
            sum += hash64(buffer_slice(&bytes), ROW_DELIVERY);
        }
    }
    buffer_close(&bytes);
    return sum;
}

void deliveries_stage_all(struct inventory *inventory)
{
    struct flush_scratch *scratch = &inventory->scratch;
    for (struct table_node *node = NULL;
         (node = table_next(&inventory->deliveries.skus, node)) != NULL;) {
        const struct delivery_sku *sku = CONTAINER_OF(node, struct delivery_sku, node);
        for (size_t i = 0; i < sku->count; i++) {
            const struct delivery_row *row = sku->rows[i];
            buffer_clear(&scratch->key);
            delivery_key(&scratch->key, row->level, row->reference->node.id);
            delivery_encode(&scratch->value, &row->view, row->origin);
            flush_stage_scratch(inventory);
        }
    }
}
