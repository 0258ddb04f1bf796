/* SPDX-License-Identifier: Apache-2.0 */
/* ReviewStock: the request, and the walk of review_call.h. Every step runs in a job. */
#include <math.h>

#include "proto/souk/v1/forecast.grpc-c.h"
#include "server/service/call/handler.h"
#include "server/service/forecast/review_call.h"
#include "shard/base/feature_level.h"
#include "shard/base/working_memory.h"

enum {
    BUDGET_US_MAX = 2000000,
    BUDGET_SHARE = 4, /* of the time until the deadline, at most one in so many */
    INTERESTS_MAX = 250000,
    RESPONSE_BYTES = 1 << 20, /* a page ends with the SKU that passes it */
    CURSOR_NUMBERS = 3,
};

/* --- The response ---------------------------------------------------------------------- */

static double review_progress(const struct review_cursor *at)
{
    double customers = (double)(at->customer_last - at->customer_first) + 1;
    return ((double)at->customer_first + customers * (double)at->sku_hash / 0x1p64) /
           0x1p64;
}

static void review_reply(struct review_call *call, bool catalogue_done)
{
    struct review_cursor next = call->cursor;
    const bool more = !catalogue_done || next.customer_last != UINT64_MAX;
    if (catalogue_done) {
        next = (struct review_cursor){0, next.customer_last + 1, UINT64_MAX};
    }
    if (more) {
        const uint64_t cursor[] = {next.sku_hash, next.customer_first,
                                   next.customer_last};
        pager_continue_numbers(&call->pager, cursor, CURSOR_NUMBERS);
    }
    Souk__V1__ReviewStockResponse *response = pager_response(&call->pager);
    if (response != NULL) {
        response->progress = more ? review_progress(&next) : 1;
        edge_reply(&call->edge, NULL, &response->base);
    }
}

/* --- Asking ---------------------------------------------------------------------------- */

static void review_take(void *user);

static void review_answered(struct shard_request *request)
{
    struct review_call *call = CONTAINER_OF(request, struct review_call, request);
    edge_continue(&call->edge, true, review_take, call);
}

static void review_ask_page(struct review_call *call, bool of_customers)
{
    Souk__Internal__V1__ReviewPageRequest page =
        SOUK__INTERNAL__V1__REVIEW_PAGE_REQUEST__INIT;
    page.first = of_customers ? call->next_customer : call->cursor.sku_hash;
    page.last = call->cursor.customer_last;
    page.start_ms = (call->now_ms / DEMAND_DAY_MS - (int64_t)call->days) * DEMAND_DAY_MS;
    page.hash_seed = call->edge.service->map->hash_seed;
    arena_reset(call->page_arena);
    shard_request_init(
        &call->request, &call->edge,
        to_key(of_customers ? SHARD_MAP_CUSTOMER : SHARD_MAP_SKU, page.first));
    call->request.arena = call->page_arena;
    if (of_customers) {
        SHARD_QUERY(&call->request, REVIEW_INTEREST, &page);
    } else {
        SHARD_QUERY(&call->request, REVIEW_SKUS, &page);
    }
    shard_request_send(&call->request, review_answered);
}

static void review_ask_levels(struct review_call *call)
{
    arena_reset(call->sku_arena);
    shard_request_init(&call->request, &call->edge,
                       to_key(SHARD_MAP_SKU, call->cursor.sku_hash));
    call->request.arena = call->sku_arena;
    call->request.query = INVENTORY_READ(
        LEVEL_BATCH, .sku_ids = &call->sku_id, .sku_count = 1,
        .location_ids = &call->location_id,
        .location_count = call->location_id.size > 0 && !call->kind->of_suppliers,
        .wanted = forecast_plan_due(&call->plan, call->now_ms));
    shard_request_send(&call->request, review_answered);
}

static bool review_is_late(const struct review_call *call)
{
    return service_now().monotonic_us >= call->stop_us ||
           rpc_call_cancelled(call->edge.rpc);
}

/* --- The catalogue --------------------------------------------------------------------- */

static bool review_is_full(const struct review_call *call)
{
    return call->pager.count >= call->page_size || call->item_bytes >= RESPONSE_BYTES ||
           review_is_late(call);
}

