/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.ForecastService: reads a SKU's levels, then its ledger, one page at a time. */
#include <math.h>

#include "proto/souk/v1/forecast.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/base/working_memory.h"
#include "shard/forecast/demand.h"
#include "shard/forecast/forecast.h"
#include "shard/forecast/movement.h"

enum {
    LEAD_DAYS_DEFAULT = 7,
    HORIZON_DAYS_MAX = 365,
    HISTORY_DAYS_DEFAULT = 180,
    LEVELS_MAX = 100,
    LEDGER_PAGE_SIZE = 1000,
    MOVEMENTS_MAX = 200000,
    MOVEMENTS_BEYOND =
        1000, /* older ones that are read to tell where the history is cut */
    FIT_DAYS_ON_LOOP_MAX = 2000, /* levels times days; more are fitted by a job */
};
#define SERVICE_LEVEL_DEFAULT 0.95

struct forecast_level {
    const struct inventory_level *level;
    struct demand demand;
};

struct forecast_call {
    struct edge *edge;
    struct slice ids[2]; /* the SKU, the location */
    uint64_t sku_hash;
    unsigned horizon_days;
    size_t history_days;
    double service_level;
    struct forecast_level levels[LEVELS_MAX];
    size_t level_count;
    char *next_page_token;
    struct shard_request request; /* for the ledger, a page at a time */
    size_t movement_count;
    struct demand_extent extent;
};

static enum status forecast_check_days(const char *field, int32_t days, int most,
                                       struct problem *problem)
{
    if (days < 0 || days > most) {
        return problem_set(problem, STATUS_INVALID, field, "%s: must be 0 to %d", field,
                           most);
    }
    return STATUS_OK;
}

static enum status forecast_check(struct forecast_call *run,
                                  const Souk__V1__ForecastStockRequest *request,
                                  struct problem *problem)
{
    int32_t lead = request->lead_time_days;
    int32_t history = request->history_days;
    TRY(check_id("sku_id", request->sku_id, &run->ids[0], problem));
    TRY(check_id_or_empty("location_id", request->location_id, &run->ids[1], problem));
    TRY(forecast_check_days("lead_time_days", lead, HORIZON_DAYS_MAX, problem));
    TRY(forecast_check_days("review_days", request->review_days, HORIZON_DAYS_MAX,
                            problem));
    TRY(forecast_check_days("history_days", history, DEMAND_DAYS_MAX, problem));
    run->service_level = fpclassify(request->service_level) == FP_ZERO
                             ? SERVICE_LEVEL_DEFAULT
                             : request->service_level;
    if (!(run->service_level >= 0.5 && run->service_level <= 0.999)) {
        return problem_set(problem, STATUS_INVALID, "service_level",
                           "service_level: must be 0.5 to 0.999");
    }
    if (run->ids[1].size > 0 && request->page_token[0] != '\0') {
        return problem_set(problem, STATUS_INVALID, "page_token",
                           "page_token: must be empty with a location_id");
    }
    run->horizon_days =
        (unsigned)((lead > 0 ? lead : LEAD_DAYS_DEFAULT) + request->review_days);
    run->history_days = (size_t)(history > 0 ? history : HISTORY_DAYS_DEFAULT);
    run->sku_hash = hash64(run->ids[0], run->edge->service->map->hash_seed);
    return STATUS_OK;
}

/* --- The response ------------------------------------------------------------------ */

static void forecast_fill(const struct forecast_call *run,
                          const struct forecast_level *one, struct reply *reply,
                          Souk__V1__StockForecast *out)
{
    struct demand_series series;
    demand_observe(&one->demand, run->extent, &series);
    struct forecast forecast = forecast_fit(series.units, series.count);
    souk__v1__stock_forecast__init(out);
    out->sku_id = reply_text(reply, run->ids[0]);
    out->location_id = reply_text(reply, one->level->location_id);
    out->method = (Souk__V1__ForecastMethod)forecast.method;
    out->daily_demand = forecast.demand;
    out->available = one->level->available;
    out->incoming = one->level->buckets[STOCK_BUCKET_INCOMING];
    if (forecast.demand > 0) {
        out->_days_of_cover_case = SOUK__V1__STOCK_FORECAST___DAYS_OF_COVER_DAYS_OF_COVER;
        out->days_of_cover = fmax((double)out->available, 0) / forecast.demand;
    }
    out->target_stock = forecast_target(&forecast, run->horizon_days, run->service_level);
    out->reorder_quantity =
        forecast_reorder(out->target_stock, out->available, out->incoming);
    out->observed_days = (int32_t)series.count;
    out->sold_out_days = (int32_t)series.sold_out_days;
    out->truncated = run->extent.cut_ms != 0;
}

