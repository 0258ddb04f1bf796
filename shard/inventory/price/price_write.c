/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of a SKU's prices, and what they leave in its history. */
#include "shard/inventory/price_book.h"

struct entries {
    struct price_entry *all;
    size_t count;
};

static struct entries entries_of(struct slice bytes, size_t extra, struct arena *arena)
{
    struct entries entries;
    entries.all = price_entries_decode(bytes, extra, arena, &entries.count);
    return entries;
}

/* Leaves out those that are removed. */
static struct slice entries_encode(struct entries entries, struct arena *arena)
{
    struct buffer out = {0};
    price_entries_sort(entries.all, entries.count);
    for (size_t i = 0; i < entries.count; i++) {
        if (!entries.all[i].removes) {
            price_entry_append(&out, &entries.all[i]);
        }
    }
    struct slice bytes = arena_slice(arena, buffer_slice(&out));
    buffer_close(&out);
    return bytes;
}

/* `*cursor` is where the search for the previous, smaller entry ended. */
static struct price_entry *entries_find(struct entries sorted, size_t *cursor,
                                        const struct price_entry *wanted)
{
    while (*cursor < sorted.count &&
           price_entry_compare(&sorted.all[*cursor], wanted) < 0) {
        ++*cursor;
    }
    return *cursor < sorted.count &&
                   price_entry_compare(&sorted.all[*cursor], wanted) == 0
               ? &sorted.all[*cursor]
               : NULL;
}

static bool entry_unchanged(const struct price_entry *a, const struct price_entry *b)
{
    return a != NULL && money_equal(&a->price, &b->price) && a->end_ms == b->end_ms;
}

/* Gives a single written sale without dates the period of the stored one that has not ended. */
static void sale_keep_period(struct entries written, struct entries stored,
                             int64_t now_ms)
{
    if (written.count != 1 || !price_entry_is_sale(written.all) ||
        written.all->start_ms != 0 || written.all->end_ms != 0) {
        return;
    }
    for (size_t i = 0; i < stored.count; i++) {
        const struct price_entry *old = &stored.all[i];
        if (price_entry_is_sale(old) && (old->end_ms == 0 || old->end_ms > now_ms)) {
            written.all->start_ms = old->start_ms;
            written.all->end_ms = old->end_ms;
            return;
        }
    }
}

bool price_book_write(struct inventory_sku *sku, struct slice written,
                      enum price_write replaces, int64_t now_ms, struct arena *arena)
{
    const struct entries stored = entries_of(sku->list_prices, 0, arena);
    struct entries next = entries_of(written, stored.count, arena);
    size_t kept = 0, cursor = 0;
    if (replaces == PRICE_WRITE_SALE_AMOUNT) {
        sale_keep_period(next, stored, now_ms);
    }
    for (size_t i = 0; i < next.count; i++) {
        struct price_entry *entry = &next.all[i];
        struct price_entry *old = entries_find(stored, &cursor, entry);
        bool past = entry->end_ms != 0 && entry->end_ms <= now_ms;
        entry->since_ms = entry_unchanged(old, entry) ? old->since_ms : past ? 0 : now_ms;
        kept += !entry->removes;
        if (old != NULL) {
            old->removes = true;
        }
    }
    for (size_t i = 0; replaces != PRICE_WRITE_ALL && i < stored.count; i++) {
        stored.all[i].removes |=
            replaces != PRICE_WRITE_ENTRIES && price_entry_is_sale(&stored.all[i]);
        next.all[next.count++] = stored.all[i];
        kept += !stored.all[i].removes;
    }
    sku->list_prices = entries_encode(next, arena);
    return kept <= PRICE_ENTRIES_MAX;
}

/* --- The history --------------------------------------------------------------------------- */

static int64_t entry_began_ms(const struct price_entry *entry)
{
    return entry->since_ms > entry->start_ms ? entry->since_ms : entry->start_ms;
}

static bool series_equal(const struct price_entry *a, const struct price_entry *b)
{
    return a->kind == b->kind && slice_equal(a->name, b->name) &&
           currency_equal(a->price.currency, b->price.currency);
}

