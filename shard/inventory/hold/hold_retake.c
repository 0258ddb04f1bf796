/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RETAKE: the customer has paid, and the hold had expired by then. As long as it is
 * remembered, what is sold of it is looked for again where it lay, and the hold is COMMITTED
 * as if it had lived; or nothing changes. Rows are found anew by their names: those that the
 * hold points at may be of a SKU that was deleted since.
 *
 * With lines on other shards the hold is TENTATIVE meanwhile, as when it was made
 * (hold_home.c), and callers still see what it was; they are told of it once all have
 * acknowledged its expiry, else STOCK_CONTENDED, which passes.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

struct retake {
    struct hold_row *hold;
    const struct inventory_hold_change *command;
    struct inventory_hold_line *lines; /* that have something to take */
    uint32_t *places;                  /* of each in the hold */
    uint32_t count;
    const struct hold_placed *placed; /* of each */
};

/* What is sold of each line; false: the hold does not have it. */
static bool retake_gather(const struct inventory *inventory, struct retake *retake,
                          struct inventory_outcome *out)
{
    struct hold_row *hold = retake->hold;
    bool sold = true;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        hold->lines[i].back =
            retake->command->line_count > 0 ? hold->lines[i].granted : 0;
    }
    for (uint32_t i = 0; sold && i < retake->command->line_count; i++) {
        sold = hold_sell(inventory, hold, &retake->command->lines[i], i, out);
    }
    sold =
        sold && (retake->command->line_count == 0 || price_terms_check_sold(hold, out));
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        if (line->granted > line->back) {
            retake->lines[retake->count] = (struct inventory_hold_line){
                .sku_id = line->sku->node.id,
                .location_id = hold_line_location(line),
                .quantity = line->granted - line->back,
                .kit_role =
                    line->kit_role == KIT_ROLE_KIT ? KIT_ROLE_KIT : KIT_ROLE_NONE};
            retake->places[retake->count++] = i;
        }
        line->back = 0;
    }
    return sold;
}

/* The line that a caller knows: of the request, if it named any, else of the hold. */
static uint32_t retake_known(const struct inventory_hold_change *command,
                             const struct inventory_hold_line *taken, uint32_t place)
{
    for (uint32_t i = 0; i < command->line_count; i++) {
        const struct inventory_hold_line *asked = &command->lines[i];
        if (slice_equal(asked->sku_id, taken->sku_id) &&
            (asked->location_id.size == 0 ||
             slice_equal(asked->location_id, taken->location_id))) {
            return i;
        }
    }
    return place;
}

static uint32_t retake_line(const struct retake *retake, uint32_t line)
{
    return retake_known(retake->command, &retake->lines[line], retake->places[line]);
}

static uint32_t retake_place(const struct inventory_hold_change *command,
                             const struct inventory_hold *hold, uint32_t place)
{
    return place < hold->line_count ? retake_known(command, &hold->lines[place], place)
                                    : place;
}

void hold_retake_renumber(const struct inventory_hold_change *command,
                          struct inventory_outcome *out)
{
    for (uint32_t i = 0; i < out->shortage_count; i++) {
        out->shortages[i].line =
            retake_place(command, &out->hold, out->shortages[i].line);
    }
    out->line = retake_place(command, &out->hold, out->line);
}

static void retake_refuse(const struct retake *retake, struct inventory_outcome *out)
{
    for (uint32_t i = 0; i < out->shortage_count; i++) {
        out->shortages[i].line = retake_line(retake, out->shortages[i].line);
    }
    out->line = retake_line(retake, out->line);
}

/* To the rows that have its names now, as after a restart. */
static void retake_bind(struct inventory *inventory, struct hold_line_row *line)
{
    struct sku_row *before = line->sku;
    struct sku_row *sku = state_sku_find(inventory, before->node.id);
    struct level_row *level = NULL;
    if (sku == NULL || sku == before || line->remote) {
        return;
    }
    if (line->level != NULL) {
        level = state_level_find(sku, line->level->location->node.id);
        if (level == NULL) {
            return;
        }
    }
    line->sku = sku;
    line->level = level;
    sku->hold_refs++;
    state_sku_unref(inventory, before);
}

