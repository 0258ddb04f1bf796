/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/hold/order_search.h"

#include "server/service/call/service_private.h"
#include "server/service/convert/warehouse_view.h"
#include "server/service/hold/order_ready.h"
#include "shard/base/feature_level.h"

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
        if (state > HOLD_STATE_CANCELLED || (ORDER_STATES >> state & 1) == 0) {
            return problem_set(problem, STATUS_INVALID, "states",
                               "states: an order is committed, fulfilled or cancelled; "
                               "ListHolds lists other holds");
        }
        *out |= (uint8_t)(1U << state);
    }
    return STATUS_OK;
}

static enum status search_query(const struct edge *edge,
                                const Souk__V1__SearchOrdersRequest *request,
                                struct inventory_query *out, struct problem *problem)
{
    struct slice *ids = arena_zalloc(edge->arena, 2 * sizeof *ids);
    TRY(service_require_level(edge->service, FEATURE_LEVEL_3, "SearchOrders", problem));
    if (ids == NULL) {
        return problem_set(problem, STATUS_TOO_LARGE, "", "%s",
                           status_text(STATUS_TOO_LARGE));
    }
    TRY(check_id_or_empty("sku_id", request->sku_id, &ids[0], problem));
    TRY(check_id_or_empty("location_id", request->location_id, &ids[1], problem));
    *out = (struct inventory_query){.kind = INVENTORY_QUERY_ORDER_SEARCH,
                                    .sku_ids = &ids[0],
                                    .sku_count = ids[0].size > 0,
                                    .location_ids = &ids[1],
                                    .location_count = ids[1].size > 0,
                                    .locations_known = true,
                                    .ready = request->ready_to_ship};
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &out->wanted.reference, problem));
    TRY(request->start_time != NULL ? check_time("start_time", request->start_time,
                                                 &out->wanted.start_ms, problem)
                                    : STATUS_OK);
    TRY(request->end_time != NULL
            ? check_time("end_time", request->end_time, &out->wanted.end_ms, problem)
            : STATUS_OK);
    if (request->end_time != NULL && out->wanted.end_ms <= out->wanted.start_ms) {
        return problem_set(problem, STATUS_INVALID, "end_time",
                           "end_time: must be after start_time");
    }
    return search_states(request, &out->order_states, problem);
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

void order_service_search(struct rpc_call *rpc,
                          const Souk__V1__SearchOrdersRequest *request, void *context)
{
    struct edge_list *list = edge_list_new(context, rpc);
    struct inventory_query query;
    struct problem problem;
    if (list == NULL) {
        return;
    }
    if (search_query(&list->edge, request, &query, &problem) != STATUS_OK) {
        edge_fail(&list->edge, &problem);
        return;
    }
    edge_list_start(
        list, &(struct edge_listing){.list = PAGE_LIST_ORDER_SEARCH,
                                     .fingerprint = search_fingerprint(&query),
                                     .page_size = request->page_size,
                                     .page_token = request->page_token,
                                     .read = request->read,
                                     .query = query,
                                     .count_offset = EDGE_LIST_COUNT(hold_count),
                                     .item = search_item,
                                     .finish = query.ready ? order_ready_finish : NULL});
}
