/* SPDX-License-Identifier: Apache-2.0 */
/* Links, sub-profiles and preferences: the requests and messages of persona.h. */
#include <string.h>

#include "shard/base/identifier.h"
#include "shard/customer/customer_private.h"

enum {
    VERSION_INDEX_BITS = 20,
};

static void array_remove(void *items, size_t item_size, uint32_t *count, uint32_t index)
{
    char *item = (char *)items + index * item_size;
    memmove(item, item + item_size, (--*count - index) * item_size);
}

static void link_remove(struct persona *persona, uint32_t index)
{
    array_remove(persona->links, sizeof persona->links[0], &persona->link_count, index);
}

/* Log time keeps versions rising after the row was deleted and made again. */
static void link_change(const struct customer_shard *shard, struct persona *persona,
                        struct persona_link *link, enum persona_link_state state)
{
    uint64_t now = (uint64_t)shard->log_ms << VERSION_INDEX_BITS |
                   (shard->index & ((1u << VERSION_INDEX_BITS) - 1));
    persona->version = now > persona->version ? now : persona->version + 1;
    link->version = persona->version;
    link->state = state;
    if (state == PERSONA_LINK_RELEASING || state == PERSONA_LINK_ERASING) {
        link->visitor_id = slice_of(NULL, 0);
    }
}

static bool link_wanted(const struct persona_link *link)
{
    return persona_link_active(link) || link->state == PERSONA_LINK_CLAIMING;
}

/* The customer's persona, with their consent even if the row is new. */
static void customer_persona(const struct customer_shard *shard, struct hash128 customer,
                             struct persona *out_persona)
{
    persona_get(shard, customer, out_persona);
    out_persona->withdrawn = persona_withdrawn(shard, customer);
}

static void note_erased(const struct customer_shard *shard, struct customer_outcome *out)
{
    out->erased.log_index = shard->index;
    out->erased.log_ms = shard->log_ms;
}

/* --- Sub-profiles ------------------------------------------------------------------------ */

static enum status profile_check(const struct customer_shard *shard,
                                 struct hash128 customer, struct slice profile_id)
{
    struct persona persona;
    if (persona_find(shard, persona_profile_actor(customer, profile_id)) != NULL) {
        return STATUS_OK;
    }
    if (!identifier_valid(profile_id)) {
        return STATUS_INVALID;
    }
    persona_get(shard, customer, &persona);
    return persona.profile_count < PERSONA_PROFILES_MAX ? STATUS_OK
                                                        : STATUS_QUANTITY_LIMIT;
}

enum status persona_event_check(const struct customer_shard *shard,
                                const struct customer_event *event)
{
    return profile_check(shard, persona_profile_actor(event->customer, event->profile_id),
                         event->profile_id);
}

void persona_profile_add(struct customer_shard *shard, struct hash128 customer,
                         struct slice profile_id)
{
    struct hash128 actor = persona_profile_actor(customer, profile_id);
    struct persona persona;
    if (persona_find(shard, actor) != NULL) {
        return;
    }
    customer_persona(shard, customer, &persona);
    ASSERT(persona.profile_count < PERSONA_PROFILES_MAX);
    persona.profiles[persona.profile_count++] = profile_id;
    persona_put(shard, customer, &persona);
    persona = (struct persona){
        .owned = true, .owner = customer, .withdrawn = persona.withdrawn};
    persona_put(shard, actor, &persona);
}

/* Erases the events and the persona of a visitor or sub-profile. */
static void member_erase(struct customer_shard *shard, struct hash128 actor,
                         struct customer_erasure *erased)
{
    static const struct persona none;
    customer_erase_actor(shard, actor, erased);
    persona_put(shard, actor, &none);
}

