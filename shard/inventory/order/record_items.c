/* SPDX-License-Identifier: Apache-2.0 */
/* The items that take stock from an order as it is to the order of a plan. */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_statement.h"

enum {
    RECORD_ITEMS_PER_LINE = 8,
};

static struct inventory_order_item record_item_of(const struct order_step *step,
                                                  const struct order_plan *plan,
                                                  uint32_t index)
{
    const struct stated_line *line = &plan->after.lines[index];
    return (struct inventory_order_item){.fact = true,
                                         .on_hand_stays = plan->after.stock_included,
                                         .sku_id = line->sku_id,
                                         .location_id = line->location_id,
                                         .line = index,
                                         .origin = index < step->hold->line_count
                                                       ? step->hold->lines[index].origin
                                                       : index,
                                         .asked = line->asked};
}

/* A new line gets its location from its shard. Any other without one is untracked. */
static bool record_has_stock(const struct order_step *step, const struct order_plan *plan,
                             uint32_t index)
{
    const struct stated_line *line = &plan->after.lines[index];
    return line->kit_role != KIT_ROLE_KIT &&
           (line->location_id.size > 0 ||
            (index >= step->hold->line_count && !plan->after.restored));
}

/* --- By counters, below feature level 5 and from the journal --------------------------------- */

/* How many units to take back at their old time, and how many to move at the new one. */
struct record_delta {
    int64_t undone;
    int64_t done;
};

/* Units whose time is corrected move again, because a count may include them at only one of the two times. */
static struct record_delta record_delta(int64_t before, int64_t after, bool redated)
{
    if (redated) {
        return (struct record_delta){before, after};
    }
    return (struct record_delta){before > after ? before - after : 0,
                                 after > before ? after - before : 0};
}

static int64_t record_restocked(const struct stated_line *line)
{
    return line->units[STATED_RETURNED] - line->units[STATED_LOST] -
           line->units[STATED_DAMAGED];
}

/* Whether units that have shipped already get another lot or other serial numbers. */
static bool record_retraces(const struct stated_line *had, const struct stated_line *line)
{
    struct slice serials = line->trace.serials;
    const struct slice earlier = order_serials_take(&serials, had->units[STATED_SHIPPED]);
    return (earlier.size > 0 && !slice_equal(earlier, had->trace.serials)) ||
           (line->trace.lot.size > 0 && !slice_equal(line->trace.lot, had->trace.lot) &&
            line->units[STATED_SHIPPED] <= had->units[STATED_SHIPPED]);
}

static void record_item(struct order_step *step, struct inventory_order_item item,
                        enum order_action action, int64_t quantity, int64_t occurred_ms)
{
    item.action = action;
    item.quantity = quantity;
    item.occurred_ms = occurred_ms;
    /* A new line is sold even without units, so that its shard checks and places it. */
    if (quantity > 0 || (action == ORDER_SELL && item.line >= step->hold->line_count)) {
        step->items[step->item_count++] = item;
    }
}

static void record_line_items(struct order_step *step, const struct order_plan *plan,
                              uint32_t index, bool undoes)
{
    const struct stated_line *had = &plan->before[index],
                             *line = &plan->after.lines[index];

    const bool ship_redated = had->ship_ms != 0 && had->ship_ms != line->ship_ms &&
                              had->units[STATED_SHIPPED] == line->units[STATED_SHIPPED];
    const bool return_redated =
        had->return_ms != 0 && had->return_ms != line->return_ms &&
        had->units[STATED_RETURNED] == line->units[STATED_RETURNED];
    const struct record_delta sold =
        record_delta(had->units[STATED_QUANTITY] - had->units[STATED_CANCELLED],
                     line->units[STATED_QUANTITY] - line->units[STATED_CANCELLED], false);
    const struct record_delta shipped =
        record_delta(had->units[STATED_SHIPPED], line->units[STATED_SHIPPED],
                     ship_redated || record_retraces(had, line));
    /* The journal has the movements of returns, with their lots and locations. */
    const struct record_delta none = {0};
    const struct record_delta sound =
        plan->after.restored
            ? none
            : record_delta(record_restocked(had), record_restocked(line), return_redated);
    const struct record_delta damaged =
        plan->after.restored ? none
                             : record_delta(had->units[STATED_DAMAGED],
                                            line->units[STATED_DAMAGED], return_redated);
    struct inventory_order_item item = record_item_of(step, plan, index);
    if (!record_has_stock(step, plan, index)) {
        return;
    }
    if (undoes) {
        record_item(step, item, ORDER_UNRETURN, sound.undone, had->return_ms);
        record_item(step, item, ORDER_UNRETURN_DAMAGED, damaged.undone, had->return_ms);
        item.trace = had->trace;
        (void)order_serials_take(&item.trace.serials,
                                 had->units[STATED_SHIPPED] - shipped.undone);
        record_item(step, item, ORDER_REOPEN, shipped.undone, had->ship_ms);
        item.trace = (struct inventory_trace){0};
        record_item(step, item, ORDER_CANCEL, sold.undone, plan->after.order_ms);
        return;
    }
    record_item(step, item, ORDER_SELL, sold.done, plan->after.order_ms);
    item.trace = line->trace;
    (void)order_serials_take(&item.trace.serials,
                             line->units[STATED_SHIPPED] - shipped.done);
    /* Units that only get another trace leave at their old time again. */
    const int64_t again = ship_redated                    ? 0
                          : shipped.undone < shipped.done ? shipped.undone
                                                          : shipped.done;
    struct inventory_order_item earlier = item;
    earlier.trace.serials = order_serials_take(&item.trace.serials, again);
    record_item(step, earlier, ORDER_SHIP, again, had->ship_ms);
    record_item(step, item, ORDER_SHIP, shipped.done - again, line->ship_ms);
    item.trace = (struct inventory_trace){0};
    record_item(step, item, ORDER_RETURN, sound.done, line->return_ms);
    record_item(step, item, ORDER_RETURN_DAMAGED, damaged.done, line->return_ms);
}

