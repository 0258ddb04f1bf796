/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replies that have reached the leader of a hold's shard, and are not applied yet. Each proves that
 * another shard has applied something, so a request that waits only for that can end a commit round
 * sooner. The caller's next request follows the replies in the log. None of this is state.
 */
#include "shard/inventory/inventory_private.h"

/* Applying it will only record that it came. */
static bool reply_plain(const struct inventory_hold_message *reply)
{
    return reply->line_count == 0 && reply->shortage_count == 0 &&
           (reply->code == 0 || reply->code == result_code(STATUS_OK));
}

static bool receive_ack(const struct hold_row *hold, struct hold_share *share,
                        const struct inventory_hold_message *ack)
{
    if (hold->state == HOLD_STATE_TENTATIVE || ack->version != hold->home->version ||
        !reply_plain(ack)) {
        return false;
    }
    share->received = (uint32_t)ack->version;
    return true;
}

static bool receive_step_reply(const struct order_step *step,
                               const struct inventory_hold_message *reply)
{
    struct order_peer *peer = order_step_peer(step, reply->sku_hash);
    if (peer == NULL || step->id != reply->step || reply->phase != ORDER_PHASE_APPLY ||
        step->phase != ORDER_PHASE_APPLY || !reply_plain(reply)) {
        return false;
    }
    peer->received = true;
    return true;
}

bool inventory_is_reply(uint32_t kind)
{
    return kind == INVENTORY_HOLD_VOTE || kind == INVENTORY_HOLD_ACK ||
           kind == INVENTORY_ORDER_REPLY || kind == INVENTORY_SALE_ACK;
}

bool inventory_receive(struct inventory *inventory,
                       const struct inventory_command *command)
{
    const struct inventory_hold_message *reply = &command->hold_message;
    struct hold_row *hold = state_hold_find(inventory, reply->hold_id);
    if (hold == NULL) {
        return false;
    }
    if (command->kind == INVENTORY_SALE_ACK) {
        return sale_receive(hold, reply->version);
    }
    if (command->kind == INVENTORY_ORDER_REPLY) {
        return hold->step != NULL && receive_step_reply(hold->step, reply);
    }
    struct hold_share *share = hold_home_share(hold, reply->sku_hash);
    return share != NULL &&
           (command->kind == INVENTORY_HOLD_VOTE ? staging_receive(hold, share, reply)
                                                 : receive_ack(hold, share, reply));
}

/* After a change of buyer, applying the acknowledgement sends the remaining lines. */
bool inventory_reply_can_wait(const struct inventory *inventory,
                              const struct inventory_command *command)
{
    if (command->kind != INVENTORY_SALE_ACK) {
        return false;
    }
    const struct hold_row *hold =
        state_hold_find(inventory, command->hold_message.hold_id);
    return hold != NULL && sale_pending(hold) && hold->sale->next_version == 0 &&
           !sale_awaited(inventory, hold);
}

/* A merge has one more phase, and an edit with a quote more to tell its promotions. */
static bool step_received(const struct order_step *step)
{
    bool all = step->phase == ORDER_PHASE_APPLY && !order_id_given(step->donor) &&
               step->prices.size == 0;
    for (uint32_t i = 0; all && i < step->peer_count; i++) {
        all = step->peers[i].replied || step->peers[i].received;
    }
    return all;
}

bool hold_replies_received(const struct hold_row *hold)
{
    const struct hold_home *home = hold->home;
    const struct order_step *step = hold->step;
    bool all =
        hold->state != HOLD_STATE_TENTATIVE && (step == NULL || step_received(step));
    for (uint32_t i = 0; all && home != NULL && i < home->share_count; i++) {
        const struct hold_share *share = &home->shares[i];
        all = share->acked >= home->version || share->received == home->version ||
              (step != NULL && hold->end_ms != 0 &&
               order_step_peer(step, share->sku_hash) != NULL);
    }
    return all && !sale_report_follows(hold);
}
