/* SPDX-License-Identifier: Apache-2.0 */
/* The sums of a page of customers, for reports. */
#include "shard/query/report.h"

#include <stdlib.h>

#include "proto/souk/internal/v1/report.pb-c.h"
#include "shard/base/memory.h"
#include "shard/base/uuid.h"
#include "shard/customer/person.h"
#include "shard/customer/persona.h"
#include "shard/query/customer_types.h"
#include "shard/query/serve.h"

/* A page ends with the customer who has a long history or reaches one of these, to keep the shard's
 * loop responsive. */
enum {
    PAGE_ACTORS = 32,
    PAGE_COST = 2 * HISTORY_SHORT_COST,
    PAGE_FACTS_BYTES = 128 * 1024,
    PAGE_CURRENCIES = 2,
};

static enum status items_encode(const struct report_customer *in,
                                PB(ReportCustomer) * out, struct arena *arena)
{
    MAPPING_ALLOCATE(out->item_ids, in->item_count)
    MAPPING_ALLOCATE(out->item_kinds, in->item_count)
    for (size_t i = 0; i < in->item_count; i++) {
        out->item_ids[out->n_item_ids++] = mapping_bytes(in->items[i].sku_id);
        out->item_kinds[out->n_item_kinds++] = in->items[i].what;
    }
    return STATUS_OK;
}

static enum status items_decode(const PB(ReportCustomer) * in,
                                struct report_customer *out, struct arena *arena)
{
    MAPPING_ALLOCATE(out->items, in->n_item_ids)
    out->item_count = in->n_item_ids;
    for (size_t i = 0; i < in->n_item_ids; i++) {
        TRY(in->item_kinds[i] < EXPOSURE_COUNTS ? STATUS_OK : STATUS_CHECKSUM);
        out->items[i] = (struct report_item){mapping_slice(in->item_ids[i]),
                                             (enum exposure_count)in->item_kinds[i]};
    }
    return STATUS_OK;
}

/* clang-format off */
/* (REVENUE, member): an attribution_nanos in revenue_units and revenue_nanos. */
#define MAPPING_ENCODE_REVENUE(member) \
    const struct customer_money revenue = attribution_money(in->member); \
    out->revenue_units = revenue.units; \
    out->revenue_nanos = revenue.nanos;
#define MAPPING_DECODE_REVENUE(member) out->member = attribution_nanos_of(in->revenue_units, in->revenue_nanos);

QUERY_CODEC(report_page_request, ReportPageRequest, report_query,
    (CHECK, in->n_tags < ATTRIBUTION_PLACEMENTS_MAX, STATUS_INVALID)
    (NUMBERS, tags, tags, tag_count, ATTRIBUTION_PLACEMENTS_MAX)
    (NUMBER, first) (NUMBER, start_ms) (NUMBER, end_ms) (NUMBER, window_ms) (BYTES, currency)
    (NUMBER, by_placement) (NUMBER, items) (NUMBER, facts_wants) (NUMBER, facts_ms)
    (BYTES, facts_calendar) (NUMBER, sales)
    (NUMBER, salt) (NUMBER, holdout_percent) (NUMBERS, weights, weights, variant_count, ASSIGNMENT_VARIANTS_MAX)
    (NUMBER, exposure_tag) (NUMBERS, cohort_starts, cohort_starts, cohort_count, COHORT_PERIODS_MAX))

CODEC(report_sums, ReportSums, struct attribution_sums,
    (NUMBER, impressions) (NUMBER, clicks) (NUMBER, orders) (REVENUE, revenue))

MAPPING(report_placement, struct report_placement, PB(ReportSums), souk__internal__v1__report_sums,
    (NUMBER, placement) (NUMBER, impressions, sums.impressions) (NUMBER, clicks, sums.clicks)
    (NUMBER, orders, sums.orders) (REVENUE, sums.revenue))

