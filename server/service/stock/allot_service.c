/* SPDX-License-Identifier: Apache-2.0 */
/* AllotStock of souk.v1.StockService. */
#include "server/service/stock/allot_service.h"

#include <stdio.h>

#include "proto/souk/v1/stock.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"

static enum status allot_intake(struct edge *edge,
                                const Souk__V1__AllotStockRequest *request,
                                struct inventory_command *out, struct problem *problem)
{
    struct inventory_stock_allot *allot = &out->stock_allot;
    struct inventory_allotment *allotments;
    TRY(edge_identity(edge, request->request_id, request->request_time, &out->identity,
                      problem));
    TRY(check_id("sku_id", request->sku_id, &allot->sku_id, problem));
    TRY(check_id("location_id", request->location_id, &allot->location_id, problem));
    if (inventory_etag_parse(slice_from_string(request->etag), &allot->etag) !=
        STATUS_OK) {
        return problem_set(problem, STATUS_ETAG_MISMATCH, "etag",
                           "etag: malformed; read the level again");
    }
    TRY(check_count("allotments", request->n_allotments, 1, INVENTORY_ALLOTMENTS_MAX,
                    problem));
    allotments = arena_zalloc(edge->arena, request->n_allotments * sizeof *allotments);
    if (allotments == NULL) {
        return problem_set(problem, STATUS_TOO_LARGE, "", "%s",
                           status_text(STATUS_TOO_LARGE));
    }
    for (size_t i = 0; i < request->n_allotments; i++) {
        char path[48];
        snprintf(path, sizeof path, "allotments[%zu]", i);
        TRY(allot_take(request->allotments[i], path, &allotments[i], problem));
    }
    allot->allotments = allotments;
    allot->allotment_count = (uint32_t)request->n_allotments;
    return STATUS_OK;
}

static void allot_done(struct edge_one *one)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__AllotStockResponse response = SOUK__V1__ALLOT_STOCK_RESPONSE__INIT;
    response.level = outcome->has_level ? reply_level(&reply, &outcome->level) : NULL;
    response.stamp = reply_stamp(&reply, &one->call.stamp);
    if (reply.failed) {
        edge_fail_memory(&one->edge);
        return;
    }
    edge_trailers(&one->edge, &one->call.stamp, 1, outcome->replayed);
    souk__v1__stock_service__allot_stock__reply(one->edge.rpc, &response);
}

void allot_stock(struct rpc_call *rpc, const Souk__V1__AllotStockRequest *request,
                 void *context)
{
    struct edge_one *one = edge_one_new(context, rpc, request);
    struct inventory_command command = {.kind = INVENTORY_STOCK_ALLOT};
    struct problem problem;
    if (one == NULL) {
        return;
    }
    if (allot_intake(&one->edge, request, &command, &problem) != STATUS_OK) {
        edge_fail(&one->edge, &problem);
        return;
    }
    edge_propose_sku(one, &command, allot_done);
}
