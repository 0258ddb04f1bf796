/* SPDX-License-Identifier: Apache-2.0 */
/* An actor's persona, with its sub-profiles and links. */
#include <stdlib.h>

#include "proto/souk/internal/v1/persona.pb-c.h"
#include "shard/query/customer_types.h"
#include "shard/query/serve.h"

static int link_by_time(const void *left, const void *right)
{
    const struct persona_other_link *a = left, *b = right;
    return a->link_ms != b->link_ms
               ? (a->link_ms > b->link_ms) - (a->link_ms < b->link_ms)
               : slice_compare(a->id, b->id);
}

static enum status actors_encode(const struct persona_view *in, PB(PersonaResponse) * out,
                                 struct arena *arena)
{
    MAPPING_ALLOCATE(out->rows, in->persona.profile_count + 1)
    for (uint32_t i = 0; i <= in->persona.profile_count; i++) {
        out->rows[out->n_rows++] = mapping_bytes(in->rows[i]);
    }
    out->event_counts = mapping_borrow(in->event_counts);
    out->n_event_counts = in->counted ? out->n_rows : 0;
    return STATUS_OK;
}

/* Also sorts the links, which the shard sends as it finds them. */
static enum status actors_decode(const PB(PersonaResponse) * in, struct persona_view *out,
                                 struct arena *arena)
{
    (void)arena;
    TRY(in->n_rows > 0 ? persona_decode(mapping_slice(in->rows[0]), &out->persona)
                       : STATUS_CHECKSUM);
    if (in->n_rows != out->persona.profile_count + 1) {
        return STATUS_CHECKSUM;
    }
    for (size_t i = 0; i < in->n_rows; i++) {
        out->rows[i] = mapping_slice(in->rows[i]);
        out->event_counts[i] = i < in->n_event_counts ? in->event_counts[i] : 0;
    }
    out->counted = in->n_event_counts > 0;
    qsort(out->other_links, out->other_link_count, sizeof *out->other_links,
          link_by_time);
    return STATUS_OK;
}

/* clang-format off */
QUERY_CODEC(persona_request, PersonaRequest, persona_query,
    (HALVES, actor, actor) (ENUM, wait) (HALVES, visitor, visitor) (NUMBER, counts)
    (NUMBER, all_links) (NUMBER, index) (NUMBER, evicted_only))

CODEC(persona_other_link, PersonaOtherLink, struct persona_other_link,
    (HALVES, visitor, visitor) (BYTES, id) (NUMBER, link_ms) (NUMBER, account) (HALVES, holder, holder)
    (NUMBER, account_ms))

QUERY_CODEC(persona_response, PersonaResponse, persona_view,
    (LIST, other_links, other_links, other_link_count, UINT32_MAX, persona_other_link)
    (CUSTOM, actors) (ENUM, withdrawn) (NUMBER, unsettled))
/* clang-format on */

static bool query_unsettled(const struct customer_shard *shard,
                            const struct persona_query *query)
{
    switch (query->wait) {
    case PERSONA_WAIT_NONE:
        return false;
    case PERSONA_WAIT_VISITOR:
        return persona_link_unsettled(shard, query->actor, query->visitor);
    case PERSONA_WAIT_COPIES:
        return persona_copies_awaited(shard, query->index);
    case PERSONA_WAIT_ALL:
        break;
    }
    return persona_unsettled(shard, query->actor);
}

bool persona_query_waits(const struct customer_shard *shard,
                         const struct replica_message_query *query)
{
    struct persona_query request;
    return query_peek(query, REPLICA_METHOD_PERSONA, &request) &&
           query_unsettled(shard, &request);
}

struct link_list {
    struct arena *scratch;
    struct persona_view *view;
};

static void link_list_add(void *context, struct hash128 holder,
                          const struct persona_link *link)
{
    const struct link_list *list = context;
    struct persona_view *view = list->view;
    if (persona_link_active(link)) {
        *QUERY_APPEND(list->scratch, view->other_links, view->other_link_count) =
            (struct persona_other_link){link->visitor, link->visitor_id,
                                        link->link_ms, link->account,
                                        holder,        link->account_ms};
    }
}

enum status serve_persona(struct query_context *context,
                          const struct persona_query *request,
                          struct persona_view *response)
{
    const struct customer_shard *shard = context->customers;
    struct persona *persona = &response->persona;
    TRY(persona_decode(persona_row(shard, request->actor), persona));
    for (uint32_t i = 0; i <= persona->profile_count; i++) {
        struct hash128 actor =
            i == 0 ? request->actor
                   : persona_profile_actor(request->actor, persona->profiles[i - 1]);
        response->rows[i] = persona_row(shard, actor);
        if (request->counts) {
            TRY((request->evicted_only ? customer_evicted_count : customer_event_count)(
                shard, actor, &response->event_counts[i]));
        }
    }
    response->counted = request->counts;
    response->withdrawn = persona_withdrawn(shard, request->actor);
    response->unsettled = query_unsettled(shard, request);
    if (request->all_links) {
        persona_other_links(shard, request->actor, link_list_add,
                            &(struct link_list){context->scratch, response});
    }
    return STATUS_OK;
}
