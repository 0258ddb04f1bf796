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
    RECORD_TERMS = 0x40,     /* of a line */
    RECORD_PER_ORDER = 0x40, /* of a use */
    RECORD_WHOLE_CART = 0x80,
};

static const uint64_t PROMOTION_SEED = 0x70726f6d6f74696fU; /* apart from SKU ids */

uint64_t promotion_key(struct slice promotion, uint64_t hash_seed)
{
    return key_hash(promotion, hash_seed ^ PROMOTION_SEED);
}

/* --- Writing ------------------------------------------------------------------------------- */

static void put_header(struct buffer *out, uint8_t version, struct hash128 buyer)
{
    encode_u8(out, version);
    encode_be64(out, buyer.high);
    encode_be64(out, buyer.low);
}

void prices_begin(struct buffer *out, struct hash128 buyer)
{
    put_header(out, PRICES_VERSION_1, buyer);
}

void prices_begin_version_2(struct buffer *out, struct hash128 buyer)
{
    put_header(out, PRICES_VERSION_2, buyer);
}

bool prices_need_level_3(struct slice prices)
{
    return prices.size > 0 && prices.data[0] != PRICES_VERSION_1;
}

static void put_unit_price(struct buffer *out, const struct price_item *item)
{
    encode_bytes(out, item->sku_id);
    encode_varint(out, (uint64_t)item->quantity);
    rows_put_money(out, &item->list);
    rows_put_money(out, &item->offered);
    encode_bytes(out, item->promotion);
}

static void put_units(struct buffer *out, struct price_units units)
{
    encode_varint(out, (uint64_t)units.sold);
    encode_varint(out, (uint64_t)units.ordered);
    encode_varint(out, (uint64_t)units.kept);
}

static void put_line(struct buffer *out, const struct price_item *item)
{
    const struct price_terms *terms = &item->terms;
    bool above = item->below.sold > 0;
    bool bound = (terms->tier_units | terms->cart_units | terms->expire_by_ms) != 0;
    encode_u8(out, PRICE_LINE | (item->personalized ? RECORD_PERSONALIZED : 0) |
                       (above ? RECORD_BELOW : 0) | (item->covered ? RECORD_MOST : 0) |
                       (bound ? RECORD_TERMS : 0));
    put_unit_price(out, item);
    encode_bytes(out, item->price_list);
    encode_varint(out, (uint64_t)item->minor_unit);
    if (above) {
        put_units(out, item->below);
    }
    if (item->covered) {
        put_units(out, item->most);
    }
    if (bound) {
        encode_varint(out, (uint64_t)terms->tier_units);
        encode_varint(out, (uint64_t)terms->cart_units);
        encode_varint(out, (uint64_t)terms->expire_by_ms);
    }
}

static void put_use(struct buffer *out, const struct price_item *item)
{
    const uint64_t numbers[] = {item->code_id,
                                (uint64_t)item->counted,
                                (uint64_t)item->amount,
                                item->limit_total,
                                item->limit_per_customer,
                                item->limit_units,
                                item->limit_units_per_customer};
    encode_u8(out, PRICE_USE | (item->personalized ? RECORD_PERSONALIZED : 0) |
                       (item->per_order ? RECORD_PER_ORDER : 0) |
                       (item->whole_cart ? RECORD_WHOLE_CART : 0));
    encode_bytes(out, item->promotion);
    encode_bytes(out, item->code);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        encode_varint(out, numbers[i]);
    }
}

void prices_append(struct buffer *out, const struct price_item *item)
{
    if (!prices_need_level_3(buffer_slice(out))) {
        put_unit_price(out, item);
        if (item->promotion.size > 0) {
            encode_u8(out, item->personalized);
            encode_varint(out, item->limit_total);
            encode_varint(out, item->limit_per_customer);
        }
        return;
    }
    if (item->kind & PRICE_LINE) {
        put_line(out, item);
    }
    if (item->kind & PRICE_PIECE) {
        encode_u8(out, PRICE_PIECE);
        encode_varint(out, (uint64_t)item->quantity);
        encode_varint(out, (uint64_t)item->subtotal);
    }
    if (item->kind & PRICE_USE) {
        put_use(out, item);
    }
}

