/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A hold whose lines fall into the other half. A local line is always in the hold's newest
 * state, so it becomes what a participant would be that has voted and acknowledged everything:
 * a share at the hold, a part for its open units, and a prepared step if one is being prepared.
 * Lines of ended holds become remote too, because a late commit or a return may use them.
 */
#include "shard/inventory/split/split_private.h"
#include "shard/inventory/state/rows.h"

/* Is the key in the parent, but not in the half of the hold? */
static bool split_away(const struct division *division, uint64_t anchor, uint64_t hash)
{
    return key_range_contains(division->halves[anchor < division->split->cut], hash);
}

static bool split_line_away(const struct division *division, const struct hold_row *hold,
                            const struct hold_line_row *line)
{
    return !line->remote && split_away(division, hold->id.anchor, line->sku->node.hash);
}

/* --- Loading --------------------------------------------------------------------------- */

/* The items of a step are not looked at here; they may name SKUs that no line has. */
static bool split_may_cross(const struct division *division, uint64_t anchor,
                            const struct stored_hold *stored)
{
    bool crosses = stored->order.size > 0;
    for (uint32_t i = 0; !crosses && i < stored->hold.line_count; i++) {
        crosses = split_away(division, anchor,
                             state_hash(division->scratch, stored->hold.lines[i].sku_id));
    }
    return crosses;
}

/* `*out_hold` stays NULL if the hold need not change. */
static enum status split_load(struct division *division, const struct key_state *key,
                              struct slice value, struct hold_row **out_hold)
{
    struct stored_hold stored;
    TRY(rows_hold_decode(value, &division->arena, &stored));
    hold_home_free(stored.home);
    if (!split_may_cross(division, key->hash, &stored)) {
        return STATUS_OK;
    }
    return load_hold_alone(division->scratch, key, value, &stored.hold, out_hold);
}

/* --- Parts ----------------------------------------------------------------------------- */

static bool split_line_reserves(const struct hold_row *hold,
                                const struct hold_line_row *line)
{
    bool open = hold->state == HOLD_STATE_TENTATIVE || hold->state == HOLD_STATE_HELD ||
                (hold->state == HOLD_STATE_COMMITTED &&
                 (hold->home == NULL || !hold->home->own_fulfilled));
    return open && line->level != NULL && hold_line_open(line) > 0;
}

static struct part_row *split_part_new(struct inventory *scratch,
                                       const struct hold_row *hold, struct sku_row *sku)
{
    const struct hold_home *home = hold->home;
    struct part_row *part = state_part_alloc(0, hold->reference, hold->channel);
    part->sku = sku;
    part->id = hold->id;
    participant_transition(part, hold->state);
    part->version = home != NULL ? home->version : 1;
    part->again = part->version > 1;
    part->allow_backorder = hold->allow_backorder;
    part->create_ms = scratch->log_ms;
    part->expire_ms = hold->expire_ms;
    part->request_id = (struct hash128){hold->id.anchor, hold->id.unique}; /* nobody's */
    part->request_ms = home != NULL ? home->ask.request_ms : hold->create_ms;
    state_part_link(scratch, part);
    state_changed(&scratch->dirty_parts, &part->dirty);
    if (home != NULL && home->replaced != NULL) {
        part->replaced = hold_replaced_new(hold->line_count);
        *part->replaced = *home->replaced;
        part->replaced->line_count = 0;
    }
    return part;
}

/* The line's units, its place among backorders and what it borrows pass to the SKU's part. */
static void split_line_to_part(struct inventory *scratch, struct hold_row *hold,
                               uint32_t index)
{
    struct hold_line_row *line = &hold->lines[index];
    struct part_row *part = state_part_find(scratch, hold->id, line->sku->node.hash);
    part = part != NULL ? part : split_part_new(scratch, hold, line->sku);
    state_part_grow(scratch, part,
                    &(struct part_line){.level = line->level,
                                        .place = line->origin,
                                        .quantity = hold_line_open(line),
                                        .stock = line->stock});
    line->backordered = backorder_units(&line->stock);
    line->stock.waiting = NULL;
    if (part->replaced != NULL) {
        int64_t *borrowed = &hold->home->replaced->borrowed[index];
        part->replaced->borrowed[part->replaced->line_count++] = *borrowed;
        *borrowed = 0;
    }
}

