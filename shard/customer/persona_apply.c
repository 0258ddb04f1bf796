/* SPDX-License-Identifier: Apache-2.0 */
/* Sub-profiles and preferences, and what consent and erasure do to a persona. */
#include <string.h>

#include "shard/base/feature_level.h"
#include "shard/base/identifier.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/redact.h"

static void array_remove(void *items, size_t item_size, uint32_t *count, uint32_t index)
{
    char *item = (char *)items + index * item_size;
    memmove(item, item + item_size, (--*count - index) * item_size);
}

void persona_get_for_change(const struct customer_shard *shard, struct hash128 actor,
                            struct persona *out_persona)
{
    persona_get(shard, actor, out_persona);
    if (!out_persona->owned) {
        out_persona->withdrawn = persona_withdrawn(shard, actor);
    }
}

void persona_note_erased(const struct customer_shard *shard, struct customer_outcome *out)
{
    out->erased.log_index = shard->index;
    out->erased.log_ms = shard->log_ms;
}

/* --- Sub-profiles ------------------------------------------------------------------------ */

static bool profile_exists(const struct customer_shard *shard, struct hash128 actor)
{
    const struct persona_node *node = persona_find(shard, actor);
    return node != NULL && node->owned && !node->leaving;
}

static uint32_t profile_find(const struct persona *persona, struct slice profile_id)
{
    uint32_t i = 0;
    while (i < persona->profile_count && !slice_equal(persona->profiles[i], profile_id)) {
        i++;
    }
    return i;
}

static enum status profile_check(const struct customer_shard *shard,
                                 struct hash128 customer, struct slice profile_id)
{
    struct persona persona;
    if (profile_exists(shard, persona_profile_actor(customer, profile_id))) {
        return STATUS_OK;
    }
    if (!identifier_valid(profile_id)) {
        return STATUS_INVALID;
    }
    persona_get(shard, customer, &persona);
    return profile_find(&persona, profile_id) < PERSONA_PROFILES_MAX
               ? STATUS_OK
               : STATUS_QUANTITY_LIMIT;
}

enum status persona_event_check(const struct customer_shard *shard,
                                const struct customer_event *event)
{
    return profile_check(shard, persona_profile_actor(event->customer, event->profile_id),
                         event->profile_id);
}

/* Returns false if the customer has no room for it. */
static bool profile_list(struct customer_shard *shard, struct hash128 customer,
                         struct slice profile_id)
{
    struct persona persona;
    persona_get_for_change(shard, customer, &persona);
    const uint32_t index = profile_find(&persona, profile_id);
    if (index == persona.profile_count && index < PERSONA_PROFILES_MAX) {
        persona.profiles[persona.profile_count++] = profile_id;
        persona_put(shard, customer, &persona);
    }
    return index < PERSONA_PROFILES_MAX;
}

void persona_profile_add(struct customer_shard *shard, struct hash128 customer,
                         struct slice profile_id)
{
    struct hash128 actor = persona_profile_actor(customer, profile_id);
    struct persona persona;
    if (profile_exists(shard, actor)) {
        return;
    }
    const bool listed = profile_list(shard, customer, profile_id);
    ASSERT(listed);
    /* An erased one of this id may still have messages to send. */
    persona_get(shard, actor, &persona);
    if (!persona.leaving) {
        persona.owned = true;
        persona.owner = customer;
        persona.withdrawn = persona_withdrawn(shard, customer);
        persona_put(shard, actor, &persona);
    }
}