static void forecast_reply(struct forecast_call *run, const struct replica_stamp *stamp)
{
    struct reply reply = {.arena = run->edge->arena};
    Souk__V1__ForecastStockResponse response = SOUK__V1__FORECAST_STOCK_RESPONSE__INIT;
    Souk__V1__StockForecast forecasts[LEVELS_MAX];
    Souk__V1__StockForecast *pointers[LEVELS_MAX];
    for (size_t i = 0; i < run->level_count; i++) {
        pointers[i] = &forecasts[i];
        forecast_fill(run, &run->levels[i], &reply, pointers[i]);
    }
    response.forecasts = pointers;
    response.n_forecasts = run->level_count;
    response.next_page_token = run->next_page_token;
    response.stamp = reply_stamp(&reply, stamp);
    if (reply.failed) {
        edge_fail_memory(run->edge);
        return;
    }
    edge_trailers(run->edge, stamp, 1, false);
    souk__v1__forecast_service__forecast_stock__reply(run->edge->rpc, &response);
}

/* --- The ledger -------------------------------------------------------------------- */

static void forecast_take(struct forecast_call *run,
                          const struct inventory_movement *movement)
{
    for (size_t i = 0; i < run->level_count; i++) {
        struct demand_change change;
        if (movement_change(movement, run->levels[i].level->location_id, &change)) {
            demand_add(&run->levels[i].demand, &change);
        }
    }
}

/* Returns whether older movements are wanted. */
static bool forecast_take_page(struct forecast_call *run,
                               const struct inventory_answer *page)
{
    const size_t most = MOVEMENTS_MAX + MOVEMENTS_BEYOND;
    for (uint32_t i = 0; i < page->movement_count && run->movement_count < most; i++) {
        const struct inventory_movement *movement = &page->movements[i];
        if (movement->log_ms < run->levels[0].demand.start_ms) {
            run->extent.reaches_start = true;
            forecast_take(run, movement);
            return false;
        }
        if (run->movement_count++ < MOVEMENTS_MAX) {
            forecast_take(run, movement);
        } else if (movement_time_ms(movement) > run->extent.cut_ms) {
            /* The latest of them, since any one of them may have been reported late. */
            run->extent.cut_ms = movement_time_ms(movement);
        }
    }
    return run->movement_count < most && page->next_page_token.size > 0;
}

static void forecast_fit_all(void *user)
{
    struct forecast_call *run = user;
    forecast_reply(run, &run->request.call.stamp);
}

static void forecast_page_done(struct shard_request *request)
{
    struct forecast_call *run = CONTAINER_OF(request, struct forecast_call, request);
    const struct inventory_answer *page = &request->answer.inventory;
    struct slice *token = &request->query.inventory.page_token;
    bool more = request->status == STATUS_OK && forecast_take_page(run, page);
    if (more) {
        *token = arena_slice(run->edge->arena, page->next_page_token);
        request->status = token->size > 0 ? STATUS_OK : STATUS_TOO_LARGE;
    }
    arena_reset(request->arena);
    if (request->status != STATUS_OK) {
        edge_fail_status(run->edge, request->status);
    } else if (more) {
        shard_request_send(request, forecast_page_done);
    } else {
        edge_continue(run->edge,
                      run->level_count * run->history_days > FIT_DAYS_ON_LOOP_MAX,
                      forecast_fit_all, run);
    }
}

/* --- The levels -------------------------------------------------------------------- */

/* False when the call has been answered. */
static bool forecast_add_levels(struct forecast_call *run,
                                const struct inventory_answer *answer, int64_t now_ms)
{
    for (uint32_t i = 0; i < answer->level_count; i++) {
        struct demand_day *days =
            arena_zalloc(run->edge->arena, run->history_days * sizeof *days);
        if (days == NULL || run->level_count == LEVELS_MAX) {
            edge_fail_memory(run->edge);
            return false;
        }
        struct forecast_level *one = &run->levels[run->level_count++];
        one->level = &answer->levels[i];
        demand_init(&one->demand, days, run->history_days, now_ms,
                    one->level->available > 0);
    }
    if (!working_memory_keeps(run->edge->rpc, run->edge->arena->used_bytes)) {
        edge_fail_status(run->edge, STATUS_OVERLOADED);
        return false;
    }
    return true;
}

