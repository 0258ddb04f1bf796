/* SPDX-License-Identifier: Apache-2.0 */
/* The unary calls of souk.v1.StockService. */
#include "client/lib/call_rows.h"
#include "client/lib/fields_stock.h"
#include "proto/souk/v1/stock.grpc-c.h"

/* clang-format off */
#define LEVEL_ROWS (MESSAGE, level, level, stock_level) STAMP_ROW
#define LEVELS_ROW (EACH, levels, levels, level_count, stock_level)
#define CAUSE_ROWS (ENUM, reason) (TEXT, reference) (TIME, occurred_time)

/* --- Reads ------------------------------------------------------------------------------- */

CALL(stock_get, stock, GetStockLevel, get_stock_level,
    souk_stock_get_request, (TEXT, sku_id) (TEXT, location_id) (READ, read) (TEXT, channel),
    souk_stock_level_reply, LEVEL_ROWS);

CALL(stock_batch_get, stock, BatchGetStockLevels, batch_get_stock_levels,
    souk_stock_batch_get_request,
    (TEXTS, sku_ids, sku_ids, sku_id_count) (TEXTS, location_ids, location_ids, location_id_count)
    (READ, read) (TEXT, channel),
    souk_stock_batch_get_reply, LEVELS_ROW (TEXTS, missing_sku_ids, missing_sku_ids, missing_count));

CALL(stock_list, stock, ListStockLevels, list_stock_levels,
    souk_stock_list_request, (TEXT, sku_id) (TEXT, channel) PAGE_ROWS,
    souk_stock_list_reply, LEVELS_ROW (TEXT, next_page_token) STAMPS_ROW);

API_ENCODER(geo_point, GeoPoint, souk_stock_check_request, POINT_ROWS)

API_ENCODER(availability_line, AvailabilityLine, souk_stock_check_line,
    (TEXT, sku_id) (NUMBER, quantity) (TEXT, location_id))

API_DECODER(availability_result, AvailabilityResult, souk_stock_check_result,
    STATUS_ROW (NUMBER, requested) (NUMBER, available) (TEXT, location_id) (NUMBER, location_available)
    (VALUE, distance_m, -1) (CHOICE, true, NUMBER, distance_m))

CALL(stock_check, stock, CheckAvailability, check_availability,
    souk_stock_check_request,
    (EACH, lines, lines, line_count, availability_line)
    (TEXTS, location_ids, location_ids, location_id_count)
    (IF, in->nearest, FLAT, near, geo_point) (TEXT, channel) (NUMBER, allow_backorder) (READ, read),
    souk_stock_check_reply,
    (EACH, results, results, result_count, availability_result) (NUMBER, all_available));

CALL(movement_list, stock, ListMovements, list_movements,
    souk_movement_list_request,
    (TEXT, sku_id) (TEXT, location_id) (TIME, start_time) (TIME, end_time) (TEXT, reference)
    (NUMBER, with_deleted) PAGE_ROWS,
    souk_movement_list_reply,
    (EACH, movements, movements, movement_count, movement) (TEXT, next_page_token) STAMP_ROW STAMPS_ROW);

/* --- Writes ------------------------------------------------------------------------------ */

API_ENCODER(stock_adjustment, StockAdjustment, souk_stock_adjust_request,
    (TEXT, sku_id) (TEXT, location_id) (NUMBER, quantity) (ENUM, bucket) CAUSE_ROWS)

WRITE_CALL(stock_adjust, stock, AdjustStock, adjust_stock,
    souk_stock_adjust_request, (FLAT, adjustment, stock_adjustment),
    souk_stock_level_reply, LEVEL_ROWS);

API_DECODER(batch_adjust_stock_result, BatchAdjustStockResult, souk_stock_batch_adjust_result,
    STATUS_ROW (MESSAGE, level, level, stock_level) (NUMBER, replayed))

