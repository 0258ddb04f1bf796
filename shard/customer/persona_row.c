/* SPDX-License-Identifier: Apache-2.0 */
/* The value of ROW_PERSONA. */
#include <string.h>

#include "shard/base/wire.h"
#include "shard/customer/persona.h"
#include "shard/customer/row.h"

enum {

    FLAG_OWNED = 4,
    FLAG_LEAVING = 8,
    FLAGS_ALL = 15,
    /* ROW_VERSION_PERSON. */
    LINK_STATE = 7,
    LINK_ACCOUNT = 8,
    LINK_FORMER = 16,
    LINK_ALL = 31,
    PERSON_KEPT_SHIFT = 2,
    PERSON_COMPLETE = 16,
    PERSON_CURRENT = 32,
    PERSON_COPY = 64,
    PERSON_GRANTED_SHIFT = 7,
    PERSON_ID = 512,
    PERSON_VISITOR = 1024,
    PERSON_WITHDRAWING_SHIFT = 11,
    PERSON_ALL = 16383,
};

static uint8_t link_flags(const struct persona_link *link)
{
    return (uint8_t)((link->account ? LINK_ACCOUNT : 0) |
                     ((link->former.high | link->former.low) != 0 ? LINK_FORMER : 0));
}

static uint32_t person_flags(const struct persona *persona)
{
    return (uint32_t)(persona->refused | persona->kept << PERSON_KEPT_SHIFT |
                      persona->granted << PERSON_GRANTED_SHIFT |
                      persona->withdrawing << PERSON_WITHDRAWING_SHIFT |
                      (persona->copy.complete ? PERSON_COMPLETE : 0) |
                      (persona->copy.current ? PERSON_CURRENT : 0) |
                      (persona->copy.is_copy ? PERSON_COPY : 0));
}

static bool needs_level_3(const struct persona *persona)
{
    uint32_t flags = person_flags(persona);
    for (uint32_t i = 0; i < persona->link_count; i++) {
        flags |= link_flags(&persona->links[i]);
    }
    return (flags | persona->refusals | persona->older_links | persona->variant_key |
            persona->copy.end) != 0;
}

WIRE_INLINE void person_wire(struct wire *wire, struct persona *persona)
{
    unsigned id_flags = PERSON_ID | wire_bit(persona->is_visitor, PERSON_VISITOR);
    unsigned flags = wire_number(
        wire, person_flags(persona) | wire_bit(persona->id.size > 0, id_flags),
        PERSON_ALL);
    WIRE_SET(wire, persona->refused, flags & PERSONA_NO_CONSENT);
    WIRE_SET(wire, persona->kept, flags >> PERSON_KEPT_SHIFT & PERSONA_NO_CONSENT);
    WIRE_SET(wire, persona->granted, flags >> PERSON_GRANTED_SHIFT & PERSONA_NO_CONSENT);
    WIRE_SET(wire, persona->withdrawing, flags >> PERSON_WITHDRAWING_SHIFT);
    WIRE_SET(wire, persona->copy.complete, flags & PERSON_COMPLETE);
    WIRE_SET(wire, persona->copy.current, flags & PERSON_CURRENT);
    WIRE_SET(wire, persona->copy.is_copy, flags & PERSON_COPY);
    wire_u32(wire, &persona->refusals);
    WIRE_BOUNDED(wire, persona->older_links, PERSONA_OLDER_LINKS_MAX);
    wire_u64(wire, &persona->variant_key);
    wire_u64(wire, &persona->copy.end);
    if (persona->copy.is_copy) {
        wire_hash(wire, &persona->copy.of);
    }
    if (flags & PERSON_ID) {
        wire_slice(wire, &persona->id);
        WIRE_SET(wire, persona->is_visitor, flags & PERSON_VISITOR);
    }
}

