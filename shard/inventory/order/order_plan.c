/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which lines of a hold a statement means. A stated line keeps the hold's line that fits it best, so that its
 * units keep their location and their place among backorders. It may cover several, if the hold was split or
 * moved. A line that nothing covers loses all its units.
 */
#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_reports.h"
#include "shard/inventory/order_restate.h"

static const uint32_t PLAN_NONE = FACT_NO_LINE;

bool order_is_other(const struct inventory_hold *hold,
                    const struct order_statement *statement)
{
    const struct order_details has = order_details_head(hold->details);
    return has.number.size > 0 && statement->number.size > 0 &&
           !(slice_equal(has.source, statement->source) &&
             slice_equal(has.number, statement->number));
}

struct order_version order_version_of(const struct inventory_hold *hold,
                                      struct slice reporter)
{
    const struct order_details details = order_details_head(hold->details);
    struct order_version stored = {.version = reporter.size == 0 ? details.version : 0,
                                   .sells = reporter.size == 0 && details.version > 0};
    struct order_reports reports;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    (void)order_reports_decode(details.reports, &arena, &reports);
    const struct order_statement *report = order_report_find(&reports, reporter);
    if (report != NULL) {
        stored = (struct order_version){report->version, report->digest, report->sells};
    }
    arena_close(&arena);
    return stored;
}

bool order_is_current(const struct inventory_hold *hold,
                      const struct order_statement *statement)
{
    const uint64_t version = statement->reporter.size > 0
                                 ? order_version_of(hold, statement->reporter).version
                                 : order_details_head(hold->details).version;
    return hold_state_sold(hold->state) &&
           ((version > statement->version && !MUTANT(old_version_recorded)) ||
            (version == statement->version && !statement->overwrite));
}

struct stated_line order_stated_line(const struct inventory_hold *hold,
                                     const struct order_details *details, uint32_t index)
{
    const struct inventory_hold_line *line = &hold->lines[index];
    const struct line_details *own = &details->lines[index];
    const bool freed =
        hold->state == HOLD_STATE_EXPIRED || hold->state == HOLD_STATE_RELEASED;
    const struct line_money money = order_money(
        &(struct order_details){.lines = &details->lines[index], .line_count = 1});
    return (struct stated_line){
        .reference = own->reference,
        .sku_id = line->sku_id,
        .location_id = line->location_id,
        .units = {[STATED_QUANTITY] = line->granted,
                  [STATED_SHIPPED] = inventory_line_shipped(line),
                  [STATED_CANCELLED] =
                      freed ? line->granted : inventory_line_cancelled(line, hold->state),
                  [STATED_RETURNED] = line->returned,
                  [STATED_LOST] = own->lost,
                  [STATED_DAMAGED] = own->damaged},
        .exchanged = own->exchanged,
        .trace = own->trace,
        .ship_ms = own->ship_ms,
        .return_ms = own->return_ms,
        .priced = money.priced,
        .paid = money.paid,
        .refunded = money.refunded,
        .list = own->list,
        .cost = own->cost,
        .kit_role = line->kit_role};
}

struct order_statement order_statement_of(const struct inventory_hold *hold,
                                          struct arena *arena)
{
    struct order_details details;
    order_details_of(hold, arena, &details);
    struct order_statement statement = {
        .source = details.source,
        .number = details.number,
        .version = details.version,
        .reference = hold->reference,
        .channel = hold->channel,
        .order_ms = hold->create_ms,
        .end_ms = details.end_ms != 0 ? details.end_ms : hold->end_ms,
        .minor_unit = details.minor_unit,
        .overwrite = true,
        .stock_included = true,
        .lines = arena_alloc(arena, hold->line_count * sizeof *statement.lines),
        .line_count = hold->line_count,
        .restored = true,
        .allow_backorder = hold->allow_backorder,
        .allow_preorder = hold->allow_preorder,
        .owner = hold->owner,
        .prices = hold->prices,
        .details = order_details_pack(&details, arena)};
    memcpy(statement.currency, details.currency, sizeof statement.currency);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        statement.lines[i] = order_stated_line(hold, &details, i);
        statement.lines[i].asked = i;
        statement.lines[i].trace =
            (struct inventory_trace){0}; /* its movements have that */
    }
    order_restate(&statement, arena);
    return statement;
}

