/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/price/cart.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/inventory/prices.h"
#include "shard/price/cart_plan.h"

enum {
    /* A plan ends within a piece at its limit, its last discounted unit and its last qualifying one. */
    CUTS_PER_PROMOTION_MAX = 3,
};

_Static_assert((int)CART_PROMOTIONS_MAX < PRICE_USES_PER_PIECE_MAX,
               "a hold stores them all");

/* A half rounds down. -1: it is too large. */
static int64_t line_subtotal(const struct cart_line *line, int32_t minor_unit)
{
    wide_money nanos;
    if (line->quantity > PRICE_QUANTITY_MAX ||
        __builtin_mul_overflow(line->unit.list, line->quantity, &nanos) ||
        nanos > (wide_money)PRICE_SUBTOTAL_MAX * minor_unit) {
        return -1;
    }
    return (int64_t)money_divide(nanos + (minor_unit - 1) / 2, minor_unit);
}

bool cart_fits(const struct cart_line *lines, uint32_t line_count)
{
    int32_t minor_unit = currency_minor_unit(lines[0].unit.currency);
    int64_t sum = 0;
    for (uint32_t i = 0; i < line_count; i++) {
        int64_t subtotal = line_subtotal(&lines[i], minor_unit);
        sum += subtotal;
        if (subtotal < 0 || sum > PRICE_SUBTOTAL_MAX) {
            return false;
        }
    }
    return true;
}

/* --- Pieces -------------------------------------------------------------------------------- */

static void piece_clear(struct cart_piece *piece)
{
    piece->total = piece->subtotal;
    piece->share_count = 0;
    piece->floor = 0;
    piece->roles = 0;
}

static void piece_discount(const struct cart *cart, struct cart_piece *piece,
                           struct cart_share share, wide_money floor)
{
    struct cart_share *shares =
        arena_alloc(cart->arena, (piece->share_count + 1) * sizeof *shares);
    for (uint32_t i = 0; i < piece->share_count; i++) {
        shares[i] = piece->shares[i];
    }
    shares[piece->share_count++] = share;
    piece->shares = shares;
    piece->total -= share.amount;
    /* It may have been below this promotion's floor already. */
    wide_money price =
        money_divide((wide_money)piece->total * cart->minor_unit, piece->quantity);
    piece->floor = floor < price ? floor : price;
}

/* Rounding may have left a piece one minor unit below its floor. */
static void piece_lift(const struct cart *cart, struct cart_piece *piece)
{
    for (uint32_t i = piece->share_count;
         i-- > 0 && piece->total < cart_least(cart, piece->floor, piece->quantity);) {
        piece->total += piece->shares[i].amount > 0;
        piece->shares[i].amount -= piece->shares[i].amount > 0;
    }
}

/* Leaves the piece with so many units, and makes another of the rest. Each amount is divided by rounding
 * what is left after it, so that none becomes negative. */
static void piece_cut(struct cart *cart, uint32_t index, int64_t units)
{
    struct cart_piece *piece = &cart->pieces[index];
    struct cart_piece *rest = &cart->pieces[cart->piece_count++];
    const int64_t quantity = piece->quantity;
    int64_t left = piece->subtotal;
    *rest = *piece;
    rest->shares =
        arena_alloc(cart->arena, (piece->share_count + 1) * sizeof *rest->shares);
    piece->quantity = units;
    piece->total = piece->subtotal = money_share(left, units, quantity);
    for (uint32_t i = 0; i < piece->share_count; i++) {
        struct cart_share *share = &piece->shares[i];
        rest->shares[i] = *share;
        left -= share->amount;
        share->amount = piece->total - money_share(left, units, quantity);
        share->counted = money_share(share->counted, units, quantity);
        piece->total -= share->amount;
        rest->shares[i].amount -= share->amount;
        rest->shares[i].counted -= share->counted;
    }
    rest->quantity -= units;
    rest->subtotal -= piece->subtotal;
    rest->total -= piece->total;
    piece_lift(cart, piece);
    piece_lift(cart, rest);
}

static int piece_order(const void *left, const void *right)
{
    const struct cart_piece *a = left, *b = right;
    wide_money x = (wide_money)a->total * b->quantity;
    wide_money y = (wide_money)b->total * a->quantity;
    if (a->line != b->line) {
        return a->line < b->line ? -1 : 1;
    }
    if (x != y) {
        return x < y ? -1 : 1;
    }
    return a->quantity != b->quantity
               ? (a->quantity < b->quantity ? -1 : 1)
               : (a->share_count < b->share_count) - (a->share_count > b->share_count);
}

