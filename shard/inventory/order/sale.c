/* SPDX-License-Identifier: Apache-2.0 */
/* What an order's buyer is told, and when. sales.h has the protocol. */
#include <string.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

static void sale_changed(struct inventory *inventory, struct sale_row *sale)
{
    sale->unsaved = true;
    state_changed(&inventory->sales.changed, &sale->changed);
}

static bool sale_reported(const struct sale_row *sale)
{
    return sale->lines.size > 0 || sale->buyer.size == 0;
}

void sale_name(struct inventory *inventory, struct hold_row *hold, struct slice buyer)
{
    if (buyer.size == 0 || (hold->sale != NULL && sale_reported(hold->sale))) {
        return;
    }
    struct sale_row *sale = sale_get(inventory, hold);
    buffer_clear(&sale->buyer);
    buffer_append_slice(&sale->buyer, buyer);
    sale->bucket = sale_buyer_bucket(buyer);
    sale->named_ms = inventory->log_ms;
    sale_changed(inventory, sale);
    /* The other shards have reported no prices for an order that had no buyer. */
    if (hold->state == HOLD_STATE_COMMITTED && hold->home != NULL &&
        hold_home_settled(hold) && !order_details_head(hold->details).recorded) {
        hold_home_changed(inventory, hold);
        hold_dirty(inventory, hold);
    }
}

void sale_name_stated(struct inventory *inventory, struct hold_row *hold,
                      const struct order_statement *statement)
{
    if (statement->buyer.size == 0) {
        return;
    }
    if (hold->sale != NULL && sale_reported(hold->sale)) {
        sale_rename(inventory, hold->sale, statement->buyer,
                    statement->order_ms != 0 ? hold->create_ms : 0);
        sale_changed(inventory, hold->sale);
    } else {
        sale_name(inventory, hold, statement->buyer);
    }
    /* So that an erasure since then counts. */
    const int64_t update_ms =
        statement->update_ms != 0 ? statement->update_ms : hold->create_ms;
    hold->sale->named_ms = update_ms < hold->create_ms ? update_ms : hold->create_ms;
    if (statement->buyer_current) {
        hold->sale->named_ms = inventory->log_ms;
    }
}

void sale_tell_buyer(const struct inventory *inventory, struct inventory_hold_id donor,
                     struct inventory_hold_message *message)
{
    const struct sale_row *sale = sale_find(inventory, donor);
    if (sale != NULL) {
        message->buyer = buffer_slice(&sale->buyer);
        message->named_ms = sale->named_ms;
    }
}

void sale_inherit(struct inventory *inventory, struct hold_row *hold,
                  const struct inventory_hold_message *message)
{
    struct sale_buyer buyer;
    if (hold->sale == NULL && sale_buyer_decode(message->buyer, &buyer)) {
        sale_name(inventory, hold, message->buyer);
        hold->sale->named_ms = message->named_ms; /* an erasure since then still counts */
    }
}

void sale_name_created(struct inventory *inventory, struct hold_row *hold,
                       const struct inventory_hold_create *command)
{
    sale_name(inventory, hold, command->buyer);
    for (uint32_t i = 0; i < command->replace_count; i++) {
        struct inventory_hold_message replaced = {0};
        sale_tell_buyer(inventory, command->replaces[i], &replaced);
        sale_inherit(inventory, hold, &replaced);
    }
}

/* --- Prices -------------------------------------------------------------------------------- */

struct sale_price sale_price_of(const struct inventory_money *money)
{
    struct sale_price price = {.units = money->units, .nanos = money->nanos};
    memcpy(price.currency, money->currency, sizeof price.currency);
    return price;
}

void sale_tell_price(const struct inventory *inventory, struct arena *arena,
                     struct inventory_hold_message *message)
{
    if (state_level_3(inventory)) {
        const struct sku_prices prices = sku_prices_of(
            inventory, message->sku_hash, state_level_4(inventory) ? arena : NULL);
        message->list_price = prices.list;
        message->cost = prices.cost;
        message->other_costs = prices.other_costs;
    }
}

static void sale_set_list_price(struct sale_row *sale, uint64_t sku_hash,
                                const struct inventory_money *money)
{
    struct sale_price *list = &sale_sku_get(sale, sku_hash)->list;
    if (list->units != money->units || list->nanos != money->nanos ||
        memcmp(list->currency, money->currency, sizeof list->currency) != 0) {
        *list = sale_price_of(money);
        sale->unsaved = true;
    }
}

