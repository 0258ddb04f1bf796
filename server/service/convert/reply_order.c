/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "server/service/convert/order_convert.h"
#include "server/service/convert/reply_fields.h"
#include "shard/base/currency.h"
#include "shard/inventory/order_reports.h"
#include "shard/inventory/order_restate.h"
#include "shard/inventory/prices.h"

enum {
    ORDER_FIELDS_COMPARED = 2,
    TIME_TOLERANCE_MS = 60 * 1000, /* for a clock that was ahead */
    DETAILS_SCRATCH_BYTES = 4096,
    VALUE_TEXT_BYTES = 48,
    LINE_FIELDS_COMPARED = STATED_COUNT_COUNT + 2,
};

/* clang-format off */
static REPLY_FIELDS(reply_line_sale, line_details, LineSale, line_sale,
    (MONEY, unit_list_price, list) (MONEY, unit_cost, cost) (NUMBER, lost) (NUMBER, damaged)
    (NUMBER, exchanged) (TIME, ship_time, ship_ms) (TIME, return_time, return_ms))

static REPLY_FIELDS(reply_difference, stated_line, OrderDifference, order_difference,
    (TEXT, reference) (TEXT, sku_id) (TEXT, location_id))
    
static REPLY_FIELDS(reply_fact, order_fact, OrderFact, order_fact,
    (TEXT, id) (TEXT, sku_id) (NUMBER, quantity) (TIME, time, time_ms) (TEXT, location_id) (TEXT, reference)
    (TEXT, lot, trace.lot) (TEXT, reporter) (NUMBER, version))
    /* clang-format on */

    static Souk__V1__Money *reply_order_amount(struct reply *reply,
                                               const struct order_details *details,
                                               int64_t amount)
{
    const struct inventory_money money = order_amount(details, amount);
    return reply_money(reply, &money);
}

static void reply_sold_line(struct reply *reply, const struct inventory_hold *hold,
                            const struct order_details *details, uint32_t index,
                            Souk__V1__HoldLine *out)
{
    const struct line_money money = order_line_money(hold, details, index);
    const uint16_t role = hold->lines[index].kit_role;
    /* A part's share may still depend on a price that another shard has yet to report. */
    const bool known = role < KIT_ROLE_PART || !hold->unsettled ||
                       money_given(&details->lines[index].list) || details->recorded;
    out->line_id = hold->details.size > 0 ? details->lines[index].id : 0;
    out->sale = reply_line_sale(reply, &details->lines[index]);
    if (out->sale != NULL && role >= KIT_ROLE_PART) {
        out->sale->kit_line_id = details->lines[role - KIT_ROLE_PART].id;
        out->sale->kit_position = (uint32_t)(role - KIT_ROLE_PART) + 1;
    }
    if (out->sale != NULL && money.priced && known) {
        out->sale->total = reply_order_amount(reply, details, money.paid);
        out->sale->refund = reply_order_amount(reply, details, money.refunded);
    }
}

/* Each quoted line gets the refunds of the lines that it has priced. */
static void reply_quoted_refunds(struct reply *reply, const struct inventory_hold *hold,
                                 const struct order_details *details,
                                 Souk__V1__Hold *message)
{
    struct price_reader reader;
    struct price_item quoted;
    prices_open(&reader, hold->prices);
    for (size_t p = 0;
         p < message->n_prices && prices_next_of(&reader, PRICE_LINE, &quoted); p++) {
        int64_t refunded = 0;
        for (uint32_t i = 0; i < hold->line_count; i++) {
            refunded += order_line_quoted_by(hold, details, i, &quoted)
                            ? order_line_money(hold, details, i).refunded
                            : 0;
        }
        if (message->prices[p]->totals != NULL) {
            message->prices[p]->totals->refund =
                details->recorded ? NULL : reply_order_amount(reply, details, refunded);
        }
    }
}

