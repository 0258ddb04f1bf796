/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a buyer is told at feature level 4: the difference between an order's details and what was last reported.
 * Once the order has changed, each line also states the SKU's units and total, so the buyer's spend is exact
 * however the prices of the lines add up.
 */
#include "shard/inventory/inventory_private.h"

enum {
    SALE_BLOCK_BYTES = 8192, /* enough for most orders */
};

/* A sum of amounts, which has no currency if one of them has none or another. */
struct money_sum {
    const char *currency;
    wide_money nanos;
    bool unknown;
};

static void money_sum_add(struct money_sum *sum, const struct inventory_money *each,
                          int64_t units)
{
    wide_money nanos;
    if (units > 0) {
        sum->currency = sum->currency != NULL ? sum->currency : each->currency;
        sum->unknown = sum->unknown || !money_given(each) ||
                       !currency_equal(sum->currency, each->currency) ||
                       __builtin_mul_overflow(money_nanos(each), units, &nanos) ||
                       nanos < 0 ||
                       __builtin_add_overflow(sum->nanos, nanos, &sum->nanos);
    }
}

static struct sale_price money_sum_per(const struct money_sum *sum, int64_t units)
{
    if (sum->currency == NULL || sum->unknown || units <= 0 ||
        money_divide(sum->nanos, units) > (wide_money)INT64_MAX * MONEY_NANOS) {
        return (struct sale_price){0};
    }
    const struct inventory_money money =
        money_of(sum->currency, money_divide(sum->nanos, units));
    return sale_price_of(&money);
}

static wide_money price_nanos(const struct sale_price *price)
{
    return (wide_money)price->units * MONEY_NANOS + price->nanos;
}

static bool price_equal(const struct sale_price *a, const struct sale_price *b)
{
    return currency_equal(a->currency, b->currency) && a->units == b->units &&
           a->nanos == b->nanos;
}

static int64_t sku_kept(const struct sale_sku *sku)
{
    return sku->units[SALE_BOUGHT] - sku->units[SALE_CANCELLED] -
           sku->units[SALE_RETURNED];
}

static int64_t growth(int64_t before, int64_t after)
{
    return after > before ? after - before : 0;
}

struct reporting {
    struct sale_row *sale;
    struct inventory_hold order;
    struct order_details details;
    bool changed; /* its lines may have other amounts than its quote */
    bool first;   /* nothing has been reported */
    uint64_t version;
    int64_t now_ms;
};

/* --- What the order has of a SKU ------------------------------------------------------------- */

struct sku_tally {
    struct sale_sku sku;
    struct money_sum total, cost;
    bool priced;
    int64_t return_ms;
};

/* A kit without a cost has that of its parts. It was lost if all that is gone of its parts was. */
static int64_t tally_parts(const struct reporting *reporting, uint32_t kit,
                           struct sku_tally *tally)
{
    const struct inventory_hold *order = &reporting->order;
    const struct line_details *lines = reporting->details.lines;
    bool lost = true;
    for (uint32_t i = kit + 1; i < order->line_count; i++) {
        if (order->lines[i].kit_role == KIT_ROLE_PART + kit) {
            money_sum_add(&tally->cost, &lines[i].cost,
                          money_given(&lines[kit].cost) ? 0 : price_line_kept(order, i));
            tally->sku.exchanged += lines[i].exchanged;
            lost = lost && lines[i].lost == order->lines[i].returned;
        }
    }
    return lost ? order->lines[kit].returned : 0;
}