void sale_hear(struct inventory *inventory, const struct inventory_hold_message *message)
{
    struct sale_row *sale = message->list_price.currency[0] != '\0'
                                ? sale_find(inventory, message->hold_id)
                                : NULL;
    if (sale != NULL && sale->hold != NULL) {
        sale_set_list_price(sale, message->sku_hash, &message->list_price);
        state_changed(&inventory->sales.changed, &sale->changed);
    }
}

/* --- Lines --------------------------------------------------------------------------------- */

void sale_add_line(struct sale_row *sale, struct sale_line line, int64_t quantity)
{
    if (quantity <= 0) {
        return;
    }
    const struct sale_price *cost = &sale_sku_get(sale, line.sku_hash)->cost;
    if (cost->currency[0] != '\0' &&
        currency_equal(cost->currency, line.price.currency)) {
        line.value.flags |= SALE_HAS_COST;
        line.value.cost_units = cost->units;
        line.value.cost_nanos = cost->nanos;
    }
    line.quantity = quantity;
    sale_line_encode(&sale->lines, &line);
}

void sale_add_value(struct sale_row *sale, struct sale_line line, const char *currency,
                    int64_t minor_unit, wide_money nanos, int64_t units)
{
    wide_money step =
        nanos >= (wide_money)units * minor_unit && nanos % units != 0 ? minor_unit : 1;
    int64_t dearer = (int64_t)(nanos / step % units);
    for (int64_t more = 0; more < 2; more++) {
        const struct inventory_money price =
            money_of(currency, (nanos / step / units + more) * step);
        line.price = sale_price_of(&price);
        sale_add_line(sale, line, more ? dearer : units - dearer);
    }
}

/* Adds the units of a quoted line from `from` to `to`, which count the SKU's. */
static void sale_add_quoted(struct sale_row *sale, struct sale_line line,
                            struct price_reader *reader, int64_t from, int64_t to)
{
    const struct price_units start = {.sold = from}, end = {.sold = to};
    struct price_piece piece;
    while (prices_next_piece(reader, &piece)) {
        int64_t first = price_item_units(&piece.item, start).sold;
        int64_t last = price_item_units(&piece.item, end).sold;
        if (last > first) {
            const int64_t value = price_piece_value(&piece, piece.use_count, last) -
                                  price_piece_value(&piece, piece.use_count, first);
            sale_add_value(sale, line, piece.item.list.currency, piece.item.minor_unit,
                           (wide_money)value * piece.item.minor_unit, last - first);
        }
    }
}

void sale_add_bought(struct sale_row *sale, const struct sale_sku *sku,
                     struct sale_line line, int64_t to)
{
    const struct price_units all = {.sold = to};
    struct price_reader reader;
    struct price_item item;
    int64_t from = sku->units[SALE_BOUGHT];
    prices_open(&reader, sale->hold->prices);
    while (from < to && prices_next_of(&reader, PRICE_LINE, &item)) {
        int64_t first = item.below.sold > from ? item.below.sold : from;
        int64_t end =
            level_clip((wide)item.below.sold + price_item_units(&item, all).sold);
        if (!slice_equal(item.sku_id, line.sku_id) || end <= first || end > to) {
            continue;
        }
        line.price = sku->list;
        sale_add_line(sale, line, first - from);
        if (item.minor_unit != 0) {
            sale_add_quoted(sale, line, &reader, first, end);
        } else {
            line.price = sale_price_of(&item.offered);
            sale_add_line(sale, line, end - first);
        }
        from = end;
    }
    line.price = sku->list;
    sale_add_line(sale, line, to - from);
}

/* Sums the lines of the SKU that line `first` has. */
static void sale_count(const struct hold_row *hold, uint32_t first,
                       int64_t out[SALE_ACTIONS])
{
    wide sums[SALE_ACTIONS] = {0};
    for (uint32_t i = first; i < hold->line_count; i++) {
        struct inventory_hold_line line;
        if (hold->lines[i].sku->node.hash == hold->lines[first].sku->node.hash &&
            hold->lines[i].kit_role < KIT_ROLE_PART) {
            hold_line_count(hold, &hold->lines[i], &line);
            sums[SALE_BOUGHT] += line.granted;
            sums[SALE_CANCELLED] += inventory_line_cancelled(&line, hold->state);
            sums[SALE_RETURNED] += line.returned;
        }
    }
    for (unsigned action = 0; action < SALE_ACTIONS; action++) {
        out[action] = level_clip(sums[action]);
    }
}

