/* SPDX-License-Identifier: Apache-2.0 */
/* The walk of report_call.h. */
#include <stdio.h>
#include <stdlib.h>

#include "server/service/call/handler.h"
#include "server/service/experiment/report_call.h"
#include "server/service/merchandising/holder.h"
#include "server/service/service_state.h"
#include "shard/base/memory.h"
#include "shard/inventory/money.h"
#include "shard/merchandising/segment.h"
#include "shard/query/customer_types.h"

enum {
    REPORTS_MAX = 4,
    SCAN_PERCENT = 80, /* of the time until the deadline */
    SKUS_MAX = 250000,
    GROUPS_MAX = 20000,
};

static _Atomic unsigned reports_running;

static void report_free(struct report_call *call)
{
    merchandising_unpin(call->document);
    arena_close(&call->arena);
    sku_cache_close(&call->skus);
    report_close(&call->report);
    exposure_close(&call->exposure);
    free(call->cohorts);
    free(call);
    atomic_fetch_sub(&reports_running, 1);
}

static void report_fail(struct report_call *call, const struct problem *problem)
{
    edge_fail(&call->edge, problem);
    report_free(call);
}

static void report_fail_status(struct report_call *call, enum status status)
{
    edge_fail_status(&call->edge, status);
    report_free(call);
}

/* --- Adding a page --------------------------------------------------------------------- */

static void report_add_sale(struct report_customer *customer,
                            const struct report_sale *sale, attribution_nanos cost)
{
    customer->total.costed_revenue += sale->revenue;
    customer->total.margin += sale->revenue - cost;
    for (size_t i = 0; i < customer->placement_count; i++) {
        if (customer->placements[i].placement == sale->placement) {
            customer->placements[i].sums.costed_revenue += sale->revenue;
            customer->placements[i].sums.margin += sale->revenue - cost;
        }
    }
}

/* A cost beyond the range of Money counts as unknown. */
static void report_add_margins(struct report_call *call, struct report_customer *customer)
{
    for (size_t i = 0; i < customer->sale_count; i++) {
        const struct report_sale *sale = &customer->sales[i];
        const struct inventory_money unit =
            sale->has_cost
                ? money_of(call->currency,
                           attribution_nanos_of(sale->cost_units, sale->cost_nanos))
                : cached_sku_cost(&call->skus, sku_cache_get(&call->skus, sale->sku_id),
                                  call->currency, sale->at_ms);
        const attribution_nanos nanos = attribution_nanos_of(unit.units, unit.nanos);
        if (unit.currency[0] != '\0' &&
            (sale->quantity == 0 ||
             nanos <= attribution_nanos_of(INT64_MAX, 0) / sale->quantity)) {
            report_add_sale(customer, sale, nanos * sale->quantity);
            call->costed = true;
        }
    }
}

static bool report_add_rows(struct report_call *call,
                            const struct report_customer *customer, struct report_key key)
{
    bool fits =
        call->query.by_placement || report_add(&call->report, key, &customer->total);
    for (size_t i = 0; fits && i < customer->placement_count; i++) {
        key.placement = customer->placements[i].placement;
        fits = report_add(&call->report, key, &customer->placements[i].sums);
    }
    return fits;
}

static bool report_add_segments(struct report_call *call,
                                const struct report_customer *customer,
                                const struct segment_set *segments, struct report_key key)
{
    bool fits = true, any = false;
    for (key.segment = 0; fits && key.segment < call->document->segment_count;
         key.segment++) {
        if (segment_set_has(segments, key.segment)) {
            any = true;
            fits = report_add_rows(call, customer, key);
        }
    }
    return fits && (any || report_add_rows(call, customer, key));
}

static enum status report_add_page(struct report_call *call, struct problem *problem)
{
    bool by_brand =
        call->request->exposure == SOUK__V1__EXPOSURE_GROUPING__EXPOSURE_GROUPING_BRAND;
    for (size_t i = 0; i < call->page.currency_count; i++) {
        struct slice currency = call->page.currencies[i];
        if (call->currency[0] == '\0') {
            (void)snprintf(call->currency, sizeof call->currency, "%.*s",
                           (int)currency.size, currency.data);
        } else if (!slice_equal(currency, slice_from_string(call->currency))) {
            return problem_set(problem, STATUS_INVALID, "currency",
                               "currency: is required, because the period has purchases "
                               "in %s and in %.*s",
                               call->currency, (int)currency.size, currency.data);
        }
    }
    for (size_t i = 0; i < call->page.count; i++) {
        struct report_customer *customer = &call->page.customers[i];
        const struct report_key key = {
            .arm =
                call->experiment != NULL
                    ? assignment_arm(&call->experiment->assignment, customer->variant_key)
                    : 0};
        call->arm_customers[key.arm]++;
        report_add_margins(call, customer);
        call->mixed += customer->mixed;
        report_add_customer(&call->report, &customer->total);
        if (call->cohorts != NULL) {
            cohorts_add(&call->cohorts[key.arm], customer->order_periods);
        }
        if (!(call->request->by_segment
                  ? report_add_segments(call, customer, &call->segments[i], key)
                  : report_add_rows(call, customer, key))) {
            return problem_set(
                problem, STATUS_INVALID, "by_segment",
                "the report has more than %d rows; leave out by_segment or by_placement",
                REPORT_ROWS_MAX);
        }
        for (size_t n = 0; n < customer->item_count; n++) {
            const struct cached_sku *sku =
                sku_cache_get(&call->skus, customer->items[n].sku_id);
            exposure_add(&call->exposure, by_brand ? sku->brand : sku->category, key.arm,
                         customer->items[n].what);
        }
    }
    call->truncated += call->page.truncated;
    call->coverage = ((double)call->page.last + 1) / 0x1p64;
    return STATUS_OK;
}