/* Its grants are what is to be sold, and held from here on. */
static void retake_lines(struct inventory *inventory, const struct retake *retake)
{
    struct hold_row *hold = retake->hold;
    wide left = 0; /* of what it had */
    for (uint32_t i = 0; i < hold->line_count; i++) {
        retake_bind(inventory, &hold->lines[i]);
        left += hold->lines[i].granted;
        hold->lines[i].granted = 0;
        hold->lines[i].backordered = 0;
    }
    for (uint32_t i = 0; i < retake->count; i++) {
        struct hold_line_row *line = &hold->lines[retake->places[i]];
        line->granted = retake->lines[i].quantity;
        left -= line->granted;
        if (line->remote) {
            continue;
        }
        line->level = retake->placed[i].level; /* its tracking may have changed */
        const struct hold_moved moved =
            hold_line_moved(hold, retake->places[i], line->granted);
        hold_move(inventory, &moved, STOCK_REASON_HOLD);
        if (line->level != NULL && hold->home != NULL) {
            line->level->tentative += line->granted;
        }
    }
    hold->partly = left > 0;
}

/* --- Over several shards ------------------------------------------------------------------ */

struct hold_lapsed *hold_lapsed_new(uint32_t line_count)
{
    struct hold_lapsed *lapsed =
        memory_zalloc(sizeof *lapsed + line_count * sizeof lapsed->granted[0]);
    lapsed->line_count = line_count;
    return lapsed;
}

/* As it is loaded. */
static void retake_sold(struct inventory *inventory, struct hold_row *hold)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        line->level = line->granted > 0 ? line->level : NULL;
    }
    hold_turn(inventory, hold, HOLD_PHASE_COMMITTED, STOCK_REASON_COMMIT);
}

void hold_retake_done(struct inventory *inventory, struct hold_row *hold)
{
    struct hash128 request_id = inventory->apply.request_id;
    inventory->apply.request_id = hold->home->ask.request_id;
    retake_sold(inventory, hold);
    inventory->apply.request_id = request_id;
}

void hold_retake_undone(struct inventory *inventory, struct hold_row *hold)
{
    int64_t *granted =
        memory_copy(hold->home->lapsed->granted, hold->line_count * sizeof *granted);
    hold_turn(inventory, hold, HOLD_PHASE_EXPIRED, STOCK_REASON_EXPIRE);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        hold->lines[i].granted = granted[i];
    }
    free(granted);
}

static void retake_ask(struct inventory *inventory, const struct retake *retake,
                       struct inventory_outcome *out)
{
    struct hold_row *hold = retake->hold;
    hold_transition(inventory, hold, HOLD_PHASE_RETAKING);
    retake_lines(inventory, retake);
    hold_home_again(inventory, hold, retake->command->prepare_ms);
    out->pending = hold->state == HOLD_STATE_TENTATIVE;
    out->retaken = !out->pending;
}

static bool retake_may(const struct hold_row *hold,
                       const struct inventory_hold_change *command,
                       struct inventory_outcome *out)
{
    if (hold->home != NULL && command->prepare_ms <= 0) {
        outcome_refuse(out, STATUS_MULTI_SHARD_HOLD, INVENTORY_FIELD_HOLD_ID);
    } else if (!hold_home_settled(hold)) {
        outcome_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_HOLD_ID);
    }
    return out->status == STATUS_OK;
}

void hold_retake(struct inventory *inventory, struct hold_row *hold,
                 const struct inventory_hold_change *command, struct arena *arena,
                 struct inventory_outcome *out)
{
    struct retake retake = {.hold = hold, .command = command};
    struct inventory_hold_create create = {.mode = HOLD_MODE_ALL_OR_NOTHING,
                                           .channel = hold->channel,
                                           .allow_backorder = hold->allow_backorder,
                                           .allow_preorder = hold->allow_preorder};
    retake.lines = arena_zalloc(arena, (hold->line_count + 1) * sizeof *retake.lines);
    retake.places = arena_zalloc(arena, (hold->line_count + 1) * sizeof *retake.places);
    ASSERT(retake.lines != NULL && retake.places != NULL);
    if (!retake_may(hold, command, out) || !retake_gather(inventory, &retake, out)) {
        return;
    }
    create.lines = retake.lines;
    create.line_count = retake.count;
    retake.placed = hold_place(inventory, &create, arena, out);
    if (retake.placed == NULL) {
        retake_refuse(&retake, out);
    } else if (hold->home != NULL) {
        retake_ask(inventory, &retake, out);
    } else {
        hold_transition(inventory, hold, HOLD_PHASE_RETAKING);
        retake_lines(inventory, &retake);
        retake_sold(inventory, hold);
        out->retaken = true;
    }
}
