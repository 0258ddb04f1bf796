/* SPDX-License-Identifier: Apache-2.0 */
/* The value of ROW_PERSONA. */
#include <string.h>

#include "shard/base/encode.h"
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

static void encode_actor(struct buffer *value, struct hash128 actor)
{
    encode_le64(value, actor.high);
    encode_le64(value, actor.low);
}

static struct hash128 read_actor(struct reader *reader)
{
    uint64_t high = read_le64(reader);
    return (struct hash128){high, read_le64(reader)};
}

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

static void encode_person(struct buffer *value, const struct persona *persona)
{
    uint32_t id_flags = PERSON_ID | (persona->is_visitor ? PERSON_VISITOR : 0);
    encode_varint(value, person_flags(persona) | (persona->id.size > 0 ? id_flags : 0));
    encode_varint(value, persona->refusals);
    encode_varint(value, persona->older_links);
    encode_varint(value, persona->variant_key);
    encode_varint(value, persona->copy.end);
    if (persona->copy.is_copy) {
        encode_actor(value, persona->copy.of);
    }
    if (persona->id.size > 0) {
        encode_bytes(value, persona->id);
    }
}

static void encode_link(struct buffer *value, const struct persona_link *link)
{
    encode_actor(value, link->visitor);
    encode_bytes(value, link->visitor_id);
    encode_u8(value, (uint8_t)(link->state | link_flags(link)));
    encode_zigzag(value, link->link_ms);
    encode_le64(value, link->first_version);
    encode_varint(value, link->version - link->first_version);
    if (link->state == PERSONA_LINK_ERASING) {
        encode_actor(value, link->erasure);
    }
    if (link->account) {
        encode_zigzag(value, link->account_ms);
    }
    if (link_flags(link) & LINK_FORMER) {
        encode_actor(value, link->former);
    }
}

void persona_encode(struct buffer *value, const struct persona *persona)
{
    bool person = needs_level_3(persona);
    if (!persona->owned && !person &&
        persona->link_count + persona->profile_count + persona->preference_count == 0) {
        return;
    }
    person |= persona->id.size > 0;
    encode_u8(value, person ? ROW_VERSION_PERSON : ROW_VERSION);
    encode_u8(value, (uint8_t)(persona->withdrawn | (persona->owned ? FLAG_OWNED : 0) |
                               (persona->leaving ? FLAG_LEAVING : 0)));
    if (persona->owned) {
        encode_actor(value, persona->owner);
    }
    encode_varint(value, persona->version);
    encode_varint(value, persona->link_count);
    for (uint32_t i = 0; i < persona->link_count; i++) {
        encode_link(value, &persona->links[i]);
    }
    encode_varint(value, persona->profile_count);
    for (uint32_t i = 0; i < persona->profile_count; i++) {
        encode_bytes(value, persona->profiles[i]);
    }
    encode_varint(value, persona->preference_count);
    for (uint32_t i = 0; i < persona->preference_count; i++) {
        encode_bytes(value, persona->preferences[i].name);
        encode_u8(value, (uint8_t)persona->preferences[i].effect);
        encode_bytes(value, persona->preferences[i].filter);
    }
    if (person) {
        encode_person(value, persona);
    }
}

/* Fails the reader, and returns `least`, if the number is out of range. */
static uint32_t read_within(struct reader *reader, uint32_t least, uint32_t most)
{
    uint64_t number = read_varint(reader);
    if (number < least || number > most) {
        reader_fail(reader);
        return least;
    }
    return (uint32_t)number;
}

static void read_link(struct reader *reader, bool person, struct persona_link *link)
{
    *link = (struct persona_link){.visitor = read_actor(reader)};
    link->visitor_id = read_bytes(reader);
    uint32_t flags =
        read_within(reader, PERSONA_LINK_ACTIVE, person ? LINK_ALL : LINK_STATE);
    link->state = (enum persona_link_state)(flags & LINK_STATE);
    if (link->state < PERSONA_LINK_ACTIVE || link->state > PERSONA_LINK_ERASING) {
        reader_fail(reader);
    }
    link->account = (flags & LINK_ACCOUNT) != 0;
    link->link_ms = read_zigzag(reader);
    link->first_version = read_le64(reader);
    link->version = link->first_version + read_varint(reader);
    if (link->state == PERSONA_LINK_ERASING) {
        link->erasure = read_actor(reader);
    }
    link->account_ms = link->account ? read_zigzag(reader) : 0;
    if (flags & LINK_FORMER) {
        link->former = read_actor(reader);
    }
}

