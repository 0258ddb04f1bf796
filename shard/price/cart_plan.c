/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/price/cart_plan.h"

#include <stdlib.h>

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static bool piece_has(const struct cart *cart, const struct cart_offer *offer,
                      uint32_t piece, unsigned mark)
{
    return (offer->marks[cart->pieces[piece].line] & mark) != 0;
}

/* --- Amounts ------------------------------------------------------------------------------- */

static void part_measure_room(const struct cart *cart, const struct cart_offer *offer,
                              struct plan_part *part)
{
    const struct cart_piece *piece = &cart->pieces[part->piece];
    const struct unit_price *unit = &cart->lines[piece->line].unit;
    const struct discount *discount = &offer->terms->discount;
    bool stacks = offer->terms->stacking == CART_STACK;
    /* A qualifying unit without a cost may not go below its price. */
    part->floor = discount->floor_is_cost && unit->cost < 0
                      ? unit->list
                      : discount_floor(discount, unit);
    part->floor = stacks && piece->floor > part->floor ? piece->floor : part->floor;
    part->base = money_share(stacks ? piece->total : piece->subtotal, part->units,
                             piece->quantity);
    part->room =
        part->base - smaller(part->base, cart_least(cart, part->floor, part->units));
}

void cart_plan_measure_part(const struct cart *cart, const struct cart_offer *offer,
                            struct plan_part *part)
{
    const struct cart_piece *piece = &cart->pieces[part->piece];
    const struct discount *discount = &offer->terms->discount;
    part_measure_room(cart, offer, part);
    part->amount = 0;
    part->floored = false;
    if (part->counted == 0 || offer->terms->order_amount != 0) {
        return;
    }
    int64_t base = money_share(part->base, part->counted, part->units);
    wide_money nanos = (wide_money)base * cart->minor_unit;
    wide_money matched = cart->lines[piece->line].unit.competitor;
    if (discount->matches_competitor && matched * part->counted < nanos) {
        nanos = matched * part->counted;
    }
    int64_t left =
        (int64_t)discount_steps(discount, offer->marks[piece->line] & CART_MARK_POINTS,
                                nanos, part->counted, cart->minor_unit);
    int64_t least = cart_least(cart, part->floor, part->counted);
    part->floored = left < least;
    part->amount =
        smaller(base - smaller(base, part->floored ? least : left), part->room);
}

/* The discounts that the plan would replace. */
static int64_t plan_forgone(const struct cart *cart, const struct plan *plan)
{
    int64_t forgone = 0;
    if (plan->offer->terms->stacking == CART_EXCLUSIVE) {
        for (uint32_t i = 0; i < cart->piece_count; i++) {
            forgone += cart->pieces[i].subtotal - cart->pieces[i].total;
        }
        return forgone;
    }
    for (uint32_t i = 0; i < plan->part_count && !plan_stacks(plan); i++) {
        const struct plan_part *part = &plan->parts[i];
        const struct cart_piece *piece = &cart->pieces[part->piece];
        forgone += part->base - money_share(piece->total, part->units, piece->quantity);
    }
    return forgone;
}

void cart_plan_measure(const struct cart *cart, struct plan *plan)
{
    int64_t order_amount = plan->offer->terms->order_amount / cart->minor_unit, room = 0;
    plan->amount = 0;
    for (uint32_t i = 0; i < plan->part_count; i++) {
        cart_plan_measure_part(cart, plan->offer, &plan->parts[i]);
        plan->amount += plan->parts[i].amount;
        room += plan->parts[i].room;
    }
    for (uint32_t i = 0; i < plan->part_count && order_amount > room; i++) {
        plan->parts[i].floored = plan->parts[i].floor > 0;
    }
    plan->amount += smaller(order_amount, room);
    if (plan->offer->terms->max_discount > 0) {
        plan->amount =
            smaller(plan->amount, plan->offer->terms->max_discount / cart->minor_unit);
    }
    plan->saving = plan->amount - plan_forgone(cart, plan);
}

/* --- Choosing units ------------------------------------------------------------------------ */

static int part_order(const void *left, const void *right)
{
    const struct plan_part *a = left, *b = right;
    return a->rank != b->rank ? (a->rank < b->rank ? -1 : 1)
                              : (a->piece > b->piece) - (a->piece < b->piece);
}

/* Of a number of minor units that is spread over so many units; fine enough to order by. */
static wide_money per_unit(int64_t amount, int64_t units)
{
    return money_divide((wide_money)amount << 20, units);
}

/* One whole part for each piece with one of the marks that the promotion may take. */
static void plan_gather(const struct cart *cart, struct plan *plan, unsigned marks,
                        bool undiscounted)
{
    plan->part_count = 0;
    for (uint32_t i = 0; i < cart->piece_count; i++) {
        const struct cart_piece *piece = &cart->pieces[i];
        const bool clashes = (piece->roles | plan->offer->terms->role) ==
                             (CART_LIMITED_SALE | CART_SPARES_SALES);
        if (piece_has(cart, plan->offer, i, marks) &&
            (plan_stacks(plan) ? !clashes : !piece->taken) &&
            (!undiscounted || piece->share_count == 0)) {
            plan->parts[plan->part_count++] = (struct plan_part){
                .piece = i, .units = piece->quantity, .counted = piece->quantity};
        }
    }
}

