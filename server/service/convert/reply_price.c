/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/reply_price.h"

#include "server/service/convert/reply_fields.h"
#include "shard/inventory/price_book.h"

/* clang-format off */
REPLY_FIELDS(reply_price, price_item, ItemPrice, item_price,
    (TEXT, sku_id)
    (NUMBER, quantity)
    (MONEY, list_price, list)
    (MONEY, offered_price, offered)
    (TEXT, promotion)
    (NUMBER, personalized)
    (TEXT, price_list))
/* clang-format on */

/* --- Totals -------------------------------------------------------------------------------- */

/* In minor units, but for `units`. */
struct sums {
    int64_t subtotal;
    int64_t total;
    int64_t kept;
    int64_t units;
};

/* A line's uses, summed by promotion. Its pieces together have no more than one piece may. */
struct discounts {
    struct price_item uses[PRICE_USES_PER_PIECE_MAX];
    uint32_t count;
};

static Souk__V1__Money *reply_amount(struct reply *reply, const struct price_item *line,
                                     int64_t amount)
{
    const struct inventory_money money =
        money_of(line->list.currency, (wide_money)amount * line->minor_unit);
    return reply_money(reply, &money);
}

static Souk__V1__Totals *reply_totals(struct reply *reply, const struct price_item *line,
                                      const struct sums *sums, bool refundable)
{
    REPLY_BEGIN(reply, message, Totals, totals);
    message->subtotal = reply_amount(reply, line, sums->subtotal);
    message->discount = reply_amount(reply, line, sums->subtotal - sums->total);
    message->total = reply_amount(reply, line, sums->total);
    message->refund =
        refundable ? reply_amount(reply, line, sums->total - sums->kept) : NULL;
    return message;
}

static void discounts_add(struct discounts *discounts, const struct price_piece *piece,
                          int64_t units)
{
    for (uint32_t i = 0; i < piece->use_count && units > 0; i++) {
        const struct price_item *use = &piece->uses[i];
        struct price_item *sum = discounts->uses;
        while (sum < discounts->uses + discounts->count &&
               !slice_equal(sum->promotion, use->promotion)) {
            sum++;
        }
        if (sum == discounts->uses + PRICE_USES_PER_PIECE_MAX) {
            continue;
        }
        if (sum == discounts->uses + discounts->count) {
            discounts->uses[discounts->count++] = *use;
            sum->amount = sum->counted = 0;
        }
        sum->amount +=
            price_piece_value(piece, i, units) - price_piece_value(piece, i + 1, units);
        sum->counted += use->counted < units ? use->counted : units;
    }
}

static void reply_discounts(struct reply *reply, const struct discounts *discounts,
                            Souk__V1__Totals *totals)
{
    Souk__V1__Discount **all =
        (Souk__V1__Discount **)reply_array(reply, discounts->count, sizeof **all);
    for (uint32_t i = 0; all != NULL && totals != NULL && i < discounts->count; i++) {
        const struct price_item *use = &discounts->uses[i];
        souk__v1__discount__init(all[i]);
        all[i]->promotion = reply_text(reply, use->promotion);
        all[i]->code = reply_text(reply, use->code);
        all[i]->amount = reply_amount(reply, use, use->amount);
        all[i]->quantity = use->counted;
        all[i]->personalized = use->personalized;
        totals->discounts = all;
        totals->n_discounts++;
    }
}

/* Reads the line's pieces, and adds them to the order's sums. */
static Souk__V1__Totals *reply_line_totals(struct reply *reply,
                                           struct price_reader *reader,
                                           const struct price_item *line,
                                           const struct inventory_hold *hold,
                                           struct sums *order)
{
    const struct price_units all =
        hold != NULL ? price_units_of(hold, line->sku_id)
                     : (struct price_units){INT64_MAX, INT64_MAX, INT64_MAX};
    struct price_piece piece;
    struct discounts discounts;
    struct sums sums = {0};
    discounts.count = 0;
    while (prices_next_piece(reader, &piece)) {
        const struct price_units units = price_item_units(&piece.item, all);
        sums.subtotal += price_piece_value(&piece, 0, units.sold);
        sums.total += price_piece_value(&piece, piece.use_count, units.sold);
        sums.kept += price_piece_value(&piece, piece.use_count, units.kept);
        order->units += units.sold;
        discounts_add(&discounts, &piece, units.sold);
    }
    order->subtotal += sums.subtotal;
    order->total += sums.total;
    order->kept += sums.kept;
    Souk__V1__Totals *totals = reply_totals(reply, line, &sums, hold != NULL);
    reply_discounts(reply, &discounts, totals);
    return totals;
}

