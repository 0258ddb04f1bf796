/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sales of a shard in memory, in the store and on their way to customer shards.
 *
 *     row: version, u8 bucket, zigzag named_ms, bytes buyer, bytes lines, sku...
 *     sku: le64 sku_hash, varint bought, cancelled, returned, price; from version 2, varint refund
 *
 * Version 3 (feature level 4) adds next_version after the lines, and exchanged, total and cost to a SKU.
 */
#include <stdlib.h>

#include "shard/base/sale_wire.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    SALE_RESEND_US = 200 * 1000,
    SALE_RESEND_SHIFT_MAX = 4, /* the pause is doubled so often */
    SALE_SENDS_AWAITED = 2,    /* so a request waits 600 ms at most */
    SALE_ALLOCATION_BYTES = 80,
    SALE_VERSION_REFUNDS = 2,
    SALE_VERSION_VALUES = 3,
};

static bool sale_sooner(const struct heap_node *a, const struct heap_node *b)
{
    return CONTAINER_OF(a, const struct sale_row, outbox)->send_us <
           CONTAINER_OF(b, const struct sale_row, outbox)->send_us;
}

void sales_init(struct sales *sales)
{
    map_init(&sales->rows);
    list_init(&sales->changed);
    for (size_t i = 0; i < SALE_CHECKOUT_LISTS; i++) {
        list_init(&sales->checkouts[i]);
    }
    heap_init(&sales->outbox, sale_sooner);
}

static bool sale_equal(const struct map_node *node, const void *id)
{
    return order_id_equal(CONTAINER_OF(node, const struct sale_row, node)->id,
                          *(const struct inventory_hold_id *)id);
}

struct sale_row *sale_find(const struct inventory *inventory, struct inventory_hold_id id)
{
    struct map_node *node =
        map_find(&inventory->sales.rows, hash_mix(id.unique), sale_equal, &id);
    return node != NULL ? CONTAINER_OF(node, struct sale_row, node) : NULL;
}

static struct sale_row *sale_add(struct inventory *inventory, struct inventory_hold_id id)
{
    struct sale_row *sale = memory_zalloc(sizeof *sale);
    sale->id = id;
    list_init(&sale->changed);
    list_init(&sale->checkout);
    map_insert(&inventory->sales.rows, &sale->node, hash_mix(id.unique));
    return sale;
}

struct sale_row *sale_get(struct inventory *inventory, struct hold_row *hold)
{
    struct sale_row *sale = sale_find(inventory, hold->id);
    hold->sale = sale != NULL ? sale : sale_add(inventory, hold->id);
    hold->sale->hold = hold;
    return hold->sale;
}

struct sale_sku *sale_sku_get(struct sale_row *sale, uint64_t sku_hash)
{
    for (uint32_t i = 0; i < sale->sku_count; i++) {
        if (sale->skus[i].sku_hash == sku_hash) {
            return &sale->skus[i];
        }
    }
    if (sale->sku_count == sale->sku_capacity) {
        sale->sku_capacity = 2 * sale->sku_capacity + 1;
        sale->skus = memory_realloc(sale->skus, sale->sku_capacity * sizeof *sale->skus);
    }
    sale->skus[sale->sku_count] = (struct sale_sku){.sku_hash = sku_hash};
    return &sale->skus[sale->sku_count++];
}

/* The hold's share of the memory includes its sale. */
static void sale_count_bytes(struct inventory *inventory, struct sale_row *sale,
                             size_t bytes)
{
    inventory->row_bytes += bytes - sale->bytes;
    inventory->retention.hold_bytes += bytes - sale->bytes;
    sale->bytes = bytes;
}

static size_t sale_size(const struct sale_row *sale)
{
    return sizeof *sale + SALE_ALLOCATION_BYTES + sale->buyer.size + sale->lines.size +
           sale->sku_count * sizeof *sale->skus;
}

static void sale_free(struct inventory *inventory, struct sale_row *sale)
{
    if (sale->hold != NULL) {
        sale->hold->sale = NULL;
    }
    sale_count_bytes(inventory, sale, 0);
    list_remove(&sale->checkout);
    map_remove(&inventory->sales.rows, &sale->node);
    heap_remove(&inventory->sales.outbox, &sale->outbox);
    buffer_close(&sale->buyer);
    buffer_close(&sale->lines);
    free(sale->skus);
    free(sale);
}

void sales_close(struct inventory *inventory)
{
    struct sales *sales = &inventory->sales;
    for (struct map_node *node = map_next(&sales->rows, NULL); node != NULL;) {
        struct sale_row *sale = CONTAINER_OF(node, struct sale_row, node);
        node = map_next(&sales->rows, node);
        sale_free(inventory, sale);
    }
    map_close(&sales->rows);
    heap_close(&sales->outbox);
}