/* --- Promotions on the unit price ---------------------------------------------------------- */

static void line_discount(struct cart *cart, uint32_t line,
                          const struct cart_offer *offers, uint32_t offer_count)
{
    const int64_t units = cart->pieces[line].quantity;
    const struct cart_offer *chosen = NULL;
    struct plan_part best = {0}, part = {.piece = line, .units = units, .counted = units};
    for (uint32_t i = 0; i < offer_count; i++) {
        const struct cart_offer *offer = &offers[i];
        if (offer->terms->of_cart || !(offer->marks[line] & CART_MARK_DISCOUNTED)) {
            continue;
        }
        cart_plan_measure_part(cart, offer, &part);
        if (part.amount > best.amount || (part.amount == best.amount && chosen != NULL &&
                                          chosen->personal && !offer->personal)) {
            chosen = offer;
            best = part;
        }
    }
    if (chosen != NULL) {
        cart->pieces[line].roles = chosen->terms->role;
        piece_discount(cart, &cart->pieces[line],
                       (struct cart_share){chosen->id, best.floored, best.amount, units},
                       best.floor);
    }
}

/* --- Cart promotions ----------------------------------------------------------------------- */

/* An amount that several parts have earned together is allocated by what each has above its floor, and any other
 * by what each has earned. Rounding the running sum makes the shares add up, and keeps each within its room. */
static void plan_allocate(struct plan *plan)
{
    const bool together =
        (plan->offer->terms->get | plan->offer->terms->order_amount) != 0;
    int64_t weight = 0, weight_so_far = 0, given = 0;
    for (uint32_t i = 0; i < plan->part_count; i++) {
        weight += together ? plan->parts[i].room : plan->parts[i].amount;
    }
    for (uint32_t i = 0; i < plan->part_count && weight > 0; i++) {
        weight_so_far += together ? plan->parts[i].room : plan->parts[i].amount;
        plan->parts[i].amount = money_share(plan->amount, weight_so_far, weight) - given;
        given += plan->parts[i].amount;
    }
}

static void plan_commit(struct cart *cart, struct plan *plan, uint32_t pieces_max)
{
    for (uint32_t i = 0; i < plan->part_count; i++) {
        const struct plan_part *part = &plan->parts[i];
        if (part->units < cart->pieces[part->piece].quantity) {
            ASSERT(cart->piece_count < pieces_max);
            piece_cut(cart, part->piece, part->units);
        }
    }
    cart_plan_measure(cart, plan);
    plan_allocate(plan);
    for (uint32_t i = 0;
         plan->offer->terms->stacking == CART_EXCLUSIVE && i < cart->piece_count; i++) {
        piece_clear(&cart->pieces[i]);
    }
    for (uint32_t i = 0; i < plan->part_count; i++) {
        const struct plan_part *part = &plan->parts[i];
        struct cart_piece *piece = &cart->pieces[part->piece];
        if (!plan_stacks(plan)) {
            piece_clear(piece);
        }
        piece->taken = true;
        piece->roles |= plan->offer->terms->role;
        piece_discount(cart, piece,
                       (struct cart_share){plan->offer->id, part->floored, part->amount,
                                           part->counted},
                       part->floor);
    }
}

struct candidate {
    const struct cart_offer *offer;
    int64_t saving; /* before any promotion of its priority */
};

static int candidate_order(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    const struct cart_terms *x = a->offer->terms, *y = b->offer->terms;
    if (x->priority != y->priority) {
        return x->priority > y->priority ? -1 : 1;
    }
    if ((x->stacking == CART_STACK) != (y->stacking == CART_STACK)) {
        return x->stacking == CART_STACK ? 1 : -1;
    }
    if (a->saving != b->saving) {
        return a->saving > b->saving ? -1 : 1;
    }
    if (x->stacking != CART_STACK && a->offer->personal != b->offer->personal) {
        return a->offer->personal ? 1 : -1;
    }
    return (a->offer > b->offer) - (a->offer < b->offer);
}

/* Orders the first candidates, which have one priority, and returns how many they are. */
static uint32_t candidates_rank(const struct cart *cart, struct candidate *candidates,
                                uint32_t count, struct plan *plan)
{
    uint32_t equal = 1;
    while (equal < count && candidates[equal].offer->terms->priority ==
                                candidates[0].offer->terms->priority) {
        equal++;
    }
    for (uint32_t i = 0; equal > 1 && i < equal; i++) {
        plan->offer = candidates[i].offer;
        if (!plan_stacks(plan)) {
            cart_plan_make(cart, plan);
            candidates[i].saving = plan->saving;
        }
    }
    qsort(candidates, equal, sizeof *candidates, candidate_order);
    return equal;
}

