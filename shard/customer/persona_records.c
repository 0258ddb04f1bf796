/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/persona_records.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/encode.h"
#include "shard/customer/customer_private.h"

/* No id has a control character. It precedes a profile id or, in first place, a visitor id. */
#define NAME_SEPARATOR "\x1f"
/* In first place, before the profile id with its length, and then the sealed id. */
#define NAME_SEALED 0x1e

/* --- Names ------------------------------------------------------------------------------- */

bool actor_is_listed(const struct customer_shard *shard, struct hash128 actor)
{
    const struct persona_node *node = persona_find(shard, actor);
    return node == NULL || node->is_copy == node->copy_complete;
}

/* Empty unless the actor is a sub-profile. `out_customer` is then set too. */
static struct slice profile_id_of(const struct customer_shard *shard,
                                  struct hash128 actor, struct hash128 *out_customer)
{
    const struct persona_node *node = persona_find(shard, actor);
    struct persona owner;
    if (node == NULL || !node->owned || node->is_copy || node->owner.high != actor.high) {
        return slice_of(NULL, 0);
    }
    persona_get(shard, node->owner, &owner);
    for (uint32_t i = 0; i < owner.profile_count; i++) {
        if (persona_same(persona_profile_actor(node->owner, owner.profiles[i]), actor)) {
            *out_customer = node->owner;
            return owner.profiles[i];
        }
    }
    return slice_of(NULL, 0);
}

static struct actor_name copy_name(const struct customer_shard *shard,
                                   const struct persona_node *copy)
{
    struct persona persona;
    struct hash128 customer;
    persona_get(shard, copy->actor, &persona);
    const struct hash128 linked = persona.copy.of;
    persona_get(shard, copy->has_links ? copy->actor : copy->owner, &persona);
    uint32_t index = persona_link_find(&persona, linked);
    if (index == persona.link_count) {
        return (struct actor_name){0};
    }
    const struct persona_link *link = &persona.links[index];
    return link->account
               ? (struct actor_name){.customer_id = link->visitor_id,
                                     .profile_id =
                                         profile_id_of(shard, copy->owner, &customer)}
               : (struct actor_name){.visitor_id = link->visitor_id};
}

/* The name of an actor that has no profile. */
static struct actor_name unprofiled_name(const struct customer_shard *shard,
                                         struct hash128 actor, struct slice profile_id)
{
    struct persona persona;
    persona_get(shard, actor, &persona);
    if (persona.id.size > 0) {
        return persona.is_visitor ? (struct actor_name){.visitor_id = persona.id}
                                  : (struct actor_name){.customer_id = persona.id,
                                                        .profile_id = profile_id};
    }
    struct slice sealed_id = orders_sealed_id(shard, actor);
    for (uint32_t i = 0; i < persona.profile_count && sealed_id.size == 0; i++) {
        sealed_id =
            orders_sealed_id(shard, persona_profile_actor(actor, persona.profiles[i]));
    }
    return sealed_id.size > 0
               ? (struct actor_name){.sealed_id = sealed_id, .profile_id = profile_id}
               : (struct actor_name){0};
}