static void review_select(struct review_call *call)
{
    call->sku = call->page->skus[call->next_sku++];
    call->sku_id = slice_of(call->sku->sku_id.data, call->sku->sku_id.len);
    uint64_t hash = hash64(call->sku_id, call->edge.service->map->hash_seed);
    size_t at = call->interest_begin;
    while (at < call->interest_count && call->interests[at].sku_hash < hash) {
        at++;
    }
    call->interest_begin = at;
    while (at < call->interest_count && call->interests[at].sku_hash == hash) {
        at++;
    }
    call->interest_end = at;
    call->cursor.sku_hash = hash;
}

static void review_next_sku(struct review_call *call)
{
    while (call->next_sku < call->page->n_skus) {
        uint64_t previous = call->cursor.sku_hash;
        /* A page gets on by at least one SKU. */
        bool may_end = call->sku != NULL;
        review_select(call);
        if (may_end && call->cursor.sku_hash != previous && review_is_full(call)) {
            review_reply(call, false);
            return;
        }
        if (call->kind->wants_levels(call)) {
            review_ask_levels(call);
            return;
        }
    }
    call->cursor.sku_hash = call->page->last + 1;
    call->sku = NULL;
    if (call->page->last == UINT64_MAX || review_is_full(call)) {
        review_reply(call, call->page->last == UINT64_MAX);
    } else {
        review_ask_page(call, false);
    }
}

static void review_add_items(void *user)
{
    struct review_call *call = user;
    size_t before = call->edge.arena->used_bytes;
    call->kind->add_items(call);
    call->item_bytes += call->edge.arena->used_bytes - before;
    review_next_sku(call);
}

static void review_got_ledger(struct forecast_read *read)
{
    struct review_call *call = CONTAINER_OF(read, struct review_call, read);
    if (read->request.status == STATUS_NOT_FOUND) { /* it was just deleted */
        review_next_sku(call);
    } else if (!edge_failed(&call->edge, read->request.status)) {
        edge_continue(&call->edge, true, review_add_items, call);
    }
}

/* Adds the suppliers to all of the SKU's levels, and keeps those of the request's location. */
static void review_add_suppliers(struct review_call *call)
{
    const struct inventory_level *suppliers;
    size_t count = call->level_count +
                   supply_missing_levels(&call->supply, call->levels, call->level_count,
                                         call->location_id, call->sku_arena, &suppliers);
    struct inventory_level *levels =
        arena_alloc(call->sku_arena, (count + 1) * sizeof *levels);
    uint32_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        levels[kept] =
            i < call->level_count ? call->levels[i] : suppliers[i - call->level_count];
        kept += call->location_id.size == 0 ||
                slice_equal(levels[kept].location_id, call->location_id);
    }
    call->levels = levels;
    call->level_count = kept;
}

static void review_take_levels(struct review_call *call)
{
    call->levels = call->request.answer.inventory.levels;
    call->level_count = call->request.answer.inventory.level_count;
    if (call->kind->of_suppliers) {
        review_add_suppliers(call);
    }
    if (!call->kind->wants_ledger(call)) {
        review_add_items(call);
    } else if (!working_memory_keeps(call->edge.rpc, call->sku_arena->used_bytes)) {
        edge_fail_status(&call->edge, STATUS_OVERLOADED);
    } else {
        forecast_read_ledger(&call->read, call->sku_id, call->kind->take, call,
                             review_got_ledger);
    }
}

static void review_begin_catalogue(struct review_call *call)
{
    call->stop_us = service_now().monotonic_us + call->budget_us;
    review_ask_page(call, false);
}

/* --- The customers --------------------------------------------------------------------- */

static void review_take_interest(struct review_call *call)
{
    const Souk__Internal__V1__ReviewInterestPage *page = call->request.response;
    size_t count = page->n_sku_hashes;
    if (page->n_times_ms != count || page->n_wishes != count ||
        page->last < call->next_customer || page->last > call->cursor.customer_last) {
        edge_fail_status(&call->edge, STATUS_CHECKSUM);
        return;
    }
    call->interests =
        review_reserve(call, call->interests, &call->interest_capacity,
                       call->interest_count + count + 1, sizeof *call->interests);
    for (size_t i = 0; i < count; i++) {
        call->interests[call->interest_count++] = (struct review_interest){
            page->sku_hashes[i], page->times_ms[i], page->wishes[i], 1};
    }
    if (call->cursor.sku_hash == 0 &&
        (call->interest_count >= INTERESTS_MAX || review_is_late(call))) {
        call->cursor.customer_last = page->last;
    }
    if (page->last < call->cursor.customer_last) {
        call->next_customer = page->last + 1;
        review_ask_page(call, true);
        return;
    }
    review_expand_kits(call, review_begin_catalogue);
}

