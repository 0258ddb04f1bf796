/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.HoldService: shipping, cancelling, editing, moving, returning and merging. */

#include "proto/souk/v1/order.pb-c.h"
#include "server/access/warehouse.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/hold/hold_change.h"
#include "server/service/price/quote_token.h"
#include "shard/inventory/level_rules.h"
#include "shard/inventory/order_details.h"

HOLD_CHANGE_REPLY(fulfil_hold, FulfilHold)
HOLD_CHANGE_REPLY(merge_holds, MergeHolds)
HOLD_CHANGE_REPLY(move_hold, MoveHold)
HOLD_CHANGE_REPLY(undo_shipment, UndoShipment)

#define REFUND_REPLY(method, Method)                                                     \
    RPC_REPLY(method##_done, Method, method)                                             \
    {                                                                                    \
        HOLD_CHANGED(one, reply, response);                                              \
        response->refund = reply_money(reply, &one->outcome->inventory.refund);          \
    }
REFUND_REPLY(cancel_hold, CancelHold)
REFUND_REPLY(edit_hold, EditHold)
REFUND_REPLY(return_hold, ReturnHold)

/* --- Lines into items ------------------------------------------------------------------ */

/* A line of any of the requests. */
struct order_line {
    enum order_action action; /* 0: a return that contradicts itself */
    const char *sku_id;
    const char *location_id;
    int64_t quantity;
    const char *lot; /* NULL: the message has no lot and no serials */
    char *const *serials;
    size_t serial_count;
    const char *to_location_id; /* may be NULL, as may the next */
    const char *reference;
    uint32_t line_id;
};

#define LINE_UNITS(line)                                                                 \
    .sku_id = (line)->sku_id, .location_id = (line)->location_id,                        \
    .quantity = (line)->quantity, .line_id = (line)->line_id
#define LINE_TRACE(line)                                                                 \
    .lot = (line)->lot, .serials = (line)->serials, .serial_count = (line)->n_serials

struct order_lines {
    const char *feature; /* for the error below `level` */
    const void *request;
    size_t count;
    struct order_line (*get)(const void *request, size_t index);
    uint32_t level;
    const Google__Protobuf__Timestamp *occurred_time; /* may be NULL */
    const char *quote_token;                          /* likewise */
};

static enum status order_take_location(size_t index, const char *leaf, const char *text,
                                       struct slice *out, struct problem *problem)
{
    return text == NULL || text[0] == '\0'
               ? STATUS_OK
               : check_id_at((struct check_place){"lines", index, leaf}, text, out,
                             problem);
}

static enum status order_take_line(const struct order_line *line, size_t index,
                                   struct arena *arena, struct inventory_order_item *out,
                                   struct problem *problem)
{
    struct problem fault;
    *out =
        (struct inventory_order_item){.action = line->action, .quantity = line->quantity};
    TRY(check_id_at((struct check_place){"lines", index, ".sku_id"}, line->sku_id,
                    &out->sku_id, problem));
    TRY(order_take_location(index, ".location_id", line->location_id, &out->location_id,
                            problem));
    TRY(order_take_location(index, ".to_location_id", line->to_location_id,
                            &out->to_location_id, problem));
    REJECT_IF(line->quantity <= 0, FIELD_PATH("lines[%zu].quantity", index),
              "must be at least one unit");
    REJECT_IF(line->action == 0, FIELD_PATH("lines[%zu]", index),
              "set at most one of damaged, inspect and lost; lost units "
              "have no destination, lot or serial numbers");
    out->line_id = line->action != ORDER_ADD ? line->line_id : 0;
    if (line->reference != NULL && line->reference[0] != '\0') {
        TRY(check_text(FIELD_PATH("lines[%zu].reference", index), line->reference,
                       INVENTORY_REFERENCE_BYTES_MAX, &out->reference, problem));
        REJECT_IF(line->action != ORDER_ADD, FIELD_PATH("lines[%zu].reference", index),
                  "names a new line; select an existing one with line_id");
    }
    if (line->lot == NULL) {
        return STATUS_OK;
    }
    TRY(intake_trace(line->lot, line->serials, line->serial_count, arena, &out->trace,
                     problem));
    if (inventory_trace_check(&out->trace, out->quantity, &fault) != STATUS_OK) {
        return problem_set(problem, fault.status,
                           FIELD_PATH("lines[%zu].%.16s", index, fault.field),
                           "lines[%zu].%s", index, fault.message);
    }
    return STATUS_OK;
}

static enum status order_take(struct edge *edge, const struct order_lines *lines,
                              struct inventory_order *out, struct problem *problem)
{
    const struct settings *settings = edge->service->settings;
    TRY(service_require_level(edge->service, lines->level, lines->feature, problem));
    if (lines->occurred_time != NULL) {
        TRY(service_require_level(edge->service, FEATURE_LEVEL_3, "occurred_time",
                                  problem));
        TRY(check_time("occurred_time", lines->occurred_time, &out->occurred_ms,
                       problem));
    }
    struct quote_token quote = {0};
    if (lines->quote_token != NULL && lines->quote_token[0] != '\0') {
        TRY(service_require_level(edge->service, FEATURE_LEVEL_3, "quote_token",
                                  problem));
        TRY(quote_token_read(edge->service, lines->quote_token, edge->arena, &quote,
                             problem));
        TRY(quote_token_check_order(&quote, out->hold_id, problem));
        out->prices = quote.prices;
        out->quote_expire_ms = quote.expire_ms;
        out->quote_accounts = quote.accounts;
    }
    TRY(check_count("lines", lines->count, out->close_all || out->all != 0 ? 0 : 1,
                    (size_t)settings->hold_lines_max, problem));
    struct inventory_order_item *items =
        arena_alloc(edge->arena, (lines->count + 1) * sizeof *items);
    TRY(check_allocated("lines", items, problem));
    for (size_t i = 0; i < lines->count; i++) {
        const struct order_line line = lines->get(lines->request, i);
        TRY(order_take_line(&line, i, edge->arena, &items[i], problem));
        if (items[i].action == ORDER_ADD) {
            TRY(quote_places_apply(&quote.places, items[i].sku_id, &items[i].location_id,
                                   problem));
        }
    }
    out->items = items;
    out->item_count = (uint32_t)lines->count;
    out->lines_max = (uint32_t)settings->hold_lines_max;
    out->prepare_ms = settings->hold_prepare_ms;
    return STATUS_OK;
}

static enum status order_take_id(const struct service *service, const char *field,
                                 const char *id, struct inventory_order *out,
                                 struct problem *problem)
{
    TRY(id[0] != '\0' ? service_require_level(service, RULE_ORDER_REPORTS, field, problem)
                      : STATUS_OK);
    return check_text(field, id, INVENTORY_REFERENCE_BYTES_MAX, &out->fact_id, problem);
}

static enum status order_propose(struct edge_one *one, struct inventory_command *command,
                                 const struct order_lines *lines, edge_finish *finish,
                                 struct problem *problem)
{
    TRY(order_take(&one->edge, lines, &command->order, problem));
    hold_propose(one, command, finish);
    return STATUS_OK;
}

struct order_deferred {
    struct inventory_command command;
    edge_finish *finish;
};

static void order_found(struct edge_one *one)
{
    struct order_deferred *deferred = one->user;
    if (hold_found(one)) {
        deferred->command.order.copy = one->answer.inventory.order_copy;
        hold_propose(one, &deferred->command, deferred->finish);
    }
}

/* order_propose, after the order has been read with a query of this kind. */
static enum status order_read_first(struct edge_one *one,
                                    struct inventory_command *command,
                                    const struct order_lines *lines,
                                    enum inventory_query_kind kind, edge_finish *finish,
                                    struct problem *problem)
{
    struct order_deferred *deferred = arena_alloc(one->edge.arena, sizeof *deferred);
    TRY(edge_allocated(deferred, problem));
    TRY(order_take(&one->edge, lines, &command->order, problem));
    *deferred = (struct order_deferred){.command = *command, .finish = finish};
    one->user = deferred;
    one->query = (struct replica_query){
        .kind = REPLICA_QUERY_INVENTORY,
        .inventory = {.kind = kind, .hold_id = command->order.hold_id}};
    edge_ask(one, SHARD_MAP_SKU, command->order.hold_id.anchor, order_found);
    return STATUS_OK;
}

/* --- Shipping and cancelling ----------------------------------------------------------- */

static struct order_line order_shipment_line(const void *message, size_t index)
{
    const Souk__V1__FulfilHoldRequest *request = message;
    const Souk__V1__ShipmentLine *line = request->lines[index];
    return (struct order_line){.action =
                                   request->already_deducted ? ORDER_CLOSE : ORDER_SHIP,
                               LINE_UNITS(line),
                               LINE_TRACE(line)};
}

RPC_INTAKE(FulfilHold, edge_one, one)
{
    const struct order_lines lines = {.feature =
                                          "FulfilHold with lines or already_deducted",
                                      .request = request,
                                      .count = request->n_lines,
                                      .get = order_shipment_line,
                                      .level = FEATURE_LEVEL_2,
                                      .occurred_time = request->occurred_time};
    bool whole = request->n_lines == 0 && !request->already_deducted &&
                 request->occurred_time == NULL && request->shipment_id[0] == '\0';
    struct inventory_command command = {.kind = whole ? INVENTORY_HOLD_FULFIL
                                                      : INVENTORY_ORDER_CHANGE};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    if (whole) {
        command.hold_change.prepare_ms = service->settings->hold_prepare_ms;
        hold_propose(one, &command, fulfil_hold_done);
        return STATUS_OK;
    }
    TRY(order_take_id(service, "shipment_id", request->shipment_id, &command.order,
                      problem));
    if (warehouse_of(edge->rpc) != NULL) {
        /* It has named lines. No error may reveal the state of another warehouse's order. */
        return order_read_first(one, &command, &lines, INVENTORY_QUERY_HOLD,
                                fulfil_hold_done, problem);
    }
    command.order.close_all = request->n_lines == 0 && request->already_deducted;
    command.order.all =
        request->n_lines == 0 && !request->already_deducted ? ORDER_SHIP : 0;
    if (command.order.fact_id.size >
        0) { /* a late repeat may find the order ended and out of memory */
        return order_read_first(one, &command, &lines, INVENTORY_QUERY_ORDER,
                                fulfil_hold_done, problem);
    }
    return order_propose(one, &command, &lines, fulfil_hold_done, problem);
}

static struct order_line order_cancel_line(const void *message, size_t index)
{
    const Souk__V1__CancelHoldRequest *request = message;
    const Souk__V1__HoldLine *line = request->lines[index];
    return (struct order_line){.action = ORDER_CANCEL, LINE_UNITS(line)};
}

RPC_INTAKE(CancelHold, edge_one, one)
{
    const struct order_lines lines = {.feature = "CancelHold with lines",
                                      .request = request,
                                      .count = request->n_lines,
                                      .get = order_cancel_line,
                                      .level = FEATURE_LEVEL_2};
    bool whole = request->n_lines == 0;
    struct inventory_command command = {.kind = whole ? INVENTORY_HOLD_CANCEL
                                                      : INVENTORY_ORDER_CHANGE};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    if (whole) {
        hold_propose(one, &command, cancel_hold_done);
        return STATUS_OK;
    }
    return order_propose(one, &command, &lines, cancel_hold_done, problem);
}

/* --- Editing ---------------------------------------------------------------------------- */

static struct order_line order_edit_line(const void *message, size_t index)
{
    const Souk__V1__EditHoldRequest *request = message;
    const Souk__V1__EditLine *line = request->lines[index];
    bool removes = line->quantity < 0 && line->quantity != INT64_MIN;
    return (struct order_line){.action = removes ? ORDER_CANCEL : ORDER_ADD,
                               .sku_id = line->sku_id,
                               .location_id = line->location_id,
                               .quantity = removes ? -line->quantity : line->quantity,
                               .reference = line->reference,
                               .line_id = line->line_id};
}

RPC_INTAKE(EditHold, edge_one, one)
{
    const struct order_lines lines = {.feature = "EditHold",
                                      .request = request,
                                      .count = request->n_lines,
                                      .get = order_edit_line,
                                      .level = FEATURE_LEVEL_2,
                                      .quote_token = request->quote_token};
    struct inventory_command command = {.kind = INVENTORY_ORDER_CHANGE,
                                        .order.even_exchange = request->even_exchange};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    TRY(intake_near(request->near, &command.order.near, problem));
    return order_propose(one, &command, &lines, edit_hold_done, problem);
}

/* --- Moving ----------------------------------------------------------------------------- */

static struct order_line order_move_line(const void *message, size_t index)
{
    const Souk__V1__MoveHoldRequest *request = message;
    const Souk__V1__HoldLine *line = request->lines[index];
    return (struct order_line){.action = ORDER_MOVE,
                               LINE_UNITS(line),
                               .to_location_id = request->to_location_id};
}

RPC_INTAKE(MoveHold, edge_one, one)
{
    const struct order_lines lines = {.feature = "MoveHold",
                                      .request = request,
                                      .count = request->n_lines,
                                      .get = order_move_line,
                                      .level = FEATURE_LEVEL_3};
    struct inventory_command command = {.kind = INVENTORY_ORDER_CHANGE,
                                        .order.all =
                                            request->n_lines == 0 ? ORDER_MOVE : 0};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    TRY(check_id_or_empty("to_location_id", request->to_location_id,
                          &command.order.to_location_id, problem));
    TRY(intake_near(request->near, &command.order.near, problem));
    return order_propose(one, &command, &lines, move_hold_done, problem);
}

/* --- Returning -------------------------------------------------------------------------- */

static enum order_action order_return_action(const Souk__V1__ReturnLine *line)
{
    if (line->damaged + line->inspect + line->lost > 1 ||
        (line->lost && (line->to_location_id[0] != '\0' || line->lot[0] != '\0' ||
                        line->n_serials > 0))) {
        return 0;
    }
    return line->damaged   ? ORDER_RETURN_DAMAGED
           : line->inspect ? ORDER_RETURN_INSPECTED
           : line->lost    ? ORDER_RETURN_LOST
                           : ORDER_RETURN;
}

static struct order_line order_return_line(const void *message, size_t index)
{
    const Souk__V1__ReturnHoldRequest *request = message;
    if (index >= request->n_lines) {
        const Souk__V1__HoldLine *added = request->exchange[index - request->n_lines];
        return (struct order_line){
            .action = ORDER_ADD, LINE_UNITS(added), .reference = added->reference};
    }
    const Souk__V1__ReturnLine *line = request->lines[index];
    return (struct order_line){.action = order_return_action(line),
                               LINE_UNITS(line),
                               LINE_TRACE(line),
                               .to_location_id = line->to_location_id};
}

static enum status order_check_exchange(const struct rpc_call *rpc,
                                        const Souk__V1__ReturnHoldRequest *request,
                                        struct problem *problem)
{
    if (warehouse_of(rpc) != NULL || !warehouse_may_speak_for(rpc, slice_of(NULL, 0))) {
        return problem_set(problem, STATUS_PERMISSION_DENIED, "exchange",
                           "exchange: a warehouse may take returns, but only an operator "
                           "may sell other units for them");
    }
    return request->n_lines > 0
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "lines",
                             "lines: an exchange needs units that come back; to add "
                             "units, use EditHold");
}

