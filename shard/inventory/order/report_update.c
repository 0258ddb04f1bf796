/* SPDX-License-Identifier: Apache-2.0 */
/* What a new statement changes among an order's reports. */

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_reports.h"

enum {
    COUNTER_STEPS_MAX = 256, /* of one counter; beyond, the oldest two share a time */
};

/* --- Counters -------------------------------------------------------------------------------- */

/* A line of a statement, with the counted facts that the reporter's stored version has of it. */
struct counter {
    const struct order_statement *statement;
    const struct stated_line *line;
    uint32_t index;
    uint64_t stored_version;
    struct fact_list steps; /* oldest first */
    struct arena *arena;
};

static struct fact_list *counter_steps(const struct order_statement *stored,
                                       const struct order_statement *statement,
                                       struct arena *arena)
{
    const uint32_t *stated_of =
        order_lines_match(stored->lines, stored->line_count, statement, arena);
    struct fact_list *steps =
        arena_zalloc(arena, (statement->line_count + 1) * sizeof *steps);
    FACTS_EACH (fact, stored->facts) {
        if (fact_is_counted(fact) && fact->line < stored->line_count &&
            stated_of[fact->line] != FACT_NO_LINE) {
            fact->mark = (uint32_t)(fact - stored->facts.at);
            facts_add(&steps[stated_of[fact->line]], *fact, arena);
        }
    }
    return steps;
}

/* A stated lot is that of the new units if the counter rises, and otherwise a correction. */
static void counter_trace(const struct counter *counter, struct fact_list steps,
                          bool rises)
{
    struct inventory_trace trace = counter->line->trace;
    const bool corrects = !rises && steps.count > 0 &&
                          !slice_equal(steps.at[steps.count - 1].trace.lot, trace.lot);
    FACTS_EACH (step, steps) {
        if (trace.serials.size > 0) {
            step->trace.serials = order_serials_take(&trace.serials, step->quantity);
        }
        if (trace.lot.size > 0 && (corrects || step == &steps.at[steps.count - 1])) {
            step->trace.lot = trace.lot;
        }
    }
}

/* Units keep the time at which they were first counted. A stated time is that of the latest ones. */
static void counter_follow(const struct counter *counter, enum fact_kind kind,
                           struct fact_list *out)
{
    const struct stated_line *line = counter->line;
    const bool returns = kind != FACT_SHIPPED;
    const int64_t stated_ms = returns ? line->return_ms : line->ship_ms;
    struct order_fact next = {.kind = kind,
                              .reporter = counter->statement->reporter,
                              .sku_id = line->sku_id,
                              .quantity = stated_units(line, kind),
                              .version = counter->statement->version,
                              .after_version = counter->stored_version,
                              .time_stated = stated_ms != 0,
                              .line = counter->index};
    const bool rises = line->units[returns ? STATED_RETURNED : STATED_SHIPPED] >
                       facts_units(counter->steps, &next);
    struct fact_list steps = {0};
    int64_t latest_ms = 0;
    FACTS_EACH (step, counter->steps) {
        latest_ms = fact_returns(step) == returns && step->time_ms > latest_ms
                        ? step->time_ms
                        : latest_ms;
    }
    FACTS_EACH (step, counter->steps) {
        struct order_fact whole = *step;
        struct order_fact kept = fact_take(&whole, step->kind == kind ? next.quantity : 0,
                                           slice_of(NULL, 0), counter->arena);
        if (stated_ms != 0 && !rises &&
            (kept.time_ms == latest_ms || kept.time_ms > stated_ms)) {
            kept.time_ms = stated_ms;
            kept.time_stated = true;
        }
        kept.line = counter->index;
        next.quantity -= kept.quantity;
        facts_add(&steps, kept, counter->arena);
    }
    next.time_ms = stated_ms != 0 ? stated_ms
                   : rises        ? counter->statement->update_ms
                                  : latest_ms;
    facts_add(&steps, next, counter->arena);
    if (steps.count > COUNTER_STEPS_MAX) {
        steps.at[1].quantity += steps.at[0].quantity;
        steps.at[1].trace.serials.size = 0;
        steps.at[0].quantity = 0;
    }
    if (!returns) {
        counter_trace(counter, steps, rises);
    }
    FACTS_EACH (step, steps) {
        facts_add(out, *step, counter->arena);
    }
}