static void tally_line(const struct reporting *reporting, uint32_t index,
                       struct sku_tally *tally)
{
    const struct inventory_hold_line *line = &reporting->order.lines[index];
    const struct line_details *own = &reporting->details.lines[index];
    struct line_money money =
        order_line_money(&reporting->order, &reporting->details, index);
    money.refunded -= money.credit; /* report_money has that */
    const bool is_kit = line->kit_role == KIT_ROLE_KIT;
    const int64_t kept = price_line_kept(&reporting->order, index);
    const int64_t returned =
        line->returned - (is_kit ? tally_parts(reporting, index, tally) : own->lost);
    const int64_t units[SALE_ACTIONS] = {line->granted, line->granted - kept - returned,
                                         returned};
    struct sale_sku *sku = &tally->sku;
    for (unsigned action = 0; action < SALE_ACTIONS; action++) {
        sku->units[action] = level_clip((wide)sku->units[action] + units[action]);
    }
    sku->exchanged += own->exchanged;
    sku->refund = level_clip((wide)sku->refund + money.refunded);
    sku->list = money_given(&own->list) ? sale_price_of(&own->list) : sku->list;
    tally->return_ms =
        own->return_ms > tally->return_ms ? own->return_ms : tally->return_ms;
    tally->priced = tally->priced || money.priced;
    tally->total.nanos +=
        (wide_money)(money.paid - money.refunded) * reporting->details.minor_unit;
    money_sum_add(&tally->total, &own->list, money.priced ? 0 : kept);
    money_sum_add(&tally->cost, &own->cost,
                  is_kit && !money_given(&own->cost) ? 0 : kept);
}

static struct sku_tally tally_sku(const struct reporting *reporting,
                                  const struct sale_sku *had)
{
    const struct hold_row *hold = reporting->sale->hold;
    struct sku_tally tally = {.sku = {.sku_hash = had->sku_hash, .list = had->list},
                              .total.currency = reporting->details.currency};
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (hold->lines[i].sku->node.hash == had->sku_hash &&
            hold->lines[i].kit_role < KIT_ROLE_PART) {
            tally_line(reporting, i, &tally);
        }
    }
    tally.sku.total = money_sum_per(&tally.total, tally.priced);
    tally.sku.cost = money_sum_per(&tally.cost, sku_kept(&tally.sku));
    return tally;
}

/* --- Lines ----------------------------------------------------------------------------------- */

static void line_state(struct sale_line *line, int64_t kept, wide_money nanos)
{
    line->value.flags |= SALE_HAS_TOTAL;
    line->value.kept = kept;
    line->value.total_units = level_clip(nanos / MONEY_NANOS);
    line->value.total_nanos = (int32_t)(nanos % MONEY_NANOS);
}

/* A time of 0 is that of the order. */
static struct sale_line line_dated(struct sale_line line, bool dated, int64_t at_ms)
{
    line.value.flags |= dated ? SALE_DATED : 0;
    line.at_ms = dated ? at_ms : line.at_ms;
    return line;
}

/* The units of the lines to add. A count that has fallen is made up for by a purchase or a cancellation. */
static void difference_units(const struct sale_sku *had, const struct sale_sku *has,
                             int64_t out[SALE_ACTIONS])
{
    out[SALE_RETURNED] = growth(had->units[SALE_RETURNED], has->units[SALE_RETURNED]);
    /* A parcel that is sent again needs no line at all. */
    out[SALE_CANCELLED] =
        has->exchanged > had->exchanged
            ? 0
            : growth(had->units[SALE_CANCELLED], has->units[SALE_CANCELLED]);
    const int64_t left = sku_kept(had) - out[SALE_CANCELLED] - out[SALE_RETURNED];
    out[SALE_BOUGHT] = growth(left, sku_kept(has));
    out[SALE_CANCELLED] += growth(sku_kept(has), left);
}

