/* SPDX-License-Identifier: Apache-2.0 */
/* The money of an order's lines: how a quote's totals come to them, and how changes move it. */
#include "shard/inventory/inventory_private.h"

enum {
    WEIGHT_NANOS = 1000, /* the resolution of a part's weight */
};

static int64_t fewer(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

int64_t money_split_take(struct money_split *split, int64_t weight)
{
    const int64_t taken =
        split->weight > 0 ? (int64_t)((wide_money)split->amount * weight / split->weight)
                          : 0;
    split->amount -= taken;
    split->weight -= weight;
    return taken;
}

int64_t money_split_take_part(struct money_split *split, int64_t weight, int64_t kits)
{
    const int64_t taken = money_split_take(split, weight);
    const int64_t odd = split->weight > 0 && kits > 0 ? taken % kits : 0;
    split->amount += odd;
    return taken - odd;
}

int64_t money_part_weight(int64_t units, const struct inventory_money *list)
{
    const int64_t each = list != NULL ? level_clip(money_nanos(list) / WEIGHT_NANOS) : 1;
    return level_clip((wide)units * (each > 0 ? each : 1));
}

/* --- Pieces --------------------------------------------------------------------------------- */

struct value_piece line_pieces_sum(const struct line_details *line)
{
    wide units = 0, value = 0;
    for (uint32_t i = 0; i < line->piece_count; i++) {
        units += line->pieces[i].units;
        value += line->pieces[i].value;
    }
    return (struct value_piece){level_clip(units), level_clip(value)};
}

static void pieces_push(struct line_details *line, struct value_piece piece,
                        struct arena *arena)
{
    struct value_piece *pieces =
        arena_alloc(arena, (line->piece_count + 1) * sizeof *pieces);
    for (uint32_t i = 0; i < line->piece_count; i++) {
        pieces[i] = line->pieces[i];
    }
    pieces[line->piece_count++] = piece;
    line->pieces = pieces;
    line->priced = true;
}

/* Takes the dearest units off the line, and returns their value. The odd minor unit goes with them. */
static int64_t pieces_take(struct line_details *line, int64_t units)
{
    wide value = 0;
    while (units > 0 && line->piece_count > 0) {
        struct value_piece *top = &line->pieces[line->piece_count - 1];
        const int64_t left = top->units - fewer(units, top->units);
        const int64_t kept = left > 0 ? money_share(top->value, left, top->units) : 0;
        units -= top->units - left;
        value += top->value - kept;
        *top = (struct value_piece){left, kept};
        line->piece_count -= left == 0;
    }
    return level_clip(value);
}

static void money_add(struct line_money *sum, const struct line_details *line)
{
    sum->priced = sum->priced || line->priced;
    sum->paid =
        level_clip((wide)sum->paid + line_pieces_sum(line).value + line->refunded);
    sum->refunded = level_clip((wide)sum->refunded + line->refunded + line->credit);
    sum->credit = level_clip((wide)sum->credit + line->credit);
}

struct line_money order_line_money(const struct inventory_hold *hold,
                                   const struct order_details *details, uint32_t line)
{
    struct line_money sum = {0};
    money_add(&sum, &details->lines[line]);
    for (uint32_t i = line + 1;
         hold->lines[line].kit_role == KIT_ROLE_KIT && i < hold->line_count; i++) {
        if (hold->lines[i].kit_role == KIT_ROLE_PART + line) {
            money_add(&sum, &details->lines[i]);
        }
    }
    return sum;
}

struct line_money order_money(const struct order_details *details)
{
    struct line_money sum = {0};
    for (uint32_t i = 0; i < details->line_count; i++) {
        money_add(&sum, &details->lines[i]);
    }
    return sum;
}

/* --- From a quote ---------------------------------------------------------------------------- */

/* The lines from `first` on, as a quote's pieces are dealt out to them. */
struct dealing {
    const struct inventory_hold *hold;
    struct order_details *details;
    uint32_t first;
    int64_t *
        given_up; /* of each line: its cancelled and returned units that have got their refund */
    struct arena *arena;
};

static void deal_piece(const struct dealing *dealing, const struct price_piece *piece,
                       struct price_units units)
{
    const struct inventory_hold *hold = dealing->hold;
    struct money_split kept = {price_piece_value(piece, piece->use_count, units.kept),
                               units.kept};
    struct money_split refund = {price_piece_value(piece, piece->use_count, units.sold) -
                                     kept.amount,
                                 units.sold - units.kept};
    /* The prices of a merged cart are not those of earlier lines that have none. Older orders keep their shares. */
    wide below = dealing->first == 0 &&
                         (dealing->details->one_purchase || !hold_state_sold(hold->state))
                     ? piece->item.below.sold
                     : 0;
    for (uint32_t i = dealing->first;
         i < hold->line_count && kept.weight + refund.weight > 0; i++) {
        struct line_details *line = &dealing->details->lines[i];
        if (hold->lines[i].kit_role >= KIT_ROLE_PART ||
            !slice_equal(hold->lines[i].sku_id, piece->item.sku_id)) {
            continue;
        }
        below -= hold->lines[i].granted;
        if (below >= 0 && !line->priced) {
            continue;
        }
        const int64_t has = price_line_kept(hold, i);
        const int64_t keeps =
            fewer(level_clip(kept.weight), has - line_pieces_sum(line).units);
        const int64_t gives_up =
            fewer(level_clip(refund.weight),
                  hold->lines[i].granted - has - dealing->given_up[i]);
        if (keeps > 0) {
            pieces_push(line, (struct value_piece){keeps, money_split_take(&kept, keeps)},
                        dealing->arena);
        }
        if (gives_up > 0) {
            line->priced = true;
            line->refunded += money_split_take(&refund, gives_up);
            dealing->given_up[i] += gives_up;
        }
        line->added = line->added || (keeps > 0 && piece->item.below.sold > 0);
    }
}

static void deal_quote(struct dealing dealing, struct slice prices)
{
    const struct inventory_hold *hold = dealing.hold;
    struct inventory_hold quoted = *hold;
    struct price_reader reader;
    struct price_piece piece;
    struct price_item line;
    if (!prices_find_totals(prices, &line)) {
        return;
    }
    memcpy(dealing.details->currency, line.list.currency, sizeof line.list.currency);
    dealing.details->minor_unit = line.minor_unit;
    dealing.given_up =
        arena_zalloc(dealing.arena, (hold->line_count + 1) * sizeof(int64_t));
    quoted.lines += dealing.first;
    quoted.line_count -= dealing.first;
    for (prices_open(&reader, prices); prices_next_of(&reader, PRICE_LINE, &line);) {
        const struct price_units all = price_units_of(&quoted, line.sku_id);
        while (prices_next_piece(&reader, &piece)) {
            deal_piece(&dealing, &piece, price_item_units(&piece.item, all));
        }
    }
    quoted = *hold;
    for (uint32_t i = dealing.first; i < hold->line_count; i++) {
        struct line_details *own = &dealing.details->lines[i];
        quoted.line_count = i;
        own->added =
            own->added || (!own->priced && hold->lines[i].kit_role < KIT_ROLE_PART);
        own->quoted_as = own->priced ? i + 1 : 0;
        own->quoted_unit = price_units_of(&quoted, hold->lines[i].sku_id).sold;
    }
}

bool order_line_quoted_by(const struct inventory_hold *hold,
                          const struct order_details *details, uint32_t line,
                          const struct price_item *quoted)
{
    const struct line_details *own = &details->lines[line];
    const int64_t unit = own->quoted_unit - quoted->below.sold;
    return own->quoted_as != 0 && hold->lines[line].kit_role < KIT_ROLE_PART &&
           unit >= 0 && (!quoted->covered || unit < quoted->most.sold) &&
           slice_equal(hold->lines[own->quoted_as - 1].sku_id, quoted->sku_id);
}

/* --- Kits ------------------------------------------------------------------------------------ */

/* Returns the weight of every line in the kit's value, which is 0 unless it is one of its parts. */
static int64_t *kit_weights(const struct inventory_hold *hold,
                            const struct order_details *details, uint32_t kit,
                            struct arena *arena)
{
    int64_t *weights = arena_zalloc(arena, hold->line_count * sizeof *weights);
    const char *currency = NULL;
    bool listed = true;
    for (uint32_t i = kit + 1; i < hold->line_count; i++) {
        const struct inventory_money *list = &details->lines[i].list;
        if (hold->lines[i].kit_role == KIT_ROLE_PART + kit) {
            currency = currency != NULL ? currency : list->currency;
            listed =
                listed && money_given(list) && currency_equal(currency, list->currency);
            weights[i] = price_line_kept(hold, i);
        }
    }
    for (uint32_t i = kit + 1; i < hold->line_count; i++) {
        weights[i] =
            money_part_weight(weights[i], listed ? &details->lines[i].list : NULL);
    }
    return weights;
}

/* Passes the value on the kit's own line to its parts. */
static void kit_share_value(const struct inventory_hold *hold,
                            struct order_details *details, uint32_t kit,
                            struct arena *arena)
{
    struct line_details *whole = &details->lines[kit];
    const int64_t *weights = kit_weights(hold, details, kit, arena);
    int64_t kits = line_pieces_sum(whole).units;
    wide weight = 0;
    for (uint32_t i = kit + 1; i < hold->line_count; i++) {
        weight += weights[i];
    }
    for (uint32_t p = 0; weight > 0 && p < whole->piece_count; p++) {
        const struct value_piece piece = whole->pieces[p];
        struct money_split split = {piece.value, weight};
        for (uint32_t i = kit + 1; i < hold->line_count; i++) {
            struct line_details *part = &details->lines[i];
            if (weights[i] > 0) {
                const int64_t left =
                    price_line_kept(hold, i) - line_pieces_sum(part).units;
                struct value_piece share = {
                    money_share(left, piece.units, kits),
                    money_split_take_part(&split, weights[i],
                                          details->per_kit ? piece.units : 1)};
                /* A piece without units would never be refunded. */
                if (part->piece_count > 0 &&
                    part->pieces[part->piece_count - 1].units == 0) {
                    share.value += part->pieces[--part->piece_count].value;
                }
                pieces_push(part, share, arena);
            }
        }
        kits -= piece.units;
    }
    whole->piece_count = weight > 0 ? 0 : whole->piece_count;
}

void order_details_of(const struct inventory_hold *hold, struct arena *arena,
                      struct order_details *out)
{
    (void)order_details_load(hold->details, hold->line_count, arena, out);
    if (!out->valued) {
        out->valued = true;
        const struct dealing dealing = {.hold = hold, .details = out, .arena = arena};
        deal_quote(dealing, hold->prices);
        if (out->one_purchase) { /* older orders keep their totals */
            order_spread_discounts(out, hold, 0, hold->prices, arena);
        }
    }
    /* A kit's value is shared as late as possible, when the shards of its parts have reported their prices. */
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (hold->lines[i].kit_role == KIT_ROLE_KIT && out->lines[i].piece_count > 0) {
            kit_share_value(hold, out, i, arena);
        }
    }
}