CODEC(report_sale, ReportSale, struct report_sale,
    (BYTES, sku_id) (NUMBER, placement) (NUMBER, quantity) (NUMBER, at_ms) (REVENUE, revenue)
    (NUMBER, has_cost) (NUMBER, cost_units) (NUMBER, cost_nanos))

CODEC(report_customer, ReportCustomer, struct report_customer,
    (CHECK, in->total != NULL && in->n_item_ids == in->n_item_kinds, STATUS_CHECKSUM)
    (NUMBER, hash, variant_key) (NUMBER, mixed) (NUMBER, order_periods) (BYTES, facts)
    (MESSAGE, total, total, report_sums) (CUSTOM, items)
    (LIST, placements, placements, placement_count, UINT32_MAX, report_placement)
    (LIST, sales, sales, sale_count, UINT32_MAX, report_sale))

QUERY_CODEC(report_page_response, ReportPageResponse, report_page,
    (LIST, customers, customers, count, UINT32_MAX, report_customer) (NUMBER, last)
    (SLICES, currencies, currencies, currency_count, UINT32_MAX) (NUMBER, truncated))
/* clang-format on */

/* --- The shard's end ------------------------------------------------------------------- */

/* When and under which variants a person had an event or, if only those count, an exposure. */
struct sightings {
    uint32_t arms; /* a bit for each; 0: never */
    int64_t first_ms;
    const struct person_part *first_part;
};

struct scan {
    struct read_job job; /* its arena has the response */
    struct report_query request;
    struct assignment assignment;
    struct report_page response;
    struct slice currencies[PAGE_CURRENCIES];
    size_t cost;
    size_t facts_bytes;

    /* Of the current customer. */
    struct arena histories;
    bool is_long;                /* they are the last, and the job sums them */
    struct history_copy *copies; /* of their actors */
    struct person_part *parts;   /* one for each copy */
    size_t copy_count;
    const struct person_part *part; /* that is being walked */
    struct sightings seen;
    struct facts_reading facts;
    struct activity_event *events; /* newest recorded first */
    size_t event_capacity;
    uint16_t *placements;
    size_t placement_capacity;
    size_t count;
    size_t kept[2]; /* of `count`: other events, and those of orders */
    bool truncated;
};

static uint16_t scan_placement(const struct scan *scan, struct hash128 answer_id)
{
    uint16_t placement = 0;
    if (uuid_is_nil(answer_id)) {
        return ATTRIBUTION_NONE;
    }
    while (placement < scan->request.tag_count &&
           scan->request.tags[placement] != assignment_tag_of(answer_id)) {
        placement++;
    }
    return placement;
}

/* False if the report is about another currency. */
static bool scan_currency(struct scan *scan, struct slice currency)
{
    struct slice wanted = scan->request.currency;
    size_t *count = &scan->response.currency_count;
    if (currency.size == 0 || wanted.size > 0) {
        return currency.size == 0 || slice_equal(currency, wanted);
    }
    if (*count == 0 ||
        (*count < PAGE_CURRENCIES && !slice_equal(currency, scan->currencies[0]))) {
        scan->currencies[(*count)++] = arena_slice(&scan->job.arena, currency);
    }
    return true;
}

static bool scan_is_sighting(const struct scan *scan, const struct customer_event *event)
{
    return scan->request.exposure_tag == 0 ||
           ((event->kind == CUSTOMER_EVENT_IMPRESSION ||
             event->kind == CUSTOMER_EVENT_STORE_VISIT) &&
            assignment_tag_of(event->answer_id) == scan->request.exposure_tag);
}

/* At equal times a visitor comes before the account that it logs in to. */
static void scan_sight(struct scan *scan, int64_t at_ms)
{
    struct sightings *seen = &scan->seen;
    if (seen->arms == 0 || at_ms < seen->first_ms ||
        (at_ms == seen->first_ms && scan->part->origin == CUSTOMER_ORIGIN_COPY)) {
        seen->first_ms = at_ms;
        seen->first_part = scan->part;
    }
    seen->arms |= scan->assignment.variant_count > 0
                      ? 1U << assignment_arm(&scan->assignment, scan->part->variant_key)
                      : 1;
}

