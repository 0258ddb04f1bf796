/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/promotions.h"

#include "shard/inventory/price_book.h"
#include "shard/merchandising/condition_index.h"

enum {
    SPARE_PERCENTAGES = 5,
};

uint32_t promotions_find(const struct promotions *promotions, struct slice name)
{
    for (uint32_t i = 0; promotions != NULL && i < promotions->count; i++) {
        if (slice_equal(slice_from_string(promotions->all[i].name), name)) {
            return i;
        }
    }
    return PROMOTIONS_MAX;
}

struct promotion_set promotions_open(const struct promotions *promotions,
                                     const struct visit *visit, bool is_customer)
{
    struct promotion_set open = {0};
    for (uint32_t i = 0; i < promotions->count; i++) {
        promotion_set_put(&open, i,
                          targeting_matches(&promotions->all[i].targeting, visit));
    }
    if (!is_customer) {
        promotion_set_subtract(&open, &promotions->per_customer);
    }
    return open;
}

struct promotion_set promotions_for_sku(const struct promotions *promotions,
                                        const struct promotion_set *open,
                                        const struct inventory_sku *sku)
{
    _Static_assert((int)PROMOTION_SET_WORDS == CONDITION_INDEX_WORDS,
                   "the index fills a set");
    struct promotion_set possible = {0};
    if (promotions != NULL) {
        condition_index_find(promotions->index, sku, possible.words);
    }
    for (unsigned i = 0; i < PROMOTION_SET_WORDS; i++) {
        possible.words[i] &= open->words[i];
    }
    return possible;
}

struct unit_price promotions_unit(const struct inventory_sku *sku, int64_t now_ms)
{
    struct unit_price unit =
        unit_price_of(&sku->price, &sku->cost, price_of_competitors(sku, now_ms));
    unit.measured = sku->unit_exponent > 0;
    return unit;
}

struct unit_price promotions_visit(struct visit *visit, const struct priced_item *item)
{
    const struct inventory_sku *sku = item->sku;
    int64_t cover = price_sampled_cover(sku), left_ms = item->expire_ms - visit->now_ms;
    left_ms = left_ms > 0 ? left_ms : 0;
    visit_set_item(visit, sku, item->available);
    visit->facts[FACT_PRICE_AGE] =
        filter_fact_number(filter_age_days(sku, visit->now_ms), 0);
    visit->facts[FACT_PRICE_COVER] =
        cover >= 0 ? filter_fact_number(cover, 0) : (struct filter_fact){0};
    visit->facts[FACT_PRICE_EXPIRY] =
        item->expire_ms != 0 ? filter_fact_number(left_ms / PRICE_DAY_MS,
                                                  (int32_t)(left_ms % PRICE_DAY_MS *
                                                            MONEY_NANOS / PRICE_DAY_MS))
                             : (struct filter_fact){0};
    struct unit_price unit = promotions_unit(sku, visit->now_ms);
    unit.on_sale = item->on_sale || sku->on_sale;
    return unit;
}

static uint16_t discount_mark(const struct promotion *promotion,
                              const struct visit *visit, const struct inventory_sku *sku)
{
    uint32_t points = promotion->terms.discount.basis_points;
    for (uint32_t i = 0; i < promotion->step_count; i++) {
        const struct markdown_step *step = &promotion->steps[i];
        if (step->basis_points > points && condition_match(step->items, visit, sku)) {
            points = step->basis_points;
        }
    }
    return (uint16_t)(promotion->step_count == 0 || points > 0
                          ? CART_MARK_DISCOUNTED | points
                          : 0);
}

uint16_t promotion_mark(const struct promotion *promotion, const struct visit *visit,
                        const struct inventory_sku *sku, const struct unit_price *unit)
{
    const struct discount *discount = &promotion->terms.discount;
    bool matches = !(promotion->excludes_sale && unit->on_sale) &&
                   condition_match(promotion->items, visit, sku);
    bool qualifies = promotion->qualifies_others
                         ? condition_match(promotion->qualifying, visit, sku)
                         : matches;
    uint16_t mark = matches && discount_fits(discount, unit)
                        ? discount_mark(promotion, visit, sku)
                        : 0;
    return qualifies ? mark | CART_MARK_QUALIFIES : mark;
}

bool promotions_tell_apart(const struct promotions *promotions,
                           const struct promotion_set *which, struct visit *visit,
                           struct priced_item item, int64_t expire_ms)
{
    struct priced_item other = item;
    other.expire_ms = expire_ms;
    for (uint32_t i = 0; (i = promotion_set_next(which, i)) < PROMOTIONS_MAX; i++) {
        const struct unit_price unit = promotions_visit(visit, &item);
        uint16_t mark = promotion_mark(&promotions->all[i], visit, item.sku, &unit);
        (void)promotions_visit(visit, &other);
        if (mark != promotion_mark(&promotions->all[i], visit, item.sku, &unit)) {
            return true;
        }
    }
    return false;
}

