/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kinds of row (proto/mapping) that libsouk adds for its public structs. A struct borrows the
 * texts of its message, and the reverse. libsouk's arenas have no limit, so no conversion fails.
 */
#ifndef SOUK_CLIENT_LIB_ROWS_H
#define SOUK_CLIENT_LIB_ROWS_H

#include "client/include/souk/common.h"
#include "proto/mapping/mapping.h"
#include "proto/souk/v1/common.pb-c.h"

char *convert_text(const char *text); /* NULL becomes "" */
/* An array of n pointers to n messages of `size` bytes, each zeroed. */
void *convert_array(struct arena *arena, size_t count, size_t size, void ***out_pointers);
/* 0, no currency, no options and no paths become NULL. */
Google__Protobuf__Timestamp *convert_time(struct arena *arena, int64_t time_ms);
Google__Protobuf__Duration *convert_duration(struct arena *arena, int64_t duration_ms);
Souk__V1__Money *convert_money(struct arena *arena, const struct souk_money *money);
Souk__V1__ReadOptions *convert_read(struct arena *arena, const struct souk_read *read);
struct Google__Protobuf__FieldMask *convert_mask(struct arena *arena,
                                                 const char *const *paths, size_t count);
int64_t convert_time_back(const Google__Protobuf__Timestamp *time);
void convert_money_back(const Souk__V1__Money *money, struct souk_money *out_money);

/* Makes the field the case of its oneof; false if that has a case already. */
bool convert_choose(ProtobufCMessage *message, const char *field);
bool convert_is_chosen(const ProtobufCMessage *message, const char *field);

/* clang-format off */
/* The mapping `name` of the message of souk.v1 with that name, in one direction or both.
 * name_message returns a new message. */
