/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/persona_message.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/replica/codec.h"
#include "shard/replica/message.h"
#include "shard/replica/replica.h"

enum {
    REQUEST_MEMORY_BYTES = 512,
};

/* --- Commands ---------------------------------------------------------------------------- */

bool persona_take_parcel(struct customer_shard *shard, uint64_t now_us,
                         struct arena *scratch, struct replica_parcel *out_parcel)
{
    struct customer_command command = {0};
    if (!persona_take_message(shard, now_us, &command.persona)) {
        return false;
    }
    command.kind = customer_persona_kind(command.persona.op);
    out_parcel->kind = REPLICA_CUSTOMER;
    out_parcel->hash = command.identity.anchor = customer_hash(command.persona.actor);
    return command_encode_customer(&command, scratch, &out_parcel->command) == STATUS_OK;
}

/* --- Reads ------------------------------------------------------------------------------- */

/* clang-format off */
CODEC_FRAMED(message, persona_request, PersonaRequest, struct persona_query,
    (HALVES, actor, actor) (ENUM, wait) (HALVES, visitor, visitor) (NUMBER, counts)
    (NUMBER, all_links) (NUMBER, index) (NUMBER, evicted_only))

CODEC(persona_other_link, PersonaOtherLink, struct persona_other_link,
    (HALVES, visitor, visitor) (BYTES, id) (NUMBER, link_ms) (NUMBER, account) (HALVES, holder, holder)
    (NUMBER, account_ms))
/* clang-format on */

enum status persona_request_pack(const struct persona_query *query, struct arena *arena,
                                 struct replica_query *out_query)
{
    return persona_request_to_bytes(query, arena,
                                    codec_query(REPLICA_METHOD_PERSONA, out_query));
}

static enum status request_unpack(struct slice request, struct persona_query *out_query)
{
    _Alignas(max_align_t) uint8_t memory[REQUEST_MEMORY_BYTES];
    struct arena arena;
    arena_init(&arena, memory, sizeof memory, 0);
    enum status status = persona_request_from_bytes(request, &arena, out_query);
    arena_close(&arena);
    return status;
}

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
                         const struct replica_query *query)
{
    struct persona_query asked;
    return query->kind == REPLICA_QUERY_MESSAGE &&
           query->message.method == REPLICA_METHOD_PERSONA &&
           request_unpack(query->message.request, &asked) == STATUS_OK &&
           query_unsettled(shard, &asked);
}

struct link_list {
    PB(PersonaResponse) * response;
    size_t capacity;
    struct arena *arena;
    enum status status;
};

static void link_list_add(void *context, struct hash128 holder,
                          const struct persona_link *link)
{
    struct link_list *list = context;
    PB(PersonaResponse) *response = list->response;
    const struct persona_other_link other = {link->visitor, link->visitor_id,
                                             link->link_ms, link->account,
                                             holder,        link->account_ms};
    if (list->status != STATUS_OK || !persona_link_active(link)) {
        return;
    }
    PB(PersonaOtherLink) *out = arena_alloc(list->arena, sizeof *out);
    list->status = out != NULL ? persona_other_link_encode(&other, out, list->arena)
                               : STATUS_TOO_LARGE;
    memory_reserve((void **)&response->other_links, &list->capacity,
                   response->n_other_links + 1, sizeof(void *));
    response->other_links[response->n_other_links++] = out;
}

enum status persona_serve(const struct customer_shard *shard, struct slice request,
                          struct arena *arena, struct slice *out_response)
{
    PB(PersonaResponse) response = SOUK__INTERNAL__V1__PERSONA_RESPONSE__INIT;
    ProtobufCBinaryData rows[1 + PERSONA_PROFILES_MAX];
    uint64_t counts[1 + PERSONA_PROFILES_MAX];
    struct persona_query query;
    struct persona persona;
    TRY(request_unpack(request, &query));
    TRY(persona_decode(persona_row(shard, query.actor), &persona));
    for (uint32_t i = 0; i <= persona.profile_count; i++) {
        struct hash128 actor =
            i == 0 ? query.actor
                   : persona_profile_actor(query.actor, persona.profiles[i - 1]);
        rows[response.n_rows++] = mapping_bytes(persona_row(shard, actor));
        if (query.counts) {
            TRY((query.evicted_only ? customer_evicted_count : customer_event_count)(
                shard, actor, &counts[response.n_event_counts++]));
        }
    }
    response.rows = rows;
    response.event_counts = counts;
    response.withdrawn = persona_withdrawn(shard, query.actor);
    response.unsettled = query_unsettled(shard, &query);
    struct link_list list = {.response = &response, .arena = arena};
    if (query.all_links) {
        persona_other_links(shard, query.actor, link_list_add, &list);
    }
    enum status status = list.status == STATUS_OK
                             ? message_pack(&response.base, arena, out_response)
                             : list.status;
    free((void *)response.other_links);
    return status;
}

static int link_by_time(const void *left, const void *right)
{
    const struct persona_other_link *a = left, *b = right;
    return a->link_ms != b->link_ms
               ? (a->link_ms > b->link_ms) - (a->link_ms < b->link_ms)
               : slice_compare(a->id, b->id);
}

static enum status other_links_unpack(const PB(PersonaResponse) * in, struct arena *arena,
                                      struct persona_view *out)
{
    out->other_link_count = (uint32_t)in->n_other_links;
    out->other_links =
        arena_zalloc(arena, (in->n_other_links + 1) * sizeof *out->other_links);
    TRY(out->other_links != NULL ? STATUS_OK : STATUS_TOO_LARGE);
    for (size_t i = 0; i < in->n_other_links; i++) {
        TRY(persona_other_link_decode(in->other_links[i], &out->other_links[i], arena));
    }
    qsort(out->other_links, in->n_other_links, sizeof *out->other_links, link_by_time);
    return STATUS_OK;
}

enum status persona_response_unpack(struct slice response, struct arena *arena,
                                    struct persona_view *out_view)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__persona_response__descriptor, response, arena,
                       &message));
    const PB(PersonaResponse) *in = (const void *)message;
    TRY(in->n_rows > 0 ? persona_decode(mapping_slice(in->rows[0]), &out_view->persona)
                       : STATUS_CHECKSUM);
    if (in->n_rows != out_view->persona.profile_count + 1) {
        return STATUS_CHECKSUM;
    }
    for (size_t i = 0; i < in->n_rows; i++) {
        out_view->rows[i] = mapping_slice(in->rows[i]);
        out_view->event_counts[i] = i < in->n_event_counts ? in->event_counts[i] : 0;
    }
    out_view->withdrawn = (uint8_t)in->withdrawn;
    out_view->unsettled = in->unsettled != 0;
    return other_links_unpack(in, arena, out_view);
}
