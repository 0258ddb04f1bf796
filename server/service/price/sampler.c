/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/sampler.h"

#include <stdlib.h>

#include "server/service/call/kit_read.h"
#include "server/service/call/paced_scan.h"
#include "server/service/merchandising/holder.h"
#include "server/service/price/price_run.h"
#include "server/service/service_state.h"
#include "shard/base/feature_level.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/inventory/kit.h"
#include "shard/merchandising/price_probes.h"
#include "shard/merchandising/sale_watch.h"
#include "shard/replica/command.h"

enum {
    TICK_US = 250 * 1000,
    RETRY_US = 1000 * 1000,
    PAUSE_MIN_US = 10 * 1000 * 1000,
    PAUSE_MAX_US = 10 * 60 * 1000 * 1000,
    CALL_DEADLINE_US = 5 * 1000 * 1000,
    PAGE_SKUS = 100,
    CURRENCIES_MAX = 200, /* of one page; ISO 4217 has fewer */
};

_Static_assert(PRICE_SERIES_MAX + CURRENCIES_MAX + 2 <= PRICE_SAMPLE_ENTRIES_MAX,
               "a sample has room for every series");

struct sampled_sku {
    struct inventory_sku stored;
    struct inventory_sku priced; /* in the present series, with the new days of cover */
    struct inventory_availability stock;
    struct buffer cover;                 /* its entry, or nothing */
    struct buffer entries;               /* of struct price_entry */
    struct inventory_money series_price; /* of the last PROBE_SERIES */
    struct inventory_money last_price;
};

struct price_sampler {
    struct paced_scan scan;
    /* All that follows belongs to the scan's callbacks. */
    uint64_t
        version; /* of the document of the last complete pass; 0: none while leading */
    uint64_t retry_us;
    struct sale_watch watch;
    struct sale_pass pass;
    const struct merchandising *document;
    /* One page. */
    struct slice next_token;
    struct scatter scatter;
    uint32_t count;
    struct slice ids[PAGE_SKUS];
    struct sampled_sku skus[PAGE_SKUS];
    struct price_line lines[PAGE_SKUS];
    struct price_series *series;
    uint32_t series_count;
    const struct price_probe *probe; /* the present one */
    const struct price_probe *probes_end;
    struct visit visit;
    struct price_scope scope;
    struct price_run run;
};

static struct price_sampler *sampler_of(struct scatter *scatter)
{
    return CONTAINER_OF(scatter, struct price_sampler, scatter);
}

static bool document_uses(const struct merchandising *document, enum fact fact)
{
    return (document->facts_used >> fact & 1) != 0;
}

/* Whether public prices may change while neither the document nor a SKU does. */
static bool document_has_offers(const struct merchandising *document)
{
    const struct promotions *promotions = document->promotions;
    for (uint32_t i = 0; promotions != NULL && i < promotions->count; i++) {
        if (!promotion_set_has(&promotions->restricted, i) &&
            !promotion_set_has(&promotions->not_for_one_unit, i)) {
            return true;
        }
    }
    return document_uses(document, FACT_PRICE_COVER) ||
           (document->price_lists != NULL && document->price_lists->has_public);
}

static void page_close(struct price_sampler *sampler)
{
    for (uint32_t i = 0; i < sampler->count; i++) {
        buffer_close(&sampler->skus[i].cover);
        buffer_close(&sampler->skus[i].entries);
    }
    sampler->count = 0;
}

static void pass_end(struct paced_scan *scan, enum status status)
{
    struct price_sampler *sampler = CONTAINER_OF(scan, struct price_sampler, scan);
    const bool complete = status == STATUS_OK;
    if (!document_has_offers(sampler->document)) {
        scan->due_us = UINT64_MAX;
    }
    if (complete) {
        sale_watch_note(&sampler->watch, sampler->document, &sampler->pass);
    }
    sampler->retry_us = complete ? 0 : service_now().monotonic_us + RETRY_US;
    sampler->version = complete ? sampler->document->version : 0;
    metric_add(METRIC_PRICE_SAMPLE_PASSES, complete);
    page_close(sampler);
    merchandising_unpin(sampler->document);
    sampler->document = NULL;
}

/* Ends the pass unless the round has succeeded. */
static bool round_failed(struct scatter *scatter)
{
    struct price_sampler *sampler = sampler_of(scatter);
    bool failed = scatter_status(scatter) != STATUS_OK;
    if (failed) {
        paced_scan_end(&sampler->scan, scatter_status(scatter));
    } else {
        paced_scan_renew(&sampler->scan);
    }
    return failed;
}

static struct shard_request *page_ask(struct price_sampler *sampler)
{
    return scatter_add(&sampler->scatter, paced_scan_sku_shard(&sampler->scan));
}

/* --- Writing ------------------------------------------------------------------------------- */