/* --- Changes --------------------------------------------------------------------------------- */

/* A move, or an undone shipment. The units remain the same line of the order. */
static void line_continue(struct line_details *from, struct line_details *to,
                          int64_t units, struct arena *arena)
{
    *to = *from;
    to->refunded = to->exchanged = to->lost = to->damaged = to->ship_ms = to->return_ms =
        0;
    to->piece_count = 0;
    to->credit = 0;
    to->pieces = arena_alloc(arena, (from->piece_count + 1) * sizeof *to->pieces);
    to->pieces += from->piece_count;
    while (units > 0 && from->piece_count > 0 &&
           from->pieces[from->piece_count - 1].units > 0) {
        const int64_t taken = fewer(units, from->pieces[from->piece_count - 1].units);
        *--to->pieces = (struct value_piece){taken, pieces_take(from, taken)};
        to->piece_count++;
        units -= taken;
    }
}

/* What an even exchange gives up of one SKU. */
struct carried {
    uint32_t line;
    uint32_t
        counted; /* the line whose SKU counts the units: itself, or a kit's first part */
    int64_t units;
    int64_t value;
    bool returned;
};

struct outflow {
    struct carried *lines;
    uint32_t count;
    int64_t value;
    bool unpriced;
};

static bool lines_same_sku(const struct inventory_hold *hold, uint32_t a, uint32_t b)
{
    return slice_equal(hold->lines[a].sku_id, hold->lines[b].sku_id);
}

