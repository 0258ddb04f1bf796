/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which lines of a hold a statement means. A stated line keeps the hold's line that fits it best, so that its
 * units keep their location and their place among backorders. It may cover several, if the hold was split or
 * moved. A line that nothing covers loses all its units.
 */
#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_restate.h"

static const uint32_t PLAN_NONE = UINT32_MAX;

bool order_is_other(const struct inventory_hold *hold,
                    const struct order_statement *statement)
{
    const struct order_details has = order_details_head(hold->details);
    return has.number.size > 0 && statement->number.size > 0 &&
           !(slice_equal(has.source, statement->source) &&
             slice_equal(has.number, statement->number));
}

bool order_is_current(const struct inventory_hold *hold,
                      const struct order_statement *statement)
{
    const uint64_t version = order_details_head(hold->details).version;
    return hold_state_sold(hold->state) &&
           ((version > statement->version && !MUTANT(old_version_recorded)) ||
            (version == statement->version && !statement->overwrite));
}

static struct stated_line plan_line_before(const struct inventory_hold *hold,
                                           const struct order_details *details,
                                           uint32_t index)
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
        statement.lines[i] = plan_line_before(hold, &details, i);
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
    if (has->units[STATED_QUANTITY] ==
        0) { /* it has lost its location, so it gets no units again */
        return fit == FIT_SKU && same_reference && line->units[STATED_QUANTITY] == 0;
    }
    switch (fit) {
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

/* Parts are matched after their kits. */
static void matching_run(struct matching *matching, bool parts)
{
    const struct order_statement *statement = matching->statement;
    struct order_plan *plan = matching->plan;
    for (enum plan_fit fit = FIT_UNCHANGED; fit <= FIT_FURTHER; fit++) {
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
            if (fit == FIT_FURTHER && matching->first_of[s] == PLAN_NONE) {
                plan->before[plan->after.line_count] =
                    (struct stated_line){.sku_id = line->sku_id,
                                         .location_id = line->location_id,
                                         .kit_role = matching_role(matching, line)};
                matching_assign(matching, s, plan->after.line_count++);
            }
        }
    }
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

/* Each line first keeps what it has, and then takes what is left. */
static void plan_deal(struct order_plan *plan, const struct stated_line *stated,
                      const uint32_t *lines, uint32_t line_count)
{
    for (enum stated_count count = 0; count < STATED_COUNT_COUNT; count++) {
        int64_t left = stated->units[count];
        for (uint32_t turn = 0; turn < 2 * line_count; turn++) {
            int64_t *units = plan->after.lines[lines[turn % line_count]].units;
            const int64_t has = plan->before[lines[turn % line_count]].units[count],
                          room = plan_room(units, count);
            plan_fill(&units[count], turn < line_count && has < room ? has : room, &left);
        }
    }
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
}

/* A time that is not stated is that of the version, if it adds units, and otherwise stays. */
static int64_t plan_time(int64_t stated_ms, int64_t had_ms, bool grows, int64_t update_ms)
{
    return stated_ms != 0 ? stated_ms : grows ? update_ms : had_ms;
}

void order_plan_make(const struct inventory_hold *hold,
                     const struct order_statement *statement, struct arena *arena,
                     struct order_plan *out)
{
    const size_t most = (size_t)hold->line_count + statement->line_count;
    struct matching matching = {.statement = statement,
                                .plan = out,
                                .old_count = hold->line_count,
                                .covered = arena_zalloc(arena, most * sizeof(wide))};
    uint32_t *lines = arena_alloc(arena, most * sizeof *lines);
    struct order_details details;
    matching.stated_of =
        memset(arena_alloc(arena, most * sizeof *lines), 0xff, most * sizeof *lines);
    matching.first_of = arena_copy(arena, matching.stated_of, most * sizeof *lines);
    *out =
        (struct order_plan){arena_alloc(arena, most * sizeof *out->before), *statement};
    out->after.lines = arena_alloc(arena, most * sizeof *out->before);
    out->after.line_count = hold->line_count;
    order_details_of(hold, arena, &details);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        out->before[i] = plan_line_before(hold, &details, i);
    }
    matching_run(&matching, false);
    matching_run(&matching, true);
    for (uint32_t i = 0; i < out->after.line_count; i++) {
        struct stated_line *line = &out->after.lines[i];
        *line = matching.stated_of[i] != PLAN_NONE
                    ? statement->lines[matching.stated_of[i]]
                    : (struct stated_line){.reference = out->before[i].reference,
                                           .sku_id = out->before[i].sku_id};
        line->location_id = out->before[i].location_id;
        line->kit_role = out->before[i].kit_role;
        line->paid = line->refunded = 0;
        memset(line->units, 0, sizeof line->units);
    }
    for (uint32_t s = 0; s < statement->line_count; s++) {
        uint32_t count = 0;
        for (uint32_t i = 0; i < out->after.line_count; i++) {
            lines[count] = i;
            count += matching.stated_of[i] == s;
        }
        plan_deal(out, &statement->lines[s], lines, count);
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