/* The order may have left memory by the time the command is applied, and applying never reads
 * the disk. So the order is read first, and the command carries a copy of it. */
RPC_INTAKE(ReturnHold, edge_one, one)
{
    bool exchanges = request->n_exchange > 0;
    const struct order_lines lines = {.feature = exchanges ? "exchange" : "ReturnHold",
                                      .request = request,
                                      .count = request->n_lines + request->n_exchange,
                                      .get = order_return_line,
                                      .level =
                                          exchanges ? FEATURE_LEVEL_3 : FEATURE_LEVEL_2,
                                      .occurred_time = request->occurred_time,
                                      .quote_token = request->quote_token};
    struct inventory_command command = {.kind = INVENTORY_ORDER_CHANGE,
                                        .order.even_exchange = request->even_exchange};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    TRY(order_take_id(service, "return_id", request->return_id, &command.order, problem));
    if (exchanges) {
        TRY(order_check_exchange(edge->rpc, request, problem));
    }
    return order_read_first(one, &command, &lines, INVENTORY_QUERY_ORDER,
                            return_hold_done, problem);
}

static struct order_line order_undo_line(const void *message, size_t index)
{
    const Souk__V1__UndoShipmentRequest *request = message;
    const Souk__V1__ShipmentLine *line = request->lines[index];
    return (struct order_line){
        .action = ORDER_UNSHIP, LINE_UNITS(line), LINE_TRACE(line)};
}