/* --- Matching -------------------------------------------------------------------------------- */

/* From the best. Each is tried for all stated lines before the next. */
enum plan_fit {
    FIT_IDENTICAL, /* level 5: as the next, with equal counts and refund */
    FIT_PARCEL, /* level 5: the reference, location, quantity, total and ship time are equal */
    FIT_UNCHANGED, /* the reference, the location and the counts are equal */
    FIT_EXACT,     /* the reference and the location are */
    FIT_REFERENCE,
    FIT_SKU,
    FIT_FURTHER, /* one more line for a stated one that has units left */
};

struct matching {
    const struct order_statement *statement;
    struct order_plan *plan;
    uint32_t old_count;
    uint32_t *stated_of; /* for each line of the plan */
    uint32_t *first_of;  /* for each stated line, as is the next */
    wide *covered;
    /* Level 5, for each line of the plan. */
    int64_t *shipped_there; /* by the facts that name its location */
    int64_t *spread; /* further units that it should get, because its location has them */
};

/* The role that the stated line has among the lines of the plan. */
static uint16_t matching_role(const struct matching *matching,
                              const struct stated_line *line)
{
    return line->kit_role < KIT_ROLE_PART
               ? line->kit_role
               : (uint16_t)(KIT_ROLE_PART +
                            matching->first_of[line->kit_role - KIT_ROLE_PART]);
}

static bool matching_fits(const struct matching *matching, const struct stated_line *line,
                          const struct stated_line *has, enum plan_fit fit)
{
    if (!slice_equal(line->sku_id, has->sku_id) ||
        has->kit_role != matching_role(matching, line)) {
        return false;
    }
    const bool same_reference = slice_equal(line->reference, has->reference);
    const bool same_place = slice_equal(line->location_id, has->location_id);
    const bool may_stay =
        same_place || line->location_id.size == 0 || has->location_id.size == 0;
    if (matching->statement->merges && line->units[STATED_QUANTITY] == 0 &&
        has->units[STATED_QUANTITY] > 0 && (fit < FIT_FURTHER || line->facts.count > 0)) {
        return false; /* the line of a credit is not that of a sale */
    }
    if (has->units[STATED_QUANTITY] ==
        0) { /* it has lost its location, so it gets no units again */
        return fit == FIT_SKU && same_reference && line->units[STATED_QUANTITY] == 0;
    }
    const bool same_parcel = same_reference && may_stay && line->paid == has->paid &&
                             line->ship_ms == has->ship_ms &&
                             line->units[STATED_QUANTITY] == has->units[STATED_QUANTITY];
    switch (fit) {
    case FIT_IDENTICAL:
        return same_parcel && line->refunded == has->refunded &&
               line->return_ms == has->return_ms &&
               memcmp(line->units, has->units, sizeof has->units) == 0;
    case FIT_PARCEL:
        return same_parcel;
    case FIT_UNCHANGED:
        return same_reference && may_stay &&
               memcmp(line->units, has->units, sizeof has->units) == 0;
    case FIT_EXACT:
        return same_reference && same_place;
    case FIT_REFERENCE:
        return same_reference && may_stay;
    case FIT_SKU:
    case FIT_FURTHER:
        break;
    }
    /* Under another reference, a shipment of another time is another shipment. */
    return may_stay &&
           (same_reference || has->ship_ms == 0 || line->ship_ms == 0 ||
            (has->ship_ms == line->ship_ms && has->return_ms == line->return_ms));
}

static void matching_assign(struct matching *matching, uint32_t stated, uint32_t line)
{
    matching->stated_of[line] = stated;
    matching->covered[stated] += matching->plan->before[line].units[STATED_QUANTITY];
    if (matching->first_of[stated] == PLAN_NONE) {
        matching->first_of[stated] = line;
    }
}