/* A recorded order states no discounts, so its subtotal is its total. */
static Souk__V1__Totals *reply_order_totals(struct reply *reply,
                                            const struct inventory_hold *hold,
                                            const struct order_details *details,
                                            const Souk__V1__Totals *quoted)
{
    const struct line_money money = order_money(details);
    const bool discounted = quoted != NULL && !details->recorded;
    REPLY_BEGIN(reply, totals, Totals, totals);
    totals->total = reply_order_amount(reply, details, money.paid);
    totals->refund = reply_order_amount(reply, details, money.refunded);
    totals->subtotal = discounted ? quoted->subtotal : totals->total;
    totals->discount =
        discounted ? quoted->discount : reply_order_amount(reply, details, 0);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (hold->lines[i].kit_role < KIT_ROLE_PART &&
            !order_line_money(hold, details, i).priced &&
            __builtin_add_overflow(totals->unpriced_quantity, hold->lines[i].granted,
                                   &totals->unpriced_quantity)) {
            totals->unpriced_quantity = INT64_MAX;
        }
    }
    return totals;
}

static void reply_facts(struct reply *reply, const struct inventory_hold *hold,
                        const struct order_details *details, struct arena *scratch,
                        Souk__V1__Hold *message)
{
    struct order_reports reports;
    order_reports_of(hold, scratch, &reports);
    const struct slice state = order_reports_export(hold, scratch);
    message->report_state.data = state.size > 0 ? reply_alloc(reply, state.size) : NULL;
    if (message->report_state.data != NULL) {
        memcpy(message->report_state.data, state.data, state.size);
        message->report_state.len = state.size;
    }
    wide_money(*units)[2] = arena_zalloc(scratch, (hold->line_count + 1) * sizeof *units);
    REPLY_ROOM(reply, message->shipments, reports.applied.count);
    REPLY_ROOM(reply, message->returns, reports.applied.count);
    FACTS_EACH (fact, reports.applied) {
        const struct order_statement *report =
            order_report_find(&reports, fact->reporter);
        if (fact->quantity == 0 || report == NULL ||
            (fact_is_counted(fact) && fact->reporter.size == 0)) {
            continue;
        }
        /* The response to a retry has the counts of its first attempt. */
        const struct inventory_hold_line *line = &hold->lines[fact->line];
        wide_money *shown = &units[fact->line][fact_returns(fact)];
        *shown += fact->unsold ? 0 : fact->quantity;
        if (*shown >
            (fact_returns(fact) ? line->returned : inventory_line_shipped(line))) {
            continue;
        }
        fact->version = report->version;
        fact->reporter = fact->reporter.size > 0 ? fact->reporter : details->source;
        fact->version = fact->reporter.size > 0 ? fact->version : 0;
        fact->location_id = fact->location_id.size > 0
                                ? fact->location_id
                                : hold->lines[fact->line].location_id;
        Souk__V1__OrderFact *out = reply_fact(reply, fact);
        const size_t serials =
            (size_t)serials_in_common(fact->trace.serials, fact->trace.serials);
        if (reply->failed) {
            return;
        }
        out->condition = (Souk__V1__ReturnCondition)fact->kind;
        out->refund =
            fact->has_refund ? reply_order_amount(reply, details, fact->refund) : NULL;
        REPLY_EACH(reply, out, serials, serials,
                   reply_text(reply, inventory_serial_next(&fact->trace.serials)));
        *(fact_returns(fact) ? &message->returns[message->n_returns++]
                             : &message->shipments[message->n_shipments++]) = out;
    }
}