enum status actor_name_of(const struct customer_shard *shard, struct hash128 actor,
                          struct arena *arena, struct actor_name *out)
{
    const struct persona_node *node = persona_find(shard, actor);
    struct customer_profile profile;
    if (node != NULL && node->is_copy) {
        *out = copy_name(shard, node);
        return STATUS_OK;
    }
    struct slice profile_id = profile_id_of(shard, actor, &actor);
    enum status status = customer_get(shard, actor, arena, &profile);
    *out = status == STATUS_OK ? (struct actor_name){.customer_id = profile.customer_id,
                                                     .profile_id = profile_id}
                               : unprofiled_name(shard, actor, profile_id);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status actor_name_pack(const struct actor_name *name, struct arena *arena,
                            struct slice *out)
{
    const struct slice second =
        name->customer_id.size > 0 ? name->profile_id : name->visitor_id;
    struct buffer packed = {0};
    buffer_append_slice(&packed, name->customer_id);
    if (name->sealed_id.size > 0) {
        encode_u8(&packed, NAME_SEALED);
        encode_bytes(&packed, name->profile_id);
        buffer_append_slice(&packed, name->sealed_id);
    } else if (second.size > 0) {
        buffer_append(&packed, NAME_SEPARATOR, 1);
        buffer_append_slice(&packed, second);
    }
    *out = arena_slice(arena, buffer_slice(&packed));
    bool whole = out->size == packed.size;
    buffer_close(&packed);
    return whole ? STATUS_OK : STATUS_TOO_LARGE;
}

struct actor_name actor_name_unpack(struct slice packed)
{
    if (packed.size > 0 && packed.data[0] == NAME_SEALED) {
        struct reader reader;
        reader_init(&reader, slice_of(packed.data + 1, packed.size - 1));
        const struct slice profile_id = read_bytes(&reader);
        return (struct actor_name){.profile_id = profile_id,
                                   .sealed_id = read_raw(&reader, reader_left(&reader))};
    }
    const uint8_t *separator =
        packed.size > 0 ? memchr(packed.data, NAME_SEPARATOR[0], packed.size) : NULL;
    if (separator == NULL) {
        return (struct actor_name){.customer_id = packed};
    }
    const struct slice first = slice_of(packed.data, (size_t)(separator - packed.data));
    const struct slice second = slice_of(separator + 1, packed.size - first.size - 1);
    return first.size > 0
               ? (struct actor_name){.customer_id = first, .profile_id = second}
               : (struct actor_name){.visitor_id = second};
}

struct slice actor_anonymous_id(struct hash128 actor, char out[ACTOR_ANONYMOUS_BYTES])
{
    (void)snprintf(out, ACTOR_ANONYMOUS_BYTES, "anon:%016" PRIx64 "%016" PRIx64,
                   actor.high, actor.low);
    return slice_from_string(out);
}

/* --- Records ----------------------------------------------------------------------------- */

struct listing {
    const struct customer_shard *shard;
    struct slice customer_id;
    persona_record_visit *visit;
    void *context;
};

static void list_link(void *context, struct hash128 holder,
                      const struct persona_link *link)
{
    const struct listing *listing = context;
    struct persona_record record = {.name.customer_id = listing->customer_id};
    if (link->state == PERSONA_LINK_RELEASING || link->state == PERSONA_LINK_ERASING) {
        return;
    }
    if (link->account) {
        record.merged_id = link->visitor_id;
        record.name.profile_id = profile_id_of(listing->shard, holder, &holder);
    } else {
        record.name.visitor_id = link->visitor_id;
    }
    listing->visit(listing->context, &record);
}

static void list_preferences(const struct listing *listing, const struct persona *persona,
                             struct slice profile_id)
{
    struct persona_record record = {
        .name = {.customer_id = listing->customer_id, .profile_id = profile_id}};
    if (profile_id.size > 0) {
        listing->visit(listing->context, &record);
    }
    for (uint32_t i = 0; i < persona->preference_count; i++) {
        record.preference = &persona->preferences[i];
        listing->visit(listing->context, &record);
    }
}

void persona_records_of(const struct customer_shard *shard, struct hash128 customer,
                        struct slice customer_id, persona_record_visit *visit,
                        void *context)
{
    struct listing listing = {shard, customer_id, visit, context};
    struct persona persona, profile;
    persona_get(shard, customer, &persona);
    list_preferences(&listing, &persona, slice_of(NULL, 0));
    for (uint32_t i = 0; i < persona.profile_count; i++) {
        persona_get(shard, persona_profile_actor(customer, persona.profiles[i]),
                    &profile);
        list_preferences(&listing, &profile, persona.profiles[i]);
    }
    persona_other_links(shard, customer, list_link, &listing);
    for (uint32_t i = 0; i < persona.link_count; i++) {
        list_link(&listing, customer, &persona.links[i]);
    }
}

enum status persona_other_records(const struct customer_shard *shard,
                                  struct hash128 actor, struct arena *arena,
                                  persona_record_visit *visit, void *context)
{
    char anonymous[ACTOR_ANONYMOUS_BYTES];
    struct persona_record record = {0};
    struct persona persona;
    uint64_t events = 1;
    persona_get(shard, actor, &persona);
    if (persona.id.size > 0 && !persona.is_visitor) {
        const struct customer_row *row = customer_find(shard, actor);
        if (row == NULL || row->profile == NULL) {
            persona_records_of(shard, actor, persona.id, visit, context);
        }
        return STATUS_OK;
    }
    /* A link passes its customer's consent on by itself, to an actor that has a name. */
    bool follows = persona.owned && !persona.copy.is_copy && persona.id.size == 0;
    record.withdrawn =
        (uint8_t)(persona.refused | persona.kept | (follows ? persona.withdrawn : 0));
    record.purposes = record.withdrawn | persona.granted;
    if (record.purposes == 0 || !actor_is_listed(shard, actor)) {
        return STATUS_OK;
    }
    TRY(actor_name_of(shard, actor, arena, &record.name));
    if (record.name.customer_id.size + record.name.profile_id.size > 0) {
        return STATUS_OK;
    }
    if (record.name.visitor_id.size == 0) {
        record.name.visitor_id = actor_anonymous_id(actor, anonymous);
        TRY(customer_event_count(shard, actor, &events));
    }
    if (events > 0) {
        visit(context, &record);
    }
    return STATUS_OK;
}