static bool split_lines(const struct division *division, struct hold_row *hold)
{
    bool any = false;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        if (!split_line_away(division, hold, line)) {
            continue;
        }
        if (split_line_reserves(hold, line)) {
            split_line_to_part(division->scratch, hold, i);
        }
        struct slice location = hold_line_location(line);
        line->location =
            slice_of(memory_copy(location.data, location.size), location.size);
        line->level = NULL;
        line->remote = any = true;
    }
    uint32_t old_count = hold->home != NULL ? hold->home->share_count : 0;
    hold_home_cover(division->scratch, hold, 0, hold->create_ms);
    for (uint32_t i = old_count;
         any && hold->home->own_fulfilled && i < hold->home->share_count; i++) {
        hold->home->shares[i].report = HOLD_REPORT_FULFILLED;
    }
    return any;
}

/* --- Steps ----------------------------------------------------------------------------- */

static bool split_has_peer(const struct order_step *step, uint64_t key)
{
    for (uint32_t i = 0; i < step->peer_count; i++) {
        if (step->peers[i].key == key) {
            return true;
        }
    }
    return false;
}

/* The items of one SKU were checked and reserved at the hold, which counts as its yes. */
static void split_add_peer(struct division *division, struct order_step *step,
                           uint64_t key)
{
    struct order_step prepared = *step;
    prepared.phase = 0;
    prepared.key = key;
    prepared.prices = prepared.statement = slice_of(NULL, 0);
    prepared.item_count = 0;
    prepared.items =
        arena_alloc(&division->arena, step->item_count * sizeof *step->items);
    for (uint32_t i = 0; i < step->item_count; i++) {
        if (order_item_stocked(&step->items[i]) &&
            state_hash(division->scratch, step->items[i].sku_id) == key) {
            prepared.items[prepared.item_count++] = step->items[i];
        }
    }
    flush_put_prepared(division->scratch, &prepared);
    struct order_peer *peers =
        arena_alloc(&step->arena, (step->peer_count + 1) * sizeof *peers);
    memcpy(peers, step->peers, step->peer_count * sizeof *peers);
    peers[step->peer_count++] = (struct order_peer){.key = key, .replied = true};
    step->peers = peers;
}

/* A decided step has done its local items already, and a merge has none before that. */
static bool split_step(struct division *division, struct order_step *step)
{
    if (step == NULL || step->phase != ORDER_PHASE_PREPARE) {
        return false;
    }
    uint32_t old_count = step->peer_count;
    for (uint32_t i = 0; i < step->item_count; i++) {
        uint64_t key = state_hash(division->scratch, step->items[i].sku_id);
        if (order_item_stocked(&step->items[i]) &&
            split_away(division, step->hold_id.anchor, key) &&
            !split_has_peer(step, key)) {
            split_add_peer(division, step, key);
        }
    }
    return step->peer_count > old_count;
}

/* --- One hold -------------------------------------------------------------------------- */

static void split_convert(struct division *division, struct hold_row *hold)
{
    struct inventory *scratch = division->scratch;
    bool lines_changed = split_lines(division, hold);
    if (split_step(division, hold->step) || lines_changed) {
        hold_dirty(scratch, hold);
        flush_stage(scratch);
        store_batch_append(division->batch, &scratch->staged);
        if (division->split->activity != NULL) {
            store_batch_append(&division->converted, &scratch->staged);
        }
        store_batch_clear(&scratch->staged);
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct part_row *part =
            state_part_find(scratch, hold->id, hold->lines[i].sku->node.hash);
        if (part != NULL) {
            state_part_forget(scratch, part);
        }
    }
    state_hold_forget(scratch, hold);
}

enum status split_hold(struct division *division, const struct key_state *key,
                       struct slice value)
{
    struct hold_row *hold = NULL;
    enum status status = split_load(division, key, value, &hold);
    if (hold != NULL) {
        split_convert(division, hold);
    }
    arena_reset(&division->arena);
    return status;
}
