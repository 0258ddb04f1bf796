/* SPDX-License-Identifier: Apache-2.0 */
/* The personas of a shard in memory and in the store, and the messages that they cause. */
#include <stdlib.h>

#include "shard/customer/customer_private.h"
#include "shard/storage/store.h"

enum {
    NODE_BYTES =
        sizeof(struct persona_node) + 48, /* with the map's and the allocator's */
    REPLIES_MAX = 4096,
};

static bool node_equal(const struct map_node *node, const void *key)
{
    return persona_same(((const struct persona_node *)(const void *)node)->actor,
                        *(const struct hash128 *)key);
}

struct persona_node *persona_node_in_memory(const struct personas *personas,
                                            struct hash128 actor)
{
    return (void *)map_find(&personas->nodes, actor.low, node_equal, &actor);
}

/* Reading a cold row changes where it is kept, and nothing else. */
static struct persona_node *node_find(const struct personas *personas,
                                      struct hash128 actor)
{
    struct persona_node *node = persona_node_in_memory(personas, actor);
    return node != NULL ? node
                        : persona_fetch((struct personas *)(uintptr_t)personas, actor);
}

const struct persona_node *persona_find(const struct customer_shard *shard,
                                        struct hash128 actor)
{
    const struct persona_node *node = node_find(&shard->personas, actor);
    return node != NULL && node->size > 0 ? node : NULL;
}

struct slice persona_row(const struct customer_shard *shard, struct hash128 actor)
{
    const struct persona_node *node = persona_find(shard, actor);
    return node != NULL ? slice_of(node->bytes, node->size) : slice_of(NULL, 0);
}

void persona_get(const struct customer_shard *shard, struct hash128 actor,
                 struct persona *out_persona)
{
    enum status status = persona_decode(persona_row(shard, actor), out_persona);
    ASSERT(status == STATUS_OK); /* it was checked when it was loaded */
}

/* `row` may be NULL. A profile states both purposes. */
static uint8_t consent_of(const struct customer_shard *shard, struct hash128 actor,
                          const struct customer_row *row, const struct persona_node *node)
{
    uint8_t withdrawn = node != NULL ? node->withdrawn : 0;
    if (row != NULL && row->profile != NULL) {
        return withdrawn | row->profile_withdrawn;
    }
    return (uint8_t)(withdrawn | (customer_default_withdrawn(shard, actor) &
                                  ~(node != NULL ? node->stated : 0)));
}

uint8_t persona_withdrawn(const struct customer_shard *shard, struct hash128 actor)
{
    const struct customer_row *row = customer_find(shard, actor);
    if (row != NULL) {
        return (
            uint8_t)((row->personalization_withdrawn ? PERSONA_NO_PERSONALIZATION : 0) |
                     (row->evidence_withdrawn ? PERSONA_NO_EVIDENCE : 0));
    }
    return consent_of(shard, actor, NULL, persona_find(shard, actor));
}

/* NOLINTNEXTLINE(misc-no-recursion): a sub-profile has no sub-profiles */
static bool node_unsettled(const struct persona_node *node)
{
    bool unsettled = !list_empty(&node->unsettled) || node->withdrawing;
    for (const struct list *link = node->members.next;
         link != &node->members && !unsettled; link = link->next) {
        unsettled = node_unsettled(persona_member(link));
    }
    return unsettled;
}

bool persona_unsettled(const struct customer_shard *shard, struct hash128 actor)
{
    const struct persona_node *node = persona_find(shard, actor);
    return node != NULL && node_unsettled(node);
}

struct hash128 persona_linked_owner(const struct customer_shard *shard,
                                    struct hash128 actor)
{
    const struct persona_node *node = persona_find(shard, actor);
    if (node != NULL && !list_empty(&node->member)) {
        node = persona_find(shard, node->owner);
    }
    return persona_is_linked(node) ? node->owner : (struct hash128){0};
}

