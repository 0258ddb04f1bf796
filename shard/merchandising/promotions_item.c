/* SPDX-License-Identifier: Apache-2.0 */
/* The price that pages and the price history have for an item under cart promotions. */
#include "shard/merchandising/promotions.h"

enum {
    ITEM_ARENA_BYTES = 16 << 10,
};

/* A line of several units stands for one whose price is finer than the minor unit, so it gets only proportional discounts. */
static bool terms_reach_one_unit(const struct cart_terms *terms,
                                 const struct cart_line *line)
{
    return terms->get == 0 && terms->min_quantity <= 1 &&
           terms->min_subtotal <= line->unit.list &&
           (line->quantity == 1 || (terms->order_amount | terms->max_discount) == 0);
}

static void offer_take_piece(struct offer *best, const struct promotions *promotions,
                             const struct cart_piece *piece,
                             const struct unit_price *unit)
{
    const wide_money price = (wide_money)piece->total * unit->step;
    if (price >= (best->promotion != NULL ? best->discounted.price : unit->list)) {
        return;
    }
    *best = (struct offer){.discounted.price = price, .of_cart = true};
    for (uint32_t i = 0; i < piece->share_count; i++) {
        best->promotion = &promotions->all[piece->shares[i].id];
        best->personal |= best->promotion->targeting.personal;
        best->discounted.floored |= piece->shares[i].floored;
    }
}

void offer_consider_cart(struct offer *best, const struct promotions *promotions,
                         const struct promotion_set *possible, struct visit *visit,
                         const struct priced_item *item)
{
    if (!promotion_set_meets(possible, &promotions->of_cart) ||
        !money_given(&item->sku->price)) {
        return;
    }
    struct cart_line line = {.unit = promotions_visit(visit, item)};
    struct cart_offer offers[PROMOTIONS_MAX];
    uint16_t marks[PROMOTIONS_MAX];
    uint32_t count = 0;
    line.quantity = currency_minor_unit(line.unit.currency) / line.unit.step;
    for (uint32_t i = 0; (i = promotion_set_next(possible, i)) < PROMOTIONS_MAX; i++) {
        const struct promotion *each = &promotions->all[i];
        if (each == best->promotion ||
            (each->terms.of_cart && terms_reach_one_unit(&each->terms, &line))) {
            marks[count] = promotion_mark(each, visit, item->sku, &line.unit);
            offers[count] = (struct cart_offer){.terms = &each->terms,
                                                .marks = &marks[count],
                                                .units_max = INT64_MAX,
                                                .id = i,
                                                .personal = each->targeting.personal};
            count += (marks[count] & CART_MARK_DISCOUNTED) != 0;
        }
    }
    if (count > (best->promotion != NULL) && cart_fits(&line, 1)) {
        _Alignas(max_align_t) uint8_t first[ITEM_ARENA_BYTES];
        struct arena arena;
        arena_init(&arena, first, sizeof first, 0);
        offer_take_piece(best, promotions,
                         cart_total_item(&line, offers, count, &arena).pieces,
                         &line.unit);
        arena_close(&arena);
    }
}