KEYED_CALL(stock_batch_adjust, stock, BatchAdjustStock, batch_adjust_stock,
    souk_stock_batch_adjust_request, (EACH, requests, requests, request_count, stock_adjust_input),
    souk_stock_batch_adjust_reply, (EACH, results, results, result_count, batch_adjust_stock_result));

MAPPING_ENCODER(lot_adjustment, struct souk_stock_lot_adjustment, Souk__V1__AdjustStockRequest,
    souk__v1__adjust_stock_request, (BASE, adjust, stock_adjust_input) (LOT, out->adjustment))

KEYED_CALL(stock_batch_adjust_lots, stock, BatchAdjustStock, batch_adjust_stock,
    souk_stock_batch_adjust_lots_request, (EACH, requests, requests, request_count, lot_adjustment),
    souk_stock_batch_adjust_reply, (EACH, results, results, result_count, batch_adjust_stock_result));

WRITE_CALL(stock_set, stock, SetStock, set_stock,
    souk_stock_set_request,
    (TEXT, sku_id) (TEXT, location_id) CAUSE_ROWS CHANGE_ROWS
    (CHOICE, in->keep_on_hand, NUMBER, keep_on_hand) (CHOICE, true, NUMBER, on_hand)
    (CHOICE, in->condition == SOUK_STOCK_IF_ON_HAND, NUMBER, expected_on_hand)
    (CHOICE, in->condition == SOUK_STOCK_IF_ETAG, TEXT, etag),
    souk_stock_level_reply, LEVEL_ROWS);

WRITE_CALL(stock_allot, stock, AllotStock, allot_stock,
    souk_stock_allot_request,
    (TEXT, sku_id) (TEXT, location_id) (TEXT, etag)
    (EACH, allotments, allotments, allotment_count, stock_allotment),
    souk_stock_level_reply, LEVEL_ROWS);

WRITE_CALL(stock_move, stock, MoveStock, move_stock,
    souk_stock_move_request,
    (TEXT, sku_id) (TEXT, from_location_id) (ENUM, from_bucket) (TEXT, to_location_id)
    (ENUM, to_bucket) (NUMBER, quantity) CAUSE_ROWS,
    souk_stock_move_reply,
    (MESSAGE, from_level, from_level, stock_level) (MESSAGE, to_level, to_level, stock_level) STAMP_ROW);

/* --- Counts ------------------------------------------------------------------------------ */

#define COUNT_ROWS \
    (TEXT, location_id) (TIME, start_time) (NUMBER, lines) (NUMBER, changed) (NUMBER, units_found) \
    (NUMBER, units_lost)

WRITE_CALL(count_start, stock, StartCount, start_count,
    souk_count_start_request, (TEXT, count_id) (TEXT, location_id) (ENUM, baseline),
    souk_count_start_reply, (TEXT, count_id) (TEXT, location_id) (TIME, start_time));

API_ENCODER(counted_line, CountedLine, souk_counted_line, (TEXT, sku_id) (NUMBER, counted))

WRITE_CALL(count_submit, stock, SubmitCount, submit_count,
    souk_count_submit_request, (TEXT, count_id) (EACH, lines, lines, line_count, counted_line),
    souk_count_submit_reply, (NUMBER, lines));

WRITE_CALL(count_close, stock, CloseCount, close_count,
    souk_count_close_request, (TEXT, count_id) (NUMBER, discard),
    souk_count_close_reply, COUNT_ROWS (NUMBER, missing) (NUMBER, cut));

API_DECODER(count_difference, CountDifference, souk_count_difference,
    (TEXT, sku_id) (NUMBER, counted) (NUMBER, expected))

CALL(count_get, stock, GetCount, get_count,
    souk_count_get_request, (TEXT, count_id) (READ, read),
    souk_count_get_reply,
    (TEXT, count_id) COUNT_ROWS (EACH, differences, differences, difference_count, count_difference)
    (VALUE, baseline, in->baseline == SOUK__V1__COUNT_BASELINE__COUNT_BASELINE_SUBMIT
        ? SOUK_COUNT_FROM_SUBMIT : SOUK_COUNT_FROM_START));
/* clang-format on */
