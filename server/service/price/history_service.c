/* SPDX-License-Identifier: Apache-2.0 */
/* GetPriceHistory. */
#include "proto/souk/v1/price.grpc-c.h"
#include "server/service/call/handler.h"
#include "server/service/call/scatter.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "server/service/merchandising/holder.h"
#include "server/service/merchandising/request_context.h"
#include "shard/merchandising/price_lists.h"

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
        Souk__V1__PricePeriod *message = response->periods[response->n_periods];
        souk__v1__price_period__init(message);
        message->start_time = reply_time(reply, period->start_ms);
        message->end_time =
            reply_time(reply, i + 1 < history->count ? period[1].start_ms : 0);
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
        status = price_history_read(scatter->parts[0]->answer.inventory.skus, &scope,
                                    price_lists_series(&visit), scatter->arena, &history);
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
