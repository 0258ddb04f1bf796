/* SPDX-License-Identifier: Apache-2.0 */
/* GetPriceHistory and StrikePrice. */
#include "proto/souk/v1/price.grpc-c.h"
#include "server/service/call/handler.h"
#include "server/service/call/scatter.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/intake_price.h"
#include "server/service/convert/reply.h"
#include "server/service/merchandising/holder.h"
#include "server/service/merchandising/request_context.h"
#include "shard/merchandising/price_lists.h"

enum {
    STRIKE_REASON_BYTES_MAX = 256,
};

struct history_call {
    struct edge edge;
    struct scatter scatter;
    struct slice sku_id;
    struct visit_context context;
};

static void history_fill(struct reply *reply, const struct price_history *history,
                         int64_t now_ms, Souk__V1__GetPriceHistoryResponse *response)
{
    const struct inventory_money lowest = price_history_lowest(history, now_ms);
    const struct inventory_money prior = price_history_prior(history, now_ms);
    response->lowest_price = reply_money(reply, &lowest);
    response->prior_price = reply_money(reply, &prior);
    REPLY_ARRAY(reply, response->periods, history->count);
    for (size_t i = 0; response->periods != NULL && i < history->count; i++) {
        const struct price_period *period = &history->periods[i];
        while (i + 1 < history->count &&
               price_periods_alike(period, &history->periods[i + 1])) {
            i++;
        }
        Souk__V1__PricePeriod *message = response->periods[response->n_periods];
        souk__v1__price_period__init(message);
        message->start_time = reply_time(reply, period->start_ms);
        message->end_time = reply_time(
            reply, i + 1 < history->count ? history->periods[i + 1].start_ms : 0);
        message->price = reply_money(reply, &period->price);
        message->price_list = reply_text(reply, period->price_list);
        message->promotion = reply_text(reply, period->promotion);
        response->n_periods += money_given(&period->price);
    }
}

static void history_got_sku(struct scatter *scatter)
{
    struct history_call *call = CONTAINER_OF(scatter, struct history_call, scatter);
    Souk__V1__GetPriceHistoryResponse response =
        SOUK__V1__GET_PRICE_HISTORY_RESPONSE__INIT;
    struct reply reply = {.arena = call->edge.arena};
    struct price_history history;
    struct price_scope scope;
    struct visit visit;
    enum status status = scatter_status(scatter);
    if (status == STATUS_NOT_FOUND) {
        edge_fail_not_found(&call->edge, "sku_id", "SKU", call->sku_id, "UpsertSku");
        return;
    }
    const struct merchandising *document =
        merchandising_pin(call->edge.service->merchandising);
    visit_init(&visit, document, &call->context, service_now().wall_ms);
    status =
        status == STATUS_OK ? price_lists_scope(&visit, scatter->arena, &scope) : status;
    if (status == STATUS_OK) {
        const struct price_audience shopper = price_lists_audience(&visit);
        status = price_history_read(scatter->parts[0]->answer.inventory.skus, &scope,
                                    &shopper, NULL, scatter->arena, &history);
    }
    if (status == STATUS_OK) {
        history_fill(&reply, &history, visit.now_ms, &response);
    }
    merchandising_unpin(document);
    if (!edge_failed(&call->edge, reply.failed ? STATUS_TOO_LARGE : status)) {
        edge_reply_stamped(&call->edge, NULL, &response.base, NULL, 0, false);
    }
}

RPC_INTAKE(GetPriceHistory, history_call, call)
{
    TRY(check_id("sku_id", request->sku_id, &call->sku_id, problem));
    TRY(request_context_read(service, request->context, &call->context, problem));
    scatter_init(&call->scatter, edge);
    struct shard_request *part = scatter_add(
        &call->scatter,
        to_key(SHARD_MAP_SKU, key_hash(call->sku_id, service->map->hash_seed)));
    part->query = INVENTORY_READ(SKU, .sku_ids = &call->sku_id, .sku_count = 1);
    scatter_run(&call->scatter, history_got_sku);
    return STATUS_OK;
}

RPC_REPLY(strike_done, StrikePrice, strike_price)
{
    /* The response has only the stamp. */
}

static void strike_refused(struct edge_one *one)
{
    if (one->outcome->inventory.field != INVENTORY_FIELD_LIST_PRICES) {
        edge_refuse(one);
        return;
    }
    EDGE_FAIL(&one->edge, STATUS_NOT_FOUND, "price",
              "price: the SKU has no such past price; correct a present price first, and "
              "see souk price history");
}

RPC_INTAKE(StrikePrice, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_PRICE_STRIKE};
    struct inventory_price_strike *strike = &command.price_strike;
    struct slice reason;
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(check_id("sku_id", request->sku_id, &strike->sku_id, problem));
    TRY(intake_money("price", request->price, &strike->price, problem));
    REJECT_IF(!money_given(&strike->price), "price", "is required, with its currency");
    TRY(check_time("at_time", request->at_time, &strike->at_ms, problem));
    REJECT_IF(request->at_time != NULL && strike->at_ms <= 0, "at_time",
              "must be after 1970");
    TRY(check_text("reason", request->reason, STRIKE_REASON_BYTES_MAX, &reason, problem));
    REJECT_IF(reason.size == 0, "reason", "is required for the audit log");
    one->refused = strike_refused;
    edge_propose_sku(one, &command, strike_done);
    return STATUS_OK;
}
