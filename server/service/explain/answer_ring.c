/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/explain/answer_ring.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/uuid.h"
#include "shard/experiment/assignment.h"

enum {
    ANSWER_LOOP_BITS = 6,
    ANSWER_PLACE_BITS = 26, /* of the sequence number */
    ANSWER_NODE_SHIFT = 46, /* behind the variant */
    ANSWER_NODE_MASK = 0xffff,
};
_Static_assert(1 << ANSWER_LOOP_BITS == ANSWER_LOOPS_MAX, "a loop fits");
_Static_assert(1 << ANSWER_PLACE_BITS >= ANSWER_RING_MAX, "a place fits");

/* --- Ids --------------------------------------------------------------------------- */

/* The last four bytes of an id, hidden: nobody without the key sees a counter. */
static uint32_t answer_id_place(const struct answer_id *id, uint64_t key)
{
    uint64_t mask = hash_mix(hash_mix(id->high ^ key) ^ (id->low >> 32));
    return (uint32_t)id->low ^ (uint32_t)mask;
}

bool answer_id_is_of(const struct answer_id *id, uint64_t node_id)
{
    return (id->low >> ANSWER_NODE_SHIFT & ANSWER_NODE_MASK) ==
           (node_id & ANSWER_NODE_MASK);
}

unsigned answer_id_loop(const struct answer_id *id, uint64_t key)
{
    return answer_id_place(id, key) & (ANSWER_LOOPS_MAX - 1);
}

void answer_id_format(const struct answer_id *id, char out_text[UUID_TEXT_BYTES + 1])
{
    uuid_format((struct hash128){id->high, id->low}, out_text);
}

bool answer_id_parse(struct slice text, struct answer_id *out_id)
{
    struct hash128 bits;
    if (!uuid_parse(text, &bits)) {
        return false;
    }
    *out_id = (struct answer_id){bits.high, bits.low};
    return true;
}

struct answer_id answer_ring_name(const struct answer_ring *ring, struct rng *rng,
                                  int64_t wall_ms, uint32_t tag)
{
    /* The bits above the slot are random: answers that are not kept share a sequence number. */
    uint64_t slot_mask = ring->capacity > 0 ? ring->capacity - 1 : 0;
    uint64_t sequence = (ring->next & slot_mask) | (rng_next(rng) & ~slot_mask);
    uint32_t place = (uint32_t)sequence << ANSWER_LOOP_BITS | ring->options.loop;
    struct hash128 tagged = assignment_tag_bits(tag);
    struct answer_id id = {.high = (uint64_t)wall_ms << 16 | 0x7000 | tagged.high,
                           .low = UINT64_C(1) << 63 | tagged.low};
    id.low |= (ring->options.node_id & ANSWER_NODE_MASK) << ANSWER_NODE_SHIFT;
    id.low |=
        answer_id_place(&(struct answer_id){id.high, id.low | place}, ring->options.key);
    return id;
}

/* --- The ring ---------------------------------------------------------------------- */

void answer_ring_init(struct answer_ring *ring, const struct answer_ring_options *options)
{
    *ring = (struct answer_ring){.options = *options};
    ASSERT(options->loop < ANSWER_LOOPS_MAX && options->answers_max <= ANSWER_RING_MAX);
    if (options->answers_max == 0) {
        return;
    }
    ring->capacity = 1;
    while (ring->capacity < options->answers_max) {
        ring->capacity *= 2;
    }
    ring->slots = memory_zalloc(ring->capacity * sizeof *ring->slots);
}

static struct answer_slot *answer_ring_slot(const struct answer_ring *ring,
                                            uint64_t sequence)
{
    return &ring->slots[sequence & (ring->capacity - 1)];
}

static void answer_ring_clear(struct answer_ring *ring, struct answer_slot *slot)
{
    if (slot->head != NULL) {
        ring->bytes -= slot->head->bytes;
        free(slot->head);
    }
    *slot = (struct answer_slot){0};
}

void answer_ring_close(struct answer_ring *ring)
{
    for (; ring->oldest < ring->next; ring->oldest++) {
        answer_ring_clear(ring, answer_ring_slot(ring, ring->oldest));
    }
    free(ring->slots);
    ring->slots = NULL;
}

/* Whether an answer's actor was forgotten while it was being worked on. */
static bool answer_ring_unwanted(const struct answer_ring *ring,
                                 const struct answer_head *head)
{
    uint64_t count = ring->forgotten_count < ANSWER_FORGOTTEN_MAX ? ring->forgotten_count
                                                                  : ANSWER_FORGOTTEN_MAX;
    if (!head->has_actor) {
        return false;
    }
    for (uint64_t i = 0; i < count; i++) {
        if (ring->forgotten[i].actor.high == head->actor.high &&
            ring->forgotten[i].actor.low == head->actor.low &&
            ring->forgotten[i].at_us >= head->start_us) {
            return true;
        }
    }
    return ring->forgotten_us != 0 && ring->forgotten_us >= head->start_us;
}

bool answer_ring_keeps(const struct answer_ring *ring)
{
    return ring->capacity > 0;
}

void answer_ring_put(struct answer_ring *ring, struct answer_head *head)
{
    struct answer_slot *slot;
    if (ring->capacity == 0 || head->bytes > ring->options.bytes_max ||
        answer_ring_unwanted(ring, head)) {
        free(head);
        return;
    }
    while (ring->oldest < ring->next &&
           (ring->next - ring->oldest >= ring->options.answers_max ||
            ring->bytes + head->bytes > ring->options.bytes_max)) {
        answer_ring_clear(ring, answer_ring_slot(ring, ring->oldest++));
    }
    slot = answer_ring_slot(ring, ring->next++);
    *slot = (struct answer_slot){head, head->actor, head->has_actor};
    ring->bytes += head->bytes;
}

const struct answer_head *answer_ring_find(const struct answer_ring *ring,
                                           const struct answer_id *id)
{
    const struct answer_head *head;
    if (ring->capacity == 0) {
        return NULL;
    }
    head =
        answer_ring_slot(ring, answer_id_place(id, ring->options.key) >> ANSWER_LOOP_BITS)
            ->head;
    return head != NULL && head->id.high == id->high && head->id.low == id->low ? head
                                                                                : NULL;
}

void answer_ring_forget(struct answer_ring *ring, struct hash128 actor, uint64_t now_us)
{
    uint64_t place = ring->forgotten_count++ % ANSWER_FORGOTTEN_MAX;
    if (ring->forgotten[place].at_us > ring->forgotten_us) {
        ring->forgotten_us = ring->forgotten[place].at_us;
    }
    ring->forgotten[place].actor = actor;
    ring->forgotten[place].at_us = now_us;
    for (uint64_t i = ring->oldest; i < ring->next; i++) {
        struct answer_slot *slot = answer_ring_slot(ring, i);
        if (slot->has_actor && slot->actor.high == actor.high &&
            slot->actor.low == actor.low) {
            answer_ring_clear(ring, slot);
        }
    }
}

void answer_ring_forget_everybody(struct answer_ring *ring, uint64_t now_us)
{
    ring->forgotten_us = now_us;
    for (uint64_t i = ring->oldest; i < ring->next; i++) {
        struct answer_slot *slot = answer_ring_slot(ring, i);
        if (slot->has_actor) {
            answer_ring_clear(ring, slot);
        }
    }
}

const struct answer_head *answer_ring_oldest(const struct answer_ring *ring)
{
    for (uint64_t i = ring->oldest; i < ring->next; i++) {
        const struct answer_head *head = answer_ring_slot(ring, i)->head;
        if (head != NULL) {
            return head;
        }
    }
    return NULL;
}