static void review_take(void *user)
{
    struct review_call *call = user;
    const struct shard_request *request = &call->request;
    if (edge_failed(&call->edge, request->status)) {
        return;
    }
    if (request->query.kind == REPLICA_QUERY_INVENTORY) {
        review_take_levels(call);
    } else if (request->to.table == SHARD_MAP_CUSTOMER) {
        review_take_interest(call);
    } else {
        call->page = request->response;
        call->next_sku = 0;
        review_next_sku(call);
    }
}

/* --- The request ----------------------------------------------------------------------- */

static void review_got_supply(struct forecast_read *read)
{
    struct review_call *call = CONTAINER_OF(read, struct review_call, read);
    if (edge_failed(&call->edge, read->request.status)) {
        return;
    }
    if (call->location_id.size > 0 && !supply_knows(&call->supply, call->location_id)) {
        edge_fail_not_found(&call->edge, "location_id", "location", call->location_id,
                            "UpsertLocation");
    } else if (call->kind->of_customers) {
        call->next_customer = call->cursor.customer_first;
        call->stop_us = service_now().monotonic_us + call->budget_us;
        review_ask_page(call, true);
    } else {
        review_begin_catalogue(call);
    }
}

static enum status review_check_options(struct review_call *call,
                                        const Souk__V1__ReviewStockRequest *request,
                                        struct problem *problem)
{
    static const char unused[] = "does not apply to this kind of review; leave it out";
    const struct review_kind *kind = call->kind;
    if (kind->days_default == 0) {
        REJECT_IF(request->days != 0, "days", "%s", unused);
        return forecast_plan_init(
            &call->plan,
            (struct forecast_options){request->lead_time_days, request->review_days,
                                      request->history_days, request->service_level},
            problem);
    }
    REJECT_IF(request->lead_time_days != 0, "lead_time_days", "%s", unused);
    REJECT_IF(request->review_days != 0, "review_days", "%s", unused);
    REJECT_IF(request->history_days != 0, "history_days", "%s", unused);
    REJECT_IF(fpclassify(request->service_level) != FP_ZERO, "service_level", "%s",
              unused);
    REJECT_IF(kind->of_customers && call->location_id.size > 0, "location_id", "%s",
              unused);
    TRY(forecast_check_days("days", request->days, kind->days_max, problem));
    call->days = (size_t)(request->days > 0 ? request->days : kind->days_default);
    return STATUS_OK;
}

RPC_INTAKE(ReviewStock, review_call, call)
{
    uint64_t cursor[CURSOR_NUMBERS] = {0, 0, UINT64_MAX};
    call->kind = review_kind_of(request->kind);
    REJECT_IF(call->kind == NULL, "kind", "must be REORDER, DEAD or LOST");
    TRY(check_id_or_empty("location_id", request->location_id, &call->location_id,
                          problem));
    TRY(review_check_options(call, request, problem));
    TRY(check_page_size(request->page_size, &call->page_size, problem));
    TRY(service_require_level(service, FEATURE_LEVEL_3, "ReviewStock", problem));
    TRY(pager_open(&call->pager, edge, PAGE_LIST_STOCK_REVIEW,
                   hash64(call->location_id, call->days << 8 | request->kind),
                   request->page_token, problem));
    if (call->pager.resumed &&
        !pager_read_numbers(&call->pager, cursor, CURSOR_NUMBERS)) {
        return problem_set(problem, STATUS_BAD_TOKEN, "page_token",
                           "page_token: is not of this review");
    }
    call->cursor = (struct review_cursor){cursor[0], cursor[1], cursor[2]};
    uint64_t now_us = service_now().monotonic_us;
    uint64_t share_us =
        edge->deadline_us > now_us ? (edge->deadline_us - now_us) / BUDGET_SHARE : 0;
    call->budget_us = share_us < BUDGET_US_MAX ? share_us : BUDGET_US_MAX;
    call->now_ms = service_now().wall_ms;
    call->page_arena = arena_child(edge->arena, 0);
    call->sku_arena = arena_child(edge->arena, 0);
    forecast_read_init(&call->read, edge);
    forecast_read_supply(&call->read, call->cursor.sku_hash, &call->supply,
                         review_got_supply);
    return STATUS_OK;
}
