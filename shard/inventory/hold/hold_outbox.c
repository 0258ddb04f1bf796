/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What shards tell each other of holds: taken from a leader one parcel at a time, as
 * commands for the other shard's log. Whoever carries them may lose, repeat and delay them.
 *
 * Three sources: mail, which answers what was asked and is told once; the homes' outbox,
 * which is the records themselves (whatever share has not acknowledged the version), told
 * again and again; parts that ask. None of it is state: a new leader finds the outbox and
 * the parts in its rows.
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    OUTBOX_MAIL_MAX = 65536, /* more are dropped: they are asked for again */
    OUTBOX_AGAIN_US = 200000,
    OUTBOX_AGAIN_SHIFT_MAX = 4, /* doubled so often */
    OUTBOX_ASK_UNDECIDED_MS = 4000,
    OUTBOX_ASK_EXPIRED_MS = 100,
    OUTBOX_ASK_AGAIN_MS = 1000,
};

static bool outbox_less(const struct heap_node *a, const struct heap_node *b)
{
    return CONTAINER_OF(a, const struct hold_home, outbox)->send_us <
           CONTAINER_OF(b, const struct hold_home, outbox)->send_us;
}

static bool step_less(const struct heap_node *a, const struct heap_node *b)
{
    return CONTAINER_OF(a, const struct order_step, outbox)->send_us <
           CONTAINER_OF(b, const struct order_step, outbox)->send_us;
}

static bool ask_less(const struct heap_node *a, const struct heap_node *b)
{
    return CONTAINER_OF(a, const struct part_row, ask)->ask_ms <
           CONTAINER_OF(b, const struct part_row, ask)->ask_ms;
}

void hold_heaps_init(struct inventory *inventory)
{
    heap_init(&inventory->outbox, outbox_less);
    heap_init(&inventory->asks, ask_less);
    heap_init(&inventory->steps, step_less);
    list_init(&inventory->mail);
}

/* --- What is to be told ------------------------------------------------------------------- */

/* At once, whatever was planned. */
void hold_outbox_put(struct inventory *inventory, struct hold_row *hold)
{
    struct hold_home *home = hold->home;
    heap_remove(&inventory->outbox, &home->outbox);
    if (hold->step != NULL && hold->step->phase != ORDER_PHASE_PREPARE) {
        return; /* the state must not overtake the step */
    }
    home->send_us = 0;
    home->sends = 0;
    home->cursor = 0;
    heap_push(&inventory->outbox, &home->outbox);
}

void hold_outbox_drop(struct inventory *inventory, struct hold_row *hold)
{
    heap_remove(&inventory->outbox, &hold->home->outbox);
}

void hold_ask_plan(struct inventory *inventory, struct part_row *part)
{
    heap_remove(&inventory->asks, &part->ask);
    part->asked = 0;
    inventory->parts_reporting -= part->reporting;
    part->reporting = part->unreported != 0 && part->state != HOLD_STATE_TENTATIVE;
    inventory->parts_reporting += part->reporting;
    if (part->reporting) {
        part->ask_ms = 0; /* the question carries the report */
        heap_push(&inventory->asks, &part->ask);
        return;
    }
    if (part->state == HOLD_STATE_COMMITTED) {
        return; /* it waits for nothing but what it will be told */
    }
    part->ask_ms = part->state == HOLD_STATE_TENTATIVE
                       ? part->create_ms + OUTBOX_ASK_UNDECIDED_MS
                       : level_clip((wide)part->expire_ms + OUTBOX_ASK_EXPIRED_MS);
    heap_push(&inventory->asks, &part->ask);
}

static struct slice mail_pack(uint8_t **end, struct slice bytes)
{
    if (bytes.size > 0) {
        bytes.data = memcpy(*end, bytes.data, bytes.size);
        *end += bytes.size;
    }
    return bytes;
}

