/* SPDX-License-Identifier: Apache-2.0 */
/* ForecastStock: reads a SKU's levels, the locations' suppliers, and then the SKU's ledger. */
#include "proto/souk/v1/forecast.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/forecast/forecast_plan.h"
#include "server/service/forecast/forecast_read.h"
#include "shard/base/working_memory.h"

enum {
    LEVELS_MAX = 100,
};

struct forecast_call {
    struct edge *edge;
    struct slice ids[2]; /* the SKU, the location */
    uint64_t sku_hash;
    struct forecast_plan plan;
    struct inventory_movements_wanted due;
    struct inventory_level levels[LEVELS_MAX];
    size_t level_count;
    const struct inventory_level *suppliers; /* without a level; they end the last page */
    size_t supplier_count;
    bool resumed; /* this is not the first page */
    struct shard_request all_levels;
    char *next_page_token;
    struct forecast_read read;
    struct supply supply;
    struct sku_history history;
};

static const struct inventory_level *forecast_level(const struct forecast_call *run,
                                                    size_t index)
{
    return index < run->level_count ? &run->levels[index]
                                    : &run->suppliers[index - run->level_count];
}

static void forecast_reply(struct forecast_call *run, const struct replica_stamp *stamp)
{
    struct reply reply = {.arena = run->edge->arena};
    Souk__V1__ForecastStockResponse response = SOUK__V1__FORECAST_STOCK_RESPONSE__INIT;
    size_t count = run->level_count + run->supplier_count;
    REPLY_ARRAY(&reply, response.forecasts, count);
    for (size_t i = 0; i < count && !reply.failed; i++) {
        forecast_fill(&run->plan, &run->history, forecast_level(run, i), &reply,
                      response.forecasts[i]);
    }
    response.n_forecasts = count;
    response.next_page_token = run->next_page_token;
    response.stamp = reply_stamp(&reply, stamp);
    edge_reply_stamped(run->edge, &reply, &response.base, stamp, 1, false);
}

/* --- The ledger -------------------------------------------------------------------- */

static void forecast_fit_all(void *user)
{
    struct forecast_call *run = user;
    sku_history_finish(&run->history);
    forecast_reply(run, &run->read.request.call.stamp);
}

static void forecast_got_ledger(struct forecast_read *read)
{
    struct forecast_call *run = CONTAINER_OF(read, struct forecast_call, read);
    if (!edge_failed(run->edge, read->request.status)) {
        edge_continue(run->edge, true, forecast_fit_all, run);
    }
}

static void forecast_ask_ledger(struct forecast_call *run)
{
    sku_history_init(&run->history, &run->supply, service_now().wall_ms,
                     run->plan.ledger_days, run->edge->arena);
    for (size_t i = 0; i < run->level_count + run->supplier_count; i++) {
        sku_history_want(&run->history, forecast_level(run, i));
    }
    if (!working_memory_keeps(run->edge->rpc, run->edge->arena->used_bytes)) {
        edge_fail_status(run->edge, STATUS_OVERLOADED);
        return;
    }
    forecast_read_ledger(&run->read, run->ids[0], forecast_take, &run->history,
                         forecast_got_ledger);
}

/* --- The suppliers ----------------------------------------------------------------- */

static void forecast_add_suppliers(void *user)
{
    struct forecast_call *run = user;
    const struct inventory_answer *all = &run->all_levels.answer.inventory;
    run->supplier_count =
        supply_missing_levels(&run->supply, run->resumed ? all->levels : run->levels,
                              run->resumed ? all->level_count : run->level_count,
                              (struct slice){0}, run->edge->arena, &run->suppliers);
    forecast_ask_ledger(run);
}

static void forecast_got_all_levels(struct shard_request *request)
{
    struct forecast_call *run = CONTAINER_OF(request, struct forecast_call, all_levels);
    if (!edge_failed(run->edge, request->status)) {
        edge_continue(run->edge, true, forecast_add_suppliers, run);
    }
}

