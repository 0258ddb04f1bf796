/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A kit is no preorder if one part expires for good before another arrives. Each shard finds the window
 * of its parts as it grants them, and the hold's home decides once it has all.
 */
#include "shard/inventory/inventory_private.h"

/* The first expiry after which the units are never there again. */
static int64_t window_lapse(const struct level_row *level, struct slice channel,
                            int64_t units)
{
    struct inventory_level view;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    lots_view_expiries(level->location->inventory, level, &arena, &view);
    uint32_t low = 0, high = view.expiry_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (delivery_promise_from(level, channel, units, 0,
                                  view.expiries[middle].expire_ms) != 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    int64_t lapse_ms = low < view.expiry_count ? view.expiries[low].expire_ms : 0;
    arena_close(&arena);
    return lapse_ms;
}

struct kit_window kit_window_of(const struct level_row *level, struct slice channel,
                                int64_t units)
{
    struct kit_window window = {0};
    if (level->lent >= units) { /* a cart can always be kept */
        return window;
    }
    if (allot_available(level, channel) < units) {
        int64_t promise_ms = delivery_promise(level, channel, units, 0);
        window.ready_ms = promise_ms != 0 ? promise_ms : INT64_MAX;
    }
    window.lapse_ms = window_lapse(level, channel, units);
    return window;
}

static void window_narrow(struct kit_window *kit, struct kit_window part)
{
    kit->ready_ms = part.ready_ms > kit->ready_ms ? part.ready_ms : kit->ready_ms;
    kit->lapse_ms =
        delivery_sooner(part.lapse_ms, kit->lapse_ms) ? part.lapse_ms : kit->lapse_ms;
}

struct kit_window *kit_windows_new(const struct inventory_hold_create *command,
                                   const struct hold_placed *placed)
{
    struct kit_window *windows = NULL;
    for (uint32_t i = 0; command->allow_preorder && i < command->line_count; i++) {
        uint16_t role = command->lines[i].kit_role;
        if (role < KIT_ROLE_PART) {
            continue;
        }
        if (windows == NULL) {
            windows = memory_zalloc(command->line_count * sizeof *windows);
        }
        window_narrow(&windows[role - KIT_ROLE_PART], placed[i].window);
    }
    return windows;
}

void kit_windows_hear(struct hold_row *hold, const struct inventory_hold_message *vote)
{
    for (uint32_t i = 0; i < hold->home->window_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        if (line->remote && line->kit_role >= KIT_ROLE_PART &&
            line->sku->node.hash == vote->sku_hash) {
            window_narrow(&hold->home->windows[line->kit_role - KIT_ROLE_PART],
                          (struct kit_window){vote->ready_ms, vote->lapse_ms});
        }
    }
}

bool kit_windows_open(const struct kit_window *windows, uint32_t count,
                      struct inventory_outcome *out)
{
    for (uint32_t i = 0; windows != NULL && i < count; i++) {
        if (windows[i].lapse_ms != 0 && windows[i].lapse_ms <= windows[i].ready_ms &&
            windows[i].ready_ms != INT64_MAX) {
            outcome_refuse(out, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_KIT);
            out->line = i;
            return false;
        }
    }
    return true;
}

/* --- Edits ----------------------------------------------------------------------------------- */

bool kit_step_has_window(const struct order_step *step, uint32_t item)
{
    /* A move adds lines too, but allows no backorder. */
    return step->allow_preorder && step->allow_backorder &&
           step->items[item].action == ORDER_ADD &&
           step->items[item].kit_role >= KIT_ROLE_PART;
}

void kit_step_vote(const struct order_step *step, struct inventory_hold_message *vote)
{
    const struct kit_window *window = NULL;
    for (uint32_t i = 0; step->windows != NULL && i < step->item_count; i++) {
        if (!kit_step_has_window(step, i)) {
            continue;
        }
        if (window != NULL && memcmp(window, &step->windows[i], sizeof *window) != 0) {
            return; /* a vote has one window */
        }
        window = &step->windows[i];
    }
    if (window != NULL) {
        vote->ready_ms = window->ready_ms;
        vote->lapse_ms = window->lapse_ms;
    }
}

void kit_step_hear(const struct inventory *inventory, struct order_step *step,
                   const struct inventory_hold_message *vote)
{
    for (uint32_t i = 0; step->windows != NULL && i < step->item_count; i++) {
        if (kit_step_has_window(step, i) &&
            state_hash(inventory, step->items[i].sku_id) == vote->sku_hash) {
            step->windows[i] = (struct kit_window){vote->ready_ms, vote->lapse_ms};
        }
    }
}

bool kit_step_open(const struct order_step *step, struct inventory_outcome *out)
{
    for (uint32_t i = 0; step->windows != NULL && i < step->item_count; i++) {
        const struct inventory_order_item *kit = &step->items[i];
        struct kit_window window = {0};
        for (uint32_t k = i; kit->kit_role == KIT_ROLE_KIT && k < step->item_count; k++) {
            if (step->items[k].kit_role == KIT_ROLE_PART + kit->line) {
                window_narrow(&window, step->windows[k]);
            }
        }
        if (!kit_windows_open(&window, 1, out)) {
            out->line = kit->asked;
            return false;
        }
    }
    return true;
}
