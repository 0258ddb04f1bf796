/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/linked_facts.h"

#include "shard/customer/persona.h"
#include "shard/replica/facts_message.h"

enum status linked_facts_ask(struct scatter *scatter, const struct facts *own)
{
    /* A round lists its calls in reverse. */
    for (uint32_t i = own->digest->link_count; i-- > 0;) {
        const struct facts_query query = facts_link_query(own, i);
        struct scatter_call *call =
            scatter_add(scatter, SHARD_MAP_CUSTOMER, customer_hash(query.customer));
        TRY(facts_request_pack(&query, &scatter->arena, &call->query));
    }
    return STATUS_OK;
}

enum status linked_facts_take(struct scatter *scatter, const struct facts_query *query,
                              struct facts *own)
{
    const struct facts *linked[PERSONA_LINKS_MAX];
    uint32_t count = 0;
    for (const struct scatter_call *call = scatter->round; call != NULL;
         call = call->next) {
        struct facts *facts = arena_alloc(&scatter->arena, sizeof *facts);
        TRY(scatter_status(call));
        TRY(facts_response_unpack(call->answer.response, &scatter->arena, facts));
        linked[count++] = facts;
    }
    return facts_merge(query, linked, &scatter->arena, own);
}
