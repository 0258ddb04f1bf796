/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/forecast/demand_loader.h"

#include <math.h>
#include <pthread.h>
#include <stdlib.h>

#include "proto/souk/internal/v1/review.pb-c.h"
#include "server/service/call/paced_scan.h"
#include "server/service/forecast/forecast_plan.h"
#include "server/service/forecast/forecast_read.h"
#include "server/service/service_state.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

#define PAUSE_MAX_US (UINT64_C(3600) * 1000 * 1000)
#define DAILY_MAX    1e18

enum {
    TICK_US = 250 * 1000,
    PAUSE_MIN_US = 1000 * 1000,
    STEP_DEADLINE_US = 10 * 1000 * 1000,
    STALENESS_US = 1000 * 1000,
    IDLE_DAYS_MIN =
        7, /* with fewer days without a sale, demand is unknown rather than none */
};

struct demand_loader {
    struct demand_source source;
    struct paced_scan scan;
    pthread_rwlock_t lock; /* of `current` */
    struct demand_table *current;
    /* All that follows belongs to the scan's callbacks. */
    struct demand_table *next; /* outlasts a failure, after which the pass resumes */
    uint64_t charged_bytes;    /* of both tables */
    uint64_t left_out;         /* SKUs for which `next` had no room */
    bool warned;
    uint64_t cursor; /* the hash of the next SKU */
    struct forecast_plan plan;
    struct supply supply;
    bool has_supply;
    struct arena arena; /* of the pass */
    struct arena sku_arena;
    struct shard_request request;
    struct forecast_read read;
    const Souk__Internal__V1__ReviewSkuPage *page;
    size_t next_sku;
    struct slice sku_id;
    struct sku_history history;
};

static void loader_replace(struct demand_loader *loader, struct demand_table *table)
{
    pthread_rwlock_wrlock(&loader->lock);
    struct demand_table *old = loader->current;
    loader->current = table;
    pthread_rwlock_unlock(&loader->lock);
    demand_table_free(old);
}

static void loader_charge(struct demand_loader *loader)
{
    runtime_charge_copy(loader->scan.edge.service->runtime, &loader->charged_bytes,
                        demand_table_bytes(loader->current) +
                            demand_table_bytes(loader->next));
}

static void loader_warn(struct demand_loader *loader)
{
    if (loader->left_out > 0 && !loader->warned) {
        log_event(LOG_WARN,
                  "the demand table is full, so some SKUs have no days of cover; raise "
                  "memory_budget_bytes",
                  LOG_U64("skus", loader->left_out));
    }
    loader->warned = loader->left_out > 0;
}

static void loader_end(struct paced_scan *scan, enum status status)
{
    struct demand_loader *loader = CONTAINER_OF(scan, struct demand_loader, scan);
    if (status == STATUS_OK) {
        demand_table_finish(loader->next);
        loader_replace(loader, loader->next);
        loader->next = NULL;
        loader_warn(loader);
    }
    loader_charge(loader);
    arena_reset(&loader->sku_arena);
    arena_reset(&loader->arena);
}

/* --- One SKU --------------------------------------------------------------------------- */

static bool chain_has(const struct supply *supply, struct slice of,
                      struct slice location_id)
{
    struct slice chain[SUPPLY_CHAIN_MAX];
    for (size_t i = supply_chain(supply, of, chain); i-- > 0;) {
        if (slice_equal(chain[i], location_id)) {
            return true;
        }
    }
    return false;
}

/* The nearest of `ids` that supplies the one at `index`. Of locations that supply each other, the
 * first stands for all. */
static uint16_t nearest_supplier(const struct supply *supply, const struct slice *ids,
                                 uint16_t count, uint16_t index)
{
    struct slice chain[SUPPLY_CHAIN_MAX];
    size_t length = supply_chain(supply, ids[index], chain);
    for (size_t link = 0; link < length; link++) {
        for (uint16_t i = 0; i < count; i++) {
            if (slice_equal(ids[i], chain[link]) &&
                (i < index || !chain_has(supply, ids[i], ids[index]))) {
                return i;
            }
        }
    }
    return DEMAND_NO_SUPPLIER;
}

