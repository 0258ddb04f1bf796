/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/report_page.h"

#include <stdlib.h>

#include "proto/souk/internal/v1/report.pb-c.h"
#include "shard/base/memory.h"
#include "shard/base/uuid.h"
#include "shard/customer/history_walk.h"
#include "shard/customer/persona.h"
#include "shard/replica/codec.h"
#include "shard/replica/facts_message.h"
#include "shard/replica/message.h"
#include "shard/replica/work.h"

/* A page ends with the customer who reaches one of these, to keep the shard's loop responsive. */
enum {
    PAGE_ACTORS = 32,
    PAGE_EVENTS = 2048,
    PAGE_FACTS_BYTES = 128 * 1024,
    PAGE_CURRENCIES = 2,
};

/* clang-format off */
CODEC_FRAMED(message, report_page_request, ReportPageRequest, struct report_query,
    (CHECK, in->n_tags < ATTRIBUTION_PLACEMENTS_MAX, STATUS_INVALID)
    (NUMBERS, tags, tags, tag_count, ATTRIBUTION_PLACEMENTS_MAX)
    (NUMBER, first) (NUMBER, start_ms) (NUMBER, end_ms) (NUMBER, window_ms) (BYTES, currency)
    (NUMBER, by_placement) (NUMBER, items) (NUMBER, facts_wants) (NUMBER, facts_ms))
/* clang-format on */

enum status report_page_request(const struct report_query *query, struct arena *arena,
                                struct replica_query *out_query)
{
    return report_page_request_to_bytes(query, arena,
                                        codec_query(REPLICA_METHOD_REPORT, out_query));
}

/* --- The shard's end ------------------------------------------------------------------- */

struct scan {
    const struct customer_shard *shard;
    const struct report_query *request;
    PB(ReportPageResponse) response;
    ProtobufCBinaryData currencies[PAGE_CURRENCIES];
    struct arena kept; /* the response; no limit */
    size_t events_read;
    size_t facts_bytes;

    /* Of the current customer. */
    struct arena histories;
    struct activity_event *events; /* newest recorded first */
    size_t event_capacity;
    uint16_t *placements;
    size_t placement_capacity;
    size_t count;
    size_t read;
    bool truncated;
};

static uint16_t scan_placement(const struct scan *scan, struct hash128 answer_id)
{
    uint16_t placement = 0;
    if (uuid_is_nil(answer_id)) {
        return ATTRIBUTION_NONE;
    }
    while (placement < scan->request->tag_count &&
           scan->request->tags[placement] != assignment_tag_of(answer_id)) {
        placement++;
    }
    return placement;
}

/* False if the report is about another currency. */
static bool scan_currency(struct scan *scan, struct slice currency)
{
    struct slice wanted = scan->request->currency;
    size_t *count = &scan->response.n_currencies;
    if (currency.size == 0 || wanted.size > 0) {
        return currency.size == 0 || slice_equal(currency, wanted);
    }
    if (*count == 0 || (*count < PAGE_CURRENCIES &&
                        !slice_equal(currency, mapping_slice(scan->currencies[0])))) {
        scan->currencies[(*count)++] = mapping_bytes(arena_slice(&scan->kept, currency));
    }
    return true;
}

static void scan_event(struct scan *scan, const struct customer_event *event)
{
    if (event->occurred_ms < scan->request->start_ms ||
        event->occurred_ms >= scan->request->end_ms ||
        (event->kind == CUSTOMER_EVENT_PURCHASE &&
         !scan_currency(scan, slice_from_string(event->price.currency)))) {
        return;
    }
    memory_reserve((void **)&scan->events, &scan->event_capacity, scan->count + 1,
                   sizeof *scan->events);
    memory_reserve((void **)&scan->placements, &scan->placement_capacity, scan->count + 1,
                   sizeof *scan->placements);
    scan->placements[scan->count] = scan_placement(scan, event->answer_id);
    scan->events[scan->count++] =
        (struct activity_event){.at_ms = event->occurred_ms,
                                .sku_hash = event->sku_hash,
                                .sku_id = arena_slice(&scan->histories, event->sku_id),
                                .quantity = event->quantity > 0 ? event->quantity : 1,
                                .price = event->price,
                                .kind = event->kind};
}

