/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stored forms of the rows; each begins with ROW_VERSION. Encoders are canonical (equal
 * values, equal bytes: the digest hashes them), decoders are total: CHECKSUM for bytes that
 * no encoder writes, VERSION for a form of a later release.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

WIRE_INLINE void attribute_wire(struct wire *wire, struct inventory_attribute *attribute)
{
    wire_slice(wire, &attribute->name);
    WIRE_BYTE(wire, attribute->kind);
    wire_require(wire, attribute->kind <= INVENTORY_ATTRIBUTE_FLAG);
    if (attribute->kind == INVENTORY_ATTRIBUTE_TEXT) {
        wire_slice(wire, &attribute->text);
    } else {
        wire_i64(wire, &attribute->number);
    }
}

enum {
    SKU_STATE_BITS = 0x03,
    SKU_UNTRACKED = 0x10, /* beside the state */
    SKU_KIT = 0x80,       /* likewise; `bytes kit` follow */
    SKU_RELEASE = 0x08,   /* likewise; `zigzag release_ms` follows the kit */
    SKU_PRICES = 0x04,    /* likewise; then `bytes list_prices, price_history` */
    SKU_LOTS_SHIFT = 5,   /* likewise, two bits for enum sku_lots */
    SKU_LOTS = 3 << SKU_LOTS_SHIFT,
};

WIRE_INLINE void sku_row_wire(struct wire *wire, struct inventory_sku *sku)
{
    row_version_wire(wire);
    unsigned flags = wire_byte(
        wire,
        sku->state | sku->lots << SKU_LOTS_SHIFT |
            wire_bit(sku->tracking == SKU_TRACKING_UNTRACKED, SKU_UNTRACKED) |
            wire_bit(sku->kit.size > 0, SKU_KIT) |
            wire_bit(sku->release_ms != 0, SKU_RELEASE) |
            wire_bit(sku->list_prices.size + sku->price_history.size > 0, SKU_PRICES));
    WIRE_SET(wire, sku->state, flags & SKU_STATE_BITS);
    WIRE_SET(wire, sku->lots, (flags & SKU_LOTS) >> SKU_LOTS_SHIFT);
    WIRE_SET(wire, sku->tracking,
             flags & SKU_UNTRACKED ? SKU_TRACKING_UNTRACKED : SKU_TRACKING_UNSPECIFIED);
    wire_require(wire, sku->state >= SKU_STATE_DRAFT && sku->lots <= SKU_LOTS_SERIALS);
    if (flags & SKU_KIT) {
        wire_nonempty(wire, &sku->kit);
    }
    if (flags & SKU_RELEASE) {
        wire_i64(wire, &sku->release_ms);
        wire_require(wire, sku->release_ms != 0);
    }
    if (flags & SKU_PRICES) {
        wire_slice(wire, &sku->list_prices);
        wire_slice(wire, &sku->price_history);
        wire_require(wire, sku->list_prices.size + sku->price_history.size > 0);
    }
    wire_fixed(wire, &sku->etag);
    wire_i64(wire, &sku->create_ms);
    wire_i64(wire, &sku->update_ms);
    wire_slice(wire, &sku->product_id);
    wire_slice(wire, &sku->name);
    WIRE_LIST(wire, sku->attributes, sku->attribute_count, attribute_wire);
    WIRE_LIST(wire, sku->categories, sku->category_count, wire_slice);
    wire_slice(wire, &sku->brand);
    money_wire(wire, &sku->price);
    money_wire(wire, &sku->cost);
    wire_slice(wire, &sku->unit);
    wire_u32(wire, &sku->unit_exponent);
    WIRE_LIST(wire, sku->options, sku->option_count, attribute_wire);
    WIRE_LIST(wire, sku->gtins, sku->gtin_count, wire_slice);
    if (wire_has_tail(wire, sku->alias_count > 0 || sku->embedding.size > 0)) {
        WIRE_LIST(wire, sku->aliases, sku->alias_count, wire_slice);
        if (wire_has_tail(wire, sku->embedding.size > 0)) {
            wire_slice(wire, &sku->embedding);
        }
        wire_require(wire, sku->alias_count > 0 || sku->embedding.size > 0);
    }
}
WIRE_ARENA_RECORD(struct inventory_sku, sku_row_wire, rows_sku_encode, rows_sku_decode)