static void forecast_got_supply(struct forecast_read *read)
{
    struct forecast_call *run = CONTAINER_OF(read, struct forecast_call, read);
    if (edge_failed(run->edge, read->request.status)) {
        return;
    }
    if (run->ids[1].size > 0 || run->next_page_token[0] != '\0') {
        forecast_ask_ledger(run);
    } else if (!run->resumed) {
        forecast_add_suppliers(run);
    } else {
        shard_request_init(&run->all_levels, run->edge,
                           to_key(SHARD_MAP_SKU, run->sku_hash));
        run->all_levels.query =
            INVENTORY_READ(LEVEL_BATCH, .sku_ids = run->ids, .sku_count = 1);
        shard_request_send(&run->all_levels, forecast_got_all_levels);
    }
}

/* --- The levels -------------------------------------------------------------------- */

static void forecast_add_levels(struct forecast_call *run,
                                const struct inventory_answer *answer)
{
    for (uint32_t i = 0; i < answer->level_count && run->level_count < LEVELS_MAX; i++) {
        run->levels[run->level_count++] = answer->levels[i];
    }
}

static void forecast_read_history(struct forecast_call *run,
                                  const struct replica_stamp *stamp)
{
    if (run->level_count == 0 && !run->resumed) {
        forecast_reply(run, stamp);
        return;
    }
    forecast_read_init(&run->read, run->edge);
    forecast_read_supply(&run->read, run->sku_hash, &run->supply, forecast_got_supply);
}

static void forecast_got_level(struct edge_one *one)
{
    struct forecast_call *run = one->user;
    forecast_add_levels(run, &one->answer.inventory);
    forecast_read_history(run, &one->call.stamp);
}

static void forecast_got_levels(struct edge_list *list)
{
    struct forecast_call *run = list->listing.user;
    struct reply reply = {.arena = list->edge.arena};
    run->next_page_token = edge_list_token(list, &reply);
    if (reply.failed) {
        edge_fail_memory(run->edge);
        return;
    }
    for (const struct edge_page *page = list->first; page != NULL; page = page->next) {
        forecast_add_levels(run, &page->answer.inventory);
    }
    forecast_read_history(run, &list->request.call.stamp);
}

static enum status forecast_list_levels(struct forecast_call *run,
                                        const Souk__V1__ForecastStockRequest *request,
                                        struct problem *problem)
{
    struct edge_list *list = arena_zalloc(run->edge->arena, sizeof *list);
    TRY(edge_allocated(list, problem));
    list->edge = *run->edge;
    run->edge = &list->edge;
    return edge_list_start(
        list,
        &(struct edge_listing){.list = PAGE_LIST_LEVELS,
                               .fingerprint = run->sku_hash,
                               .page_size = LEVELS_MAX,
                               .page_token = request->page_token,
                               .only = &run->sku_hash,
                               .read = request->read,
                               .user = run,
                               .query = {.kind = INVENTORY_QUERY_LEVEL_LIST,
                                         .sku_ids = run->ids,
                                         .sku_count = 1,
                                         .wanted = run->due},
                               .count_offset = EDGE_LIST_COUNT(level_count),
                               .finish = forecast_got_levels},
        problem);
}

RPC_INTAKE(ForecastStock, edge_one, one)
{
    struct forecast_call *run = arena_zalloc(edge->arena, sizeof *run);
    TRY(edge_allocated(run, problem));
    run->edge = edge;
    TRY(check_id("sku_id", request->sku_id, &run->ids[0], problem));
    TRY(check_id_or_empty("location_id", request->location_id, &run->ids[1], problem));
    TRY(forecast_plan_init(
        &run->plan,
        (struct forecast_options){request->lead_time_days, request->review_days,
                                  request->history_days, request->service_level},
        problem));
    REJECT_IF(run->ids[1].size > 0 && request->page_token[0] != '\0', "page_token",
              "must be empty with a location_id");
    run->resumed = request->page_token[0] != '\0';
    run->due = forecast_plan_due(&run->plan, service_now().wall_ms);
    run->sku_hash = hash64(run->ids[0], run->edge->service->map->hash_seed);
    if (run->ids[1].size == 0) {
        return forecast_list_levels(run, request, problem);
    }
    TRY(edge_read_options(edge, request->read, problem));
    one->user = run;
    one->query = INVENTORY_READ(LEVEL, .sku_ids = &run->ids[0], .sku_count = 1,
                                .location_ids = &run->ids[1], .location_count = 1,
                                .wanted = run->due);
    edge_ask(one, SHARD_MAP_SKU, run->sku_hash, forecast_got_level);
    return STATUS_OK;
}
