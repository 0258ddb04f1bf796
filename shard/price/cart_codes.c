/* SPDX-License-Identifier: Apache-2.0 */
/* The codes join a cart one by one, vouchers last, and each stays if the order then costs less. */
#include "shard/price/cart_plan.h"

static void amounts_add(int64_t by_id[static CART_OFFERS_MAX], const struct cart *cart,
                        int sign)
{
    for (uint32_t i = 0; i < cart->piece_count; i++) {
        for (uint32_t k = 0; k < cart->pieces[i].share_count; k++) {
            by_id[cart->pieces[i].shares[k].id] +=
                sign * cart->pieces[i].shares[k].amount;
        }
    }
}

/* A voucher that displaces another one leaves that unspent. */
static struct code_effect code_effect_of(const struct cart_offer *code,
                                         const struct cart *without,
                                         const struct cart *with,
                                         const struct cart_offer *offers,
                                         uint32_t offer_count)
{
    const int64_t saving = cart_cost(without) - cart_cost(with);
    int64_t gained[CART_OFFERS_MAX] = {0}, spent = 0;
    struct code_effect effect = {
        .id = code->id,
        .saving =
            money_of(with->lines[0].unit.currency, (wide_money)saving * with->minor_unit),
        .displaced = arena_alloc(with->arena, offer_count * sizeof *effect.displaced)};
    amounts_add(gained, with, 1);
    amounts_add(gained, without, -1);
    for (uint32_t i = 0; i < offer_count; i++) {
        spent += offers[i].voucher ? gained[offers[i].id] : 0;
        if (gained[offers[i].id] < 0) {
            effect.displaced[effect.displaced_count++] = offers[i].id;
        }
    }
    if (spent > saving && code->terms->order_amount != 0) {
        /* What a small order leaves of the amount is lost as well. */
        spent += code->terms->order_amount / with->minor_unit - gained[code->id];
    }
    effect.held_back =
        code->voucher && !voucher_is_worthwhile(code->terms, saving, spent);
    return effect;
}

static uint32_t offers_joined(const struct cart_offer *offers, uint32_t offer_count,
                              const bool *joined, struct cart_offer *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < offer_count; i++) {
        out[count] = offers[i];
        count += !offers[i].coded || joined[i];
    }
    return count;
}

struct cart cart_total(const struct cart_line *lines, uint32_t line_count,
                       const struct cart_offer *offers, uint32_t offer_count,
                       struct arena *arena)
{
    struct cart_offer *chosen = arena_alloc(arena, (offer_count + 1) * sizeof *chosen);
    bool joined[CART_OFFERS_MAX] = {0};
    uint32_t count = offers_joined(offers, offer_count, joined, chosen), effect_count = 0;
    struct code_effect *effects =
        arena_alloc(arena, (offer_count - count + 1) * sizeof *effects);
    struct cart best = cart_compare(lines, line_count, chosen, count, arena);
    for (uint32_t turn = 0; turn < 2 * offer_count; turn++) {
        const bool vouchers = turn >= offer_count;
        const uint32_t code = vouchers ? turn - offer_count : turn;
        if (!offers[code].coded || offers[code].voucher != vouchers) {
            continue;
        }
        joined[code] = true;
        count = offers_joined(offers, offer_count, joined, chosen);
        const struct cart tried = cart_compare(lines, line_count, chosen, count, arena);
        joined[code] = cart_cost(&tried) < cart_cost(&best);
        if (joined[code]) {
            effects[effect_count] =
                code_effect_of(&offers[code], &best, &tried, chosen, count);
            joined[code] = !effects[effect_count++].held_back;
        }
        best = joined[code] ? tried : best;
    }
    best.effects = effects;
    best.effect_count = effect_count;
    return best;
}