/* Merges the two neighbours that span the least time. Without any, drops the oldest entry. */
static void history_shorten(struct entries *history)
{
    struct price_entry *all = history->all;
    size_t pair = SIZE_MAX, gone = SIZE_MAX;
    int64_t least_ms = INT64_MAX;
    for (size_t i = 0; i < history->count; i++) {
        if (all[i].end_ms == 0) {
            continue;
        }
        gone = gone == SIZE_MAX || all[i].end_ms < all[gone].end_ms ? i : gone;
        int64_t span_ms = i > 0 ? all[i].end_ms - entry_began_ms(&all[i - 1]) : 0;
        if (i > 0 && all[i - 1].end_ms != 0 && series_equal(&all[i - 1], &all[i]) &&
            span_ms > 0 && span_ms < least_ms) {
            least_ms = span_ms;
            pair = i;
        }
    }
    if (pair != SIZE_MAX) {
        struct price_entry *first = &all[pair - 1], *second = &all[pair];
        if (money_less(&second->price, &first->price)) {
            first->price = second->price;
            first->promotion = second->promotion;
        }
        first->since_ms =
            first->since_ms < second->since_ms ? first->since_ms : second->since_ms;
        first->end_ms = first->end_ms > second->end_ms ? first->end_ms : second->end_ms;
        gone = pair;
    }
    memmove(&all[gone], &all[gone + 1], (--history->count - gone) * sizeof *all);
}

static struct slice history_encode(struct entries history, int64_t now_ms,
                                   struct arena *arena)
{
    size_t kept = 0, ended = 0;
    for (size_t i = 0; i < history.count; i++) {
        const struct price_entry *entry = &history.all[i];
        if (!entry->removes &&
            (entry->end_ms == 0 ||
             (entry->end_ms > now_ms - PRICE_HISTORY_DAYS * PRICE_DAY_MS &&
              entry->end_ms > entry_began_ms(entry)))) {
            ended += entry->end_ms != 0;
            history.all[kept++] = *entry;
        }
    }
    history.count = kept;
    price_entries_sort(history.all, history.count);
    for (; ended > PRICE_HISTORY_ENDED_MAX; ended--) {
        history_shorten(&history);
    }
    return entries_encode(history, arena);
}

static int64_t base_since_ms(const struct inventory_sku *sku, struct entries history)
{
    int64_t since_ms = sku->create_ms;
    for (size_t i = 0; i < history.count; i++) {
        if (history.all[i].kind == PRICE_KIND_BASE && history.all[i].end_ms > since_ms) {
            since_ms = history.all[i].end_ms;
        }
    }
    return since_ms;
}

/* It had ended when it was written. */
static bool entry_is_imported(const struct price_entry *entry)
{
    return entry != NULL && entry->kind == PRICE_KIND_LIST && entry->since_ms == 0;
}

void price_book_remember(struct inventory_sku *sku, const struct inventory_sku *before,
                         int64_t now_ms, struct arena *arena)
{
    bool repriced =
        money_given(&before->price) && !money_equal(&before->price, &sku->price);
    if (!repriced &&
        ((before->list_prices.size == 0 && before->price_history.size == 0) ||
         slice_equal(before->list_prices, sku->list_prices))) {
        return;
    }
    const struct entries old = entries_of(before->list_prices, 0, arena);
    const struct entries now = entries_of(sku->list_prices, 0, arena);
    struct entries history = entries_of(sku->price_history, old.count + 1, arena);
    /* An imported price is corrected by importing it again, also after its removal. */
    for (size_t i = 0, cursor = 0; i < history.count; i++) {
        history.all[i].removes =
            entry_is_imported(&history.all[i]) &&
            entry_is_imported(entries_find(now, &cursor, &history.all[i]));
    }
    if (repriced) {
        int64_t since_ms = base_since_ms(before, history);
        history.all[history.count++] = (struct price_entry){.kind = PRICE_KIND_BASE,
                                                            .price = before->price,
                                                            .quantity = 1,
                                                            .since_ms = since_ms,
                                                            .end_ms = now_ms};
    }
    for (size_t i = 0, cursor = 0; i < old.count; i++) {
        struct price_entry entry = old.all[i];
        const struct price_entry *next = entries_find(now, &cursor, &entry);
        if (entry.kind == PRICE_KIND_LIST && entry.quantity == 1 &&
            !entry_unchanged(next, &entry) &&
            !(entry_is_imported(&entry) && entry_is_imported(next))) {
            entry.end_ms =
                entry.end_ms != 0 && entry.end_ms < now_ms ? entry.end_ms : now_ms;
            entry.cost = (struct inventory_money){0};
            history.all[history.count++] = entry;
        }
    }
    sku->price_history = history_encode(history, now_ms, arena);
}

