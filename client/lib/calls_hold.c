/* SPDX-License-Identifier: Apache-2.0 */
/* The unary calls of souk.v1.HoldService and souk.v1.OutcomeService. */
#include "client/include/souk/outcome.h"
#include "client/lib/call_rows.h"
#include "client/lib/fields_stock.h"
#include "proto/souk/v1/hold.grpc-c.h"
#include "proto/souk/v1/outcome.grpc-c.h"

/* clang-format off */
#define HOLD_ROWS (MESSAGE, hold, hold, hold) STAMP_ROW
#define CHANGED_ROWS HOLD_ROWS (NUMBERS, pending_shards, pending_shards, pending_shard_count, UINT32_MAX)

KEYED_CALL(hold_create, hold, CreateHold, create_hold,
    souk_hold_create_request, (CUSTOM, create_hold_request) (KEY, request_id),
    souk_hold_reply, HOLD_ROWS);

KEYED_CALL(hold_batch_create, hold, BatchCreateHolds, batch_create_holds,
    souk_hold_batch_create_request, (EACH, requests, requests, request_count, hold_create_input),
    souk_hold_batch_create_reply, (EACH, results, results, result_count, batch_create_holds_result));

CALL(hold_get, hold, GetHold, get_hold,
    souk_hold_get_request, (TEXT, hold_id) (READ, read),
    souk_hold_reply, HOLD_ROWS);

CALL(hold_list, hold, ListHolds, list_holds,
    souk_hold_list_request, (TEXT, owner) PAGE_ROWS,
    souk_hold_list_reply, (EACH, holds, holds, hold_count, hold) (TEXT, next_page_token));

WRITE_CALL(hold_extend, hold, ExtendHold, extend_hold,
    souk_hold_extend_request, (TEXT, hold_id) (DURATION, ttl),
    souk_hold_reply, CHANGED_ROWS);

WRITE_CALL(hold_commit, hold, CommitHold, commit_hold,
    souk_hold_end_request,
    (TEXT, hold_id) (EACH, lines, lines, line_count, hold_line)
    (IF, in->retake, VALUE, late_commit, SOUK__V1__LATE_COMMIT__LATE_COMMIT_RETAKE),
    souk_hold_reply, CHANGED_ROWS (NUMBER, retaken));

WRITE_CALL(hold_release, hold, ReleaseHold, release_hold,
    souk_hold_end_request, (TEXT, hold_id), souk_hold_reply, CHANGED_ROWS);

WRITE_CALL(hold_fulfil, hold, FulfilHold, fulfil_hold,
    souk_hold_end_request, (TEXT, hold_id), souk_hold_reply, CHANGED_ROWS);

WRITE_CALL(hold_cancel, hold, CancelHold, cancel_hold,
    souk_hold_end_request, (TEXT, hold_id), souk_hold_reply, CHANGED_ROWS);

/* Asking twice settles nothing more, so it is retried like a read. */
CALL(outcome_get, outcome, GetOutcome, get_outcome,
    souk_outcome_get_request,
    (TEXT, request_id) (TIME, request_time)
    (CHOICE, in->sku_id != NULL, TEXT, sku_id)
    (CHOICE, in->location_id != NULL, TEXT, location_id)
    (CHOICE, in->hold_id != NULL, TEXT, hold_id),
    souk_outcome_reply, (ENUM, outcome) STATUS_ROW (TEXT, hold_id) STAMP_ROW);
/* clang-format on */
