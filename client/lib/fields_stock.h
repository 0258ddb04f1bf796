/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of levels, movements and holds. */
#ifndef SOUK_CLIENT_LIB_FIELDS_STOCK_H
#define SOUK_CLIENT_LIB_FIELDS_STOCK_H

#include "client/include/souk/hold.h"
#include "client/include/souk/stock.h"
#include "client/lib/rows.h"
#include "proto/souk/v1/hold.pb-c.h"
#include "proto/souk/v1/stock.pb-c.h"

/* clang-format off */
API(stock_allotment, StockAllotment, souk_stock_allotment,
    (CHOICE, in->share > 0, NUMBER, share) (CHOICE, true, NUMBER, units)
    (TEXT, channel) (NUMBER, taken) (NUMBER, sold) (DECODED, NUMBER, left) (DECODED, NUMBER, available))

API_DECODER(stock_level, StockLevel, souk_stock_level,
    (IF, in->n_allotments > 0, EACH, allotments, allotments, allotment_count, stock_allotment)
    (IF, in->n_allotments > 0, NUMBER, common)
    (TEXT, sku_id) (TEXT, location_id) (NUMBER, on_hand) (NUMBER, held) (NUMBER, committed)
    (NUMBER, damaged) (NUMBER, quality_control) (NUMBER, safety_stock) (NUMBER, incoming)
    (NUMBER, backorder_limit) (NUMBER, available) (NUMBER, shortfall) (TEXT, etag) (TIME, update_time))

API_DECODER(movement, Movement, souk_movement,
    (MESSAGE, before, before, stock_level) (MESSAGE, after, after, stock_level)
    (MESSAGE, to_before, to_before, stock_level) (MESSAGE, to_after, to_after, stock_level)
    (TEXT, sku_id) (TEXT, location_id) (TEXT, to_location_id) (ENUM, reason) (TEXT, reference)
    (TEXT, hold_id) (TIME, log_time) (NUMBER, shard_id) (NUMBER, log_index) (NUMBER, log_sub))

API(hold_line, HoldLine, souk_hold_line,
    (TEXT, sku_id) (TEXT, location_id) (NUMBER, quantity)
    (DECODED, NUMBER, granted) (DECODED, NUMBER, fulfilled))

API_DECODER(hold, Hold, souk_hold,
    (EACH, lines, lines, line_count, hold_line)
    (TEXT, hold_id) (ENUM, state) (TEXT, owner) (TEXT, reference) (TIME, create_time)
    (TIME, expire_time) (TIME, end_time) (NUMBER, allow_backorder) (TEXT, channel))

#define POINT_ROWS (NUMBER, latitude_e7) (NUMBER, longitude_e7)
MAPPING_ENCODER(hold_point, struct souk_hold_create_request, Souk__V1__GeoPoint, souk__v1__geo_point,
    POINT_ROWS)

/* The caller adds the request id. */
API_ENCODER(create_hold_request, CreateHoldRequest, souk_hold_create_request,
    (EACH, lines, lines, line_count, hold_line)
    (TEXTS, replaces, replaces, replace_count)
    (IF, in->nearest, FLAT, near, hold_point)
    (TIME, request_time) (ENUM, mode) (TEXT, owner) (TEXT, reference) (DURATION, ttl)
    (NUMBER, allow_backorder) (TEXT, channel) (NUMBER, substitutes))

API_DECODER(batch_create_holds_result, BatchCreateHoldsResult, souk_hold_batch_create_result,
    STATUS_ROW (TEXT, hold_id) (TIME, expire_time) (NUMBER, replayed))
/* clang-format on */

#endif