#define API_ENCODER(name, Message, Struct, rows) \
    MAPPING_ENCODER(name, struct Struct, Souk__V1__##Message, souk__v1__##name, rows) \
    __attribute__((unused)) static inline Souk__V1__##Message * \
    name##_message(struct arena *arena, const struct Struct *in) \
    { \
        Souk__V1__##Message *out = arena_alloc(arena, sizeof *out); \
        (void)name##_encode(in, out, arena); \
        return out; \
    }
#define API_DECODER(name, Message, Struct, rows) \
    MAPPING_DECODER(name, struct Struct, Souk__V1__##Message, souk__v1__##name, rows)
#define API(name, Message, Struct, rows) \
    API_ENCODER(name, Message, Struct, rows) API_DECODER(name, Message, Struct, rows)

/* (TEXT, field, member) */
#define MAPPING_ENCODE_TEXT(...) \
    out->MAPPING_FIELD(__VA_ARGS__) = convert_text(in->MAPPING_MEMBER(__VA_ARGS__));
#define MAPPING_DECODE_TEXT MAPPING_DECODE_NUMBER

/* (TEXTS, field, member, count) */
#define MAPPING_ENCODE_TEXTS(field, member, count) \
    out->field = mapping_borrow(in->member); out->n_##field = in->count;
#define MAPPING_DECODE_TEXTS(field, member, count) \
    out->member = (const char *const *)in->field; out->count = in->n_##field;

/* (EACH, field, member, count, mapping): a LIST of any length. */
#define MAPPING_ENCODE_EACH(field, member, count, mapping) \
    MAPPING_ENCODE_LIST(field, member, count, UINT32_MAX, mapping)
#define MAPPING_DECODE_EACH(field, member, count, mapping) \
    MAPPING_DECODE_LIST(field, member, count, UINT32_MAX, mapping)

/* (TIME, field) and (DURATION, field): milliseconds in the member field_ms. */
#define MAPPING_ENCODE_TIME(field) out->field = convert_time(arena, in->field##_ms);
#define MAPPING_DECODE_TIME(field) out->field##_ms = convert_time_back(in->field);
#define MAPPING_ENCODE_DURATION(field) out->field = convert_duration(arena, in->field##_ms);

/* (MONEY, field), (READ, field) and (MASK, field) */
#define MAPPING_ENCODE_MONEY(field) out->field = convert_money(arena, &in->field);
#define MAPPING_DECODE_MONEY(field) convert_money_back(in->field, &out->field);
#define MAPPING_ENCODE_READ(field) out->field = convert_read(arena, &in->field);
#define MAPPING_ENCODE_MASK(field) out->field = convert_mask(arena, in->field, in->field##_count);

/* For one direction: (VALUE, target, expression) and (IF, condition, KIND, ...). */
#define MAPPING_ENCODE_VALUE(target, expression) out->target = (expression);
#define MAPPING_DECODE_VALUE MAPPING_ENCODE_VALUE
#define MAPPING_ENCODE_IF(condition, kind, ...) if (condition) { MAPPING_ENCODE_##kind(__VA_ARGS__) }
#define MAPPING_DECODE_IF(condition, kind, ...) if (condition) { MAPPING_DECODE_##kind(__VA_ARGS__) }

/* (CHOICE, condition, KIND, field, ...): a field of a oneof. The first whose condition holds is sent. */
#define MAPPING_ENCODE_CHOICE(condition, kind, ...) \
    if ((condition) && convert_choose(&out->base, ROWS_NAME(MAPPING_FIELD(__VA_ARGS__)))) { \
        MAPPING_ENCODE_##kind(__VA_ARGS__) \
    }
#define MAPPING_DECODE_CHOICE(condition, kind, ...) \
    if (convert_is_chosen(&in->base, ROWS_NAME(MAPPING_FIELD(__VA_ARGS__)))) { \
        MAPPING_DECODE_##kind(__VA_ARGS__) \
    }
#define ROWS_NAME(field) ROWS_QUOTE(field)
#define ROWS_QUOTE(field) #field

/* (BASE, member, mapping): the first row of a struct that extends a released one. */
#define MAPPING_ENCODE_BASE(member, mapping) TRY(mapping##_encode(&in->member, out, arena));

/* (LOT, message): the member `units`, a struct souk_stock_lot. */
#define MAPPING_ENCODE_LOT(message) \
    (message)->lot = convert_text(in->units.lot); \
    (message)->serials = mapping_borrow(in->units.serials); \
    (message)->n_serials = in->units.serial_count; \
    (message)->expire_time = convert_time(arena, in->units.expire_time_ms);

/* Rows that many messages have. */
#define ACTOR_ROWS \
    (CHOICE, in->customer_id != NULL, TEXT, customer_id) (CHOICE, in->visitor_id != NULL, TEXT, visitor_id)
#define CHANGE_ROWS \
    (CHOICE, in->set_damaged, NUMBER, damaged) \
    (CHOICE, in->set_quality_control, NUMBER, quality_control) \
    (CHOICE, in->set_incoming, NUMBER, incoming) \
    (CHOICE, in->set_safety_stock, NUMBER, safety_stock) \
    (CHOICE, in->set_backorder_limit, NUMBER, backorder_limit)
#define PAGE_ROWS (NUMBER, page_size) (TEXT, page_token) (READ, read)
#define STAMP_ROW (MESSAGE, stamp, stamp, read_stamp)
#define STAMPS_ROW (EACH, stamps, stamps, stamp_count, read_stamp)
#define STATUS_ROW (MESSAGE, status, status, item_status)
#define TIMES_ROWS (DECODED, TIME, create_time) (DECODED, TIME, update_time)

API_DECODER(read_stamp, ReadStamp, souk_stamp,
    (NUMBER, shard_id) (NUMBER, range_epoch) (NUMBER, log_index) (TIME, log_time) (NUMBER, leader))

API_DECODER(item_status, ItemStatus, souk_item_status,
    (ENUM, code) (TEXT, reason) (TEXT, message) (TEXT, field))
/* clang-format on */

#endif
