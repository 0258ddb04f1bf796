/* SPDX-License-Identifier: Apache-2.0 */
/* The facts of a plan: which of the hold's lines has each, and which of them stock does not reflect yet. */

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_reports.h"

static bool facts_alike(const struct order_fact *a, const struct order_fact *b)
{
    return a->kind == b->kind && a->unsold == b->unsold && a->time_ms == b->time_ms &&
           slice_equal(a->location_id, b->location_id) &&
           slice_equal(a->trace.lot, b->trace.lot) &&
           (a->trace.serials.size > 0) == (b->trace.serials.size > 0);
}

/* Joins the parts of a fact that merging has split. */
static void deal_fact(struct stated_line *line, struct order_fact fact,
                      struct arena *arena)
{
    FACTS_EACH (other, line->facts) {
        if (facts_alike(other, &fact) && fact.trace.serials.size == 0 &&
            other->has_refund == fact.has_refund && slice_equal(other->id, fact.id) &&
            slice_equal(other->reporter, fact.reporter)) {
            other->quantity = level_clip((wide)other->quantity + fact.quantity);
            other->refund = level_clip((wide)other->refund + fact.refund);
            return;
        }
    }
    facts_add(&line->facts, fact, arena);
}

enum deal_pass {
    DEAL_STAYS_THERE,
    DEAL_THERE,
    DEAL_STAYS,
    DEAL_ANYWHERE,
    DEAL_PASSES
};

/* A fact goes to a line at its location, and stays on the line that has had it. */
static int64_t deal_room(const struct order_plan *plan, uint32_t index,
                         const struct order_fact *fact, enum deal_pass pass)
{
    const struct stated_line *line = &plan->after.lines[index];
    int64_t room = stated_units(line, fact_counter(fact)), had = 0;
    if (pass <= DEAL_THERE && (fact->location_id.size == 0 ||
                               !slice_equal(fact->location_id, line->location_id))) {
        return 0;
    }
    FACTS_EACH (other, line->facts) {
        room -= fact_counter(other) == fact_counter(fact) ? other->quantity : 0;
    }
    FACTS_EACH (other, plan->before[index].facts) {
        had +=
            other->kind == fact->kind && other->time_ms == fact->time_ms && !other->unsold
                ? other->quantity
                : 0;
    }
    return pass == DEAL_THERE || pass == DEAL_ANYWHERE ? room : units_min(room, had);
}

void order_facts_deal(struct order_plan *plan, const struct stated_line *stated,
                      const uint32_t *lines, uint32_t line_count, struct arena *arena)
{
    for (enum deal_pass pass = 0; pass < DEAL_PASSES; pass++) {
        FACTS_EACH (fact, stated->facts) {
            for (uint32_t i = 0; i < line_count && fact->quantity > 0; i++) {
                const struct fact_list had = plan->before[lines[i]].facts;
                struct order_fact dealt =
                    fact_take(fact,
                              fact->unsold || line_count == 1
                                  ? fact->quantity
                                  : deal_room(plan, lines[i], fact, pass),
                              slice_of(NULL, 0), arena);
                /* The location that the shard has picked for a return without a sale stays. */
                for (uint32_t k = 0;
                     dealt.unsold && dealt.location_id.size == 0 && k < had.count; k++) {
                    dealt.location_id =
                        had.at[k].unsold && slice_equal(had.at[k].id, dealt.id)
                            ? had.at[k].location_id
                            : dealt.location_id;
                }
                dealt.line = lines[i];
                deal_fact(&plan->after.lines[lines[i]], dealt, arena);
            }
        }
    }
}

/* Stock counts a shipment at its line, and a return wherever it arrived. */
static void compare_gather(const struct stated_line *line, struct fact_list *shipments,
                           struct fact_list *returns, struct arena *arena)
{
    FACTS_EACH (fact, line->facts) {
        struct order_fact located = *fact;
        located.location_id = fact_returns(fact) && fact->location_id.size > 0
                                  ? fact->location_id
                                  : line->location_id;
        facts_add(fact_returns(fact) ? returns : shipments, located, arena);
    }
}

static void compare_facts(struct order_plan *plan, struct fact_list before,
                          struct fact_list after, struct arena *arena)
{
    uint32_t first = 0;
    FACTS_EACH (fact, after) {
        for (uint32_t i = first; i < before.count && fact->quantity > 0; i++) {
            struct order_fact *had = &before.at[i];
            if (had->quantity > 0 && facts_alike(had, fact) &&
                slice_equal(had->sku_id, fact->sku_id)) {
                const int64_t units =
                    fact->trace.serials.size > 0
                        ? serials_in_common(had->trace.serials, fact->trace.serials)
                        : fact->quantity;
                const struct order_fact same =
                    fact_take(had, units, fact->trace.serials, arena);
                (void)fact_take(fact, same.quantity, same.trace.serials, arena);
            }
            first += i == first && had->quantity == 0;
        }
        facts_add(&plan->done, *fact, arena);
    }
    FACTS_EACH (had, before) {
        facts_add(&plan->undone, *had, arena);
    }
}

void order_facts_compare(struct order_plan *plan, struct arena *arena)
{
    struct fact_list returned = {0}, returns = {0}, shipped = {0}, shipments = {0};
    for (uint32_t i = 0; i < plan->after.line_count; i++) {
        shipped.count = shipments.count = 0;
        compare_gather(&plan->before[i], &shipped, &returned, arena);
        compare_gather(&plan->after.lines[i], &shipments, &returns, arena);
        compare_facts(plan, shipped, shipments, arena);
    }
    /* A return has the lots of its shipment, so it is undone and repeated with that. */
    const uint32_t unshipped = plan->undone.count;
    FACTS_EACH (fact, returned) {
        for (uint32_t i = 0; i < unshipped && fact->quantity > 0 && !fact->unsold; i++) {
            if (slice_equal(plan->undone.at[i].sku_id, fact->sku_id)) {
                facts_add(&plan->undone, *fact, arena);
                fact->quantity = 0;
            }
        }
    }
    compare_facts(plan, returned, returns, arena);
}
