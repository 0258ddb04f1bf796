/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/identifier.h"

#include "shard/base/feature_level.h"
#include "shard/base/utf8.h"
#include "shard/base/uuid.h"

static bool identifier_character(uint8_t c)
{
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
           c == '.' || c == '_' || c == '~' || c == ':' || c == '-';
}

bool identifier_plain(struct slice id)
{
    if (id.size == 0 || id.size > IDENTIFIER_BYTES_MAX) {
        return false;
    }
    for (size_t i = 0; i < id.size; i++) {
        if (!identifier_character(id.data[i])) {
            return false;
        }
    }
    /* Ids become file names and URL segments in other people's systems. */
    return !slice_equal(id, slice_from_string(".")) &&
           !slice_equal(id, slice_from_string(".."));
}

/* Replicas decide by these ranges, so they change only with a feature level. */
static bool identifier_printable(uint32_t point)
{
    return point >= 0x20 && !(point >= 0x7f && point <= 0x9f) &&
           !(point >= 0x2028 && point <= 0x202e) &&
           !(point >= 0x2066 && point <= 0x2069) && point != 0xfeff;
}

bool identifier_valid(struct slice id)
{
    if (identifier_plain(id)) {
        return true;
    }
    if (id.size == 0 || id.size > IDENTIFIER_BYTES_MAX ||
        slice_equal(id, slice_from_string(".")) ||
        slice_equal(id, slice_from_string(".."))) {
        return false;
    }
    for (size_t at = 0, size; at < id.size; at += size) {
        uint32_t point = 0;
        size = utf8_decode(slice_of(id.data + at, id.size - at), &point);
        if (size == 0 || !identifier_printable(point) ||
            ((point == ' ' || point == 0xa0) && (at == 0 || at + size == id.size))) {
            return false;
        }
    }
    return true;
}

bool identifier_valid_at(struct slice id, uint32_t feature_level)
{
    return feature_level >= FEATURE_LEVEL_2 ? identifier_valid(id) : identifier_plain(id);
}

bool request_id_valid(struct slice id)
{
    if (id.size == 0 || id.size > REQUEST_ID_BYTES_MAX) {
        return false;
    }
    for (size_t i = 0; i < id.size; i++) {
        if (id.data[i] <= ' ' || id.data[i] > '~') {
            return false;
        }
    }
    return true;
}

/* -1: none. Without branches, which random digits would lead astray. */
static int hex_digit(uint8_t c)
{
    int digit = (uint8_t)(c - '0'), letter = (uint8_t)((c | 0x20) - 'a');
    return (digit < 10) * (digit + 1) + (letter < 6) * (letter + 11) - 1;
}

static bool uuid_has_dash(size_t at)
{
    return at == 8 || at == 13 || at == 18 || at == 23;
}

bool uuid7_time_ms(struct slice id, int64_t *out_time_ms)
{
    uint64_t time_ms = 0;
    unsigned digits = 0;
    if (id.size != UUID_TEXT_BYTES) {
        return false;
    }
    for (size_t i = 0; i < id.size; i++) {
        bool dash = uuid_has_dash(i);
        int digit = hex_digit(id.data[i]);
        if (dash != (id.data[i] == '-') || (!dash && digit < 0)) {
            return false;
        }
        if (!dash && digits++ < 12) {
            time_ms = time_ms << 4 | (unsigned)digit;
        }
    }
    if (id.data[14] != '7' || (hex_digit(id.data[19]) & 0xc) != 0x8) {
        return false;
    }
    *out_time_ms = (int64_t)time_ms;
    return true;
}

void uuid7_make(struct rng *rng, int64_t wall_ms, char out_text[UUID_TEXT_BYTES + 1])
{
    uint64_t high = (uint64_t)wall_ms << 16 | 0x7000 | (rng_next(rng) & 0xfff);
    uint64_t low = (rng_next(rng) & 0x3fffffffffffffffu) | 0x8000000000000000u;
    uuid_format((struct hash128){.high = high, .low = low}, out_text);
}
