/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A hold that takes the place of others: a cart that changed. Room is looked for as if those
 * had gone, and they go in the same decision that makes the new one, or stay as they were.
 *
 * Where the decision takes a while (other shards have lines of it), the new hold borrows: it
 * takes only what it needs beyond their units, which stay where they are. Once it is HELD
 * they are released and it takes what it had borrowed, in one entry. Whatever becomes of one
 * of them before that decides against the new hold, here at the home of all; hold_part.c
 * has the same for lines elsewhere, which hear of it in any order.
 */
#include <stdlib.h>

#include "shard/inventory/allot.h"
#include "shard/inventory/inventory_private.h"

/* --- As if it were free ------------------------------------------------------------------ */

struct hold_lent {
    struct hold_lent *before;
    struct level_row *level;
    int64_t held;
    struct level_allotment *items; /* as they were */
};

void hold_lend(const struct inventory *inventory, struct hold_lent **lent,
               const struct hold_moved *line, bool allow_backorder, struct arena *arena)
{
    struct level_row *level = line->level;
    int64_t quantity = line->quantity;
    int64_t buckets[STOCK_BUCKET_COUNT];
    struct hold_lent *note;
    if (quantity == 0) {
        return;
    }
    note = arena_zalloc(arena, sizeof *note);
    ASSERT(note != NULL);
    *note = (struct hold_lent){
        .before = *lent, .level = level, .held = level->buckets[STOCK_BUCKET_HELD]};
    memcpy(buckets, level->buckets, sizeof buckets);
    buckets[STOCK_BUCKET_HELD] -= quantity < note->held ? quantity : note->held;
    if (level->allotments != NULL) {
        size_t size = level->allotments->count * sizeof *note->items;
        note->items = arena_copy(arena, level->allotments->items, size);
        allot_follow(level, buckets, line->channel);
        allot_wait(level, line->channel, -backorder_units(line->stock));
    }
    level->buckets[STOCK_BUCKET_HELD] = buckets[STOCK_BUCKET_HELD];
    if (state_level_2(inventory)) {
        level->lent = level_clip((wide)level->lent + quantity -
                                 (allow_backorder ? 0 : backorder_units(line->stock)));
    }
    if (level->orders != NULL) {
        level->orders->lent_waiting += backorder_units(line->stock);
    }
    *lent = note;
}

void hold_lend_over(const struct hold_lent *lent)
{
    for (; lent != NULL; lent = lent->before) {
        lent->level->buckets[STOCK_BUCKET_HELD] = lent->held;
        lent->level->lent = 0;
        if (lent->level->orders != NULL) {
            lent->level->orders->lent_waiting = 0;
        }
        if (lent->items != NULL) {
            memcpy(lent->level->allotments->items, lent->items,
                   lent->level->allotments->count * sizeof *lent->items);
        }
    }
}

struct hold_replaced *hold_replaced_new(uint32_t line_count)
{
    struct hold_replaced *replaced =
        memory_zalloc(sizeof *replaced + line_count * sizeof replaced->borrowed[0]);
    replaced->line_count = line_count;
    return replaced;
}

/* --- Which they are ---------------------------------------------------------------------- */

static struct hold_row *replaced_row(const struct inventory *inventory,
                                     const struct hold_row *hold, uint32_t i)
{
    struct inventory_hold_id id = {hold->id.anchor, hold->home->replaced->unique[i]};
    return state_hold_find(inventory, id);
}

/* So that nothing moves by itself while the room is looked for. */
static void replace_expire(struct inventory *inventory,
                           const struct inventory_hold_create *command)
{
    for (uint32_t i = 0; i < command->line_count; i++) {
        struct sku_row *sku = state_sku_find(inventory, command->lines[i].sku_id);
        if (sku != NULL) {
            hold_expire_sku(inventory, sku);
        }
    }
    for (uint32_t i = 0; i < command->replace_count; i++) {
        struct hold_row *hold = state_hold_find(inventory, command->replaces[i]);
        hold_expire_named(inventory, command->replaces[i]);
        for (uint32_t k = 0; hold != NULL && k < hold->line_count; k++) {
            if (!hold->lines[k].remote) {
                hold_expire_sku(inventory, hold->lines[k].sku);
            }
        }
    }
}

static enum status replace_verdict(const struct hold_row *hold,
                                   const struct inventory_hold_create *command)
{
    if (hold != NULL && hold_staged(hold)) { /* it may have been acknowledged */
        return STATUS_STOCK_CONTENDED;
    }
    if (hold == NULL || state_hold_hidden(hold) ||
        !slice_equal(hold->owner->id, command->owner)) {
        return STATUS_NOT_FOUND;
    }
    if (hold->state != HOLD_STATE_HELD) {
        return hold->state == HOLD_STATE_RELEASED
                   ? STATUS_HOLD_ALREADY_RELEASED
                   : hold_verdict(INVENTORY_HOLD_RELEASE, state_hold_told(hold));
    }
    if (!slice_equal(hold->channel, command->channel)) {
        return STATUS_INVALID;
    }
    return hold_verdict_held(hold);
}

bool hold_replace_may(struct inventory *inventory,
                      const struct inventory_hold_create *command,
                      struct inventory_outcome *out)
{
    if (command->replace_count > 0) {
        replace_expire(inventory, command);
    }
    for (uint32_t i = 0; i < command->replace_count; i++) {
        enum status status =
            replace_verdict(state_hold_find(inventory, command->replaces[i]), command);
        if (status != STATUS_OK) {
            outcome_refuse(out, status, INVENTORY_FIELD_REPLACES);
            out->line = i;
            return false;
        }
    }
    return true;
}

