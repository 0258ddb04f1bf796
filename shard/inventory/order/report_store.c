/* SPDX-License-Identifier: Apache-2.0 */
/* The stored form of an order's reports, and what calls to Souk add to them. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_reports.h"

static void reports_wire(struct wire *wire, struct order_reports *reports)
{
    wire_u64(wire, &reports->local_ids);
    WIRE_LIST(wire, reports->at, reports->count, order_statement_wire);
    facts_wire(wire, &reports->applied);
}

bool order_reports_decode(struct slice bytes, struct arena *arena,
                          struct order_reports *out)
{
    struct wire *wire = WIRE_READER(bytes, arena);
    *out = (struct order_reports){0};
    if (bytes.size > 0) {
        reports_wire(wire, out);
    }
    if (wire_finish(wire) != STATUS_OK) {
        *out = (struct order_reports){0};
        return false;
    }
    for (uint32_t i = 0; i < out->count; i++) {
        const struct order_statement *report = &out->at[i];
        FACTS_EACH (fact, report->facts) {
            fact->reporter = report->reporter;
            if (fact_is_counted(fact) && fact->line < report->line_count) {
                fact->sku_id = report->lines[fact->line].sku_id;
            }
        }
    }
    return true;
}

/* A fact is stored without what its report or its line says. */
struct slice order_reports_pack(const struct order_reports *reports, struct arena *arena)
{
    const struct slice none = {0};
    struct order_reports stored = *reports;
    struct buffer bytes = {0};
    stored.at = arena_alloc(arena, (reports->count + 1) * sizeof *stored.at);
    for (uint32_t i = 0; i < reports->count; i++) {
        stored.at[i] = reports->at[i];
        stored.at[i].facts = facts_copy(reports->at[i].facts, arena);
        FACTS_EACH (fact, stored.at[i].facts) {
            fact->reporter = none;
            fact->sku_id =
                fact_is_counted(fact) && fact->line != FACT_NO_LINE ? none : fact->sku_id;
        }
    }
    stored.applied = facts_copy(reports->applied, arena);
    FACTS_EACH (fact, stored.applied) {
        fact->sku_id = fact->reference = none;
        fact->version = fact->after_version = fact->asked = 0;
    }
    reports_wire(WIRE_WRITER(&bytes), &stored);
    const struct slice packed = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return packed;
}

struct order_statement *order_report_find(const struct order_reports *reports,
                                          struct slice reporter)
{
    for (uint32_t i = 0; i < reports->count; i++) {
        if (slice_equal(reports->at[i].reporter, reporter)) {
            return &reports->at[i];
        }
    }
    return NULL;
}

struct order_statement *order_report_get(struct order_reports *reports,
                                         struct slice reporter, struct arena *arena)
{
    struct order_statement *report = order_report_find(reports, reporter);
    if (report != NULL) {
        return report;
    }
    report = arena_alloc(arena, (reports->count + 1) * sizeof *report);
    for (uint32_t i = 0; i < reports->count; i++) {
        report[i] = reports->at[i];
    }
    reports->at = report;
    report[reports->count] =
        (struct order_statement){.merges = true, .reporter = reporter};
    return &report[reports->count++];
}

/* --- Changes in Souk ------------------------------------------------------------------------- */

struct slice order_reports_new_id(struct order_reports *reports, struct arena *arena)
{
    char id[sizeof REPORTER_LOCAL "-18446744073709551615"];
    (void)snprintf(id, sizeof id, REPORTER_LOCAL "-%" PRIu64, ++reports->local_ids);
    return arena_slice(arena, slice_from_string(id));
}

void order_reports_add_local(struct order_reports *reports, struct order_fact fact,
                             struct arena *arena)
{
    fact.reporter = slice_from_string(REPORTER_LOCAL);
    FACTS_EACH (other, reports->applied) {
        fact.additional |= fact_is_counted(other) && facts_comparable(other, &fact);
    }
    facts_add(&reports->applied, fact, arena);
    facts_add(&order_report_get(reports, fact.reporter, arena)->facts, fact, arena);
}

static bool claim_resembles(const struct order_fact *claim, const struct order_fact *fact)
{
    if (fact->trace.serials.size > 0) {
        return serials_in_common(claim->trace.serials, fact->trace.serials) > 0;
    }
    return claim->kind == fact->kind && claim->time_ms == fact->time_ms &&
           slice_equal(claim->trace.lot, fact->trace.lot) &&
           (claim->location_id.size == 0 ||
            slice_equal(claim->location_id, fact->location_id));
}

/* Takes the fact's units from the claims with its id: those that resemble it first, and then the latest. */
static void claims_reduce(struct fact_list claims, struct order_fact fact,
                          struct arena *arena)
{
    for (uint32_t turn = 2 * claims.count; turn-- > 0 && fact.quantity > 0;) {
        struct order_fact *claim = &claims.at[turn % claims.count];
        if (facts_comparable(claim, &fact) && slice_equal(claim->id, fact.id) &&
            (turn < claims.count || claim_resembles(claim, &fact))) {
            fact.quantity -=
                fact_take(claim, fact.quantity, fact.trace.serials, arena).quantity;
        }
    }
}

