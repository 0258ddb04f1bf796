/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/peek.h"

#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/person.h"

struct peeking {
    const struct customer_shard *shard;
    struct customer_peek *peek;
};

static void peek_member(void *context, struct hash128 actor,
                        enum customer_event_origin origin)
{
    const struct peeking *peeking = context;
    const struct customer_row *row = customer_find(peeking->shard, actor);
    bool runs = row != NULL && row->event_count > 0;
    uint64_t state = runs ? row->first_ordinal << 32 ^ row->action_count
                          : ~(uint64_t)peeking->shard->trimmed.evidence_before_ms;
    peeking->peek->members += hash_mix(actor.low + hash_mix(state + origin));
    peeking->peek->has_events |= runs;
}

struct customer_peek customer_peek(const struct customer_shard *shard,
                                   struct hash128 customer)
{
    const struct customer_row *row = customer_find(shard, customer);
    struct customer_peek peek = {
        .has_events = customer_has_cold(shard),
        .personalization_withdrawn =
            (persona_withdrawn(shard, customer) & PERSONA_NO_PERSONALIZATION) != 0};
    if (row != NULL && row->event_count > 0) {
        peek.has_events = true;
        peek.mark = (struct customer_history_mark){row->first_ordinal,
                                                   row->first_ordinal + row->event_count};
    } else {
        /* They may have come and gone since, or lost events to retention. */
        peek.mark.base = ~(uint64_t)shard->trimmed.evidence_before_ms;
    }
    const struct persona_node *node = persona_find(shard, customer);
    if (node != NULL) {
        person_members(shard, customer, peek_member, &(struct peeking){shard, &peek});
        peek.variant_key = node->variant_key;
        peek.linked = persona_is_linked(node);
    }
    peek.version =
        peek.mark.end + (shard->feature_level >= FEATURE_LEVEL_3 ? peek.members : 0);
    return peek;
}
