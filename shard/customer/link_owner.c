/* SPDX-License-Identifier: Apache-2.0 */
/* The customer's end of a link, and the copies that it keeps. persona.h has the protocol. */
#include <string.h>

#include "shard/base/feature_level.h"
#include "shard/base/identifier.h"
#include "shard/base/mutant.h"
#include "shard/customer/customer_private.h"

enum {
    VERSION_INDEX_BITS = 20,
    NEW_ACCOUNT_MS = 24 * 60 * 60 * 1000,
    NEW_EVENTS_MS = 60 * 60 * 1000,
};

/* A link, and the row that holds it: the owner's, or for an older link its copy's. */
struct held_link {
    struct hash128 owner;
    struct hash128 holder;
    struct persona_link *link; /* NULL: there is none, and `persona` is the owner's */
    struct persona persona;
};

static bool link_open(const struct customer_shard *shard, struct hash128 owner,
                      struct hash128 visitor, struct held_link *held)
{
    const struct persona_node *copy =
        persona_find(shard, persona_copy_actor(owner, visitor));
    held->owner = owner;
    held->holder = copy != NULL && copy->has_links ? copy->actor : owner;
    persona_get_for_change(shard, held->holder, &held->persona);
    uint32_t index = persona_link_find(&held->persona, visitor);
    held->link = index < held->persona.link_count ? &held->persona.links[index] : NULL;
    return held->link != NULL;
}

static void link_remove(struct persona *persona, struct persona_link *link)
{
    const struct persona_link *last = &persona->links[--persona->link_count];
    memmove(link, link + 1, (size_t)(last - link) * sizeof *link);
}

/* Log time keeps versions rising after the row was deleted and made again. The version of an owned
 * row is its owner's to set. */
static void link_change(const struct customer_shard *shard, struct persona *persona,
                        struct persona_link *link, enum persona_link_state state)
{
    uint64_t now = (uint64_t)shard->log_ms << VERSION_INDEX_BITS |
                   (shard->index & ((1u << VERSION_INDEX_BITS) - 1));
    uint64_t last = persona->owned ? link->version : persona->version;
    link->version = now > last ? now : last + 1;
    persona->version = persona->owned ? persona->version : link->version;
    link->state = state;
    if (state == PERSONA_LINK_RELEASING || state == PERSONA_LINK_ERASING) {
        link->visitor_id = slice_of(NULL, 0);
    }
}

static bool link_wanted(const struct persona_link *link)
{
    return persona_link_active(link) || link->state == PERSONA_LINK_CLAIMING;
}

/* --- Copies ------------------------------------------------------------------------------ */

static void copy_get(const struct customer_shard *shard, struct hash128 owner,
                     struct hash128 visitor, struct persona *out)
{
    persona_get(shard, persona_copy_actor(owner, visitor), out);
    out->owned = out->copy.is_copy = true;
    out->owner = owner;
    out->copy.of = visitor;
}

/* Its row stays while it holds the link. */
static void copy_delete(struct customer_shard *shard, struct hash128 actor)
{
    struct customer_erasure uncounted = {0};
    struct persona persona;
    if (persona_find(shard, actor) == NULL) {
        return;
    }
    customer_erase_history(shard, actor, &uncounted);
    persona_get(shard, actor, &persona);
    persona.owned = persona.link_count > 0;
    persona.copy = (struct persona_copy){.is_copy = persona.owned, .of = persona.copy.of};
    persona.refused = 0;
    persona.refusals = 0;
    persona.variant_key = 0;
    persona_put(shard, actor, &persona);
}

static bool copy_block_valid(struct slice block)
{
    struct row_events_reader reader;
    struct row_event event;
    enum status status = row_events_open(&reader, block);
    while (status == STATUS_OK) {
        status = row_events_next(&reader, &event);
    }
    return status == STATUS_NOT_FOUND;
}