void persona_refresh_row(struct customer_shard *shard, struct customer_row *row)
{
    const struct persona_node *node = persona_find(shard, row->id);
    uint8_t withdrawn = consent_of(shard, row->id, row, node);
    bool was_evidence = customer_is_evidence(row),
         is_copy = node != NULL && node->is_copy;
    if ((withdrawn & PERSONA_NO_EVIDENCE) != 0 && !row->evidence_withdrawn &&
        (row->event_count > 0 || row->person != NULL || customer_has_cold(shard))) {
        shard->withdrawal_index = shard->index;
    }
    row->personalization_withdrawn = (withdrawn & PERSONA_NO_PERSONALIZATION) != 0;
    row->evidence_withdrawn = (withdrawn & PERSONA_NO_EVIDENCE) != 0;
    row->counts_elsewhere = is_copy || (node != NULL && node->copy_complete);
    shard->copy_rows += (uint64_t)is_copy - row->is_copy;
    row->is_copy = is_copy;
    if (was_evidence != customer_is_evidence(row) && !customer_row_empty(row)) {
        customer_touch(shard, row);
    }
}

/* A change that needs messages sends them at once; an unchanged wait keeps its turn. */
static void node_schedule(struct personas *personas, struct persona_node *node,
                          const struct persona *persona)
{
    bool unsettled = persona->leaving;
    uint64_t version = persona->version;
    for (uint32_t i = 0; i < persona->link_count; i++) {
        unsettled |= persona->links[i].state != PERSONA_LINK_ACTIVE;
        version =
            persona->links[i].version > version ? persona->links[i].version : version;
    }
    if (!unsettled) {
        list_remove(&node->unsettled);
    } else if (list_empty(&node->unsettled) || version > node->version) {
        list_remove(&node->unsettled);
        list_append(personas->unsettled.next, &node->unsettled); /* in front */
        node->due_us = 0;
        node->next_link = 0;
    }
    node->version = version;
}

static struct persona_node *node_add(struct personas *personas, struct hash128 actor)
{
    struct persona_node *node = memory_zalloc(sizeof *node);
    node->actor = actor;
    list_init(&node->members);
    list_init(&node->member);
    list_init(&node->dirty);
    list_init(&node->idle);
    list_init(&node->unsettled);
    list_init(&node->copying);
    map_insert(&personas->nodes, &node->node, actor.low);
    personas->bytes += NODE_BYTES;
    return node;
}

void persona_node_free(struct personas *personas, struct persona_node *node)
{
    map_remove(&personas->nodes, &node->node);
    personas->bytes -= NODE_BYTES + node->size;
    free(node->bytes);
    free(node);
}

static struct persona_node *node_get(struct personas *personas, struct hash128 actor)
{
    struct persona_node *node = node_find(personas, actor);
    return node != NULL ? node : node_add(personas, actor);
}

static uint64_t node_digest(const struct persona_node *node)
{
    return node->size > 0 ? hash64(slice_of(node->bytes, node->size),
                                   node->actor.high ^ hash_mix(node->actor.low))
                          : 0;
}

static void node_copy_bytes(struct personas *personas, struct persona_node *node,
                            struct slice bytes)
{
    personas->bytes += bytes.size - node->size;
    free(node->bytes);
    node->size = bytes.size;
    node->bytes = bytes.size > 0 ? memory_copy(bytes.data, bytes.size) : NULL;
}

static void node_describe(struct personas *personas, struct persona_node *node,
                          const struct persona *persona)
{
    if (!persona->owned || persona->owner.high != node->actor.high) {
        list_remove(&node->member);
    } else if (list_empty(&node->member)) {
        /* While loading, the owner's row may come later. */
        list_append(&node_get(personas, persona->owner)->members, &node->member);
    }
    node->owned = persona->owned;
    node->leaving = persona->leaving;
    node->owner = persona->owned ? persona->owner : (struct hash128){0};
    node->withdrawn = (uint8_t)(persona->refused | persona->kept |
                                (persona->owned ? persona->withdrawn : 0));
    node->stated = persona->owned ? PERSONA_NO_CONSENT : persona->granted;
    node->passed = persona->withdrawn;
    node->has_links = persona->link_count > 0;
    node->has_preferences = persona->preference_count > 0;
    node->is_copy = persona->copy.is_copy;
    node->copy_complete = persona->copy.complete;
    node->withdrawing = persona->withdrawing != 0;
    node->is_plain = !persona->owned && !persona->leaving && !node->is_copy &&
                     !node->withdrawing &&
                     persona->link_count + persona->older_links + persona->profile_count +
                             persona->preference_count ==
                         0;
    node->variant_key = persona->copy.is_copy
                            ? persona_variant_key(persona, persona->copy.of)
                            : persona->variant_key;
}