void hold_mail_put(struct inventory *inventory, enum inventory_command_kind kind,
                   uint64_t to_hash, const struct inventory_hold_message *message)
{
    size_t bytes = message->shortage_count * sizeof *message->shortages;
    struct hold_mail *mail;
    if (!inventory->leads || inventory->mail_count >= OUTBOX_MAIL_MAX) {
        return;
    }
    mail = memory_alloc(sizeof *mail + bytes + message->prices.size +
                        message->reference.size);
    uint8_t *end = (uint8_t *)(mail + 1) + bytes;
    mail->kind = kind;
    mail->to_hash = to_hash;
    mail->message = *message;
    mail->message.prices = mail_pack(&end, message->prices);
    mail->message.reference = mail_pack(&end, message->reference);
    if (bytes > 0) {
        memcpy(mail + 1, message->shortages, bytes);
    }
    mail->message.shortages = (const struct inventory_shortage *)(const void *)(mail + 1);
    list_append(&inventory->mail, &mail->mail);
    inventory->mail_count++;
}

void hold_mail_clear(struct inventory *inventory)
{
    struct list *node;
    while ((node = list_pop(&inventory->mail)) != NULL) {
        free(LIST_ENTRY(node, struct hold_mail, mail));
    }
    inventory->mail_count = 0;
}

/* A new leader does not know what the one before it has told. */
void inventory_set_leads(struct inventory *inventory, bool leads)
{
    if (leads && !inventory->leads) {
        sales_send_all(&inventory->sales);
        for (size_t i = 0; i < inventory->outbox.count; i++) {
            struct hold_home *home =
                CONTAINER_OF(inventory->outbox.nodes[i], struct hold_home, outbox);
            home->send_us = 0; /* all of them, so the heap stays in order */
            home->sends = 0;
            home->cursor = 0;
        }
        for (size_t i = 0; i < inventory->steps.count; i++) {
            struct order_step *step =
                CONTAINER_OF(inventory->steps.nodes[i], struct order_step, outbox);
            step->send_us = 0;
            step->sends = 0;
            step->cursor = 0;
        }
    }
    inventory->leads = leads;
    if (!leads) {
        hold_mail_clear(inventory);
    }
}

/* --- Parcels -------------------------------------------------------------------------------- */

static void parcel_address(struct inventory_command *command,
                           enum inventory_command_kind kind, uint64_t hash)
{
    command->kind = kind;
    command->identity = (struct inventory_identity){.anchor = hash};
}

/* What a reply to the home says of the part, or of the step that was prepared. */
static void parcel_reply(const struct inventory *inventory,
                         enum inventory_command_kind kind, struct arena *arena,
                         struct inventory_hold_message *message)
{
    const struct part_row *part =
        state_part_find(inventory, message->hold_id, message->sku_hash);
    const struct order_step *step =
        kind == INVENTORY_ORDER_REPLY
            ? order_peer_find(inventory, message->step, message->sku_hash)
            : NULL;
    bool lists =
        kind == INVENTORY_HOLD_VOTE || (kind == INVENTORY_HOLD_ACK && message->code != 0);
    if (part != NULL && (lists || part->allow_backorder || part->unreported != 0)) {
        backorder_report(part, arena, message);
    }
    if (kind == INVENTORY_HOLD_ACK || kind == INVENTORY_ORDER_REPLY) {
        sale_tell_price(inventory, arena, message);
    }
    if (step != NULL && message->phase == ORDER_PHASE_PREPARE) {
        message->items = step->items;
        message->item_count = step->item_count;
        kit_step_vote(step, message);
        sale_tell_buyer(inventory, step->donor, message);
        const struct hold_row *donor =
            order_id_given(step->donor) ? state_hold_find(inventory, step->donor) : NULL;
        if (donor != NULL && rule_applies(inventory, RULE_MERGE_KEEPS_PRICES)) {
            message->prices = donor->prices;
        }
    }
}

/* Its lines with what was granted, which is less than was asked after a partial commit
 * alone. True: it is less. Of an undecided hold those that are to have something. */
