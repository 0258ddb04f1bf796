/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/sale.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/sale_wire.h"

enum {
    ACTION_HAS_VALUE = 0x80,
    UNIT_NANOS = 1000000000,
    NANO_DIGITS = 9,
};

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

WIRE_INLINE void sale_value_wire(struct wire *wire, struct sale_value *value)
{
    WIRE_BOUNDED(wire, value->flags, SALE_FLAGS);
    if (value->flags & SALE_HAS_TOTAL) {
        wire_quantity(wire, &value->kept);
        wire_quantity(wire, &value->total_units);
        WIRE_BOUNDED(wire, value->total_nanos, UNIT_NANOS - 1);
    }
    if (value->flags & SALE_HAS_COST) {
        wire_quantity(wire, &value->cost_units);
        WIRE_BOUNDED(wire, value->cost_nanos, UNIT_NANOS - 1);
    }
}

WIRE_INLINE void sale_line_wire(struct wire *wire, struct sale_line *line)
{
    wire_u64(wire, &line->version);
    const unsigned action = wire_byte(
        wire, line->action | wire_bit(line->value.flags != 0, ACTION_HAS_VALUE));
    WIRE_SET(wire, line->action, action % ACTION_HAS_VALUE);
    wire_slice(wire, &line->sku_id);
    wire_fixed(wire, &line->sku_hash);
    wire_quantity(wire, &line->quantity);
    wire_i64(wire, &line->at_ms);
    sale_price_wire(wire, &line->price);
    if (action & ACTION_HAS_VALUE) {
        sale_value_wire(wire, &line->value);
        wire_require(wire, line->value.flags != 0);
    }
    wire_require(wire, line->version != 0 && line->quantity > 0 &&
                           line->action <=
                               (line->value.flags != 0 ? SALE_RENAMED : SALE_RETURNED) &&
                           (line->action != SALE_RENAMED ||
                            (line->sku_hash < SALE_BUCKETS &&
                             sale_buyer_decode(line->sku_id, &(struct sale_buyer){0}))));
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

/* --- Values as text ------------------------------------------------------------------------- */

static size_t amount_print(char *text, size_t size, const char *name, int64_t units,
                           int32_t nanos)
{
    int digits = NANO_DIGITS;
    for (; digits > 2 && nanos % 10 == 0; digits--) {
        nanos /= 10;
    }
    return size + (size_t)snprintf(text + size, SALE_VALUE_TEXT_BYTES - size,
                                   "%s%" PRId64 ".%0*" PRId32, name, units, digits,
                                   nanos);
}

struct slice sale_value_print(const struct sale_value *value,
                              char text[SALE_VALUE_TEXT_BYTES])
{
    size_t size = 0;
    if (value->flags & SALE_MOVED) {
        return slice_from_string("moved");
    }
    if (value->flags & SALE_MONEY) {
        return slice_from_string(value->flags & SALE_CREDIT ? "credit" : "charge");
    }
    if (value->flags & SALE_HAS_TOTAL) {
        size =
            (size_t)snprintf(text, SALE_VALUE_TEXT_BYTES, "kept=%" PRId64, value->kept);
        size =
            amount_print(text, size, " total=", value->total_units, value->total_nanos);
    }
    if (value->flags & SALE_HAS_COST) {
        size = amount_print(text, size, " cost=", value->cost_units, value->cost_nanos);
    }
    return slice_of(text, size);
}

/* Takes the name and the digits after it off the text, and returns the number of digits. */
static size_t number_take(struct slice *text, const char *name, int64_t *out)
{
    const size_t first = strlen(name);
    size_t at = first;
    if (text->size <= first || memcmp(text->data, name, first) != 0) {
        return 0;
    }
    for (*out = 0; at < text->size && text->data[at] >= '0' && text->data[at] <= '9';
         at++) {
        if (__builtin_mul_overflow(*out, 10, out) ||
            __builtin_add_overflow(*out, text->data[at] - '0', out)) {
            return 0;
        }
    }
    *text = slice_of(text->data + at, text->size - at);
    return at - first;
}

static bool amount_take(struct slice *text, const char *name, int64_t *out_units,
                        int32_t *out_nanos)
{
    int64_t nanos = 0;
    size_t digits =
        number_take(text, name, out_units) > 0 ? number_take(text, ".", &nanos) : 0;
    for (; digits > 0 && digits < NANO_DIGITS; digits++) {
        nanos *= 10;
    }
    *out_nanos = (int32_t)nanos;
    return digits == NANO_DIGITS;
}

struct sale_value sale_value_parse(struct slice text)
{
    struct sale_value value = {0};
    if (slice_equal(text, slice_from_string("moved"))) {
        return (struct sale_value){.flags = SALE_MOVED | SALE_HAS_TOTAL};
    }
    const bool credit = slice_equal(text, slice_from_string("credit"));
    if (credit || slice_equal(text, slice_from_string("charge"))) {
        return (struct sale_value){.flags = credit ? SALE_CREDIT : SALE_CHARGE};
    }
    if (number_take(&text, "kept=", &value.kept) > 0 &&
        amount_take(&text, " total=", &value.total_units, &value.total_nanos)) {
        value.flags |= SALE_HAS_TOTAL;
    }
    if (amount_take(&text, " cost=", &value.cost_units, &value.cost_nanos)) {
        value.flags |= SALE_HAS_COST;
    }
    return text.size == 0 && value.flags != 0 ? value : (struct sale_value){0};
}

struct slice sale_value_without_cost(struct slice text)
{
    if (sale_value_parse(text).flags & SALE_HAS_COST) {
        do {
            text.size--;
        } while (text.data[text.size] != ' ');
    }
    return text;
}
