/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of holds, and of the units that they reserve. */
#include "shard/inventory/invariants.h"

static const char *line_violation(const struct hold_row *hold,
                                  const struct hold_line_row *line)
{
    REQUIRE(line->shipped >= 0 && line->cancelled >= 0 && line->returned >= 0)
    /* A line that ends more units than it was granted would free another hold's stock. */
    REQUIRE((wide)line->shipped + line->cancelled <= line->granted)
    REQUIRE(line->granted <= line->quantity)
    REQUIRE(line->returned <= line->granted - line->cancelled)
    /* Only open units can wait for stock. */
    REQUIRE(backorder_units(&line->stock) <=
            (hold_state_open(hold->state) ? hold_line_open(line) : 0))
    /* Without a participant, nobody would tell the line's shard that the hold has ended. */
    REQUIRE(IMPLIES(line->remote, hold_home_share(hold, line->sku->node.hash) != NULL))
    REQUIRE(line->back == 0)
    return NULL;
}

static const char *coordinator_violation(const struct hold_row *hold,
                                         enum hold_phase phase)
{
    const struct hold_home *home = hold->home;
    if (home == NULL) {
        REQUIRE(hold->state != HOLD_STATE_TENTATIVE && phase != HOLD_PHASE_ABORTED)
        return NULL;
    }
    REQUIRE((home->lapsed != NULL) == (phase == HOLD_PHASE_RETAKING))
    REQUIRE(IMPLIES(home->replaced != NULL, phase == HOLD_PHASE_PREPARING))
    REQUIRE(IMPLIES(home->fulfilling, hold->state == HOLD_STATE_COMMITTED))
    REQUIRE(IMPLIES(home->cancelling, home->fulfilling))
    /* A hold exists only if every participant has reserved its units. */
    REQUIRE(IMPLIES(hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_COMMITTED,
                    hold_home_voted(home)))
    return NULL;
}

const char *hold_violation(const struct hold_row *hold)
{
    const enum hold_phase phase = hold_phase(hold);
    const bool open = hold_state_open(hold->state);
    /* A hold that waits without a deadline would keep its units for ever. */
    const bool needs_deadline =
        hold->step != NULL
            ? hold->step->phase == ORDER_PHASE_PREPARE
            : phase == HOLD_PHASE_HELD || hold->state == HOLD_STATE_TENTATIVE;
    REQUIRE(IMPLIES(needs_deadline, hold->due.place != 0))
    REQUIRE(IMPLIES(hold->due.place != 0, needs_deadline))
    REQUIRE(IMPLIES(hold->step != NULL, hold_phase_allows_step(phase)))
    REQUIRE(IMPLIES(hold->locked, phase == HOLD_PHASE_LOCKED))
    REQUIRE(
        IMPLIES(hold->replacer != NULL, phase == HOLD_PHASE_HELD && hold->step == NULL))
    REQUIRE((hold->end_ms == 0) == (open && phase != HOLD_PHASE_RETAKING))
    /* Retention forgets the holds that have an end sequence, and only those. */
    REQUIRE(IMPLIES(hold->end_sequence != 0, !open && hold->step == NULL))
    REQUIRE(IMPLIES(!open && hold_home_settled(hold), hold->end_sequence != 0))
    const char *broken = coordinator_violation(hold, phase);
    for (uint32_t i = 0; broken == NULL && i < hold->line_count; i++) {
        broken = line_violation(hold, &hold->lines[i]);
    }
    return broken;
}

static const char *participant_violation(const struct part_row *part)
{
    REQUIRE(hold_state_open(part->state))
    REQUIRE(IMPLIES(part->replaced != NULL, part->state == HOLD_STATE_TENTATIVE))
    REQUIRE(IMPLIES(part->fulfilled, part->state == HOLD_STATE_COMMITTED))
    for (uint32_t i = 0; i < part->line_count; i++) {
        REQUIRE(part_line_taken(part, i) >= 0 && part->lines[i].back == 0)
        REQUIRE(backorder_units(&part->lines[i].stock) <= part->lines[i].quantity)
    }
    return NULL;
}

/* --- The whole shard ------------------------------------------------------------------------ */

/* Sums in which each level has a weight of its own, so that errors at two levels do not cancel. */
struct reserved_units {
    uint64_t tentative, held, committed;
};

static uint64_t units_weighted(const struct level_row *level, int64_t units)
{
    return (hash_mix(level->sku->node.hash ^ hash_mix(level->location->node.hash)) | 1) *
           (uint64_t)units;
}

