/* SPDX-License-Identifier: Apache-2.0 */
/* What the units of a hold cost, as they are sold, cancelled and returned. */
#include "shard/inventory/inventory_private.h"

/* The kits of a line of which the buyer has any part. */
static wide kits_with_buyer(const struct inventory_hold *hold, uint32_t kit)
{
    const struct inventory_hold_line *lines = hold->lines;
    wide most = 0;
    for (uint32_t part = kit + 1; part < hold->line_count; part++) {
        wide units = 0, out = 0;
        for (uint32_t i = kit + 1;
             lines[part].kit_role == KIT_ROLE_PART + kit && i < hold->line_count; i++) {
            bool same = lines[i].kit_role == lines[part].kit_role &&
                        slice_equal(lines[i].sku_id, lines[part].sku_id);
            units += same ? lines[i].quantity : 0;
            out += same ? inventory_line_shipped(&lines[i]) - lines[i].returned : 0;
        }
        wide kits = units > 0 ? (out * lines[kit].quantity + units - 1) / units : 0;
        most = kits > most ? kits : most;
    }
    return most;
}

int64_t price_line_kept(const struct inventory_hold *hold, uint32_t line)
{
    const struct inventory_hold_line *own = &hold->lines[line];
    int64_t left = own->granted - inventory_line_cancelled(own, hold->state);
    wide opened = own->kit_role == KIT_ROLE_KIT && left < own->granted
                      ? kits_with_buyer(hold, line)
                      : 0;
    return level_clip(opened > left - own->returned ? opened : left - own->returned);
}

struct price_units price_units_of(const struct inventory_hold *hold, struct slice sku_id)
{
    wide sold = 0, ordered = 0, kept = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        if (line->kit_role < KIT_ROLE_PART && slice_equal(line->sku_id, sku_id)) {
            sold += line->granted;
            ordered += line->granted - inventory_line_cancelled(line, hold->state);
            kept += price_line_kept(hold, i);
        }
    }
    return (struct price_units){level_clip(sold), level_clip(ordered), level_clip(kept)};
}

static int64_t units_within(const struct price_item *item, int64_t all, int64_t below,
                            int64_t most)
{
    wide units = (wide)all - below;
    units = (item->covered && units > most ? most : units) - item->first_unit;
    return units < 0 ? 0 : units < item->quantity ? (int64_t)units : item->quantity;
}

struct price_units price_item_units(const struct price_item *item, struct price_units all)
{
    return (struct price_units){
        units_within(item, all.sold, item->below.sold, item->most.sold),
        units_within(item, all.ordered, item->below.ordered, item->most.ordered),
        units_within(item, all.kept, item->below.kept, item->most.kept)};
}

static bool next_is(const struct price_reader *reader, unsigned kind)
{
    const struct reader *ahead = &reader->reader;
    return reader->version_2 && reader_left(ahead) > 0 &&
           (*ahead->next & (PRICE_LINE | PRICE_PIECE | PRICE_USE)) == kind;
}

bool prices_next_piece(struct price_reader *reader, struct price_piece *out)
{
    if (!next_is(reader, PRICE_PIECE) || !prices_next(reader, &out->item)) {
        return false;
    }
    out->use_count = 0;
    while (out->use_count < PRICE_USES_PER_PIECE_MAX && next_is(reader, PRICE_USE) &&
           prices_next(reader, &out->uses[out->use_count])) {
        out->use_count++;
    }
    return true;
}

/* As a quote for so many units would round it. */
static int64_t piece_subtotal(const struct price_item *piece, int64_t units)
{
    wide_money nanos;
    if (units >= piece->quantity ||
        __builtin_mul_overflow(money_nanos(&piece->list), units, &nanos) ||
        nanos >= (wide_money)piece->subtotal * piece->minor_unit) {
        return piece->subtotal;
    }
    return nanos > 0 ? (int64_t)money_divide(nanos + (piece->minor_unit - 1) / 2,
                                             piece->minor_unit)
                     : 0;
}

int64_t price_piece_value(const struct price_piece *piece, uint32_t uses, int64_t units)
{
    int64_t total = piece->item.subtotal;
    for (uint32_t i = 0; i < uses; i++) {
        total -= piece->uses[i].amount;
    }
    return total > 0 ? money_share(total, piece_subtotal(&piece->item, units),
                                   piece->item.subtotal)
                     : 0;
}

bool hold_sku_refund(const struct inventory_hold *hold, struct slice sku_id,
                     struct price_item *out_line, int64_t *out_refund)
{
    const struct price_units all = price_units_of(hold, sku_id);
    struct price_reader reader;
    struct price_piece piece;
    struct price_item line;
    wide priced = 0;
    wide refund = 0;
    for (prices_open(&reader, hold->prices);
         prices_next_of(&reader, PRICE_LINE, &line);) {
        bool wanted = line.minor_unit != 0 && slice_equal(line.sku_id, sku_id);
        while (wanted && prices_next_piece(&reader, &piece)) {
            const struct price_units units = price_item_units(&piece.item, all);
            *out_line = line;
            priced += units.sold;
            refund += price_piece_value(&piece, piece.use_count, units.sold) -
                      price_piece_value(&piece, piece.use_count, units.kept);
        }
    }
    *out_refund = level_clip(refund);
    return priced > 0 && priced == all.sold;
}

struct inventory_money hold_kept_value(const struct inventory_hold *hold)
{
    struct price_reader reader;
    struct price_piece piece;
    struct price_item first, line;
    wide_money nanos = 0;
    if (!prices_find_totals(hold->prices, &first)) {
        return (struct inventory_money){0};
    }
    for (prices_open(&reader, hold->prices);
         prices_next_of(&reader, PRICE_LINE, &line);) {
        const struct price_units all = price_units_of(hold, line.sku_id);
        while (prices_next_piece(&reader, &piece)) {
            int64_t units = price_item_units(&piece.item, all).kept;
            nanos += (wide_money)price_piece_value(&piece, piece.use_count, units) *
                     line.minor_unit;
        }
    }
    return money_of(first.list.currency, nanos);
}