/* A late version shows that some of a step's units had moved earlier. They go to `earlier[step's mark]`. */
static bool counter_backdate(const struct counter *counter, enum fact_kind kind,
                             struct fact_list stored, struct order_fact *earlier)
{
    const struct stated_line *line = counter->line;
    const uint64_t version = counter->statement->version;
    const int64_t stated_ms = kind != FACT_SHIPPED ? line->return_ms : line->ship_ms;
    const int64_t time_ms = stated_ms != 0 ? stated_ms : counter->statement->update_ms;
    int64_t units = stated_units(line, kind);
    FACTS_EACH (step, counter->steps) {
        if (step->kind != kind) {
            continue;
        }
        /* With as many units, the later version's stated time is a correction. */
        if (units > 0 && time_ms != 0 && time_ms < step->time_ms &&
            step->after_version < version && version < step->version &&
            (units < step->quantity || (units == step->quantity && !step->time_stated))) {
            struct order_fact *split = &earlier[step->mark];
            *split = fact_take(&stored.at[step->mark], units, slice_of(NULL, 0),
                               counter->arena);
            split->time_ms = time_ms;
            split->time_stated = stated_ms != 0;
            split->version = stored.at[step->mark].after_version = version;
            return true;
        }
        units -= units_min(units, step->quantity);
    }
    return false;
}

static bool report_backdate(struct order_statement *stored,
                            const struct order_statement *late, struct arena *arena)
{
    const struct fact_list *steps = counter_steps(stored, late, arena),
                           facts = stored->facts;
    struct order_fact *earlier = arena_zalloc(arena, (facts.count + 1) * sizeof *earlier);
    bool changed = false;
    for (uint32_t i = 0; i < late->line_count; i++) {
        const struct counter counter = {
            late, &late->lines[i], i, stored->version, steps[i], arena};
        for (enum fact_kind kind = 0; kind < FACT_KINDS; kind++) {
            changed |= counter_backdate(&counter, kind, facts, earlier);
        }
    }
    stored->facts = (struct fact_list){0};
    for (uint32_t i = 0; i < facts.count; i++) {
        facts_add(&stored->facts, earlier[i], arena);
        facts_add(&stored->facts, facts.at[i], arena);
    }
    return changed;
}

/* --- The reporter's own report --------------------------------------------------------------- */

/* A refund that the line has inherited from the order includes those of its present returns. */
static void report_set_baseline(struct stated_line *line, struct fact_list applied,
                                struct arena *arena)
{
    for (uint32_t i = 0; line->inherits_refund && i < applied.count; i++) {
        const struct order_fact *fact = &applied.at[i];
        if (fact->has_refund && !fact->unsold &&
            slice_equal(fact->sku_id, line->sku_id) &&
            slice_equal(fact->reference, line->reference)) {
            facts_add(&line->facts, *fact, arena);
        }
    }
    line->has_refund = line->has_refund && !line->inherits_refund;
    line->baseline = order_line_default_refund(line);
}

/* The report has no buyer, because the order's shard must not keep that. */
static struct order_statement report_of(const struct order_statement *statement,
                                        const struct order_statement *stored,
                                        struct fact_list applied, struct arena *arena)
{
    const struct fact_list *steps = counter_steps(stored, statement, arena);
    struct order_statement report = {
        .merges = true,
        .reporter = statement->reporter,
        .version = statement->version,
        .digest = statement->digest,
        .sells = statement->sells,
        .order_ms = statement->order_ms,
        .update_ms = statement->update_ms,
        .end_ms = statement->end_ms,
        .end_state = statement->end_state,
        .has_refund = statement->has_refund,
        .refund = statement->refund,
        .minor_unit = statement->minor_unit,
        .lines = arena_alloc(arena, (statement->line_count + 1) * sizeof *report.lines),
        .line_count = statement->line_count};
    memcpy(report.currency, statement->currency, sizeof report.currency);
    for (uint32_t i = 0; i < statement->line_count; i++) {
        struct stated_line *line = &report.lines[i];
        const struct counter counter = {statement,       line,     i,
                                        stored->version, steps[i], arena};
        *line = statement->lines[i];
        for (enum fact_kind kind = 0; line->kit_role != KIT_ROLE_KIT && kind < FACT_KINDS;
             kind++) {
            counter_follow(&counter, kind, &report.facts);
        }
        line->trace = (struct inventory_trace){0};
        if (!report.sells) {
            line->priced = line->has_refund = false;
            line->paid = line->refunded = 0;
        }
        report_set_baseline(line, applied, arena);
    }
    FACTS_EACH (fact, statement->facts) {
        if (slice_equal(fact->reporter, statement->reporter)) {
            facts_add(&report.facts, *fact, arena);
        }
    }
    return report;
}

