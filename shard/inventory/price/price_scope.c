/* SPDX-License-Identifier: Apache-2.0 */
/* Which of a SKU's prices a request gets. */
#include "shard/base/wire.h"
#include "shard/inventory/price_book.h"

enum {
    RANK_NONE = PRICE_LISTS_MAX + 1,
};

/* Is given entries in sorted order, so that those of a tier are adjacent, by their start. */
struct choice {
    uint32_t rank; /* of the list so far; the scope's list_count stands for no list */
    bool has_earlier_tier;
    struct price_entry earlier_tier; /* the cheapest */
    struct price_entry tier;
};

static const struct price_entry *choice_entry(const struct choice *choice)
{
    if (choice->rank == RANK_NONE) {
        return NULL;
    }
    return choice->has_earlier_tier &&
                   money_less(&choice->earlier_tier.price, &choice->tier.price)
               ? &choice->earlier_tier
               : &choice->tier;
}

static void choice_offer(struct choice *choice, uint32_t rank,
                         const struct price_entry *entry)
{
    if (rank > choice->rank) {
        return;
    }
    if (rank < choice->rank) {
        choice->has_earlier_tier = false;
    } else if (entry->quantity != choice->tier.quantity) {
        if (!choice->has_earlier_tier ||
            !money_less(&choice->earlier_tier.price, &choice->tier.price)) {
            choice->earlier_tier = choice->tier;
        }
        choice->has_earlier_tier = true;
    }
    choice->rank = rank;
    choice->tier = *entry;
}

/* Of an entry that is in effect. */
static uint32_t scope_rank(const struct price_scope *scope, const char *currency,
                           const struct price_entry *entry, int64_t at_ms)
{
    if ((entry->kind != PRICE_KIND_LIST && entry->kind != PRICE_KIND_BASE) ||
        !currency_equal(entry->price.currency, currency)) {
        return RANK_NONE;
    }
    if (entry->name.size == 0) {
        return scope->list_count;
    }
    for (uint32_t i = 0; i < scope->list_count; i++) {
        const struct scope_list *list = &scope->lists[i];
        if (slice_equal(list->name, entry->name)) {
            bool applies = currency_equal(list->currency, currency) &&
                           list->start_ms <= at_ms &&
                           (list->end_ms == 0 || at_ms < list->end_ms);
            return applies ? i : RANK_NONE;
        }
    }
    return RANK_NONE;
}

static bool rank_is_personal(const struct price_scope *scope, uint32_t rank)
{
    return rank < scope->list_count && scope->lists[rank].personal;
}

int64_t price_scope_apply(const struct price_scope *scope, int64_t quantity,
                          struct inventory_sku *sku)
{
    if (!price_scope_concerns(scope, sku)) {
        return 1;
    }
    const char *currency =
        scope->currency[0] != '\0' ? scope->currency : sku->price.currency;
    struct choice public = {.rank = RANK_NONE}, personal = {.rank = RANK_NONE};
    struct price_entry entry = {.price = sku->price, .quantity = 1};
    if (money_given(&sku->price) && currency_equal(sku->price.currency, currency)) {
        choice_offer(&public, scope->list_count, &entry);
    }
    for (struct slice rest = sku->list_prices; price_entry_next(&rest, &entry);) {
        uint32_t rank =
            entry.quantity <= quantity && price_entry_in_effect(&entry, scope->now_ms)
                ? scope_rank(scope, currency, &entry, scope->now_ms)
                : RANK_NONE;
        if (rank != RANK_NONE) {
            choice_offer(rank_is_personal(scope, rank) ? &personal : &public, rank,
                         &entry);
        }
    }
    const struct price_entry *chosen = choice_entry(&public),
                             *own = choice_entry(&personal);
    sku->repriced = true;
    sku->price_personal =
        own != NULL && (chosen == NULL || money_less(&own->price, &chosen->price));
    chosen = sku->price_personal ? own : chosen;
    sku->price = chosen != NULL ? chosen->price : (struct inventory_money){0};
    sku->price_list = chosen != NULL ? chosen->name : slice_of(NULL, 0);
    if (chosen != NULL && money_given(&chosen->cost)) {
        sku->cost = chosen->cost;
    }
    return chosen != NULL ? chosen->quantity : 1;
}