static enum status profile_delete(struct customer_shard *shard,
                                  const struct persona_command *command,
                                  struct customer_outcome *out)
{
    struct persona persona;
    persona_get(shard, command->actor, &persona);
    for (uint32_t i = 0; i < persona.profile_count; i++) {
        if (slice_equal(persona.profiles[i], command->profile_id)) {
            array_remove(persona.profiles, sizeof persona.profiles[0],
                         &persona.profile_count, i);
            persona_put(shard, command->actor, &persona);
            member_erase(shard,
                         persona_profile_actor(command->actor, command->profile_id),
                         &out->erased);
            note_erased(shard, out);
            return STATUS_OK;
        }
    }
    return STATUS_NOT_FOUND;
}

/* --- Preferences ------------------------------------------------------------------------- */

static struct hash128 preference_actor(const struct persona_command *command)
{
    return command->profile_id.size > 0
               ? persona_profile_actor(command->actor, command->profile_id)
               : command->actor;
}

static uint32_t preference_find(const struct persona *persona, struct slice name)
{
    uint32_t i = 0;
    while (i < persona->preference_count &&
           !slice_equal(persona->preferences[i].name, name)) {
        i++;
    }
    return i;
}

static enum status preference_set(struct customer_shard *shard,
                                  const struct persona_command *command)
{
    struct persona persona;
    if (!identifier_valid(command->name) || command->effect < PERSONA_PREFER ||
        command->effect > PERSONA_NEVER || command->filter.size == 0 ||
        command->filter.size > PERSONA_FILTER_BYTES_MAX) {
        return STATUS_INVALID;
    }
    if (command->profile_id.size > 0) {
        TRY(profile_check(shard, command->actor, command->profile_id));
        persona_profile_add(shard, command->actor, command->profile_id);
    }
    customer_persona(shard, preference_actor(command), &persona);
    uint32_t index = preference_find(&persona, command->name);
    if (index == PERSONA_PREFERENCES_MAX) {
        return STATUS_QUANTITY_LIMIT;
    }
    persona.preference_count += index == persona.preference_count;
    persona.preferences[index] =
        (struct persona_preference){command->name, command->effect, command->filter};
    persona_put(shard, preference_actor(command), &persona);
    return STATUS_OK;
}

static enum status preference_delete(struct customer_shard *shard,
                                     const struct persona_command *command)
{
    struct persona persona;
    persona_get(shard, preference_actor(command), &persona);
    uint32_t index = preference_find(&persona, command->name);
    if (index == persona.preference_count) {
        return STATUS_NOT_FOUND;
    }
    array_remove(persona.preferences, sizeof persona.preferences[0],
                 &persona.preference_count, index);
    persona_put(shard, preference_actor(command), &persona);
    return STATUS_OK;
}

/* --- The customer's end of a link -------------------------------------------------------- */

static enum status link_add(struct customer_shard *shard,
                            const struct persona_command *command)
{
    struct persona persona;
    struct persona_link link = {.visitor = command->other};
    if (!identifier_valid(command->name)) {
        return STATUS_INVALID;
    }
    customer_persona(shard, command->actor, &persona);
    uint32_t index = persona_link_find(&persona, command->other);
    if (index == PERSONA_LINKS_MAX) {
        return STATUS_QUANTITY_LIMIT;
    }
    if (index < persona.link_count) {
        link = persona.links[index];
        link_remove(&persona, index);
    }
    if (link.state == PERSONA_LINK_ERASING) {
        return STATUS_ETAG_MISMATCH;
    }
    if (!link_wanted(&link)) {
        link_change(shard, &persona, &link, PERSONA_LINK_CLAIMING);
        link.first_version = link.version;
    }
    link.visitor_id = command->name;
    link.link_ms = shard->log_ms;
    persona.links[persona.link_count++] = link;
    persona_put(shard, command->actor, &persona);
    return STATUS_OK;
}

static enum status link_release(struct customer_shard *shard,
                                const struct persona_command *command,
                                struct customer_outcome *out)
{
    struct persona persona;
    persona_get(shard, command->actor, &persona);
    uint32_t index = persona_link_find(&persona, command->other);
    if (index == persona.link_count || !link_wanted(&persona.links[index])) {
        return STATUS_NOT_FOUND;
    }
    link_change(shard, &persona, &persona.links[index], PERSONA_LINK_RELEASING);
    persona_put(shard, command->actor, &persona);
    note_erased(shard, out);
    return STATUS_OK;
}