WIRE_INLINE void link_wire(struct wire *wire, struct persona_link *link, bool person)
{
    wire_hash(wire, &link->visitor);
    wire_slice(wire, &link->visitor_id);
    unsigned flags =
        wire_number(wire, link->state | link_flags(link), person ? LINK_ALL : LINK_STATE);
    WIRE_SET(wire, link->state, flags & LINK_STATE);
    WIRE_SET(wire, link->account, flags & LINK_ACCOUNT);
    wire_require(wire, link->state >= PERSONA_LINK_ACTIVE &&
                           link->state <= PERSONA_LINK_ERASING);
    wire_i64(wire, &link->link_ms);
    wire_fixed(wire, &link->first_version);
    uint64_t changes = wire_varint(wire, link->version - link->first_version);
    WIRE_SET(wire, link->version, link->first_version + changes);
    if (link->state == PERSONA_LINK_ERASING) {
        wire_hash(wire, &link->erasure);
    }
    if (link->account) {
        wire_i64(wire, &link->account_ms);
    }
    if (flags & LINK_FORMER) {
        wire_hash(wire, &link->former);
    }
}

/* A reader that has set `link_bytes` skips the links. Any other learns their size. */
WIRE_INLINE void links_wire(struct wire *wire, struct persona *persona, bool person)
{
    size_t left = 0;
    WIRE_BOUNDED(wire, persona->link_count, PERSONA_LINKS_MAX);
    if (!wire_writes(wire)) {
        left = wire_unread(wire).size;
        (void)read_raw(wire->in, persona->link_bytes);
        persona->link_count = persona->link_bytes == 0 ? persona->link_count : 0;
        memset(persona->links, 0, persona->link_count * sizeof *persona->links);
    }
    for (uint32_t i = 0; i < persona->link_count; i++) {
        link_wire(wire, &persona->links[i], person);
    }
    WIRE_SET(wire, persona->link_bytes, left - wire_unread(wire).size);
}

WIRE_INLINE void preference_wire(struct wire *wire, struct persona_preference *preference)
{
    wire_slice(wire, &preference->name);
    WIRE_BOUNDED(wire, preference->effect, PERSONA_NEVER);
    wire_require(wire, preference->effect >= PERSONA_PREFER);
    wire_slice(wire, &preference->filter);
}

/* `person` selects the version to write. */
WIRE_INLINE void persona_wire(struct wire *wire, struct persona *persona, bool person)
{
    person = wire_nonzero_version(wire, person ? ROW_VERSION_PERSON : ROW_VERSION,
                                  ROW_VERSION_PERSON) == ROW_VERSION_PERSON;
    unsigned flags =
        WIRE_FLAGS(wire, VARINT, persona->withdrawn, {FLAG_OWNED, &persona->owned},
                   {FLAG_LEAVING, &persona->leaving});
    wire_require(wire, flags <= FLAGS_ALL);
    WIRE_SET(wire, persona->withdrawn, flags & PERSONA_NO_CONSENT);
    if (persona->owned) {
        wire_hash(wire, &persona->owner);
    }
    wire_u64(wire, &persona->version);
    links_wire(wire, persona, person);
    WIRE_ARRAY(wire, persona->profiles, persona->profile_count, wire_slice);
    WIRE_ARRAY(wire, persona->preferences, persona->preference_count, preference_wire);
    if (person) {
        person_wire(wire, persona);
    }
}

void persona_encode(struct buffer *value, const struct persona *persona)
{
    bool person = needs_level_3(persona);
    if (persona->owned || person ||
        persona->link_count + persona->profile_count + persona->preference_count > 0) {
        persona_wire(WIRE_WRITER(value), WIRE_MUTABLE(persona),
                     person || persona->id.size > 0);
    }
}

enum status persona_decode(struct slice value, struct persona *out_persona)
{
    return persona_decode_unlinked(value, 0, out_persona);
}

enum status persona_decode_unlinked(struct slice value, uint32_t link_bytes,
                                    struct persona *out_persona)
{
    struct wire *wire = WIRE_READER(value, NULL);
    memset(out_persona, 0, offsetof(struct persona, links));
    if (value.size > 0) {
        out_persona->link_bytes = link_bytes;
        persona_wire(wire, out_persona, false);
    }
    return wire_finish(wire);
}

uint32_t persona_link_find(const struct persona *persona, struct hash128 visitor)
{
    uint32_t i = 0;
    while (i < persona->link_count && !persona_same(persona->links[i].visitor, visitor)) {
        i++;
    }
    return i;
}
