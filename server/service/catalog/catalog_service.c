/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.CatalogService. */
#include "proto/souk/v1/catalog.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/catalog/sku_write.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/intake_query.h"
#include "server/service/convert/reply.h"
#include "shard/base/feature_level.h"
#include "shard/inventory/query/filter.h"

/* --- Writing ----------------------------------------------------------------------- */

RPC_REPLY(catalog_upserted, UpsertSku, upsert_sku)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    response->sku =
        reply_sku(reply, outcome->has_sku ? &outcome->sku : &one->asked->sku_upsert.sku);
    response->created = outcome->created;
}

/* validate_only: the fields as they would be written. */
static void catalog_validated(struct edge_one *one)
{
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__UpsertSkuResponse response = SOUK__V1__UPSERT_SKU_RESPONSE__INIT;
    response.sku = reply_sku(&reply, &one->asked->sku_upsert.sku);
    edge_reply(&one->edge, &reply, &response.base);
}

RPC_INTAKE(UpsertSku, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_SKU_UPSERT};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(intake_sku(request->sku, request->update_mask, service->settings, edge->arena,
                   &command.sku_upsert, problem));
    if (request->validate_only) {
        return sku_write_try(one, &command, catalog_validated, problem);
    }
    return sku_write(one, &command, catalog_upserted, problem);
}

RPC_REPLY(catalog_deleted, DeleteSku, delete_sku)
{
    /* The response has only the stamp. */
}

RPC_INTAKE(DeleteSku, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_SKU_DELETE};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(check_id("sku_id", request->sku_id, &command.sku_delete.sku_id, problem));
    TRY(check_etag("", request->etag, &command.sku_delete.etag, problem));
    edge_propose_sku(one, &command, catalog_deleted);
    return STATUS_OK;
}

/* --- Reading ----------------------------------------------------------------------- */

RPC_REPLY(catalog_got, GetSku, get_sku)
{
    if (one->answer.inventory.sku_count > 0) {
        response->sku = reply_sku(reply, &one->answer.inventory.skus[0]);
    }
}

RPC_INTAKE(GetSku, edge_one, one)
{
    struct slice *id = arena_alloc(edge->arena, sizeof *id);
    TRY(edge_allocated(id, problem));
    TRY(check_id("sku_id", request->sku_id, id, problem));
    TRY(edge_read_options(edge, request->read, problem));
    one->query = INVENTORY_READ(SKU, .sku_ids = id, .sku_count = 1);
    edge_ask_owner(one, *id, catalog_got);
    return STATUS_OK;
}

static void catalog_got_batch(struct edge_many *many)
{
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__BatchGetSkusResponse response = SOUK__V1__BATCH_GET_SKUS_RESPONSE__INIT;
    if (!edge_many_read_ok(many)) {
        return;
    }
    /* Puts the parts' SKUs in the order of the request. */
    size_t asked = 0;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        asked += many->scatter.parts[p]->item_count;
    }
    REPLY_ROOM(&reply, response.skus, asked);
    REPLY_ROOM(&reply, response.missing_sku_ids, asked);
    const Souk__V1__BatchGetSkusRequest *request = many->request;
    response.unavailable_sku_ids =
        edge_many_unavailable(many, request->sku_ids, request->n_sku_ids, &reply,
                              &response.n_unavailable_sku_ids);
    response.stamps = edge_many_stamps(many, &reply, &response.n_stamps);
    for (unsigned p = 0; p < many->scatter.part_count && !reply.failed; p++) {
        const struct inventory_answer *answer = &many->scatter.parts[p]->answer.inventory;
        for (uint32_t i = 0; i < answer->sku_count; i++) {
            response.skus[response.n_skus++] = reply_sku(&reply, &answer->skus[i]);
        }
        for (uint32_t i = 0; i < answer->missing_count; i++) {
            response.missing_sku_ids[response.n_missing_sku_ids++] =
                reply_text(&reply, answer->missing[i]);
        }
    }
    if (edge_many_fits(many, &reply, &response.base)) {
        edge_many_reply(many, NULL, &response.base);
    }
}

RPC_INTAKE(BatchGetSkus, edge_many, many)
{
    TRY(edge_read_options(edge, request->read, problem));
    TRY(edge_many_by_sku(many, "sku_ids", request->sku_ids, request->n_sku_ids,
                         &(struct inventory_query){.kind = INVENTORY_QUERY_SKU_BATCH},
                         problem));
    many->allow_partial = request->allow_partial;
    edge_many_submit(many, catalog_got_batch);
    return STATUS_OK;
}

EDGE_LIST_ITEM(catalog_item, skus, reply_sku)

/* The filter and the query of a listing. Without them, page tokens are those of earlier releases. */
static enum status catalog_list_narrow(const struct edge *edge,
                                       const Souk__V1__ListSkusRequest *request,
                                       struct edge_listing *listing,
                                       struct problem *problem)
{
    const struct slice text = slice_from_string(request->filter);
    const struct filter *filter;
    struct intake_query query;
    TRY(filter_parse_at(text, FILTER_ANY_TIME, edge->arena, &filter, problem));
    if (filter_measure(filter).age) {
        TRY(service_require_level(edge->service, FEATURE_LEVEL_4, "age_days in a filter",
                                  problem));
    }
    if (filter_measure(filter).options) {
        TRY(service_require_level(edge->service, FEATURE_LEVEL_2,
                                  "options.NAME in a filter", problem));
    }
    TRY(intake_query(edge->service, request->query, request->query_language, edge->arena,
                     &query, problem));
    listing->query.filter = text;
    listing->query.words = query.packed;
    if (text.size > 0 || query.packed.size > 0) {
        listing->fingerprint = hash64(slice_from_string(request->query), hash64(text, 0));
    }
    return STATUS_OK;
}

RPC_INTAKE(ListSkus, edge_list, list)
{
    struct edge_listing listing = {.list = PAGE_LIST_SKUS,
                                   EDGE_LIST_REQUEST(request),
                                   .query = {.kind = INVENTORY_QUERY_SKU_LIST},
                                   .count_offset = EDGE_LIST_COUNT(sku_count),
                                   .item = catalog_item};
    TRY(catalog_list_narrow(edge, request, &listing, problem));
    return edge_list_start(list, &listing, problem);
}