static void loader_add_sku(struct demand_loader *loader)
{
    const struct inventory_answer *answer = &loader->request.answer.inventory;
    struct demand_level *levels =
        arena_alloc(&loader->sku_arena, answer->level_count * sizeof *levels);
    struct slice *ids =
        arena_alloc(&loader->sku_arena, answer->level_count * sizeof *ids);
    int64_t available = 0;
    uint16_t count = 0;
    sku_history_finish(&loader->history);
    for (uint32_t i = 0; i < answer->level_count && count < DEMAND_NO_SUPPLIER; i++) {
        const struct inventory_level *level = &answer->levels[i];
        const struct level_forecast forecast =
            sku_history_forecast(&loader->history, level->location_id,
                                 loader->plan.history_days, loader->plan.horizon_days);
        int64_t daily =
            llround(fmin(forecast.outlook.daily_demand * ITEM_DEMAND_ONE, DAILY_MAX));
        if (level->available > 0 &&
            __builtin_add_overflow(available, level->available, &available)) {
            available = INT64_MAX;
        }
        if (daily > 0 || forecast.observed_days >= IDLE_DAYS_MIN) {
            ids[count] = level->location_id;
            levels[count++] = (struct demand_level){
                .place = demand_place(level->location_id), .daily = daily};
        }
    }
    for (uint16_t i = 0; i < count; i++) {
        levels[i].supplier = nearest_supplier(&loader->supply, ids, count, i);
    }
    loader->left_out +=
        !demand_table_add(loader->next, loader->cursor, available, levels, count);
    loader_charge(loader);
}

/* --- The pass -------------------------------------------------------------------------- */

static void loader_take(void *user);

static void loader_answered(struct shard_request *request)
{
    struct demand_loader *loader = CONTAINER_OF(request, struct demand_loader, request);
    edge_continue(&loader->scan.edge, true, loader_take, loader);
}

static void loader_prepare(struct demand_loader *loader, struct arena *arena)
{
    arena_reset(arena);
    paced_scan_renew(&loader->scan);
    /* The nearest replica serves, so a SKU costs no round trip and the leaders nothing. */
    loader->scan.edge.fresh = (struct call_freshness){
        .since_us = service_now().monotonic_us, .staleness_us = STALENESS_US};
    shard_request_init(&loader->request, &loader->scan.edge,
                       to_key(SHARD_MAP_SKU, loader->cursor));
    loader->request.arena = arena;
}

static void loader_ask_page(struct demand_loader *loader)
{
    Souk__Internal__V1__ReviewPageRequest page =
        SOUK__INTERNAL__V1__REVIEW_PAGE_REQUEST__INIT;
    page.first = loader->cursor;
    page.start_ms = service_now().wall_ms;
    loader_prepare(loader, &loader->scan.arena);
    SHARD_QUERY(&loader->request, REVIEW_SKUS, &page);
    shard_request_send(&loader->request, loader_answered);
}

static void loader_next_sku(struct demand_loader *loader)
{
    while (loader->next_sku < loader->page->n_skus) {
        const Souk__Internal__V1__ReviewSku *sku = loader->page->skus[loader->next_sku++];
        if (sku->active) {
            loader->sku_id = slice_of(sku->sku_id.data, sku->sku_id.len);
            loader->cursor = hash64(loader->sku_id, loader->source.hash_seed);
            loader_prepare(loader, &loader->sku_arena);
            loader->request.query =
                INVENTORY_READ(LEVEL_BATCH, .sku_ids = &loader->sku_id, .sku_count = 1);
            shard_request_send(&loader->request, loader_answered);
            return;
        }
    }
    loader->cursor = loader->page->last + 1;
    if (loader->cursor == 0 || !atomic_load(&loader->source.wanted)) {
        paced_scan_end(&loader->scan, loader->cursor == 0 ? STATUS_OK : STATUS_DRAINING);
    } else {
        paced_scan_next(&loader->scan);
    }
}

static void loader_take_ledger(void *user)
{
    struct demand_loader *loader = user;
    enum status status = loader->read.request.status;
    if (status == STATUS_OK) {
        loader_add_sku(loader);
    }
    if (status == STATUS_OK || status == STATUS_NOT_FOUND) { /* it was just deleted */
        loader_next_sku(loader);
    } else {
        paced_scan_end(&loader->scan, status);
    }
}

static void loader_got_ledger(struct forecast_read *read)
{
    struct demand_loader *loader = CONTAINER_OF(read, struct demand_loader, read);
    edge_continue(&loader->scan.edge, true, loader_take_ledger, loader);
}

static void loader_take(void *user)
{
    struct demand_loader *loader = user;
    const struct inventory_answer *answer = &loader->request.answer.inventory;
    if (loader->request.status != STATUS_OK) {
        paced_scan_end(&loader->scan, loader->request.status);
    } else if (loader->request.query.kind != REPLICA_QUERY_INVENTORY) {
        loader->page = loader->request.response;
        loader->next_sku = 0;
        loader_next_sku(loader);
    } else if (answer->level_count == 0) {
        loader_next_sku(loader);
    } else {
        sku_history_init(&loader->history, &loader->supply, service_now().wall_ms,
                         loader->plan.ledger_days, &loader->sku_arena);
        for (uint32_t i = 0; i < answer->level_count; i++) {
            sku_history_want(&loader->history, &answer->levels[i]);
        }
        forecast_read_ledger(&loader->read, loader->sku_id, forecast_take,
                             &loader->history, loader_got_ledger);
    }
}