static void scan_keep(struct scan *scan, const struct customer_event *event,
                      bool of_order)
{
    if (scan->kept[of_order] == REPORT_EVENTS_MAX) {
        scan->truncated = true;
        return;
    }
    struct customer_event kept = *event;
    kept.origin = scan->part->origin;
    kept.sku_id = arena_slice(&scan->histories, event->sku_id);
    memory_reserve((void **)&scan->events, &scan->event_capacity, scan->count + 1,
                   sizeof *scan->events);
    memory_reserve((void **)&scan->placements, &scan->placement_capacity, scan->count + 1,
                   sizeof *scan->placements);
    scan->placements[scan->count] = scan_placement(scan, event->answer_id);
    scan->events[scan->count++] = activity_event_of(&kept, 0);
    scan->kept[of_order]++;
}

/* Of the period, events that no sum uses only show that the person was there. Earlier orders show
 * that they belong to no cohort. */
static void scan_event(struct scan *scan, const struct customer_event *event)
{
    bool purchase = event->kind == CUSTOMER_EVENT_PURCHASE;
    bool of_order = customer_event_is_of_order(event->kind);
    if (event->occurred_ms < scan->request.start_ms) {
        if (of_order && scan->request.cohort_count > 0) {
            scan_keep(scan, event, true);
        }
        return;
    }
    if (event->occurred_ms >= scan->request.end_ms ||
        (purchase && !scan_currency(scan, slice_from_string(event->price.currency)))) {
        return;
    }
    if (scan_is_sighting(scan, event)) {
        scan_sight(scan, event->occurred_ms);
    }
    if (of_order || !uuid_is_nil(event->answer_id)) {
        scan_keep(scan, event, of_order);
    }
}

/* Events that were recorded earlier cannot have occurred in the period. */
static int64_t scan_from_ms(const struct scan *scan)
{
    return scan->request.cohort_count > 0
               ? 0
               : scan->request.start_ms - CUSTOMER_CLOCK_AHEAD_MS;
}

static bool scan_visit(void *context, const struct customer_event *event,
                       int64_t recorded_ms)
{
    struct scan *scan = context;
    if (recorded_ms < scan_from_ms(scan)) {
        return false;
    }
    scan_event(scan, event);
    return true;
}

static void scan_items(struct scan *scan, struct report_customer *out)
{
    for (size_t i = 0; i < scan->count; i++) {
        const struct activity_event *event = &scan->events[i];
        bool answered = scan->placements[event->order] != ATTRIBUTION_NONE;
        enum exposure_count what =
            activity_is_purchase(event)                            ? EXPOSURE_PURCHASES
            : answered && event->kind == CUSTOMER_EVENT_IMPRESSION ? EXPOSURE_IMPRESSIONS
            : answered && event->kind == CUSTOMER_EVENT_CLICK      ? EXPOSURE_CLICKS
                                                                   : EXPOSURE_COUNTS;
        if (what != EXPOSURE_COUNTS && event->sku_id.size > 0 &&
            event->at_ms >= scan->seen.first_ms) {
            *QUERY_APPEND(&scan->job.arena, out->items, out->item_count) =
                (struct report_item){arena_slice(&scan->job.arena, event->sku_id), what};
        }
    }
}

static void scan_sales(struct scan *scan, struct report_customer *out)
{
    for (size_t i = 0; i < scan->count; i++) {
        const struct activity_event *event = &scan->events[i];
        struct customer_money revenue = {0};
        if (event->sku_id.size == 0 || event->value.flags & SALE_MONEY ||
            event->at_ms < scan->seen.first_ms ||
            !activity_next_spend(event, 1, &revenue)) {
            continue;
        }
        *QUERY_APPEND(&scan->job.arena, out->sales, out->sale_count) =
            (struct report_sale){arena_slice(&scan->job.arena, event->sku_id),
                                 scan->placements[event->order],
                                 event->quantity,
                                 event->at_ms,
                                 attribution_nanos_of(revenue.units, revenue.nanos),
                                 event->value.flags & SALE_HAS_COST,
                                 event->value.cost_units,
                                 event->value.cost_nanos};
    }
}