static void axis_wire(struct wire *wire, struct inventory_axis *axis)
{
    wire_slice(wire, &axis->name);
    WIRE_LIST(wire, axis->values, axis->value_count, wire_slice);
}

WIRE_INLINE void product_row_wire(struct wire *wire, struct inventory_product *product)
{
    row_version_wire(wire);
    wire_fixed(wire, &product->etag);
    wire_i64(wire, &product->create_ms);
    wire_i64(wire, &product->update_ms);
    wire_slice(wire, &product->name);
    WIRE_LIST(wire, product->categories, product->category_count, wire_slice);
    wire_slice(wire, &product->brand);
    WIRE_LIST(wire, product->axes, product->axis_count, axis_wire);
}
WIRE_ARENA_RECORD(struct inventory_product, product_row_wire, rows_product_encode,
                  rows_product_decode)

static void location_row_wire(struct wire *wire, struct inventory_location *location)
{
    row_version_wire(wire);
    WIRE_BYTE(wire, location->type);
    wire_require(wire, location->type <= LOCATION_TYPE_TRANSIT);
    wire_fixed(wire, &location->etag);
    wire_u64(wire, &location->version);
    wire_i64(wire, &location->create_ms);
    wire_i64(wire, &location->update_ms);
    wire_slice(wire, &location->name);
    wire_slice(wire, &location->address);
    WIRE_LE32(wire, location->latitude_e7);
    WIRE_LE32(wire, location->longitude_e7);
    wire_slice(wire, &location->time_zone);
    WIRE_LIST(wire, location->channels, location->channel_count, wire_slice);
    if (wire_has_tail(wire, inventory_routing_given(&location->routing))) {
        WIRE_LE32(wire, location->routing.priority);
        wire_bool(wire, &location->routing.disabled);
        wire_slice(wire, &location->routing.supplied_by);
        wire_require(wire, inventory_routing_given(&location->routing));
    }
}
WIRE_ARENA_RECORD(struct inventory_location, location_row_wire, rows_location_encode,
                  rows_location_decode)

WIRE_INLINE void alias_wire(struct wire *wire, struct inventory_alias *alias)
{
    row_version_wire(wire);
    WIRE_BYTE(wire, alias->state);
    wire_fixed(wire, &alias->by);
    wire_slice(wire, &alias->sku_id);
    wire_require(wire, alias->state >= INVENTORY_ALIAS_RESERVED &&
                           alias->state <= INVENTORY_ALIAS_BOUND);
    wire_require(wire, alias->state != INVENTORY_ALIAS_BOUND || alias->by == 0);
}
WIRE_RECORD(struct inventory_alias, alias_wire, rows_alias_encode, rows_alias_decode)

/* A level keeps the first form until a source has told of it with a time, and the second
 * until a channel has an allotment. */
enum {
    LEVEL_VERSION_STAMPS = 2,
    LEVEL_VERSION_ALLOTMENTS = 3,
    LEVEL_HAS_HISTORY = 0x40, /* beside any of the three: it follows the first form */
};

WIRE_INLINE void stamp_wire(struct wire *wire, struct level_stamp *stamp)
{
    wire_fixed(wire, &stamp->source);
    wire_i64(wire, &stamp->occurred_ms);
}

WIRE_INLINE void allotments_wire(struct wire *wire, struct level_allotments **field)
{
    struct level_allotment read[INVENTORY_ALLOTMENTS_MAX];
    struct level_allotment *items =
        wire_writes(wire) ? (*field)->items : memset(read, 0, sizeof read);
    uint32_t count = wire_number(wire, wire_writes(wire) ? (*field)->count : 0,
                                 INVENTORY_ALLOTMENTS_MAX);
    wire_require(wire, count > 0); /* a level without any has the older form */
    for (uint32_t i = 0; i < count; i++) {
        wire_nonempty(wire, &items[i].channel);
        wire_quantity(wire, &items[i].units);
        WIRE_BOUNDED(wire, items[i].share, INVENTORY_SHARE_WHOLE);
        wire_quantity(wire, &items[i].taken);
        wire_quantity(wire, &items[i].sold);
        wire_require(wire,
                     i == 0 || slice_compare(items[i - 1].channel, items[i].channel) < 0);
    }
    WIRE_SET(wire, *field, wire_ok(wire) ? allot_new(items, count) : NULL);
}