void promotions_note_sale(const struct promotions *promotions,
                          const struct promotion_set *open, struct visit *visit,
                          struct priced_item *item)
{
    item->on_sale = false;
    if (!promotion_set_meets(open, &promotions->excluding_sales)) {
        return;
    }
    const struct unit_price unit = promotions_visit(visit, item);
    const struct promotion_set possible = promotions_for_sku(promotions, open, item->sku);
    for (uint32_t i = 0;
         !item->on_sale && (i = promotion_set_next(&possible, i)) < PROMOTIONS_MAX; i++) {
        const struct promotion *sale = &promotions->all[i];
        item->on_sale =
            promotion_set_has(&promotions->sales, i) &&
            offer_consider(&(struct offer){0}, sale,
                           promotion_mark(sale, visit, item->sku, &unit), &unit);
    }
}

void promotions_drop_beaten(const struct promotions *promotions,
                            const struct visit *visit, const struct inventory_sku *sku,
                            const struct unit_price *unit, int64_t quantity,
                            struct promotion_set *possible)
{
    wide_money steps = money_divide(unit->list, unit->step);
    if (quantity > 0) {
        wide_money total =
            money_divide(unit->list * quantity, currency_minor_unit(unit->currency));
        steps = total < steps ? total : steps;
    }
    /* So many basis points make a difference of at least one step. */
    const uint32_t gap = steps > 0
                             ? (uint32_t)money_divide(DISCOUNT_WHOLE + steps - 1, steps)
                             : DISCOUNT_WHOLE;
    /* A cart may do better with a smaller percentage, which keeps it above a threshold. */
    uint32_t best = 0, spare = promotion_set_meets(possible, &promotions->of_cart)
                                   ? SPARE_PERCENTAGES
                                   : 0;
    for (uint32_t i = 0; i < promotions->ranked_count; i++) {
        const struct ranked_promotion *each = &promotions->ranked[i];
        if (each->basis_points + gap <= best) {
            promotion_set_put(possible, each->position, false);
        } else if (best == 0 && each->sure &&
                   promotion_set_has(possible, each->position) &&
                   (promotion_mark(&promotions->all[each->position], visit, sku, unit) &
                    CART_MARK_DISCOUNTED)) {
            best = spare == 0 ? each->basis_points : 0;
            spare -= spare > 0;
        }
    }
}

bool offer_consider(struct offer *best, const struct promotion *promotion, uint16_t mark,
                    const struct unit_price *unit)
{
    struct discounted discounted;
    if (!(mark & CART_MARK_DISCOUNTED) ||
        !discount_apply(&promotion->terms.discount, mark & CART_MARK_POINTS, unit,
                        &discounted)) {
        return false;
    }
    if (best->promotion == NULL || discounted.price < best->discounted.price ||
        (discounted.price == best->discounted.price &&
         best->promotion->targeting.personal && !promotion->targeting.personal)) {
        *best = (struct offer){promotion, discounted, mark, promotion->targeting.personal,
                               false};
    }
    return true;
}

struct offer promotions_best(const struct promotions *promotions,
                             const struct promotion_set *open, struct visit *visit,
                             const struct priced_item *item)
{
    struct priced_item noted = *item;
    struct offer best = {0};
    if (promotions != NULL && !item->on_sale) {
        promotions_note_sale(promotions, open, visit, &noted);
    }
    const struct unit_price unit = promotions_visit(visit, &noted);
    if (promotions == NULL) {
        return best;
    }
    struct promotion_set possible = promotions_for_sku(promotions, open, item->sku);
    promotions_drop_beaten(promotions, visit, item->sku, &unit, 0, &possible);
    for (uint32_t i = 0; (i = promotion_set_next(&possible, i)) < PROMOTIONS_MAX; i++) {
        const struct promotion *promotion = &promotions->all[i];
        if (!promotion->terms.of_cart) {
            (void)offer_consider(&best, promotion,
                                 promotion_mark(promotion, visit, item->sku, &unit),
                                 &unit);
        }
    }
    offer_consider_cart(&best, promotions, &possible, visit, &noted);
    return best;
}

struct inventory_money offer_price(const struct offer *offer,
                                   const struct inventory_sku *sku)
{
    return offer->promotion != NULL
               ? money_of(sku->price.currency, offer->discounted.price)
               : sku->price;
}