static enum status report_take_segments(struct report_call *call, struct slice packed,
                                        struct segment_set *out)
{
    struct facts facts;
    struct visit visit;
    visit_init(&visit, call->document, &(const struct visit_context){0},
               call->query.facts_ms);
    TRY(facts_response_unpack(packed, &call->arena, &facts));
    TRY(segments_visit(call->document, &facts, &call->arena, &visit));
    *out = visit.segments;
    return STATUS_OK;
}

/* Also notes the SKUs that the page names. */
static enum status report_take_page(struct report_call *call)
{
    TRY(QUERY_UNPACK(REPORT, call->asked.answer.response, &call->arena, &call->page));
    TRY(report_page_check(&call->query, &call->page));
    call->segments =
        arena_alloc(&call->arena, (call->page.count + 1) * sizeof *call->segments);
    for (size_t i = 0; i < call->page.count; i++) {
        const struct report_customer *customer = &call->page.customers[i];
        if (call->request->by_segment) {
            TRY(report_take_segments(call, customer->facts, &call->segments[i]));
        }
        for (size_t n = 0; n < customer->item_count; n++) {
            (void)sku_cache_get(&call->skus, customer->items[n].sku_id);
        }
        for (size_t n = 0; n < customer->sale_count; n++) {
            (void)sku_cache_get(&call->skus, customer->sales[n].sku_id);
        }
    }
    return STATUS_OK;
}

/* --- Asking ---------------------------------------------------------------------------- */

static void report_answered(struct shard_request *asked);

/* For the pending SKUs, or else for the next page. */
static void report_ask(struct report_call *call)
{
    struct shard_request *asked = &call->asked;
    shard_request_init(asked, &call->edge, to_key(SHARD_MAP_CUSTOMER, call->query.first));
    asked->arena = &call->arena;
    if (call->skus.pending_count > 0) {
        asked->to =
            to_shard(sku_cache_ask(&call->skus, shard_map_newest(call->edge.service->map),
                                   &call->arena, &asked->query));
    } else {
        arena_reset(&call->arena);
        asked->status = QUERY_PACK(REPORT, &call->arena, &asked->query, &call->query);
    }
    shard_request_send(asked, report_answered);
}

static bool report_is_over(const struct report_call *call)
{
    return call->page.last == UINT64_MAX || service_now().monotonic_us >= call->stop_us ||
           call->skus.skus.count >= SKUS_MAX ||
           call->exposure.groups.count >= GROUPS_MAX ||
           rpc_call_cancelled(call->edge.rpc);
}

static void report_take_answer(void *user)
{
    struct report_call *call = user;
    bool skus = call->asked.query.kind == REPLICA_QUERY_INVENTORY;
    enum status status = call->asked.status;
    struct problem problem;
    if (shard_request_met_split(&call->asked) ||
        (status == STATUS_TOO_LARGE && skus && sku_cache_ask_less(&call->skus))) {
        report_ask(call);
        return;
    }
    if (status == STATUS_OK && skus) {
        sku_cache_take(&call->skus, &call->asked.answer.inventory);
    } else if (status == STATUS_OK) {
        status = report_take_page(call);
    }
    if (status != STATUS_OK) {
        report_fail_status(call, status);
    } else if (call->skus.pending_count > 0) {
        report_ask(call);
    } else if (report_add_page(call, &problem) != STATUS_OK) {
        report_fail(call, &problem);
    } else if (report_is_over(call)) {
        report_reply(call);
        report_free(call);
    } else {
        call->query.first = call->page.last + 1;
        report_ask(call);
    }
}

static void report_answered(struct shard_request *asked)
{
    struct report_call *call = CONTAINER_OF(asked, struct report_call, asked);
    edge_continue(&call->edge, true, report_take_answer, call);
}

RPC_INTAKE(GetReport, edge_local, local)
{
    uint64_t now_us = service_now().monotonic_us;
    uint64_t left_us = edge->deadline_us > now_us ? edge->deadline_us - now_us : 0;
    struct report_call *call = memory_zalloc(sizeof *call);
    call->edge = *edge;
    call->request = request;
    call->document = merchandising_pin(service->merchandising);
    call->stop_us = now_us + left_us / 100 * SCAN_PERCENT;
    arena_init(&call->arena, NULL, 0, 0);
    sku_cache_init(&call->skus, service->map->hash_seed);
    exposure_init(&call->exposure, service->map->hash_seed);
    arena_charge(&call->arena, edge->rpc);
    arena_charge(&call->skus.arena, edge->rpc);
    arena_charge(&call->exposure.arena, edge->rpc);
    if (atomic_fetch_add(&reports_running, 1) >= REPORTS_MAX) {
        problem_set(problem, STATUS_OVERLOADED, "",
                    "this node is running %d reports; retry later", REPORTS_MAX);
        report_fail(call, problem);
    } else if (report_intake(call, problem) != STATUS_OK) {
        report_fail(call, problem);
    } else {
        report_init(
            &call->report,
            (struct report_key){
                .placement = call->query.tag_count + 1,
                .segment = request->by_segment ? call->document->segment_count + 1 : 1,
                .arm = call->experiment != NULL
                           ? assignment_arm_count(&call->experiment->assignment)
                           : 1},
            request->revenue_cap);
        if (call->query.cohort_count > 0) {
            call->cohorts = memory_zalloc(call->report.size.arm * sizeof *call->cohorts);
        }
        report_ask(call);
    }
    return STATUS_OK;
}