static void line_give_up(struct order_details *details, const struct inventory_hold *hold,
                         const struct inventory_order_item *item, bool exchanges,
                         struct outflow *out)
{
    struct line_details *line = &details->lines[item->line];
    const uint32_t asked = kit_blamed_line(item->asked);
    const uint16_t role = hold->lines[item->line].kit_role;
    const int64_t value = pieces_take(line, item->quantity);
    *(exchanges ? &line->exchanged : &line->refunded) +=
        exchanges ? item->quantity : value;
    line->lost += item->action == ORDER_RETURN_LOST ? item->quantity : 0;
    line->damaged += item->action == ORDER_RETURN_DAMAGED ? item->quantity : 0;
    const uint32_t whole = role >= KIT_ROLE_PART && asked != item->asked
                               ? role - (uint32_t)KIT_ROLE_PART
                               : item->line;
    struct carried *carried = out->lines;
    while (carried < out->lines + out->count &&
           !lines_same_sku(hold, carried->line, whole)) {
        carried++;
    }
    if (carried == out->lines + out->count) {
        out->lines[out->count++] =
            (struct carried){.line = whole,
                             .counted = item->line,
                             .returned = order_returns(item->action)};
    }
    if (lines_same_sku(hold, carried->counted, item->line)) {
        const int64_t units = money_share(hold->lines[whole].granted, item->quantity,
                                          hold->lines[item->line].granted);
        carried->units += units > 0 ? units : 1;
    }
    carried->value += value;
    out->value += value;
    out->unpriced = out->unpriced || !line->priced;
}