RPC_INTAKE(UndoShipment, edge_one, one)
{
    const struct order_lines lines = {.feature = "UndoShipment",
                                      .request = request,
                                      .count = request->n_lines,
                                      .get = order_undo_line,
                                      .level = FEATURE_LEVEL_3,
                                      .occurred_time = request->occurred_time};
    struct inventory_command command = {
        .kind = INVENTORY_ORDER_CHANGE,
        .order = {.all = request->n_lines == 0 ? ORDER_UNSHIP : 0,
                  .on_hand_stays = request->already_on_hand}};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    return order_read_first(one, &command, &lines, INVENTORY_QUERY_ORDER,
                            undo_shipment_done, problem);
}

/* --- Previewing a refund ----------------------------------------------------------------- */

static struct order_line order_preview_line(const void *message, size_t index)
{
    const Souk__V1__PreviewRefundRequest *request = message;
    if (index < request->n_cancel_lines) {
        return order_cancel_line(
            &(Souk__V1__CancelHoldRequest){.lines = request->cancel_lines}, index);
    }
    const Souk__V1__ReturnHoldRequest returned = {.lines = request->return_lines,
                                                  .n_lines = request->n_return_lines};
    return order_return_line(&returned, index - request->n_cancel_lines);
}

RPC_REPLY(refund_previewed, PreviewRefund, preview_refund)
{
    response->refund = reply_money(reply, &one->outcome->inventory.refund);
}

