/* SPDX-License-Identifier: Apache-2.0 */
/* The public prices that a SKU has had, from its present and its earlier entries. */
#include <stdlib.h>

#include "shard/inventory/price_book.h"

struct timeline {
    struct price_scope scope; /* with a currency */
    const struct price_audience *shopper;
    const struct price_period *present; /* may be NULL */
    struct price_entry *entries;        /* sorted */
    size_t count;
};

/* Adds the present entries and Sku.price to those of the history. */
static enum status timeline_gather(struct timeline *timeline,
                                   const struct inventory_sku *sku, struct arena *arena)
{
    struct price_entry entry;
    size_t present = 1;
    for (struct slice rest = sku->list_prices; price_entry_next(&rest, &entry);) {
        present++;
    }
    struct price_entry *all =
        price_entries_decode(sku->price_history, present, arena, &timeline->count);
    if (all == NULL) {
        return STATUS_TOO_LARGE;
    }
    struct price_entry base = {.kind = PRICE_KIND_BASE,
                               .price = sku->price,
                               .quantity = 1,
                               .since_ms = sku->create_ms};
    for (size_t i = 0; i < timeline->count; i++) {
        if (all[i].kind == PRICE_KIND_BASE && all[i].end_ms > base.since_ms) {
            base.since_ms = all[i].end_ms;
        }
    }
    all[timeline->count++] = base;
    for (struct slice rest = sku->list_prices; price_entry_next(&rest, &entry);) {
        all[timeline->count++] = entry;
    }
    size_t kept = 0;
    for (size_t i = 0; i < timeline->count; i++) {
        /* Log time may be a little ahead of this node's clock. */
        int64_t now_ms = timeline->scope.now_ms;
        bool ended_ahead = i < timeline->count - present && all[i].end_ms > now_ms;
        all[i].end_ms = ended_ahead ? now_ms : all[i].end_ms;
        all[i].since_ms = all[i].since_ms < now_ms ? all[i].since_ms : now_ms;
        if (all[i].quantity == 1 && all[i].kind != PRICE_KIND_COMPETITOR &&
            money_given(&all[i].price) &&
            currency_equal(all[i].price.currency, timeline->scope.currency) &&
            (all[i].kind != PRICE_KIND_OFFER ||
             price_audience_match(timeline->shopper, all[i].name) != AUDIENCE_OTHER)) {
            all[kept++] = all[i];
        }
    }
    timeline->entries = all;
    timeline->count = kept;
    price_entries_sort(all, kept);
    return STATUS_OK;
}

static bool price_is_lower(const struct inventory_money *price,
                           const struct inventory_money *than)
{
    return money_given(price) && (!money_given(than) || money_less(price, than));
}

static struct price_period timeline_at(const struct timeline *timeline, int64_t at_ms)
{
    const struct price_entry list =
        price_scope_find(&timeline->scope, timeline->entries, timeline->count, at_ms);
    const struct price_period *present = timeline->present;
    struct price_period period = {.start_ms = at_ms,
                                  .price = list.price,
                                  .price_list = list.name,
                                  .lowest = list.price};
    for (size_t i = 0; i < timeline->count; i++) {
        const struct price_entry *offer = &timeline->entries[i];
        if (offer->kind != PRICE_KIND_OFFER || offer->since_ms > at_ms ||
            !price_entry_in_effect(offer, at_ms)) {
            continue;
        }
        const bool gets_it = present != NULL && offer->end_ms == 0 &&
                             slice_equal(offer->promotion, present->promotion) &&
                             money_equal(&offer->price, &present->price);
        const enum audience_match match =
            gets_it ? AUDIENCE_SAME
                    : price_audience_match(timeline->shopper, offer->name);
        if (match == AUDIENCE_SAME && price_is_lower(&offer->price, &period.price)) {
            period.price = offer->price;
            period.promotion = offer->promotion;
        }
        if ((match != AUDIENCE_UNLISTED || list.name.size == 0) &&
            price_is_lower(&offer->price, &period.lowest)) {
            period.lowest = offer->price;
        }
    }
    return period;
}

