/* SPDX-License-Identifier: Apache-2.0 */
/* Which of a SKU's prices a request gets. */
#include "shard/base/wire.h"
#include "shard/inventory/price_book.h"

enum {
    RANK_SALE = PRICE_LISTS_MAX + 1,
    RANK_NONE,
};

/* The tiers of one list. It is given entries in sorted order, so those of a tier are adjacent, by their start. */
struct choice {
    bool has_earlier_tier;
    wide_money first_tier;           /* its price, without a dated reduction */
    struct price_entry earlier_tier; /* the cheapest */
    struct price_entry tier;
};

/* By rank: the position of a list in the scope, whose list_count stands for no list. */
struct choices {
    bool has[RANK_NONE];
    struct choice of[RANK_NONE];
};

/* A tie goes to `a`. Either may be NULL. */
static const struct price_entry *entry_cheaper(const struct price_entry *a,
                                               const struct price_entry *b)
{
    return a == NULL || (b != NULL && money_less(&b->price, &a->price)) ? b : a;
}

static const struct price_entry *choice_entry(const struct choice *choice)
{
    return entry_cheaper(&choice->tier,
                         choice->has_earlier_tier ? &choice->earlier_tier : NULL);
}

static void choices_offer(struct choices *choices, uint32_t rank,
                          const struct price_entry *entry)
{
    if (rank == RANK_NONE) {
        return;
    }
    struct choice *choice = &choices->of[rank];
    if (!choices->has[rank]) {
        choice->has_earlier_tier = false;
    } else if (entry->quantity != choice->tier.quantity) {
        choice->earlier_tier = *choice_entry(choice);
        choice->has_earlier_tier = true;
    }
    if (!choice->has_earlier_tier && (!choices->has[rank] || entry->end_ms == 0 ||
                                      money_nanos(&entry->price) > choice->first_tier)) {
        choice->first_tier = money_nanos(&entry->price);
    }
    choices->has[rank] = true;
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
    return price_entry_is_sale(entry) ? RANK_SALE : RANK_NONE;
}

static bool rank_is_personal(const struct price_scope *scope, uint32_t rank)
{
    return rank < scope->list_count && scope->lists[rank].personal;
}

struct public_price {
    const struct price_entry *entry; /* NULL: there is none */
    bool on_sale;
};

/* Goes from the last list to the first. A list that is dearer than all after it hides them. Otherwise only
 * the regular lists of markets and channels hide each other, and the lowest price wins. */
static struct public_price choices_public(const struct choices *choices,
                                          const struct price_scope *scope)
{
    const struct price_entry *regular = NULL, *sale = NULL, *lowest = NULL;
    wide_money dearest = -1;
    for (uint32_t rank = scope->list_count + 1; rank-- > 0;) {
        if (!choices->has[rank] || rank_is_personal(scope, rank)) {
            continue;
        }
        const struct choice *choice = &choices->of[rank];
        const struct price_entry *entry = choice_entry(choice);
        const bool raises = choice->first_tier > dearest;
        if (raises) {
            dearest = choice->first_tier;
            regular = lowest = NULL;
        }
        if (rank < scope->list_count && scope->lists[rank].regular &&
            entry->end_ms == 0) {
            regular = entry;
        } else {
            lowest = entry_cheaper(entry, lowest);
            sale = lowest == entry && choice->first_tier < dearest ? entry : sale;
        }
        if (rank == scope->list_count && choices->has[RANK_SALE]) {
            /* The built-in sale counts as the last list, but only reduces a price. */
            sale = choice_entry(&choices->of[RANK_SALE]);
            lowest = entry_cheaper(lowest, sale);
        }
    }
    lowest = entry_cheaper(regular, lowest);
    return (struct public_price){lowest, lowest != NULL && lowest == sale};
}

int64_t price_scope_apply(const struct price_scope *scope, int64_t quantity,
                          struct inventory_sku *sku)
{
    if (!price_scope_concerns(scope, sku)) {
        return 1;
    }
    const char *currency =
        scope->currency[0] != '\0' ? scope->currency : sku->price.currency;
    const bool has_base =
        money_given(&sku->price) && currency_equal(sku->price.currency, currency);
    struct price_entry entry = {.price = sku->price, .quantity = 1};
    struct choices choices;
    memset(choices.has, 0, sizeof choices.has);
    choices_offer(&choices, has_base ? scope->list_count : RANK_NONE, &entry);
    for (struct slice rest = sku->list_prices; price_entry_next(&rest, &entry);) {
        if (entry.quantity <= quantity && price_entry_in_effect(&entry, scope->now_ms)) {
            choices_offer(&choices, scope_rank(scope, currency, &entry, scope->now_ms),
                          &entry);
        }
    }
    const struct public_price public = choices_public(&choices, scope);
    const struct price_entry *chosen = public.entry;
    sku->repriced = true;
    sku->on_sale = public.on_sale ||
                   (chosen != NULL && has_base && chosen->end_ms != 0 &&
                    chosen->quantity == 1 && money_less(&chosen->price, &sku->price));
    for (uint32_t rank = 0; rank < scope->list_count && !scope->public_only; rank++) {
        if (choices.has[rank] && rank_is_personal(scope, rank) &&
            entry_cheaper(chosen, choice_entry(&choices.of[rank])) != chosen) {
            chosen = choice_entry(&choices.of[rank]);
            sku->price_contract = scope->lists[rank].contract;
        }
    }
    sku->price_personal = chosen != public.entry;
    sku->price = chosen != NULL ? chosen->price : (struct inventory_money){0};
    sku->price_list = chosen != NULL ? chosen->name : slice_of(NULL, 0);
    if (chosen != NULL && money_given(&chosen->cost)) {
        sku->cost = chosen->cost;
    }
    return chosen != NULL ? chosen->quantity : 1;
}

struct price_entry price_scope_find(const struct price_scope *scope,
                                    const struct price_entry *entries, size_t count,
                                    int64_t at_ms)
{
    struct choices choices;
    memset(choices.has, 0, sizeof choices.has);
    for (size_t i = 0; i < count; i++) {
        const struct price_entry *entry = &entries[i];
        if (entry->quantity == 1 && entry->since_ms <= at_ms &&
            price_entry_in_effect(entry, at_ms)) {
            choices_offer(&choices, scope_rank(scope, scope->currency, entry, at_ms),
                          entry);
        }
    }
    const struct price_entry *found = choices_public(&choices, scope).entry;
    return found != NULL ? *found : (struct price_entry){0};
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
        /* Only a regular list travels without an end, so that every release reads the same bytes. */
        int64_t end_ms = !wire_writes(wire) || list->regular ? 0
                         : list->end_ms != 0                 ? list->end_ms
                                                             : INT64_MAX;
        wire_i64(wire, &end_ms);
        WIRE_SET(wire, list->end_ms, end_ms);
        WIRE_SET(wire, list->regular, end_ms == 0);
        WIRE_SET(wire, list->contract, false);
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
