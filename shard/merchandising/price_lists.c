/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/price_lists.h"

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/base/identifier.h"
#include "shard/inventory/prices.h"
#include "shard/merchandising/compiler.h"

/* --- Compiling ----------------------------------------------------------------------------- */

static enum status compile_values(struct compiler *compiler, const char *field,
                                  char *const *values, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (values[i][0] == '\0' || strlen(values[i]) > IDENTIFIER_BYTES_MAX) {
            return compiler_fail(compiler, compiler_element(compiler, field, i),
                                 "expected 1 to %d bytes", IDENTIFIER_BYTES_MAX);
        }
    }
    return STATUS_OK;
}

static enum status compile_contract(struct compiler *compiler, struct price_list *list)
{
    const uint64_t stated =
        UINT64_C(1) << FACT_CUSTOMER_ID | UINT64_C(1) << FACT_CUSTOMER_ATTRIBUTES;
    struct merchandising *document = compiler->document;
    if (!list->targeting.by_segment) {
        return compiler_fail(compiler, "contract",
                             "needs segments, which say who has the contract");
    }
    for (uint32_t i = 0; i < document->segment_count; i++) {
        if (!segment_set_has(&list->targeting.segments, i)) {
            continue;
        }
        if ((filter_measure(document->segment_conditions[i]).facts & ~stated) != 0) {
            return compiler_fail(compiler, "contract",
                                 "applies without consent, so its segment '%s' may read "
                                 "only customer.id and customer.attributes",
                                 document->segment_names[i]);
        }
        segment_set_add(&document->contract_segments, i);
    }
    list->list.contract = document->has_contracts = true;
    document->level_4_field = "priceLists.contract";
    return STATUS_OK;
}

static enum status compile_list(struct compiler *compiler,
                                const Souk__V1__PriceList *spec, struct price_list *out)
{
    const struct targeting_spec targeting = {spec->segments, spec->n_segments,
                                             .when = ""};
    *out = (struct price_list){.list.name = slice_from_string(spec->name),
                               .markets = spec->markets,
                               .market_count = spec->n_markets,
                               .channels = spec->channels,
                               .channel_count = spec->n_channels};
    TRY(compiler_currency(compiler, spec->currency, out->list.currency));
    TRY(compile_values(compiler, "markets", spec->markets, spec->n_markets));
    TRY(compile_values(compiler, "channels", spec->channels, spec->n_channels));
    TRY(compiler_targeting(compiler, &targeting, &out->targeting));
    TRY(spec->contract ? compile_contract(compiler, out) : STATUS_OK);
    TRY(compiler_time(compiler, "start_time", spec->start_time, &out->list.start_ms));
    TRY(compiler_time(compiler, "end_time", spec->end_time, &out->list.end_ms));
    out->list.personal = out->targeting.personal;
    out->list.regular = spec->n_markets + spec->n_channels > 0 && spec->end_time == NULL;
    return spec->end_time != NULL && out->list.end_ms <= out->list.start_ms
               ? compiler_fail(compiler, "end_time", "must be after the start")
               : STATUS_OK;
}

static bool list_names_shoppers(const struct price_list *list)
{
    return list->market_count + list->channel_count > 0;
}

static struct slice value_at(char *const *values, size_t count, size_t index)
{
    return count > 0 ? slice_from_string(values[index % count]) : slice_of(NULL, 0);
}

/* A series is named by whom it is for, so that it outlasts the lists that mention it. */
static struct slice series_name(const struct visit_context *context, struct arena *arena)
{
    struct buffer name = {0};
    buffer_append_slice(&name, context->market);
    buffer_append(&name, "\n", 1);
    buffer_append_slice(&name, context->channel);
    struct slice copy = arena_slice(arena, buffer_slice(&name));
    buffer_close(&name);
    return copy;
}

static enum status compile_series(struct compiler *compiler,
                                  const struct price_list *list, struct price_series *all,
                                  uint32_t *count)
{
    size_t markets = list->market_count > 0 ? list->market_count : 1;
    size_t channels = list->channel_count > 0 ? list->channel_count : 1;
    for (size_t i = 0; i < markets * channels; i++) {
        struct price_series series = {
            .context = {.market = value_at(list->markets, list->market_count, i),
                        .channel =
                            value_at(list->channels, list->channel_count, i / markets)}};
        uint32_t at = 0;
        memcpy(series.context.currency, list->list.currency, sizeof list->list.currency);
        series.name = series_name(&series.context, compiler->arena);
        while (at < *count &&
               !(slice_equal(all[at].name, series.name) &&
                 currency_equal(all[at].context.currency, series.context.currency))) {
            at++;
        }
        if (at == PRICE_SERIES_MAX) {
            return compiler_fail(
                compiler, "markets",
                "all lists together may name at most %d combinations of a "
                "currency, a market and a channel",
                PRICE_SERIES_MAX);
        }
        all[at] = series;
        *count += at == *count;
    }
    return STATUS_OK;
}

