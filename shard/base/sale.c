/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/sale.h"

#include "shard/base/sale_wire.h"

WIRE_INLINE void sale_buyer_wire(struct wire *wire, struct sale_buyer *buyer)
{
    wire_hash_be(wire, &buyer->actor);
    wire_hash_be(wire, &buyer->answer_id);
    wire_slice(wire, &buyer->sealed_id);
    wire_slice(wire, &buyer->profile_id);
    wire_slice(wire, &buyer->session_id);
}
WIRE_ENCODER(struct sale_buyer, sale_buyer_wire, sale_buyer_encode)

bool sale_buyer_decode(struct slice bytes, struct sale_buyer *out)
{
    struct wire *wire = WIRE_READER(bytes, NULL);
    sale_buyer_wire(wire, out);
    return wire_finish(wire) == STATUS_OK && bytes.size <= SALE_BUYER_BYTES_MAX;
}

WIRE_INLINE void sale_line_wire(struct wire *wire, struct sale_line *line)
{
    wire_u64(wire, &line->version);
    WIRE_BYTE(wire, line->action);
    wire_slice(wire, &line->sku_id);
    wire_fixed(wire, &line->sku_hash);
    wire_quantity(wire, &line->quantity);
    wire_i64(wire, &line->at_ms);
    sale_price_wire(wire, &line->price);
    wire_require(wire,
                 line->version != 0 && line->action < SALE_ACTIONS && line->quantity > 0);
}
WIRE_ENCODER(struct sale_line, sale_line_wire, sale_line_encode)

bool sale_line_next(struct reader *reader, struct sale_line *out)
{
    if (reader_left(reader) == 0) {
        return false;
    }
    *out = (struct sale_line){0};
    sale_line_wire(WIRE_RESUME(reader, NULL), out);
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
