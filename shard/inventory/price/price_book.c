/* SPDX-License-Identifier: Apache-2.0 */
/* The encoding and the order of price entries. */
#include "shard/inventory/price_book.h"

#include <stdlib.h>

#include "shard/inventory/state/rows.h"

enum {
    ENTRY_KIND = 0x0f,
    ENTRY_QUANTITY = 0x10, /* without it, the quantity is 1 */
    ENTRY_COST = 0x20,
    ENTRY_PROMOTION = 0x40,
    ENTRY_REMOVES = 0x80,
    SERIES_BYTES_MAX = 512,
};

WIRE_INLINE void price_entry_wire(struct wire *wire, struct price_entry *entry)
{
    unsigned flags = entry->kind | wire_bit(entry->quantity != 1, ENTRY_QUANTITY) |
                     wire_bit(money_given(&entry->cost), ENTRY_COST) |
                     wire_bit(entry->promotion.size > 0, ENTRY_PROMOTION);
    flags = WIRE_FLAGS(wire, BYTE, flags, {ENTRY_REMOVES, &entry->removes});
    WIRE_SET(wire, entry->kind, flags & ENTRY_KIND);
    wire_require(wire, entry->kind <= PRICE_KIND_COVER);
    wire_slice(wire, &entry->name);
    money_wire(wire, &entry->price);
    wire_quantity(wire, &entry->start_ms);
    wire_quantity(wire, &entry->end_ms);
    wire_quantity(wire, &entry->since_ms);
    WIRE_SET(wire, entry->quantity, 1);
    if (flags & ENTRY_QUANTITY) {
        wire_quantity(wire, &entry->quantity);
    }
    if (flags & ENTRY_COST) {
        money_wire(wire, &entry->cost);
    }
    if (flags & ENTRY_PROMOTION) {
        wire_slice(wire, &entry->promotion);
    }
}
WIRE_ENCODER(struct price_entry, price_entry_wire, price_entry_append)
WIRE_ITERATOR(struct price_entry, price_entry_wire, price_entry_next)

static int ascending(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

/* Sku.price comes first, as the oldest price without a list. */
static int kind_rank(enum price_kind kind)
{
    return kind == PRICE_KIND_BASE ? -1 : (int)kind;
}

int price_entry_compare(const struct price_entry *a, const struct price_entry *b)
{
    int order = ascending(kind_rank(a->kind), kind_rank(b->kind));
    order = order != 0 ? order : slice_compare(a->name, b->name);
    order = order != 0 ? order : memcmp(a->price.currency, b->price.currency, 3);
    order = order != 0 || a->kind == PRICE_KIND_COVER
                ? order
                : ascending(a->quantity, b->quantity);
    return order != 0 ? order : ascending(a->start_ms, b->start_ms);
}

/* A history has several entries for one price. Those that tie here are in effect for no time. */
static int entry_order(const void *left, const void *right)
{
    const struct price_entry *a = left, *b = right;
    int order = price_entry_compare(a, b);
    order = order != 0 ? order : ascending(a->since_ms, b->since_ms);
    order = order != 0 ? order : ascending(a->end_ms, b->end_ms);
    order = order != 0 ? order : ascending(a->price.units, b->price.units);
    order = order != 0 ? order : ascending(a->price.nanos, b->price.nanos);
    return order != 0 ? order : slice_compare(a->promotion, b->promotion);
}

void price_entries_sort(struct price_entry *entries, size_t count)
{
    qsort(entries, count, sizeof *entries, entry_order);
}

struct price_entry *price_entries_decode(struct slice entries, size_t extra,
                                         struct arena *arena, size_t *out_count)
{
    struct price_entry entry;
    size_t count = 0;
    for (struct slice rest = entries; price_entry_next(&rest, &entry);) {
        count++;
    }
    struct price_entry *all = arena_alloc(arena, (count + extra + 1) * sizeof *all);
    *out_count = 0;
    while (all != NULL && price_entry_next(&entries, &all[*out_count])) {
        ++*out_count;
    }
    return all;
}

static bool amount_valid(const struct inventory_money *money)
{
    return money_given(money) && money->units >= 0 && money->nanos >= 0 &&
           money->nanos < MONEY_NANOS;
}

static bool written_valid(const struct price_entry *entry)
{
    return entry->kind <= PRICE_KIND_COMPETITOR && amount_valid(&entry->price) &&
           entry->name.size <= PRICE_NAME_BYTES_MAX && entry->promotion.size == 0 &&
           entry->quantity > 0 &&
           (entry->end_ms == 0 || entry->end_ms > entry->start_ms) &&
           (!money_given(&entry->cost) ||
            (amount_valid(&entry->cost) &&
             currency_equal(entry->cost.currency, entry->price.currency)));
}

static bool sampled_valid(const struct price_entry *entry)
{
    bool bare = !entry->removes && (entry->start_ms | entry->end_ms) == 0 &&
                !money_given(&entry->cost);
    return entry->kind == PRICE_KIND_COVER
               ? bare && entry->name.size + entry->promotion.size == 0 &&
                     !money_given(&entry->price)
               : bare && entry->kind == PRICE_KIND_OFFER && entry->quantity == 1 &&
                     amount_valid(&entry->price) &&
                     entry->name.size <= SERIES_BYTES_MAX &&
                     entry->promotion.size <= PRICE_NAME_BYTES_MAX;
}

bool price_entries_valid(struct slice entries, bool sampled)
{
    struct price_entry entry, previous = {0};
    for (uint32_t count = 0; price_entry_next(&entries, &entry); count++) {
        if (count == (sampled ? PRICE_SAMPLE_ENTRIES_MAX : PRICE_ENTRIES_MAX) ||
            entry.since_ms != 0 || !(sampled ? sampled_valid : written_valid)(&entry) ||
            (count > 0 && price_entry_compare(&previous, &entry) >= 0)) {
            return false;
        }
        previous = entry;
    }
    return entries.size == 0;
}
