/* SPDX-License-Identifier: Apache-2.0 */
/* A SKU as a row on disk, in a peer frame and in a fingerprint. All three orders are released. */
#include "shard/inventory/catalog_forms.h"
#include "shard/inventory/state/rows.h"

WIRE_KNOWS(inventory_attribute, 48);
WIRE_KNOWS(inventory_money, 24);
WIRE_KNOWS(inventory_sku, 384); /* what price_scope_apply sets does not travel */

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

static bool sku_has_lists(const struct inventory_sku *sku)
{
    return sku->additional_category_count > 0 || sku->attribute_list_count > 0;
}

WIRE_INLINE void sku_lists_wire(struct wire *wire, struct inventory_sku *sku)
{
    WIRE_LIST(wire, sku->additional_categories, sku->additional_category_count,
              axis_wire);
    WIRE_LIST(wire, sku->attribute_lists, sku->attribute_list_count, axis_wire);
    wire_require(wire, sku_has_lists(sku));
}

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
    const bool more =
        sku->embedding.size > 0 || sku->min_shelf_life_days > 0 || sku_has_lists(sku);
    if (wire_has_tail(wire, sku->alias_count > 0 || more)) {
        WIRE_LIST(wire, sku->aliases, sku->alias_count, wire_slice);
        if (wire_has_tail(wire, more)) {
            wire_slice(wire, &sku->embedding);
        }
        if (wire_has_tail(wire, sku->min_shelf_life_days > 0 || sku_has_lists(sku))) {
            wire_u32(wire, &sku->min_shelf_life_days);
            if (wire_has_tail(wire, sku_has_lists(sku))) {
                sku_lists_wire(wire, sku);
            }
            wire_require(wire, sku->min_shelf_life_days > 0 || sku_has_lists(sku));
        }
        wire_require(wire, sku_has_lists(sku) || sku->alias_count > 0 ||
                               sku->embedding.size > 0 || sku->min_shelf_life_days > 0);
    }
}
WIRE_ARENA_RECORD(struct inventory_sku, sku_row_wire, rows_sku_encode, rows_sku_decode)

static void attribute_frame_wire(struct wire *wire, struct inventory_attribute *attribute)
{
    wire_slice(wire, &attribute->name);
    WIRE_BOUNDED(wire, attribute->kind, INVENTORY_ATTRIBUTE_FLAG);
    wire_slice(wire, &attribute->text);
    wire_i64(wire, &attribute->number);
}

void money_frame_wire(struct wire *wire, struct inventory_money *money)
{
    wire_string(wire, money->currency, sizeof money->currency);
    wire_i64(wire, &money->units);
    wire_i32(wire, &money->nanos);
}

/* One number for the state, the tracking, the lots and whether a kit, a release time and prices follow:
 * the state alone for most SKUs. */
static void sku_state_frame_wire(struct wire *wire, struct inventory_sku *sku)
{
    enum {
        STATES = SKU_STATE_RETIRED + 1,
        LOTS = 16,
        KIT = 64,
        RELEASE = 128,
        PRICES = 256,
        SHELF_LIFE = 512,
        LISTS = 1024,
    };
    bool prices = sku->list_prices.size + sku->price_history.size > 0;
    uint32_t number = wire_number(
        wire,
        sku->state + STATES * sku->tracking + LOTS * sku->lots +
            (sku->kit.size > 0 ? KIT : 0) + (sku->release_ms != 0 ? RELEASE : 0) +
            (prices ? PRICES : 0) + (sku->min_shelf_life_days > 0 ? SHELF_LIFE : 0) +
            (sku_has_lists(sku) ? LISTS : 0),
        2 * LISTS - 1);
    WIRE_SET(wire, sku->state, number % STATES);
    WIRE_SET(wire, sku->tracking, number % LOTS / STATES);
    WIRE_SET(wire, sku->lots, number % KIT / LOTS);
    if (sku->tracking > SKU_TRACKING_UNTRACKED || sku->lots > SKU_LOTS_SERIALS) {
        wire_fail(wire);
    }
    if ((number & KIT) != 0) {
        wire_slice(wire, &sku->kit);
    }
    if ((number & RELEASE) != 0) {
        wire_i64(wire, &sku->release_ms);
    }
    if ((number & SHELF_LIFE) != 0) {
        wire_u32(wire, &sku->min_shelf_life_days);
    }
    if ((number & LISTS) != 0) {
        sku_lists_wire(wire, sku);
    }
    if ((number & PRICES) != 0) {
        wire_slice(wire, &sku->list_prices);
        wire_slice(wire, &sku->price_history);
    }
}

