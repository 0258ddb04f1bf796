/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/linked_facts.h"

#include "shard/customer/persona.h"
#include "shard/query/customer_types.h"

enum status linked_facts_ask(struct scatter *scatter, const struct facts *own)
{
    for (uint32_t i = 0; i < own->digest->link_count; i++) {
        const struct facts_query query = facts_link_query(own, i);
        struct shard_request *call = scatter_add(scatter, to_customer(query.customer));
        TRY(QUERY_PACK(FACTS, scatter->arena, &call->query,
                       &(struct facts_request){.query = query}));
    }
    return STATUS_OK;
}

enum status linked_facts_take(struct scatter *scatter, const struct facts_query *query,
                              struct facts *own)
{
    const struct facts *linked[PERSONA_LINKS_MAX];
    uint32_t count = 0;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        struct facts *facts = arena_alloc(scatter->arena, sizeof *facts);
        TRY(call->status);
        TRY(facts_response_unpack(call->answer.response, scatter->arena, facts));
        linked[count++] = facts;
    }
    return facts_merge(query, linked, scatter->arena, own);
}
