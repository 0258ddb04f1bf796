/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the reports in a hold's details true as steps change the hold. */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_reports.h"

enum {
    /* Beyond this size, calls without an id are no longer noted one by one. */
    REPORTS_BYTES = 64 << 10,
    REPORTS_BYTES_PER_LINE = 512,
    REPORTS_BYTES_MAX = 4 << 20,
};

/* FACT_KINDS: the action is no fact. */
static enum fact_kind action_kind(enum order_action action)
{
    switch ((unsigned)action) {
    case ORDER_SHIP:
    case ORDER_CLOSE:
        return FACT_SHIPPED;
    case ORDER_RETURN:
        return FACT_SELLABLE;
    case ORDER_RETURN_INSPECTED:
        return FACT_INSPECTED;
    case ORDER_RETURN_DAMAGED:
        return FACT_DAMAGED;
    case ORDER_RETURN_LOST:
        return FACT_LOST;
    default:
        return FACT_KINDS;
    }
}

static struct order_fact item_fact(const struct inventory *inventory,
                                   const struct inventory_order_item *item,
                                   struct slice id, int64_t occurred_ms)
{
    return (struct order_fact){
        .kind = action_kind(item->action),
        .reporter = slice_from_string(REPORTER_LOCAL),
        .id = id,
        .sku_id = item->sku_id,
        .location_id =
            item->to_location_id.size > 0 ? item->to_location_id : item->location_id,
        .trace = item->trace,
        .quantity = item->quantity,
        .time_ms =
            occurred_ms > 0 && occurred_ms - LEVEL_HISTORY_AHEAD_MS <= inventory->log_ms
                ? occurred_ms
                : inventory->log_ms,
        .line = FACT_NO_LINE};
}

/* The shipment that ends a plain checkout is not noted, because the hold says all about it. */
static bool step_has_facts(const struct order_step *step)
{
    const struct hold_row *hold = step->hold;
    const size_t size = order_details_head(hold->details).reports.size;
    bool any = false, plain = size == 0, needed = false;
    wide open = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        open += hold_line_open(&hold->lines[i]);
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        const enum fact_kind kind = action_kind(item->action);
        any |= kind != FACT_KINDS;
        needed |= item->action == ORDER_UNSHIP ||
                  (kind != FACT_KINDS && item->reference.size > 0);
        plain &= kind == FACT_SHIPPED && item->occurred_ms == 0 &&
                 !inventory_trace_given(&item->trace);
        open -= item->quantity;
    }
    return needed ||
           (any && !(plain && open == 0) &&
            size < REPORTS_BYTES + (size_t)REPORTS_BYTES_PER_LINE * hold->line_count);
}

/* Undoes the line's shipments that the item describes, and then its latest ones. */
static void reports_unship(struct order_reports *reports,
                           const struct inventory_order_item *item, struct arena *arena)
{
    const struct fact_list facts = reports->applied;
    int64_t left = item->quantity;
    for (uint32_t turn = 2 * facts.count; turn-- > 0 && left > 0;) {
        struct order_fact *fact = &facts.at[turn % facts.count];
        const bool described = item->trace.lot.size > 0
                                   ? slice_equal(item->trace.lot, fact->trace.lot)
                                   : item->occurred_ms == fact->time_ms;
        const int64_t units =
            turn >= facts.count && item->trace.serials.size > 0
                ? serials_in_common(fact->trace.serials, item->trace.serials)
            : turn < facts.count || described ? fact->quantity
                                              : 0;
        if (fact->line == item->line && !fact_returns(fact) && units > 0) {
            const struct order_fact undone =
                fact_take(fact, units_min(units, left), item->trace.serials, arena);
            left -= undone.quantity;
            order_reports_retract(reports, undone, arena);
        }
    }
}

struct slice hold_reports_follow(const struct inventory *inventory,
                                 const struct order_step *step, struct arena *arena)
{
    struct order_reports reports;
    struct order_details details;
    struct inventory_hold order;
    struct slice id = {0};
    if (!rule_applies(inventory, RULE_ORDER_REPORTS) || !step_has_facts(step)) {
        return id;
    }
    view_hold_row(step->hold, arena, &order);
    order_reports_of(&order, arena, &reports);
    (void)order_details_load(order.details, order.line_count, arena, &details);
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        if (item->action == ORDER_UNSHIP) {
            reports_unship(&reports, item, arena);
        } else if (action_kind(item->action) != FACT_KINDS &&
                   order.lines[item->line].kit_role != KIT_ROLE_KIT) {
            id = item->reference.size > 0 ? item->reference
                 : id.size > 0            ? id
                                          : order_reports_new_id(&reports, arena);
            struct order_fact fact = item_fact(inventory, item, id, item->occurred_ms);
            fact.anonymous = item->reference.size == 0;
            fact.in_kit = order.lines[item->line].kit_role >= KIT_ROLE_PART;
            fact.line = item->line;
            fact.reference = details.lines[item->line].reference;
            order_reports_add_local(&reports, fact, arena);
        }
    }
    return order_reports_pack(&reports, arena);
}

/* The facts of a journal's reports go to the lines that theirs have become. */
static struct slice reports_restore(const struct order_statement *after,
                                    struct arena *arena)
{
    const struct slice packed = order_details_head(after->details).reports;
    struct order_reports reports;
    if (packed.size == 0 || !order_reports_decode(packed, arena, &reports)) {
        return slice_of(NULL, 0);
    }
    int64_t(*used)[FACT_KINDS] = arena_zalloc(arena, after->line_count * sizeof *used);
    const struct fact_list facts = reports.applied;
    reports.applied = (struct fact_list){0};
    FACTS_EACH (fact, facts) {
        const enum fact_kind kind = fact_counter(fact);
        for (uint32_t i = 0; i < after->line_count && fact->quantity > 0; i++) {
            if (after->lines[i].asked == fact->line) {
                struct order_fact part = fact_take(
                    fact,
                    fact->unsold ? fact->quantity
                                 : stated_units(&after->lines[i], kind) - used[i][kind],
                    slice_of(NULL, 0), arena);
                used[i][kind] += fact->unsold ? 0 : part.quantity;
                part.line = i;
                facts_add(&reports.applied, part, arena);
            }
        }
    }
    return order_reports_pack(&reports, arena);
}

