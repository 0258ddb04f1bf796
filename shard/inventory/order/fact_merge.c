/* SPDX-License-Identifier: Apache-2.0 */
/* Turns what the reporters claim into the facts of an order's lines, one SKU at a time. */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_reports.h"

struct sku_merge {
    struct order_statement *order;
    uint32_t *lines; /* of the SKU */
    uint32_t line_count;
    struct fact_list unreturned; /* its shipments, less the returns so far */
    struct arena *arena;
};

static int numbers_compare(const int64_t *a, const int64_t *b, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (a[i] != b[i]) {
            return a[i] < b[i] ? -1 : 1;
        }
    }
    return 0;
}

/* Identified facts come before counters. `version` holds the claim's position, to make the order total. */
static int claim_compare(const void *left, const void *right)
{
    const struct order_fact *a = left, *b = right;
    const int64_t x[] = {fact_returns(a), fact_is_counted(a), a->mark, a->time_ms,
                         (int64_t)a->version};
    const int64_t y[] = {fact_returns(b), fact_is_counted(b), b->mark, b->time_ms,
                         (int64_t)b->version};
    const int order = slice_compare(a->sku_id, b->sku_id);
    return order != 0 ? order : numbers_compare(x, y, sizeof x / sizeof *x);
}

/* A part is also known by the reference of its kit. */
static bool merge_names(const struct sku_merge *merge, uint32_t index,
                        struct slice reference)
{
    const struct stated_line *lines = merge->order->lines, *line = &lines[index];
    return reference.size > 0 &&
           (slice_equal(line->reference, reference) ||
            (line->kit_role >= KIT_ROLE_PART &&
             slice_equal(lines[line->kit_role - KIT_ROLE_PART].reference, reference)));
}

static bool merge_knows(const struct sku_merge *merge, struct slice reference)
{
    for (uint32_t i = 0; i < merge->line_count; i++) {
        if (merge_names(merge, merge->lines[i], reference)) {
            return true;
        }
    }
    return false;
}

/* --- Counting each unit once ----------------------------------------------------------------- */

enum echo_fit {
    ECHO_SERIALS,
    ECHO_TIME,
    ECHO_LOCATION,
    ECHO_CONDITION,
    ECHO_ANY,
    ECHO_SURPLUS,
    ECHO_FITS
};

/* How many of the claim's units repeat the fact. */
static int64_t echo_units(const struct sku_merge *merge, const struct order_fact *fact,
                          const struct order_fact *claim, enum echo_fit fit)
{
    const bool fits[ECHO_FITS] = {
        [ECHO_SERIALS] = claim->trace.serials.size > 0,
        [ECHO_TIME] = fact->time_ms == claim->time_ms && fact->kind == claim->kind,
        [ECHO_LOCATION] = fact->kind == claim->kind &&
                          slice_equal(fact->location_id, claim->location_id),
        [ECHO_CONDITION] = fact->kind == claim->kind,
        [ECHO_ANY] = true,
        [ECHO_SURPLUS] = true};
    /* Two sites count different units, as far as the order has room for both. */
    const bool apart = fact->on_site && claim->on_site &&
                       !slice_equal(fact->location_id, claim->location_id);
    if (fit != ECHO_SERIALS && apart != (fit == ECHO_SURPLUS)) {
        return 0;
    }
    if (!fits[fit] ||
        (fact_is_counted(claim) ? fact->additional || MUTANT(echo_ships_twice)
                                : !slice_equal(fact->id, claim->id))) {
        return 0;
    }
    /* Souk's own call may have guessed the line. */
    if (fact_is_counted(claim) && !slice_equal(fact->reference, claim->reference) &&
        !(fit == ECHO_ANY && (reporter_is_local(fact->reporter) || fact->overruled)) &&
        merge_knows(merge, fact->reference) && merge_knows(merge, claim->reference)) {
        return 0;
    }
    return fit == ECHO_SERIALS
               ? serials_in_common(fact->trace.serials, claim->trace.serials)
               : units_min(fact->quantity, claim->quantity);
}

/* An echo supplies what the fact leaves open. Goods that anybody calls unsellable are not for sale. */
static void fact_complete(struct order_fact *fact, const struct order_fact *echo)
{
    struct slice *own[] = {&fact->reference, &fact->location_id, &fact->trace.lot,
                           &fact->trace.serials};
    const struct slice other[] = {echo->reference, echo->location_id, echo->trace.lot,
                                  echo->trace.serials};
    for (size_t i = 0; i < sizeof other / sizeof *other; i++) {
        *own[i] = own[i]->size == 0 || (fact->overruled && other[i].size > 0) ? other[i]
                                                                              : *own[i];
    }
    if (fact->kind == FACT_SELLABLE ||
        (fact->overruled &&
         !(fact->kind == FACT_INSPECTED && echo->kind == FACT_SELLABLE))) {
        fact->kind = echo->kind;
    }
    if (!fact->has_refund || fact->overruled) {
        fact->has_refund = echo->has_refund;
        fact->refund = echo->refund;
    }
    if (fact->line == FACT_NO_LINE || fact->overruled) {
        fact->line = echo->line;
    }
}