static void plan_drop_empty(struct plan *plan)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < plan->part_count; i++) {
        if (plan->parts[i].units > 0) {
            plan->parts[kept++] = plan->parts[i];
        }
    }
    plan->part_count = kept;
}

/* Every unit that gets cheaper; under a limit, those that gain most. */
static void plan_units(const struct cart *cart, struct plan *plan, bool undiscounted)
{
    bool replaces = plan->offer->terms->stacking == CART_BEST;
    int64_t left = plan->offer->units_max, units = 0;
    plan_gather(cart, plan, CART_MARK_DISCOUNTED, undiscounted);
    for (uint32_t i = 0; i < plan->part_count; i++) {
        struct plan_part *part = &plan->parts[i];
        const struct cart_piece *piece = &cart->pieces[part->piece];
        cart_plan_measure_part(cart, plan->offer, part);
        int64_t gain = part->amount - (replaces ? piece->subtotal - piece->total : 0);
        part->rank = gain;
        part->units = gain > 0 ? part->units : 0;
        units += part->units;
    }
    plan_drop_empty(plan);
    if (units <= left) {
        return;
    }
    for (uint32_t i = 0; i < plan->part_count; i++) {
        plan->parts[i].rank =
            -per_unit((int64_t)plan->parts[i].rank, plan->parts[i].units);
    }
    qsort(plan->parts, plan->part_count, sizeof *plan->parts, part_order);
    for (uint32_t i = 0; i < plan->part_count; i++) {
        plan->parts[i].units = plan->parts[i].counted =
            smaller(plan->parts[i].units, left);
        left -= plan->parts[i].units;
    }
    plan_drop_empty(plan);
}

static wide_money units_to_buy(const struct cart_terms *terms, int64_t discounted)
{
    return (wide_money)((discounted + terms->get - 1) / terms->get) * terms->buy;
}

/* The most of `units` that can be discounted after `got` others, if `bought` units qualify them. With
 * `qualify`, so does the rest of `units`. */
static int64_t units_to_get(const struct cart_offer *offer, int64_t got, int64_t units,
                            int64_t bought, bool qualify)
{
    int64_t low = 0, high = smaller(units, offer->units_max - got);
    while (low < high) {
        int64_t middle = high - (high - low) / 2;
        if (units_to_buy(offer->terms, got + middle) <=
            bought + (qualify ? units - middle : 0)) {
            low = middle;
        } else {
            high = middle - 1;
        }
    }
    return low;
}

/* Goes through the parts from the dearest down, and returns the discounted units. A unit that could
 * qualify is discounted only once dearer ones have, so that each group's cheapest is. */
static int64_t plan_count_groups(const struct cart *cart, struct plan *plan)
{
    const struct cart_offer *offer = plan->offer;
    int64_t got = 0, qualifying = 0, bought = 0;
    for (uint32_t i = 0; i < plan->part_count; i++) {
        const struct plan_part *part = &plan->parts[i];
        if (piece_has(cart, offer, part->piece, CART_MARK_QUALIFIES)) {
            qualifying += part->units;
            bought += piece_has(cart, offer, part->piece, CART_MARK_DISCOUNTED)
                          ? 0
                          : part->units;
        }
    }
    for (uint32_t i = plan->part_count; i-- > 0;) {
        struct plan_part *part = &plan->parts[i];
        bool qualifies = piece_has(cart, offer, part->piece, CART_MARK_QUALIFIES);
        part->counted = 0;
        if (piece_has(cart, offer, part->piece, CART_MARK_DISCOUNTED)) {
            part->counted = units_to_get(offer, got, part->units,
                                         qualifies ? bought : qualifying, qualifies);
            got += part->counted;
            bought += qualifies ? part->units - part->counted : 0;
            qualifying -= qualifies ? part->counted : 0;
        }
    }
    return got;
}

/* The dearest of the units that are not discounted qualify those that are. */
static void plan_buy_get(const struct cart *cart, struct plan *plan, bool undiscounted)
{
    const struct cart_offer *offer = plan->offer;
    plan_gather(cart, plan, CART_MARK_DISCOUNTED | CART_MARK_QUALIFIES, undiscounted);
    for (uint32_t i = 0; i < plan->part_count; i++) {
        if (cart->lines[cart->pieces[plan->parts[i].piece].line].unit.measured) {
            plan->parts[i].units = 0;
        }
    }
    plan_drop_empty(plan);
    for (uint32_t i = 0; i < plan->part_count; i++) {
        struct plan_part *part = &plan->parts[i];
        const struct cart_piece *piece = &cart->pieces[part->piece];
        part->rank =
            per_unit(plan_stacks(plan) ? piece->total : piece->subtotal, part->units);
    }
    qsort(plan->parts, plan->part_count, sizeof *plan->parts, part_order);
    int64_t buy = (int64_t)units_to_buy(offer->terms, plan_count_groups(cart, plan));
    for (uint32_t i = plan->part_count; i-- > 0;) {
        struct plan_part *part = &plan->parts[i];
        int64_t bought = piece_has(cart, offer, part->piece, CART_MARK_QUALIFIES)
                             ? smaller(buy, part->units - part->counted)
                             : 0;
        buy -= bought;
        part->units = part->counted + bought;
    }
    plan_drop_empty(plan);
}

