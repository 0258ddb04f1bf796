/* SPDX-License-Identifier: Apache-2.0 */
/* What codes do to the offered prices. shard/price/cart_codes.c does the same for totals. */
#include "server/service/price/price_run.h"

bool price_run_is_voucher(const struct price_run *run, uint32_t promotion)
{
    const struct price_code *code = price_run_code(run, promotion);
    const struct promotion *entry = &price_run_promotions(run)->all[promotion];
    return code != NULL && !run->spends_vouchers &&
           !promotion_set_has(&run->in_order, promotion) &&
           (code->id != 0 || entry->limits[PROMOTION_USES_BY_BUYER] == 1 ||
            entry->limits[PROMOTION_USES] == 1);
}

const struct code_effect *price_run_effect(const struct price_run *run,
                                           uint32_t promotion)
{
    for (uint32_t i = 0; i < run->cart.effect_count; i++) {
        if (run->cart.effects[i].id == promotion) {
            return &run->cart.effects[i];
        }
    }
    return NULL;
}

/* A quote without totals has no limit on its quantities. */
static wide_money units_add(wide_money sum, wide_money nanos, int64_t units)
{
    const wide_money most = (wide_money)INT64_MAX * MONEY_NANOS;
    return __builtin_mul_overflow(nanos, units, &nanos) || nanos > most - sum
               ? most
               : sum + nanos;
}

/* `others` are the promotions without this one. Sets `instead` to the offer that each line would then get. */
static struct code_effect code_weigh(struct price_run *run, uint32_t promotion,
                                     const struct promotion_set *others,
                                     struct offer *instead)
{
    const struct promotions *promotions = price_run_promotions(run);
    struct code_effect effect = {.id = promotion};
    wide_money saving = 0, spent = 0;
    for (uint32_t i = 0; i < run->line_count; i++) {
        const struct price_line *line = &run->lines[i];
        instead[i] = line->offer;
        if (line->offer.promotion != &promotions->all[promotion]) {
            continue;
        }
        if (effect.displaced == NULL) {
            effect.displaced = arena_alloc(run->scatter.arena,
                                           run->line_count * sizeof *effect.displaced);
        }
        instead[i] = promotions_best(promotions, others, run->visit, &line->item);
        const struct inventory_money other = offer_price(&instead[i], line->item.sku);
        if (instead[i].promotion != NULL) {
            effect.displaced[effect.displaced_count++] =
                (uint32_t)(instead[i].promotion - promotions->all);
        }
        saving = units_add(saving, money_nanos(&other) - line->offer.discounted.price,
                           line->quantity);
        spent = units_add(
            spent, money_nanos(&line->item.sku->price) - line->offer.discounted.price,
            line->quantity);
        effect.saving = money_of(other.currency, saving);
    }
    effect.held_back =
        price_run_is_voucher(run, promotion) &&
        !voucher_is_worthwhile(&promotions->all[promotion].terms, saving, spent);
    return effect;
}

void price_run_weigh_codes(struct price_run *run)
{
    struct offer *instead =
        arena_alloc(run->scatter.arena, run->line_count * sizeof *instead);
    /* Vouchers go first, and are compared with what the shopper gets without spending any. */
    struct promotion_set others = run->open;
    promotion_set_subtract(&others, &price_run_promotions(run)->of_cart);
    for (uint32_t k = 0; k < run->code_count; k++) {
        if (price_run_is_voucher(run, run->codes[k].promotion)) {
            promotion_set_put(&others, run->codes[k].promotion, false);
        }
    }
    run->cart.effects =
        arena_alloc(run->scatter.arena, run->code_count * sizeof *run->cart.effects);
    run->cart.effect_count = 0;
    for (uint32_t turn = 0; turn < 2 * run->code_count; turn++) {
        const uint32_t promotion = run->codes[turn % run->code_count].promotion;
        if (price_run_is_voucher(run, promotion) != (turn < run->code_count)) {
            continue;
        }
        struct promotion_set open = others;
        promotion_set_put(&open, promotion, false);
        const struct code_effect effect = code_weigh(run, promotion, &open, instead);
        const bool saves = money_nanos(&effect.saving) > 0;
        for (uint32_t i = 0; (effect.held_back || !saves) && i < run->line_count; i++) {
            run->lines[i].offer = instead[i];
        }
        if (saves) {
            run->cart.effects[run->cart.effect_count++] = effect;
        } else {
            others = open;
        }
    }
}
