/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/peek.h"

#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"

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
        peek.mark =
            (struct customer_history_mark){row->first_ordinal, customer_run_end(row)};
    } else {
        /* They may have come and gone since, or lost events to retention. */
        peek.mark.base = ~customer_cold_epoch(shard);
    }
    const struct persona_node *node = persona_find(shard, customer);
    if (node != NULL) {
        const struct persona_summary *summary = persona_summary_of(shard, node);
        peek.members = summary->members;
        peek.has_events |= summary->members_have_events;
        peek.variant_key = node->variant_key;
        peek.linked = persona_is_linked(node);
    }
    peek.version =
        peek.mark.end + (shard->feature_level >= FEATURE_LEVEL_3 ? peek.members : 0);
    return peek;
}