/* Stops at the first event that was recorded too early to have occurred in the period, unless the
 * facts read the whole history anyway, which must count as work. */
static bool scan_visit(void *context, const struct customer_event *event,
                       int64_t recorded_ms)
{
    struct scan *scan = context;
    bool early = recorded_ms + CUSTOMER_CLOCK_AHEAD_MS < scan->request->start_ms;
    scan->events_read++;
    if (scan->read == REPORT_EVENTS_MAX || (early && scan->request->facts_wants == 0)) {
        scan->truncated = scan->truncated || !early;
        return false;
    }
    scan->read++;
    scan_event(scan, event);
    return true;
}

static PB(ReportSums) *
    scan_sums(struct scan *scan, uint32_t placement, const struct attribution_sums *sums)
{
    PB(ReportSums) *out = arena_alloc(&scan->kept, sizeof *out);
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
    out->item_ids = mapping_array(&scan->kept, scan->count, sizeof *out->item_ids);
    out->item_kinds = mapping_array(&scan->kept, scan->count, sizeof *out->item_kinds);
    for (size_t i = 0; i < scan->count; i++) {
        const struct activity_event *event = &scan->events[i];
        bool answered = scan->placements[event->order] != ATTRIBUTION_NONE;
        enum exposure_count what =
            activity_is_purchase(event)                            ? EXPOSURE_PURCHASES
            : answered && event->kind == CUSTOMER_EVENT_IMPRESSION ? EXPOSURE_IMPRESSIONS
            : answered && event->kind == CUSTOMER_EVENT_CLICK      ? EXPOSURE_CLICKS
                                                                   : EXPOSURE_COUNTS;
        if (what != EXPOSURE_COUNTS) {
            out->item_ids[out->n_item_ids++] =
                mapping_bytes(arena_slice(&scan->kept, event->sku_id));
            out->item_kinds[out->n_item_kinds++] = what;
        }
    }
}

/* A sub-profile is in the segments of its customer. */
static enum status scan_owner(const struct scan *scan, struct hash128 *actor)
{
    struct slice row = persona_row(scan->shard, *actor);
    struct persona persona;
    if (row.size > 0) {
        TRY(persona_decode(row, &persona));
        *actor =
            persona.owned && persona.owner.high == actor->high ? persona.owner : *actor;
    }
    return STATUS_OK;
}

static enum status scan_facts(struct scan *scan, struct hash128 actor,
                              PB(ReportCustomer) * out)
{
    TRY(scan_owner(scan, &actor));
    const struct facts_query query = {.customer = actor,
                                      .now_ms = scan->request->facts_ms,
                                      .wants = scan->request->facts_wants,
                                      .as_of = true};
    struct replica_query request;
    struct slice facts;
    TRY(facts_request_pack(&query, &scan->histories, &request));
    TRY(facts_serve(scan->shard, NULL, request.message.request, &scan->histories,
                    &facts));
    out->facts = mapping_bytes(arena_slice(&scan->kept, facts));
    scan->facts_bytes += facts.size;
    scan->events_read += scan->read;
    return STATUS_OK;
}

static enum status scan_emit(struct scan *scan, struct hash128 actor)
{
    const struct attribution_input input = {scan->events, scan->placements, scan->count,
                                            scan->request->window_ms};
    PB(ReportCustomer) *out = arena_alloc(&scan->kept, sizeof *out);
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
    out->hash = customer_hash(actor);
    out->total = scan_sums(scan, 0, &sums.total);
    out->placements =
        mapping_array(&scan->kept, scan->request->tag_count + 1, sizeof(void *));
    for (uint32_t i = 0; scan->request->by_placement && i <= scan->request->tag_count;
         i++) {
        if (sums.touched[i]) {
            out->placements[out->n_placements++] =
                scan_sums(scan, i, &sums.placements[i]);
        }
    }
    if (scan->request->items) {
        scan_items(scan, out);
    }
    scan->response.customers[scan->response.n_customers++] = out;
    scan->response.truncated += scan->truncated;
    return scan->request->facts_wants != 0 ? scan_facts(scan, actor, out) : STATUS_OK;
}

