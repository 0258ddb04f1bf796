/* SPDX-License-Identifier: Apache-2.0 */
/* A cache in each persona's node, so that serving a customer does no work per link. */
#include "shard/customer/customer_private.h"
#include "shard/customer/person.h"

static struct persona_summary *summary_in(const struct persona_node *node)
{
    return (struct persona_summary *)(uintptr_t)&node->summary;
}

bool link_copied(const struct customer_shard *shard, struct hash128 owner,
                 struct hash128 visitor)
{
    const struct persona_node *copy =
        persona_find(shard, persona_copy_actor(owner, visitor));
    return copy != NULL && copy->copy_complete;
}

static bool link_awaits_copy(const struct customer_shard *shard, struct hash128 owner,
                             const struct persona_link *link)
{
    return persona_link_active(link) && !link_copied(shard, owner, link->visitor);
}

struct summing {
    const struct customer_shard *shard;
    struct persona_summary *summary;
};

static void summary_add_member(void *context, struct hash128 actor,
                               enum customer_event_origin origin)
{
    const struct summing *summing = context;
    struct persona_summary *summary = summing->summary;
    const struct customer_row *row = customer_find(summing->shard, actor);
    bool runs = row != NULL && row->event_count > 0;
    uint64_t state =
        runs ? row->first_ordinal << 32 ^ row->action_count : ~summary->cold_epoch;
    summary->members += hash_mix(actor.low + hash_mix(state + origin));
    summary->members_have_events |= runs;
}

const struct persona_summary *persona_summary_of(const struct customer_shard *shard,
                                                 const struct persona_node *node)
{
    struct persona_summary *summary = summary_in(node);
    struct persona persona;
    if (summary->valid && summary->cold_epoch == customer_cold_epoch(shard)) {
        return summary;
    }
    persona_get(shard, node->actor, &persona);
    *summary = (struct persona_summary){.cold_epoch = customer_cold_epoch(shard),
                                        .link_bytes = persona.link_bytes,
                                        .valid = true,
                                        .may_have_accounts = persona.older_links > 0};
    for (uint32_t i = 0; i < persona.link_count; i++) {
        summary->has_uncopied |= link_awaits_copy(shard, node->actor, &persona.links[i]);
        summary->may_have_accounts |= persona.links[i].account;
    }
    person_members(shard, node->actor, summary_add_member,
                   &(struct summing){shard, summary});
    return summary;
}

void persona_summary_invalidate(struct customer_shard *shard, struct hash128 actor)
{
    const struct persona_node *node = persona_find(shard, actor);
    while (node != NULL) {
        summary_in(node)->valid = false;
        node = list_empty(&node->member) ? NULL : persona_find(shard, node->owner);
    }
}

void persona_get_uncopied(const struct customer_shard *shard, struct hash128 actor,
                          struct persona *out_persona)
{
    const struct persona_node *node = persona_find(shard, actor);
    const struct persona_summary *summary =
        node != NULL && node->has_links ? persona_summary_of(shard, node) : NULL;
    enum status status = persona_decode_unlinked(
        persona_row(shard, actor),
        summary != NULL && !summary->has_uncopied ? summary->link_bytes : 0, out_persona);
    ASSERT(status == STATUS_OK); /* it was checked when it was loaded */
    uint32_t kept = 0;
    for (uint32_t i = 0; i < out_persona->link_count; i++) {
        if (link_awaits_copy(shard, actor, &out_persona->links[i])) {
            out_persona->links[kept++] = out_persona->links[i];
        }
    }
    out_persona->link_count = kept;
}

bool persona_may_have_accounts(const struct customer_shard *shard, struct hash128 actor)
{
    const struct persona_node *node = persona_find(shard, actor);
    return node != NULL && persona_summary_of(shard, node)->may_have_accounts;
}