struct hold_placed *hold_replace_place(struct inventory *inventory,
                                       const struct inventory_hold_create *command,
                                       struct arena *arena, struct inventory_outcome *out)
{
    struct hold_lent *lent = NULL;
    struct hold_placed *placed;
    for (uint32_t i = 0; i < command->replace_count; i++) {
        struct hold_row *hold = state_hold_find(inventory, command->replaces[i]);
        for (uint32_t k = 0; k < hold->line_count; k++) {
            if (hold->lines[k].level != NULL && !hold->lines[k].remote) {
                const struct hold_moved line =
                    hold_line_moved(hold, k, hold->lines[k].granted);
                hold_lend(inventory, &lent, &line, command->allow_backorder, arena);
            }
        }
    }
    placed = hold_place(inventory, command, arena, out);
    hold_lend_over(lent);
    return placed;
}

/* --- Taking their place ------------------------------------------------------------------ */

void hold_replace_now(struct inventory *inventory,
                      const struct inventory_hold_create *command)
{
    for (uint32_t i = 0; i < command->replace_count; i++) {
        hold_turn(inventory, state_hold_find(inventory, command->replaces[i]),
                  HOLD_PHASE_RELEASED, STOCK_REASON_RELEASE);
    }
}

static void replace_claims(struct hold_row *hold, bool claims)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        if (line->level != NULL && !line->remote) {
            line->level->claim =
                claims ? level_clip((wide)line->level->claim + line->granted) : 0;
        }
    }
}

void hold_replace_begin(struct inventory *inventory, struct hold_row *hold,
                        const struct inventory_hold_create *command)
{
    struct hold_replaced *replaced;
    if (command->replace_count == 0) {
        return;
    }
    replaced = hold_replaced_new(hold->line_count);
    replaced->sequence = hold->sequence;
    replaced->count = command->replace_count;
    hold->home->replaced = replaced;
    for (uint32_t i = 0; i < replaced->count; i++) {
        replaced->unique[i] = command->replaces[i].unique;
        replaced_row(inventory, hold, i)->replacer = hold;
        replace_claims(replaced_row(inventory, hold, i), true);
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        if (line->level != NULL && !line->remote) {
            int64_t lent = line->level->claim;
            replaced->borrowed[i] = lent < line->granted ? lent : line->granted;
            line->level->claim -= replaced->borrowed[i];
        }
    }
    for (uint32_t i = 0; i < replaced->count; i++) {
        replace_claims(replaced_row(inventory, hold, i), false);
    }
}

void hold_replace_link(struct inventory *inventory, struct hold_row *hold)
{
    for (uint32_t i = 0; hold->home != NULL && hold->home->replaced != NULL &&
                         i < hold->home->replaced->count;
         i++) {
        struct hold_row *other = replaced_row(inventory, hold, i);
        if (other != NULL) {
            other->replacer = hold;
        }
    }
}

bool hold_replace_stands(struct inventory *inventory, struct hold_row *hold)
{
    for (uint32_t i = 0; hold->home->replaced != NULL && i < hold->home->replaced->count;
         i++) {
        struct inventory_hold_id id = {hold->id.anchor, hold->home->replaced->unique[i]};
        hold_expire_named(inventory, id);
    }
    return hold->state == HOLD_STATE_TENTATIVE;
}

void hold_replace_forget(struct inventory *inventory, struct hold_row *hold)
{
    for (uint32_t i = 0; hold->home->replaced != NULL && i < hold->home->replaced->count;
         i++) {
        struct hold_row *other = replaced_row(inventory, hold, i);
        if (other != NULL && other->replacer == hold) {
            other->replacer = NULL;
        }
    }
    free(hold->home->replaced);
    hold->home->replaced = NULL;
}

void hold_replace_done(struct inventory *inventory, struct hold_row *hold)
{
    struct hold_replaced *replaced = hold->home->replaced;
    struct hash128 request_id = inventory->apply.request_id;
    if (replaced == NULL) {
        return;
    }
    inventory->apply.request_id = hold->home->ask.request_id;
    for (uint32_t i = 0; i < replaced->count; i++) {
        struct hold_row *other = replaced_row(inventory, hold, i);
        if (other != NULL && other->state == HOLD_STATE_HELD) {
            other->replacer = NULL;
            hold_turn(inventory, other, HOLD_PHASE_RELEASED, STOCK_REASON_RELEASE);
        }
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct hold_moved moved = hold_line_moved(hold, i, replaced->borrowed[i]);
        hold_move(inventory, &moved, STOCK_REASON_HOLD);
    }
    inventory->apply.request_id = request_id;
    hold_replace_forget(inventory, hold);
}

/* The hold becomes something by itself: whoever was to take its place does not. */
void hold_replace_refuse(struct inventory *inventory, struct hold_row *hold)
{
    struct inventory_outcome why = {.status = STATUS_STOCK_CONTENDED,
                                    .field = INVENTORY_FIELD_QUANTITY};
    struct hash128 request_id = inventory->apply.request_id;
    if (hold->replacer == NULL) {
        return;
    }
    inventory->apply.request_id = (struct hash128){0, 0}; /* the shard's own doing */
    hold_home_abort(inventory, hold->replacer, &why);
    inventory->apply.request_id = request_id;
}