void reply_hold_details(struct reply *reply, const struct inventory_hold *hold,
                        Souk__V1__Hold *message)
{
    const bool sold = hold_state_sold(hold->state);
    uint8_t block[DETAILS_SCRATCH_BYTES];
    struct order_details details;
    struct arena scratch;
    if (reply->failed ||
        (hold->details.size == 0 && (!sold || message->totals == NULL))) {
        return;
    }
    arena_init(&scratch, block, sizeof block, 0);
    order_details_of(hold, &scratch, &details);
    message->source = reply_text(reply, details.source);
    message->order_number = reply_text(reply, details.number);
    message->version = details.version;
    if (details.end_ms != 0 && hold->end_ms != 0) {
        message->end_time = reply_time(
            reply, details.end_ms > hold->create_ms ? details.end_ms : hold->create_ms);
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        message->lines[i]->reference = reply_text(reply, details.lines[i].reference);
        if (line->kit_role == KIT_ROLE_KIT) {
            order_restate_kit(&details.lines[i],
                              inventory_line_cancelled(line, hold->state),
                              line->returned);
        }
        if (sold && order_line_is_money(line->sku_id, line->granted)) {
            message->lines[i]->sku_id = reply_string(reply, "");
        }
        if (sold) {
            reply_sold_line(reply, hold, &details, i, message->lines[i]);
        }
    }
    if (details.reports.size > 0) {
        reply_facts(reply, hold, &details, &scratch, message);
    }
    if (details.minor_unit != 0 && order_details_head(hold->details).valued) {
        reply_quoted_refunds(reply, hold, &details, message);
        message->totals = reply_order_totals(reply, hold, &details, message->totals);
    }
    arena_close(&scratch);
}

/* --- Differences ----------------------------------------------------------------------------- */

/* The counts come first, then the total and the refund. */
static void line_value_text(const struct stated_line *line, const char *currency,
                            unsigned field, char out[VALUE_TEXT_BYTES])
{
    if (field < STATED_COUNT_COUNT) {
        snprintf(out, VALUE_TEXT_BYTES, "%" PRId64, line->units[field]);
        return;
    }
    out[0] = '\0';
    if (line->priced && line->kit_role != KIT_ROLE_KIT) {
        char digits[VALUE_TEXT_BYTES / 2];
        const int decimals = (int)(currency_decimals(currency) % 10);
        const int whole =
            snprintf(digits, sizeof digits, "%0*" PRId64, decimals + 1,
                     field == STATED_COUNT_COUNT ? line->paid : line->refunded) -
            decimals;
        snprintf(out, VALUE_TEXT_BYTES, "%.*s%s%.9s %.3s", whole, digits,
                 decimals > 0 ? "." : "", digits + whole, currency);
    }
}

static void difference_add(struct reply *reply, const struct stated_line *line,
                           const char *field, const char *stored, const char *stated,
                           Souk__V1__RecordOrderResponse *response)
{
    Souk__V1__OrderDifference *difference = !reply->failed && strcmp(stored, stated) != 0
                                                ? reply_difference(reply, line)
                                                : NULL;
    if (difference != NULL) {
        difference->field = reply_string(reply, field);
        difference->sku_id =
            stated_is_money(line) ? reply_string(reply, "") : difference->sku_id;
        difference->stored = reply_text(reply, slice_from_string(stored));
        difference->stated = reply_text(reply, slice_from_string(stated));
        response->differences[response->n_differences++] = difference;
    }
}

static const char *difference_time(int64_t time_ms, char out[VALUE_TEXT_BYTES])
{
    struct tm fields = {0};
    (void)gmtime_r(&(time_t){time_ms / 1000}, &fields);
    return strftime(out, VALUE_TEXT_BYTES, "%Y-%m-%dT%H:%M:%SZ", &fields) > 0 ? out : "";
}

static const char *difference_text(struct reply *reply, struct slice text)
{
    const char *copy = reply_text(reply, text);
    return copy != NULL ? copy : "";
}