WIRE_INLINE void level_wire(struct wire *wire, struct stored_level *level)
{
    unsigned version = level->allotments != NULL ? LEVEL_VERSION_ALLOTMENTS
                       : level->stamps.count > 0 ? LEVEL_VERSION_STAMPS
                                                 : ROW_VERSION;
    unsigned first =
        wire_byte(wire, version | wire_bit(level->history.size > 0, LEVEL_HAS_HISTORY));
    version = first & ~(unsigned)LEVEL_HAS_HISTORY;
    wire_require_known(wire,
                       version >= ROW_VERSION && version <= LEVEL_VERSION_ALLOTMENTS);
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        wire_quantity(wire, &level->buckets[i]);
    }
    wire_fixed(wire, &level->etag);
    wire_i64(wire, &level->update_ms);
    wire_u64(wire, &level->movement_sequence);
    wire_u64(wire, &level->movement.shard_id);
    wire_u64(wire, &level->movement.index);
    wire_u32(wire, &level->movement.sub);
    if (first & LEVEL_HAS_HISTORY) {
        wire_nonempty(wire, &level->history);
    }
    if (version >= LEVEL_VERSION_STAMPS) {
        WIRE_BYTE(wire, level->stamps.count);
        wire_require(wire, level->stamps.count <= LEVEL_STAMPS_MAX);
        wire_require(wire, level->stamps.count > 0 || version > LEVEL_VERSION_STAMPS);
        WIRE_EACH(wire, level->stamps.stamps, level->stamps.count, stamp_wire);
    }
    if (version == LEVEL_VERSION_ALLOTMENTS) {
        allotments_wire(wire, &level->allotments);
    }
    if (wire_finish(wire) != STATUS_OK) {
        free(level->allotments);
    }
}
WIRE_RECORD(struct stored_level, level_wire, rows_level_encode, rows_level_decode)

static void count_wire(struct wire *wire, struct stored_count *count)
{
    row_version_wire(wire);
    wire_slice(wire, &count->location_id);
    wire_bool(wire, &count->at_submit);
    wire_i64(wire, &count->start_ms);
    wire_require(wire, count->start_ms >= 0);
}
WIRE_RECORD(struct stored_count, count_wire, rows_count_encode, rows_count_decode)

enum {
    COUNT_LINE_VERSION_DATED = 2, /* level 3 */
};

WIRE_INLINE void count_line_wire(struct wire *wire, struct stored_count_line *line)
{
    unsigned version = line->baseline_ms != 0 ? COUNT_LINE_VERSION_DATED : ROW_VERSION;
    if (wire_version(wire, version, ROW_VERSION, COUNT_LINE_VERSION_DATED) ==
        ROW_VERSION) {
        wire_quantity(wire, &line->baseline);
    } else {
        wire_i64(wire, &line->baseline_ms);
        wire_bool(wire, &line->superseded);
        wire_i64(wire, &line->baseline);
        wire_require(wire, line->baseline_ms != 0);
    }
    wire_bool(wire, &line->submitted);
    if (line->submitted) {
        wire_quantity(wire, &line->counted);
    }
}
WIRE_RECORD(struct stored_count_line, count_line_wire, rows_count_line_encode,
            rows_count_line_decode)

static void shard_wire(struct wire *wire, struct stored_shard *shard)
{
    row_head_wire(wire, &shard->log_ms);
    wire_i64(wire, &shard->floor_ms);
    wire_require(wire, shard->log_ms >= 0 && shard->floor_ms >= 0);
    wire_u64(wire, &shard->hold_sequence);
    wire_u64(wire, &shard->end_sequence);
    wire_u64(wire, &shard->holds_expired);
    wire_u64(wire, &shard->movement_count);
    wire_u64(wire, &shard->chunk_next);
    if (wire_has_tail(wire, shard->indexed_from != 0)) {
        wire_u64(wire, &shard->indexed_from);
        wire_require(wire, shard->indexed_from != 0);
    }
}
WIRE_RECORD(struct stored_shard, shard_wire, rows_shard_encode, rows_shard_decode)