static bool matching_wants(const struct matching *matching, uint32_t stated,
                           enum plan_fit fit)
{
    const struct stated_line *line = &matching->statement->lines[stated];
    return matching->first_of[stated] == PLAN_NONE ||
           (fit == FIT_FURTHER && line->kit_role != KIT_ROLE_KIT &&
            matching->covered[stated] < line->units[STATED_QUANTITY]);
}

static uint32_t matching_add(struct matching *matching, uint32_t stated,
                             struct slice location_id)
{
    const struct stated_line *line = &matching->statement->lines[stated];
    struct order_plan *plan = matching->plan;
    plan->before[plan->after.line_count] =
        (struct stated_line){.sku_id = line->sku_id,
                             .location_id = location_id,
                             .kit_role = matching_role(matching, line)};
    matching_assign(matching, stated, plan->after.line_count);
    return plan->after.line_count++;
}

/* Returns the stated line's own line at the location, a free one there, or a new one. An untracked line is anywhere. */
static uint32_t matching_line_at(struct matching *matching, uint32_t stated,
                                 struct slice location_id)
{
    const struct stated_line *line = &matching->statement->lines[stated];
    uint32_t unused = PLAN_NONE;
    for (uint32_t i = 0; i < matching->plan->after.line_count; i++) {
        const struct stated_line *has = &matching->plan->before[i];
        if (matching->stated_of[i] == stated &&
            (slice_equal(has->location_id, location_id) ||
             (i < matching->old_count && has->location_id.size == 0))) {
            return i;
        }
        if (unused == PLAN_NONE && matching->stated_of[i] == PLAN_NONE &&
            has->units[STATED_QUANTITY] > 0 &&
            slice_equal(has->location_id, location_id) &&
            slice_equal(has->sku_id, line->sku_id) &&
            has->kit_role == matching_role(matching, line)) {
            unused = i;
        }
    }
    if (unused == PLAN_NONE) {
        return matching_add(matching, stated, location_id);
    }
    matching_assign(matching, stated, unused);
    return unused;
}

/* Gives a merged line a line at each location that has shipped some of it, or has the units that it lacks. */
static void matching_locate(struct matching *matching, uint32_t stated)
{
    const struct stated_line *line = &matching->statement->lines[stated];
    int64_t unlocated = line->units[STATED_QUANTITY];
    FACTS_EACH (fact, line->facts) {
        if (!fact_returns(fact) && fact->location_id.size > 0 &&
            !slice_equal(fact->location_id, line->location_id)) {
            matching
                ->shipped_there[matching_line_at(matching, stated, fact->location_id)] +=
                fact->quantity;
            unlocated -= fact->quantity;
        }
    }
    if (line->location_id.size > 0 && unlocated > 0 &&
        unlocated < line->units[STATED_QUANTITY]) {
        (void)matching_line_at(matching, stated, line->location_id);
    }
    int64_t lacking = level_clip((wide)unlocated - line->units[STATED_CANCELLED] -
                                 matching->covered[stated]);
    FACTS_EACH (stock, matching->statement->stock) {
        if (lacking > 0 && stock->quantity > 0 && line->location_id.size == 0 &&
            line->facts.count > 0 && slice_equal(stock->sku_id, line->sku_id)) {
            const int64_t units = units_min(lacking, stock->quantity);
            matching->spread[matching_line_at(matching, stated, stock->location_id)] +=
                units;
            stock->quantity -= units;
            lacking -= units;
        }
    }
}

