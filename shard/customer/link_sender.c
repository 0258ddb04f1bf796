/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When and what the leader sends to the copies of its linked actors. Nothing here is replicated.
 *
 * An actor has one message under way. A change is sent at once, and requests may wait for it. What is
 * unanswered, and what is behind after a start or an upgrade, is sent at a limited rate.
 */
#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/history_cursor.h"

enum {
    MESSAGE_EVENTS_MAX = 128,
    MESSAGE_BYTES_MAX = 32 * 1024,
    BACKLOG_GAP_US = 500,
};

static struct persona_node *node_of(const struct list *link)
{
    return LIST_ENTRY(link, struct persona_node, copying);
}

static void node_move(struct persona_node *node, struct list *list, bool awaited)
{
    list_remove(&node->copying);
    list_append(list, &node->copying);
    node->awaited = awaited;
}

void sender_schedule(struct customer_shard *shard, struct persona_node *node,
                     const struct persona *persona)
{
    struct personas *personas = &shard->personas;
    if (!persona_is_linked(node) || persona->copy.current) {
        list_remove(&node->copying);
        node->awaited = false;
    } else if (list_empty(&node->copying)) {
        bool fresh = shard->open && shard->feature_level >= FEATURE_LEVEL_3;
        node->behind_index = shard->index;
        node->sent_index = 0;
        node->copy_due_us = 0;
        node_move(node, fresh ? &personas->to_copy : &personas->backlog, fresh);
    }
}

void sender_continue(struct customer_shard *shard, struct hash128 actor)
{
    const struct persona_node *found = persona_find(shard, actor);
    if (shard->feature_level >= FEATURE_LEVEL_3 && found != NULL &&
        !list_empty(&found->copying)) {
        struct persona_node *node = node_of(&found->copying);
        node->behind_index =
            node->sent_index > 0 ? node->sent_index + 1 : node->behind_index;
        node_move(node, &shard->personas.to_copy, true);
    }
}

bool persona_copies_awaited(const struct customer_shard *shard, uint64_t index)
{
    const struct list *lists[] = {&shard->personas.copying, &shard->personas.to_copy};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (const struct list *link = lists[i]->next; link != lists[i];
             link = link->next) {
            if (node_of(link)->behind_index <= index) {
                return true;
            }
        }
    }
    return false;
}

/* --- Reading the events ------------------------------------------------------------------ */

struct message {
    struct buffer *block;
    uint64_t next; /* ordinal */
    uint32_t count;
    bool full; /* an event found no room */
};

static enum status message_add(struct message *message, uint64_t ordinal,
                               struct slice bytes)
{
    struct row_events_reader reader;
    struct row_event event;
    enum status status = row_events_open(&reader, bytes);
    for (;
         status == STATUS_OK && (status = row_events_next(&reader, &event)) == STATUS_OK;
         ordinal++) {
        if (ordinal < message->next) {
            continue;
        }
        message->full = message->count == MESSAGE_EVENTS_MAX ||
                        message->block->size >= MESSAGE_BYTES_MAX;
        if (message->full) {
            break;
        }
        row_events_add(message->block, &event);
        message->count++;
        message->next = ordinal + 1;
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status message_add_stored(const struct customer_shard *shard,
                                      struct hash128 actor, struct message *message)
{
    struct store_cursor *cursor;
    TRY(history_cursor_open_from(shard, actor, message->next, &cursor));
    enum status status = STATUS_OK;
    for (; cursor != NULL && cursor->valid && status == STATUS_OK && !message->full;
         store_cursor_next(cursor)) {
        uint64_t ordinal;
        status = history_cursor_ordinal(cursor, &ordinal);
        status =
            status == STATUS_OK ? message_add(message, ordinal, cursor->value) : status;
    }
    status = status == STATUS_OK && cursor != NULL ? cursor->status : status;
    store_cursor_close(cursor);
    return status;
}

static enum status message_make(struct customer_shard *shard, struct persona_node *node,
                                struct persona_command *out)
{
    const struct customer_row *row = customer_find(shard, node->actor);
    struct persona persona;
    persona_get(shard, node->actor, &persona);
    struct message message = {.block = &shard->personas.block, .next = persona.copy.end};
    uint64_t end = customer_history_end(shard, row);
    buffer_clear(message.block);
    row_events_begin(message.block);
    TRY(message.next < end ? message_add_stored(shard, node->actor, &message)
                           : STATUS_OK);
    for (const struct list *link = row != NULL ? row->blocks.next : NULL;
         row != NULL && link != &row->blocks && !message.full; link = link->next) {
        const struct event_block *block =
            LIST_ENTRY(link, const struct event_block, blocks);
        TRY(message_add(&message, block->ordinal, buffer_slice(&block->bytes)));
    }
    node->sent_index = message.full ? 0 : shard->index;
    *out = (struct persona_command){
        .op = PERSONA_COPY,
        .actor = persona.owner,
        .other = node->actor,
        .version = persona.version,
        .withdrawn =
            (uint8_t)(persona.refused | (row != NULL ? row->profile_withdrawn : 0)),
        .purposes = persona.withdrawing,
        .refusals = persona.refusals,
        .variant_key = persona.variant_key,
        .first = persona.copy.end,
        .end = message.full || message.next > end ? message.next : end,
        .complete = !message.full,
        .block = buffer_slice(message.block)};
    return STATUS_OK;
}

/* --- Sending ----------------------------------------------------------------------------- */

static uint64_t first_due_us(const struct list *list, uint64_t earliest_us)
{
    if (list_empty(list)) {
        return UINT64_MAX;
    }
    return node_of(list->next)->copy_due_us > earliest_us
               ? node_of(list->next)->copy_due_us
               : earliest_us;
}

uint64_t sender_due_us(const struct customer_shard *shard)
{
    const struct personas *personas = &shard->personas;
    uint64_t again_us = first_due_us(&personas->copying, 0);
    uint64_t backlog_us = first_due_us(&personas->backlog, personas->backlog_us);
    if (shard->feature_level < FEATURE_LEVEL_3) {
        return UINT64_MAX;
    }
    return !list_empty(&personas->to_copy) ? 0
           : again_us < backlog_us         ? again_us
                                           : backlog_us;
}

/* After a failed read the actor waits for its next turn. */
bool sender_take(struct customer_shard *shard, uint64_t now_us,
                 struct persona_command *out)
{
    struct personas *personas = &shard->personas;
    while (sender_due_us(shard) <= now_us) {
        bool fresh = !list_empty(&personas->to_copy);
        bool again = !fresh && first_due_us(&personas->copying, 0) <= now_us;
        struct persona_node *node = node_of(fresh   ? personas->to_copy.next
                                            : again ? personas->copying.next
                                                    : personas->backlog.next);
        if (!fresh && !again) {
            personas->backlog_us = now_us + BACKLOG_GAP_US;
        }
        node->copy_due_us = now_us + PERSONA_RESEND_US;
        node_move(node, fresh ? &personas->copying : &personas->backlog, fresh);
        if (message_make(shard, node, out) == STATUS_OK) {
            return true;
        }
    }
    return false;
}
