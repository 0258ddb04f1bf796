/* SPDX-License-Identifier: Apache-2.0 */
/* Makes one order of its reports: which lines it has, and what they were paid and refunded. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_reports.h"

/* Edits in Souk, then the order's source, then those who state totals, then the rest. */
static int report_rank(const struct order_statement *report)
{
    return reporter_is_local(report->reporter) ? 0
           : report->reporter.size == 0        ? 1
           : report->sells                     ? 2
                                               : 3;
}

static int report_compare(const void *left, const void *right)
{
    const struct order_statement *a = left, *b = right;
    return report_rank(a) != report_rank(b) ? report_rank(a) - report_rank(b)
                                            : slice_compare(a->reporter, b->reporter);
}

/* --- Lines ----------------------------------------------------------------------------------- */

/* What the report of a merged line has said of its returns. */
struct line_origin {
    int64_t returned;
    int64_t update_ms;
};

struct merging {
    struct order_statement *order;
    struct line_origin *origins;
    struct fact_list claims;
    struct arena *arena;
};

/* The line among the first `count` that this one repeats. Only a seller's references tell lines apart. */
static uint32_t merging_find(const struct order_statement *order, uint32_t count,
                             const struct stated_line *line, bool sells)
{
    uint32_t found = FACT_NO_LINE;
    for (uint32_t i = 0; i < count; i++) {
        const struct stated_line *has = &order->lines[i];
        if (!slice_equal(has->sku_id, line->sku_id) ||
            (sells &&
             (has->kit_role >= KIT_ROLE_PART) != (line->kit_role >= KIT_ROLE_PART))) {
            continue;
        }
        if (slice_equal(has->reference, line->reference)) {
            return i;
        }
        if (found == FACT_NO_LINE && !stated_is_money(line) &&
            (!sells || has->reference.size == 0 || line->reference.size == 0)) {
            found = i;
        }
    }
    return found;
}

/* A repeated line adds its excess of cancelled units and of refunds. */
static void merging_repeat(struct order_statement *order, uint32_t count, uint32_t index,
                           const struct stated_line *line)
{
    struct stated_line *has = &order->lines[index];
    wide cancelled = line->units[STATED_CANCELLED],
         refunded = line->has_refund ? line->refunded : 0;
    for (uint32_t i = 0; i < count && (cancelled > 0 || refunded > 0); i++) {
        const struct stated_line *other = &order->lines[i];
        if (slice_equal(other->sku_id, has->sku_id) &&
            slice_equal(other->reference, has->reference)) {
            cancelled -= other->units[STATED_CANCELLED];
            refunded -= other->refunded;
        }
    }
    if (cancelled > 0) {
        has->units[STATED_CANCELLED] +=
            units_min((int64_t)cancelled,
                      has->units[STATED_QUANTITY] - has->units[STATED_CANCELLED]);
    }
    if (refunded > 0) {
        has->refunded += (int64_t)refunded;
        has->has_refund = true;
    }
}

/* Returns the merged line of each of the report's, or FACT_NO_LINE. */
static uint32_t *merging_add_lines(struct merging *merging,
                                   const struct order_statement *report)
{
    struct order_statement *order = merging->order;
    const uint32_t count = order->line_count;
    uint32_t *places =
        arena_alloc(merging->arena, (report->line_count + 1) * sizeof *places);
    for (uint32_t i = 0; i < report->line_count; i++) {
        struct stated_line line = report->lines[i];
        const bool part = line.kit_role >= KIT_ROLE_PART;
        const uint32_t kit = part ? places[line.kit_role - KIT_ROLE_PART] : FACT_NO_LINE;
        const bool of_new_kit = kit != FACT_NO_LINE && kit >= count;
        const bool empty = reporter_is_local(report->reporter) &&
                           (line.units[STATED_QUANTITY] | line.paid | line.refunded) == 0;
        places[i] =
            of_new_kit ? FACT_NO_LINE : merging_find(order, count, &line, report->sells);
        if (places[i] != FACT_NO_LINE) {
            merging_repeat(order, count, places[i], &line);
        } else if (!empty && (!part || of_new_kit) &&
                   order->line_count <= INVENTORY_HOLD_LINES_MAX) {
            merging->origins[order->line_count] =
                (struct line_origin){line.units[STATED_RETURNED], report->update_ms};
            line.kit_role = part ? (uint16_t)(KIT_ROLE_PART + kit) : line.kit_role;
            line.id = count == 0 ? line.id : 0;
            line.facts = (struct fact_list){0};
            if (line.kit_role != KIT_ROLE_KIT) {
                line.units[STATED_SHIPPED] = line.units[STATED_RETURNED] =
                    line.units[STATED_LOST] = line.units[STATED_DAMAGED] = 0;
            }
            places[i] = order->line_count;
            order->lines[order->line_count++] = line;
        }
    }
    return places;
}

