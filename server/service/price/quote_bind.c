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
        if ((run->marks[i][line] & marks) != 0) {
            encode_be64(tags, price_earns_tag(slice_from_string(promotion->name)));
        }
    }
    return reached;
}

/* Whether a promotion of the quote would treat the line differently if its units did not expire. */
static bool line_needs_expiry(const struct price_run *run,
                              const struct promotion_set *used,
                              const struct price_line *line)
{
    struct priced_item fresh = line->item;
    fresh.expire_ms = 0;
    for (uint32_t i = 0; (i = promotion_set_next(used, i)) < PROMOTIONS_MAX; i++) {
        const struct promotion *promotion = &run->document->promotions->all[i];
        if (run->cart_lines == NULL && promotion != line->offer.promotion) {
            continue;
        }
        const struct unit_price unit = promotions_visit(run->visit, &line->item);
        uint16_t mark = promotion_mark(promotion, run->visit, fresh.sku, &unit);
        (void)promotions_visit(run->visit, &fresh);
        if (mark != promotion_mark(promotion, run->visit, fresh.sku, &unit)) {
            return true;
        }
    }
    return false;
}

void quote_bind_lines(struct quote *quote)
{
    const struct price_run *run = &quote->run;
    const struct promotion_set used = price_run_used(run);
    bool reads_expiry = run->document != NULL &&
                        (run->document->facts_used >> FACT_PRICE_EXPIRY & 1) != 0;
    for (uint32_t i = 0; i < run->line_count; i++) {
        struct price_line *line = &run->lines[i];
        bool expires = reads_expiry && line->item.expire_ms != 0 &&
                       line_needs_expiry(run, &used, line);
        struct buffer tags = {0};
        const uint32_t reached = line_earns(run, &used, i, &tags);
        line->terms = (struct price_terms){
            .tier_units = line->tier > 1 ? line_least(line, line->tier) : 0,
            .cart_units = tags.size > 0 ? line_least(line, line->quantity) : 0,
            .expire_by_ms = expires ? line->item.expire_ms : 0};
        if (reached > 1 &&
            service_cluster_level(quote->edge.service) >= FEATURE_LEVEL_4) {
            line->terms.earns = arena_slice(quote->edge.arena, buffer_slice(&tags));
        }
        buffer_close(&tags);
    }
}