/* Reports new cancellations and returns of a SKU at what they refunded. False: it has no totals. */
static bool sale_count_refund(struct sale_row *sale, const struct inventory_hold *view,
                              struct sale_line line, int64_t units[SALE_ACTIONS],
                              bool report)
{
    struct sale_sku *sku = sale_sku_get(sale, line.sku_hash);
    struct price_item item;
    int64_t refund = 0;
    if (view->prices.size == 0 || !hold_sku_refund(view, line.sku_id, &item, &refund)) {
        return false;
    }
    /* A cancelled kit is still paid for while the buyer has a part of it. */
    const struct price_units all = price_units_of(view, line.sku_id);
    if (units[SALE_BOUGHT] != all.sold) {
        units[SALE_CANCELLED] = units[SALE_RETURNED] =
            0; /* its first line has counted them */
        return true;
    }
    units[SALE_CANCELLED] = all.sold - all.kept - units[SALE_RETURNED];
    int64_t more[SALE_ACTIONS] = {0};
    int64_t left = 0;
    for (unsigned action = SALE_CANCELLED; action < SALE_ACTIONS; action++) {
        more[action] =
            units[action] > sku->units[action] ? units[action] - sku->units[action] : 0;
        left += more[action];
    }
    for (line.action = SALE_CANCELLED; line.action < SALE_ACTIONS && left > 0;
         line.action++) {
        int64_t value = refund > sku->refund
                            ? money_share(refund - sku->refund, more[line.action], left)
                            : 0;
        if (report && more[line.action] > 0) {
            sale_add_value(sale, line, item.list.currency, item.minor_unit,
                           (wide_money)value * item.minor_unit, more[line.action]);
        }
        sku->refund += value;
        left -= more[line.action];
    }
    return true;
}

/* Level 3. Counts only grow, so a SKU's later lines, which sum fewer, add nothing. */
static void sale_count_lines(struct inventory *inventory, struct sale_row *sale,
                             bool report)
{
    const struct hold_row *hold = sale->hold;
    struct inventory_hold view = {0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct sale_line line = {.version = inventory->apply.position.index,
                                 .sku_id = hold->lines[i].sku->node.id,
                                 .sku_hash = hold->lines[i].sku->node.hash,
                                 .at_ms = inventory->log_ms};
        struct sale_sku *sku = sale_sku_get(sale, line.sku_hash);
        int64_t units[SALE_ACTIONS];
        sale_count(hold, i, units);
        if (report) {
            sale_add_bought(sale, sku, line, units[SALE_BOUGHT]);
        }
        bool corrected = units[SALE_CANCELLED] > sku->units[SALE_CANCELLED] ||
                         units[SALE_RETURNED] > sku->units[SALE_RETURNED];
        if (corrected && view.lines == NULL) {
            view_hold_row(hold, &arena, &view);
        }
        bool refunded = corrected && sale_count_refund(sale, &view, line, units, report);
        for (line.action = SALE_BOUGHT; line.action < SALE_ACTIONS; line.action++) {
            int64_t more = units[line.action] - sku->units[line.action];
            if (report && !refunded && line.action != SALE_BOUGHT) {
                sale_add_line(sale, line, more);
            }
            sku->units[line.action] += more > 0 ? more : 0;
        }
    }
    arena_close(&arena);
}

static void sale_update(struct inventory *inventory, struct sale_row *sale, bool report)
{
    (state_level_4(inventory) ? sale_follow_details : sale_count_lines)(inventory, sale,
                                                                        report);
}

void sale_revive(struct inventory *inventory, struct hold_row *hold, uint8_t bucket)
{
    struct sale_row *sale = sale_get(inventory, hold);
    sale->bucket = bucket;
    sale_update(inventory, sale, false);
    sale_changed(inventory, sale);
}

/* Whether the hold has units that no line reports as bought yet. */
static bool sale_has_new_units(const struct sale_row *sale)
{
    wide units = 0;
    for (uint32_t i = 0; i < sale->hold->line_count; i++) {
        const struct hold_line_row *line = &sale->hold->lines[i];
        units += line->kit_role < KIT_ROLE_PART ? line->granted : 0;
    }
    for (uint32_t i = 0; i < sale->sku_count; i++) {
        units -= sale->skus[i].units[SALE_BOUGHT];
    }
    return units != 0;
}