static enum status scan_facts(struct scan *scan, struct report_customer *out)
{
    struct slice facts;
    TRY(facts_finish(&scan->facts));
    TRY(facts_response_pack(&scan->facts.facts, &scan->histories, &facts));
    out->facts = arena_slice(&scan->job.arena, facts);
    scan->facts_bytes += facts.size;
    return STATUS_OK;
}

static enum status scan_emit(struct scan *scan)
{
    const struct attribution_input input = {.events = scan->events,
                                            .placements = scan->placements,
                                            .count = scan->count,
                                            .window_ms = scan->request.window_ms,
                                            .from_ms = scan->seen.first_ms,
                                            .period_starts = scan->request.cohort_starts,
                                            .period_count = scan->request.cohort_count};
    struct report_customer *out =
        QUERY_APPEND(&scan->job.arena, scan->response.customers, scan->response.count);
    struct attribution sums;
    for (size_t i = 0, j = scan->count - 1; i < scan->count; i++, j--) {
        scan->events[i].order = (uint32_t)j;
        if (i < j) {
            uint16_t placement = scan->placements[i];
            scan->placements[i] = scan->placements[j];
            scan->placements[j] = placement;
        }
    }
    attribution_sum(&input, &sums);
    *out = (struct report_customer){.variant_key = scan->seen.first_part->variant_key,
                                    .mixed = __builtin_popcount(scan->seen.arms) > 1,
                                    .order_periods = sums.order_periods,
                                    .total = sums.total};
    for (uint32_t i = 0; scan->request.by_placement && i <= scan->request.tag_count;
         i++) {
        if (sums.touched[i]) {
            *QUERY_APPEND(&scan->job.arena, out->placements, out->placement_count) =
                (struct report_placement){i, sums.placements[i]};
        }
    }
    if (scan->request.items) {
        scan_items(scan, out);
    }
    if (scan->request.sales) {
        scan_sales(scan, out);
    }
    scan->response.truncated += scan->truncated;
    return scan->request.facts_wants != 0 ? scan_facts(scan, out) : STATUS_OK;
}

static void scan_release(struct scan *scan)
{
    while (scan->copy_count > 0) {
        history_copy_close(&scan->copies[--scan->copy_count]);
    }
    facts_end(&scan->facts);
    arena_reset(&scan->histories);
}

/* The actors with one hash are the parts of one person. */
static enum status scan_copy(const struct customer_shard *shard, struct scan *scan,
                             const struct hash128 *actors, size_t count)
{
    struct facts_query query = {.customer = actors[0],
                                .now_ms = scan->request.facts_ms,
                                .wants = scan->request.facts_wants,
                                .calendar = scan->request.facts_calendar,
                                .as_of = true};
    scan->parts = arena_alloc(&scan->histories, count * sizeof *scan->parts);
    scan->copies = arena_zalloc(&scan->histories, count * sizeof *scan->copies);
    for (size_t i = 0; i < count; i++) {
        const struct person_part part = person_part_of(shard, actors[i]);
        query.customer = part.person;
        if (part.counts && part.withdrawn == 0) {
            scan->parts[scan->copy_count] = part;
            struct history_copy *copy = &scan->copies[scan->copy_count++];
            TRY(history_copy_open(shard, actors[i], scan_from_ms(scan), &scan->histories,
                                  copy));
            scan->cost += copy->cost;
            scan->is_long = scan->is_long || history_copy_is_long(copy);
        }
    }
    if (query.wants != 0 && scan->copy_count > 0) {
        TRY(facts_begin(shard, NULL, &query, &scan->histories, &scan->facts));
        scan->cost += scan->facts.history.cost;
        scan->is_long = scan->is_long || history_copy_is_long(&scan->facts.history);
    }
    scan->is_long = scan->is_long || scan->cost >= UINT64_C(2) * PAGE_COST;
    return STATUS_OK;
}

