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

void price_entry_append(struct buffer *out, const struct price_entry *entry)
{
    encode_u8(out, (uint8_t)(entry->kind | (entry->quantity != 1 ? ENTRY_QUANTITY : 0) |
                             (money_given(&entry->cost) ? ENTRY_COST : 0) |
                             (entry->promotion.size > 0 ? ENTRY_PROMOTION : 0) |
                             (entry->removes ? ENTRY_REMOVES : 0)));
    encode_bytes(out, entry->name);
    rows_put_money(out, &entry->price);
    encode_varint(out, (uint64_t)entry->start_ms);
    encode_varint(out, (uint64_t)entry->end_ms);
    encode_varint(out, (uint64_t)entry->since_ms);
    if (entry->quantity != 1) {
        encode_varint(out, (uint64_t)entry->quantity);
    }
    if (money_given(&entry->cost)) {
        rows_put_money(out, &entry->cost);
    }
    if (entry->promotion.size > 0) {
        encode_bytes(out, entry->promotion);
    }
}

bool price_entry_next(struct slice *entries, struct price_entry *out)
{
    struct reader in;
    if (entries->size == 0) {
        return false;
    }
    reader_init(&in, *entries);
    uint8_t flags = read_u8(&in);
    *out = (struct price_entry){.kind = (enum price_kind)(flags & ENTRY_KIND),
                                .removes = (flags & ENTRY_REMOVES) != 0,
                                .name = read_bytes(&in)};
    rows_get_money(&in, &out->price);
    out->start_ms = (int64_t)read_varint(&in);
    out->end_ms = (int64_t)read_varint(&in);
    out->since_ms = (int64_t)read_varint(&in);
    out->quantity = flags & ENTRY_QUANTITY ? (int64_t)read_varint(&in) : 1;
    if (flags & ENTRY_COST) {
        rows_get_money(&in, &out->cost);
    }
    if (flags & ENTRY_PROMOTION) {
        out->promotion = read_bytes(&in);
    }
    if (in.failed || out->kind > PRICE_KIND_COVER ||
        (out->start_ms | out->end_ms | out->since_ms | out->quantity) < 0) {
        return false;
    }
    size_t left = reader_left(&in);
    *entries = slice_of(entries->data + entries->size - left, left);
    return true;
}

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