/* Parts are matched after their kits. */
static void matching_run(struct matching *matching, bool parts)
{
    const struct order_statement *statement = matching->statement;
    struct order_plan *plan = matching->plan;
    for (enum plan_fit fit = statement->merges ? FIT_IDENTICAL : FIT_UNCHANGED;
         fit <= FIT_FURTHER; fit++) {
        for (uint32_t s = 0; s < statement->line_count; s++) {
            const struct stated_line *line = &statement->lines[s];
            if ((line->kit_role >= KIT_ROLE_PART) != parts) {
                continue;
            }
            for (uint32_t i = 0;
                 i < matching->old_count && matching_wants(matching, s, fit); i++) {
                if (matching->stated_of[i] == PLAN_NONE &&
                    matching_fits(matching, line, &plan->before[i], fit)) {
                    matching_assign(matching, s, i);
                }
            }
            if (fit == FIT_FURTHER && statement->merges) {
                matching_locate(matching, s);
            }
            if (fit == FIT_FURTHER && matching->first_of[s] == PLAN_NONE) {
                (void)matching_add(matching, s, line->location_id);
            }
        }
    }
}

/* Matches the statement with so many earlier lines, which become the plan's `before`. */
static struct matching matching_of(const struct stated_line *lines, uint32_t line_count,
                                   const struct order_statement *statement,
                                   struct arena *arena, struct order_plan *plan)
{
    size_t most = (size_t)line_count + statement->line_count + statement->stock.count + 1;
    for (uint32_t i = 0; i < statement->line_count; i++) {
        most += statement->lines[i].facts.count;
    }
    struct matching matching = {
        .statement = statement,
        .plan = plan,
        .old_count = line_count,
        .stated_of = memset(arena_alloc(arena, most * sizeof(uint32_t)), 0xff,
                            most * sizeof(uint32_t)),
        .covered = arena_zalloc(arena, most * sizeof(wide)),
        .shipped_there = arena_zalloc(arena, most * sizeof(int64_t)),
        .spread = arena_zalloc(arena, most * sizeof(int64_t))};
    matching.first_of = arena_copy(arena, matching.stated_of, most * sizeof(uint32_t));
    *plan = (struct order_plan){.before = arena_alloc(arena, most * sizeof *lines),
                                .after = *statement};
    for (uint32_t i = 0; i < line_count; i++) {
        plan->before[i] = lines[i];
    }
    plan->after.line_count = line_count;
    matching_run(&matching, false);
    matching_run(&matching, true);
    return matching;
}

uint32_t *order_lines_match(const struct stated_line *lines, uint32_t line_count,
                            const struct order_statement *statement, struct arena *arena)
{
    struct order_plan plan;
    return line_count > 0
               ? matching_of(lines, line_count, statement, arena, &plan).stated_of
               : NULL;
}

/* --- Dealing a stated line out to the lines that it covers ------------------------------------ */

static int64_t plan_room(const int64_t *units, enum stated_count count)
{
    const int64_t rooms[STATED_COUNT_COUNT] = {
        [STATED_QUANTITY] = INT64_MAX,
        [STATED_SHIPPED] = units[STATED_QUANTITY],
        [STATED_CANCELLED] = units[STATED_QUANTITY] - units[STATED_SHIPPED],
        [STATED_RETURNED] = units[STATED_SHIPPED],
        [STATED_LOST] = units[STATED_RETURNED],
        [STATED_DAMAGED] = units[STATED_RETURNED] - units[STATED_LOST],
    };
    return rooms[count];
}

static void plan_fill(int64_t *count, int64_t most, int64_t *left)
{
    const int64_t more = most - *count < *left ? most - *count : *left;
    *count += more;
    *left -= more;
}

/* Each line first gets what has shipped from its location, then keeps what it has, and then takes what is left.
 * A line at another location than the stated one has only the first. */
static void plan_deal_units(const struct matching *matching,
                            const struct stated_line *stated, const uint32_t *lines,
                            uint32_t line_count)
{
    const struct order_plan *plan = matching->plan;
    for (enum stated_count count = 0; count < STATED_COUNT_COUNT; count++) {
        int64_t left = stated->units[count];
        for (uint32_t turn = 0; turn < 3 * line_count; turn++) {
            const uint32_t index = lines[turn % line_count];
            const struct stated_line *had = &plan->before[index];
            int64_t *units = plan->after.lines[index].units;
            const bool elsewhere = count == STATED_QUANTITY &&
                                   stated->location_id.size > 0 &&
                                   had->location_id.size > 0 &&
                                   !slice_equal(stated->location_id, had->location_id);
            const int64_t wanted[] = {
                count <= STATED_SHIPPED ? matching->shipped_there[index] : 0,
                had->units[count] +
                    (count <= STATED_SHIPPED ? matching->spread[index] : 0),
                INT64_MAX};
            const int64_t most = units_min(wanted[elsewhere ? 0 : turn / line_count],
                                           plan_room(units, count));
            if (most > units[count]) {
                plan_fill(&units[count], most, &left);
            }
        }
    }
}

