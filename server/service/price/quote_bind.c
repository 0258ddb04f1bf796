/* SPDX-License-Identifier: Apache-2.0 */
/* What the prices of a quote depend on. A hold checks it in shard/inventory/price/price_terms.c. */
#include "server/service/price/quote.h"

enum {
    LIGHTER_DIVISOR = 10, /* a weighed line may turn out a tenth lighter */
};

static int64_t line_least(const struct price_line *line, int64_t units)
{
    return line->item.sku->unit_exponent > 0 ? units - units / LIGHTER_DIVISOR : units;
}

/* Appends the tags of the thresholds and groups that the cart has reached, and the line counts towards. Returns how many it has reached. */
static uint32_t line_earns(const struct price_run *run, const struct promotion_set *used,
                           uint32_t line, struct buffer *tags)
{
    uint32_t reached = 0;
    for (uint32_t i = 0;
         run->cart_lines != NULL && (i = promotion_set_next(used, i)) < PROMOTIONS_MAX;
         i++) {
        const struct promotion *promotion = &run->document->promotions->all[i];
        /* A free unit's discount is allocated to the others, so it cannot be left out either. */
        unsigned marks =
            CART_MARK_QUALIFIES | (promotion->terms.get > 0 ? CART_MARK_DISCOUNTED : 0);
        if (!cart_terms_need_whole_cart(&promotion->terms)) {
            continue;
        }
        reached++;
        unsigned marked = 0;
        for (uint32_t k = run->lines[line].cart_first; k < run->lines[line].cart_end;
             k++) {
            marked |= run->marks[i][k] & marks;
        }
        if (marked != 0) {
            encode_be64(tags, price_earns_tag(slice_from_string(promotion->name)));
        }
    }
    return reached;
}

/* Binds the units that a promotion of the quote would treat differently if they did not expire. */
static void line_bind_expiry(struct quote *quote, struct promotion_set used,
                             struct price_line *line)
{
    const struct promotions *promotions = price_run_promotions(&quote->run);
    struct buffer steps = {0};
    for (uint32_t i = 0; (i = promotion_set_next(&used, i)) < PROMOTIONS_MAX; i++) {
        promotion_set_put(
            &used, i,
            promotion_set_has(&promotions->by_expiry, i) &&
                (quote->totals || &promotions->all[i] == line->offer.promotion));
    }
    struct priced_item fresh = {.sku = line->item.sku, .available = line->item.available};
    struct slice expiries = line->expiries;
    for (struct expiry_step step; expiry_step_next(&expiries, &step);) {
        if (promotions_tell_apart(promotions, &used, &quote->visit, fresh,
                                  step.expire_ms)) {
            expiry_step_append(&steps, step);
        }
    }
    const bool in_steps = steps.size > 0;
    if (promotions_tell_apart(promotions, &used, &quote->visit, fresh,
                              line->item.expire_ms)) {
        line->terms.expire_by_ms = line->item.expire_ms;
        expiry_step_append(&steps,
                           (struct expiry_step){line->quantity, line->item.expire_ms});
    }
    if (in_steps) {
        line->terms.expire_by_ms = PRICE_EXPIRES_IN_STEPS;
        line->terms.expiries =
            arena_slice(quote->run.scatter.arena, buffer_slice(&steps));
    }
    buffer_close(&steps);
}

void quote_bind_lines(struct quote *quote)
{
    const struct price_run *run = &quote->run;
    const struct promotion_set used = price_run_used(run);
    for (uint32_t i = 0; i < run->line_count; i++) {
        struct price_line *line = &run->lines[i];
        struct buffer tags = {0};
        const uint32_t reached = line_earns(run, &used, i, &tags);
        line->terms = (struct price_terms){
            .tier_units = line->tier > 1 ? line_least(line, line->tier) : 0,
            .cart_units = tags.size > 0 ? line_least(line, line->quantity) : 0};
        if (line->item.expire_ms != 0 || line->expiries.size > 0) {
            line_bind_expiry(quote, used, line);
        }
        if (reached > 1 &&
            service_cluster_level(quote->edge.service) >= FEATURE_LEVEL_4) {
            line->terms.earns = arena_slice(quote->edge.arena, buffer_slice(&tags));
        }
        buffer_close(&tags);
    }
}