static bool parcel_lines(const struct hold_row *hold, const struct hold_share *share,
                         struct arena *arena, struct inventory_hold_message *message)
{
    struct inventory_message_line *lines =
        arena_alloc(arena, (hold->line_count + 1) * sizeof *lines);
    bool less = false;
    ASSERT(lines != NULL);
    for (uint32_t i = share->first_line; i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        if (line->remote && line->sku->node.hash == share->sku_hash &&
            (line->granted > 0 || hold->state != HOLD_STATE_TENTATIVE)) {
            lines[message->line_count++] =
                (struct inventory_message_line){.place = line->origin,
                                                .location_id = line->location,
                                                .quantity = line->granted};
            less = less || line->granted < line->quantity;
        }
    }
    message->lines = lines;
    return less;
}

/* What a line that has asked hears of its hold, as the home would tell it by itself. */
static void parcel_answer(const struct inventory *inventory, struct arena *arena,
                          struct inventory_hold_message *message)
{
    const struct hold_row *hold = state_hold_find(inventory, message->hold_id);
    uint32_t count = hold != NULL && hold->home != NULL ? hold->home->share_count : 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct hold_share *share = &hold->home->shares[i];
        if (share->sku_hash == message->sku_hash &&
            !parcel_lines(hold, share, arena, message)) {
            message->line_count = 0;
        }
    }
}

static bool parcel_mail(struct inventory *inventory, struct arena *arena,
                        struct inventory_command *out)
{
    struct list *node = list_pop(&inventory->mail);
    struct hold_mail *mail;
    if (node == NULL) {
        return false;
    }
    inventory->mail_count--;
    mail = LIST_ENTRY(node, struct hold_mail, mail);
    parcel_address(out, mail->kind, mail->to_hash);
    out->hold_message = mail->message;
    out->hold_message.shortages = arena_copy(arena, mail->message.shortages,
                                             (mail->message.shortage_count + 1) *
                                                     sizeof(struct inventory_shortage) -
                                                 sizeof(struct inventory_shortage));
    out->hold_message.prices = arena_slice(arena, mail->message.prices);
    out->hold_message.reference = arena_slice(arena, mail->message.reference);
    enum status status = STATUS_OK;
    if (mail->kind != INVENTORY_HOLD_STATE) {
        parcel_reply(inventory, mail->kind, arena, &out->hold_message);
    } else if (mail->message.recall.step == RECALL_NONE) {
        parcel_answer(inventory, arena, &out->hold_message);
    } else if (mail->message.recall.step == RECALL_SEARCH) {
        status = redemption_recall_search(inventory, arena, out);
    }
    free(mail);
    return status == STATUS_OK; /* or it is lost, as any mail may be */
}

static void parcel_prepare(const struct hold_row *hold, const struct hold_share *share,
                           struct arena *arena, struct inventory_hold_message *message)
{
    (void)parcel_lines(hold, share, arena, message);
    message->sku_id = hold->lines[share->first_line].sku->node.id;
    message->reference = hold->reference;
    message->channel = hold->channel;
    message->allow_backorder = hold->allow_backorder;
    message->allow_preorder = hold->allow_preorder;
    message->allow_split = hold->allow_split && hold->home->lapsed == NULL;
    if (hold->home->lapsed == NULL) { /* a late commit has been paid for */
        price_terms_tell_expiry(hold->prices, message->sku_id, message);
    }
    message->staged = hold_staged(hold);
    if (message->staged) {
        message->version = HOLD_VERSION_FIRST; /* its expiry has raised the home's */
    }
    message->best_effort = hold_home_partial(hold->home);
    message->near = hold->home->near;
    message->preferred = hold->home->preferred;
    message->kit = hold->lines[share->first_line].kit_role == KIT_ROLE_KIT;
    for (uint32_t i = 0; message->kit && i < message->line_count; i++) {
        message->kit = hold->lines[message->lines[i].place].kit_role == KIT_ROLE_KIT;
    }
    message->request_id = hold->home->ask.request_id;
    message->request_ms = hold->home->ask.request_ms;
    message->attempt = hold->home->ask.attempt;
    if (hold->home->replaced != NULL) {
        message->replaces = hold->home->replaced->unique;
        message->replace_count = hold->home->replaced->count;
        message->sequence = hold->home->replaced->sequence;
    }
}

