/* SPDX-License-Identifier: Apache-2.0 */
/* A quote shows a gift as free. In the order, its discount is spread over it and the lines that earned it. */
#include "shard/inventory/inventory_private.h"

/* The discount of one promotion with a threshold. */
struct spread {
    struct slice promotion;
    bool
        grouped; /* a "buy and get", which the quote has spread over its own lines already */
    bool earned_by_others;
    int64_t amount;
    int64_t *undone; /* by line, as is the next */
    bool *bears;
    struct spread *next;
};

static struct spread *spreads_of(struct slice prices, struct arena *arena)
{
    struct spread *first = NULL;
    struct price_reader reader;
    struct price_item use;
    for (prices_open(&reader, prices); prices_next_of(&reader, PRICE_USE, &use);) {
        struct spread **at = &first;
        if (!use.whole_cart) {
            continue;
        }
        while (*at != NULL && !slice_equal((*at)->promotion, use.promotion)) {
            at = &(*at)->next;
        }
        *at = *at != NULL ? *at : arena_zalloc(arena, sizeof **at);
        (*at)->promotion = use.promotion;
        (*at)->grouped |= use.counted < use.quantity;
    }
    return first;
}

static bool spread_earned_by(const struct spread *spread, const struct price_terms *terms)
{
    const uint64_t tag = price_earns_tag(spread->promotion);
    bool earned = terms->earns.size == 0 && terms->cart_units > 0;
    for (size_t at = 0; at + sizeof tag <= terms->earns.size; at += sizeof tag) {
        earned = earned || load_be64(terms->earns.data + at) == tag;
    }
    return earned;
}

/* What the promotion has taken off the sold units of the line that was just read. */
static int64_t spread_line_discount(const struct spread *spread,
                                    struct price_reader *reader, struct price_units all)
{
    struct price_piece piece;
    int64_t discount = 0;
    while (prices_next_piece(reader, &piece)) {
        const int64_t units = price_item_units(&piece.item, all).sold;
        for (uint32_t i = 0; i < piece.use_count; i++) {
            if (slice_equal(piece.uses[i].promotion, spread->promotion)) {
                discount += price_piece_value(&piece, i, units) -
                            price_piece_value(&piece, i + 1, units);
            }
        }
    }
    return discount;
}

/* Finds the discounted lines, and those that qualified. */
static void spread_gather(struct spread *spread, const struct inventory_hold *quoted,
                          const struct value_piece *values, struct arena *arena)
{
    struct price_reader reader;
    struct price_item line;
    spread->undone =
        arena_zalloc(arena, (quoted->line_count + 1) * sizeof *spread->undone);
    spread->bears = arena_zalloc(arena, quoted->line_count + 1);
    for (prices_open(&reader, quoted->prices);
         prices_next_of(&reader, PRICE_LINE, &line);) {
        const struct price_units all = price_units_of(quoted, line.sku_id);
        const bool earns = spread_earned_by(spread, &line.terms);
        const int64_t discount =
            spread->grouped && earns ? 0 : spread_line_discount(spread, &reader, all);
        struct money_split own = {discount, price_item_units(&line, all).sold};
        spread->earned_by_others |= earns && discount == 0;
        for (uint32_t i = 0; (earns || discount > 0) && i < quoted->line_count; i++) {
            if (!spread->bears[i] && slice_equal(quoted->lines[i].sku_id, line.sku_id)) {
                spread->bears[i] = true;
                spread->undone[i] = money_split_take(&own, values[i].units < own.weight
                                                               ? values[i].units
                                                               : level_clip(own.weight));
                spread->amount += spread->undone[i];
            }
        }
    }
    spread->amount = spread->earned_by_others ? spread->amount : 0;
}

/* False: other promotions have left its lines too little. */
static bool spread_apply(const struct spread *spread, struct value_piece *values,
                         uint32_t count)
{
    struct money_split split = {.amount = spread->amount};
    for (uint32_t i = 0; i < count; i++) {
        split.weight += spread->bears[i] ? values[i].value : 0;
    }
    if (split.amount > split.weight) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        values[i].value -=
            money_split_take(&split, spread->bears[i] ? values[i].value : 0);
    }
    return true;
}

void order_spread_discounts(struct order_details *details,
                            const struct inventory_hold *hold, uint32_t first,
                            struct slice prices, struct arena *arena)
{
    struct spread *spreads =
        prices_need_level_3(prices) ? spreads_of(prices, arena) : NULL;
    if (spreads == NULL) {
        return;
    }
    struct line_details *lines = details->lines + first;
    const uint32_t count = hold->line_count - first;
    struct value_piece *values = arena_alloc(arena, (count + 1) * sizeof *values);
    bool *bears = arena_zalloc(arena, count + 1), fits = true;
    struct inventory_hold quoted = *hold;
    quoted.lines += first;
    quoted.line_count = count;
    quoted.prices = prices;
    for (uint32_t i = 0; i < count; i++) {
        values[i] = line_pieces_sum(&lines[i]);
    }
    /* All are undone first, so that a gift weighs the same in each. */
    for (struct spread *spread = spreads; spread != NULL; spread = spread->next) {
        spread_gather(spread, &quoted, values, arena);
        for (uint32_t i = 0; spread->amount > 0 && i < count; i++) {
            values[i].value += spread->undone[i];
            bears[i] |= spread->bears[i];
        }
    }
    for (const struct spread *spread = spreads; fits && spread != NULL;
         spread = spread->next) {
        fits = spread_apply(spread, values, count);
    }
    for (uint32_t i = 0; fits && i < count; i++) {
        if (bears[i] && lines[i].piece_count > 0) {
            lines[i].pieces[0] = values[i];
            lines[i].piece_count = 1;
        }
    }
}
