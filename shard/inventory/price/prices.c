/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/prices.h"

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    PRICES_VERSION_1 = 1,
    PRICES_VERSION_2 = 2,
    /* The first byte of a record of version 2. */
    RECORD_KIND = 0x07,
    RECORD_PERSONALIZED = 0x08,
    RECORD_BELOW = 0x10,
    RECORD_MOST = 0x20,
    RECORD_TERMS = 0x40, /* of a line */
    RECORD_EARNS = 0x80,
    RECORD_PER_ORDER = 0x40, /* of a use */
    RECORD_WHOLE_CART = 0x80,
};

static const uint64_t PROMOTION_SEED = 0x70726f6d6f74696fU; /* apart from SKU ids */

uint64_t promotion_key(struct slice promotion, uint64_t hash_seed)
{
    return key_hash(promotion, hash_seed ^ PROMOTION_SEED);
}

/* --- Writing ------------------------------------------------------------------------------- */

WIRE_INLINE unsigned prices_head_wire(struct wire *wire, unsigned version,
                                      struct hash128 *buyer)
{
    version = wire_version(wire, version, PRICES_VERSION_1, PRICES_VERSION_2);
    wire_hash_be(wire, buyer);
    return version;
}

void prices_begin(struct buffer *out, struct hash128 buyer)
{
    prices_head_wire(WIRE_WRITER(out), PRICES_VERSION_1, &buyer);
}

void prices_begin_version_2(struct buffer *out, struct hash128 buyer)
{
    prices_head_wire(WIRE_WRITER(out), PRICES_VERSION_2, &buyer);
}

bool prices_need_level_3(struct slice prices)
{
    return prices.size > 0 && prices.data[0] != PRICES_VERSION_1;
}

WIRE_INLINE void unit_price_wire(struct wire *wire, struct price_item *item)
{
    wire_slice(wire, &item->sku_id);
    wire_clipped(wire, &item->quantity);
    money_wire(wire, &item->list);
    money_wire(wire, &item->offered);
    wire_slice(wire, &item->promotion);
}

WIRE_INLINE void price_version_1_wire(struct wire *wire, struct price_item *item)
{
    unit_price_wire(wire, item);
    if (item->promotion.size > 0) {
        WIRE_SET(wire, item->kind, PRICE_LINE | PRICE_USE);
        WIRE_SET(wire, item->counted, item->quantity);
        WIRE_BYTE(wire, item->personalized);
        wire_u64(wire, &item->limit_total);
        wire_u64(wire, &item->limit_per_customer);
    }
}

WIRE_INLINE void price_units_wire(struct wire *wire, struct price_units *units)
{
    wire_clipped(wire, &units->sold);
    wire_clipped(wire, &units->ordered);
    wire_clipped(wire, &units->kept);
}

WIRE_INLINE void price_line_wire(struct wire *wire, struct price_item *item)
{
    struct price_terms *terms = &item->terms;
    bool bound = (terms->tier_units | terms->cart_units | terms->expire_by_ms) != 0;
    bool above = item->below.sold > 0, earns = terms->earns.size > 0;
    WIRE_FLAGS(wire, BYTE, PRICE_LINE, {RECORD_PERSONALIZED, &item->personalized},
               {RECORD_BELOW, &above}, {RECORD_MOST, &item->covered},
               {RECORD_TERMS, &bound}, {RECORD_EARNS, &earns});
    unit_price_wire(wire, item);
    wire_slice(wire, &item->price_list);
    wire_clipped(wire, &item->minor_unit);
    if (above) {
        price_units_wire(wire, &item->below);
    }
    if (item->covered) {
        price_units_wire(wire, &item->most);
    }
    if (bound) {
        wire_clipped(wire, &terms->tier_units);
        wire_clipped(wire, &terms->cart_units);
        wire_clipped(wire, &terms->expire_by_ms);
    }
    if (terms->expire_by_ms == PRICE_EXPIRES_IN_STEPS) {
        wire_slice(wire, &terms->expiries);
    }
    if (earns) {
        wire_slice(wire, &terms->earns);
    }
}

WIRE_INLINE void price_piece_wire(struct wire *wire, struct price_item *item)
{
    wire_byte(wire, PRICE_PIECE);
    wire_clipped(wire, &item->quantity);
    wire_clipped(wire, &item->subtotal);
}

