/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/persona_message.h"

#include "shard/replica/command_private.h"
#include "shard/replica/message.h"
#include "shard/replica/replica.h"

enum {
    REQUEST_MEMORY_BYTES = 512,
};

/* --- Commands ---------------------------------------------------------------------------- */

void encode_persona(const struct persona_command *in, PB(PersonaCommand) * out)
{
    souk__internal__v1__persona_command__init(out);
    out->op = in->op;
    out->actor_high = in->actor.high;
    out->actor_low = in->actor.low;
    out->other_high = in->other.high;
    out->other_low = in->other.low;
    out->name = command_bytes(in->name);
    out->profile_id = command_bytes(in->profile_id);
    out->effect = in->effect;
    out->filter = command_bytes(in->filter);
    out->version = in->version;
    out->withdrawn = in->withdrawn;
    out->owned = in->owned;
    out->events = in->events;
    out->sessions = in->sessions;
}

enum status decode_persona(const PB(PersonaCommand) * in, struct persona_command *out)
{
    *out = (struct persona_command){.op = (enum persona_op)in->op,
                                    .actor = {in->actor_high, in->actor_low},
                                    .other = {in->other_high, in->other_low},
                                    .name = command_slice(in->name),
                                    .profile_id = command_slice(in->profile_id),
                                    .effect = (enum persona_effect)in->effect,
                                    .filter = command_slice(in->filter),
                                    .version = in->version,
                                    .withdrawn = (uint8_t)in->withdrawn,
                                    .owned = in->owned != 0,
                                    .events = in->events,
                                    .sessions = in->sessions};
    return in->op <= PERSONA_GONE ? STATUS_OK : STATUS_VERSION;
}

bool persona_take_parcel(struct customer_shard *shard, uint64_t now_us,
                         struct arena *scratch, struct replica_parcel *out_parcel)
{
    struct customer_command command = {.kind = CUSTOMER_PERSONA};
    if (!persona_take_message(shard, now_us, &command.persona)) {
        return false;
    }
    out_parcel->hash = command.identity.anchor = customer_hash(command.persona.actor);
    return command_encode_customer(&command, scratch, &out_parcel->command) == STATUS_OK;
}

/* --- Reads ------------------------------------------------------------------------------- */

enum status persona_request_pack(const struct persona_query *query, struct arena *arena,
                                 struct replica_query *out_query)
{
    PB(PersonaRequest) request = SOUK__INTERNAL__V1__PERSONA_REQUEST__INIT;
    request.actor_high = query->actor.high;
    request.actor_low = query->actor.low;
    request.wait = query->wait;
    request.visitor_high = query->visitor.high;
    request.visitor_low = query->visitor.low;
    request.counts = query->counts;
    *out_query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                        .message.method = REPLICA_METHOD_PERSONA};
    return message_pack(&request.base, arena, &out_query->message.request);
}

static enum status request_unpack(struct slice request, struct persona_query *out_query)
{
    _Alignas(max_align_t) uint8_t memory[REQUEST_MEMORY_BYTES];
    struct arena arena;
    ProtobufCMessage *message;
    arena_init(&arena, memory, sizeof memory, 0);
    enum status status = message_unpack(&souk__internal__v1__persona_request__descriptor,
                                        request, &arena, &message);
    if (status == STATUS_OK) {
        const PB(PersonaRequest) *in = (const void *)message;
        *out_query =
            (struct persona_query){.actor = {in->actor_high, in->actor_low},
                                   .wait = (enum persona_wait)in->wait,
                                   .visitor = {in->visitor_high, in->visitor_low},
                                   .counts = in->counts != 0};
    }
    arena_close(&arena);
    return status;
}

static bool query_unsettled(const struct customer_shard *shard,
                            const struct persona_query *query)
{
    struct persona persona;
    if (query->wait == PERSONA_WAIT_NONE || !persona_unsettled(shard, query->actor)) {
        return false;
    }
    if (query->wait != PERSONA_WAIT_VISITOR ||
        persona_decode(persona_row(shard, query->actor), &persona) != STATUS_OK) {
        return true;
    }
    uint32_t index = persona_link_find(&persona, query->visitor);
    return index < persona.link_count &&
           persona.links[index].state != PERSONA_LINK_ACTIVE;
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
        rows[response.n_rows++] = command_bytes(persona_row(shard, actor));
        if (query.counts) {
            TRY(customer_event_count(shard, actor, &counts[response.n_event_counts++]));
        }
    }
    response.rows = rows;
    response.event_counts = counts;
    response.withdrawn = persona_withdrawn(shard, query.actor);
    response.unsettled = query_unsettled(shard, &query);
    return message_pack(&response.base, arena, out_response);
}

enum status persona_response_unpack(struct slice response, struct arena *arena,
                                    struct persona_view *out_view)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__persona_response__descriptor, response, arena,
                       &message));
    const PB(PersonaResponse) *in = (const void *)message;
    TRY(in->n_rows > 0 ? persona_decode(command_slice(in->rows[0]), &out_view->persona)
                       : STATUS_CHECKSUM);
    if (in->n_rows != out_view->persona.profile_count + 1) {
        return STATUS_CHECKSUM;
    }
    for (size_t i = 0; i < in->n_rows; i++) {
        out_view->rows[i] = command_slice(in->rows[i]);
        out_view->event_counts[i] = i < in->n_event_counts ? in->event_counts[i] : 0;
    }
    out_view->withdrawn = (uint8_t)in->withdrawn;
    out_view->unsettled = in->unsettled != 0;
    return STATUS_OK;
}
