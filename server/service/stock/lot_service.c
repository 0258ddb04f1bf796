/* SPDX-License-Identifier: Apache-2.0 */
/* LotService. Each page comes from one shard: the one that has the cursor's SKU hash. */
#include "proto/souk/v1/lot.grpc-c.h"
#include "server/access/warehouse.h"
#include "server/coordinator/page_token.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/refusal.h"
#include "server/service/convert/reply.h"
#include "server/service/token.h"
#include "shard/base/feature_level.h"
#include "shard/query/sku_types.h"

struct lot_listing {
    struct edge edge;
    struct scatter scatter;
    struct page_query paging;
    struct lot_query query;
};

static void lot_reply(struct reply *reply, const struct inventory_lot *row,
                      Souk__V1__Lot *out)
{
    souk__v1__lot__init(out);
    out->sku_id = reply_text(reply, row->sku_id);
    out->location_id = reply_text(reply, row->location_id);
    out->lot = reply_text(reply, row->lot);
    out->serial = reply_text(reply, row->serial);
    out->expire_time = reply_time(reply, row->expire_ms);
    out->on_hand = row->buckets[STOCK_BUCKET_ON_HAND];
    out->damaged = row->buckets[STOCK_BUCKET_DAMAGED];
    out->quality_control = row->buckets[STOCK_BUCKET_QUALITY_CONTROL];
    out->incoming = row->buckets[STOCK_BUCKET_INCOMING];
}

/* NULL past the arena's limit. */
static char *listing_token(struct lot_listing *listing, const struct lot_cursor *next)
{
    struct arena *arena = listing->edge.arena;
    struct slice key;
    if (lot_cursor_pack(next, arena, &key) != STATUS_OK) {
        return NULL;
    }
    return token_sign_text(listing->edge.service, TOKEN_PAGE,
                           page_token_make(&listing->paging, key, arena), arena);
}

static void listing_got(struct scatter *scatter)
{
    struct lot_listing *listing = CONTAINER_OF(scatter, struct lot_listing, scatter);
    Souk__V1__ListLotsResponse response = SOUK__V1__LIST_LOTS_RESPONSE__INIT;
    struct reply reply = {.arena = listing->edge.arena};
    enum status status = scatter_status(scatter);
    if (status == STATUS_NOT_FOUND) {
        struct problem problem;
        (void)refusal_missing(&problem, "sku_id", "SKU", listing->query.sku_id, NULL);
        edge_fail(&listing->edge, &problem);
        return;
    }
    if (status != STATUS_OK) {
        edge_fail_status(&listing->edge, status);
        return;
    }
    const struct lot_page *page = scatter->parts[0]->response;
    response.lots =
        (Souk__V1__Lot **)reply_array(&reply, page->count, sizeof **response.lots);
    for (size_t i = 0; i < page->count && !reply.failed; i++) {
        if (warehouse_has_location(warehouse_of(listing->edge.rpc),
                                   page->rows[i].location_id)) {
            lot_reply(&reply, &page->rows[i], response.lots[response.n_lots++]);
        }
    }
    Souk__V1__ReadStamp *stamp = reply_stamp(&reply, &scatter->parts[0]->call.stamp);
    response.stamps = &stamp;
    response.n_stamps = 1;
    if (page->more) {
        response.next_page_token = listing_token(listing, &page->next);
    }
    if (reply.failed || response.next_page_token == NULL) {
        edge_fail_memory(&listing->edge);
        return;
    }
    souk__v1__lot_service__list_lots__reply(listing->edge.rpc, &response);
}

static enum status listing_take(struct lot_listing *listing,
                                const Souk__V1__ListLotsRequest *request,
                                struct problem *problem)
{
    const struct service *service = listing->edge.service;
    struct lot_query *query = &listing->query;
    struct arena *arena = listing->scatter.arena;
    struct replica_query filters;
    struct slice bytes;
    TRY(service_require_level(service, FEATURE_LEVEL_3, "ListLots", problem));
    TRY(check_id_or_empty("sku_id", request->sku_id, &query->sku_id, problem));
    TRY(check_id_or_empty("location_id", request->location_id, &query->location_id,
                          problem));
    TRY(check_text("lot", request->lot, INVENTORY_REFERENCE_BYTES_MAX, &query->lot,
                   problem));
    TRY(intake_expiry("expire_before_time", request->expire_before_time,
                      &query->expire_before_ms, problem));
    query->serials = request->serials;
    if (QUERY_PACK(LOTS, arena, &filters, query) != STATUS_OK) {
        return problem_set(problem, STATUS_TOO_LARGE, "", "the request is too large");
    }
    listing->paging = (struct page_query){
        PAGE_LIST_LOTS, hash64(filters.message.request, 0), service->map->hash_seed};
    TRY(check_page_size(request->page_size, &query->page_size, problem));
    query->cursor.sku_hash =
        query->sku_id.size > 0 ? hash64(query->sku_id, service->map->hash_seed) : 0;
    const char *token = request->page_token;
    if (token[0] != '\0') {
        TRY(token_open_text(service, TOKEN_PAGE, &token, arena, problem));
        TRY(page_token_read(&listing->paging, token, arena, &bytes, problem));
        if (lot_cursor_unpack(bytes, arena, &query->cursor) != STATUS_OK) {
            return problem_set(problem, STATUS_BAD_TOKEN, "page_token",
                               "page_token: is malformed");
        }
    }
    return STATUS_OK;
}

static enum status listing_fill(struct shard_request *part, void *user)
{
    const struct lot_listing *listing = user;
    SHARD_QUERY(part, LOTS, &listing->query);
    return STATUS_OK;
}

static void lot_list(struct rpc_call *rpc, const Souk__V1__ListLotsRequest *request,
                     void *context)
{
    struct lot_listing *listing = EDGE_NEW(listing, context, rpc);
    struct problem problem;
    if (listing == NULL) {
        return;
    }
    scatter_init(&listing->scatter, &listing->edge);
    if (listing_take(listing, request, &problem) != STATUS_OK) {
        edge_fail(&listing->edge, &problem);
        return;
    }
    (void)scatter_group(&listing->scatter, SHARD_MAP_SKU, &listing->query.cursor.sku_hash,
                        1, listing_fill, listing);
    scatter_run(&listing->scatter, listing_got);
}

void lot_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__lot_service__handlers handlers = {.list_lots =
                                                                        lot_list};
    souk__v1__lot_service__register(server, &handlers, service);
}