/* --- The store ----------------------------------------------------------------------------- */

static void sale_key(struct buffer *key, struct inventory_hold_id id)
{
    buffer_clear(key);
    key_append_state(
        key,
        &(struct key_state){.table = KEY_TABLE_SKU, .kind = ROW_SALE, .hash = id.anchor});
    encode_be64(key, id.unique);
}

WIRE_INLINE void sale_buffer_wire(struct wire *wire, struct buffer *buffer)
{
    const struct slice bytes = wire_bytes(wire, buffer_slice(buffer));
    if (!wire_writes(wire)) {
        buffer_append_slice(buffer, bytes);
    }
}

static unsigned sale_row_version(const struct sale_row *sale)
{
    bool refunds = false, values = sale->next_version != 0;
    for (uint32_t i = 0; i < sale->sku_count; i++) {
        const struct sale_sku *sku = &sale->skus[i];
        refunds = refunds || sku->refund != 0;
        values = values || sku->exchanged != 0 || sku->total.currency[0] != '\0' ||
                 sku->cost.currency[0] != '\0';
    }
    return values ? SALE_VERSION_VALUES : refunds ? SALE_VERSION_REFUNDS : ROW_VERSION;
}

WIRE_INLINE void sale_wire(struct wire *wire, struct sale_row *sale)
{
    const unsigned version =
        wire_version(wire, sale_row_version(sale), 0, SALE_VERSION_VALUES);
    wire_u8(wire, &sale->bucket);
    wire_i64(wire, &sale->named_ms);
    sale_buffer_wire(wire, &sale->buyer);
    sale_buffer_wire(wire, &sale->lines);
    if (version == SALE_VERSION_VALUES) {
        wire_u64(wire, &sale->next_version);
    }
    wire_require(wire, sale->bucket < SALE_BUCKETS &&
                           sale_lines_valid(buffer_slice(&sale->lines)));
    for (uint32_t i = 0; wire_has_tail(wire, i < sale->sku_count); i++) {
        struct sale_sku *sku = wire_writes(wire) ? &sale->skus[i] : &(struct sale_sku){0};
        wire_fixed(wire, &sku->sku_hash);
        WIRE_SET(wire, sku, sale_sku_get(sale, sku->sku_hash));
        WIRE_EACH(wire, sku->units, SALE_ACTIONS, wire_clipped);
        sale_price_wire(wire, &sku->list);
        if (version >= SALE_VERSION_REFUNDS) {
            wire_clipped(wire, &sku->refund);
        }
        if (version == SALE_VERSION_VALUES) {
            wire_clipped(wire, &sku->exchanged);
            sale_price_wire(wire, &sku->total);
            sale_price_wire(wire, &sku->cost);
        }
    }
}

static void sale_encode(struct buffer *out, const struct sale_row *sale)
{
    sale_wire(WIRE_WRITER(out), WIRE_MUTABLE(sale));
}

static enum status sale_decode(struct slice value, struct sale_row *sale)
{
    struct wire *wire = WIRE_READER(value, NULL);
    sale_wire(wire, sale);
    return wire_finish(wire);
}

void sale_put(struct inventory *inventory, struct sale_row *sale)
{
    struct flush_scratch *scratch = &inventory->scratch;
    sale_key(&scratch->key, sale->id);
    if (sale->lines.size == 0) {
        heap_remove(&inventory->sales.outbox, &sale->outbox);
    }
    if (sale->hold == NULL && sale->lines.size == 0) {
        store_batch_delete(&inventory->staged, buffer_slice(&scratch->key));
        sale_free(inventory, sale);
        return;
    }
    sale->unsaved = false;
    sale_index(inventory, sale);
    sale_encode(&scratch->value, sale);
    store_batch_put(&inventory->staged, buffer_slice(&scratch->key),
                    buffer_slice(&scratch->value));
    buffer_clear(&scratch->value);
    sale_count_bytes(inventory, sale, sale_size(sale));
}

enum status sale_load(struct inventory *inventory, const struct key_state *key,
                      struct slice value)
{
    if (key->id.size != sizeof(uint64_t)) {
        return STATUS_CHECKSUM;
    }
    struct sale_row *sale = sale_add(
        inventory, (struct inventory_hold_id){key->hash, load_be64(key->id.data)});
    TRY(sale_decode(value, sale));
    sale_count_bytes(inventory, sale, sale_size(sale));
    if (sale->lines.size > 0) {
        sale_send(inventory, sale);
    }
    return STATUS_OK;
}