static enum status scan_sum(struct scan *scan)
{
    scan->count = scan->kept[false] = scan->kept[true] = 0;
    scan->seen = (struct sightings){0};
    scan->truncated = false;
    for (size_t i = 0; i < scan->copy_count; i++) {
        scan->part = &scan->parts[i];
        TRY(history_copy_walk(&scan->copies[i], scan_visit, scan));
    }
    return scan->seen.arms != 0 ? scan_emit(scan) : STATUS_OK;
}

static enum status scan_page(const struct customer_shard *shard, struct scan *scan)
{
    uint64_t first = scan->request.first;
    struct hash128 after =
        first > 0 ? (struct hash128){first - 1, UINT64_MAX} : (struct hash128){0, 0};
    struct customer_actors actors;
    TRY(customer_actors(shard, after, PAGE_ACTORS, &scan->job.arena, &actors));
    scan->response.currencies = scan->currencies;
    scan->response.last = actors.through.high;
    for (size_t begin = 0, end = 0; begin < actors.count; begin = end) {
        uint64_t hash = customer_hash(actors.ids[begin]);
        if (scan->is_long || begin >= PAGE_ACTORS || scan->cost >= PAGE_COST ||
            scan->facts_bytes >= PAGE_FACTS_BYTES) {
            scan->response.last = hash - 1;
            break;
        }
        while (end < actors.count && customer_hash(actors.ids[end]) == hash) {
            end++;
        }
        scan_release(scan);
        TRY(scan_copy(shard, scan, &actors.ids[begin], end - begin));
        TRY(scan->is_long ? STATUS_OK : scan_sum(scan));
    }
    return STATUS_OK;
}

static enum status scan_run(struct read_job *job, struct arena *arena,
                            struct slice *out_response)
{
    struct scan *scan = CONTAINER_OF(job, struct scan, job);
    TRY(scan->is_long ? scan_sum(scan) : STATUS_OK);
    return report_page_response_to_bytes(&scan->response, arena, out_response);
}

static void scan_close(struct read_job *job)
{
    struct scan *scan = CONTAINER_OF(job, struct scan, job);
    scan_release(scan);
    free(scan->events);
    free(scan->placements);
}

static enum status assignment_of(const struct report_query *query, struct assignment *out)
{
    *out = (struct assignment){.salt = query->salt,
                               .holdout_percent = query->holdout_percent,
                               .variant_count = query->variant_count};
    for (uint32_t i = 0; i < query->variant_count; i++) {
        if (query->weights[i] == 0 || query->weights[i] > ASSIGNMENT_WEIGHT_MAX) {
            return STATUS_INVALID;
        }
        out->weights[i] = query->weights[i];
    }
    return STATUS_OK;
}

enum status serve_report(struct query_context *context,
                         const struct report_query *request)
{
    static const struct read_job callbacks = {.run = scan_run, .close = scan_close};
    struct assignment assignment;
    TRY(assignment_of(request, &assignment));
    struct scan *scan = read_job_new(sizeof *scan, &callbacks, &context->result);
    scan->request = *request;
    scan->request.facts_calendar = arena_slice(&scan->job.arena, request->facts_calendar);
    scan->assignment = assignment;
    arena_init_scratch(&scan->histories, &scan->job.arena, NULL, 0);
    enum status status = scan_page(context->customers, scan);
    return read_job_finish(&scan->job, status, scan->is_long, &context->result);
}

/* --- The caller's end ------------------------------------------------------------------ */

enum status report_page_check(const struct report_query *query,
                              const struct report_page *page)
{
    for (size_t c = 0; c < page->count; c++) {
        const struct report_customer *customer = &page->customers[c];
        for (size_t i = 0; i < customer->placement_count; i++) {
            if (customer->placements[i].placement > query->tag_count) {
                return STATUS_CHECKSUM;
            }
        }
    }
    return page->last >= query->first ? STATUS_OK : STATUS_CHECKSUM;
}
