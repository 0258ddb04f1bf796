/* SPDX-License-Identifier: Apache-2.0 */
/* LotService. Each page comes from one shard: the one that has the cursor's SKU hash. */
#include "proto/souk/internal/v1/lot.pb-c.h"
#include "proto/souk/v1/lot.grpc-c.h"
#include "server/access/warehouse.h"
#include "server/coordinator/page_token.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/refusal.h"
#include "server/service/convert/reply.h"
#include "server/service/token.h"
#include "shard/base/feature_level.h"
#include "shard/replica/message.h"

struct lot_listing {
    struct edge edge;
    struct scatter scatter;
    struct page_query paging;
    Souk__Internal__V1__LotQuery query;
    Souk__Internal__V1__LotCursor start;
};

static struct slice lot_slice(ProtobufCBinaryData bytes)
{
    return slice_of(bytes.data, bytes.len);
}

static void lot_reply(struct reply *reply, const Souk__Internal__V1__ListedLot *row,
                      Souk__V1__Lot *out)
{
    souk__v1__lot__init(out);
    out->sku_id = reply_text(reply, lot_slice(row->sku_id));
    out->location_id = reply_text(reply, lot_slice(row->location_id));
    out->lot = reply_text(reply, lot_slice(row->lot));
    out->serial = reply_text(reply, lot_slice(row->serial));
    out->expire_time = reply_time(reply, row->expire_ms);
    out->on_hand = row->on_hand;
    out->damaged = row->damaged;
    out->quality_control = row->quality_control;
    out->incoming = row->incoming;
}

/* NULL past the arena's limit. */
static char *listing_token(struct lot_listing *listing,
                           const Souk__Internal__V1__LotCursor *next)
{
    struct arena *arena = listing->edge.arena;
    struct slice key;
    if (message_pack(&next->base, arena, &key) != STATUS_OK) {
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
        (void)refusal_missing(&problem, "sku_id", "SKU", lot_slice(listing->query.sku_id),
                              NULL);
        edge_fail(&listing->edge, &problem);
        return;
    }
    if (status != STATUS_OK) {
        edge_fail_status(&listing->edge, status);
        return;
    }
    const Souk__Internal__V1__LotPage *page = scatter->parts[0]->response;
    response.lots =
        (Souk__V1__Lot **)reply_array(&reply, page->n_lots, sizeof **response.lots);
    for (size_t i = 0; i < page->n_lots && !reply.failed; i++) {
        if (warehouse_has_location(warehouse_of(listing->edge.rpc),
                                   lot_slice(page->lots[i]->location_id))) {
            lot_reply(&reply, page->lots[i], response.lots[response.n_lots++]);
        }
    }
    Souk__V1__ReadStamp *stamp = reply_stamp(&reply, &scatter->parts[0]->call.stamp);
    response.stamps = &stamp;
    response.n_stamps = 1;
    if (page->next != NULL) {
        response.next_page_token = listing_token(listing, page->next);
    }
    if (reply.failed || response.next_page_token == NULL) {
        edge_fail_memory(&listing->edge);
        return;
    }
    souk__v1__lot_service__list_lots__reply(listing->edge.rpc, &response);
}

static ProtobufCBinaryData listing_keep(struct lot_listing *listing, struct slice text)
{
    text = arena_slice(listing->scatter.arena, text);
    return (ProtobufCBinaryData){text.size, (uint8_t *)(uintptr_t)text.data};
}

static enum status listing_take(struct lot_listing *listing,
                                const Souk__V1__ListLotsRequest *request,
                                struct problem *problem)
{
    const struct service *service = listing->edge.service;
    Souk__Internal__V1__LotQuery *query = &listing->query;
    struct arena *arena = listing->scatter.arena;
    struct slice sku_id, location_id, lot, bytes;
    TRY(service_require_level(service, FEATURE_LEVEL_3, "ListLots", problem));
    TRY(check_id_or_empty("sku_id", request->sku_id, &sku_id, problem));
    TRY(check_id_or_empty("location_id", request->location_id, &location_id, problem));
    TRY(check_text("lot", request->lot, INVENTORY_REFERENCE_BYTES_MAX, &lot, problem));
    TRY(intake_expiry("expire_before_time", request->expire_before_time,
                      &query->expire_before_ms, problem));
    query->sku_id = listing_keep(listing, sku_id);
    query->location_id = listing_keep(listing, location_id);
    query->lot = listing_keep(listing, lot);
    query->serials = request->serials;
    if (message_pack(&query->base, arena, &bytes) != STATUS_OK) {
        return problem_set(problem, STATUS_TOO_LARGE, "", "the request is too large");
    }
    listing->paging =
        (struct page_query){PAGE_LIST_LOTS, hash64(bytes, 0), service->map->hash_seed};
    TRY(check_page_size(request->page_size, &query->page_size, problem));
    listing->start.sku_hash =
        sku_id.size > 0 ? hash64(sku_id, service->map->hash_seed) : 0;
    query->cursor = &listing->start;
    const char *token = request->page_token;
    if (token[0] != '\0') {
        ProtobufCMessage *cursor;
        TRY(token_open_text(service, TOKEN_PAGE, &token, arena, problem));
        TRY(page_token_read(&listing->paging, token, arena, &bytes, problem));
        if (message_unpack(&souk__internal__v1__lot_cursor__descriptor, bytes, arena,
                           &cursor) != STATUS_OK) {
            return problem_set(problem, STATUS_BAD_TOKEN, "page_token",
                               "page_token: is malformed");
        }
        query->cursor = (void *)cursor;
    }
    return STATUS_OK;
}

static enum status listing_fill(struct shard_request *part, void *user)
{
    const struct lot_listing *listing = user;
    shard_request_message(part, REPLICA_METHOD_LOTS, &listing->query.base,
                          &souk__internal__v1__lot_page__descriptor);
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
    souk__internal__v1__lot_query__init(&listing->query);
    souk__internal__v1__lot_cursor__init(&listing->start);
    if (listing_take(listing, request, &problem) != STATUS_OK) {
        edge_fail(&listing->edge, &problem);
        return;
    }
    (void)scatter_group(&listing->scatter, SHARD_MAP_SKU,
                        &listing->query.cursor->sku_hash, 1, listing_fill, listing);
    scatter_run(&listing->scatter, listing_got);
}

void lot_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__lot_service__handlers handlers = {.list_lots =
                                                                        lot_list};
    souk__v1__lot_service__register(server, &handlers, service);
}