static void copy_append(struct customer_shard *shard, struct hash128 actor,
                        struct slice block)
{
    struct row_events_reader reader;
    struct row_event row;
    enum status status = row_events_open(&reader, block);
    while (status == STATUS_OK && row_events_next(&reader, &row) == STATUS_OK) {
        row.event.customer = actor;
        row.event.origin = CUSTOMER_ORIGIN_COPY;
        customer_append_event(shard, &row.event);
    }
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

void link_take_copy(struct customer_shard *shard, const struct persona_command *copy)
{
    const struct hash128 actor = persona_copy_actor(copy->actor, copy->other);
    struct held_link held;
    if (!link_open(shard, copy->actor, copy->other, &held)) {
        reply_release(shard, copy); /* a late CLAIM outlived its link */
        return;
    }
    /* A message from before the link began may hold events that have been erased since. */
    if (!link_wanted(held.link) || copy->version < held.link->first_version ||
        !copy_block_valid(copy->block)) {
        return;
    }
    struct persona *persona = &held.persona;
    bool account = held.link->account;
    copy_get(shard, copy->actor, copy->other, persona);
    bool withdraws = account && copy->purposes != 0 && copy->refusals > persona->refusals;
    bool follows = (copy->first == persona->copy.end || MUTANT(copy_unordered)) &&
                   copy->end >= copy->first;
    if (copy->refusals >= persona->refusals) {
        persona->refusals = copy->refusals;
        persona->refused = copy->withdrawn & PERSONA_NO_CONSENT;
    }
    persona->copy.end = follows ? copy->end : persona->copy.end;
    persona->copy.complete |= follows && copy->complete;
    persona->variant_key = copy->variant_key;
    persona_put(shard, actor, persona);
    if (follows) {
        copy_append(shard, actor, copy->block);
    }
    if (withdraws) {
        profile_withdraw(shard, copy->actor, copy->purposes);
    }
    persona_reply(&shard->personas,
                  &(const struct persona_command){.op = PERSONA_COPIED,
                                                  .actor = copy->other,
                                                  .other = copy->actor,
                                                  .version = copy->version,
                                                  .refusals = persona->refusals,
                                                  .end = persona->copy.end,
                                                  .complete = persona->copy.complete});
}

/* --- Requests ---------------------------------------------------------------------------- */

static bool has_old_events(const struct customer_shard *shard, struct hash128 actor)
{
    const struct customer_row *row = customer_find(shard, actor);
    return row != NULL && row->event_count > 0 &&
           row->oldest_ms <= shard->log_ms - NEW_EVENTS_MS;
}

/* Little can have been shown to it under a variant of its own. Its first events may overtake the link. */
static bool account_is_new(const struct customer_shard *shard, struct hash128 customer,
                           const struct persona *persona)
{
    struct customer_profile profile;
    struct arena arena;
    bool old = has_old_events(shard, customer);
    for (uint32_t i = 0; i < persona->profile_count; i++) {
        old = old || has_old_events(
                         shard, persona_profile_actor(customer, persona->profiles[i]));
    }
    if (old || persona->link_count + persona->older_links > 0 || persona->owned ||
        persona->variant_key != 0) {
        return false;
    }
    arena_init(&arena, NULL, 0, 0);
    bool is_new = customer_get(shard, customer, &arena, &profile) != STATUS_OK ||
                  profile.create_ms > shard->log_ms - NEW_ACCOUNT_MS;
    arena_close(&arena);
    return is_new;
}

/* Makes room in the owner's row by moving its oldest link to that link's copy. */
static enum status link_move_oldest(struct customer_shard *shard, struct hash128 owner,
                                    struct persona *persona)
{
    struct persona copy;
    if (shard->feature_level < FEATURE_LEVEL_3 ||
        persona->older_links == PERSONA_OLDER_LINKS_MAX) {
        return STATUS_QUANTITY_LIMIT;
    }
    copy_get(shard, owner, persona->links[0].visitor, &copy);
    copy.links[copy.link_count++] = persona->links[0];
    persona_put(shard, persona_copy_actor(owner, copy.copy.of), &copy);
    link_remove(persona, &persona->links[0]);
    persona->older_links++;
    return STATUS_OK;
}

enum status link_add(struct customer_shard *shard, const struct persona_command *command,
                     bool even_if_merged)
{
    struct persona_link link = {.visitor = command->other,
                                .account = command->account,
                                .account_ms = command->account_ms};
    struct held_link held;
    struct persona *persona = &held.persona;
    if (!identifier_valid(command->name)) {
        return STATUS_INVALID;
    }
    if (!even_if_merged && persona_is_linked(persona_find(shard, command->actor))) {
        return STATUS_ALREADY_EXISTS; /* it was merged into another account */
    }
    if (link_open(shard, command->actor, command->other, &held)) {
        link = *held.link;
        link_remove(persona, held.link);
    } else if (persona->link_count == PERSONA_LINKS_MAX) {
        TRY(link_move_oldest(shard, command->actor, persona));
    } else if (shard->feature_level >= FEATURE_LEVEL_3 && !command->account &&
               account_is_new(shard, command->actor, persona)) {
        persona->variant_key = customer_hash(command->other);
    }
    if (link.state == PERSONA_LINK_ERASING) {
        return STATUS_ETAG_MISMATCH;
    }
    if (!link_wanted(&link)) {
        link_change(shard, persona, &link, PERSONA_LINK_CLAIMING);
        link.first_version = link.version;
        link.former = command->former;
    }
    link.visitor_id = command->name;
    link.link_ms = shard->log_ms;
    persona->links[persona->link_count++] = link;
    persona_put(shard, held.holder, persona);
    return STATUS_OK;
}

enum status link_release(struct customer_shard *shard,
                         const struct persona_command *command)
{
    struct held_link held;
    if (!link_open(shard, command->actor, command->other, &held) ||
        !link_wanted(held.link)) {
        return STATUS_NOT_FOUND;
    }
    /* A visitor that may keep withdrawn consent is sent its id, so that an export can name it. */
    const struct slice id = held.link->visitor_id;
    bool sends_id = shard->feature_level >= FEATURE_LEVEL_3 && !held.link->account &&
                    (held.link->state == PERSONA_LINK_UPDATING ||
                     persona_withdrawn(shard, command->actor) != 0);
    link_change(shard, &held.persona, held.link, PERSONA_LINK_RELEASING);
    held.link->visitor_id = sends_id ? id : held.link->visitor_id;
    persona_put(shard, held.holder, &held.persona);
    copy_delete(shard, persona_copy_actor(command->actor, command->other));
    return STATUS_OK;
}

/* --- Messages ---------------------------------------------------------------------------- */

/* Inherited variants are the visitor's hash, so they outlast only an unlink: not an erasure or a refused claim. */
static void link_forget(struct customer_shard *shard, struct held_link *held,
                        bool unlinked)
{
    const struct hash128 visitor = held->link->visitor;
    link_remove(&held->persona, held->link);
    persona_put(shard, held->holder, &held->persona);
    copy_delete(shard, persona_copy_actor(held->owner, visitor));
    persona_get(shard, held->owner, &held->persona);
    held->persona.older_links -= !persona_same(held->holder, held->owner);
    if (!unlinked && held->persona.variant_key == customer_hash(visitor)) {
        held->persona.variant_key = 0;
    }
    persona_put(shard, held->owner, &held->persona);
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

bool link_reported(struct customer_shard *shard, const struct persona_command *report)
{
    struct held_link held;
    if (!link_open(shard, report->actor, report->other, &held)) {
        if (report->owned) {
            reply_release(shard, report); /* a late CLAIM outlived its link */
        }
        return false;
    }
    if (held.link->version != report->version ||
        held.link->state == PERSONA_LINK_ACTIVE) {
        return false;
    }
    bool sent_id =
        held.link->state == PERSONA_LINK_RELEASING && held.link->visitor_id.size > 0;
    if (held.link->state == PERSONA_LINK_ERASING) {
        proof_add(shard, held.link->erasure, report);
    }
    if (report->owned) {
        held.link->state = PERSONA_LINK_ACTIVE;
        held.link->former = (struct hash128){0};
        persona_put(shard, held.holder, &held.persona);
    } else {
        link_forget(shard, &held, held.link->state == PERSONA_LINK_RELEASING);
    }
    return sent_id && !report->owned;
}

bool link_gone(struct customer_shard *shard, const struct persona_command *gone)
{
    struct held_link held;
    bool goes = link_open(shard, gone->actor, gone->other, &held) &&
                held.link->first_version <= gone->version;
    if (goes) {
        link_forget(shard, &held, false);
    }
    reply_release(shard, gone);
    return goes;
}

/* --- All links of an owner --------------------------------------------------------------- */

/* `erasure` is NULL for a change of consent. */
static void holder_change(struct customer_shard *shard, struct hash128 holder,
                          const struct hash128 *erasure)
{
    struct persona persona;
    persona_get_for_change(shard, holder, &persona);
    for (uint32_t i = 0; i < persona.link_count; i++) {
        struct persona_link *link = &persona.links[i];
        if (link_wanted(link) && erasure != NULL) {
            link_change(shard, &persona, link, PERSONA_LINK_ERASING);
            link->erasure = *erasure;
        } else if (link_wanted(link)) {
            link_change(shard, &persona, link,
                        persona_link_active(link) ? PERSONA_LINK_UPDATING : link->state);
        } else if (erasure != NULL) {
            link->visitor_id = slice_of(NULL, 0);
        }
    }
    persona_put(shard, holder, &persona);
}

static void links_change(struct customer_shard *shard, struct hash128 owner,
                         const struct hash128 *erasure)
{
    const struct persona_node *node = persona_find(shard, owner);
    if (node == NULL) {
        return;
    }
    holder_change(shard, owner, erasure);
    for (const struct list *link = node->members.next, *next; link != &node->members;
         link = next) {
        const struct persona_node *member = persona_member(link);
        next = link->next;
        if (member->is_copy && member->has_links) {
            holder_change(shard, member->actor, erasure);
        }
        if (member->is_copy && erasure != NULL) {
            copy_delete(shard, member->actor);
        }
    }
}

void links_update(struct customer_shard *shard, struct hash128 owner)
{
    links_change(shard, owner, NULL);
}

void links_erase(struct customer_shard *shard, struct hash128 owner,
                 struct hash128 request_id)
{
    links_change(shard, owner, &request_id);
}

/* --- Reads ------------------------------------------------------------------------------- */

bool persona_link_unsettled(const struct customer_shard *shard, struct hash128 owner,
                            struct hash128 visitor)
{
    struct held_link held;
    return link_open(shard, owner, visitor, &held) &&
           (held.link->state != PERSONA_LINK_ACTIVE ||
            (shard->feature_level >= FEATURE_LEVEL_3 &&
             !link_copied(shard, owner, visitor)));
}

/* NOLINTNEXTLINE(misc-no-recursion): a sub-profile has no sub-profiles */
static void members_links(const struct customer_shard *shard,
                          const struct persona_node *node, persona_link_visit *visit,
                          void *context)
{
    struct persona persona;
    for (const struct list *link = node->members.next; link != &node->members;
         link = link->next) {
        const struct persona_node *member = persona_member(link);
        if (member->has_links) {
            persona_get(shard, member->actor, &persona);
            for (uint32_t i = 0; i < persona.link_count; i++) {
                visit(context, member->is_copy ? node->actor : member->actor,
                      &persona.links[i]);
            }
        }
        if (!list_empty(&member->members)) {
            members_links(shard, member, visit, context);
        }
    }
}

void persona_other_links(const struct customer_shard *shard, struct hash128 actor,
                         persona_link_visit *visit, void *context)
{
    const struct persona_node *node = persona_find(shard, actor);
    if (node != NULL) {
        members_links(shard, node, visit, context);
    }
}
