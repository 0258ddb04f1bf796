/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/prices.h"

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    PRICES_VERSION = 1,
};

static const uint64_t PROMOTION_SEED = 0x70726f6d6f74696fU; /* apart from SKU ids */

uint64_t promotion_key(struct slice promotion, uint64_t hash_seed)
{
    return key_hash(promotion, hash_seed ^ PROMOTION_SEED);
}

void prices_begin(struct buffer *out, struct hash128 buyer)
{
    encode_u8(out, PRICES_VERSION);
    encode_be64(out, buyer.high);
    encode_be64(out, buyer.low);
}

void prices_append(struct buffer *out, const struct price_item *item)
{
    encode_bytes(out, item->sku_id);
    encode_varint(out, (uint64_t)item->quantity);
    rows_put_money(out, &item->list);
    rows_put_money(out, &item->offered);
    encode_bytes(out, item->promotion);
    if (item->promotion.size > 0) {
        encode_u8(out, item->personalized);
        encode_varint(out, item->limit_total);
        encode_varint(out, item->limit_per_customer);
    }
}

void prices_open(struct price_reader *reader, struct slice prices)
{
    *reader = (struct price_reader){0};
    reader_init(&reader->reader, prices);
    if (read_u8(&reader->reader) != PRICES_VERSION) {
        reader_fail(&reader->reader);
    }
    reader->buyer.high = read_be64(&reader->reader);
    reader->buyer.low = read_be64(&reader->reader);
}

bool prices_next(struct price_reader *reader, struct price_item *out_item)
{
    struct reader *in = &reader->reader;
    if (in->failed || reader_left(in) == 0) {
        return false;
    }
    *out_item = (struct price_item){.sku_id = read_bytes(in)};
    out_item->quantity = level_clip(read_varint(in));
    rows_get_money(in, &out_item->list);
    rows_get_money(in, &out_item->offered);
    out_item->promotion = read_bytes(in);
    if (out_item->promotion.size > 0) {
        out_item->personalized = read_u8(in) != 0;
        out_item->limit_total = read_varint(in);
        out_item->limit_per_customer = read_varint(in);
    }
    return !in->failed;
}

static bool item_valid(const struct price_item *item, struct hash128 buyer)
{
    const struct inventory_money *list = &item->list, *offered = &item->offered;
    return item->quantity > 0 && item->sku_id.size > 0 &&
           item->sku_id.size <= INVENTORY_ID_BYTES_MAX &&
           item->promotion.size <= INVENTORY_ID_BYTES_MAX &&
           strcmp(list->currency, offered->currency) == 0 &&
           (offered->units < list->units ||
            (offered->units == list->units && offered->nanos <= list->nanos)) &&
           (item->limit_per_customer == 0 || buyer_known(buyer));
}

bool prices_valid(struct slice prices)
{
    struct price_reader reader;
    struct price_item item;
    uint32_t count = 0;
    for (prices_open(&reader, prices); prices_next(&reader, &item);) {
        if (++count > PRICE_ITEMS_MAX || !item_valid(&item, reader.buyer)) {
            return false;
        }
    }
    return !reader.reader.failed;
}

bool prices_cover(struct slice prices, const struct inventory_hold_line *lines,
                  uint32_t line_count)
{
    bool priced[INVENTORY_HOLD_LINES_MAX] = {false};
    struct price_reader reader;
    struct price_item item;
    uint32_t covered = 0;
    ASSERT(line_count <= INVENTORY_HOLD_LINES_MAX);
    for (prices_open(&reader, prices); prices_next(&reader, &item);) {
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