static int64_t hold_unpriced(const struct inventory_hold *hold, int64_t priced)
{
    wide_money units = -(wide_money)priced;
    for (uint32_t i = 0; hold != NULL && i < hold->line_count; i++) {
        units += hold->lines[i].kit_role < KIT_ROLE_PART ? hold->lines[i].granted : 0;
    }
    return units < 0 ? 0 : units < INT64_MAX ? (int64_t)units : INT64_MAX;
}

static struct reply_prices reply_room(struct reply *reply, struct slice prices)
{
    return (struct reply_prices){
        .lines = reply_alloc(reply, (prices_count(prices) + 1) * sizeof(void *))};
}

struct reply_prices reply_prices(struct reply *reply, struct slice prices,
                                 const struct inventory_hold *hold)
{
    struct price_reader reader;
    struct price_item line;
    struct sums order = {0};
    if (prices.size == 0) {
        return (struct reply_prices){0};
    }
    struct reply_prices out = reply_room(reply, prices);
    for (prices_open(&reader, prices);
         !reply->failed && prices_next_of(&reader, PRICE_LINE, &line);) {
        Souk__V1__ItemPrice *message = out.lines[out.count++] = reply_price(reply, &line);
        if (message != NULL && line.minor_unit != 0) {
            message->totals = reply_line_totals(reply, &reader, &line, hold, &order);
        }
    }
    if (prices_find_totals(prices, &line) &&
        (out.totals = reply_totals(reply, &line, &order, hold != NULL)) != NULL) {
        out.totals->unpriced_quantity = hold_unpriced(hold, order.units);
    }
    return out;
}

struct reply_prices reply_uses(struct reply *reply, struct slice prices)
{
    struct reply_prices out = reply_room(reply, prices);
    struct price_reader reader;
    struct price_item use;
    for (prices_open(&reader, prices);
         !reply->failed && prices_next_of(&reader, PRICE_USE, &use);) {
        Souk__V1__ItemPrice *message = out.lines[out.count++] = reply_price(reply, &use);
        if (message != NULL && use.minor_unit != 0 &&
            (message->totals = reply_alloc(reply, sizeof *message->totals)) != NULL) {
            souk__v1__totals__init(message->totals);
            message->totals->discount = reply_amount(reply, &use, use.amount);
        }
    }
    return out;
}

/* --- A SKU's prices ------------------------------------------------------------------------ */

Souk__V1__ListPrice **reply_list_prices(struct reply *reply, struct slice entries,
                                        size_t *out_count)
{
    struct price_entry entry;
    size_t count = 0;
    *out_count = 0;
    for (struct slice rest = entries; price_entry_next(&rest, &entry);) {
        count++;
    }
    Souk__V1__ListPrice **all =
        count > 0 ? (Souk__V1__ListPrice **)reply_array(reply, count, sizeof **all)
                  : NULL;
    while (all != NULL && price_entry_next(&entries, &entry)) {
        Souk__V1__ListPrice *message = all[(*out_count)++];
        souk__v1__list_price__init(message);
        *(entry.kind == PRICE_KIND_COMPETITOR ? &message->competitor
                                              : &message->price_list) =
            reply_text(reply, entry.name);
        message->price = reply_money(reply, &entry.price);
        message->cost = reply_money(reply, &entry.cost);
        message->min_quantity = entry.quantity > 1 ? entry.quantity : 0;
        message->start_time = reply_time(reply, entry.start_ms);
        message->end_time = reply_time(reply, entry.end_ms);
    }
    return all;
}