/* What a unit without totals was sold for. */
static struct inventory_money line_unit_price(const struct inventory_hold *hold,
                                              const struct order_details *details,
                                              uint32_t line)
{
    struct inventory_hold earlier = *hold;
    struct inventory_money price = details->lines[line].list;
    struct price_reader reader;
    struct price_item item;
    earlier.line_count = line;
    const int64_t unit = price_units_of(&earlier, hold->lines[line].sku_id).sold;
    for (prices_open(&reader, hold->prices);
         prices_next_of(&reader, PRICE_LINE, &item);) {
        if (slice_equal(item.sku_id, hold->lines[line].sku_id) &&
            unit >= item.below.sold && unit - item.below.sold < item.quantity) {
            price = item.offered;
        }
    }
    return price;
}

/* A new line of an even exchange. */
struct replacement {
    const struct carried *of;
    int64_t wanting; /* units that have no value yet */
    int64_t value;
};

/* The lines that are left replace the SKUs that are left one by one, if they are as many. Otherwise they share the value by units. */
static void replacements_share(struct replacement *lines, uint32_t count,
                               const struct outflow *outflow)
{
    const struct carried *next = outflow->lines;
    struct money_split split = {0};
    uint32_t wanting = 0, left = 0;
    for (uint32_t i = 0; i < count; i++) {
        split.weight += lines[i].wanting;
        wanting += lines[i].wanting > 0;
    }
    for (uint32_t i = outflow->count; i-- > 0;) {
        split.amount += outflow->lines[i].value;
        left += outflow->lines[i].units > 0;
        next = outflow->lines[i].units > 0 ? &outflow->lines[i] : next;
    }
    lines[0].value += wanting == 0 ? split.amount : 0;
    for (struct replacement *line = lines; line < lines + count; line++) {
        if (line->wanting == 0) {
            continue;
        }
        while (wanting == left && next->units == 0) {
            next++;
        }
        line->of = line->of != NULL ? line->of : next;
        line->value +=
            wanting == left ? next++->value : money_split_take(&split, line->wanting);
    }
}