static void merging_add(struct merging *merging, const struct order_statement *report,
                        uint32_t rank)
{
    const uint32_t *places = merging_add_lines(merging, report);
    FACTS_EACH (fact, report->facts) {
        struct order_fact claim = *fact;
        if (fact_is_counted(fact) && fact->line < report->line_count) {
            claim.reference = report->lines[fact->line].reference;
            claim.location_id =
                fact_returns(fact) && (report->sells || claim.location_id.size > 0)
                    ? claim.location_id
                    : report->lines[fact->line].location_id;
        }
        claim.on_site =
            fact_is_counted(fact) && !report->sells && claim.location_id.size > 0;
        claim.line = fact->line < report->line_count ? places[fact->line] : FACT_NO_LINE;
        claim.mark = rank;
        facts_add(&merging->claims, claim, merging->arena);
    }
}

/* A kit's counts follow its parts, as in a hold. */
static void merging_count_kit(struct order_statement *order, uint32_t kit)
{
    int64_t *units = order->lines[kit].units;
    const int64_t kits = units[STATED_QUANTITY];
    int64_t cancelled = kits, closed = kits, given_up = kits;
    for (uint32_t i = kit + 1; i < order->line_count; i++) {
        const int64_t *part = order->lines[i].units;
        if (order->lines[i].kit_role == KIT_ROLE_PART + kit &&
            part[STATED_QUANTITY] > 0) {
            cancelled = units_min(cancelled, money_share(kits, part[STATED_CANCELLED],
                                                         part[STATED_QUANTITY]));
            closed = units_min(
                closed, money_share(kits, part[STATED_CANCELLED] + part[STATED_SHIPPED],
                                    part[STATED_QUANTITY]));
            given_up = units_min(
                given_up,
                money_share(kits, part[STATED_CANCELLED] + part[STATED_RETURNED],
                            part[STATED_QUANTITY]));
        }
    }
    units[STATED_CANCELLED] = cancelled;
    units[STATED_SHIPPED] = closed - cancelled;
    units[STATED_RETURNED] = given_up - cancelled;
    units[STATED_LOST] = units_min(units[STATED_LOST], units[STATED_RETURNED]);
    units[STATED_DAMAGED] =
        units_min(units[STATED_DAMAGED], units[STATED_RETURNED] - units[STATED_LOST]);
}

/* --- Money ----------------------------------------------------------------------------------- */

int64_t order_line_default_refund(const struct stated_line *line)
{
    const int64_t paid_units = line->units[STATED_QUANTITY] - line->exchanged;
    wide kept = line->units[STATED_QUANTITY] - line->units[STATED_CANCELLED] -
                line->units[STATED_RETURNED],
         stated = 0;
    FACTS_EACH (fact, line->facts) {
        kept += fact->has_refund ? fact->quantity : 0;
        stated += fact->refund;
    }
    return level_clip(
        stated + line->paid -
        money_share(line->paid, units_min(level_clip(kept), paid_units), paid_units));
}

/* A stated refund holds, unless more was refunded for returns that its reporter does not count yet. */
static int64_t merging_refund(const struct stated_line *line, struct line_origin origin)
{
    wide stated = 0, returned = 0, local = 0, later = line->refunded;
    FACTS_EACH (fact, line->facts) {
        stated += fact->refund;
        later +=
            origin.update_ms != 0 && fact->time_ms > origin.update_ms ? fact->refund : 0;
        returned += fact_returns(fact) ? fact->quantity : 0;
        local += fact_returns(fact) && !fact->unsold &&
                         reporter_is_local(fact->reporter) && origin.update_ms != 0 &&
                         fact->time_ms >= origin.update_ms
                     ? fact->quantity
                     : 0;
    }
    if (line->has_refund) {
        stated += local > 0 ? money_share(line->paid, (int64_t)local,
                                          line->units[STATED_QUANTITY])
                            : 0;
        later = later < line->paid ? later : line->paid;
        stated = later > stated ? later : stated;
        return returned > origin.returned && stated > line->refunded ? level_clip(stated)
                                                                     : line->refunded;
    }
    const wide refund =
        (wide)line->refunded + order_line_default_refund(line) - line->baseline;
    return refund < 0 ? 0
           : stated == 0 && line->refunded <= line->paid && refund > line->paid
               ? line->paid
               : level_clip(refund);
}

/* The refund of the whole order adds only its excess over those of the lines. */
static void merging_refund_order(struct order_statement *order, int64_t refund)
{
    const struct stated_line own = {.sku_id = slice_from_string(ORDER_MONEY_SKU),
                                    .reference =
                                        slice_from_string(ORDER_REFUND_REFERENCE),
                                    .priced = true};
    uint32_t index = merging_find(order, order->line_count, &own, true);
    for (uint32_t i = 0; i < order->line_count; i++) {
        refund -= i != index ? units_min(refund, order->lines[i].refunded) : 0;
    }
    if (index == FACT_NO_LINE && refund > 0) {
        index = order->line_count++;
    }
    if (index != FACT_NO_LINE) {
        order->lines[index] = own;
        order->lines[index].refunded = refund;
    }
}