static void order_preview_found(struct edge_one *one)
{
    struct replica_outcome outcome = {.kind = REPLICA_SKU};
    struct arena scratch;
    if (!hold_found(one)) {
        return;
    }
    one->asked = one->user;
    arena_init(&scratch, NULL, 0, 0);
    order_preview(one->answer.inventory.holds, &one->asked->order, &scratch,
                  &outcome.inventory);
    arena_close(&scratch);
    outcome.status = outcome.inventory.status;
    one->outcome = arena_copy(one->edge.arena, &outcome, sizeof outcome);
    if (one->outcome == NULL) {
        edge_fail_memory(&one->edge);
    } else {
        (outcome.status == STATUS_OK ? refund_previewed : edge_refuse)(one);
    }
}

RPC_INTAKE(PreviewRefund, edge_one, one)
{
    const struct order_lines lines = {.feature = "PreviewRefund",
                                      .request = request,
                                      .count = request->n_cancel_lines +
                                               request->n_return_lines,
                                      .get = order_preview_line,
                                      .level = FEATURE_LEVEL_4};
    struct inventory_command command = {.kind = INVENTORY_ORDER_CHANGE};
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    TRY(lines.count > 0 ? order_take(edge, &lines, &command.order, problem) : STATUS_OK);
    one->user = arena_copy(edge->arena, &command, sizeof command);
    TRY(edge_allocated(one->user, problem));
    one->query = INVENTORY_READ(HOLD, .hold_id = command.order.hold_id);
    edge_ask(one, SHARD_MAP_SKU, command.order.hold_id.anchor, order_preview_found);
    return STATUS_OK;
}

/* --- Merging ---------------------------------------------------------------------------- */

RPC_INTAKE(MergeHolds, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_HOLD_MERGE};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    TRY(service_require_level(service, FEATURE_LEVEL_2, "MergeHolds", problem));
    TRY(hold_id_take("from_hold_id", request->from_hold_id, &command.order.donor,
                     problem));
    command.order.lines_max = (uint32_t)service->settings->hold_lines_max;
    command.order.prepare_ms = service->settings->hold_prepare_ms;
    hold_propose(one, &command, merge_holds_done);
    return STATUS_OK;
}