/* --- The reports of others ------------------------------------------------------------------- */

/* A statement that speaks for all reporters undoes their facts beyond its counters, unless those are newer. */
static void reports_undo_beyond(struct order_reports *reports,
                                const struct order_statement *statement,
                                struct arena *arena)
{
    int64_t(*used)[2] = arena_zalloc(arena, (statement->line_count + 1) * sizeof *used);
    int64_t *kept = arena_zalloc(arena, (reports->applied.count + 1) * sizeof *kept);
    for (uint32_t turn = 0; turn < 2 * reports->applied.count; turn++) {
        const uint32_t at = turn % reports->applied.count;
        struct order_fact *fact = &reports->applied.at[at];
        const bool returns = fact_returns(fact), any_line = turn != at;
        const bool newer = statement->update_ms != 0 &&
                           fact->time_ms >= statement->update_ms && !statement->overwrite;
        if (fact->reporter.size == 0 || newer ||
            (fact->unsold && facts_units(statement->facts, fact) > 0)) {
            continue;
        }
        for (uint32_t i = 0; i < statement->line_count && kept[at] < fact->quantity;
             i++) {
            const struct stated_line *line = &statement->lines[i];
            if (slice_equal(line->sku_id, fact->sku_id) &&
                (any_line || slice_equal(line->reference, fact->reference))) {
                const int64_t units =
                    units_min(fact->quantity - kept[at],
                              line->units[returns ? STATED_RETURNED : STATED_SHIPPED] -
                                  used[i][returns]);
                used[i][returns] += units;
                kept[at] += units;
            }
        }
        if (any_line && kept[at] < fact->quantity) {
            struct order_fact undone = *fact;
            *fact = fact_take(&undone, kept[at], slice_of(NULL, 0), arena);
            order_reports_retract(reports, undone, arena);
        }
    }
    for (uint32_t i = 0; statement->overwrite && i < reports->count; i++) {
        FACTS_EACH (fact, reports->at[i].facts) {
            fact->overruled |= fact->reporter.size > 0;
            fact->additional = false;
        }
    }
}

static bool report_has_sku(const struct order_statement *report, struct slice sku_id)
{
    for (uint32_t i = 0; i < report->line_count; i++) {
        if (report->lines[i].kit_role < KIT_ROLE_PART &&
            slice_equal(report->lines[i].sku_id, sku_id)) {
            return true;
        }
    }
    return false;
}

/* A hash of what the report says was sold and refunded of the SKU. */
static uint64_t report_terms(const struct order_statement *report, struct slice sku_id)
{
    uint64_t sum = order_line_is_money(sku_id, 0) ? (uint64_t)report->refund : 0;
    for (uint32_t i = 0; i < report->line_count; i++) {
        const struct stated_line *line = &report->lines[i];
        if (slice_equal(line->sku_id, sku_id) ||
            (line->kit_role >= KIT_ROLE_PART &&
             slice_equal(report->lines[line->kit_role - KIT_ROLE_PART].sku_id, sku_id))) {
            const int64_t terms[] = {line->units[STATED_QUANTITY],
                                     line->units[STATED_CANCELLED], line->exchanged,
                                     line->paid, line->has_refund ? line->refunded : -1};
            uint64_t hash = hash64(line->reference, hash64(line->location_id, 0));
            for (size_t k = 0; k < sizeof terms / sizeof *terms; k++) {
                hash = hash_mix(hash + (uint64_t)terms[k]);
            }
            sum += hash;
        }
    }
    return sum;
}

