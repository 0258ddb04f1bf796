/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/report_page.h"

#include <stdlib.h>

#include "proto/souk/internal/v1/report.pb-c.h"
#include "shard/base/memory.h"
#include "shard/base/uuid.h"
#include "shard/customer/person.h"
#include "shard/customer/persona.h"
#include "shard/replica/codec.h"
#include "shard/replica/facts_message.h"
#include "shard/replica/message.h"
#include "shard/replica/work.h"

/* A page ends with the customer who has a long history or reaches one of these, to keep the shard's
 * loop responsive. */
enum {
    PAGE_ACTORS = 32,
    PAGE_COST = 2 * HISTORY_SHORT_COST,
    PAGE_FACTS_BYTES = 128 * 1024,
    PAGE_CURRENCIES = 2,
};

/* clang-format off */
CODEC_FRAMED(message, report_page_request, ReportPageRequest, struct report_query,
    (CHECK, in->n_tags < ATTRIBUTION_PLACEMENTS_MAX, STATUS_INVALID)
    (NUMBERS, tags, tags, tag_count, ATTRIBUTION_PLACEMENTS_MAX)
    (NUMBER, first) (NUMBER, start_ms) (NUMBER, end_ms) (NUMBER, window_ms) (BYTES, currency)
    (NUMBER, by_placement) (NUMBER, items) (NUMBER, facts_wants) (NUMBER, facts_ms)
    (BYTES, facts_calendar) (NUMBER, sales)
    (NUMBER, salt) (NUMBER, holdout_percent) (NUMBERS, weights, weights, variant_count, ASSIGNMENT_VARIANTS_MAX)
    (NUMBER, exposure_tag) (NUMBERS, cohort_starts, cohort_starts, cohort_count, COHORT_PERIODS_MAX))
/* clang-format on */

enum status report_page_request(const struct report_query *query, struct arena *arena,
                                struct replica_query *out_query)
{
    return report_page_request_to_bytes(query, arena,
                                        codec_query(REPLICA_METHOD_REPORT, out_query));
}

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
    PB(ReportPageResponse) response;
    ProtobufCBinaryData currencies[PAGE_CURRENCIES];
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
    size_t *count = &scan->response.n_currencies;
    if (currency.size == 0 || wanted.size > 0) {
        return currency.size == 0 || slice_equal(currency, wanted);
    }
    if (*count == 0 || (*count < PAGE_CURRENCIES &&
                        !slice_equal(currency, mapping_slice(scan->currencies[0])))) {
        scan->currencies[(*count)++] =
            mapping_bytes(arena_slice(&scan->job.arena, currency));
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
    bool of_order = purchase || customer_event_undoes_purchase(event->kind);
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

static PB(ReportSums) *
    scan_sums(struct scan *scan, uint32_t placement, const struct attribution_sums *sums)
{
    PB(ReportSums) *out = arena_alloc(&scan->job.arena, sizeof *out);
    struct customer_money revenue = attribution_money(sums->revenue);
    souk__internal__v1__report_sums__init(out);
    out->placement = placement;
    out->impressions = sums->impressions;
    out->clicks = sums->clicks;
    out->orders = sums->orders;
    out->revenue_units = revenue.units;
    out->revenue_nanos = revenue.nanos;
    return out;
}

static void scan_items(struct scan *scan, PB(ReportCustomer) * out)
{
    out->item_ids = mapping_array(&scan->job.arena, scan->count, sizeof *out->item_ids);
    out->item_kinds =
        mapping_array(&scan->job.arena, scan->count, sizeof *out->item_kinds);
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
            out->item_ids[out->n_item_ids++] =
                mapping_bytes(arena_slice(&scan->job.arena, event->sku_id));
            out->item_kinds[out->n_item_kinds++] = what;
        }
    }
}

static void scan_sales(struct scan *scan, PB(ReportCustomer) * out)
{
    out->sales = mapping_array(&scan->job.arena, scan->kept[true], sizeof(void *));
    for (size_t i = 0; i < scan->count; i++) {
        const struct activity_event *event = &scan->events[i];
        struct customer_money revenue = {0};
        if (event->sku_id.size == 0 || event->at_ms < scan->seen.first_ms ||
            !activity_next_spend(event, 1, &revenue)) {
            continue;
        }
        PB(ReportSale) *sale = arena_alloc(&scan->job.arena, sizeof *sale);
        souk__internal__v1__report_sale__init(sale);
        sale->sku_id = mapping_bytes(arena_slice(&scan->job.arena, event->sku_id));
        sale->placement = scan->placements[event->order];
        sale->quantity = event->quantity;
        sale->at_ms = event->at_ms;
        sale->revenue_units = revenue.units;
        sale->revenue_nanos = revenue.nanos;
        out->sales[out->n_sales++] = sale;
    }
}