static void plan_deal_money(struct order_plan *plan, const struct stated_line *stated,
                            const uint32_t *lines, uint32_t line_count)
{
    struct money_split paid = {stated->paid, stated->units[STATED_QUANTITY]};
    struct slice serials = stated->trace.serials;
    int64_t refund = stated->refunded;
    /* The amounts stay as they are divided, unless the line has changed. */
    wide had_paid = 0, had_refunded = 0;
    bool same = true;
    for (uint32_t i = 0; i < line_count; i++) {
        const struct stated_line *had = &plan->before[lines[i]];
        had_paid += had->paid;
        had_refunded += had->refunded;
        same = same && memcmp(had->units, plan->after.lines[lines[i]].units,
                              sizeof had->units) == 0;
    }
    same = same && had_paid == stated->paid && had_refunded == stated->refunded;
    for (uint32_t i = 0; i < line_count; i++) {
        struct stated_line *line = &plan->after.lines[lines[i]];
        line->paid = same ? plan->before[lines[i]].paid
                          : money_split_take(&paid, line->units[STATED_QUANTITY]);
        line->trace.serials = order_serials_take(&serials, line->units[STATED_SHIPPED]);
        plan_fill(&line->refunded,
                  same ? plan->before[lines[i]].refunded
                       : money_share(line->paid,
                                     line->units[STATED_CANCELLED] +
                                         line->units[STATED_RETURNED],
                                     line->units[STATED_QUANTITY]),
                  &refund);
    }
    for (uint32_t i = 0; i < line_count; i++) {
        plan_fill(&plan->after.lines[lines[i]].refunded, plan->after.lines[lines[i]].paid,
                  &refund);
    }
    /* A line of money alone has no units to share by, and a credit exceeds what was paid. */
    plan->after.lines[lines[0]].paid += same ? 0 : paid.amount;
    plan->after.lines[lines[0]].refunded += refund;
}

/* A time that is not stated is that of the version, if it adds units, and otherwise stays. */
static int64_t plan_time(int64_t stated_ms, int64_t had_ms, bool grows, int64_t update_ms)
{
    return stated_ms != 0 ? stated_ms : grows ? update_ms : had_ms;
}

