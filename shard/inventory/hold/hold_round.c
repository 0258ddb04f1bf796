/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fulfilling a hold over several shards, at its coordinator. Each share responds to the round's
 * version with FULFILLED or SHORT, and the hold stays COMMITTED until all are FULFILLED.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

bool hold_line_fulfilled(const struct hold_row *hold, const struct hold_line_row *line)
{
    const struct hold_share *share;
    if (line->granted == 0) {
        return false;
    }
    if (hold->state == HOLD_STATE_FULFILLED || line->shipped > 0) {
        return line->granted > line->cancelled &&
               (line->shipped == 0 || hold_line_open(line) == 0);
    }
    if (hold->home == NULL || !hold->home->own_fulfilled) {
        return false;
    }
    share = line->remote ? hold_home_share(hold, line->sku->node.hash) : NULL;
    return share == NULL || share->report == HOLD_REPORT_FULFILLED;
}

static void round_begin(struct inventory *inventory, struct hold_row *hold,
                        struct inventory_outcome *out)
{
    struct hold_home *home = hold->home;
    if (!home->fulfilling && !home->own_fulfilled && !hold_may_fulfil(hold, out)) {
        return; /* told at once: nothing has left */
    }
    out->status = hold_home_wait(inventory, hold, INVENTORY_HOLD_FULFIL);
    if (out->status != STATUS_OK) {
        return;
    }
    out->pending = true;
    if (home->fulfilling) {
        hold_dirty(inventory, hold);
        return;
    }
    home->shortage_count = 0;
    if (!home->own_fulfilled) {
        hold_turn(inventory, hold, HOLD_PHASE_SHIPPING, STOCK_REASON_FULFIL);
        home->own_fulfilled = true;
    } else {
        hold_transition(inventory, hold, HOLD_PHASE_SHIPPING);
        hold_home_changed(inventory, hold);
    }
}

void hold_home_carry_out(struct inventory *inventory, enum inventory_command_kind kind,
                         struct hold_row *hold, struct inventory_outcome *out)
{
    if (kind == INVENTORY_HOLD_FULFIL) {
        round_begin(inventory, hold, out);
        return;
    }
    if (!hold->home->fulfilling) {
        hold_turn(inventory, hold, HOLD_PHASE_CANCELLED, STOCK_REASON_CANCEL);
        return;
    }
    /* What has left is known when the round is over; Cancel covers the rest. */
    out->status = hold_home_wait(inventory, hold, INVENTORY_HOLD_CANCEL);
    if (out->status == STATUS_OK) {
        hold_transition(inventory, hold, HOLD_PHASE_CANCELLING);
        out->pending = true;
        hold_dirty(inventory, hold);
    }
}

void hold_round_over(struct inventory *inventory, struct hold_row *hold)
{
    struct hold_home *home = hold->home;
    struct inventory_outcome outcome = {.status = STATUS_OK};
    bool all = true;
    for (uint32_t i = 0; i < home->share_count; i++) {
        const struct hold_share *share = &home->shares[i];
        all = all && (share->report == HOLD_REPORT_FULFILLED ||
                      !hold_share_granted(hold, share));
    }
    if (all) {
        hold_turn(inventory, hold, HOLD_PHASE_FULFILLED, STOCK_REASON_FULFIL);
    } else {
        outcome_refuse(&outcome, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_QUANTITY);
        for (uint32_t i = 0; i < home->shortage_count; i++) {
            outcome.shortages[outcome.shortage_count++] = home->shortages[i];
        }
        outcome.line = outcome.shortage_count > 0 ? outcome.shortages[0].line : 0;
        if (home->cancelling) {
            hold_turn(inventory, hold, HOLD_PHASE_CANCELLED, STOCK_REASON_CANCEL);
        } else {
            hold_transition(inventory, hold, HOLD_PHASE_COMMITTED);
        }
    }
    hold_home_tell(inventory, hold, &outcome);
    hold_dirty(inventory, hold);
}

void hold_round_note_shortages(struct hold_home *home,
                               const struct inventory_hold_message *message)
{
    for (uint32_t i = 0;
         i < message->shortage_count && home->shortage_count < INVENTORY_SHORTAGES_MAX;
         i++) {
        struct inventory_shortage *grown =
            memory_alloc((home->shortage_count + 1) * sizeof *grown);
        if (home->shortage_count > 0) {
            memcpy(grown, home->shortages, home->shortage_count * sizeof *grown);
        }
        grown[home->shortage_count++] = message->shortages[i];
        free(home->shortages);
        home->shortages = grown;
    }
}