/* Makes the plan that of a later candidate of its group and stacking, if one saves more. */
static void plan_best_of_group(const struct cart *cart, const struct candidate *later,
                               uint32_t count, struct plan *plan)
{
    const struct cart_offer *best = plan->offer;
    int64_t saving = plan->saving;
    for (uint32_t i = 0; i < count; i++) {
        plan->offer = later[i].offer;
        if (plan->offer->terms->group == best->terms->group &&
            plan->offer->terms->stacking == best->terms->stacking) {
            cart_plan_make(cart, plan);
            best = plan->saving > saving ? plan->offer : best;
            saving = plan->saving > saving ? plan->saving : saving;
        }
    }
    plan->offer = best;
    cart_plan_make(cart, plan);
}

static void cart_promote(struct cart *cart, struct candidate *candidates, uint32_t count,
                         uint32_t pieces_max, bool *mattered)
{
    struct plan plan = {.parts =
                            arena_alloc(cart->arena, pieces_max * sizeof *plan.parts)};
    uint32_t applied = 0;
    bool group_used[CART_OFFERS_MAX + 1] = {0};
    qsort(candidates, count, sizeof *candidates, candidate_order);
    for (uint32_t i = 0, ranked = 0; i < count && applied < CART_PROMOTIONS_MAX; i++) {
        if (i == ranked) {
            ranked += candidates_rank(cart, candidates + i, count - i, &plan);
        }
        plan.offer = candidates[i].offer;
        const uint32_t group = plan.offer->terms->group;
        if (group_used[group]) {
            continue;
        }
        cart_plan_make(cart, &plan);
        if (plan.saving > 0 && group != 0) {
            group_used[group] = true;
            mattered[plan.offer->id] = true; /* its group applies at its turn */
            plan_best_of_group(cart, candidates + i + 1, ranked - i - 1, &plan);
        }
        if (plan.saving > 0) {
            plan_commit(cart, &plan, pieces_max);
            applied = plan.offer->terms->stacking == CART_EXCLUSIVE ? CART_PROMOTIONS_MAX
                                                                    : applied + 1;
        }
    }
}

static int piece_key_order(const void *left, const void *right)
{
    const struct cart_piece *a = left, *b = right;
    return a->key != b->key ? (a->key < b->key ? -1 : 1)
                            : (a->line > b->line) - (a->line < b->line);
}

struct cart cart_apply(const struct cart_line *lines, uint32_t line_count,
                       const struct cart_offer *offers, uint32_t offer_count,
                       bool *applied, struct arena *arena)
{
    const uint32_t pieces_max = line_count + CUTS_PER_PROMOTION_MAX * CART_PROMOTIONS_MAX;
    struct cart cart = {.lines = lines,
                        .line_count = line_count,
                        .minor_unit = currency_minor_unit(lines[0].unit.currency),
                        .pieces = arena_alloc(arena, pieces_max * sizeof *cart.pieces),
                        .piece_count = line_count,
                        .arena = arena};
    for (uint32_t i = 0; i < line_count; i++) {
        int64_t subtotal = line_subtotal(&lines[i], cart.minor_unit);
        cart.pieces[i] = (struct cart_piece){.line = i,
                                             .key = lines[i].key,
                                             .quantity = lines[i].quantity,
                                             .subtotal = subtotal,
                                             .total = subtotal};
        line_discount(&cart, i, offers, offer_count);
        if (cart.pieces[i].share_count > 0) {
            applied[cart.pieces[i].shares[0].id] = true;
        }
    }
    struct candidate *candidates =
        arena_alloc(arena, (offer_count + 1) * sizeof *candidates);
    uint32_t count = 0;
    for (uint32_t i = 0; i < offer_count; i++) {
        candidates[count] = (struct candidate){.offer = &offers[i]};
        count += offers[i].terms->of_cart;
    }
    qsort(cart.pieces, line_count, sizeof *cart.pieces, piece_key_order);
    cart_promote(&cart, candidates, count, pieces_max, applied);
    for (uint32_t i = 0; i < cart.piece_count; i++) {
        for (uint32_t k = 0; k < cart.pieces[i].share_count; k++) {
            applied[cart.pieces[i].shares[k].id] = true;
        }
    }
    qsort(cart.pieces, cart.piece_count, sizeof *cart.pieces, piece_order);
    return cart;
}
