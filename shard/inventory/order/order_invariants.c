/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of an order's money, and of its form in the journal. */
#include "shard/inventory/invariants.h"
#include "shard/inventory/order_reports.h"
#include "shard/inventory/order_restate.h"

enum {
    ORDER_CHECK_BLOCK_BYTES = 8192,
};

static const char *line_money_violation(const struct inventory_hold *order,
                                        const struct order_details *details,
                                        uint32_t index)
{
    const struct inventory_hold_line *line = &order->lines[index];
    const struct line_details *own = &details->lines[index];
    const wide given_up =
        (wide)inventory_line_cancelled(line, order->state) + line->returned;
    /* A refund is never negative, because that would charge the buyer for a return. */
    REQUIRE(own->refunded >= 0)
    for (uint32_t i = 0; i < own->piece_count; i++) {
        /* A line was paid its refund plus its pieces, so a negative piece would refund more than was paid. */
        REQUIRE(own->pieces[i].units >= 0 && own->pieces[i].value >= 0)
    }
    /* A priced line needs the order's currency, because its amounts are only numbers of minor units. */
    REQUIRE(IMPLIES(own->priced, details->currency[0] != '\0' && details->minor_unit > 0))
    if (line->kit_role == KIT_ROLE_KIT) {
        return NULL; /* The parts have the kit's units and value. */
    }
    /* Only units that the buyer keeps have a value, or a cancelled or returned unit could be refunded twice. */
    REQUIRE(line_pieces_sum(own).units <= line->granted - given_up)
    /* Only cancelled and returned units pass their value to another line, or the value would count twice. */
    REQUIRE(own->exchanged <= given_up)
    /* Lost and damaged units are among the returned ones, because the rest of those were restocked. */
    REQUIRE((wide)own->lost + own->damaged <= line->returned)
    return NULL;
}

static const char *journal_violation(const struct inventory_hold *order,
                                     struct line_money money, struct arena *arena)
{
    const struct order_statement written = order_statement_of(order, arena);
    struct order_statement read;
    struct problem problem;
    wide paid = 0, refunded = 0;
    /* The journal can read every order, because one failure would stop it for all later orders. */
    REQUIRE(order_journal_decode(order_statement_pack(&written, arena), arena, &read) ==
            STATUS_OK)
    for (uint32_t i = 0; i < read.line_count; i++) {
        paid += read.lines[i].paid;
        refunded += read.lines[i].refunded;
    }
    /* The journal has the order's total and refund, so that a restore neither creates nor loses money. */
    REQUIRE(level_clip(paid) == money.paid && level_clip(refunded) == money.refunded)
    /* A replay accepts the order, or a restore would lose it. */
    REQUIRE(order_statement_check(&read, &problem) == STATUS_OK)
    return NULL;
}

static const char *facts_violation(const struct inventory_hold *order,
                                   const struct order_details *details,
                                   struct arena *arena)
{
    struct order_reports reports;
    /* The reports decode, or the next version would forget what other systems have stated. */
    REQUIRE(order_reports_decode(details->reports, arena, &reports))
    const struct fact_list *facts =
        facts_by_line(reports.applied, order->line_count, arena);
    for (uint32_t i = 0; i < order->line_count; i++) {
        const struct stated_line line = order_stated_line(order, details, i);
        wide units[FACT_KINDS] = {0};
        FACTS_EACH (fact, facts[i]) {
            units[fact_counter(fact)] += fact->unsold ? 0 : fact->quantity;
            /* A line counts its applied facts, because undoing one that it lacks would create stock. */
            REQUIRE(units[fact_counter(fact)] <= stated_units(&line, fact_counter(fact)))
        }
    }
    return NULL;
}

static const char *order_view_violation(const struct inventory_hold *order,
                                        struct arena *arena)
{
    struct order_details details;
    const char *broken = NULL;
    /* The stored details decode, because their readers ignore a failure and would report wrong amounts. */
    REQUIRE(order_details_load(order->details, order->line_count, arena, &details))
    order_details_of(order, arena, &details);
    for (uint32_t i = 0; broken == NULL && i < order->line_count; i++) {
        broken = line_money_violation(order, &details, i);
    }
    broken = broken != NULL ? broken : facts_violation(order, &details, arena);
    return broken != NULL ? broken
                          : journal_violation(order, order_money(&details), arena);
}

const char *order_violation(const struct hold_row *hold)
{
    uint8_t block[ORDER_CHECK_BLOCK_BYTES];
    struct inventory_hold order;
    struct arena arena;
    if (!hold_state_sold(hold->state)) {
        return NULL;
    }
    arena_init(&arena, block, sizeof block, 0);
    view_hold_row(hold, &arena, &order);
    const char *broken = order_view_violation(&order, &arena);
    arena_close(&arena);
    return broken;
}
