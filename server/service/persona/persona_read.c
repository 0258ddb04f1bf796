/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/persona/persona_read.h"

#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/base/feature_level.h"

/* --- Reading ----------------------------------------------------------------------------- */

static void read_ask(struct persona_read *read);

static void read_finish(struct persona_read *read, enum status status)
{
    read->status = status;
    read->done(read);
}

static enum status read_list_members(struct persona_read *read)
{
    const struct persona *persona = &read->view.persona;
    read->members = arena_alloc(read->edge->arena,
                                (persona->profile_count + persona->link_count + 1) *
                                    sizeof *read->members);
    read->visitor_view = persona->link_count > 0
                             ? arena_alloc(read->edge->arena, sizeof *read->visitor_view)
                             : NULL;
    if (read->members == NULL ||
        (persona->link_count > 0 && read->visitor_view == NULL)) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < persona->profile_count; i++) {
        read->members[read->member_count++] = (struct persona_member){
            .actor = persona_profile_actor(read->query.actor, persona->profiles[i]),
            .id = persona->profiles[i],
            .event_count = read->view.event_counts[1 + i]};
        read->member_events += read->view.event_counts[1 + i];
    }
    read->member_next = read->member_count;
    for (uint32_t i = persona->link_count; i-- > 0;) {
        const struct persona_link *link = &persona->links[i];
        if (persona_link_active(link)) {
            read->members[read->member_count++] = (struct persona_member){
                .actor = link->visitor, .id = link->visitor_id, .visitor = true};
        }
    }
    return STATUS_OK;
}

static enum status read_take(struct persona_read *read)
{
    TRY(read->request.status);
    if (read->visitor_view != NULL) {
        const struct persona_view *visitor = read->visitor_view;
        TRY(persona_response_unpack(read->request.answer.response, read->edge->arena,
                                    read->visitor_view));
        /* It may have been unlinked meanwhile. */
        if (persona_same(visitor->persona.owner, read->query.actor)) {
            read->members[read->member_next].event_count = visitor->event_counts[0];
            read->member_events += visitor->event_counts[0];
        }
        read->member_next++;
        return STATUS_OK;
    }
    read->stamp = read->request.call.stamp;
    TRY(persona_response_unpack(read->request.answer.response, read->edge->arena,
                                &read->view));
    if (read->view.unsettled) {
        return STATUS_OUTCOME_UNKNOWN;
    }
    return read->query.counts ? read_list_members(read) : STATUS_OK;
}

static void read_answered(struct shard_request *request)
{
    struct persona_read *read = CONTAINER_OF(request, struct persona_read, request);
    enum status status = read_take(read);
    if (status == STATUS_OK && read->member_next < read->member_count) {
        read_ask(read);
    } else {
        read_finish(read, status);
    }
}

static void read_ask(struct persona_read *read)
{
    struct shard_request *request = &read->request;
    struct persona_query query = read->query;
    if (read->visitor_view != NULL) {
        query = (struct persona_query){.actor = read->members[read->member_next].actor,
                                       .counts = true};
    }
    shard_request_init(request, read->edge, to_customer(query.actor));
    request->fresh = (struct call_freshness){0};
    request->status = persona_request_pack(&query, request->arena, &request->query);
    shard_request_send(request, read_answered);
}

void persona_read_start(struct persona_read *read)
{
    read->visitor_view = NULL;
    read->member_count = read->member_next = 0;
    read->member_events = 0;
    if (service_cluster_level(read->edge->service) >= FEATURE_LEVEL_2) {
        read_ask(read);
    } else {
        read->view = (struct persona_view){0};
        read_finish(read, STATUS_OK);
    }
}

/* --- As a message ------------------------------------------------------------------------ */

static Souk__V1__Preference **
reply_preferences(struct reply *reply, const struct persona *persona, size_t *out_count)
{
    Souk__V1__Preference **all = (Souk__V1__Preference **)reply_array(
        reply, persona->preference_count, sizeof **all);
    for (uint32_t i = 0; i < persona->preference_count && !reply->failed; i++) {
        souk__v1__preference__init(all[i]);
        all[i]->name = reply_text(reply, persona->preferences[i].name);
        all[i]->effect = (Souk__V1__PreferenceEffect)persona->preferences[i].effect;
        all[i]->filter = reply_text(reply, persona->preferences[i].filter);
    }
    *out_count = persona->preference_count;
    return all;
}

Souk__V1__Persona *persona_reply_message(struct reply *reply,
                                         const struct persona_view *view)
{
    const struct persona *persona = &view->persona;
    struct persona profile;
    Souk__V1__Persona *message = reply_alloc(reply, sizeof *message);
    if (message == NULL) {
        return NULL;
    }
    souk__v1__persona__init(message);
    message->preferences = reply_preferences(reply, persona, &message->n_preferences);
    message->links = (Souk__V1__IdentityLink **)reply_array(reply, persona->link_count,
                                                            sizeof **message->links);
    for (uint32_t i = 0; i < persona->link_count && !reply->failed; i++) {
        if (persona_link_active(&persona->links[i])) {
            Souk__V1__IdentityLink *link = message->links[message->n_links++];
            souk__v1__identity_link__init(link);
            link->visitor_id = reply_text(reply, persona->links[i].visitor_id);
            link->link_time = reply_time(reply, persona->links[i].link_ms);
        }
    }
    message->profiles = (Souk__V1__SubProfile **)reply_array(
        reply, persona->profile_count, sizeof **message->profiles);
    for (uint32_t i = 0; i < persona->profile_count && !reply->failed; i++) {
        Souk__V1__SubProfile *each = message->profiles[message->n_profiles++];
        souk__v1__sub_profile__init(each);
        each->profile_id = reply_text(reply, persona->profiles[i]);
        reply->failed |= persona_decode(view->rows[1 + i], &profile) != STATUS_OK;
        each->preferences = reply_preferences(reply, &profile, &each->n_preferences);
    }
    return reply->failed ? NULL : message;
}