static bool share_prepares(const struct hold_row *hold, const struct hold_share *share)
{
    return !share->voted && (hold->state == HOLD_STATE_TENTATIVE || hold_staged(hold));
}

static bool share_waits(const struct hold_row *hold, const struct hold_share *share)
{
    return hold->state == HOLD_STATE_TENTATIVE ? !share->voted
                                               : share->acked < hold->home->version;
}

/* The next share of the record that has to be told something; false: none is left. */
static bool parcel_of_home(const struct inventory *inventory, struct hold_home *home,
                           int64_t now_ms, struct arena *arena,
                           struct inventory_command *out)
{
    const struct hold_row *hold = home->hold;
    while (home->cursor < home->share_count) {
        const struct hold_share *share = &home->shares[home->cursor++];
        bool prepares = share_prepares(hold, share);
        if (!share_waits(hold, share)) {
            continue;
        }
        if (share->report ==
            HOLD_REPORT_BYPASSED) { /* the reply of a shard without a part */
            parcel_address(out, prepares ? INVENTORY_HOLD_VOTE : INVENTORY_HOLD_ACK,
                           hold->id.anchor);
            out->hold_message = (struct inventory_hold_message){
                .hold_id = hold->id,
                .sku_hash = share->sku_hash,
                .version = prepares ? 0 : home->version,
                .code = prepares ? result_code(STATUS_OK) : 0};
            return true;
        }
        if (prepares && staging_time_out(hold, share, now_ms, &out->hold_message)) {
            parcel_address(out, INVENTORY_HOLD_VOTE, hold->id.anchor);
            return true;
        }
        parcel_address(out, prepares ? INVENTORY_HOLD_PREPARE : INVENTORY_HOLD_STATE,
                       share->sku_hash);
        out->hold_message = (struct inventory_hold_message){
            .hold_id = hold->id,
            .sku_hash = share->sku_hash,
            .version = home->version,
            .state = hold->state,
            .expire_ms = hold->expire_ms,
            .fulfil = home->fulfilling,
        };
        if (hold_price_message(inventory, hold, share, arena, &out->hold_message)) {
            return true;
        }
        if (prepares) {
            parcel_prepare(hold, share, arena, &out->hold_message);
        } else if (!parcel_lines(hold, share, arena, &out->hold_message)) {
            out->hold_message.line_count = 0;
        }
        return true;
    }
    return false;
}

/* When the next round is due; the pause doubles. */
static uint64_t parcel_again_us(uint64_t now_us, uint32_t *sends)
{
    uint32_t shift = *sends < OUTBOX_AGAIN_SHIFT_MAX ? *sends : OUTBOX_AGAIN_SHIFT_MAX;
    ++*sends;
    return now_us + ((uint64_t)OUTBOX_AGAIN_US << shift);
}

static bool parcel_steps(struct inventory *inventory, uint64_t now_us,
                         struct arena *arena, struct inventory_command *out)
{
    struct heap_node *node;
    while ((node = heap_peek(&inventory->steps)) != NULL) {
        struct order_step *step = CONTAINER_OF(node, struct order_step, outbox);
        if (step->send_us > now_us) {
            return false;
        }
        if (order_step_message(inventory, step, arena, &out->hold_message)) {
            parcel_address(out, INVENTORY_ORDER_STEP, out->hold_message.sku_hash);
            return true;
        }
        step->cursor = 0;
        step->send_us = parcel_again_us(now_us, &step->sends);
        heap_update(&inventory->steps, node);
    }
    return false;
}