static enum status scan_facts(struct scan *scan, PB(ReportCustomer) * out)
{
    struct slice facts;
    TRY(facts_finish(&scan->facts));
    TRY(facts_response_pack(&scan->facts.facts, &scan->histories, &facts));
    out->facts = mapping_bytes(arena_slice(&scan->job.arena, facts));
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
    PB(ReportCustomer) *out = arena_alloc(&scan->job.arena, sizeof *out);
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
    souk__internal__v1__report_customer__init(out);
    out->hash = scan->seen.first_part->variant_key;
    out->mixed = __builtin_popcount(scan->seen.arms) > 1;
    out->order_periods = sums.order_periods;
    out->total = scan_sums(scan, 0, &sums.total);
    out->placements =
        mapping_array(&scan->job.arena, scan->request.tag_count + 1, sizeof(void *));
    for (uint32_t i = 0; scan->request.by_placement && i <= scan->request.tag_count;
         i++) {
        if (sums.touched[i]) {
            out->placements[out->n_placements++] =
                scan_sums(scan, i, &sums.placements[i]);
        }
    }
    if (scan->request.items) {
        scan_items(scan, out);
    }
    if (scan->request.sales) {
        scan_sales(scan, out);
    }
    scan->response.customers[scan->response.n_customers++] = out;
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
    scan->response.customers =
        mapping_array(&scan->job.arena, actors.count, sizeof(void *));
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
    return message_pack(&scan->response.base, arena, out_response);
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

enum status report_page_serve(const struct customer_shard *shard, struct slice request,
                              struct read_result *result)
{
    static const struct read_job callbacks = {.run = scan_run, .close = scan_close};
    struct report_query query;
    struct assignment assignment;
    TRY(report_page_request_from_bytes(request, result->arena, &query));
    TRY(assignment_of(&query, &assignment));
    struct scan *scan = read_job_new(sizeof *scan, &callbacks, result);
    scan->request = query;
    scan->request.facts_calendar = arena_slice(&scan->job.arena, query.facts_calendar);
    scan->assignment = assignment;
    souk__internal__v1__report_page_response__init(&scan->response);
    arena_init_scratch(&scan->histories, &scan->job.arena, NULL, 0);
    enum status status = scan_page(shard, scan);
    return read_job_finish(&scan->job, status, scan->is_long, result);
}

/* --- The caller's end ------------------------------------------------------------------ */

static struct attribution_sums page_sums(const PB(ReportSums) * in)
{
    return (struct attribution_sums){
        .impressions = in->impressions,
        .clicks = in->clicks,
        .orders = in->orders,
        .revenue = attribution_nanos_of(in->revenue_units, in->revenue_nanos)};
}

static enum status page_customer(const PB(ReportCustomer) * in, uint32_t tag_count,
                                 struct arena *arena, struct report_customer *out)
{
    if (in->total == NULL || in->n_item_ids != in->n_item_kinds) {
        return STATUS_CHECKSUM;
    }
    *out = (struct report_customer){
        .variant_key = in->hash,
        .mixed = in->mixed,
        .order_periods = in->order_periods,
        .total = page_sums(in->total),
        .placements = mapping_array(arena, in->n_placements, sizeof *out->placements),
        .placement_count = in->n_placements,
        .items = mapping_array(arena, in->n_item_ids, sizeof *out->items),
        .item_count = in->n_item_ids,
        .sales = mapping_array(arena, in->n_sales, sizeof *out->sales),
        .sale_count = in->n_sales,
        .facts = mapping_slice(in->facts)};
    if (out->placements == NULL || out->items == NULL || out->sales == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < in->n_placements; i++) {
        TRY(in->placements[i]->placement <= tag_count ? STATUS_OK : STATUS_CHECKSUM);
        out->placements[i] = (struct report_placement){in->placements[i]->placement,
                                                       page_sums(in->placements[i])};
    }
    for (size_t i = 0; i < in->n_item_ids; i++) {
        TRY(in->item_kinds[i] < EXPOSURE_COUNTS ? STATUS_OK : STATUS_CHECKSUM);
        out->items[i] = (struct report_item){mapping_slice(in->item_ids[i]),
                                             (enum exposure_count)in->item_kinds[i]};
    }
    for (size_t i = 0; i < in->n_sales; i++) {
        const PB(ReportSale) *sale = in->sales[i];
        out->sales[i] = (struct report_sale){
            mapping_slice(sale->sku_id), sale->placement, sale->quantity, sale->at_ms,
            attribution_nanos_of(sale->revenue_units, sale->revenue_nanos)};
    }
    return STATUS_OK;
}

enum status report_page_read(const struct report_query *query, struct slice response,
                             struct arena *arena, struct report_page *out_page)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__report_page_response__descriptor, response,
                       arena, &message));
    const PB(ReportPageResponse) *in = (const void *)message;
    struct slice *currencies = mapping_array(arena, in->n_currencies, sizeof *currencies);
    struct report_page page = {
        .customers = mapping_array(arena, in->n_customers, sizeof *page.customers),
        .count = in->n_customers,
        .last = in->last,
        .currencies = currencies,
        .currency_count = in->n_currencies,
        .truncated = in->truncated};
    if (page.customers == NULL || currencies == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < in->n_currencies; i++) {
        currencies[i] = mapping_slice(in->currencies[i]);
    }
    if (page.last < query->first) {
        return STATUS_CHECKSUM;
    }
    for (size_t i = 0; i < page.count; i++) {
        TRY(page_customer(in->customers[i], query->tag_count, arena, &page.customers[i]));
    }
    *out_page = page;
    return STATUS_OK;
}