static void report_priced(const struct reporting *reporting, const struct sale_sku *had,
                          const struct sale_sku *has,
                          struct sale_line lines[SALE_RENAMED],
                          const int64_t units[SALE_ACTIONS])
{
    const int64_t minor_unit = reporting->details.minor_unit;
    const wide_money before = price_nanos(&had->total), after = price_nanos(&has->total);
    const bool known = had->total.currency[0] != '\0' || sku_kept(had) == 0;
    struct money_split refund = {growth(had->refund, has->refund),
                                 units[SALE_CANCELLED] + units[SALE_RETURNED]};
    if (units[SALE_BOUGHT] == 0 && before > after) {
        refund.amount = level_clip(
            (before - after) / minor_unit); /* also what an exchange has carried off */
    }
    wide_money total =
        after + (refund.weight > 0 ? (wide_money)refund.amount * minor_unit : 0);
    int64_t kept = sku_kept(had) + units[SALE_BOUGHT];
    for (unsigned action = 0; action < SALE_ACTIONS; action++) {
        wide_money value;
        if (units[action] == 0) {
            continue;
        }
        if (action == SALE_BOUGHT) {
            value =
                known && total >= before ? total - before : total / kept * units[action];
        } else {
            value = (wide_money)money_split_take(&refund, units[action]) * minor_unit;
            total -= value;
            kept -= units[action];
        }
        line_state(&lines[action], kept, total);
        sale_add_value(reporting->sale, lines[action], has->total.currency, minor_unit,
                       value, units[action]);
    }
    const bool revalued = known
                              ? before != after
                              : reporting->details.recorded || has->refund != had->refund;
    if ((units[SALE_BOUGHT] | units[SALE_CANCELLED] | units[SALE_RETURNED]) == 0 &&
        (revalued ||
         (reporting->details.recorded && !price_equal(&had->cost, &has->cost)))) {
        lines[SALE_ADJUSTED].price = has->total;
        line_state(&lines[SALE_ADJUSTED], kept, after);
        sale_add_line(reporting->sale, lines[SALE_ADJUSTED], 1);
    }
}

/* A stated or exchanged unit belongs to the day of the order. A correction must not precede its purchase, so it is
 * backdated only if no edit has added one. */
static void report_sku(const struct reporting *reporting, struct sale_sku had,
                       const struct sku_tally *tally, struct slice sku_id, bool exchanges)
{
    const struct sale_sku *has = &tally->sku;
    const bool recorded = reporting->details.recorded,
               one_purchase = reporting->details.one_purchase;
    const bool backdates = one_purchase && (recorded || has->exchanged > had.exchanged);
    const struct sale_line now = {.version = reporting->version,
                                  .sku_id = sku_id,
                                  .sku_hash = has->sku_hash,
                                  .at_ms = reporting->now_ms};
    struct sale_line lines[SALE_RENAMED] = {
        [SALE_BOUGHT] = reporting->first
                            ? line_dated(now, recorded, reporting->order.create_ms)
                            : line_dated(now, one_purchase || exchanges, 0),
        [SALE_CANCELLED] = line_dated(now, backdates, 0),
        [SALE_RETURNED] = line_dated(now, backdates, tally->return_ms),
        [SALE_ADJUSTED] = line_dated(now, backdates, tally->return_ms)};
    int64_t units[SALE_ACTIONS];
    for (unsigned action = 0; action < SALE_RENAMED; action++) {
        lines[action].action = action;
    }
    /* A purchase keeps its currency and, once it has one, its total. Otherwise it is replaced. */
    const struct sale_price *price = had.total.currency[0] != '\0' ? &had.total
                                     : recorded && tally->priced   ? &had.list
                                                                   : &has->total;
    if (!currency_equal(price->currency, has->total.currency)) {
        sale_add_line(reporting->sale, lines[SALE_CANCELLED], sku_kept(&had));
        sale_add_line(reporting->sale,
                      line_dated(lines[SALE_ADJUSTED], true, lines[SALE_CANCELLED].at_ms),
                      sku_kept(&had) == 0 && price_nanos(&had.total) > 0);
        had.units[SALE_BOUGHT] -= sku_kept(&had);
        had.total = (struct sale_price){0};
    }
    difference_units(&had, has, units);
    if (has->total.currency[0] != '\0' && reporting->details.minor_unit > 0 &&
        (reporting->changed || (units[SALE_CANCELLED] | units[SALE_RETURNED]) != 0)) {
        report_priced(reporting, &had, has, lines, units);
        return;
    }
    had.list = has->list;
    sale_add_bought(reporting->sale, &had, lines[SALE_BOUGHT],
                    had.units[SALE_BOUGHT] + units[SALE_BOUGHT]);
    sale_add_line(reporting->sale, lines[SALE_CANCELLED], units[SALE_CANCELLED]);
    sale_add_line(reporting->sale, lines[SALE_RETURNED], units[SALE_RETURNED]);
}