static void loader_got_supply(struct forecast_read *read)
{
    struct demand_loader *loader = CONTAINER_OF(read, struct demand_loader, read);
    if (read->request.status == STATUS_OK) {
        loader_ask_page(loader);
    } else {
        paced_scan_end(&loader->scan, read->request.status);
    }
}

/* The first page of a pass begins by reading which locations supply which. */
static void loader_page(struct paced_scan *scan)
{
    struct demand_loader *loader = CONTAINER_OF(scan, struct demand_loader, scan);
    if (loader->has_supply) {
        loader_ask_page(loader);
        return;
    }
    loader->has_supply = true;
    loader->supply = (struct supply){0};
    scan->edge.arena = &loader->arena; /* The supply outlives the page. */
    scan->edge.fresh = (struct call_freshness){0};
    forecast_read_init(&loader->read, &scan->edge);
    forecast_read_supply(&loader->read, loader->cursor, &loader->supply,
                         loader_got_supply);
}

static bool loader_begin(struct paced_scan *scan, struct moment now)
{
    struct demand_loader *loader = CONTAINER_OF(scan, struct demand_loader, scan);
    metric_gauge_set(METRIC_DEMAND_PENDING,
                     atomic_load(&loader->source.wanted) && loader->current == NULL);
    if (!atomic_load(&loader->source.wanted)) {
        loader_replace(loader, NULL);
        demand_table_free(loader->next);
        loader->next = NULL;
        scan->due_us = 0;
        loader_charge(loader);
    } else if (now.monotonic_us >= scan->due_us) {
        if (loader->next == NULL) {
            loader->next = demand_table_new(scan->edge.service->options.copy_bytes_max);
            loader->cursor = loader->left_out = 0;
        }
        loader->has_supply = false;
        return true;
    }
    return false;
}

static const struct paced_scan_kind demand_scan = {
    .tick_us = TICK_US,
    .deadline_us = STEP_DEADLINE_US,
    .pause_min_us = PAUSE_MIN_US,
    .pause_max_us = PAUSE_MAX_US,
    .begin = loader_begin,
    .page = loader_page,
    .end = loader_end,
};

/* --- The source ------------------------------------------------------------------------ */

static int64_t loader_daily(struct demand_source *source, uint64_t sku_hash,
                            struct demand_places at)
{
    struct demand_loader *loader = CONTAINER_OF(source, struct demand_loader, source);
    pthread_rwlock_rdlock(&loader->lock);
    int64_t daily = loader->current != NULL
                        ? demand_table_daily(loader->current, sku_hash, at)
                        : ITEM_DEMAND_UNKNOWN;
    pthread_rwlock_unlock(&loader->lock);
    return daily;
}

static uint32_t loader_plenty(struct demand_source *source, uint64_t *out_hashes)
{
    struct demand_loader *loader = CONTAINER_OF(source, struct demand_loader, source);
    pthread_rwlock_rdlock(&loader->lock);
    uint32_t count =
        loader->current != NULL ? demand_table_plenty(loader->current, out_hashes) : 0;
    pthread_rwlock_unlock(&loader->lock);
    return count;
}

struct demand_source *demand_loader_start(struct service *service)
{
    struct demand_loader *loader = memory_zalloc(sizeof *loader);
    struct problem problem;
    enum status status =
        forecast_plan_init(&loader->plan, (struct forecast_options){0}, &problem);
    ASSERT(status == STATUS_OK);
    loader->source.daily = loader_daily;
    loader->source.plenty = loader_plenty;
    loader->source.hash_seed = service->map->hash_seed;
    pthread_rwlock_init(&loader->lock, NULL);
    arena_init(&loader->arena, NULL, 0, 0);
    arena_init(&loader->sku_arena, NULL, 0, 0);
    paced_scan_start(&loader->scan, &demand_scan, service, 0);
    return &loader->source;
}

void demand_loader_free(struct demand_source *source)
{
    struct demand_loader *loader = CONTAINER_OF(source, struct demand_loader, source);
    demand_table_free(loader->current);
    demand_table_free(loader->next);
    pthread_rwlock_destroy(&loader->lock);
    arena_close(&loader->sku_arena);
    paced_scan_close(&loader->scan);
    arena_close(&loader->arena);
    free(loader);
}