static void page_next(struct price_sampler *sampler)
{
    page_close(sampler);
    paced_scan_sku_next(&sampler->scan, sampler->next_token);
}

/* A SKU that was deleted meanwhile is no failure. */
static void page_written(struct scatter *scatter)
{
    if (scatter_status(scatter) == STATUS_NOT_FOUND || !round_failed(scatter)) {
        page_next(sampler_of(scatter));
    }
}

static struct slice sku_sample(struct sampled_sku *sku, struct arena *arena)
{
    struct price_entry *entries = (void *)sku->entries.data;
    size_t count = sku->entries.size / sizeof *entries;
    struct buffer bytes = {0};
    if (count > 0) {
        price_entries_sort(entries, count);
    }
    for (size_t i = 0; i < count; i++) {
        /* Of several probes for one audience, the lowest price comes first. */
        if (i == 0 || price_entry_compare(&entries[i - 1], &entries[i]) != 0) {
            price_entry_append(&bytes, &entries[i]);
        }
    }
    buffer_append_slice(&bytes, buffer_slice(&sku->cover));
    struct slice sample = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return sample;
}

static void page_write(struct price_sampler *sampler)
{
    struct inventory_command command = {.kind = INVENTORY_PRICE_SAMPLE};
    struct arena *arena = sampler->scatter.arena;
    struct slice commands[PAGE_SKUS];
    enum status status = STATUS_OK;
    uint32_t count = 0;
    for (uint32_t i = 0; i < sampler->count && status == STATUS_OK; i++) {
        command.price_sample = (struct inventory_price_sample){
            sampler->ids[i], sku_sample(&sampler->skus[i], arena)};
        if (price_sample_differs(&sampler->skus[i].stored,
                                 command.price_sample.entries)) {
            status = command_encode_sku(&command, arena, &commands[count++]);
        }
    }
    if (count == 0) {
        page_next(sampler);
        return;
    }
    paced_scan_renew(&sampler->scan);
    struct shard_request *part = page_ask(sampler);
    memcpy(shard_request_commands(part, count), commands, count * sizeof *commands);
    part->status = status;
    scatter_run(&sampler->scatter, page_written);
}

/* --- Pricing, one series after the other ----------------------------------------------------- */

/* The SKU's own entries tell when those of other lists applied, but this one may be removed when it ends. */
static bool scope_dates(const struct price_scope *scope, struct slice list)
{
    for (uint32_t i = 0; i < scope->list_count; i++) {
        if (slice_equal(scope->lists[i].name, list)) {
            return (scope->lists[i].start_ms | scope->lists[i].end_ms) != 0;
        }
    }
    return false;
}

/* Keeps the line's price unless the history can do without it. */
static void sku_note(struct price_sampler *sampler, struct sampled_sku *sku,
                     const struct price_line *line)
{
    const struct price_probe *probe = sampler->probe;
    const struct promotion *promotion = line->offer.promotion;
    struct price_entry entry = {
        .kind = PRICE_KIND_OFFER,
        .name = probe->series->name,
        .promotion = slice_from_string(promotion != NULL ? promotion->name : ""),
        .price = offer_price(&line->offer, &sku->priced),
        .quantity = 1};
    const bool of_series = probe->kind == PROBE_SERIES;
    const struct inventory_money *known = of_series ? &sku->stored.price
                                          : probe->kind == PROBE_CONTEXT
                                              ? &sku->series_price
                                              : &sku->last_price;
    const bool lower = currency_equal(entry.price.currency, known->currency) &&
                       money_less(&entry.price, known);
    bool keeps = of_series && (promotion != NULL ||
                               scope_dates(&sampler->scope, sku->priced.price_list));
    /* A list without dates may be removed too. Its prices can change before the next sample, so they are only a lower bound. */
    if (!keeps && (of_series ? sku->priced.price_list.size > 0 &&
                                   !price_list_is_sale(sku->priced.price_list) &&
                                   (lower || sku->priced.on_sale)
                             : lower && promotion != NULL)) {
        struct price_audience audience = probe->audience;
        audience.conditional |= of_series;
        entry.name = price_audience_name(audience, sampler->scatter.arena);
        keeps = true;
    }
    if (keeps && sku->entries.size / sizeof entry < PRICE_SAMPLE_ENTRIES_MAX - 1) {
        buffer_append(&sku->entries, &entry, sizeof entry);
    }
    sku->last_price = entry.price;
    sku->series_price = of_series ? entry.price : sku->series_price;
}

static void series_price(struct price_sampler *sampler);

static void series_priced(struct price_run *run)
{
    struct price_sampler *sampler = CONTAINER_OF(run, struct price_sampler, run);
    if (run->status != STATUS_OK) {
        paced_scan_end(&sampler->scan, run->status);
        return;
    }
    for (uint32_t i = 0; i < sampler->count; i++) {
        if (sampler->lines[i].item.sku != NULL) {
            sku_note(sampler, &sampler->skus[i], &sampler->lines[i]);
        }
    }
    if (++sampler->probe < sampler->probes_end) {
        series_price(sampler);
    } else {
        page_write(sampler);
    }
}