static void read_person(struct reader *reader, struct persona *persona)
{
    uint32_t flags = read_within(reader, 0, PERSON_ALL);
    persona->refused = (uint8_t)(flags & PERSONA_NO_CONSENT);
    persona->kept = (uint8_t)(flags >> PERSON_KEPT_SHIFT & PERSONA_NO_CONSENT);
    persona->granted = (uint8_t)(flags >> PERSON_GRANTED_SHIFT & PERSONA_NO_CONSENT);
    persona->withdrawing = (uint8_t)(flags >> PERSON_WITHDRAWING_SHIFT);
    persona->copy.complete = (flags & PERSON_COMPLETE) != 0;
    persona->copy.current = (flags & PERSON_CURRENT) != 0;
    persona->copy.is_copy = (flags & PERSON_COPY) != 0;
    persona->refusals = read_within(reader, 0, UINT32_MAX);
    persona->older_links = read_within(reader, 0, PERSONA_OLDER_LINKS_MAX);
    persona->variant_key = read_varint(reader);
    persona->copy.end = read_varint(reader);
    if (persona->copy.is_copy) {
        persona->copy.of = read_actor(reader);
    }
    if (flags & PERSON_ID) {
        persona->id = read_bytes(reader);
        persona->is_visitor = (flags & PERSON_VISITOR) != 0;
    }
}

static void read_links(struct reader *reader, bool person, uint32_t skipped_bytes,
                       struct persona *persona)
{
    uint32_t count = read_within(reader, 0, PERSONA_LINKS_MAX);
    size_t left = reader_left(reader);
    (void)read_raw(reader, skipped_bytes);
    persona->link_count = skipped_bytes == 0 ? count : 0;
    for (uint32_t i = 0; i < persona->link_count; i++) {
        read_link(reader, person, &persona->links[i]);
    }
    persona->link_bytes = (uint32_t)(left - reader_left(reader));
}

enum status persona_decode(struct slice value, struct persona *out_persona)
{
    return persona_decode_unlinked(value, 0, out_persona);
}

enum status persona_decode_unlinked(struct slice value, uint32_t link_bytes,
                                    struct persona *out_persona)
{
    struct persona *persona = out_persona;
    struct reader reader;
    memset(persona, 0, offsetof(struct persona, links));
    if (value.size == 0) {
        return STATUS_OK;
    }
    reader_init(&reader, value);
    uint8_t version = read_u8(&reader);
    bool person = version == ROW_VERSION_PERSON;
    if (version != ROW_VERSION && !person) {
        return version == 0 ? STATUS_CHECKSUM : STATUS_VERSION;
    }
    uint32_t flags = read_within(&reader, 0, FLAGS_ALL);
    persona->withdrawn = (uint8_t)(flags & PERSONA_NO_CONSENT);
    persona->owned = (flags & FLAG_OWNED) != 0;
    persona->leaving = (flags & FLAG_LEAVING) != 0;
    if (persona->owned) {
        persona->owner = read_actor(&reader);
    }
    persona->version = read_varint(&reader);
    read_links(&reader, person, link_bytes, persona);
    persona->profile_count = read_within(&reader, 0, PERSONA_PROFILES_MAX);
    for (uint32_t i = 0; i < persona->profile_count; i++) {
        persona->profiles[i] = read_bytes(&reader);
    }
    persona->preference_count = read_within(&reader, 0, PERSONA_PREFERENCES_MAX);
    for (uint32_t i = 0; i < persona->preference_count; i++) {
        struct persona_preference *preference = &persona->preferences[i];
        preference->name = read_bytes(&reader);
        preference->effect =
            (enum persona_effect)read_within(&reader, PERSONA_PREFER, PERSONA_NEVER);
        preference->filter = read_bytes(&reader);
    }
    if (person) {
        read_person(&reader, persona);
    }
    return reader_finish(&reader);
}

uint32_t persona_link_find(const struct persona *persona, struct hash128 visitor)
{
    uint32_t i = 0;
    while (i < persona->link_count && !persona_same(persona->links[i].visitor, visitor)) {
        i++;
    }
    return i;
}