static enum status profile_delete(struct customer_shard *shard,
                                  const struct persona_command *command,
                                  struct customer_outcome *out)
{
    struct persona persona;
    persona_get(shard, command->actor, &persona);
    uint32_t index = profile_find(&persona, command->profile_id);
    /* The journal has only the sub-profile's pseudonym. */
    for (uint32_t i = 0; command->profile_id.size == 0 && i < persona.profile_count;
         i++) {
        if (persona_same(persona_profile_actor(command->actor, persona.profiles[i]),
                         command->other)) {
            index = i;
        }
    }
    if (index == persona.profile_count) {
        if (command->profile_id.size == 0 && shard->feature_level >= FEATURE_LEVEL_4 &&
            command->other.high == command->actor.high) {
            erased_mark(shard, command->other); /* its orders may be replayed later */
        }
        return STATUS_NOT_FOUND;
    }
    const struct hash128 profile =
        persona_profile_actor(command->actor, persona.profiles[index]);
    array_remove(persona.profiles, sizeof persona.profiles[0], &persona.profile_count,
                 index);
    persona_put(shard, command->actor, &persona);
    if (shard->feature_level >= FEATURE_LEVEL_4) {
        redact_profile(shard, command->actor, profile);
    }
    orders_detach(shard, profile, command->actor);
    persona_erase(shard, profile, command->actor, (struct hash128){0}, &out->erased);
    privacy_feed_add(shard, (struct journal_change){
                                .kind = JOURNAL_PROFILE_DELETION,
                                .id = command->actor,
                                .other = profile,
                                .number = (uint64_t)erased_orders_time(shard, profile)});
    persona_note_erased(shard, out);
    return STATUS_OK;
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
    persona_get_for_change(shard, preference_actor(command), &persona);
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

/* --- Entry points ------------------------------------------------------------------------ */

/* Level 3: a link of a sub-profile, which only a merge makes. */
static enum status link_of_actor(struct customer_shard *shard,
                                 const struct persona_command *command,
                                 bool even_if_merged)
{
    struct persona_command link = *command;
    if (command->account && command->profile_id.size > 0) {
        TRY(profile_check(shard, command->actor, command->profile_id));
        persona_profile_add(shard, command->actor, command->profile_id);
        link.actor = persona_profile_actor(command->actor, command->profile_id);
    }
    return link_add(shard, &link, even_if_merged);
}

void persona_keep_id(struct customer_shard *shard, const struct persona_command *command)
{
    const struct customer_row *row = customer_find(shard, command->actor);
    struct persona persona;
    if (shard->feature_level < FEATURE_LEVEL_3 || !identifier_valid(command->actor_id) ||
        (row != NULL && row->profile != NULL)) {
        return;
    }
    persona_get(shard, command->actor, &persona);
    if (persona.id.size == 0) {
        persona.id = command->actor_id;
        persona.is_visitor =
            command->op == PERSONA_CONSENT || command->op == PERSONA_RELEASE;
        persona_put(shard, command->actor, &persona);
    }
}

static void persona_decide(struct customer_shard *shard,
                           const struct persona_command *command,
                           struct customer_outcome *out)
{
    switch (command->op) {
    case PERSONA_LINK:
        out->status = link_of_actor(shard, command, false);
        return;
    case PERSONA_UNLINK:
        out->status = link_release(shard, command);
        if (out->status == STATUS_OK) {
            privacy_feed_add(shard, (struct journal_change){.kind = JOURNAL_UNLINK,
                                                            .id = command->actor,
                                                            .other = command->other});
            persona_note_erased(shard, out);
        }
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
    case PERSONA_CONSENT:
        visitor_set_consent(shard, command);
        return;
    case PERSONA_FEED_RENEW:
        if (shard->feature_level < FEATURE_LEVEL_4) {
            break;
        }
        privacy_feed_renew(shard);
        return;
    case PERSONA_CLAIM:
        visitor_claim(shard, command);
        return;
    case PERSONA_RELEASE:
    case PERSONA_ERASE:
        visitor_release(shard, command, out);
        return;
    case PERSONA_REPORT:
        if (link_reported(shard, command)) {
            persona_note_erased(shard, out);
        }
        return;
    case PERSONA_GONE:
        if (link_gone(shard, command)) {
            persona_note_erased(shard, out);
        }
        return;
    case PERSONA_COPY:
        link_take_copy(shard, command);
        return;
    case PERSONA_COPIED:
        visitor_copied(shard, command);
        return;
    }
    out->status = STATUS_INVALID;
}

void persona_apply(struct customer_shard *shard, const struct persona_command *command,
                   struct customer_outcome *out)
{
    if (shard->feature_level < FEATURE_LEVEL_3 &&
        (command->op >= PERSONA_COPY || command->account || command->former.high != 0)) {
        out->status = STATUS_INVALID;
        return;
    }
    persona_decide(shard, command, out);
    if (out->status == STATUS_OK && !persona_op_is_message(command->op)) {
        persona_keep_id(shard, command);
    }
}

void persona_request(struct customer_shard *shard, const struct persona_command *command,
                     struct customer_outcome *out)
{
    if ((command->op == PERSONA_PREFERENCE_SET ||
         command->op == PERSONA_PREFERENCE_DELETE) &&
        persona_is_linked(persona_find(shard, command->actor))) {
        out->status = STATUS_ALREADY_EXISTS;
    } else {
        persona_apply(shard, command, out);
    }
}

/* A preference without a name stands for its sub-profile alone. A row above a limit is INVALID, because
 * QUANTITY_LIMIT would end the import. */
void persona_import(struct customer_shard *shard, const struct persona_command *command,
                    struct customer_outcome *out)
{
    if (command->op == PERSONA_PREFERENCE_SET && command->name.size == 0) {
        out->status = persona_event_check(
            shard,
            &(const struct customer_event){
                .customer = persona_profile_actor(command->actor, command->profile_id),
                .profile_id = command->profile_id});
        /* An imported merge may have claimed the sub-profile before its own account lists it. */
        if (out->status == STATUS_OK && shard->feature_level >= FEATURE_LEVEL_4 &&
            !profile_list(shard, command->actor, command->profile_id)) {
            out->status = STATUS_QUANTITY_LIMIT;
        }
        if (out->status == STATUS_OK) {
            persona_profile_add(shard, command->actor, command->profile_id);
            persona_keep_id(shard, command);
        }
    } else if (command->op == PERSONA_LINK && shard->feature_level >= FEATURE_LEVEL_5) {
        /* An interrupted merge leaves links with the merged account, and rows come in any order. */
        out->status = link_of_actor(shard, command, true);
        if (out->status == STATUS_OK) {
            persona_keep_id(shard, command);
        }
    } else if (command->op == PERSONA_CONSENT) {
        struct persona_command consent = *command;
        struct persona persona;
        persona_get(shard, command->actor, &persona);
        consent.withdrawn |=
            persona.refused | persona.kept; /* an old file lifts no refusal */
        persona_apply(shard, &consent, out);
    } else {
        persona_apply(shard, command, out);
    }
    out->status = out->status == STATUS_QUANTITY_LIMIT ? STATUS_INVALID : out->status;
}

void persona_consent_pass(struct customer_shard *shard, struct hash128 customer)
{
    const struct persona_node *node = persona_find(shard, customer);
    uint8_t withdrawn = persona_withdrawn(shard, customer);
    struct persona profile;
    if (node == NULL || (!node->owned && node->passed == withdrawn)) {
        return;
    }
    for (const struct list *link = node->members.next; link != &node->members;
         link = link->next) {
        const struct persona_node *member = persona_member(link);
        if (!member->is_copy && member->passed != withdrawn) {
            persona_get(shard, member->actor, &profile);
            profile.withdrawn = withdrawn;
            persona_put(shard, member->actor, &profile);
            links_update(shard, member->actor);
        }
    }
    links_update(shard, customer);
}

static void erase_one(struct customer_shard *shard, struct hash128 actor,
                      struct hash128 by, struct hash128 request_id,
                      struct customer_erasure *erased)
{
    struct persona persona;
    customer_erase_actor(shard, actor, erased);
    links_erase(shard, actor, request_id);
    persona_get(shard, actor, &persona);
    persona.owned = persona.leaving = persona.owned && !persona_same(persona.owner, by);
    persona.profile_count = persona.preference_count = persona.refusals = 0;
    persona.withdrawn = persona.refused = persona.granted = persona.kept = 0;
    persona.withdrawing = 0;
    persona.variant_key = 0;
    persona.id = slice_of(NULL, 0);
    persona.copy = (struct persona_copy){0};
    persona_put(shard, actor, &persona);
}

void persona_erase(struct customer_shard *shard, struct hash128 actor, struct hash128 by,
                   struct hash128 request_id, struct customer_erasure *out_erased)
{
    struct persona persona;
    persona_get(shard, actor, &persona);
    for (uint32_t i = 0; i < persona.profile_count; i++) {
        const struct hash128 profile = persona_profile_actor(actor, persona.profiles[i]);
        orders_detach(shard, profile,
                      actor); /* so that the customer's marker has their holds */
        erase_one(shard, profile, actor, request_id, out_erased);
    }
    erase_one(shard, actor, by, request_id, out_erased);
    if (persona_same(actor, by) ||
        actor.high != by.high) { /* else it is a deleted sub-profile */
        privacy_feed_add(shard,
                         (struct journal_change){
                             .kind = JOURNAL_ERASURE,
                             .id = actor,
                             .number = (uint64_t)erased_orders_time(shard, actor)});
    }
}