bool sale_report_follows(const struct hold_row *hold)
{
    const struct order_step *step = hold->step;
    if (hold->sale == NULL || !hold_state_sold(hold->state)) {
        return false;
    }
    bool only_ships = step != NULL && step->statement.size == 0;
    for (uint32_t i = 0; only_ships && i < step->item_count; i++) {
        only_ships = step->items[i].action == ORDER_SHIP;
    }
    return !only_ships || sale_has_new_units(hold->sale);
}

static void sale_follow(struct inventory *inventory, struct sale_row *sale)
{
    struct hold_row *hold = sale->hold;
    size_t before = sale->lines.size;
    uint32_t skus_before = sale->sku_count;
    if (hold->state == HOLD_STATE_RELEASED || hold->state == HOLD_STATE_ABORTED) {
        sale_detach(inventory, hold);
        return;
    }
    /* Before the other shards answer, since a split may then move these SKUs away. */
    bool priced = hold->state == HOLD_STATE_COMMITTED &&
                  !order_details_head(hold->details).one_purchase &&
                  sale_has_new_units(sale);
    for (uint32_t i = 0; priced && i < hold->line_count; i++) {
        uint64_t sku_hash = hold->lines[i].sku->node.hash;
        const struct inventory_money list =
            hold->lines[i].remote ? (struct inventory_money){0}
                                  : sku_prices_of(inventory, sku_hash, NULL).list;
        if (list.currency[0] != '\0') {
            sale_set_list_price(sale, sku_hash, &list);
        }
    }
    if (hold_state_sold(hold->state) && hold_home_settled(hold)) {
        sale_update(inventory, sale, true);
    }
    if (sale->lines.size > before) {
        sale_send(inventory, sale);
    }
    if (sale->unsaved || sale->lines.size > before || sale->sku_count > skus_before) {
        sale_put(inventory, sale);
    }
}

void sales_follow(struct inventory *inventory)
{
    struct list *link;
    while ((link = list_pop(&inventory->sales.changed)) != NULL) {
        struct sale_row *sale = LIST_ENTRY(link, struct sale_row, changed);
        sale_index(inventory, sale);
        sale_follow(inventory, sale);
    }
}

void sale_detach(struct inventory *inventory, struct hold_row *hold)
{
    struct sale_row *sale = hold->sale;
    if (sale != NULL) {
        hold->sale = NULL;
        sale->hold = NULL;
        list_remove(&sale->changed);
        sale_put(inventory, sale);
    }
}

/* --- Acknowledgements ---------------------------------------------------------------------- */

void sale_acknowledged(struct inventory *inventory,
                       const struct inventory_hold_message *message, struct arena *arena,
                       struct inventory_outcome *out)
{
    struct sale_row *sale = sale_find(inventory, message->hold_id);
    struct sale_line line;
    struct reader reader;
    (void)arena;
    if (sale == NULL || sale->lines.size == 0) {
        out->status = STATUS_NOT_FOUND; /* a repeat */
        return;
    }
    size_t left = sale->lines.size;
    reader_init(&reader, buffer_slice(&sale->lines));
    struct slice next_buyer = {0};
    while (sale_line_next(&reader, &line) && line.version <= message->version) {
        left = reader_left(&reader);
        next_buyer = sale_line_changes_bucket(&line) ? line.sku_id : next_buyer;
    }
    if (left < sale->lines.size || !state_level_4(inventory)) {
        buffer_close(&sale->buyer);
    }
    if (next_buyer.size > 0) {
        buffer_append_slice(&sale->buyer, next_buyer);
        sale_send(inventory, sale);
    }
    memmove(sale->lines.data, sale->lines.data + sale->lines.size - left, left);
    sale->lines.size = left;
    if (left == 0) {
        buffer_close(&sale->lines);
    }
    inventory->sales.silent_buckets &= ~(UINT64_C(1) << sale->bucket);
    sale_put(inventory, sale);
}

bool sale_receive(struct hold_row *hold, uint64_t version)
{
    if (!sale_pending(hold) || version <= hold->sale->received) {
        return false;
    }
    hold->sale->received = version;
    return true;
}

static bool sale_received(const struct sale_row *sale)
{
    struct sale_line line;
    struct reader reader;
    bool all = sale->received != 0;
    reader_init(&reader, buffer_slice(&sale->lines));
    while (all && sale_line_next(&reader, &line)) {
        all = line.version <= sale->received;
    }
    return all;
}

bool sale_awaited(const struct inventory *inventory, const struct hold_row *hold)
{
    return sale_pending(hold) && !sale_received(hold->sale) &&
           (inventory->sales.silent_buckets >> hold->sale->bucket & 1) == 0;
}
