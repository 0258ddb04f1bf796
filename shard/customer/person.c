/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A customer with copies has a second row in memory, `person`, which holds what one actor with all
 * their events would. New events go into it as they come. When some leave, it is built again from the
 * rows of the parts at the end of the entry.
 */
#include "shard/customer/person.h"

#include <stdlib.h>

#include "shard/customer/customer_private.h"
#include "shard/customer/impressions.h"

enum {
    ORDINAL_BITS = 40,
};

static bool copy_counts(const struct persona_node *node)
{
    return node != NULL && node->is_copy && node->copy_complete &&
           (node->withdrawn & PERSONA_NO_PERSONALIZATION) == 0;
}

/* At equal times the customer's own events count as the later ones. */
static uint64_t person_ordinal(const struct customer_row *part, uint64_t ordinal)
{
    return ordinal | (part->is_copy ? part->id.low >> (ORDINAL_BITS + 1) << ORDINAL_BITS
                                    : UINT64_C(1) << 63);
}

void person_merge(struct customer_shard *shard, struct customer_row *person,
                  const struct customer_row *part)
{
    const struct lasting *lasting = part->lasting;
    const struct left_out *left = part->left_out;
    for (uint32_t i = 0; lasting != NULL && i < lasting->count; i++) {
        struct session_event event = lasting->events[i];
        event.ordinal = person_ordinal(part, event.ordinal);
        lasting_add(shard, person, &event);
    }
    for (uint32_t i = 0; left != NULL && i < left->count; i++) {
        left_out_add(shard, person, left->items[i]);
    }
    for (uint32_t i = 0; i < part->event_kept; i++) {
        struct session_event event = part->events[i];
        event.ordinal = person_ordinal(part, event.ordinal);
        customer_keep(shard, person, &event, part->places != NULL ? part->places[i] : 0);
    }
    impressions_merge(shard, person, part);
    person->evidence_withdrawn |= part->is_copy && part->evidence_withdrawn;
}

void person_invalidate(struct customer_shard *shard, struct customer_row *row)
{
    if (row->person != NULL) {
        customer_run_clear(shard, row->person);
        free(row->person);
        row->person = NULL;
        shard->persons--;
    }
    row->person_stale = true;
    customer_touch(shard, row);
}

void person_build(struct customer_shard *shard, struct customer_row *row)
{
    const struct persona_node *node = persona_find(shard, row->id);
    row->person_stale = false;
    if (row->left_out != NULL) {
        row->left_out->changed = true; /* the sink was told of the person's */
    }
    for (const struct list *link = node != NULL ? node->members.next : NULL;
         node != NULL && link != &node->members; link = link->next) {
        const struct persona_node *member = persona_member(link);
        const struct customer_row *part =
            copy_counts(member) ? customer_find(shard, member->actor) : NULL;
        if (part == NULL || part->event_count == 0) {
            continue;
        }
        if (row->person == NULL) {
            row->person = customer_row_new(row->id);
            shard->persons++;
            person_merge(shard, row->person, row);
        }
        person_merge(shard, row->person, part);
    }
}

/* The row of the customer that a copy counts for, if it does. */
static struct customer_row *copy_owner(struct customer_shard *shard,
                                       const struct customer_row *copy)
{
    const struct persona_node *node = persona_find(shard, copy->id);
    return copy_counts(node) ? customer_find_or_add(shard, node->owner) : NULL;
}

void person_add_event(struct customer_shard *shard, struct customer_row *part,
                      const struct customer_event *event, uint64_t ordinal)
{
    struct customer_row *row = part->is_copy ? copy_owner(shard, part) : part;
    if (row != NULL && row->person != NULL) {
        bool refuses =
            part->is_copy && part->evidence_withdrawn && !row->person->evidence_withdrawn;
        row->person->evidence_withdrawn |= refuses;
        if (customer_index_event(shard, row->person, event,
                                 person_ordinal(part, ordinal)) ||
            refuses) {
            customer_touch(shard, row);
        }
    } else if (row != NULL && row != part) {
        person_invalidate(shard, row);
    }
}

void person_run_ends(struct customer_shard *shard, struct customer_row *part)
{
    struct customer_row *row = part->is_copy          ? copy_owner(shard, part)
                               : part->person != NULL ? part
                                                      : NULL;
    if (row != NULL) {
        person_invalidate(shard, row);
    }
}

void person_copy_changed(struct customer_shard *shard, const struct customer_row *copy,
                         const struct persona_node *before,
                         const struct persona_node *after)
{
    bool counted = copy_counts(before), counts = copy_counts(after);
    if (copy->event_count == 0 ||
        (counted == counts && (!counts || before->withdrawn == after->withdrawn))) {
        return;
    }
    struct customer_row *row =
        customer_find_or_add(shard, counts ? after->owner : before->owner);
    if (!counted && row->person != NULL) {
        person_merge(shard, row->person, copy);
        customer_touch(shard, row);
    } else {
        person_invalidate(shard, row);
    }
}

/* --- Reads ------------------------------------------------------------------------------- */

/* NOLINTNEXTLINE(misc-no-recursion): a sub-profile has no sub-profiles */
static void node_members(const struct persona_node *node,
                         enum customer_event_origin origin, person_visit *visit,
                         void *context)
{
    for (const struct list *link = node->members.next; link != &node->members;
         link = link->next) {
        const struct persona_node *member = persona_member(link);
        if (copy_counts(member)) {
            visit(context, member->actor, origin);
        } else if (member->is_copy && member->copy_complete) {
            visit(context, member->actor, CUSTOMER_ORIGIN_ORDERS);
        } else if (!member->is_copy) {
            visit(context, member->actor, CUSTOMER_ORIGIN_PROFILE);
            node_members(member, CUSTOMER_ORIGIN_PROFILE, visit, context);
        }
    }
}

void person_members(const struct customer_shard *shard, struct hash128 person,
                    person_visit *visit, void *context)
{
    const struct persona_node *node = persona_find(shard, person);
    if (node != NULL) {
        node_members(node, CUSTOMER_ORIGIN_COPY, visit, context);
    }
}

struct person_part person_part_of(const struct customer_shard *shard,
                                  struct hash128 actor)
{
    const struct persona_node *node = persona_find(shard, actor);
    struct person_part part = {.actor = actor,
                               .person = actor,
                               .counts =
                                   node == NULL || node->is_copy == node->copy_complete};
    for (;;) {
        part.withdrawn |= persona_withdrawn(shard, part.person);
        part.variant_key =
            part.variant_key == 0 && node != NULL ? node->variant_key : part.variant_key;
        if (node == NULL || !node->owned || node->owner.high != actor.high) {
            break;
        }
        part.origin = node->is_copy ? CUSTOMER_ORIGIN_COPY : CUSTOMER_ORIGIN_PROFILE;
        part.person = node->owner;
        node = persona_find(shard, node->owner);
    }
    part.variant_key = part.variant_key != 0 ? part.variant_key : customer_hash(actor);
    return part;
}