static void forecast_read_ledger(struct forecast_call *run,
                                 const struct replica_stamp *stamp)
{
    if (run->level_count == 0) {
        forecast_reply(run, stamp);
        return;
    }
    shard_request_init(&run->request, run->edge, to_key(SHARD_MAP_SKU, run->sku_hash));
    run->request.arena = arena_child(run->edge->arena, 0);
    /* Of all locations, so that MOVEMENTS_MAX bounds the shard's work too. */
    run->request.query =
        (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                               .inventory = {.kind = INVENTORY_QUERY_MOVEMENTS,
                                             .sku_ids = run->ids,
                                             .sku_count = 1,
                                             .page_size = LEDGER_PAGE_SIZE}};
    shard_request_send(&run->request, forecast_page_done);
}

static void forecast_got_level(struct edge_one *one)
{
    struct forecast_call *run = one->user;
    if (forecast_add_levels(run, &one->answer.inventory, service_now().wall_ms)) {
        forecast_read_ledger(run, &one->call.stamp);
    }
}

static void forecast_got_levels(struct edge_list *list)
{
    struct forecast_call *run = list->listing.user;
    struct reply reply = {.arena = list->edge.arena};
    int64_t now_ms = service_now().wall_ms;
    run->next_page_token = edge_list_token(list, &reply);
    if (reply.failed) {
        edge_fail_memory(run->edge);
        return;
    }
    for (const struct edge_page *page = list->first; page != NULL; page = page->next) {
        if (!forecast_add_levels(run, &page->answer.inventory, now_ms)) {
            return;
        }
    }
    forecast_read_ledger(run, &list->request.call.stamp);
}

static void forecast_list_levels(struct forecast_call *run,
                                 const Souk__V1__ForecastStockRequest *request)
{
    struct edge_list *list = arena_zalloc(run->edge->arena, sizeof *list);
    if (list == NULL) {
        edge_fail_memory(run->edge);
        return;
    }
    list->edge = *run->edge;
    run->edge = &list->edge;
    edge_list_start(list,
                    &(struct edge_listing){.list = PAGE_LIST_LEVELS,
                                           .fingerprint = run->sku_hash,
                                           .page_size = LEVELS_MAX,
                                           .page_token = request->page_token,
                                           .only = &run->sku_hash,
                                           .read = request->read,
                                           .user = run,
                                           .query = {.kind = INVENTORY_QUERY_LEVEL_LIST,
                                                     .sku_ids = run->ids,
                                                     .sku_count = 1},
                                           .count_offset = EDGE_LIST_COUNT(level_count),
                                           .finish = forecast_got_levels});
}

static void forecast_stock(struct rpc_call *rpc,
                           const Souk__V1__ForecastStockRequest *request, void *context)
{
    struct edge_one *one = edge_one_new(context, rpc, request);
    struct problem problem;
    if (one == NULL) {
        return;
    }
    struct forecast_call *run = arena_zalloc(one->edge.arena, sizeof *run);
    if (run == NULL) {
        edge_fail_memory(&one->edge);
        return;
    }
    run->edge = &one->edge;
    if (forecast_check(run, request, &problem) != STATUS_OK) {
        edge_fail(run->edge, &problem);
    } else if (run->ids[1].size == 0) {
        forecast_list_levels(run, request);
    } else if (edge_read_options(run->edge, request->read, &problem) != STATUS_OK) {
        edge_fail(&one->edge, &problem);
    } else {
        one->user = run;
        one->query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                            .inventory = {.kind = INVENTORY_QUERY_LEVEL,
                                                          .sku_ids = &run->ids[0],
                                                          .sku_count = 1,
                                                          .location_ids = &run->ids[1],
                                                          .location_count = 1}};
        edge_ask(one, SHARD_MAP_SKU, run->sku_hash, forecast_got_level);
    }
}

void forecast_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__forecast_service__handlers handlers = {
        .forecast_stock = forecast_stock};
    souk__v1__forecast_service__register(server, &handlers, service);
}