void order_reports_retract(struct order_reports *reports, struct order_fact fact,
                           struct arena *arena)
{
    for (uint32_t i = 0; i < reports->count; i++) {
        const struct order_statement *report = &reports->at[i];
        wide excess = -(wide)facts_units(reports->applied, &fact);
        if (!fact_is_counted(&fact) || slice_equal(report->reporter, fact.reporter)) {
            claims_reduce(report->facts, fact, arena);
        }
        /* A counter that included these units would otherwise bring them back. */
        FACTS_EACH (claim, report->facts) {
            excess += fact_is_counted(claim) && facts_comparable(claim, &fact)
                          ? claim->quantity
                          : 0;
        }
        struct order_fact counted = fact;
        counted.id.size = 0;
        counted.quantity = level_clip(excess);
        claims_reduce(report->facts, counted, arena);
    }
}

/* --- Reading a hold -------------------------------------------------------------------------- */

/* Makes facts of the line's units that have none: those of an order from before feature level 5, and those
 * of a FulfilHold that has ended the order. With `source`, dated units become that report's counters. */
static void reports_complete_line(struct order_reports *reports,
                                  const struct inventory_hold *hold,
                                  const struct stated_line *line,
                                  struct fact_list *source, struct slice *id,
                                  struct arena *arena)
{
    int64_t lacking[FACT_KINDS];
    for (enum fact_kind kind = 0; kind < FACT_KINDS; kind++) {
        lacking[kind] = stated_units(line, kind);
    }
    FACTS_EACH (fact, line->facts) {
        lacking[fact_counter(fact)] -= fact->unsold ? 0 : fact->quantity;
    }
    for (enum fact_kind kind = 0; kind < FACT_KINDS; kind++) {
        const bool ships = kind == FACT_SHIPPED;
        struct order_fact fact = {.kind = kind,
                                  .sku_id = line->sku_id,
                                  .quantity = lacking[kind],
                                  .time_ms = ships ? line->ship_ms : line->return_ms,
                                  .line = line->asked};
        if (source != NULL && fact.time_ms != 0) {
            fact.trace.lot = line->trace.lot;
            if (serials_in_common(line->trace.serials, line->trace.serials) ==
                fact.quantity) {
                fact.trace.serials = line->trace.serials;
            }
            facts_add(&reports->applied, fact, arena);
            fact.trace = ships ? fact.trace : (struct inventory_trace){0};
            facts_add(source, fact, arena);
        } else if (fact.quantity > 0) {
            *id = id->size > 0 ? *id : order_reports_new_id(reports, arena);
            fact.id = *id;
            fact.anonymous = true;
            fact.reference = line->reference;
            fact.location_id = line->location_id;
            fact.time_ms =
                ships && hold->state == HOLD_STATE_FULFILLED ? hold->end_ms : 0;
            order_reports_add_local(reports, fact, arena);
        }
    }
}

void order_reports_of(const struct inventory_hold *hold, struct arena *arena,
                      struct order_reports *out)
{
    struct order_details details;
    struct fact_list counted = {0};
    struct slice id = {0};
    order_details_of(hold, arena, &details);
    (void)order_reports_decode(details.reports, arena, out);
    const bool older = details.recorded && details.reports.size == 0;
    FACTS_EACH (fact, out->applied) {
        fact->quantity = fact->line < hold->line_count ? fact->quantity : 0;
        if (fact->quantity > 0) {
            fact->sku_id = hold->lines[fact->line].sku_id;
            fact->reference = details.lines[fact->line].reference;
        }
    }
    const struct fact_list *applied =
        facts_by_line(out->applied, hold->line_count, arena);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct stated_line line = order_stated_line(hold, &details, i);
        line.asked = i;
        line.facts = applied[i];
        if (line.kit_role != KIT_ROLE_KIT) {
            reports_complete_line(out, hold, &line, older ? &counted : NULL, &id, arena);
        }
    }
    if (older) {
        struct order_statement *source = order_report_get(out, slice_of(NULL, 0), arena);
        order_report_take_lines(source, hold, NULL, arena);
        source->version = details.version;
        source->facts = counted;
    }
}

void order_report_take_lines(struct order_statement *report,
                             const struct inventory_hold *hold,
                             const struct fact_list *applied, struct arena *arena)
{
    const struct order_statement order = order_statement_of(hold, arena);
    report->sells = true;
    report->lines = order.lines;
    report->line_count = order.line_count;
    report->minor_unit = order.minor_unit;
    report->end_state =
        hold->state == HOLD_STATE_CANCELLED ? hold->state : HOLD_STATE_UNSPECIFIED;
    memcpy(report->currency, order.currency, sizeof report->currency);
    for (uint32_t i = 0; i < order.line_count; i++) {
        struct stated_line *line = &order.lines[i];
        /* A cart that has lapsed is still what was ordered. */
        if (!hold_state_sold(hold->state)) {
            line->units[STATED_CANCELLED] = line->refunded = 0;
        }
        line->facts = applied != NULL ? applied[i] : line->facts;
        line->baseline = order_line_default_refund(line);
    }
}
