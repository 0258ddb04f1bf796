/* SPDX-License-Identifier: Apache-2.0 */
/* The value of ROW_PERSONA. */
#include <string.h>

#include "shard/base/encode.h"
#include "shard/customer/persona.h"
#include "shard/customer/row.h"

enum {
    FLAGS_WITHDRAWN = PERSONA_NO_PERSONALIZATION | PERSONA_NO_EVIDENCE,
    FLAG_OWNED = 4,
    FLAG_LEAVING = 8,
    FLAGS_ALL = 15,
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

static void encode_link(struct buffer *value, const struct persona_link *link)
{
    encode_actor(value, link->visitor);
    encode_bytes(value, link->visitor_id);
    encode_u8(value, (uint8_t)link->state);
    encode_zigzag(value, link->link_ms);
    encode_le64(value, link->first_version);
    encode_varint(value, link->version - link->first_version);
    if (link->state == PERSONA_LINK_ERASING) {
        encode_actor(value, link->erasure);
    }
}

void persona_encode(struct buffer *value, const struct persona *persona)
{
    if (!persona->owned &&
        persona->link_count + persona->profile_count + persona->preference_count == 0) {
        return;
    }
    encode_u8(value, ROW_VERSION);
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

static void read_link(struct reader *reader, struct persona_link *link)
{
    *link = (struct persona_link){.visitor = read_actor(reader)};
    link->visitor_id = read_bytes(reader);
    link->state = (enum persona_link_state)read_within(reader, PERSONA_LINK_ACTIVE,
                                                       PERSONA_LINK_ERASING);
    link->link_ms = read_zigzag(reader);
    link->first_version = read_le64(reader);
    link->version = link->first_version + read_varint(reader);
    if (link->state == PERSONA_LINK_ERASING) {
        link->erasure = read_actor(reader);
    }
}

enum status persona_decode(struct slice value, struct persona *out_persona)
{
    struct persona *persona = out_persona;
    struct reader reader;
    memset(persona, 0, offsetof(struct persona, links));
    if (value.size == 0) {
        return STATUS_OK;
    }
    reader_init(&reader, value);
    uint8_t version = read_u8(&reader);
    if (version != ROW_VERSION) {
        return version == 0 ? STATUS_CHECKSUM : STATUS_VERSION;
    }
    uint32_t flags = read_within(&reader, 0, FLAGS_ALL);
    persona->withdrawn = (uint8_t)(flags & FLAGS_WITHDRAWN);
    persona->owned = (flags & FLAG_OWNED) != 0;
    persona->leaving = (flags & FLAG_LEAVING) != 0;
    if (persona->owned) {
        persona->owner = read_actor(&reader);
    }
    persona->version = read_varint(&reader);
    persona->link_count = read_within(&reader, 0, PERSONA_LINKS_MAX);
    for (uint32_t i = 0; i < persona->link_count; i++) {
        read_link(&reader, &persona->links[i]);
    }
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
