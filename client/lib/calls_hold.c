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

API_ENCODER(buyer, Buyer, souk_buyer, ACTOR_ROWS (TEXT, profile_id) (TEXT, session_id) (TEXT, answer_id))

static enum status nested_create_encode(const struct souk_hold_create_for_buyer_request *in,
                                        Souk__V1__CreateHoldRequest *out, struct arena *arena)
{
    return hold_create_input_encode(&in->create, out, arena);
}

static enum status nested_commit_encode(const struct souk_hold_commit_for_buyer_request *in,
                                        Souk__V1__CommitHoldRequest *out, struct arena *arena)
{
    return hold_commit_input_encode(&in->commit, out, arena);
}

KEYED_CALL(hold_create_for_buyer, hold, CreateHold, create_hold,
    souk_hold_create_for_buyer_request,
    (CUSTOM, nested_create) (MESSAGE, buyer, buyer, buyer) (TEXT, quote_token),
    souk_hold_reply, HOLD_ROWS);

KEYED_CALL(hold_commit_for_buyer, hold, CommitHold, commit_hold,
    souk_hold_commit_for_buyer_request, (CUSTOM, nested_commit) (MESSAGE, buyer, buyer, buyer),
    souk_hold_reply, CHANGED_ROWS (NUMBER, retaken));

CALL(hold_list_orders, hold, ListOrders, list_orders,
    souk_hold_list_orders_request, ACTOR_ROWS (NUMBER, page_size) (TEXT, page_token),
    souk_hold_list_reply, (EACH, orders, holds, hold_count, hold) (TEXT, next_page_token));

API_DECODER(order_buyer, OrderBuyer, souk_order_buyer, (TEXT, hold_id) (TEXT, current_customer_id) ACTOR_ROWS)

CALL(hold_get_buyers, hold, BatchGetBuyers, batch_get_buyers,
    souk_hold_get_buyers_request, (TEXTS, hold_ids, hold_ids, hold_id_count),
    souk_hold_get_buyers_reply, (EACH, buyers, buyers, buyer_count, order_buyer));

/* Asking twice settles nothing more, so it is retried like a read. */
CALL(outcome_get, outcome, GetOutcome, get_outcome,
    souk_outcome_get_request,
    (TEXT, request_id) (TIME, request_time)
    (CHOICE, in->sku_id != NULL, TEXT, sku_id)
    (CHOICE, in->location_id != NULL, TEXT, location_id)
    (CHOICE, in->hold_id != NULL, TEXT, hold_id),
    souk_outcome_reply, (ENUM, outcome) STATUS_ROW (TEXT, hold_id) STAMP_ROW);
/* clang-format on */