/* The line for what the order has charged beside its SKUs, which is negative for a credit. */
static void sale_add_money(struct sale_row *sale, const struct sale_sku *sum,
                           struct sale_line line)
{
    const wide_money nanos = price_nanos(&sum->total);
    const struct inventory_money amount =
        money_of(sum->total.currency, nanos < 0 ? -nanos : nanos);
    line.action = SALE_ADJUSTED;
    line.sku_id = slice_from_string(ORDER_MONEY_SKU);
    line.sku_hash = sum->sku_hash;
    line.price = sale_price_of(&amount);
    line.value.flags |= nanos < 0 ? SALE_CREDIT : SALE_CHARGE;
    sale_add_line(sale, line, 1);
}

/* Lines of money alone and credits count for the buyer's spend, and are no purchases. */
static void report_money(const struct reporting *reporting, uint64_t key, bool report)
{
    struct sale_row *sale = reporting->sale;
    bool reported = false;
    wide amount = 0;
    for (uint32_t i = 0; i < reporting->order.line_count; i++) {
        const struct inventory_hold_line *line = &reporting->order.lines[i];
        const struct line_details *own = &reporting->details.lines[i];
        amount +=
            (order_line_is_money(line->sku_id, line->granted) ? line_pieces_sum(own).value
                                                              : 0) -
            own->credit;
    }
    for (uint32_t i = 0; i < sale->sku_count; i++) {
        reported = reported || sale->skus[i].sku_hash == key;
    }
    if (amount == 0 && !reported) {
        return;
    }
    const struct inventory_money size =
        order_amount(&reporting->details, level_clip(amount < 0 ? -amount : amount));
    struct sale_price total = sale_price_of(&size);
    struct sale_sku *sum = sale_sku_get(sale, key);
    total.units *= amount < 0 ? -1 : 1;
    total.nanos *= amount < 0 ? -1 : 1;
    if (!price_equal(&sum->total, &total)) {
        sum->total = total;
        sale->unsaved = true;
        if (report) {
            sale_add_money(sale, sum,
                           line_dated((struct sale_line){.version = reporting->version},
                                      true,
                                      reporting->first ? reporting->order.create_ms : 0));
        }
    }
}

static uint64_t sale_money_key(const struct inventory *inventory)
{
    return state_hash(inventory, slice_from_string(ORDER_MONEY_SKU));
}

static uint64_t sale_version(const struct inventory *inventory,
                             const struct sale_row *sale)
{
    const uint64_t index = inventory->apply.position.index;
    return sale->next_version > index ? sale->next_version : index;
}

static bool sku_equal(const struct sale_sku *a, const struct sale_sku *b)
{
    return memcmp(a->units, b->units, sizeof a->units) == 0 && a->refund == b->refund &&
           a->exchanged == b->exchanged && price_equal(&a->list, &b->list) &&
           price_equal(&a->total, &b->total) && price_equal(&a->cost, &b->cost);
}

static bool line_repeats_sku(const struct hold_row *hold, uint32_t index)
{
    for (uint32_t i = index; i-- > 0;) {
        if (hold->lines[i].sku->node.hash == hold->lines[index].sku->node.hash) {
            return true;
        }
    }
    return false;
}