/* `applied` has the facts of each of the hold's lines, and is NULL unless the statement merges. */
static void plan_lines(const struct inventory_hold *hold,
                       const struct order_statement *statement,
                       const struct fact_list *applied, struct arena *arena,
                       struct order_plan *out)
{
    struct stated_line *before =
        arena_alloc(arena, (hold->line_count + 1) * sizeof *before);
    struct order_details details;
    order_details_of(hold, arena, &details);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        before[i] = order_stated_line(hold, &details, i);
        before[i].facts = applied != NULL ? applied[i] : before[i].facts;
    }
    const struct matching matching =
        matching_of(before, hold->line_count, statement, arena, out);
    uint32_t *lines = arena_alloc(arena, (out->after.line_count + 1) * sizeof *lines);
    out->after.lines = arena_alloc(arena, (out->after.line_count + 1) * sizeof *before);
    for (uint32_t i = 0; i < out->after.line_count; i++) {
        struct stated_line *line = &out->after.lines[i];
        *line = matching.stated_of[i] != PLAN_NONE
                    ? statement->lines[matching.stated_of[i]]
                    : (struct stated_line){.reference = out->before[i].reference,
                                           .sku_id = out->before[i].sku_id};
        line->location_id = out->before[i].location_id;
        line->kit_role = out->before[i].kit_role;
        line->paid = line->refunded = 0;
        line->facts = (struct fact_list){0};
        memset(line->units, 0, sizeof line->units);
    }
    for (uint32_t s = 0; s < statement->line_count; s++) {
        uint32_t count = 0;
        for (uint32_t i = 0; i < out->after.line_count; i++) {
            lines[count] = i;
            count += matching.stated_of[i] == s;
        }
        plan_deal_units(&matching, &statement->lines[s], lines, count);
        plan_deal_money(out, &statement->lines[s], lines, count);
        order_facts_deal(out, &statement->lines[s], lines, count, arena);
    }
    for (uint32_t i = 0; i < out->after.line_count; i++) {
        struct stated_line *line = &out->after.lines[i], *had = &out->before[i];
        const int64_t given_up =
            line->units[STATED_CANCELLED] + line->units[STATED_RETURNED];
        line->exchanged = line->exchanged == 0 && line->paid == had->paid
                              ? had->exchanged
                              : line->exchanged;
        line->exchanged = line->exchanged < given_up ? line->exchanged : given_up;
        if (had->trace.serials.size > 0 &&
            inventory_trace_check(&had->trace, had->units[STATED_SHIPPED],
                                  &(struct problem){0}) != STATUS_OK) {
            had->trace = (struct inventory_trace){0}; /* it has changed in Souk since */
        }
        if (!inventory_trace_given(&line->trace) &&
            line->units[STATED_SHIPPED] == had->units[STATED_SHIPPED]) {
            line->trace = had->trace;
        }
        line->ship_ms =
            plan_time(line->ship_ms, had->ship_ms,
                      line->units[STATED_SHIPPED] > had->units[STATED_SHIPPED],
                      statement->update_ms);
        line->return_ms =
            plan_time(line->return_ms, had->return_ms,
                      line->units[STATED_RETURNED] > had->units[STATED_RETURNED],
                      statement->update_ms);
    }
}

/* Of the order's own fields, another reporter supplies only a buyer that is missing. */
void order_plan_make(const struct inventory_hold *hold,
                     const struct order_statement *statement, struct arena *arena,
                     struct order_plan *out)
{
    struct order_statement merged = *statement;
    struct order_reports reports;
    size_t fact_count = 0;
    if (!statement->merges) {
        plan_lines(hold, statement, NULL, arena, out);
        return;
    }
    order_reports_of(hold, arena, &reports);
    const struct fact_list *applied =
        facts_by_line(reports.applied, hold->line_count, arena);
    *out = (struct order_plan){
        .unchanged = !order_reports_update(&reports, hold, statement, arena)};
    for (uint32_t i = 0; i < reports.count; i++) {
        fact_count += reports.at[i].facts.count;
    }
    if (out->unchanged || reports.count > ORDER_REPORTERS_MAX ||
        fact_count > ORDER_FACTS_MAX) {
        out->fault = INVENTORY_FIELD_FACTS;
        return;
    }
    merged.absent = hold->line_count == 0;
    const bool one_currency = order_reports_merge(&reports, &merged, arena);
    const struct order_statement *source = order_report_find(&reports, slice_of(NULL, 0));
    merged.version = source != NULL ? source->version : 0;
    if (statement->late || (hold->has_buyer && statement->reporter.size > 0 &&
                            (source != NULL || !statement->sells))) {
        merged.buyer.size = 0;
    }
    order_reports_adopt(&reports, &merged, arena);
    merged.copied.size = 0;
    merged.stock = facts_copy(statement->stock, arena);
    plan_lines(hold, &merged, applied, arena, out);
    order_facts_compare(out, arena);
    reports.applied = out->after.stock = (struct fact_list){0};
    for (uint32_t i = 0; i < out->after.line_count; i++) {
        FACTS_EACH (fact, out->after.lines[i].facts) {
            facts_add(&reports.applied, *fact, arena);
        }
    }
    out->after.reports = order_reports_pack(&reports, arena);
    out->fault = one_currency ? INVENTORY_FIELD_NONE : INVENTORY_FIELD_CURRENCY;
}
