/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/order_notes.h"

#include "shard/base/wire.h"

static void order_note_wire(struct wire *wire, struct order_note *note)
{
    WIRE_BYTE(wire, note->kind);
    WIRE_BYTE(wire, note->reported);
    wire_fixed(wire, &note->sku_hash);
    WIRE_VARINT(wire, note->units);
    WIRE_SET(wire, note->units, note->units & INT64_MAX);
    wire_i64(wire, &note->at_ms);
    wire_slice(wire, &note->sku_id);
}

void order_note_encode(struct buffer *out, const struct order_note *note)
{
    struct order_note kept = *note;
    if (note->kind != CUSTOMER_EVENT_PURCHASE) {
        kept.at_ms = 0;
        kept.sku_id.size = 0;
    }
    order_note_wire(WIRE_WRITER(out), &kept);
}

bool order_note_next(struct reader *reader, struct order_note *out)
{
    if (reader_left(reader) == 0) {
        return false;
    }
    order_note_wire(WIRE_RESUME(reader, NULL), out);
    return !reader->failed;
}

struct order_balance order_notes_balance(struct slice notes,
                                         enum customer_event_kind kind, uint64_t sku_hash)
{
    struct order_balance balance = {0};
    struct order_note note;
    struct reader reader;
    reader_init(&reader, notes);
    while (order_note_next(&reader, &note)) {
        if (note.kind != kind || note.sku_hash != sku_hash) {
            continue;
        }
        balance.reported |= note.reported;
        if (note.reported) {
            balance.ahead -= note.units < balance.ahead ? note.units : balance.ahead;
        } else if (__builtin_add_overflow(balance.ahead, note.units, &balance.ahead)) {
            balance.ahead = INT64_MAX;
        }
    }
    return balance;
}