static void reply_release(struct customer_shard *shard,
                          const struct persona_command *command)
{
    persona_reply(&shard->personas,
                  &(const struct persona_command){.op = PERSONA_RELEASE,
                                                  .actor = command->other,
                                                  .other = command->actor,
                                                  .version = command->version});
}

/* Adds an erased visitor to the proof that a retry of the erasure returns. */
static void proof_add(struct customer_shard *shard, struct hash128 request_id,
                      const struct persona_command *report)
{
    struct request_row *request = customer_request_find(shard, request_id);
    if (request != NULL && request->row.erased.log_index != 0) {
        request->row.erased.events += report->events;
        request->row.erased.sessions += report->sessions;
        list_remove(&request->dirty);
        list_append(&shard->dirty_requests, &request->dirty);
    }
}

static void link_reported(struct customer_shard *shard,
                          const struct persona_command *report)
{
    struct persona persona;
    persona_get(shard, report->actor, &persona);
    uint32_t index = persona_link_find(&persona, report->other);
    if (index == persona.link_count) {
        if (report->owned) {
            reply_release(shard, report); /* a late CLAIM outlived its link */
        }
        return;
    }
    struct persona_link *link = &persona.links[index];
    if (link->version != report->version || link->state == PERSONA_LINK_ACTIVE) {
        return;
    }
    if (link->state == PERSONA_LINK_ERASING) {
        proof_add(shard, link->erasure, report);
    }
    if (report->owned) {
        link->state = PERSONA_LINK_ACTIVE;
    } else {
        link_remove(&persona, index);
    }
    persona_put(shard, report->actor, &persona);
}

static void link_gone(struct customer_shard *shard, const struct persona_command *gone,
                      struct customer_outcome *out)
{
    struct persona persona;
    persona_get(shard, gone->actor, &persona);
    uint32_t index = persona_link_find(&persona, gone->other);
    if (index < persona.link_count &&
        persona.links[index].first_version <= gone->version) {
        link_remove(&persona, index);
        persona_put(shard, gone->actor, &persona);
        note_erased(shard, out);
    }
    reply_release(shard, gone);
}

/* --- The visitor's end of a link --------------------------------------------------------- */

static void reply_report(struct customer_shard *shard,
                         const struct persona_command *command, bool owned,
                         const struct customer_erasure *erased)
{
    persona_reply(&shard->personas,
                  &(const struct persona_command){.op = PERSONA_REPORT,
                                                  .actor = command->other,
                                                  .other = command->actor,
                                                  .version = command->version,
                                                  .owned = owned,
                                                  .events = erased->events,
                                                  .sessions = erased->sessions});
}

static void visitor_claim(struct customer_shard *shard,
                          const struct persona_command *claim)
{
    static const struct customer_erasure nothing;
    struct persona persona;
    persona_get(shard, claim->actor, &persona);
    if (persona.leaving) {
        return; /* it is sent again */
    }
    if (persona.owned && !persona_same(persona.owner, claim->other)) {
        /* The owner answers with a RELEASE if it has no such link. */
        const struct persona_command held = {
            .actor = claim->actor, .other = persona.owner, .version = persona.version};
        reply_report(shard, &held, true, &nothing);
        reply_report(shard, claim, false, &nothing);
        return;
    }
    if (claim->version > persona.version) {
        persona.owned = true;
        persona.owner = claim->other;
        persona.version = claim->version;
        persona.withdrawn =
            claim->withdrawn & (PERSONA_NO_PERSONALIZATION | PERSONA_NO_EVIDENCE);
        persona_put(shard, claim->actor, &persona);
    }
    reply_report(shard, claim, true, &nothing);
}