void sale_follow_details(struct inventory *inventory, struct sale_row *sale, bool report)
{
    const struct hold_row *hold = sale->hold;
    const size_t size = sale->lines.size;
    struct reporting reporting = {.sale = sale,
                                  .changed = order_details_head(hold->details).valued ||
                                             prices_need_whole_cart(hold->prices),
                                  .first = true,
                                  .version = sale_version(inventory, sale),
                                  .now_ms = inventory->log_ms};
    uint8_t block[SALE_BLOCK_BYTES];
    struct arena arena;
    wide exchanged = 0;
    arena_init(&arena, block, sizeof block, 0);
    view_hold_row(hold, &arena, &reporting.order);
    order_details_of(&reporting.order, &arena, &reporting.details);
    for (uint32_t i = 0; i < sale->sku_count; i++) {
        reporting.first = reporting.first && sale->skus[i].units[SALE_BOUGHT] == 0;
        exchanged -= sale->skus[i].exchanged;
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        exchanged += reporting.details.lines[i].exchanged;
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (line_repeats_sku(hold, i) ||
            order_line_is_money(hold->lines[i].sku->node.id, hold->lines[i].granted)) {
            continue; /* a tally covers all lines of its SKU */
        }
        struct sale_sku *sku = sale_sku_get(sale, hold->lines[i].sku->node.hash);
        const struct sale_sku had = *sku;
        const struct sku_tally tally = tally_sku(&reporting, &had);
        if (!sku_equal(&had, &tally.sku)) {
            *sku = tally.sku;
            sale->unsaved = true;
            if (report) {
                report_sku(&reporting, had, &tally, hold->lines[i].sku->node.id,
                           exchanged > 0);
            }
        }
    }
    if (reporting.details.recorded && rule_applies(inventory, RULE_ORDER_REPORTS)) {
        report_money(&reporting, sale_money_key(inventory), report);
    }
    if (sale->lines.size > size && reporting.version > inventory->apply.position.index) {
        sale->next_version = reporting.version + 1;
    }
    arena_close(&arena);
}

/* --- Another buyer --------------------------------------------------------------------------- */

static void sale_add_moved(struct sale_row *sale, const struct sale_sku *sku,
                           struct sale_line line)
{
    const struct hold_row *hold = sale->hold;
    const int64_t kept = sku_kept(sku);
    const struct money_sum total = {.currency = sku->total.currency,
                                    .nanos = price_nanos(&sku->total)};
    for (uint32_t i = 0; i < hold->line_count && line.sku_id.size == 0; i++) {
        line.sku_id = hold->lines[i].sku->node.hash == sku->sku_hash
                          ? hold->lines[i].sku->node.id
                          : line.sku_id;
    }
    line.action = kept > 0 ? SALE_CANCELLED : SALE_ADJUSTED;
    line.sku_hash = sku->sku_hash;
    line.price = sku->list;
    if (total.currency[0] != '\0') {
        line.price = money_sum_per(&total, kept > 0 ? kept : 1);
        line_state(&line, kept, total.nanos);
    }
    /* Also if it was refunded in full, because a later fee needs a purchase to stay with. */
    sale_add_line(sale, line,
                  kept > 0 ? kept : total.nanos > 0 || sku->units[SALE_BOUGHT] > 0);
}

void sale_rename(struct inventory *inventory, struct sale_row *sale, struct slice buyer,
                 int64_t order_ms)
{
    const struct sale_line renamed = {.version = sale_version(inventory, sale),
                                      .action = SALE_RENAMED,
                                      .sku_id = buyer,
                                      .sku_hash = sale->bucket,
                                      .quantity = 1,
                                      .at_ms = order_ms,
                                      .value.flags = SALE_DATED};
    const struct sale_line moved =
        line_dated((struct sale_line){.version = renamed.version,
                                      .at_ms = inventory->log_ms,
                                      .value.flags = SALE_MOVED},
                   order_details_head(sale->hold->details).one_purchase, 0);
    sale_line_encode(&sale->lines, &renamed);
    for (uint32_t i = 0; i < sale->sku_count; i++) {
        const bool money = sale->skus[i].sku_hash == sale_money_key(inventory) &&
                           sale->skus[i].units[SALE_BOUGHT] == 0;
        (money ? sale_add_money : sale_add_moved)(sale, &sale->skus[i], moved);
    }
    if (sale_line_changes_bucket(&renamed)) {
        sale->bucket = sale_buyer_bucket(buyer);
        sale->sku_count = 0; /* its shard gets a first report */
    }
    if (sale_line_changes_bucket(&renamed) ||
        renamed.version > inventory->apply.position.index) {
        sale->next_version = renamed.version + 1;
    }
    sale_send(inventory, sale);
}