static void series_chosen(struct price_run *run)
{
    if (price_run_is_final(run)) {
        series_priced(run);
    } else {
        price_run_check(run);
    }
}

static void series_price(struct price_sampler *sampler)
{
    const struct price_probe *probe = sampler->probe;
    const struct price_series *series = probe->series;
    const bool signed_in = probe->kind >= PROBE_SIGNED_IN;
    struct price_run *run = &sampler->run;
    struct scatter scatter = run->scatter;
    paced_scan_renew(&sampler->scan);
    *run =
        (struct price_run){.scatter = scatter,
                           .document = sampler->document,
                           .visit = &sampler->visit,
                           .withheld = probe->withheld,
                           .unlimited = sampler->pass.first,
                           .reach = signed_in ? PRICE_REACH_ALL : PRICE_REACH_ADVERTISED,
                           .any_context = probe->kind == PROBE_ANY_CONTEXT,
                           .is_customer = signed_in,
                           .buyer_read = true,
                           .lines = sampler->lines,
                           .line_count = sampler->count,
                           .finish = series_priced};
    scatter_reset(&run->scatter);
    visit_init(&sampler->visit, sampler->document, &probe->context, sampler->pass.at_ms);
    run->status = price_lists_scope(&sampler->visit, run->scatter.arena, &sampler->scope);
    for (uint32_t i = 0; i < sampler->count; i++) {
        struct sampled_sku *sku = &sampler->skus[i];
        /* The first series has each SKU in its own currency. */
        bool repeats =
            series->name.size == 0 && series != sampler->series &&
            currency_equal(series->context.currency, sku->stored.price.currency);
        sku->priced = sku->stored;
        sku->priced.price_history = buffer_slice(&sku->cover);
        price_scope_apply(&sampler->scope, 1, &sku->priced);
        kit_fill_cost(&sku->priced, sku->stock.parts, sampler->visit.now_ms);
        bool sold = sku->stored.state == SKU_STATE_ACTIVE && !repeats;
        sampler->lines[i] =
            (struct price_line){.item = {.sku = sold ? &sku->priced : NULL,
                                         .available = sku->stock.available,
                                         .expire_ms = sku->stock.expire_ms},
                                .quantity = 1};
    }
    price_run_offload(run, series_chosen);
}

static void series_add_currency(struct price_sampler *sampler, uint32_t first,
                                const char *currency)
{
    uint32_t at = first;
    while (at < sampler->series_count &&
           !currency_equal(sampler->series[at].context.currency, currency)) {
        at++;
    }
    if (at == sampler->series_count && at < first + CURRENCIES_MAX) {
        sampler->series[sampler->series_count++] = (struct price_series){0};
        memcpy(sampler->series[at].context.currency, currency, 3);
    }
}

static void page_price(struct price_sampler *sampler)
{
    const struct price_lists *lists = sampler->document->price_lists;
    uint32_t first = 1 + (lists != NULL ? lists->series_count : 0);
    struct price_entry entry;
    sampler->series = arena_zalloc(sampler->scatter.arena,
                                   (first + CURRENCIES_MAX) * sizeof *sampler->series);
    for (uint32_t i = 1; i < first; i++) {
        sampler->series[i] = lists->series[i - 1];
    }
    sampler->series_count = first;
    for (uint32_t i = 0; i < sampler->count; i++) {
        for (struct slice rest = sampler->skus[i].stored.list_prices;
             price_entry_next(&rest, &entry);) {
            series_add_currency(sampler, first, entry.price.currency);
        }
    }
    struct buffer probes = {0};
    price_probes_list(sampler->document, sampler->series, sampler->series_count,
                      sampler->pass.at_ms, &probes);
    sampler->probe = arena_copy(sampler->scatter.arena, probes.data, probes.size);
    sampler->probes_end = sampler->probe + probes.size / sizeof *sampler->probe;
    buffer_close(&probes);
    scatter_init(&sampler->run.scatter, &sampler->scan.edge);
    series_price(sampler);
}

/* --- Reading ------------------------------------------------------------------------------- */

static void page_ask_stock(struct price_sampler *sampler, bool with_held,
                           scatter_finish *finish)
{
    page_ask(sampler)->query =
        INVENTORY_READ(AVAILABILITY, .brief = true, .with_held = with_held,
                       .sku_ids = sampler->ids, .sku_count = sampler->count);
    scatter_run(&sampler->scatter, finish);
}

/* Units in carts count, so that filling a cart does not raise its price. While the demand is not known, as
 * after a restart, the last value stays. */