enum status price_lists_compile(struct compiler *compiler)
{
    size_t count = compiler->spec->n_price_lists;
    TRY(compiler_section(compiler, "price_lists", compiler->spec->price_lists, count,
                         PRICE_LISTS_MAX));
    if (count == 0) {
        return STATUS_OK;
    }
    struct price_list *all = arena_alloc(compiler->arena, count * sizeof *all);
    struct price_series *series =
        arena_alloc(compiler->arena, PRICE_SERIES_MAX * sizeof *series);
    struct price_lists lists = {.all = all, .count = (uint32_t)count, .series = series};
    for (size_t i = 0; i < count; i++) {
        compiler_at(compiler, "price_lists", i);
        TRY(compile_list(compiler, compiler->spec->price_lists[i], &all[i]));
        if (!all[i].list.personal && list_names_shoppers(&all[i])) {
            TRY(compile_series(compiler, &all[i], series, &lists.series_count));
        }
        lists.has_public |= !all[i].list.personal;
    }
    compiler->document->level_3_field = "priceLists";
    compiler->document->price_lists = arena_copy(compiler->arena, &lists, sizeof lists);
    return STATUS_OK;
}

/* --- Choosing ------------------------------------------------------------------------------ */

static bool values_allow(char *const *values, size_t count,
                         const struct filter_fact *fact)
{
    for (size_t i = 0; fact->present && i < count; i++) {
        if (slice_equal(slice_from_string(values[i]), fact->text)) {
            return true;
        }
    }
    return count == 0;
}

static bool list_matches(const struct price_list *list, const struct visit *visit)
{
    return values_allow(list->markets, list->market_count,
                        &visit->facts[FACT_CONTEXT_MARKET]) &&
           values_allow(list->channels, list->channel_count,
                        &visit->facts[FACT_CONTEXT_CHANNEL]) &&
           (targeting_matches(&list->targeting, visit) ||
            (list->list.contract &&
             segment_set_meets(&list->targeting.segments, &visit->contracts)));
}

static const struct price_lists *lists_of(const struct visit *visit)
{
    static const struct price_lists none;
    return visit->document != NULL && visit->document->price_lists != NULL
               ? visit->document->price_lists
               : &none;
}

/* Empty: that of each SKU's own price. */
static const char *visit_currency(const struct visit *visit)
{
    const struct price_lists *lists = lists_of(visit);
    for (uint32_t i = 0; visit->currency[0] == '\0' && i < lists->count; i++) {
        const struct price_list *list = &lists->all[i];
        if (list_names_shoppers(list) && list_matches(list, visit) &&
            list->list.start_ms <= visit->now_ms &&
            (list->list.end_ms == 0 || visit->now_ms < list->list.end_ms)) {
            return list->list.currency;
        }
    }
    return visit->currency;
}

static bool list_in_order(const struct price_list *list, const struct visit *visit)
{
    struct price_reader reader;
    struct price_item line;
    for (prices_open(&reader, visit->order_prices);
         prices_next_of(&reader, PRICE_LINE, &line);) {
        if (slice_equal(line.price_list, list->list.name)) {
            return schedule_matches(&list->targeting.schedule, visit);
        }
    }
    return false;
}

enum status price_lists_scope(const struct visit *visit, struct arena *arena,
                              struct price_scope *out)
{
    const struct price_lists *lists = lists_of(visit);
    struct scope_list *chosen =
        lists->count > 0 ? arena_alloc(arena, lists->count * sizeof *chosen) : NULL;
    *out = (struct price_scope){.now_ms = visit->now_ms, .lists = chosen};
    memcpy(out->currency, visit_currency(visit), sizeof out->currency);
    for (uint32_t i = 0; chosen != NULL && i < lists->count; i++) {
        const struct price_list *list = &lists->all[i];
        if (out->currency[0] != '\0' &&
            !currency_equal(out->currency, list->list.currency)) {
            continue;
        }
        const bool matches = list_matches(list, visit);
        if (matches || (visit->order_prices.size > 0 && list_in_order(list, visit))) {
            out->order_only = out->order_only || !matches;
            chosen[out->list_count++] = list->list;
        }
    }
    return chosen != NULL || lists->count == 0 ? STATUS_OK : STATUS_TOO_LARGE;
}

static bool series_allows(struct slice value, const struct filter_fact *fact)
{
    return value.size == 0 || (fact->present && slice_equal(value, fact->text));
}

/* Empty: that of shoppers whom no list names. */
static struct slice visit_series(const struct visit *visit)
{
    const struct price_lists *lists = lists_of(visit);
    const char *currency = visit_currency(visit);
    for (uint32_t i = 0; i < lists->series_count; i++) {
        const struct visit_context *context = &lists->series[i].context;
        if (currency_equal(context->currency, currency) &&
            series_allows(context->market, &visit->facts[FACT_CONTEXT_MARKET]) &&
            series_allows(context->channel, &visit->facts[FACT_CONTEXT_CHANNEL])) {
            return lists->series[i].name;
        }
    }
    return slice_of(NULL, 0);
}

const enum fact audience_facts[AUDIENCE_FIELDS] = {
    FACT_CONTEXT_MARKET, FACT_CONTEXT_CHANNEL, FACT_CONTEXT_LOCATION,
    FACT_CONTEXT_DEVICE};

struct price_audience price_lists_audience(const struct visit *visit)
{
    struct price_audience audience = {.series = price_audience_tag(visit_series(visit))};
    for (unsigned i = 0; i < AUDIENCE_FIELDS; i++) {
        audience.tags[i] = price_audience_tag(visit->facts[audience_facts[i]].text);
    }
    return audience;
}