const struct price_entry *price_scope_find(const struct price_scope *scope,
                                           const struct price_entry *entries,
                                           size_t count, int64_t at_ms)
{
    const struct price_entry *found = NULL;
    uint32_t best = RANK_NONE;
    for (size_t i = 0; i < count; i++) {
        const struct price_entry *entry = &entries[i];
        uint32_t rank = entry->quantity == 1 && entry->since_ms <= at_ms &&
                                price_entry_in_effect(entry, at_ms)
                            ? scope_rank(scope, scope->currency, entry, at_ms)
                            : RANK_NONE;
        if (rank != RANK_NONE && rank <= best && !rank_is_personal(scope, rank)) {
            best = rank;
            found = entry;
        }
    }
    return found;
}

wide_money price_of_competitors(const struct inventory_sku *sku, int64_t now_ms)
{
    struct price_entry entry, latest = {0};
    wide_money lowest = 0;
    bool more = true;
    /* Of one competitor's prices, the one that starts last counts. */
    for (struct slice rest = sku->list_prices; more;) {
        more = price_entry_next(&rest, &entry);
        if (more && (entry.kind != PRICE_KIND_COMPETITOR ||
                     !currency_equal(entry.price.currency, sku->price.currency) ||
                     !price_entry_in_effect(&entry, now_ms))) {
            continue;
        }
        wide_money price = money_nanos(&latest.price);
        if ((!more || !slice_equal(entry.name, latest.name)) && price > 0 &&
            (lowest == 0 || price < lowest)) {
            lowest = price;
        }
        latest = more ? entry : latest;
    }
    return lowest;
}

/* --- Between nodes ------------------------------------------------------------------------- */

static void price_scope_wire(struct wire *wire, struct price_scope *scope)
{
    wire_chars(wire, scope->currency, 3);
    wire_i64(wire, &scope->now_ms);
    WIRE_BOUNDED(wire, scope->list_count, PRICE_LISTS_MAX);
    WIRE_ALLOCATE(wire, scope->lists, scope->list_count + 1);
    for (uint32_t i = 0; i < scope->list_count && wire_ok(wire); i++) {
        struct scope_list *list = WIRE_MUTABLE(&scope->lists[i]);
        wire_slice(wire, &list->name);
        wire_chars(wire, list->currency, 3);
        WIRE_BYTE(wire, list->personal);
        wire_i64(wire, &list->start_ms);
        wire_i64(wire, &list->end_ms);
    }
}

struct slice price_scope_pack(const struct price_scope *scope, struct arena *arena)
{
    struct buffer out = {0};
    price_scope_wire(WIRE_WRITER(&out), WIRE_MUTABLE(scope));
    struct slice packed = arena_slice(arena, buffer_slice(&out));
    buffer_close(&out);
    return packed;
}

enum status price_scope_unpack(struct slice bytes, struct arena *arena,
                               struct price_scope *out)
{
    struct wire *wire = WIRE_READER(bytes, arena);
    *out = (struct price_scope){0};
    price_scope_wire(wire, out);
    return wire_finish(wire);
}

struct inventory_money price_cost_at(const struct inventory_money *cost,
                                     struct slice list_prices, const char *currency,
                                     int64_t at_ms)
{
    struct price_entry entry, general = {0};
    struct inventory_money highest = {0};
    for (struct slice rest = list_prices; price_entry_next(&rest, &entry);) {
        if (!currency_equal(entry.cost.currency, currency) ||
            !price_entry_in_effect(&entry, at_ms)) {
            continue;
        }
        if (entry.name.size == 0 && entry.quantity == 1 &&
            entry.start_ms >= general.start_ms) {
            general = entry;
        }
        if (!money_given(&highest) || money_less(&highest, &entry.cost)) {
            highest = entry.cost;
        }
    }
    if (money_given(&general.cost)) {
        return general.cost;
    }
    return currency_equal(cost->currency, currency) ? *cost : highest;
}