void sku_frame_wire(struct wire *wire, struct inventory_sku *sku)
{
    wire_slice(wire, &sku->sku_id);
    wire_slice(wire, &sku->product_id);
    wire_slice(wire, &sku->name);
    sku_state_frame_wire(wire, sku);
    WIRE_LIST(wire, sku->attributes, sku->attribute_count, attribute_frame_wire);
    WIRE_LIST(wire, sku->categories, sku->category_count, wire_slice);
    wire_slice(wire, &sku->brand);
    money_frame_wire(wire, &sku->price);
    money_frame_wire(wire, &sku->cost);
    wire_slice(wire, &sku->unit);
    wire_u32(wire, &sku->unit_exponent);
    WIRE_LIST(wire, sku->options, sku->option_count, attribute_frame_wire);
    WIRE_LIST(wire, sku->gtins, sku->gtin_count, wire_slice);
    WIRE_LIST(wire, sku->aliases, sku->alias_count, wire_slice);
    wire_slice(wire, &sku->embedding);
    wire_fixed(wire, &sku->etag);
    wire_i64(wire, &sku->create_ms);
    wire_i64(wire, &sku->update_ms);
}

static void money_fingerprint(struct buffer *out, const struct inventory_money *money)
{
    encode_bytes(out, slice_of(money->currency, sizeof money->currency));
    encode_zigzag(out, money->units);
    encode_zigzag(out, money->nanos);
}

void sku_fingerprint(struct buffer *out, const struct inventory_sku_upsert *command)
{
    const struct inventory_sku *sku = &command->sku;
    uint32_t mask = command->update_mask;
    if (mask == SKU_FIELDS_ALL && sku->embedding.size == 0) {
        mask &= ~(uint32_t)SKU_FIELD_EMBEDDING; /* as from before there were any */
    }
    encode_bytes(out, sku->sku_id);
    encode_bytes(out, sku->product_id);
    encode_bytes(out, sku->name);
    encode_u8(out, (uint8_t)sku->state);
    FINGERPRINT_LIST(out, sku->attributes, sku->attribute_count, attribute_frame_wire);
    FINGERPRINT_LIST(out, sku->categories, sku->category_count, wire_slice);
    encode_bytes(out, sku->brand);
    money_fingerprint(out, &sku->price);
    money_fingerprint(out, &sku->cost);
    encode_bytes(out, sku->unit);
    encode_varint(out, sku->unit_exponent);
    FINGERPRINT_LIST(out, sku->options, sku->option_count, attribute_frame_wire);
    FINGERPRINT_LIST(out, sku->gtins, sku->gtin_count, wire_slice);
    encode_varint(out, mask);
    encode_le64(out, command->etag);
    /* Others are as ever. */
    if (sku->alias_count > 0 || command->if_absent || sku->embedding.size > 0) {
        FINGERPRINT_LIST(out, sku->aliases, sku->alias_count, wire_slice);
        encode_u8(out, command->if_absent);
    }
    if (sku->embedding.size > 0) {
        encode_bytes(out, sku->embedding);
    }
    if (command->merged_count > 0 || command->must_exist) {
        FINGERPRINT_LIST(out, command->merged_names, command->merged_count, wire_slice);
        encode_u8(out, 2 + command->must_exist);
    }
    if (sku->tracking != SKU_TRACKING_UNSPECIFIED) {
        encode_u8(out, (uint8_t)sku->tracking);
    }
    if (mask & SKU_FIELD_KIT) {
        encode_bytes(out, sku->kit);
    }
    if (mask & SKU_FIELD_LOTS) {
        encode_u8(out, (uint8_t)sku->lots);
    }
    if (mask & SKU_FIELD_SHELF_LIFE) {
        encode_varint(out, sku->min_shelf_life_days);
    }
    if (mask & SKU_FIELD_RELEASE) {
        encode_zigzag(out, sku->release_ms);
    }
    if (mask & (SKU_FIELD_PRICES | SKU_FIELD_PRICE_ENTRIES)) {
        encode_bytes(out, sku->list_prices);
    }
    if (mask & SKU_FIELD_ADDITIONAL_CATEGORIES) {
        FINGERPRINT_LIST(out, sku->additional_categories, sku->additional_category_count,
                         axis_wire);
    }
    if (mask & SKU_FIELD_LISTS) {
        FINGERPRINT_LIST(out, sku->attribute_lists, sku->attribute_list_count, axis_wire);
    }
}