/* Units that only the order has, or only the statement. The counters of lines are compared by themselves, unless `all`. */
static void difference_facts(struct reply *reply, const struct order_plan *plan,
                             bool stored, bool all,
                             Souk__V1__RecordOrderResponse *response)
{
    static const char *const conditions[FACT_KINDS] = {"", "", " to inspect", " damaged",
                                                       " lost"};
    const struct fact_list facts = stored ? plan->undone : plan->done;
    FACTS_EACH (fact, facts) {
        struct stated_line line = plan->after.lines[fact->line];
        struct slice serials = fact->trace.serials;
        const struct slice trace =
            serials.size > 0 ? inventory_serial_next(&serials) : fact->trace.lot;
        char text[4 * INVENTORY_REFERENCE_BYTES_MAX], time[VALUE_TEXT_BYTES];
        if (!all && (fact_is_counted(fact) || plan->after.speaks_for_all)) {
            continue;
        }
        line.location_id = fact->location_id;
        (void)snprintf(text, sizeof text, "%s%s%" PRId64 "%s%s%s at %s",
                       difference_text(reply, fact->id), fact->id.size > 0 ? ": " : "",
                       fact->quantity, conditions[fact->kind],
                       trace.size > 0 ? " of " : "", difference_text(reply, trace),
                       fact->time_ms != 0 ? difference_time(fact->time_ms, time)
                                          : "an unknown time");
        difference_add(reply, &line, fact_returns(fact) ? "return" : "shipment",
                       stored ? text : "", stored ? "" : text, response);
    }
}

void reply_order_differences(struct reply *reply, const struct inventory_hold *hold,
                             const struct order_plan *plan, bool other_buyer, bool stock,
                             Souk__V1__RecordOrderResponse *response)
{
#define FIELD_NAME(name, field) #field,
    static const char *const fields[LINE_FIELDS_COMPARED] = {
        STATED_COUNTS(FIELD_NAME) "total", "refund"};
#undef FIELD_NAME
    const Souk__V1__Totals *totals =
        response->order != NULL ? response->order->totals : NULL;
    response->differences = reply_alloc(
        reply, ((size_t)LINE_FIELDS_COMPARED * plan->after.line_count +
                plan->undone.count + plan->done.count + ORDER_FIELDS_COMPARED) *
                   sizeof(void *));
    for (uint32_t i = 0; i < plan->after.line_count; i++) {
        const struct stated_line *had = &plan->before[i], *line = &plan->after.lines[i];
        /* The other counts of a kit follow from its parts, and a missing line has none to compare. */
        const bool whole =
            line->kit_role != KIT_ROLE_KIT &&
            ((i < hold->line_count && line->units[STATED_QUANTITY] > 0) ||
             ((line->units[STATED_QUANTITY] | had->units[STATED_QUANTITY]) == 0 &&
              line->paid - line->refunded != had->paid - had->refunded &&
              plan->after.merges));
        for (unsigned field = 0;
             field < (whole ? LINE_FIELDS_COMPARED : 1) && !reply->failed; field++) {
            char stored[VALUE_TEXT_BYTES], stated[VALUE_TEXT_BYTES];
            line_value_text(
                had, totals != NULL ? totals->total->currency : plan->after.currency,
                field, stored);
            line_value_text(line, plan->after.currency, field, stated);
            difference_add(reply, line, fields[field], stored, stated, response);
        }
    }
    difference_facts(reply, plan, true, stock, response);
    difference_facts(reply, plan, false, stock, response);
    const struct stated_line no_line = {0};
    char times[2][VALUE_TEXT_BYTES];
    if (plan->after.order_ms != 0 &&
        imaxabs(plan->after.order_ms - hold->create_ms) > TIME_TOLERANCE_MS) {
        difference_add(reply, &no_line, "order_time",
                       difference_time(hold->create_ms, times[0]),
                       difference_time(plan->after.order_ms, times[1]), response);
    }
    if (other_buyer) { /* the caller's role may not see who that is */
        difference_add(reply, &no_line, "buyer",
                       hold->has_buyer ? "another buyer" : "none", "this buyer",
                       response);
    }
}