/* The units that can ship, or come back, without exceeding the order. */
static wide merge_room(const struct sku_merge *merge, bool returns)
{
    wide room = 0;
    for (uint32_t i = 0; i < merge->line_count; i++) {
        const int64_t *units = merge->order->lines[merge->lines[i]].units;
        room += returns ? units[STATED_SHIPPED]
                        : units[STATED_QUANTITY] - units[STATED_CANCELLED];
    }
    return room;
}

/* Adds what the counters, or the identified facts, of one reporter have beyond the facts so far. */
static void merge_claims(const struct sku_merge *merge, struct fact_list claims,
                         struct fact_list *facts)
{
    struct fact_list echoed = {0};
    wide surplus = (wide)facts_units(*facts, claims.at) + facts_units(claims, claims.at) -
                   merge_room(merge, fact_returns(claims.at));
    for (enum echo_fit fit = 0; fit < ECHO_FITS; fit++) {
        FACTS_EACH (claim, claims) {
            for (uint32_t i = 0; i < facts->count && claim->quantity > 0; i++) {
                int64_t units = facts->at[i].quantity > 0
                                    ? echo_units(merge, &facts->at[i], claim, fit)
                                    : 0;
                units =
                    fit == ECHO_SURPLUS ? units_min(units, level_clip(surplus)) : units;
                if (units > 0) {
                    surplus -= units;
                    struct order_fact fact = fact_take(
                        &facts->at[i], units, claim->trace.serials, merge->arena);
                    const struct order_fact echo =
                        fact_take(claim, units, fact.trace.serials, merge->arena);
                    fact_complete(&fact, &echo);
                    facts_add(&echoed, fact, merge->arena);
                }
            }
        }
    }
    FACTS_EACH (fact, *facts) {
        facts_add(&echoed, *fact, merge->arena);
    }
    FACTS_EACH (claim, claims) {
        bool known =
            false; /* equal ids are one fact, even if they disagree on its units */
        for (uint32_t i = 0; !fact_is_counted(claim) && !known && i < facts->count; i++) {
            known = slice_equal(facts->at[i].id, claim->id);
        }
        if (!known) {
            facts_add(&echoed, *claim, merge->arena);
        }
    }
    *facts = echoed;
}

/* A call to Souk without an id gives way if identified facts leave no room for it among so many units. */
static void merge_drop_anonymous(const struct sku_merge *merge, struct fact_list facts,
                                 wide room)
{
    wide identified = 0;
    FACTS_EACH (fact, facts) {
        room -= fact->quantity;
        identified += fact->anonymous || fact_is_counted(fact) ? 0 : fact->quantity;
    }
    int64_t excess = level_clip(-room < identified ? -room : identified);
    FACTS_EACH (fact, facts) {
        excess -= fact->anonymous
                      ? fact_take(fact, excess, slice_of(NULL, 0), merge->arena).quantity
                      : 0;
    }
}

/* --- Choosing lines -------------------------------------------------------------------------- */

enum line_fit {
    LINE_SERIALS,
    LINE_OWN,
    LINE_NAMED_THERE,
    LINE_BY_NAME,
    LINE_THERE,
    LINE_ALIKE,
    LINE_ANY,
    LINE_FITS
};

/* `there`: a shipment has the line's location, or a return has the lot of the line's shipment. */
static bool merge_fits(const struct sku_merge *merge, const struct order_fact *fact,
                       uint32_t index, enum line_fit fit, bool there)
{
    const bool alike =
        fact->in_kit == (merge->order->lines[index].kit_role >= KIT_ROLE_PART);
    switch (fit) {
    case LINE_OWN:
        return fact->line == index;
    case LINE_NAMED_THERE:
        return there && merge_names(merge, index, fact->reference);
    case LINE_BY_NAME:
        return merge_names(merge, index, fact->reference);
    case LINE_THERE:
        return there && alike;
    case LINE_ALIKE:
        return alike;
    case LINE_ANY:
        return true;
    case LINE_SERIALS:
    case LINE_FITS:
        break;
    }
    return false;
}

