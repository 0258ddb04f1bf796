/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cases in which a quote is priced again.
 *
 * A segment's list price may lose a promotion that the public gets, by missing its threshold or its condition. So such a
 * cart is also priced at the public list prices, and then with those of them that gave the lower offers.
 */
#include "server/service/price/quote.h"

static wide_money line_offered(const struct price_line *line)
{
    const struct inventory_money price = offer_price(&line->offer, line->item.sku);
    return money_nanos(&price);
}

/* Without totals each line is priced by itself, so the sum of the unit prices ranks the attempts. */
static wide_money run_cost(const struct price_run *run)
{
    wide_money cost = cart_cost(&run->cart);
    for (uint32_t i = 0; run->cart_lines == NULL && i < run->line_count; i++) {
        cost += line_offered(&run->lines[i]);
    }
    return cost;
}

/* False: no line has both a personal and a public price. */
static bool select_all_public(struct quote *quote)
{
    struct price_scope scope = quote->scope;
    bool any = false;
    scope.public_only = true;
    quote->at_public_price =
        arena_zalloc(quote->run.scatter.arena, quote->run.line_count * sizeof(bool));
    for (uint32_t i = 0; i < quote->run.line_count; i++) {
        if (quote->run.lines[i].item.sku->price_personal) {
            struct inventory_sku sku = *quote->stored[i];
            (void)price_scope_apply(&scope, quote->run.lines[i].quantity, &sku);
            quote->at_public_price[i] = money_given(&sku.price);
            any = any || quote->at_public_price[i];
        }
    }
    return any;
}

/* False: that would repeat one of the first two attempts. */
static bool select_lower_offers(struct quote *quote)
{
    bool kept = false, dropped = false;
    for (uint32_t i = 0; i < quote->run.line_count; i++) {
        const bool lower =
            line_offered(&quote->run.lines[i]) < line_offered(&quote->cheapest->lines[i]);
        kept = kept || (quote->at_public_price[i] && lower);
        dropped = dropped || (quote->at_public_price[i] && !lower);
        quote->at_public_price[i] &= lower;
    }
    return kept && dropped;
}

bool quote_try_public_prices(struct quote *quote)
{
    struct price_run *run = &quote->run;
    const struct promotions *promotions = price_run_promotions(run);
    const unsigned attempt = quote->attempts++;
    struct problem problem;
    if (attempt == 0 &&
        (promotions == NULL || !promotion_set_meets(&run->open, &promotions->by_price) ||
         !select_all_public(quote))) {
        return false;
    }
    const bool again = attempt == 0 || (attempt == 1 && select_lower_offers(quote));
    if (attempt == 0 || run_cost(run) < run_cost(quote->cheapest)) {
        quote->cheapest = arena_copy(run->scatter.arena, run, sizeof *run);
    }
    if (again) {
        run->lines = arena_copy(run->scatter.arena, run->lines,
                                run->line_count * sizeof *run->lines);
        price_run_reset(run);
        if (quote_price_lines(quote, &problem) == STATUS_OK) {
            return true;
        }
    }
    quote->cheapest->scatter = run->scatter;
    *run = *quote->cheapest;
    return false;
}

/* Marks the code as used up. False: the shopper has entered no other for its promotion. */
static bool code_give_way(struct quote *quote, struct price_code *code)
{
    const uint64_t used = code->id;
    bool was_entered = false;
    for (size_t i = 0; i < quote->request->n_codes; i++) {
        struct entered_code *entered = &quote->entered[i];
        if (entered->status != SOUK__V1__CODE_STATUS__CODE_STATUS_NOT_APPLICABLE ||
            !promotion_set_has(&entered->promotions, code->promotion)) {
            continue;
        }
        if (entered->id == used) {
            entered->status = SOUK__V1__CODE_STATUS__CODE_STATUS_USED_UP;
            was_entered = true;
        } else if (was_entered && code->id == used) {
            *code = (struct price_code){code->promotion, slice_from_string(entered->text),
                                        entered->id, entered->tied};
        }
    }
    return code->id != used;
}

bool quote_try_next_codes(struct quote *quote)
{
    struct price_run *run = &quote->run;
    bool again = false;
    for (uint32_t i = 0; i < run->code_count; i++) {
        if (run->codes[i].id != 0 &&
            promotion_set_has(&run->exhausted, run->codes[i].promotion)) {
            again = code_give_way(quote, &run->codes[i]) || again;
        }
    }
    if (again) {
        price_run_reset(run);
    }
    return again;
}