static bool entry_is_struck(const struct price_entry *entry,
                            const struct inventory_money *price, int64_t at_ms,
                            int64_t now_ms)
{
    return entry->kind != PRICE_KIND_COMPETITOR && entry->quantity == 1 &&
           money_equal(&entry->price, price) && entry->end_ms != 0 &&
           entry->end_ms <= now_ms &&
           (at_ms == 0 || (entry_began_ms(entry) <= at_ms && at_ms < entry->end_ms));
}

bool price_book_strike(struct inventory_sku *sku, const struct inventory_money *price,
                       int64_t at_ms, int64_t now_ms, struct arena *arena)
{
    const struct entries history = entries_of(sku->price_history, 0, arena);
    const struct entries listed = entries_of(sku->list_prices, 0, arena);
    struct price_entry *kept = NULL;
    bool found = false;
    for (size_t i = 0; i < history.count; i++) {
        struct price_entry *entry = &history.all[i];
        entry->removes = entry_is_struck(entry, price, at_ms, now_ms);
        found = found || entry->removes;
        if (!entry->removes) {
            kept = entry;
        } else if (kept != NULL && price_entry_compare(kept, entry) == 0 &&
                   kept->end_ms != 0 && kept->end_ms == entry->since_ms) {
            kept->end_ms = entry->end_ms;
        }
    }
    /* A dated price stays among the list prices after its end. */
    for (size_t i = 0; i < listed.count; i++) {
        listed.all[i].removes = entry_is_struck(&listed.all[i], price, at_ms, now_ms);
        found = found || listed.all[i].removes;
    }
    /* The sampler may not have seen the correction of a list's price yet. */
    for (size_t i = 0; found && i < history.count; i++) {
        struct price_entry *entry = &history.all[i];
        entry->removes |= entry->kind == PRICE_KIND_OFFER && entry->end_ms == 0 &&
                          entry->promotion.size == 0 && money_equal(&entry->price, price);
    }
    sku->price_history = history_encode(history, now_ms, arena);
    sku->list_prices = entries_encode(listed, arena);
    return found;
}

/* --- Samples ------------------------------------------------------------------------------- */

static bool entry_is_sampled(const struct price_entry *entry)
{
    return entry->kind >= PRICE_KIND_OFFER && entry->end_ms == 0;
}

static bool sample_equal(const struct price_entry *a, const struct price_entry *b)
{
    return series_equal(a, b) && money_equal(&a->price, &b->price) &&
           slice_equal(a->promotion, b->promotion) && a->quantity == b->quantity;
}

bool price_sample_differs(const struct inventory_sku *sku, struct slice sample)
{
    struct price_entry stored, sampled;
    for (struct slice rest = sku->price_history; price_entry_next(&rest, &stored);) {
        if (entry_is_sampled(&stored) &&
            !(price_entry_next(&sample, &sampled) && sample_equal(&stored, &sampled))) {
            return true;
        }
    }
    return sample.size > 0;
}

void price_sample_take(struct inventory_sku *sku, struct slice sample, int64_t now_ms,
                       struct arena *arena)
{
    const struct entries sampled = entries_of(sample, 0, arena);
    struct entries history = entries_of(sku->price_history, sampled.count, arena);
    for (size_t i = 0, cursor = 0; i < history.count; i++) {
        struct price_entry *stored = &history.all[i];
        if (!entry_is_sampled(stored)) {
            continue;
        }
        struct price_entry *same = entries_find(sampled, &cursor, stored);
        if (same != NULL && sample_equal(stored, same)) {
            same->removes = true;
        } else {
            stored->end_ms = now_ms;
            stored->removes = stored->kind == PRICE_KIND_COVER;
        }
    }
    for (size_t i = 0; i < sampled.count; i++) {
        sampled.all[i].since_ms = now_ms;
        history.all[history.count++] = sampled.all[i];
    }
    sku->price_history = history_encode(history, now_ms, arena);
}

int64_t price_sampled_cover(const struct inventory_sku *sku)
{
    struct price_entry entry;
    for (struct slice rest = sku->price_history; price_entry_next(&rest, &entry);) {
        if (entry.kind == PRICE_KIND_COVER) {
            return entry.quantity;
        }
    }
    return -1;
}
