/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/forecast/forecast_read.h"

#include "server/service/service_state.h"

enum {
    PAGE_SIZE = 1000,
    ITEMS_ON_LOOP_MAX = 16, /* a movement may add a location's whole history */
};

void forecast_read_init(struct forecast_read *read, struct edge *edge)
{
    *read =
        (struct forecast_read){.edge = edge, .page_arena = arena_child(edge->arena, 0)};
}

static void read_answered(struct shard_request *request);

/* Returns whether the next page is wanted. */
static bool read_take(struct forecast_read *read, const struct inventory_answer *page)
{
    for (uint32_t i = 0; i < page->location_count; i++) {
        supply_add(read->user, &page->locations[i], read->edge->arena);
    }
    for (uint32_t i = 0; i < page->movement_count; i++) {
        if (!read->take(read->user, &page->movements[i])) {
            return false;
        }
    }
    return page->next_page_token.size > 0;
}

static void read_page(void *user)
{
    struct forecast_read *read = user;
    struct shard_request *request = &read->request;
    const struct inventory_answer *page = &request->answer.inventory;
    bool more = request->status == STATUS_OK && read_take(read, page);
    if (more) {
        request->query.inventory.page_token =
            arena_slice(read->edge->arena, page->next_page_token);
    }
    arena_reset(read->page_arena);
    if (more) {
        shard_request_send(request, read_answered);
    } else {
        read->done(read);
    }
}

static void read_answered(struct shard_request *request)
{
    struct forecast_read *read = CONTAINER_OF(request, struct forecast_read, request);
    const struct inventory_answer *page = &request->answer.inventory;
    edge_continue(read->edge,
                  request->status == STATUS_OK &&
                      page->movement_count > ITEMS_ON_LOOP_MAX,
                  read_page, read);
}

static void read_start(struct forecast_read *read, uint64_t hash,
                       struct inventory_query query, forecast_read_done *done)
{
    query.page_size = PAGE_SIZE;
    read->done = done;
    shard_request_init(&read->request, read->edge, to_key(SHARD_MAP_SKU, hash));
    read->request.arena = read->page_arena;
    read->request.query =
        (struct replica_query){.kind = REPLICA_QUERY_INVENTORY, .inventory = query};
    shard_request_send(&read->request, read_answered);
}

void forecast_read_supply(struct forecast_read *read, uint64_t hash,
                          struct supply *supply, forecast_read_done *done)
{
    read->user = supply;
    read_start(read, hash,
               (struct inventory_query){.kind = INVENTORY_QUERY_LOCATION_LIST}, done);
}

void forecast_read_ledger(struct forecast_read *read, struct slice sku_id,
                          forecast_read_take *take, void *user, forecast_read_done *done)
{
    read->sku_id = sku_id;
    read->take = take;
    read->user = user;
    read_start(read, hash64(sku_id, read->edge->service->map->hash_seed),
               (struct inventory_query){.kind = INVENTORY_QUERY_MOVEMENTS,
                                        .sku_ids = &read->sku_id,
                                        .sku_count = 1},
               done);
}