static void merge_assign(struct sku_merge *merge, struct order_fact fact, uint32_t index)
{
    struct stated_line *line = &merge->order->lines[index];
    int64_t *time_ms = fact_returns(&fact) ? &line->return_ms : &line->ship_ms;
    if (fact.quantity == 0) {
        return;
    }
    fact.line = index;
    facts_add(&line->facts, fact, merge->arena);
    if (!fact_returns(&fact)) {
        facts_add(&merge->unreturned, fact, merge->arena);
    }
    if (!fact.unsold) {
        line->units[fact_returns(&fact) ? STATED_RETURNED : STATED_SHIPPED] +=
            fact.quantity;
        line->units[STATED_LOST] += fact.kind == FACT_LOST ? fact.quantity : 0;
        line->units[STATED_DAMAGED] += fact.kind == FACT_DAMAGED ? fact.quantity : 0;
        *time_ms = fact.time_ms > *time_ms && !fact.anonymous ? fact.time_ms : *time_ms;
    }
}

/* A line of the SKU with units, or one without, which is added if need be. It is no part of a kit, and its units were not paid for. */
static uint32_t merge_spare_line(struct sku_merge *merge, const struct order_fact *fact,
                                 bool with_units)
{
    struct order_statement *order = merge->order;
    for (uint32_t turn = 0; turn < 2 * merge->line_count; turn++) {
        const uint32_t index = merge->lines[turn % merge->line_count];
        const struct stated_line *line = &order->lines[index];
        if (line->kit_role == KIT_ROLE_NONE &&
            (line->units[STATED_QUANTITY] > 0) == with_units &&
            !(with_units && line->paid > 0) &&
            (turn >= merge->line_count ||
             slice_equal(line->reference, fact->reference))) {
            return index;
        }
    }
    order->lines[order->line_count] =
        (struct stated_line){.sku_id = fact->sku_id, .reference = fact->reference};
    merge->lines[merge->line_count++] = order->line_count;
    return order->line_count++;
}

/* With `cancelled_too`, units that the line counts as cancelled have shipped after all. */
static void merge_ship(struct sku_merge *merge, struct fact_list facts,
                       bool cancelled_too)
{
    for (enum line_fit fit = LINE_OWN; fit < LINE_FITS; fit++) {
        FACTS_EACH (fact, facts) {
            for (uint32_t i = 0; i < merge->line_count && fact->quantity > 0; i++) {
                struct stated_line *line = &merge->order->lines[merge->lines[i]];
                int64_t *units = line->units;
                const int64_t room = units[STATED_QUANTITY] - units[STATED_SHIPPED] -
                                     (cancelled_too ? 0 : units[STATED_CANCELLED]);
                if (room > 0 &&
                    merge_fits(merge, fact, merge->lines[i], fit,
                               slice_equal(line->location_id, fact->location_id))) {
                    merge_assign(merge,
                                 fact_take(fact, room, slice_of(NULL, 0), merge->arena),
                                 merge->lines[i]);
                    units[STATED_CANCELLED] =
                        units_min(units[STATED_CANCELLED],
                                  units[STATED_QUANTITY] - units[STATED_SHIPPED]);
                }
            }
        }
    }
}

static void merge_shipments(struct sku_merge *merge, struct fact_list facts)
{
    wide ordered = 0;
    for (uint32_t i = 0; i < merge->line_count; i++) {
        ordered += merge->order->lines[merge->lines[i]].units[STATED_QUANTITY];
    }
    merge_drop_anonymous(merge, facts, ordered);
    merge_ship(merge, facts, false);
    merge_ship(merge, facts, true);
    /* Units that nobody has ordered, as far as Souk knows, have left all the same. */
    FACTS_EACH (fact, facts) {
        if (fact->quantity > 0) {
            const uint32_t index = merge_spare_line(merge, fact, true);
            int64_t *quantity = &merge->order->lines[index].units[STATED_QUANTITY];
            fact->quantity = units_min(fact->quantity, INT64_MAX - *quantity);
            *quantity += fact->quantity;
            merge_assign(merge, *fact, index);
        }
    }
}

/* A return goes where its shipment came from. It has that shipment's lot and serial numbers, if the line has no others. */
static void merge_pair(struct sku_merge *merge, struct order_fact *fact,
                       struct order_fact *shipment, int64_t units)
{
    const struct stated_line *line = &merge->order->lines[shipment->line];
    const bool whole = fact->quantity == line->units[STATED_SHIPPED];
    struct order_fact back =
        fact_take(fact, units, shipment->trace.serials, merge->arena);
    const struct order_fact sent =
        fact_take(shipment, back.quantity, back.trace.serials, merge->arena);
    bool one_lot = true;
    FACTS_EACH (other, line->facts) {
        one_lot = one_lot &&
                  (fact_returns(other) || slice_equal(other->trace.lot, sent.trace.lot));
    }
    back.location_id = back.location_id.size > 0 ? back.location_id : sent.location_id;
    if (!inventory_trace_given(&back.trace) && !reporter_is_local(back.reporter)) {
        back.trace.lot = one_lot ? sent.trace.lot : back.trace.lot;
        back.trace.serials = whole ? sent.trace.serials : back.trace.serials;
    }
    merge_assign(merge, back, sent.line);
}