struct persona_node *persona_node_restore(struct personas *personas, struct hash128 actor,
                                          const struct persona *persona,
                                          struct slice bytes)
{
    struct persona_node *node = node_add(personas, actor);
    node_describe(personas, node, persona);
    node_schedule(personas, node, persona);
    node_copy_bytes(personas, node, bytes);
    return node;
}

/* Takes over `bytes`, the encoding of `persona`. */
static struct persona_node *node_set(struct customer_shard *shard, struct hash128 actor,
                                     const struct persona *persona, struct buffer *bytes)
{
    struct personas *personas = &shard->personas;
    struct persona_node *node = node_get(personas, actor);
    struct customer_row *row = customer_find(shard, actor);
    const struct persona_node before = *node;
    persona_summary_invalidate(shard, actor); /* its owner may change */
    node_describe(personas, node, persona);
    node_schedule(personas, node, persona);
    sender_schedule(shard, node, persona);
    persona_note_busy(personas, node);
    personas->digest -= node_digest(node);
    node_copy_bytes(personas, node, buffer_slice(bytes));
    personas->digest += node_digest(node);
    buffer_close(bytes);
    persona_summary_invalidate(shard, actor);
    if (row != NULL) {
        persona_refresh_row(shard, row);
        person_copy_changed(shard, row, &before, node);
    } else if (customer_has_cold(shard) &&
               (node->withdrawn & ~before.withdrawn & PERSONA_NO_EVIDENCE) != 0) {
        shard->withdrawal_index = shard->index; /* the actor may have been evicted */
    }
    return node;
}

void persona_put(struct customer_shard *shard, struct hash128 actor,
                 const struct persona *persona)
{
    struct buffer bytes = {0};
    persona_encode(&bytes, persona);
    if (slice_equal(buffer_slice(&bytes), persona_row(shard, actor))) {
        buffer_close(&bytes);
        return;
    }
    struct persona_node *node = node_set(shard, actor, persona, &bytes);
    list_remove(&node->dirty);
    list_append(&shard->personas.dirty, &node->dirty);
    shard->dirty_bytes += node->size + NODE_BYTES;
}

/* --- The store --------------------------------------------------------------------------- */

void personas_init(struct personas *personas, struct store *store)
{
    personas->cold = (struct cold_rows){.store = store, .kind = ROW_PERSONA};
    list_init(&personas->idle);
    list_init(&personas->dirty);
    list_init(&personas->unsettled);
    list_init(&personas->to_copy);
    list_init(&personas->copying);
    list_init(&personas->backlog);
}

void personas_close(struct personas *personas)
{
    struct map_node *node = map_next(&personas->nodes, NULL);
    while (node != NULL) {
        struct map_node *next = map_next(&personas->nodes, node);
        free(CONTAINER_OF(node, struct persona_node, node)->bytes);
        free(node);
        node = next;
    }
    map_close(&personas->nodes);
    cold_rows_close(&personas->cold);
    free(personas->replies);
    buffer_close(&personas->block);
}

enum status personas_load(struct customer_shard *shard, struct hash128 actor,
                          struct slice value)
{
    struct persona persona;
    struct buffer bytes = {0};
    TRY(value.size > 0 ? persona_decode(value, &persona) : STATUS_CHECKSUM);
    buffer_append_slice(&bytes, value);
    persona_note_idle(&shard->personas, node_set(shard, actor, &persona, &bytes));
    return STATUS_OK;
}