/* --- By facts -------------------------------------------------------------------------------- */

static void record_fact_items(struct order_step *step, const struct order_plan *plan,
                              bool undoes, bool returns)
{
    static const enum order_action actions[FACT_KINDS][2] = {
        [FACT_SHIPPED] = {ORDER_SHIP, ORDER_REOPEN},
        [FACT_SELLABLE] = {ORDER_RETURN, ORDER_UNRETURN},
        [FACT_INSPECTED] = {ORDER_RETURN_INSPECTED, ORDER_UNRETURN_INSPECTED},
        [FACT_DAMAGED] = {ORDER_RETURN_DAMAGED, ORDER_UNRETURN_DAMAGED}};
    const struct fact_list facts = undoes ? plan->undone : plan->done;
    FACTS_EACH (fact, facts) {
        struct inventory_order_item item = record_item_of(step, plan, fact->line);
        if (fact_returns(fact) != returns || fact->kind == FACT_LOST ||
            (!fact->unsold && !record_has_stock(step, plan, fact->line))) {
            continue;
        }
        item.location_id = fact->unsold ? fact->location_id : item.location_id;
        if (fact->unsold && !undoes && fact->location_id.size == 0) {
            item.action =
                ORDER_SELL; /* of no units, so that the SKU's shard picks a location */
            step->items[step->item_count++] = item;
        }
        item.to_location_id = returns && !(fact->unsold && undoes) ? fact->location_id
                                                                   : item.to_location_id;
        item.trace = fact->trace;

        record_item(step, item, actions[fact->kind][undoes], fact->quantity,
                    fact->time_ms);
    }
}

static void record_sale_items(struct order_step *step, const struct order_plan *plan,
                              bool undoes)
{
    for (uint32_t i = 0; i < plan->after.line_count; i++) {
        const int64_t *had = plan->before[i].units, *has = plan->after.lines[i].units;
        const struct record_delta sold =
            record_delta(had[STATED_QUANTITY] - had[STATED_CANCELLED],
                         has[STATED_QUANTITY] - has[STATED_CANCELLED], false);
        if (record_has_stock(step, plan, i) && (undoes || has[STATED_QUANTITY] > 0)) {
            record_item(step, record_item_of(step, plan, i),
                        undoes ? ORDER_CANCEL : ORDER_SELL,
                        undoes ? sold.undone : sold.done, plan->after.order_ms);
        }
    }
}

/* Units are freed first, so that another line of the order can have them. */
struct order_step order_record_step(const struct inventory *inventory,
                                    struct hold_row *hold, const struct order_plan *plan,
                                    int64_t prepare_ms, struct arena *arena)
{
    const uint32_t count = plan->after.line_count;
    struct order_step step = order_step_of(
        inventory, hold, prepare_ms,
        plan->after.merges ? count + plan->undone.count + (size_t)2 * plan->done.count
                           : (size_t)RECORD_ITEMS_PER_LINE * count,
        arena);
    step.statement = order_statement_pack(&plan->after, arena);
    if (!plan->after.merges) {
        for (uint32_t turn = 0; turn < 2 * count; turn++) {
            record_line_items(&step, plan, turn % count, turn < count);
        }
        return step;
    }
    record_fact_items(&step, plan, true, true);
    record_fact_items(&step, plan, true, false);
    record_sale_items(&step, plan, true);
    record_sale_items(&step, plan, false);
    record_fact_items(&step, plan, false, false);
    record_fact_items(&step, plan, false, true);
    return step;
}
