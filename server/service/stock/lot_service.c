/* SPDX-License-Identifier: Apache-2.0 */
/* LotService. Each page comes from one shard: the one that has the cursor's SKU hash. */
#include "proto/souk/v1/lot.grpc-c.h"
#include "server/access/warehouse.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply_fields.h"
#include "shard/query/sku_types.h"

struct lot_listing {
    struct edge edge;
    struct scatter scatter;
    struct pager pager;
    struct lot_query query;
};

/* clang-format off */
static REPLY_FIELDS(lot_reply, inventory_lot, Lot, lot,
    (TEXT, sku_id)
    (TEXT, location_id)
    (TEXT, lot)
    (TEXT, serial)
    (TEXT, block_reason)
    (TIME, expire_time, expire_ms)
    (NUMBER, on_hand, buckets[STOCK_BUCKET_ON_HAND])
    (NUMBER, damaged, buckets[STOCK_BUCKET_DAMAGED])
    (NUMBER, quality_control, buckets[STOCK_BUCKET_QUALITY_CONTROL])
    (NUMBER, incoming, buckets[STOCK_BUCKET_INCOMING]))
    /* clang-format on */

    static void listing_got(struct scatter *scatter)
{
    struct lot_listing *listing = CONTAINER_OF(scatter, struct lot_listing, scatter);
    struct pager *pager = &listing->pager;
    enum status status = scatter_status(scatter);
    if (status == STATUS_NOT_FOUND) {
        edge_fail_not_found(&listing->edge, "sku_id", "SKU", listing->query.sku_id, NULL);
        return;
    }
    if (edge_failed(&listing->edge, status)) {
        return;
    }
    const struct lot_page *page = scatter->parts[0]->response;
    for (size_t i = 0; i < page->count; i++) {
        if (page->rows[i].location_id.size == 0 ||
            warehouse_has_location(warehouse_of(listing->edge.rpc),
                                   page->rows[i].location_id)) {
            pager_add(pager, lot_reply(&pager->reply, &page->rows[i]));
        }
    }
    if (page->more) {
        struct slice cursor = {0};
        pager->reply.failed |=
            lot_cursor_pack(&page->next, scatter->arena, &cursor) != STATUS_OK;
        pager_continue(pager, cursor);
    }
    Souk__V1__ReadStamp *stamp =
        reply_stamp(&pager->reply, &scatter->parts[0]->call.stamp);
    Souk__V1__ListLotsResponse *response = pager_response(pager);
    if (response != NULL) {
        response->stamps = &stamp;
        response->n_stamps = 1;
        edge_reply(&listing->edge, NULL, &response->base);
    }
}

static enum status listing_fill(struct shard_request *part, void *user)
{
    const struct lot_listing *listing = user;
    SHARD_QUERY(part, LOTS, &listing->query);
    return STATUS_OK;
}

RPC_INTAKE(ListLots, lot_listing, listing)
{
    scatter_init(&listing->scatter, edge);
    struct lot_query *query = &listing->query;
    struct arena *arena = listing->scatter.arena;
    struct replica_query filters;
    TRY(check_id_or_empty("sku_id", request->sku_id, &query->sku_id, problem));
    TRY(check_id_or_empty("location_id", request->location_id, &query->location_id,
                          problem));
    TRY(check_text("lot", request->lot, INVENTORY_REFERENCE_BYTES_MAX, &query->lot,
                   problem));
    TRY(intake_expiry("expire_before_time", request->expire_before_time,
                      &query->expire_before_ms, problem));
    query->serials = request->serials;
    query->blocked = request->blocked;
    if (query->blocked) {
        TRY(service_require_level(service, FEATURE_LEVEL_4, "blocked", problem));
    }
    if (QUERY_PACK(LOTS, arena, &filters, query) != STATUS_OK) {
        return problem_set(problem, STATUS_TOO_LARGE, "", "the request is too large");
    }
    TRY(check_page_size(request->page_size, &query->page_size, problem));
    query->cursor.sku_hash =
        query->sku_id.size > 0 ? hash64(query->sku_id, service->map->hash_seed) : 0;
    TRY(pager_open(&listing->pager, edge, REPLICA_METHOD_LOTS,
                   hash64(filters.message.request, 0), request->page_token, problem));
    if (listing->pager.resumed &&
        lot_cursor_unpack(listing->pager.cursor, arena, &query->cursor) != STATUS_OK) {
        return problem_set(problem, STATUS_BAD_TOKEN, "page_token",
                           "page_token: is malformed");
    }
    (void)scatter_group(&listing->scatter, SHARD_MAP_SKU, &listing->query.cursor.sku_hash,
                        1, listing_fill, listing);
    scatter_run(&listing->scatter, listing_got);
    return STATUS_OK;
}

RPC_REPLY(block_done, BlockLot, block_lot)
{
    /* The response has only the stamp. */
}

RPC_INTAKE(BlockLot, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_LOT_BLOCK};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(intake_lot_block(request->block, &command.lot_block, problem));
    edge_propose_sku(one, &command, block_done);
    return STATUS_OK;
}

RPC_REPLY(unblock_done, UnblockLot, unblock_lot)
{
    /* The response has only the stamp. */
}

RPC_INTAKE(UnblockLot, edge_one, one)
{
    struct inventory_command command = {
        .kind = INVENTORY_LOT_BLOCK,
        .lot_block = {.lot = slice_from_string(request->lot),
                      .release = request->release}};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(check_id("sku_id", request->sku_id, &command.lot_block.sku_id, problem));
    edge_propose_sku(one, &command, unblock_done);
    return STATUS_OK;
}