void personas_collect(struct personas *personas, uint64_t index,
                      struct store_batch *batch)
{
    struct buffer key = {0};
    struct list *link;
    while ((link = list_pop(&personas->dirty)) != NULL) {
        struct persona_node *node = LIST_ENTRY(link, struct persona_node, dirty);
        buffer_clear(&key);
        row_key_customer(&key, ROW_PERSONA, node->actor);
        if (node->size > 0) {
            store_batch_put(batch, buffer_slice(&key), slice_of(node->bytes, node->size));
            node->stored_index = index;
            persona_note_idle(personas, node);
        } else {
            store_batch_delete(batch, buffer_slice(&key));
            ASSERT(list_empty(&node->members));
            persona_node_free(personas, node);
        }
    }
    buffer_close(&key);
}

/* --- Messages ---------------------------------------------------------------------------- */

void persona_set_leads(struct customer_shard *shard, bool leads)
{
    shard->personas.leads = leads;
    if (!leads) {
        shard->personas.reply_count = 0;
    }
}

void persona_reply(struct personas *personas, const struct persona_command *reply)
{
    if (personas->leads && personas->reply_count < REPLIES_MAX) {
        MEMORY_APPEND(personas->replies, personas->reply_count, personas->reply_capacity,
                      *reply);
    }
}

static uint64_t links_due_us(const struct personas *personas)
{
    return list_empty(&personas->unsettled)
               ? UINT64_MAX
               : LIST_ENTRY(personas->unsettled.next, struct persona_node, unsettled)
                     ->due_us;
}

uint64_t persona_message_due_us(const struct customer_shard *shard, uint64_t now_us)
{
    uint64_t links_us = links_due_us(&shard->personas), copies_us = sender_due_us(shard);
    uint64_t due_us = links_us < copies_us ? links_us : copies_us;
    return shard->personas.reply_count == 0 && due_us > now_us ? due_us : now_us;
}

/* False when the node has sent all of this round. */
static bool node_next_message(const struct customer_shard *shard,
                              struct persona_node *node, struct persona_command *out)
{
    static const enum persona_op ops[] = {[PERSONA_LINK_UPDATING] = PERSONA_CLAIM,
                                          [PERSONA_LINK_CLAIMING] = PERSONA_CLAIM,
                                          [PERSONA_LINK_RELEASING] = PERSONA_RELEASE,
                                          [PERSONA_LINK_ERASING] = PERSONA_ERASE};
    const struct hash128 owner = node->is_copy ? node->owner : node->actor;
    struct persona persona;
    persona_get(shard, node->actor, &persona);

    while (node->next_link < persona.link_count) {
        const struct persona_link *link = &persona.links[node->next_link++];
        if (link->state != PERSONA_LINK_ACTIVE) {
            *out = (struct persona_command){.op = ops[link->state],
                                            .actor = link->visitor,
                                            .other = owner,
                                            .version = link->version,
                                            .withdrawn = persona_withdrawn(shard, owner),
                                            .former = link->former};
            if (out->op == PERSONA_RELEASE) {
                out->actor_id = link->visitor_id;
            }
            return true;
        }
    }
    *out = (struct persona_command){.op = PERSONA_GONE,
                                    .actor = persona.owner,
                                    .other = node->actor,
                                    .version = persona.version};
    return persona.leaving && node->next_link++ == persona.link_count;
}

bool persona_take_message(struct customer_shard *shard, uint64_t now_us,
                          struct persona_command *out_command)
{
    struct personas *personas = &shard->personas;
    if (personas->reply_count > 0) {
        *out_command = personas->replies[--personas->reply_count];
        return true;
    }
    while (links_due_us(personas) <= now_us) {
        struct persona_node *node =
            LIST_ENTRY(personas->unsettled.next, struct persona_node, unsettled);
        if (node_next_message(shard, node, out_command)) {
            return true;
        }
        node->due_us = now_us + PERSONA_RESEND_US;
        node->next_link = 0;
        list_remove(&node->unsettled);
        list_append(&personas->unsettled, &node->unsettled);
    }
    return sender_take(shard, now_us, out_command);
}
