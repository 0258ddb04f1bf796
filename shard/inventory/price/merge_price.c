/* SPDX-License-Identifier: Apache-2.0 */
/* The emptied cart of a merge gives its promotion uses back. So its lines keep a discount only if that needs no
 * use: it has no limit, and the remaining cart does not have the same one for the whole order. */
#include "shard/inventory/inventory_private.h"

/* After an earlier merge, the records no longer say which discounts the cart has. */
static bool prices_merged(struct slice prices)
{
    struct price_reader reader;
    struct price_item line;
    prices_open(&reader, prices);
    return prices_next_of(&reader, PRICE_LINE, &line) && line.covered;
}

static bool discount_moves(const struct price_item *use, struct slice own)
{
    struct price_reader reader;
    struct price_item other;
    for (prices_open(&reader, own);
         use->per_order && prices_next_of(&reader, PRICE_USE, &other);) {
        if (slice_equal(other.promotion, use->promotion)) {
            return false;
        }
    }
    return price_item_unlimited(use) && !(use->per_order && prices_merged(own));
}

/* Whether both are for the same customer and in the same currency, as far as they say. */
static bool carts_agree(struct slice own, struct slice merged)
{
    struct price_reader ours, theirs;
    struct price_item a, b;
    prices_open(&ours, own);
    prices_open(&theirs, merged);
    return !(buyer_known(ours.buyer) && buyer_known(theirs.buyer) &&
             !buyer_equal(ours.buyer, theirs.buyer)) &&
           !(prices_next_of(&ours, PRICE_LINE, &a) &&
             prices_next_of(&theirs, PRICE_LINE, &b) && money_given(&a.list) &&
             money_given(&b.list) && !currency_equal(a.list.currency, b.list.currency)) &&
           2 * prices_count(own) + 2 * prices_count(merged) <= PRICE_RECORDS_MAX;
}

/* `rest` reads on after the line. */
static void merge_line(struct buffer *out, struct price_item line,
                       struct price_reader rest, struct slice own)
{
    struct price_item use = line;
    do {
        if (use.kind & PRICE_USE && slice_equal(use.promotion, line.promotion) &&
            !discount_moves(&use, own)) {
            line.offered = line.list;
            line.promotion.size = 0;
        }
    } while (prices_next(&rest, &use) && !(use.kind & PRICE_LINE));
    line.kind = PRICE_LINE;
    line.terms.cart_units = 0;
    line.terms.earns.size = 0;
    prices_append(out, &line);
}

struct slice merge_prices(struct slice own, struct slice merged, struct arena *arena)
{
    struct price_reader reader;
    struct price_piece piece;
    struct price_item line;
    struct buffer out = {0};
    if (merged.size == 0 || !carts_agree(own, merged)) {
        return slice_of(NULL, 0);
    }
    prices_open(&reader, merged);
    prices_begin_version_2(&out, reader.buyer);
    while (prices_next_of(&reader, PRICE_LINE, &line)) {
        merge_line(&out, line, reader, own);
        while (prices_next_piece(&reader, &piece)) {
            for (uint32_t i = 0; i < piece.use_count; i++) {
                piece.item.subtotal -=
                    discount_moves(&piece.uses[i], own) ? piece.uses[i].amount : 0;
            }
            prices_append(&out, &piece.item);
        }
    }
    const struct slice moved = prices_valid(buffer_slice(&out))
                                   ? arena_slice(arena, buffer_slice(&out))
                                   : slice_of(NULL, 0);
    buffer_close(&out);
    return moved;
}