/* --- Reading ------------------------------------------------------------------------------- */

void prices_open(struct price_reader *reader, struct slice prices)
{
    reader_init(&reader->reader, prices);
    uint8_t version = read_u8(&reader->reader);
    if (version != PRICES_VERSION_1 && version != PRICES_VERSION_2) {
        reader_fail(&reader->reader);
    }
    reader->version_2 = version == PRICES_VERSION_2;
    reader->piece.kind = 0;
    reader->buyer.high = read_be64(&reader->reader);
    reader->buyer.low = read_be64(&reader->reader);
}

static int64_t get_count(struct reader *in)
{
    return level_clip(read_varint(in));
}

static void get_unit_price(struct reader *in, struct price_item *item)
{
    *item = (struct price_item){.kind = PRICE_LINE, .sku_id = read_bytes(in)};
    item->quantity = get_count(in);
    rows_get_money(in, &item->list);
    rows_get_money(in, &item->offered);
    item->promotion = read_bytes(in);
}

static struct price_units get_units(struct reader *in)
{
    struct price_units units = {.sold = get_count(in)};
    units.ordered = get_count(in);
    units.kept = get_count(in);
    return units;
}

static void get_line(struct reader *in, uint8_t flags, struct price_item *item)
{
    get_unit_price(in, item);
    item->personalized = flags & RECORD_PERSONALIZED;
    item->price_list = read_bytes(in);
    item->minor_unit = get_count(in);
    item->below = flags & RECORD_BELOW ? get_units(in) : (struct price_units){0};
    item->covered = flags & RECORD_MOST;
    item->most = item->covered ? get_units(in) : (struct price_units){0};
    if (flags & RECORD_TERMS) {
        item->terms.tier_units = get_count(in);
        item->terms.cart_units = get_count(in);
        item->terms.expire_by_ms = get_count(in);
    }
}

static void get_piece(struct reader *in, struct price_item *item)
{
    if (item->kind == PRICE_PIECE) {
        item->first_unit = level_clip((wide)item->first_unit + item->quantity);
    }
    item->kind = PRICE_PIECE;
    item->quantity = get_count(in);
    item->subtotal = get_count(in);
}

static void get_use(struct reader *in, uint8_t flags, struct price_item *item)
{
    item->kind = PRICE_USE;
    item->personalized = flags & RECORD_PERSONALIZED;
    item->per_order = flags & RECORD_PER_ORDER;
    item->whole_cart = flags & RECORD_WHOLE_CART;
    item->promotion = read_bytes(in);
    item->code = read_bytes(in);
    item->code_id = read_varint(in);
    item->counted = get_count(in);
    item->amount = get_count(in);
    item->limit_total = read_varint(in);
    item->limit_per_customer = read_varint(in);
    item->limit_units = read_varint(in);
    item->limit_units_per_customer = read_varint(in);
}

static void get_version_1(struct reader *in, struct price_item *item)
{
    get_unit_price(in, item);
    if (item->promotion.size > 0) {
        item->kind |= PRICE_USE;
        item->counted = item->quantity;
        item->personalized = read_u8(in) != 0;
        item->limit_total = read_varint(in);
        item->limit_per_customer = read_varint(in);
    }
}

bool prices_next(struct price_reader *reader, struct price_item *out_item)
{
    struct reader *in = &reader->reader;
    if (in->failed || reader_left(in) == 0) {
        return false;
    }
    if (!reader->version_2) {
        get_version_1(in, out_item);
        return !in->failed;
    }
    uint8_t flags = read_u8(in);
    unsigned kind = flags & RECORD_KIND;
    if (kind == PRICE_LINE) {
        get_line(in, flags, &reader->piece);
    } else if (kind == PRICE_PIECE && reader->piece.kind != 0) {
        get_piece(in, &reader->piece);
    } else if (kind != PRICE_USE || reader->piece.kind == 0) {
        reader_fail(in);
        return false;
    }
    *out_item = reader->piece;
    if (kind == PRICE_USE) {
        get_use(in, flags, out_item);
    }
    return !in->failed;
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