/* A staged hold is looked at again by its deadline. */
static uint64_t parcel_home_again_us(struct hold_home *home,
                                     const struct inventory_moment *now)
{
    uint64_t again_us = parcel_again_us(now->monotonic_us, &home->sends);
    wide left_ms = (wide)staging_deadline_ms(home) - now->bounded_ms;
    wide deadline_us = now->monotonic_us + (left_ms > 1 ? left_ms : 1) * 1000;
    return deadline_us < again_us ? (uint64_t)deadline_us : again_us;
}

static bool parcel_outbox(struct inventory *inventory, const struct inventory_moment *now,
                          struct arena *arena, struct inventory_command *out)
{
    struct heap_node *node;
    while ((node = heap_peek(&inventory->outbox)) != NULL) {
        struct hold_home *home = CONTAINER_OF(node, struct hold_home, outbox);
        if (home->send_us > now->monotonic_us) {
            return false;
        }
        if (parcel_of_home(inventory, home, now->bounded_ms, arena, out)) {
            return true;
        }
        home->cursor = 0;
        home->send_us = parcel_home_again_us(home, now);
        heap_update(&inventory->outbox, node);
    }
    return false;
}

static bool parcel_question(struct inventory *inventory, int64_t bounded_ms,
                            struct arena *arena, struct inventory_command *out)
{
    struct heap_node *node = heap_peek(&inventory->asks);
    struct part_row *part;
    if (node == NULL) {
        return false;
    }
    part = CONTAINER_OF(node, struct part_row, ask);
    if (part->ask_ms > bounded_ms) {
        return false;
    }
    part->ask_ms = bounded_ms + ((int64_t)OUTBOX_ASK_AGAIN_MS << part->asked);
    part->asked += part->asked < OUTBOX_AGAIN_SHIFT_MAX;
    heap_update(&inventory->asks, node);
    parcel_address(out, INVENTORY_HOLD_QUESTION, part->id.anchor);
    out->hold_message = (struct inventory_hold_message){
        .hold_id = part->id, .sku_hash = part->sku->node.hash, .version = part->version};
    if (part->unreported != 0) {
        backorder_report(part, arena, &out->hold_message);
    }
    return true;
}

bool inventory_take_parcel(struct inventory *inventory,
                           const struct inventory_moment *now, struct arena *arena,
                           struct inventory_command *out_command)
{
    return inventory->leads &&
           (parcel_mail(inventory, arena, out_command) ||
            parcel_outbox(inventory, now, arena, out_command) ||
            parcel_steps(inventory, now->monotonic_us, arena, out_command) ||
            parcel_question(inventory, now->bounded_ms, arena, out_command));
}

uint64_t inventory_parcel_due_us(const struct inventory *inventory,
                                 const struct inventory_moment *now)
{
    const struct heap_node *sent = heap_peek(&inventory->outbox);
    const struct heap_node *asked = heap_peek(&inventory->asks);
    uint64_t due_us = UINT64_MAX;
    if (!inventory->leads) {
        return due_us;
    }
    if (!list_empty(&inventory->mail)) {
        return now->monotonic_us;
    }
    due_us = sales_due_us(&inventory->sales);
    if (sent != NULL) {
        uint64_t send_us = CONTAINER_OF(sent, const struct hold_home, outbox)->send_us;
        due_us = send_us < due_us ? send_us : due_us;
    }
    if (inventory->steps.count > 0) {
        uint64_t step_us =
            CONTAINER_OF(heap_peek(&inventory->steps), const struct order_step, outbox)
                ->send_us;
        due_us = step_us < due_us ? step_us : due_us;
    }
    if (asked != NULL) {
        int64_t ask_ms = CONTAINER_OF(asked, const struct part_row, ask)->ask_ms;
        uint64_t ask_us = now->monotonic_us;
        if (ask_ms > now->bounded_ms) {
            ask_us += (uint64_t)(ask_ms - now->bounded_ms) * 1000;
        }
        due_us = ask_us < due_us ? ask_us : due_us;
    }
    return due_us;
}