/* A report's refund cannot include what others have refunded for later returns. */
static int64_t report_refund(const struct order_statement *report,
                             const struct order_statement *order)
{
    wide refund = report->refund, paid = 0;
    for (uint32_t i = 0;
         report->refund > 0 && report->update_ms != 0 && i < order->line_count; i++) {
        paid += order->lines[i].paid;
        FACTS_EACH (fact, order->lines[i].facts) {
            refund +=
                fact->time_ms > report->update_ms && facts_units(report->facts, fact) == 0
                    ? fact->refund
                    : 0;
        }
    }
    return refund <= paid ? level_clip(refund) : report->refund;
}

static bool report_has_money(const struct order_statement *report)
{
    bool has = report->has_refund;
    for (uint32_t i = 0; i < report->line_count; i++) {
        has = has || report->lines[i].priced;
    }
    FACTS_EACH (fact, report->facts) {
        has = has || fact->has_refund;
    }
    return has && report->minor_unit != 0;
}

/* --- The order ------------------------------------------------------------------------------- */

/* Each field comes from the first report that has it. */
static bool merging_head(const struct order_reports *reports,
                         struct order_statement *order)
{
    bool has_currency = false;
    order->order_ms = order->end_ms = order->refund = 0;
    order->end_state = HOLD_STATE_UNSPECIFIED;
    order->has_refund = false;
    for (uint32_t i = reports->count; i-- > 0;) {
        const struct order_statement *report = &reports->at[i];
        order->order_ms = report->order_ms != 0 ? report->order_ms : order->order_ms;
        order->end_ms = report->end_ms != 0 ? report->end_ms : order->end_ms;
        order->end_state = report->end_state != HOLD_STATE_UNSPECIFIED ? report->end_state
                                                                       : order->end_state;
        const int64_t refund = report_refund(report, order);
        order->refund = refund > order->refund ? refund : order->refund;
        order->has_refund |= report->has_refund;
        if (!report_has_money(report)) {
            continue;
        }
        if (has_currency && !currency_equal(order->currency, report->currency)) {
            return false;
        }
        has_currency = true;
        memcpy(order->currency, report->currency, sizeof order->currency);
        order->minor_unit = report->minor_unit;
    }
    return true;
}

/* An order of money or returns alone has nothing to ship, and was not cancelled. */
static void merging_end(struct order_statement *order)
{
    bool open = false, has_units = false, has_other = false;
    for (uint32_t i = 0; i < order->line_count; i++) {
        const struct stated_line *line = &order->lines[i];
        open |= line->units[STATED_SHIPPED] + line->units[STATED_CANCELLED] <
                line->units[STATED_QUANTITY];
        has_units |= line->units[STATED_QUANTITY] > 0;
        has_other |= line->facts.count > 0 || line->paid != line->refunded;
    }
    if (open) {
        order->end_state = HOLD_STATE_UNSPECIFIED;
        order->end_ms = 0;
    } else if (!has_units && has_other && order->end_state == HOLD_STATE_UNSPECIFIED) {
        order->end_state = HOLD_STATE_FULFILLED;
    }
}

bool order_reports_merge(struct order_reports *reports, struct order_statement *order,
                         struct arena *arena)
{
    struct merging merging = {.order = order, .arena = arena};
    const bool only_counters = reports->count == 1 && order->facts.count == 0;
    size_t room = 2;
    qsort(reports->at, reports->count, sizeof *reports->at, report_compare);
    for (uint32_t i = 0; i < reports->count; i++) {
        room += reports->at[i].line_count + reports->at[i].facts.count;
    }
    merging.origins = arena_zalloc(arena, room * sizeof *merging.origins);
    order->lines = arena_alloc(arena, room * sizeof *order->lines);
    order->line_count = 0;
    order->facts = (struct fact_list){0};
    /* Of shipments and returns, those who handle the goods know more than those who sell them. */
    for (uint32_t i = 0; i < reports->count; i++) {
        merging_add(&merging, &reports->at[i],
                    report_rank(&reports->at[i]) == 0 ? 0 : reports->count - i);
    }
    const uint32_t stated_count = order->line_count;
    order_facts_merge(merging.claims, order, arena);
    for (uint32_t i = stated_count; i < order->line_count; i++) {
        order->lines[i].priced =
            order->lines[0].priced; /* nobody has charged for these units */
    }
    for (uint32_t i = 0; i < order->line_count; i++) {
        struct stated_line *line = &order->lines[i];
        if (line->kit_role != KIT_ROLE_KIT) {
            line->refunded = merging_refund(line, merging.origins[i]);
            line->priced |= line->units[STATED_QUANTITY] == 0 && line->refunded > 0;
        } else if (!only_counters) {
            merging_count_kit(order, i);
        }
    }
    const bool one_currency = merging_head(reports, order);
    if (order->has_refund) {
        merging_refund_order(order, order->refund);
    }
    /* An order needs a line, also if its first reporter has withdrawn all that it had stated. */
    if (order->line_count == 0 && order->absent) {
        order->lines[order->line_count++] =
            (struct stated_line){.sku_id = slice_from_string(ORDER_MONEY_SKU)};
    }
    merging_end(order);
    return one_currency;
}
