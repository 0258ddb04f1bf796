/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The attachment is the persona's row, with the links that have no complete copy, and then, if there is anything to merge, the shard's clock
 * and session gap, the actor's kept events and the items of its older purchases.
 */
#include "shard/customer/persona_context.h"

#include <stdlib.h>

#include "shard/base/feature_level.h"
#include "shard/base/wire.h"
#include "shard/customer/customer_private.h"

static bool older_purchase(const struct customer_left_out *item)
{
    return item->sku_hash != CUSTOMER_LEFT_OUT_ANY &&
           (item->kinds >> CUSTOMER_EVENT_PURCHASE & 1) != 0;
}

/* An attachment is the persona's row. For a merge there follow this head, the events, and the
 * hashes of older purchases. Returns the number of events. */
WIRE_INLINE uint32_t attached_head_wire(struct wire *wire, int64_t *now_ms,
                                        struct session_rules *rules, uint32_t event_count)
{
    wire_i64(wire, now_ms);
    wire_i64(wire, &rules->gap_ms);
    return wire_number(wire, event_count, CUSTOMER_EVIDENCE_EVENTS_MAX);
}

WIRE_INLINE void attached_event_wire(struct wire *wire, struct session_event *event)
{
    wire_i64(wire, &event->occurred_ms);
    wire_fixed(wire, &event->sku_hash);
    wire_u64(wire, &event->explicit_hash);
    WIRE_VARINT(wire, event->quantity);
    wire_u8(wire, &event->kind);
}

static void attach_events(struct buffer *bytes, int64_t now_ms,
                          struct session_rules *rules, const struct customer_row *row)
{
    struct wire *wire = WIRE_WRITER(bytes);
    const struct left_out *older = row != NULL ? row->left_out : NULL;
    uint32_t count = row != NULL ? row->event_kept : 0;
    /* Until the newest events are full, the lasting ones are ratings. */
    uint32_t ratings = row != NULL && row->lasting != NULL &&
                               count + row->lasting->count <= CUSTOMER_EVIDENCE_EVENTS_MAX
                           ? row->lasting->count
                           : 0;
    attached_head_wire(wire, &now_ms, rules, count + ratings);
    WIRE_EACH(wire, row->events, count, attached_event_wire);
    WIRE_EACH(wire, row->lasting->events, ratings, attached_event_wire);
    for (uint32_t i = 0; older != NULL && i < older->count; i++) {
        if (older_purchase(&older->items[i])) {
            wire_fixed(wire, &older->items[i].sku_hash);
        }
    }
}

enum status persona_context_attach(const struct customer_shard *shard,
                                   const struct customer_context_query *query,
                                   bool merged, struct arena *arena,
                                   struct customer_context *context)
{
    const struct persona_node *node = persona_find(shard, query->customer);
    struct buffer bytes = {0};
    context->personalization_withdrawn =
        (persona_withdrawn(shard, query->customer) & PERSONA_NO_PERSONALIZATION) != 0;
    bool names_owner =
        !merged && shard->feature_level >= FEATURE_LEVEL_3 && persona_is_linked(node);
    if (!names_owner && (node == NULL || context->personalization_withdrawn ||
                         !(merged || node->has_links || node->has_preferences ||
                           node->variant_key != 0))) {
        return STATUS_OK;
    }
    struct persona persona;
    struct buffer row = {0};
    persona_get_uncopied(shard, query->customer, &persona);
    persona.id = slice_of(NULL, 0);
    if (context->personalization_withdrawn) {
        persona.link_count = persona.preference_count = 0;
    }
    if (!merged && !names_owner && persona.link_count + persona.preference_count == 0 &&
        persona.variant_key == 0) {
        return STATUS_OK;
    }
    persona_encode(&row, &persona);
    wire_bytes(WIRE_WRITER(&bytes), buffer_slice(&row));
    buffer_close(&row);
    if (merged || persona.link_count > 0) {
        struct session_rules rules;
        customer_rules(shard, &rules);
        const struct customer_row *own = customer_find_to_read(shard, query->customer);
        attach_events(&bytes, query->now_ms, &rules,
                      own != NULL ? customer_history_row(own) : NULL);
    }
    context->persona = arena_slice(arena, buffer_slice(&bytes));
    bool whole = context->persona.size == bytes.size;
    buffer_close(&bytes);
    return whole ? STATUS_OK : STATUS_TOO_LARGE;
}