static int time_order(const void *a, const void *b)
{
    return (*(const int64_t *)a > *(const int64_t *)b) -
           (*(const int64_t *)a < *(const int64_t *)b);
}

/* The times at which the price may have changed, ascending. `times` has room for them. */
static size_t timeline_changes(const struct timeline *timeline, int64_t *times)
{
    size_t count = 0;
    for (size_t i = 0; i < timeline->count; i++) {
        times[count++] = timeline->entries[i].since_ms;
        times[count++] = timeline->entries[i].start_ms;
        times[count++] = timeline->entries[i].end_ms;
    }
    for (uint32_t i = 0; i < timeline->scope.list_count; i++) {
        times[count++] = timeline->scope.lists[i].start_ms;
        times[count++] = timeline->scope.lists[i].end_ms;
    }
    qsort(times, count, sizeof *times, time_order);
    return count;
}

bool price_periods_alike(const struct price_period *a, const struct price_period *b)
{
    return money_equal(&a->price, &b->price) &&
           slice_equal(a->price_list, b->price_list) &&
           slice_equal(a->promotion, b->promotion);
}

static void history_add(struct price_history *history, const struct price_period *period)
{
    const struct price_period *last =
        history->count > 0 ? &history->periods[history->count - 1] : NULL;
    if (last == NULL || !price_periods_alike(last, period) ||
        !money_equal(&last->lowest, &period->lowest)) {
        history->periods[history->count++] = *period;
    }
}

enum status price_history_read(const struct inventory_sku *sku,
                               const struct price_scope *scope,
                               const struct price_audience *shopper,
                               const struct price_period *present, struct arena *arena,
                               struct price_history *out)
{
    struct timeline timeline = {.scope = *scope, .shopper = shopper, .present = present};
    if (scope->currency[0] == '\0') {
        memcpy(timeline.scope.currency, sku->price.currency, sizeof scope->currency);
    }
    TRY(timeline_gather(&timeline, sku, arena));
    size_t most = 3 * timeline.count + 2 * (size_t)scope->list_count + 2;
    int64_t *times = arena_alloc(arena, most * sizeof *times);
    *out = (struct price_history){arena_alloc(arena, most * sizeof *out->periods), 0};
    if (times == NULL || out->periods == NULL) {
        return STATUS_TOO_LARGE;
    }
    int64_t at_ms = scope->now_ms - PRICE_HISTORY_DAYS * PRICE_DAY_MS;
    struct price_period period = timeline_at(&timeline, at_ms);
    history_add(out, &period);
    for (size_t i = 0, count = timeline_changes(&timeline, times); i < count; i++) {
        if (times[i] > at_ms && times[i] <= scope->now_ms) {
            at_ms = times[i];
            period = timeline_at(&timeline, at_ms);
            history_add(out, &period);
        }
    }
    if (present != NULL) {
        history_add(out, present);
    }
    return STATUS_OK;
}

/* Of the periods before `end` that reach beyond `from_ms`. */
static struct inventory_money lowest_since(const struct price_history *history,
                                           size_t end, int64_t from_ms)
{
    struct inventory_money lowest = {0};
    for (size_t i = end; i-- > 0;) {
        const struct inventory_money *price = &history->periods[i].lowest;
        if (price_is_lower(price, &lowest)) {
            lowest = *price;
        }
        if (history->periods[i].start_ms <= from_ms) {
            break;
        }
    }
    return lowest;
}

struct inventory_money price_history_lowest(const struct price_history *history,
                                            int64_t now_ms)
{
    return lowest_since(history, history->count,
                        now_ms - PRICE_LOWEST_DAYS * PRICE_DAY_MS);
}

struct inventory_money price_history_prior(const struct price_history *history,
                                           int64_t now_ms)
{
    const struct price_period *periods = history->periods;
    size_t present = history->count - 1;
    while (present > 0 &&
           money_equal(&periods[present - 1].price, &periods[present].price)) {
        present--;
    }
    int64_t from_ms = periods[present].start_ms - PRICE_LOWEST_DAYS * PRICE_DAY_MS;
    return from_ms >= now_ms - PRICE_HISTORY_DAYS * PRICE_DAY_MS
               ? lowest_since(history, present, from_ms)
               : (struct inventory_money){0};
}
