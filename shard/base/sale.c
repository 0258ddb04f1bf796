/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/sale.h"

#include <string.h>

void sale_buyer_encode(struct buffer *out, const struct sale_buyer *buyer)
{
    encode_be64(out, buyer->actor.high);
    encode_be64(out, buyer->actor.low);
    encode_be64(out, buyer->answer_id.high);
    encode_be64(out, buyer->answer_id.low);
    encode_bytes(out, buyer->sealed_id);
    encode_bytes(out, buyer->profile_id);
    encode_bytes(out, buyer->session_id);
}

bool sale_buyer_decode(struct slice bytes, struct sale_buyer *out)
{
    struct reader reader;
    reader_init(&reader, bytes);
    out->actor.high = read_be64(&reader);
    out->actor.low = read_be64(&reader);
    out->answer_id.high = read_be64(&reader);
    out->answer_id.low = read_be64(&reader);
    out->sealed_id = read_bytes(&reader);
    out->profile_id = read_bytes(&reader);
    out->session_id = read_bytes(&reader);
    return reader_finish(&reader) == STATUS_OK && bytes.size <= SALE_BUYER_BYTES_MAX;
}

void sale_price_encode(struct buffer *out, const struct sale_price *price)
{
    encode_bytes(out, slice_from_string(price->currency));
    encode_zigzag(out, price->units);
    encode_zigzag(out, price->nanos);
}

struct sale_price sale_price_decode(struct reader *reader)
{
    struct sale_price price = {0};
    struct slice currency = read_bytes(reader);
    price.units = read_zigzag(reader);
    int64_t nanos = read_zigzag(reader);
    if (currency.size >= sizeof price.currency || nanos < INT32_MIN ||
        nanos > INT32_MAX) {
        reader_fail(reader);
    } else if (currency.size > 0) {
        memcpy(price.currency, currency.data, currency.size);
        price.nanos = (int32_t)nanos;
    }
    return price;
}

void sale_line_encode(struct buffer *out, const struct sale_line *line)
{
    encode_varint(out, line->version);
    encode_u8(out, (uint8_t)line->action);
    encode_bytes(out, line->sku_id);
    encode_le64(out, line->sku_hash);
    encode_varint(out, (uint64_t)line->quantity);
    encode_zigzag(out, line->at_ms);
    sale_price_encode(out, &line->price);
}

bool sale_line_next(struct reader *reader, struct sale_line *out)
{
    if (reader->failed || reader_left(reader) == 0) {
        return false;
    }
    out->version = read_varint(reader);
    uint8_t action = read_u8(reader);
    out->sku_id = read_bytes(reader);
    out->sku_hash = read_le64(reader);
    uint64_t quantity = read_varint(reader);
    out->at_ms = read_zigzag(reader);
    out->price = sale_price_decode(reader);
    if (out->version == 0 || action >= SALE_ACTIONS || quantity == 0 ||
        quantity > INT64_MAX) {
        reader_fail(reader);
        return false;
    }
    out->action = (enum sale_action)action;
    out->quantity = (int64_t)quantity;
    return !reader->failed;
}

bool sale_lines_valid(struct slice lines)
{
    struct sale_line line;
    struct reader reader;
    reader_init(&reader, lines);
    while (sale_line_next(&reader, &line)) {
    }
    return !reader.failed;
}
