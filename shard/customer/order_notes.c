/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/order_notes.h"

void order_note_encode(struct buffer *out, const struct order_note *note)
{
    bool purchase = note->kind == CUSTOMER_EVENT_PURCHASE;
    encode_u8(out, (uint8_t)note->kind);
    encode_u8(out, note->reported);
    encode_le64(out, note->sku_hash);
    encode_varint(out, (uint64_t)note->units);
    encode_zigzag(out, purchase ? note->at_ms : 0);
    encode_bytes(out, purchase ? note->sku_id : slice_of(NULL, 0));
}

bool order_note_next(struct reader *reader, struct order_note *out)
{
    if (reader->failed || reader_left(reader) == 0) {
        return false;
    }
    out->kind = (enum customer_event_kind)read_u8(reader);
    out->reported = read_u8(reader) != 0;
    out->sku_hash = read_le64(reader);
    out->units = (int64_t)(read_varint(reader) & INT64_MAX);
    out->at_ms = read_zigzag(reader);
    out->sku_id = read_bytes(reader);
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