enum status persona_context_read(const struct customer_context *context,
                                 struct persona *out_persona)
{
    struct wire *wire = WIRE_READER(context->persona, NULL);
    struct slice row = {0};
    if (context->persona.size > 0) {
        wire_slice(wire, &row);
    }
    TRY(wire_result(wire));
    return persona_decode(row, out_persona);
}

/* --- Merging ----------------------------------------------------------------------------- */

/* The row that one actor with all the events would have. */
struct merged {
    struct session_event *events;
    size_t event_capacity;
    uint32_t event_count;
    struct left_out older;
    struct session_rules rules;
    int64_t now_ms;
};

static void merged_add_older(struct merged *merged, uint64_t sku_hash)
{
    struct left_out *older = &merged->older;
    MEMORY_APPEND(older->items, older->count, older->capacity,
                  (struct customer_left_out){sku_hash, 1u << CUSTOMER_EVENT_PURCHASE});
}

static enum status merged_add(struct merged *merged, struct slice attachment)
{
    struct wire *wire = WIRE_READER(attachment, NULL);
    struct slice row;
    wire_slice(wire, &row);
    uint32_t count = attached_head_wire(wire, &merged->now_ms, &merged->rules, 0);
    memory_reserve((void **)&merged->events, &merged->event_capacity,
                   merged->event_count + count + 1, sizeof *merged->events);
    for (; count > 0; count--) {
        struct session_event *event = &merged->events[merged->event_count];
        event->ordinal = merged->event_count++;
        attached_event_wire(wire, event);
    }
    while (wire_unread(wire).size > 0) {
        uint64_t sku_hash;
        wire_fixed(wire, &sku_hash);
        merged_add_older(merged, sku_hash);
    }
    return wire_finish(wire);
}

static int event_compare(const void *left, const void *right)
{
    return session_event_compare(left, right);
}

static enum status merged_read(struct merged *merged, const struct persona_merge *merge,
                               struct arena *arena, struct customer_context *out_context,
                               struct customer_actions *out_actions)
{
    /* At equal times the customer's own events count as the later ones. */
    for (uint32_t i = merge->context_count; i-- > 0;) {
        TRY(merged_add(merged, merge->contexts[i]->persona));
    }
    qsort(merged->events, merged->event_count, sizeof *merged->events, event_compare);
    uint32_t first = 0;
    for (; merged->event_count - first > CUSTOMER_EVIDENCE_EVENTS_MAX; first++) {
        if (merged->events[first].kind == CUSTOMER_EVENT_PURCHASE) {
            merged_add_older(merged, merged->events[first].sku_hash);
        }
    }
    const struct customer_row row = {.events = merged->events + first,
                                     .event_kept = merged->event_count - first,
                                     .left_out = &merged->older};
    const struct customer_context_query query = {.now_ms = merged->now_ms,
                                                 .clicks_max = merge->clicks_max};
    customer_row_context(&row, &merged->rules, &query, arena, out_context);
    TRY(customer_row_actions(&row, &merged->rules, arena, out_actions));
    return merge->older ? customer_row_actions_add_older(&row, arena, out_actions)
                        : STATUS_OK;
}

enum status persona_context_merge(const struct persona_merge *merge, struct arena *arena,
                                  struct customer_context *out_context,
                                  struct customer_actions *out_actions)
{
    struct merged merged = {.rules.items_max = UINT32_MAX};
    ASSERT(merge->context_count > 0);
    enum status status = merged_read(&merged, merge, arena, out_context, out_actions);
    free(merged.events);
    free(merged.older.items);
    /* The evidence knows each actor's sessions apart. A search can leave out one: the longest. */
    const struct customer_context *longest = merge->contexts[0];
    for (uint32_t i = 1; i < merge->context_count; i++) {
        if (merge->contexts[i]->click_count > longest->click_count) {
            longest = merge->contexts[i];
        }
    }
    out_context->session_hash = longest->session_hash;
    return status;
}