WIRE_INLINE void price_use_wire(struct wire *wire, struct price_item *item)
{
    WIRE_FLAGS(wire, BYTE, PRICE_USE, {RECORD_PERSONALIZED, &item->personalized},
               {RECORD_PER_ORDER, &item->per_order},
               {RECORD_WHOLE_CART, &item->whole_cart});
    wire_slice(wire, &item->promotion);
    wire_slice(wire, &item->code);
    wire_u64(wire, &item->code_id);
    wire_clipped(wire, &item->counted);
    wire_clipped(wire, &item->amount);
    wire_u64(wire, &item->limit_total);
    wire_u64(wire, &item->limit_per_customer);
    wire_u64(wire, &item->limit_units);
    wire_u64(wire, &item->limit_units_per_customer);
}

void prices_append(struct buffer *out, const struct price_item *item)
{
    struct wire *wire = WIRE_WRITER(out);
    if (!prices_need_level_3(buffer_slice(out))) {
        price_version_1_wire(wire, WIRE_MUTABLE(item));
        return;
    }
    if (item->kind & PRICE_LINE) {
        price_line_wire(wire, WIRE_MUTABLE(item));
    }
    if (item->kind & PRICE_PIECE) {
        price_piece_wire(wire, WIRE_MUTABLE(item));
    }
    if (item->kind & PRICE_USE) {
        price_use_wire(wire, WIRE_MUTABLE(item));
    }
}

/* --- Reading ------------------------------------------------------------------------------- */

void prices_open(struct price_reader *reader, struct slice prices)
{
    struct wire *wire = WIRE_RESUME(wire_open(&reader->reader, prices), NULL);
    reader->version_2 = prices_head_wire(wire, 0, &reader->buyer) == PRICES_VERSION_2;
    reader->piece.kind = 0;
}

bool prices_next(struct price_reader *reader, struct price_item *out_item)
{
    struct wire *wire = WIRE_RESUME(&reader->reader, NULL);
    struct price_item *piece = &reader->piece;
    if (wire_unread(wire).size == 0) {
        return false;
    }
    if (!reader->version_2) {
        *out_item = (struct price_item){.kind = PRICE_LINE};
        price_version_1_wire(wire, out_item);
        return wire_ok(wire);
    }
    unsigned kind = wire_unread(wire).data[0] & RECORD_KIND;
    if (kind == PRICE_LINE) {
        *piece = (struct price_item){.kind = PRICE_LINE};
        price_line_wire(wire, piece);
    } else if (kind == PRICE_PIECE && piece->kind != 0) {
        if (piece->kind == PRICE_PIECE) {
            piece->first_unit = level_clip((wide)piece->first_unit + piece->quantity);
        }
        piece->kind = PRICE_PIECE;
        price_piece_wire(wire, piece);
    } else if (kind != PRICE_USE || piece->kind == 0) {
        wire_fail(wire);
        return false;
    }
    *out_item = *piece;
    if (kind == PRICE_USE) {
        out_item->kind = PRICE_USE;
        price_use_wire(wire, out_item);
    }
    return wire_ok(wire);
}

bool prices_next_of(struct price_reader *reader, unsigned kind,
                    struct price_item *out_item)
{
    while (prices_next(reader, out_item)) {
        if (out_item->kind & kind) {
            return true;
        }
    }
    return false;
}

uint32_t prices_count(struct slice prices)
{
    struct price_reader reader;
    struct price_item item;
    uint32_t count = 0;
    for (prices_open(&reader, prices); prices_next(&reader, &item);) {
        count++;
    }
    return count;
}

bool prices_limit_customer(struct slice prices)
{
    struct price_reader reader;
    struct price_item use;
    for (prices_open(&reader, prices); prices_next_of(&reader, PRICE_USE, &use);) {
        if ((use.limit_per_customer | use.limit_units_per_customer) != 0) {
            return true;
        }
    }
    return false;
}

bool prices_need_whole_cart(struct slice prices)
{
    struct price_reader reader;
    struct price_item item;
    if (!prices_need_level_3(prices)) {
        return false;
    }
    for (prices_open(&reader, prices); prices_next(&reader, &item);) {
        if (item.whole_cart || item.terms.tier_units > 0) {
            return true;
        }
    }
    return false;
}