/* Whether the version changes only what its reporter has stated before. One that adds a SKU may know of Souk's edits. */
static bool report_spares_edits(const struct order_statement *stored,
                                const struct order_statement *statement)
{
    bool spares = stored != NULL && stored->sells && !statement->speaks_for_all &&
                  !statement->overwrite;
    for (uint32_t i = 0; spares && i < statement->line_count; i++) {
        const struct stated_line *line = &statement->lines[i];
        spares = line->kit_role >= KIT_ROLE_PART || stated_is_money(line) ||
                 report_has_sku(stored, line->sku_id);
    }
    return spares;
}

/* A seller's version replaces the edits of its own SKUs, or with `spares` of those that it changes, and its counters may now include Souk's facts. */
static void local_yield(struct order_statement *local,
                        const struct order_statement *stored,
                        const struct order_statement *next, bool spares)
{
    for (uint32_t i = 0; next->sells && i < local->line_count; i++) {
        struct stated_line *line = &local->lines[i];
        const struct slice sku_id =
            local
                ->lines[line->kit_role >= KIT_ROLE_PART
                            ? line->kit_role - (uint32_t)KIT_ROLE_PART
                            : i]
                .sku_id;
        if (spares ? report_terms(next, sku_id) != report_terms(stored, sku_id)
                   : report_has_sku(next, sku_id) || report_has_sku(stored, sku_id)) {
            *line =
                (struct stated_line){.sku_id = line->sku_id, .kit_role = line->kit_role};
        }
    }
    FACTS_EACH (fact, local->facts) {
        if (fact->additional && next->line_count > 0) {
            fact->additional =
                next->update_ms != 0 && next->update_ms <= fact->time_ms &&
                facts_units(next->facts, fact) <= facts_units(stored->facts, fact);
        }
    }
}

/* An export has the facts of other reporters. They count unless the order has that version of theirs. */
static void reports_take_copies(struct order_reports *reports,
                                const struct order_statement *statement,
                                struct arena *arena)
{
    FACTS_EACH (first, statement->facts) {
        const struct order_statement *stored =
            order_report_find(reports, first->reporter);
        if (slice_equal(first->reporter, statement->reporter) ||
            reports->count > ORDER_REPORTERS_MAX ||
            (stored != NULL &&
             (stored->version >= first->version || reporter_is_local(first->reporter) ||
              first->reporter.size == 0))) {
            continue;
        }
        struct order_statement *report =
            order_report_get(reports, first->reporter, arena);
        report->version = reporter_is_local(first->reporter) ? 0 : first->version;
        report->digest = 0;
        report->facts = (struct fact_list){0};
        FACTS_EACH (fact, statement->facts) {
            if (slice_equal(fact->reporter, first->reporter)) {
                facts_add(&report->facts, *fact, arena);
                reports->local_ids += reporter_is_local(fact->reporter);
            }
        }
    }
}

bool order_reports_update(struct order_reports *reports,
                          const struct inventory_hold *hold,
                          const struct order_statement *statement, struct arena *arena)
{
    const struct slice local_name = slice_from_string(REPORTER_LOCAL);
    const struct order_details details = order_details_head(hold->details);
    const bool spares =
        report_spares_edits(order_report_find(reports, statement->reporter), statement);
    const bool takes_all =
        statement->sells && !statement->late && !spares &&
        (statement->reporter.size == 0 || !hold_state_sold(hold->state));
    if (!takes_all && hold->line_count > 0 && (details.edited || !details.recorded)) {
        order_report_take_lines(order_report_get(reports, local_name, arena), hold,
                                facts_by_line(reports->applied, hold->line_count, arena),
                                arena);
    }
    struct order_statement *stored =
        order_report_get(reports, statement->reporter, arena);
    if (reporter_is_local(statement->reporter)) {
        FACTS_EACH (fact, statement->facts) {
            facts_add(&stored->facts, *fact, arena);
        }
        return true;
    }
    if (statement->late) {
        return report_backdate(stored, statement, arena);
    }
    if (statement->speaks_for_all) {
        reports_undo_beyond(reports, statement, arena);
    }
    const struct order_statement next =
        report_of(statement, stored, reports->applied, arena);
    struct order_statement *local = order_report_find(reports, local_name);
    if (local != NULL) {
        local->line_count = takes_all ? 0 : local->line_count;
        local->end_state = next.sells ? HOLD_STATE_UNSPECIFIED : local->end_state;
        local_yield(local, stored, &next, spares);
    }
    *stored = next;
    reports_take_copies(reports, statement, arena);
    return true;
}