void hold_reports_record(const struct order_step *step,
                         const struct order_statement *after,
                         struct order_details *details, struct arena *arena)
{
    struct order_reports reports = {0};
    details->reports = after->restored ? reports_restore(after, arena) : after->reports;
    details->edited = details->reports.size > 0 && after->restored &&
                      (order_details_head(after->details).edited ||
                       !order_details_head(after->details).recorded);
    /* Returns without a sale remember the locations that their shards have picked. */
    for (uint32_t i = 0; after->merges && i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        if (item->action == ORDER_SELL &&
            after->lines[item->line].units[STATED_QUANTITY] == 0 &&
            (reports.count > 0 ||
             order_reports_decode(after->reports, arena, &reports))) {
            FACTS_EACH (fact, reports.applied) {
                fact->location_id =
                    fact->line == item->line && fact->location_id.size == 0
                        ? item->location_id
                        : fact->location_id;
            }
        }
    }
    details->reports =
        reports.count > 0 ? order_reports_pack(&reports, arena) : details->reports;
}

/* --- FulfilHold and ReturnHold with an id ---------------------------------------------------- */

/* Unlike a reporter, such a call cannot ship or return more than the order has. */
static bool plan_exceeds(const struct order_plan *plan, bool returns)
{
    wide units = 0;
    for (uint32_t i = 0; i < plan->after.line_count; i++) {
        const int64_t *had = plan->before[i].units, *has = plan->after.lines[i].units;
        units += returns ? has[STATED_SHIPPED] - had[STATED_SHIPPED]
                         : (wide)has[STATED_QUANTITY] - has[STATED_CANCELLED] -
                               had[STATED_QUANTITY] + had[STATED_CANCELLED];
    }
    FACTS_EACH (fact, plan->done) {
        units += fact->unsold;
    }
    return units > 0;
}

/* False: an item names no line of the order, or adds one. */
static bool identify_facts(const struct inventory *inventory,
                           const struct inventory_hold *order,
                           const struct inventory_order *command, struct arena *arena,
                           struct order_statement *out)
{
    struct order_details details;
    (void)order_details_load(order->details, order->line_count, arena, &details);
    memcpy(out->currency, details.currency, sizeof out->currency);
    out->minor_unit = details.minor_unit;
    for (uint32_t i = 0; i < command->item_count; i++) {
        const struct inventory_order_item *item = &command->items[i];
        struct order_fact fact =
            item_fact(inventory, item, command->fact_id, command->occurred_ms);
        bool found = false;
        for (uint32_t k = 0; !found && k < order->line_count; k++) {
            const struct inventory_hold_line *line = &order->lines[k];
            found = slice_equal(line->sku_id, item->sku_id) &&
                    (item->line_id == 0 || item->line_id == details.lines[k].id) &&
                    (item->location_id.size == 0 || line->kit_role == KIT_ROLE_KIT ||
                     slice_equal(line->location_id, item->location_id));
            fact.reference =
                item->line_id != 0 ? details.lines[k].reference : fact.reference;
        }
        if (!found || fact.kind == FACT_KINDS ||
            (fact.location_id.size > 0 &&
             state_location_find(inventory, fact.location_id) == NULL)) {
            return false;
        }
        out->stock_included = item->action == ORDER_CLOSE;
        facts_add(&out->facts, fact, arena);
    }
    return order_facts_complete(out, order, NULL, NULL, arena, &(struct problem){0}) ==
           STATUS_OK;
}

bool hold_reports_identify(struct inventory *inventory, struct hold_row *hold,
                           const struct inventory_order *command, struct arena *arena,
                           struct inventory_outcome *out)
{
    struct order_statement statement = {.merges = true,
                                        .reporter = slice_from_string(REPORTER_LOCAL),
                                        .update_ms = inventory->log_ms};
    const bool returns =
        command->item_count > 0 && order_returns(command->items[0].action);
    bool repeats = false, overlaps = false;
    struct order_reports reports;
    struct order_plan plan;
    if (command->fact_id.size == 0 || !hold_state_sold(hold->state) || hold_busy(hold)) {
        return false;
    }
    view_hold(hold, arena, &out->hold);
    out->has_hold = true;
    order_reports_of(&out->hold, arena, &reports);
    const bool stated =
        identify_facts(inventory, &out->hold, command, arena, &statement) &&
        statement.facts.count > 0;
    FACTS_EACH (fact, reports.applied) {
        const bool same =
            fact_returns(fact) == returns && slice_equal(fact->id, command->fact_id);
        const bool concerns = stated && facts_units(statement.facts, fact) > 0;
        repeats |= same && (!stated || (concerns && reporter_is_local(fact->reporter)));
        overlaps |= concerns && (same || fact_is_counted(fact));
    }
    if (!repeats && hold->details.size > REPORTS_BYTES_MAX) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_FACTS);
        return true;
    }
    if (repeats || !overlaps) {
        return repeats;
    }
    order_plan_make(&out->hold, &statement, arena, &plan);
    if (plan_exceeds(&plan, returns)) {
        return false; /* the usual checks name the line */
    }
    order_record_begin(inventory, hold, &plan, command->prepare_ms, arena, out);
    return true;
}