/* What the qualifying lines cost with the earlier discounts that the plan leaves them. */
static bool plan_reaches_subtotal(const struct cart *cart, const struct plan *plan)
{
    const struct cart_offer *offer = plan->offer;
    const enum cart_stacking stacking = offer->terms->stacking;
    int64_t amount = 0;
    for (uint32_t i = 0; i < cart->piece_count; i++) {
        if (piece_has(cart, offer, i, CART_MARK_QUALIFIES)) {
            amount += stacking == CART_EXCLUSIVE ? cart->pieces[i].subtotal
                                                 : cart->pieces[i].total;
        }
    }
    for (uint32_t i = 0; stacking == CART_BEST && i < plan->part_count; i++) {
        const struct plan_part *part = &plan->parts[i];
        const struct cart_piece *piece = &cart->pieces[part->piece];
        if (piece_has(cart, offer, part->piece, CART_MARK_QUALIFIES)) {
            amount +=
                part->base - money_share(piece->total, part->units, piece->quantity);
        }
    }
    return (wide_money)amount * cart->minor_unit >= offer->terms->min_subtotal;
}

static void plan_judge(const struct cart *cart, struct plan *plan)
{
    cart_plan_measure(cart, plan);
    if (plan->offer->terms->min_subtotal > 0 && !plan_reaches_subtotal(cart, plan)) {
        plan->saving = 0;
    }
}

static void plan_together(const struct cart *cart, struct plan *plan, bool undiscounted)
{
    if (plan->offer->terms->get > 0) {
        plan_buy_get(cart, plan, undiscounted);
    } else {
        plan_gather(cart, plan, CART_MARK_DISCOUNTED, undiscounted);
    }
    plan_judge(cart, plan);
}

static void plan_choose(const struct cart *cart, struct plan *plan, bool undiscounted)
{
    if (plan->offer->terms->get == 0 && plan->offer->terms->order_amount == 0) {
        plan_units(cart, plan, undiscounted);
        plan_judge(cart, plan);
    } else {
        plan_together(cart, plan, undiscounted);
    }
}

/* Whether it can apply at all, judged at list prices. */
static bool plan_qualifies(const struct cart *cart, const struct cart_offer *offer)
{
    const struct cart_terms *terms = offer->terms;
    int64_t amount = 0, units = 0;
    for (uint32_t i = 0; i < cart->piece_count; i++) {
        const struct cart_piece *piece = &cart->pieces[i];
        if (terms->stacking == CART_EXCLUSIVE && piece->taken) {
            return false;
        }
        if (piece_has(cart, offer, i, CART_MARK_QUALIFIES)) {
            amount += piece->subtotal;
        }
    }
    for (uint32_t i = 0; terms->min_quantity > 0 && i < cart->line_count; i++) {
        if (offer->marks[i] & CART_MARK_QUALIFIES) {
            const struct cart_line *line = &cart->lines[i];
            const bool counted =
                line->continues && offer->marks[i - 1] & CART_MARK_QUALIFIES;
            units += line->unit.measured ? !counted : line->quantity;
        }
    }
    return (wide_money)amount * cart->minor_unit >= terms->min_subtotal &&
           units >= terms->min_quantity;
}

void cart_plan_make(const struct cart *cart, struct plan *plan)
{
    const struct cart_terms *terms = plan->offer->terms;
    plan->part_count = 0;
    plan->amount = plan->saving = 0;
    if (!plan_qualifies(cart, plan->offer)) {
        return;
    }
    plan_choose(cart, plan, false);
    /* Unless each unit earns its own amount, it may save more if it leaves those alone that have a discount. */
    if ((terms->get | terms->order_amount | terms->max_discount) != 0 &&
        terms->stacking == CART_BEST && plan->saving < plan->amount) {
        int64_t saving = plan->saving;
        plan_choose(cart, plan, true);
        if (plan->saving < saving) {
            plan_choose(cart, plan, false);
        }
    }
}

bool cart_reaches(const struct cart *cart, const struct cart_offer *offer)
{
    const size_t count = cart->piece_count;
    struct cart untaken = *cart;
    struct plan plan = {.offer = offer,
                        .parts = arena_alloc(cart->arena, count * sizeof *plan.parts)};
    untaken.pieces = arena_copy(cart->arena, cart->pieces, count * sizeof *cart->pieces);
    for (size_t i = 0; i < count; i++) {
        untaken.pieces[i].taken = false;
    }
    if (!plan_qualifies(&untaken, offer)) {
        return false;
    }
    plan_together(&untaken, &plan, false);
    return plan.part_count > 0 && plan_reaches_subtotal(&untaken, &plan);
}