static void merge_return(struct sku_merge *merge, struct fact_list facts)
{
    for (enum line_fit fit = 0; fit < LINE_FITS; fit++) {
        FACTS_EACH (fact, facts) {
            for (uint32_t i = 0; i < merge->unreturned.count && fact->quantity > 0; i++) {
                struct order_fact *shipment = &merge->unreturned.at[i];
                const bool same_lot = fact->trace.lot.size > 0 &&
                                      slice_equal(fact->trace.lot, shipment->trace.lot);
                const int64_t units =
                    fit == LINE_SERIALS
                        ? serials_in_common(fact->trace.serials, shipment->trace.serials)
                    : merge_fits(merge, fact, shipment->line, fit, same_lot)
                        ? shipment->quantity
                        : 0;
                if (units > 0) {
                    merge_pair(merge, fact, shipment, units);
                }
            }
        }
    }
}

static void merge_returns(struct sku_merge *merge, struct fact_list facts)
{
    struct fact_list implied = {0};
    merge_drop_anonymous(merge, facts,
                         merge->unreturned.count > 0
                             ? facts_units(merge->unreturned, merge->unreturned.at)
                             : 0);
    merge_return(merge, facts);
    /* Open units that come back must have shipped. That fact is replaced once it is reported. */
    FACTS_EACH (fact, facts) {
        facts_add(&implied,
                  (struct order_fact){.sku_id = fact->sku_id,
                                      .reference = fact->reference,
                                      .trace = fact->trace,
                                      .quantity = fact->quantity,
                                      .time_ms = fact->time_ms,
                                      .line = fact->line,
                                      .in_kit = fact->in_kit},
                  merge->arena);
    }
    merge_ship(merge, implied, false);
    merge_return(merge, facts);
    FACTS_EACH (fact, facts) {
        if (fact->quantity > 0) {
            fact->unsold = true;
            merge_assign(merge, *fact, merge_spare_line(merge, fact, false));
        }
    }
}

static void merge_begin_sku(struct sku_merge *merge, struct slice sku_id,
                            const uint64_t *hashes, uint32_t line_count)
{
    const uint64_t hash = hash64(sku_id, 0);
    merge->line_count = merge->unreturned.count = 0;
    for (uint32_t i = 0; i < line_count; i++) {
        const struct stated_line *line = &merge->order->lines[i];
        if (hashes[i] == hash && line->kit_role != KIT_ROLE_KIT &&
            slice_equal(line->sku_id, sku_id)) {
            merge->lines[merge->line_count++] = i;
        }
    }
}

void order_facts_merge(struct fact_list claims, struct order_statement *order,
                       struct arena *arena)
{
    const uint32_t line_count = order->line_count;
    struct sku_merge merge = {
        .order = order,
        .lines = arena_alloc(arena, (line_count + 2) * sizeof *merge.lines),
        .arena = arena};
    uint64_t *hashes = arena_alloc(arena, (line_count + 1) * sizeof *hashes);
    struct fact_list facts = {0};
    if (claims.count == 0) {
        return;
    }
    for (uint32_t i = 0; i < line_count; i++) {
        hashes[i] = hash64(order->lines[i].sku_id, 0);
    }
    for (uint32_t i = 0; i < claims.count; i++) {
        claims.at[i].version = i;
    }
    qsort(claims.at, claims.count, sizeof *claims.at, claim_compare);
    for (uint32_t first = 0, end = 0; first < claims.count; first = end) {
        struct order_fact *head = &claims.at[first];
        while (end < claims.count && facts_comparable(head, &claims.at[end]) &&
               head->mark == claims.at[end].mark &&
               fact_is_counted(head) == fact_is_counted(&claims.at[end])) {
            end++;
        }
        if (first == 0 || !slice_equal(head[-1].sku_id, head->sku_id)) {
            merge_begin_sku(&merge, head->sku_id, hashes, line_count);
        }
        merge_claims(&merge, (struct fact_list){.at = head, .count = end - first},
                     &facts);
        if (end == claims.count || !facts_comparable(head, &claims.at[end])) {
            (fact_returns(head) ? merge_returns : merge_shipments)(&merge, facts);
            facts = (struct fact_list){0};
        }
    }
}