bool prices_find_totals(struct slice prices, struct price_item *out_line)
{
    struct price_reader reader;
    if (!prices_need_level_3(prices)) {
        return false;
    }
    for (prices_open(&reader, prices); prices_next_of(&reader, PRICE_LINE, out_line);) {
        if (out_line->minor_unit != 0) {
            return true;
        }
    }
    return false;
}

/* --- Checking ------------------------------------------------------------------------------ */

/* What the records so far leave for the next. */
struct price_room {
    int64_t units;  /* of the line, for its pieces */
    int64_t amount; /* of the piece, for its uses */
    uint32_t uses;
};

static bool line_valid(const struct price_item *item, struct price_room *room)
{
    const struct inventory_money *list = &item->list, *offered = &item->offered;
    bool complete = room->units == 0;
    *room = (struct price_room){.units = item->minor_unit != 0 ? item->quantity : 0};
    return complete && item->quantity > 0 && item->sku_id.size > 0 &&
           item->sku_id.size <= INVENTORY_ID_BYTES_MAX &&
           item->price_list.size <= INVENTORY_ID_BYTES_MAX &&
           strcmp(list->currency, offered->currency) == 0 && !money_less(list, offered) &&
           (item->minor_unit == 0 ||
            (item->minor_unit <= MONEY_NANOS && money_given(list) &&
             item->quantity <= PRICE_QUANTITY_MAX));
}

static bool piece_valid(const struct price_item *item, struct price_room *room)
{
    *room = (struct price_room){room->units - item->quantity, item->subtotal, 0};
    return item->quantity > 0 && room->units >= 0 && item->subtotal <= PRICE_SUBTOTAL_MAX;
}

static bool use_valid(const struct price_item *item, struct hash128 buyer,
                      struct price_room *room)
{
    room->amount -= item->amount;
    return item->promotion.size > 0 && room->amount >= 0 &&
           ++room->uses <= PRICE_USES_PER_PIECE_MAX && item->counted <= item->quantity &&
           item->code.size <= INVENTORY_ID_BYTES_MAX &&
           ((item->limit_per_customer | item->limit_units_per_customer) == 0 ||
            buyer_known(buyer));
}

bool prices_valid(struct slice prices)
{
    struct price_reader reader;
    struct price_item item;
    struct price_room room = {0};
    uint32_t count = 0;
    for (prices_open(&reader, prices); prices_next(&reader, &item);) {
        bool stray = item.kind == PRICE_USE && item.minor_unit != 0 &&
                     reader.piece.kind != PRICE_PIECE;
        if (++count > (reader.version_2 ? PRICE_RECORDS_MAX : PRICE_ITEMS_MAX) || stray ||
            item.promotion.size > INVENTORY_ID_BYTES_MAX ||
            (item.kind & PRICE_LINE && !line_valid(&item, &room)) ||
            (item.kind & PRICE_PIECE && !piece_valid(&item, &room)) ||
            (item.kind & PRICE_USE && !use_valid(&item, reader.buyer, &room))) {
            return false;
        }
    }
    return !reader.reader.failed && room.units == 0;
}

bool prices_cover(struct slice prices, const struct inventory_hold_line *lines,
                  uint32_t line_count)
{
    bool priced[INVENTORY_HOLD_LINES_MAX] = {false};
    struct price_reader reader;
    struct price_item item;
    uint32_t covered = 0;
    ASSERT(line_count <= INVENTORY_HOLD_LINES_MAX);
    for (prices_open(&reader, prices); prices_next_of(&reader, PRICE_LINE, &item);) {
        wide units = 0;
        for (uint32_t i = 0; i < line_count; i++) {
            if (!priced[i] && lines[i].kit_role < KIT_ROLE_PART &&
                slice_equal(lines[i].sku_id, item.sku_id)) {
                priced[i] = true;
                units += lines[i].quantity;
                covered++;
            }
        }
        if (units != item.quantity) {
            return false;
        }
    }
    for (uint32_t i = 0; i < line_count; i++) {
        covered += lines[i].kit_role >= KIT_ROLE_PART;
    }
    return covered == line_count;
}
