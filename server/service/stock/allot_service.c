/* SPDX-License-Identifier: Apache-2.0 */
/* AllotStock of souk.v1.StockService. */

#include "proto/souk/v1/stock.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"

RPC_REPLY(allot_done, AllotStock, allot_stock)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    response->level = outcome->has_level ? reply_level(reply, &outcome->level) : NULL;
}

RPC_INTAKE(AllotStock, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_STOCK_ALLOT};
    struct inventory_stock_allot *allot = &command.stock_allot;
    struct inventory_allotment *allotments;
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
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
    TRY(check_allocated("", allotments, problem));
    for (size_t i = 0; i < request->n_allotments; i++) {
        TRY(allot_take(request->allotments[i], FIELD_PATH("allotments[%zu]", i),
                       &allotments[i], problem));
    }
    allot->allotments = allotments;
    allot->allotment_count = (uint32_t)request->n_allotments;
    edge_propose_sku(one, &command, allot_done);
    return STATUS_OK;
}
