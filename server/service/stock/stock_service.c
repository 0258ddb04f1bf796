/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.StockService: writing. Reading is in stock_read.c. */
#include "proto/rpc/rpc_message.h"
#include "proto/souk/v1/stock.grpc-c.h"
#include "server/service/call/batch.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"

RPC_REPLY(stock_adjusted, AdjustStock, adjust_stock)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    response->level = outcome->has_level ? reply_level(reply, &outcome->level) : NULL;
    response->superseded = outcome->superseded;
}

static enum status stock_intake_adjust(struct edge *edge,
                                       const Souk__V1__AdjustStockRequest *request,
                                       struct inventory_command *out,
                                       struct problem *problem)
{
    *out = (struct inventory_command){.kind = INVENTORY_STOCK_ADJUST};
    TRY(rpc_message_fault(&request->base, problem));
    TRY(EDGE_IDENTITY(edge, request, &out->identity, problem));
    TRY(intake_adjustment(request->adjustment, edge->arena, &out->stock_adjust, problem));
    return check_etag("etag", request->etag, &out->stock_adjust.etag, problem);
}

RPC_INTAKE(AdjustStock, edge_one, one)
{
    struct inventory_command command;
    TRY(stock_intake_adjust(edge, request, &command, problem));
    edge_propose_sku(one, &command, stock_adjusted);
    return STATUS_OK;
}

/* --- Batches ----------------------------------------------------------------------- */

static void stock_batch_adjusted(struct edge_many *many)
{
    const Souk__V1__BatchAdjustStockRequest *request = many->request;
    struct batch *batch = many->user;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__BatchAdjustStockResponse response =
        SOUK__V1__BATCH_ADJUST_STOCK_RESPONSE__INIT;
    REPLY_ARRAY(&reply, response.results, batch->count);
    batch_collect(batch);
    for (uint32_t i = 0; i < batch->count && !reply.failed; i++) {
        const struct batch_item *item = &batch->items[i];
        struct refusal_names names;
        struct problem problem;
        Souk__V1__BatchAdjustStockResult *each = response.results[response.n_results++];
        souk__v1__batch_adjust_stock_result__init(each);
        refusal_names_of_adjust(request->requests[i], &names);
        if (batch_item_problem(item, &names, &problem) != STATUS_OK) {
            rpc_call_count_error(many->edge.rpc, problem.status);
        }
        each->status = reply_item_status(&reply, &problem);
        if (item->outcome != NULL) {
            each->replayed = item->outcome->inventory.replayed;
            each->superseded = item->outcome->inventory.superseded;
            each->level = item->outcome->inventory.has_level
                              ? reply_level(&reply, &item->outcome->inventory.level)
                              : NULL;
        }
    }
    edge_many_reply(many, &reply, &response.base);
}

RPC_INTAKE(BatchAdjustStock, edge_many, many)
{
    struct batch *batch;
    TRY(batch_begin(&batch, many, request->n_requests, problem));
    for (uint32_t i = 0; i < batch->count; i++) {
        struct inventory_command command;
        struct slice bytes;
        unsigned shard;
        if (stock_intake_adjust(edge, request->requests[i], &command, problem) !=
                STATUS_OK ||
            edge_encode_sku(edge, &command, &bytes, &shard, problem) != STATUS_OK) {
            batch_refuse(batch, i, problem);
        } else {
            batch_take(batch, i, bytes, command.identity.anchor);
        }
    }
    edge->request_id = "";
    batch_submit(batch, stock_batch_adjusted);
    return STATUS_OK;
}

/* --- Absolute values --------------------------------------------------------------- */

RPC_REPLY(stock_written, SetStock, set_stock)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    response->level = outcome->has_level ? reply_level(reply, &outcome->level) : NULL;
    response->superseded = outcome->superseded;
}

RPC_INTAKE(SetStock, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_STOCK_SET};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(intake_set(request, &command.stock_set, problem));
    edge_propose_sku(one, &command, stock_written);
    return STATUS_OK;
}

/* --- Moves ------------------------------------------------------------------------- */

RPC_REPLY(stock_moved, MoveStock, move_stock)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    response->from_level = reply_level(reply, &outcome->level);
    response->to_level = outcome->has_level_to ? reply_level(reply, &outcome->level_to)
                                               : response->from_level;
    response->superseded = outcome->superseded;
}

RPC_INTAKE(MoveStock, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_STOCK_MOVE};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(intake_move(request, edge->arena, &command.stock_move, problem));
    edge_propose_sku(one, &command, stock_moved);
    return STATUS_OK;
}
