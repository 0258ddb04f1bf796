/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/lot_page.h"

#include "proto/souk/internal/v1/lot.pb-c.h"
#include "shard/inventory/lot.h"
#include "shard/replica/codec.h"
#include "shard/replica/message.h"

enum {
    LOT_PAGE_ROWS_MAX = 1000,
};

static struct slice lot_slice(ProtobufCBinaryData bytes)
{
    return slice_of(bytes.data, bytes.len);
}

static enum status lot_query_read(struct slice request, struct arena *arena,
                                  struct lot_query *out)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__lot_query__descriptor, request, arena,
                       &message));
    const PB(LotQuery) *query = (const void *)message;
    if (query->cursor == NULL || query->page_size == 0 ||
        query->page_size > LOT_PAGE_ROWS_MAX) {
        return STATUS_INVALID;
    }
    *out = (struct lot_query){
        .sku_id = lot_slice(query->sku_id),
        .location_id = lot_slice(query->location_id),
        .lot = lot_slice(query->lot),
        .expire_before_ms = query->expire_before_ms,
        .serials = query->serials,
        .page_size = query->page_size,
        .cursor = {query->cursor->sku_hash, lot_slice(query->cursor->location_id),
                   query->cursor->expire_ms, lot_slice(query->cursor->name)},
    };
    return STATUS_OK;
}

static void lot_listed(const struct inventory_lot *lot, PB(ListedLot) * out)
{
    souk__internal__v1__listed_lot__init(out);
    out->sku_id = mapping_bytes(lot->sku_id);
    out->location_id = mapping_bytes(lot->location_id);
    out->lot = mapping_bytes(lot->lot);
    out->serial = mapping_bytes(lot->serial);
    out->expire_ms = lot->expire_ms;
    out->on_hand = lot->buckets[STOCK_BUCKET_ON_HAND];
    out->damaged = lot->buckets[STOCK_BUCKET_DAMAGED];
    out->quality_control = lot->buckets[STOCK_BUCKET_QUALITY_CONTROL];
    out->incoming = lot->buckets[STOCK_BUCKET_INCOMING];
}

enum status lot_page_serve(const struct inventory *inventory, struct slice request,
                           struct arena *arena, struct slice *out_response)
{
    PB(LotPage) response = SOUK__INTERNAL__V1__LOT_PAGE__INIT;
    PB(LotCursor) next = SOUK__INTERNAL__V1__LOT_CURSOR__INIT;
    struct lot_query query;
    TRY(lot_query_read(request, arena, &query));
    struct lot_page page = {.rows =
                                arena_alloc(arena, query.page_size * sizeof *page.rows)};
    PB(ListedLot) *listed = arena_alloc(arena, query.page_size * sizeof *listed);
    response.lots = arena_alloc(arena, query.page_size * sizeof(void *));
    if (page.rows == NULL || listed == NULL || response.lots == NULL) {
        return STATUS_TOO_LARGE;
    }
    TRY(inventory_lots_list(inventory, &query, &page));
    for (uint32_t i = 0; i < page.count; i++) {
        lot_listed(&page.rows[i], &listed[i]);
        response.lots[response.n_lots++] = &listed[i];
    }
    next.sku_hash = page.next.sku_hash;
    next.location_id = mapping_bytes(page.next.location_id);
    next.expire_ms = page.next.expire_ms;
    next.name = mapping_bytes(page.next.name);
    response.next = page.more ? &next : NULL;
    return message_pack(&response.base, arena, out_response);
}
