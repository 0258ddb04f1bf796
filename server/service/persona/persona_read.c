/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/persona/persona_read.h"

#include "server/service/call/service_private.h"
#include "server/service/convert/reply_fields.h"
#include "shard/base/feature_level.h"

/* --- Reading ----------------------------------------------------------------------------- */

static void read_ask(struct persona_read *read);

static void read_finish(struct persona_read *read, enum status status)
{
    read->status = status;
    read->done(read);
}

static void read_add_link(struct persona_read *read,
                          const struct persona_other_link *link)
{
    const struct persona *persona = &read->view.persona;
    struct persona_member *member = &read->members[read->member_count++];
    *member = (struct persona_member){.actor = link->visitor,
                                      .owner = link->holder,
                                      .id = link->id,
                                      .visitor = !link->account,
                                      .account_ms = link->account_ms};
    for (uint32_t i = 0; i < persona->profile_count; i++) {
        if (persona_same(read->members[i].actor, link->holder)) {
            member->profile_id = persona->profiles[i];
        }
    }
}

static enum status read_list_members(struct persona_read *read)
{
    const struct persona *persona = &read->view.persona;
    uint32_t links = persona->link_count + read->view.other_link_count;
    bool counts = links > 0 && read->query.counts;
    read->members = arena_alloc(read->edge->arena, (persona->profile_count + links + 1) *
                                                       sizeof *read->members);
    read->visitor_view =
        counts ? arena_alloc(read->edge->arena, sizeof *read->visitor_view) : NULL;
    if (read->members == NULL || (counts && read->visitor_view == NULL)) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < persona->profile_count; i++) {
        read->members[read->member_count++] = (struct persona_member){
            .actor = persona_profile_actor(read->query.actor, persona->profiles[i]),
            .owner = read->query.actor,
            .profile_id = persona->profiles[i],
            .event_count = read->view.event_counts[1 + i]};
        read->member_events += read->view.event_counts[1 + i];
    }
    for (uint32_t i = persona->link_count; i-- > 0;) {
        const struct persona_link *link = &persona->links[i];
        if (persona_link_active(link)) {
            read_add_link(read, &(const struct persona_other_link){
                                    link->visitor, link->visitor_id, link->link_ms,
                                    link->account, read->query.actor, link->account_ms});
        }
    }
    for (uint32_t i = read->view.other_link_count; i-- > 0;) {
        read_add_link(read, &read->view.other_links[i]);
    }
    read->member_next = counts ? persona->profile_count : read->member_count;
    read->visitor_arena = counts ? arena_child(read->edge->arena, 0) : NULL;
    return STATUS_OK;
}

static enum status read_take(struct persona_read *read)
{
    TRY(read->request.status);
    if (read->visitor_view != NULL) {
        const struct persona_view *visitor = read->visitor_view;
        TRY(QUERY_UNPACK(PERSONA, read->request.answer.response, read->visitor_arena,
                         read->visitor_view));
        /* It may have been unlinked meanwhile. */
        if (persona_same(visitor->persona.owner,
                         read->members[read->member_next].owner)) {
            read->members[read->member_next].event_count = visitor->event_counts[0];
            read->member_events += visitor->event_counts[0];
        }
        read->member_next++;
        return STATUS_OK;
    }
    read->stamp = read->request.call.stamp;
    TRY(QUERY_UNPACK(PERSONA, read->request.answer.response, read->edge->arena,
                     &read->view));
    if (read->view.unsettled) {
        return STATUS_OUTCOME_UNKNOWN;
    }
    return read->query.all_links ? read_list_members(read) : STATUS_OK;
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
                                       .counts = true,
                                       .evicted_only = read->query.evicted_only};
    }
    shard_request_init(request, read->edge, to_customer(query.actor));
    if (read->visitor_view != NULL) {
        arena_reset(read->visitor_arena);
        request->arena = read->visitor_arena;
    }
    request->fresh = (struct call_freshness){0};
    request->status = QUERY_PACK(PERSONA, request->arena, &request->query, &query);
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

void persona_merged_keys(const struct persona_read *read, struct buyer_keys *keys)
{
    for (uint32_t i = 0; i < read->member_count; i++) {
        const struct persona_member *member = &read->members[i];
        if (member->account_ms != 0 && keys->merged_count < PERSONA_ACCOUNTS_MAX) {
            keys->merged[keys->merged_count++] =
                buyer_key(member->actor, member->account_ms);
        }
    }
}

/* --- As a message ------------------------------------------------------------------------ */

/* clang-format off */
static REPLY_FIELDS(reply_preference, persona_preference, Preference, preference,
    (TEXT, name)
    (ENUM, effect)
    (TEXT, filter))
    /* clang-format on */

    static void reply_link(struct reply *reply, const struct persona_other_link *link,
                           Souk__V1__Persona *message)
{
    if (reply->failed) {
        return;
    }
    if (link->account) {
        message->merged_customer_ids[message->n_merged_customer_ids++] =
            reply_text(reply, link->id);
        return;
    }
    Souk__V1__IdentityLink *out = message->links[message->n_links++];
    souk__v1__identity_link__init(out);
    out->visitor_id = reply_text(reply, link->id);
    out->link_time = reply_time(reply, link->link_ms);
}

static void reply_links(struct reply *reply, struct hash128 actor,
                        const struct persona_view *view, Souk__V1__Persona *message)
{
    const struct persona *persona = &view->persona;
    size_t most = persona->link_count + view->other_link_count;
    REPLY_ARRAY(reply, message->links, most);
    REPLY_ROOM(reply, message->merged_customer_ids, most);
    for (uint32_t i = 0; i < view->other_link_count; i++) {
        if (persona_same(view->other_links[i].holder, actor)) {
            reply_link(reply, &view->other_links[i], message);
        }
    }
    for (uint32_t i = 0; i < persona->link_count; i++) {
        const struct persona_link *link = &persona->links[i];
        if (persona_link_active(link)) {
            reply_link(reply,
                       &(const struct persona_other_link){.id = link->visitor_id,
                                                          .link_ms = link->link_ms,
                                                          .account = link->account},
                       message);
        }
    }
}

Souk__V1__Persona *persona_reply_message(struct reply *reply,
                                         const struct persona_read *read)
{
    const struct persona_view *view = &read->view;
    const struct persona *persona = &view->persona;
    struct persona profile;
    REPLY_BEGIN(reply, message, Persona, persona);
    REPLY_EACH(reply, message, preferences, persona->preference_count,
               reply_preference(reply, &persona->preferences[i]));
    reply_links(reply, read->query.actor, view, message);
    REPLY_ARRAY(reply, message->profiles, persona->profile_count);
    for (uint32_t p = 0; p < persona->profile_count && !reply->failed; p++) {
        Souk__V1__SubProfile *each = message->profiles[message->n_profiles++];
        souk__v1__sub_profile__init(each);
        each->profile_id = reply_text(reply, persona->profiles[p]);
        reply->failed |= persona_decode(view->rows[1 + p], &profile) != STATUS_OK;
        REPLY_EACH(reply, each, preferences, reply->failed ? 0 : profile.preference_count,
                   reply_preference(reply, &profile.preferences[i]));
    }
    return reply->failed ? NULL : message;
}