void sales_link(struct inventory *inventory)
{
    const struct map *rows = &inventory->sales.rows;
    for (struct map_node *node = map_next(rows, NULL); node != NULL;
         node = map_next(rows, node)) {
        struct sale_row *sale = CONTAINER_OF(node, struct sale_row, node);
        sale->hold = state_hold_find(inventory, sale->id);
        if (sale->hold != NULL) {
            sale->hold->sale = sale;
        }
        sale_index(inventory, sale);
    }
}

/* The times of lines are clamped by the shard that stores them. */
enum status sale_rewind(struct slice value, int64_t now_ms, struct buffer *out)
{
    struct sale_row sale = {0};
    enum status status = sale_decode(value, &sale);
    if (status == STATUS_OK && sale.named_ms > now_ms) {
        sale.named_ms = now_ms;
        sale_encode(out, &sale);
    }
    buffer_close(&sale.buyer);
    buffer_close(&sale.lines);
    free(sale.skus);
    return status;
}

uint64_t sales_digest(const struct inventory *inventory, struct digest_part part)
{
    const struct map *rows = &inventory->sales.rows;
    struct buffer bytes = {0};
    uint64_t sum = 0;
    for (const struct map_node *node = digest_part_next(part, rows, NULL); node != NULL;
         node = digest_part_next(part, rows, node)) {
        const struct sale_row *sale = CONTAINER_OF(node, const struct sale_row, node);
        sale_key(&bytes, sale->id);
        sale_encode(&bytes, sale);
        sum += hash64(buffer_slice(&bytes), ROW_SALE);
    }
    buffer_close(&bytes);
    return sum;
}

/* --- The outbox ---------------------------------------------------------------------------- */

void sale_send(struct inventory *inventory, struct sale_row *sale)
{
    heap_remove(&inventory->sales.outbox, &sale->outbox);
    sale->send_us = 0;
    sale->sends = 0;
    heap_push(&inventory->sales.outbox, &sale->outbox);
}

void sales_send_all(struct sales *sales)
{
    sales->silent_buckets = 0;
    for (size_t i = 0; i < sales->outbox.count; i++) {
        struct sale_row *sale =
            CONTAINER_OF(sales->outbox.nodes[i], struct sale_row, outbox);
        sale->send_us = 0; /* all of them, so the heap stays in order */
        sale->sends = 0;
    }
}

uint64_t sales_due_us(const struct sales *sales)
{
    const struct heap_node *first = heap_peek(&sales->outbox);
    return first != NULL ? CONTAINER_OF(first, const struct sale_row, outbox)->send_us
                         : UINT64_MAX;
}

/* The lines up to a change of bucket go to the earlier one, and the others wait for its acknowledgement. */
static void report_stop_at_bucket(struct sale_report *report)
{
    const size_t size = report->lines.size;
    uint64_t last = UINT64_MAX;
    struct sale_line line;
    struct reader reader;
    reader_init(&reader, report->lines);
    while (sale_line_next(&reader, &line) && line.version <= last) {
        if (sale_line_changes_bucket(&line)) {
            report->route = line.sku_hash << SALE_BUCKET_SHIFT;
            last = line.version;
        }
        report->lines.size = size - reader_left(&reader);
    }
}

bool inventory_take_sale(struct inventory *inventory, uint64_t now_us,
                         struct sale_report *out)
{
    struct sales *sales = &inventory->sales;
    if (!inventory->leads || sales_due_us(sales) > now_us) {
        return false;
    }
    struct sale_row *sale =
        CONTAINER_OF(heap_peek(&sales->outbox), struct sale_row, outbox);
    *out = (struct sale_report){.hold_id = {sale->id.anchor, sale->id.unique},
                                .route = (uint64_t)sale->bucket << SALE_BUCKET_SHIFT,
                                .buyer = buffer_slice(&sale->buyer),
                                .named_ms = sale->named_ms,
                                .lines = buffer_slice(&sale->lines)};
    if (sale->next_version != 0) {
        report_stop_at_bucket(out);
    }
    if (sale->sends >= SALE_SENDS_AWAITED) {
        sales->silent_buckets |= UINT64_C(1) << sale->bucket;
    }
    sale->send_us = now_us + ((uint64_t)SALE_RESEND_US << sale->sends);
    sale->sends += sale->sends < SALE_RESEND_SHIFT_MAX;
    heap_update(&sales->outbox, &sale->outbox);
    return true;
}

void sales_stage_all(struct inventory *inventory)
{
    for (struct map_node *node = NULL;
         (node = map_next(&inventory->sales.rows, node)) != NULL;) {
        const struct sale_row *sale = CONTAINER_OF(node, struct sale_row, node);
        sale_key(&inventory->scratch.key, sale->id);
        sale_encode(&inventory->scratch.value, sale);
        flush_stage_scratch(inventory);
    }
}
