/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.HoldService.SearchOrders. */
#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/warehouse_view.h"
#include "server/service/hold/order_newest.h"
#include "server/service/hold/order_ready.h"

enum {
    ORDER_STATES = 1U << HOLD_STATE_COMMITTED | 1U << HOLD_STATE_FULFILLED |
                   1U << HOLD_STATE_CANCELLED,
};

static enum status search_states(const Souk__V1__SearchOrdersRequest *request,
                                 uint8_t *out, struct problem *problem)
{
    *out = request->n_states == 0 ? ORDER_STATES : 0;
    for (size_t i = 0; i < request->n_states; i++) {
        unsigned state = (unsigned)request->states[i];
        REJECT_IF(
            state > HOLD_STATE_CANCELLED || (ORDER_STATES >> state & 1) == 0, "states",
            "an order is committed, fulfilled or cancelled; ListHolds lists other holds");
        *out |= (uint8_t)(1U << state);
    }
    return STATUS_OK;
}

static uint64_t search_fingerprint(const struct inventory_query *query)
{
    uint64_t hash =
        hash_mix((uint64_t)query->wanted.start_ms) ^ (uint64_t)query->wanted.end_ms;
    hash = hash_mix(hash) ^ (uint64_t)(query->order_states << 1 | query->ready);
    return hash64(query->wanted.reference,
                  hash64(query->location_ids[0], hash64(query->sku_ids[0], hash)));
}

static void *search_item(const struct edge_list *list, struct reply *reply,
                         const struct edge_page *page, uint32_t index)
{
    const struct inventory_hold *hold = &page->answer.inventory.holds[index];
    if (list->listing.query.ready && !order_ready(list, hold)) {
        return NULL;
    }
    return warehouse_reply_hold(warehouse_of(list->edge.rpc), reply, hold);
}

RPC_INTAKE(SearchOrders, edge_list, list)
{
    struct slice *ids = arena_zalloc(edge->arena, 2 * sizeof *ids);
    TRY(check_allocated("", ids, problem));
    TRY(check_id_or_empty("sku_id", request->sku_id, &ids[0], problem));
    TRY(check_id_or_empty("location_id", request->location_id, &ids[1], problem));
    struct inventory_query query = {.kind = INVENTORY_QUERY_ORDER_SEARCH,
                                    .sku_ids = &ids[0],
                                    .sku_count = ids[0].size > 0,
                                    .location_ids = &ids[1],
                                    .location_count = ids[1].size > 0,
                                    .locations_known = true,
                                    .newest_first = request->newest_first,
                                    .ready = request->ready_to_ship};
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &query.wanted.reference, problem));
    TRY(check_time("start_time", request->start_time, &query.wanted.start_ms, problem));
    TRY(check_time("end_time", request->end_time, &query.wanted.end_ms, problem));
    REJECT_IF(request->end_time != NULL && query.wanted.end_ms <= query.wanted.start_ms,
              "end_time", "must be after start_time");
    TRY(search_states(request, &query.order_states, problem));
    const struct edge_listing listing = {.list = PAGE_LIST_ORDER_SEARCH,
                                         .fingerprint = search_fingerprint(&query),
                                         EDGE_LIST_REQUEST(request),
                                         .query = query,
                                         .count_offset = EDGE_LIST_COUNT(hold_count),
                                         .item = search_item,
                                         .finish =
                                             query.ready ? order_ready_finish : NULL};
    return query.newest_first ? order_newest_start(list, &listing, problem)
                              : edge_list_start(list, &listing, problem);
}