/* The actors with one hash are a customer and their sub-profiles. */
static enum status scan_customer(struct scan *scan, const struct hash128 *actors,
                                 size_t count)
{
    arena_reset(&scan->histories);
    scan->count = scan->read = 0;
    scan->truncated = false;
    for (size_t i = 0; i < count; i++) {
        TRY(persona_withdrawn(scan->shard, actors[i]) != 0
                ? STATUS_OK
                : customer_history_walk(scan->shard, actors[i], scan_visit, scan));
    }
    return scan->count > 0 ? scan_emit(scan, actors[0]) : STATUS_OK;
}

static enum status scan_page(struct scan *scan)
{
    uint64_t first = scan->request->first;
    struct hash128 after =
        first > 0 ? (struct hash128){first - 1, UINT64_MAX} : (struct hash128){0, 0};
    struct customer_actors actors;
    TRY(customer_actors(scan->shard, after, PAGE_ACTORS, &scan->kept, &actors));
    scan->response.customers = mapping_array(&scan->kept, actors.count, sizeof(void *));
    scan->response.currencies = scan->currencies;
    scan->response.last = actors.through.high;
    for (size_t begin = 0, end = 0; begin < actors.count; begin = end) {
        uint64_t hash = customer_hash(actors.ids[begin]);
        if (begin >= PAGE_ACTORS || scan->events_read >= PAGE_EVENTS ||
            scan->facts_bytes >= PAGE_FACTS_BYTES) {
            scan->response.last = hash - 1;
            break;
        }
        while (end < actors.count && customer_hash(actors.ids[end]) == hash) {
            end++;
        }
        TRY(scan_customer(scan, &actors.ids[begin], end - begin));
    }
    return STATUS_OK;
}

enum status report_page_serve(const struct customer_shard *shard, struct slice request,
                              struct arena *arena, struct slice *out_response)
{
    struct report_query query;
    struct scan scan = {.shard = shard,
                        .request = &query,
                        .response = SOUK__INTERNAL__V1__REPORT_PAGE_RESPONSE__INIT};
    TRY(report_page_request_from_bytes(request, arena, &query));
    arena_init(&scan.kept, NULL, 0, 0);
    arena_init(&scan.histories, NULL, 0, 0);
    enum status status = scan_page(&scan);
    if (status == STATUS_OK) {
        status = message_pack(&scan.response.base, arena, out_response);
    }
    arena_close(&scan.kept);
    arena_close(&scan.histories);
    free(scan.events);
    free(scan.placements);
    return status;
}

/* --- The caller's end ------------------------------------------------------------------ */

static struct attribution_sums page_sums(const PB(ReportSums) * in)
{
    return (struct attribution_sums){
        in->impressions, in->clicks, in->orders,
        attribution_nanos_of(in->revenue_units, in->revenue_nanos)};
}

static enum status page_customer(const PB(ReportCustomer) * in, uint32_t tag_count,
                                 struct arena *arena, struct report_customer *out)
{
    if (in->total == NULL || in->n_item_ids != in->n_item_kinds) {
        return STATUS_CHECKSUM;
    }
    *out = (struct report_customer){
        .hash = in->hash,
        .total = page_sums(in->total),
        .placements = mapping_array(arena, in->n_placements, sizeof *out->placements),
        .placement_count = in->n_placements,
        .items = mapping_array(arena, in->n_item_ids, sizeof *out->items),
        .item_count = in->n_item_ids,
        .facts = mapping_slice(in->facts)};
    if (out->placements == NULL || out->items == NULL) {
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
