/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Declares how a struct becomes a public message, as a field list of proto/mapping/mapping.h:
 *
 *     static REPLY_FIELDS(lot_reply, inventory_lot, Lot, lot,
 *         (TEXT, sku_id)
 *         (TIME, expire_time, expire_ms))
 *
 *     static Souk__V1__Lot *lot_reply(struct reply *reply, const struct inventory_lot *in);
 *
 * The function returns NULL only if the reply has failed. NUMBER and ENUM come from mapping.h.
 */
#ifndef SOUK_SERVER_SERVICE_CONVERT_REPLY_FIELDS_H
#define SOUK_SERVER_SERVICE_CONVERT_REPLY_FIELDS_H

#include "proto/mapping/mapping.h"
#include "server/service/convert/reply.h"

/* clang-format off */
#define REPLY_FIELDS(name, tag, Message, message, rows) \
    Souk__V1__##Message *name(struct reply *reply, const struct tag *in) \
    { \
        REPLY_BEGIN(reply, out, Message, message); \
        MAPPING_CLOSE(MAPPING_ENCODE_ODD rows) \
        return out; \
    }

/* (KIND, field, member): a slice, a C string, Unix milliseconds or money. */
#define REPLY_ROW(convert, address, ...) \
    out->MAPPING_FIELD(__VA_ARGS__) = convert(reply, address in->MAPPING_MEMBER(__VA_ARGS__));
#define MAPPING_ENCODE_TEXT(...) REPLY_ROW(reply_text, , __VA_ARGS__)
#define MAPPING_ENCODE_STRING(...) REPLY_ROW(reply_string, , __VA_ARGS__)
#define MAPPING_ENCODE_TIME(...) REPLY_ROW(reply_time, , __VA_ARGS__)
#define MAPPING_ENCODE_MONEY(...) REPLY_ROW(reply_money, &, __VA_ARGS__)
/* (VALUE, field, expression): anything else. It may use `in`, `out` and `reply`. */
#define MAPPING_ENCODE_VALUE(field, ...) out->field = __VA_ARGS__;
/* clang-format on */

#endif