static void units_add(struct reserved_units *sums, const struct level_row *level,
                      enum hold_state state, int64_t units)
{
    if (level != NULL && hold_state_open(state)) {
        *(state == HOLD_STATE_COMMITTED ? &sums->committed : &sums->held) +=
            units_weighted(level, units);
        sums->tentative +=
            state == HOLD_STATE_TENTATIVE ? units_weighted(level, units) : 0;
    }
}

/* A prepared step holds the units that it will add. */
static void units_add_step(struct reserved_units *sums, const struct inventory *inventory,
                           const struct order_step *step)
{
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        const struct sku_row *sku = state_sku_find(inventory, item->sku_id);
        if (sku != NULL && item->action == ORDER_ADD) {
            units_add(sums, state_level_find(sku, item->location_id),
                      HOLD_STATE_TENTATIVE, item->quantity);
        }
    }
}

static void units_add_hold(struct reserved_units *sums, const struct inventory *inventory,
                           const struct hold_row *hold)
{
    for (uint32_t i = 0;
         i < hold->line_count && (hold->home == NULL || !hold->home->own_fulfilled);
         i++) {
        units_add(sums, hold->lines[i].level, hold->state, hold_line_taken(hold, i));
    }
    if (hold->step != NULL && hold->step->phase == ORDER_PHASE_PREPARE) {
        units_add_step(sums, inventory, hold->step);
    }
}

static const char *levels_violation(const struct inventory *inventory,
                                    struct reserved_units of_lines)
{
    struct reserved_units of_levels = {0};
    for (const struct table_node *node = table_next(&inventory->skus, NULL); node != NULL;
         node = table_next(&inventory->skus, node)) {
        const struct sku_row *sku = CONTAINER_OF(node, const struct sku_row, node);
        for (uint32_t i = 0; i < sku->level_count; i++) {
            const struct level_row *level = sku->levels[i];
            REQUIRE(level->claim == 0 && level->lent == 0)
            of_levels.tentative += units_weighted(level, level->tentative);
            of_levels.held += units_weighted(level, level->buckets[STOCK_BUCKET_HELD]);
            of_levels.committed +=
                units_weighted(level, level->buckets[STOCK_BUCKET_COMMITTED]);
        }
    }
    /* Every reserved unit belongs to exactly one line. */
    REQUIRE(of_levels.held == of_lines.held)
    REQUIRE(of_levels.committed == of_lines.committed)
    REQUIRE(of_levels.tentative == of_lines.tentative)
    return NULL;
}

const char *holds_violation(struct inventory *inventory)
{
    struct reserved_units sums = {0};
    uint64_t open = 0, ended = 0, undecided = 0;
    const char *broken = NULL;
    for (struct map_node *node = NULL;
         broken == NULL && (node = map_next(&inventory->holds, node)) != NULL;) {
        const struct hold_row *hold = CONTAINER_OF(node, struct hold_row, node);
        broken = hold_violation(hold);
        open += hold_state_open(hold->state);
        ended += hold->end_sequence != 0;
        units_add_hold(&sums, inventory, hold);
    }
    for (struct map_node *node = NULL;
         broken == NULL && (node = map_next(&inventory->parts, node)) != NULL;) {
        const struct part_row *part = CONTAINER_OF(node, struct part_row, node);
        broken = participant_violation(part);
        undecided += part->state == HOLD_STATE_TENTATIVE;
        for (uint32_t i = 0; i < part->line_count && !part->fulfilled; i++) {
            units_add(&sums, part->lines[i].level, part->state, part_line_taken(part, i));
        }
    }
    if (broken != NULL) {
        return broken;
    }
    for (struct map_node *node = NULL;
         (node = map_next(&inventory->prepared, node)) != NULL;) {
        units_add_step(&sums, inventory, CONTAINER_OF(node, struct order_step, node));
    }
    REQUIRE(inventory->holds_open == open)
    REQUIRE(inventory->ended_count == ended)
    REQUIRE(inventory->parts_undecided == undecided)
    return levels_violation(inventory, sums);
}

void holds_assert_invariants(struct inventory *inventory)
{
    const uint64_t rows = inventory->holds.count + inventory->parts.count +
                          inventory->skus.count + inventory->level_count;
    const char *broken =
        invariants_due(inventory, rows) ? holds_violation(inventory) : NULL;
    for (struct list *node = inventory->dirty_holds.next;
         broken == NULL && node != &inventory->dirty_holds; node = node->next) {
        broken = hold_violation(LIST_ENTRY(node, struct hold_row, dirty));
    }
    for (struct list *node = inventory->dirty_parts.next;
         broken == NULL && node != &inventory->dirty_parts; node = node->next) {
        broken = participant_violation(LIST_ENTRY(node, struct part_row, dirty));
    }
    if (broken != NULL) {
        assert_failed(__FILE__, __LINE__, __func__, broken);
    }
}