static void page_got_cover(struct scatter *scatter)
{
    struct price_sampler *sampler = sampler_of(scatter);
    struct demand_source *demand = sampler->document->demand;
    if (round_failed(scatter)) {
        return;
    }
    for (uint32_t i = 0; i < sampler->count; i++) {
        const struct inventory_availability *stock =
            &scatter->parts[0]->answer.inventory.availabilities[i];
        const struct filter_fact days = item_facts_cover(
            stock->available,
            demand->daily(demand, hash64(sampler->ids[i], demand->hash_seed),
                          (struct demand_places){0}));
        const struct price_entry entry = {
            .kind = PRICE_KIND_COVER,
            .quantity = days.present ? days.units
                                     : price_sampled_cover(&sampler->skus[i].stored)};
        if (entry.quantity >= 0 && stock->available != INT64_MAX) {
            price_entry_append(&sampler->skus[i].cover, &entry);
        }
    }
    page_price(sampler);
}

static void page_got_stock(struct scatter *scatter)
{
    struct price_sampler *sampler = sampler_of(scatter);
    if (round_failed(scatter) || kit_read_stock(scatter, page_got_stock)) {
        return;
    }
    for (uint32_t i = 0; i < sampler->count; i++) {
        sampler->skus[i].stock = scatter->parts[0]->answer.inventory.availabilities[i];
    }
    if (document_uses(sampler->document, FACT_PRICE_COVER)) {
        page_ask_stock(sampler, true, page_got_cover);
    } else {
        page_price(sampler);
    }
}

static void page_got_skus(struct scatter *scatter)
{
    struct price_sampler *sampler = sampler_of(scatter);
    const struct inventory_answer *page = &scatter->parts[0]->answer.inventory;
    if (round_failed(scatter)) {
        return;
    }
    bool has_kit = false;
    for (; sampler->count < page->sku_count && sampler->count < PAGE_SKUS;
         sampler->count++) {
        sampler->skus[sampler->count] =
            (struct sampled_sku){.stored = page->skus[sampler->count]};
        sampler->ids[sampler->count] = page->skus[sampler->count].sku_id;
        has_kit = has_kit || page->skus[sampler->count].kit.size > 0;
    }
    sampler->next_token = page->next_page_token;
    if (sampler->count == 0 || !document_has_offers(sampler->document)) {
        page_write(sampler);
    } else if (has_kit || document_uses(sampler->document, FACT_STOCK_AVAILABLE) ||
               document_uses(sampler->document, FACT_PRICE_EXPIRY) ||
               document_uses(sampler->document, FACT_PRICE_COVER)) {
        page_ask_stock(sampler, false, page_got_stock);
    } else {
        page_price(sampler);
    }
}

static void page_read(struct paced_scan *scan)
{
    struct price_sampler *sampler = CONTAINER_OF(scan, struct price_sampler, scan);
    scatter_init(&sampler->scatter, &scan->edge);
    page_ask(sampler)->query = paced_scan_sku_query(scan, PAGE_SKUS);
    scatter_run(&sampler->scatter, page_got_skus);
}

/* --- When ---------------------------------------------------------------------------------- */

static bool pass_begin(struct paced_scan *scan, struct moment now)
{
    struct price_sampler *sampler = CONTAINER_OF(scan, struct price_sampler, scan);
    struct service *service = scan->edge.service;
    if (!runtime_leads(service->runtime, DIRECTORY_SHARD_ID) ||
        service_cluster_level(service) < FEATURE_LEVEL_3) {
        sampler->version = 0;
        sampler->watch.last.at_ms = 0;
        return false;
    }
    const struct merchandising *document = merchandising_pin(service->merchandising);
    if (document == NULL || now.monotonic_us < sampler->retry_us ||
        (document->version == sampler->version && now.monotonic_us < scan->due_us &&
         !sale_watch_due(&sampler->watch, document, now.wall_ms))) {
        merchandising_unpin(document);
        return false;
    }
    sampler->document = document;
    sampler->pass = sale_watch_plan(&sampler->watch, document, now.wall_ms);
    return true;
}

static const struct paced_scan_kind sampler_scan = {
    .tick_us = TICK_US,
    .deadline_us = CALL_DEADLINE_US,
    .pause_min_us = PAUSE_MIN_US,
    .pause_max_us = PAUSE_MAX_US,
    .begin = pass_begin,
    .page = page_read,
    .end = pass_end,
};

struct price_sampler *price_sampler_start(struct service *service)
{
    struct price_sampler *sampler = memory_zalloc(sizeof *sampler);
    paced_scan_start(&sampler->scan, &sampler_scan, service, 0);
    return sampler;
}

void price_sampler_free(struct price_sampler *sampler)
{
    page_close(sampler);
    merchandising_unpin(sampler->document);
    paced_scan_close(&sampler->scan);
    free(sampler);
}