/* The counts are remembered like a request's, in case the report is lost. */
static void visitor_release(struct customer_shard *shard,
                            const struct persona_command *command,
                            struct customer_outcome *out)
{
    static const struct persona none;
    const struct hash128 id = {hash_mix(command->version), hash_mix(command->actor.low)};
    const struct request_row *earlier = customer_request_find(shard, id);
    struct persona persona;
    persona_get(shard, command->actor, &persona);
    bool applies = persona.owned && persona_same(persona.owner, command->other) &&
                   persona.version <= command->version;
    if (applies && command->op == PERSONA_ERASE && earlier == NULL) {
        member_erase(shard, command->actor, &out->erased);
        note_erased(shard, out);
        const struct row_request row = {
            .request_ms = shard->log_ms, .log_ms = shard->log_ms, .erased = out->erased};
        list_append(
            &shard->dirty_requests,
            &customer_request_add(shard, id, customer_hash(command->actor), &row)->dirty);
    } else if (applies) {
        persona_put(shard, command->actor, &none);
    }
    reply_report(shard, command, false,
                 earlier != NULL ? &earlier->row.erased : &out->erased);
}

/* --- Entry points ------------------------------------------------------------------------ */

void persona_apply(struct customer_shard *shard, const struct persona_command *command,
                   struct customer_outcome *out)
{
    switch (command->op) {
    case PERSONA_LINK:
        out->status = link_add(shard, command);
        return;
    case PERSONA_UNLINK:
        out->status = link_release(shard, command, out);
        return;
    case PERSONA_PREFERENCE_SET:
        out->status = preference_set(shard, command);
        return;
    case PERSONA_PREFERENCE_DELETE:
        out->status = preference_delete(shard, command);
        return;
    case PERSONA_PROFILE_DELETE:
        out->status = profile_delete(shard, command, out);
        return;
    case PERSONA_CLAIM:
        visitor_claim(shard, command);
        return;
    case PERSONA_RELEASE:
    case PERSONA_ERASE:
        visitor_release(shard, command, out);
        return;
    case PERSONA_REPORT:
        link_reported(shard, command);
        return;
    case PERSONA_GONE:
        link_gone(shard, command, out);
        return;
    }
    out->status = STATUS_INVALID;
}

void persona_consent_pass(struct customer_shard *shard, struct hash128 customer)
{
    const struct persona_node *node = persona_find(shard, customer);
    struct persona persona;
    struct persona profile;
    if (node == NULL || node->withdrawn == persona_withdrawn(shard, customer)) {
        return;
    }
    customer_persona(shard, customer, &persona);
    for (uint32_t i = 0; i < persona.profile_count; i++) {
        struct hash128 actor = persona_profile_actor(customer, persona.profiles[i]);
        persona_get(shard, actor, &profile);
        profile.withdrawn = persona.withdrawn;
        persona_put(shard, actor, &profile);
    }
    for (uint32_t i = 0; i < persona.link_count; i++) {
        struct persona_link *link = &persona.links[i];
        if (link_wanted(link)) {
            link_change(shard, &persona, link,
                        persona_link_active(link) ? PERSONA_LINK_UPDATING : link->state);
        }
    }
    persona_put(shard, customer, &persona);
}

void persona_erase(struct customer_shard *shard, struct hash128 actor,
                   struct hash128 request_id, struct customer_erasure *out_erased)
{
    struct persona persona;
    customer_erase_actor(shard, actor, out_erased);
    persona_get(shard, actor, &persona);
    for (uint32_t i = 0; i < persona.profile_count; i++) {
        member_erase(shard, persona_profile_actor(actor, persona.profiles[i]),
                     out_erased);
    }
    for (uint32_t i = 0; i < persona.link_count; i++) {
        if (link_wanted(&persona.links[i])) {
            link_change(shard, &persona, &persona.links[i], PERSONA_LINK_ERASING);
            persona.links[i].erasure = request_id;
        }
    }
    persona.profile_count = 0;
    persona.preference_count = 0;
    persona.withdrawn = 0;
    persona.leaving = persona.owned;
    persona_put(shard, actor, &persona);
}