/* Units first replace those of their own SKU. */
static void lines_carry(struct order_details *details, const struct inventory_hold *hold,
                        uint32_t first, struct outflow *outflow, struct arena *arena)
{
    struct replacement *lines =
        arena_zalloc(arena, (hold->line_count - first + 1) * sizeof *lines);
    uint32_t count = 0;
    for (; first + count < hold->line_count &&
           hold->lines[first + count].kit_role < KIT_ROLE_PART;
         count++) {
        struct replacement *line = &lines[count];
        line->wanting = hold->lines[first + count].granted;
        for (struct carried *old = outflow->lines; old < outflow->lines + outflow->count;
             old++) {
            const int64_t units = fewer(old->units, line->wanting);
            if (units > 0 && lines_same_sku(hold, old->line, first + count)) {
                *line = (struct replacement){old, line->wanting - units,
                                             money_share(old->value, units, old->units)};
                old->units -= units;
                old->value -= line->value;
            }
        }
    }
    replacements_share(lines, count, outflow);
    for (uint32_t i = 0; i < count && lines[i].of != NULL; i++) {
        const struct carried *old = lines[i].of;
        const struct line_details *from = &details->lines[old->line];
        struct line_details *line = &details->lines[first + i];
        line->quoted_as = from->quoted_as;
        line->quoted_unit = from->quoted_unit;
        line->replaces_return = from->replaces_return || old->returned;
        line->list =
            from->priced ? from->list : line_unit_price(hold, details, old->line);
        /* By this id, a part that is sent again comes back with its kit. */
        if (from->id > 0 && from->id <= first &&
            hold->lines[from->id - 1].kit_role >= KIT_ROLE_PART) {
            line->id = from->id;
        }
        if (from->priced || lines[i].value > 0) {
            pieces_push(
                line,
                (struct value_piece){hold->lines[first + i].granted, lines[i].value},
                arena);
        }
    }
}

struct inventory_money order_money_follow(struct order_details *details,
                                          const struct inventory_hold *after,
                                          const struct order_change *change,
                                          struct arena *arena)
{
    const uint32_t first = details->line_count;
    struct outflow outflow = {
        .lines = arena_alloc(arena, (change->item_count + 1) * sizeof *outflow.lines)};
    order_details_extend(details, after->line_count, arena);
    for (uint32_t i = 0; i < change->item_count; i++) {
        const struct inventory_order_item *item = &change->items[i];
        struct line_details *line = &details->lines[item->line];
        if ((item->action == ORDER_MOVE || item->action == ORDER_UNSHIP) &&
            i + 1 < change->item_count) {
            line_continue(line, &details->lines[change->items[++i].line], item->quantity,
                          arena);
        } else if (order_item_adds(item)) {
            line->reference =
                item->kit_role < KIT_ROLE_PART ? item->reference : line->reference;
            line->added = true;
            details->one_purchase = details->one_purchase && change->even_exchange;
        } else if (item->action == ORDER_CANCEL || order_returns(item->action)) {
            line_give_up(details, after, item, change->even_exchange, &outflow);
        }
    }
    if (change->even_exchange && outflow.count > 0) {
        lines_carry(details, after, first, &outflow, arena);
        outflow.value = 0;
    }
    const struct dealing dealing = {
        .hold = after, .details = details, .first = first, .arena = arena};
    deal_quote(dealing, change->prices);
    order_spread_discounts(details, after, first, change->prices, arena);
    return outflow.count > 0 && !outflow.unpriced ? order_amount(details, outflow.value)
                                                  : (struct inventory_money){0};
}
