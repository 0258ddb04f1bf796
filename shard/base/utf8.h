/* SPDX-License-Identifier: Apache-2.0 */
/* UTF-8 as RFC 3629 defines it. Pure. */
#ifndef SOUK_SHARD_BASE_UTF8_H
#define SOUK_SHARD_BASE_UTF8_H

#include <stdint.h>
#include <string.h>

#include "shard/base/slice.h"

/* The size of the first character of `text`, which is not empty; 0 if it is malformed. */
static inline size_t utf8_decode(struct slice text, uint32_t *out_point)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    uint8_t first = text.data[0];
    size_t size = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
    uint32_t point = first & (0x7fU >> size);
    if (first < 0x80) {
        *out_point = first;
        return 1;
    }
    if (first < 0xc2 || first > 0xf4 || size > text.size) {
        return 0;
    }
    for (size_t i = 1; i < size; i++) {
        if ((text.data[i] & 0xc0) != 0x80) {
            return 0;
        }
        point = point << 6 | (text.data[i] & 0x3fU);
    }
    if (point < least[size] || point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff)) {
        return 0;
    }
    *out_point = point;
    return size;
}

/* Replaces each malformed byte of a string, such as the rest of a character that snprintf
 * cut, with '?'. Protobuf and JSON strings must be well-formed. */
static inline void utf8_repair(char *text)
{
    size_t left = strlen(text);
    while (left > 0) {
        uint32_t point;
        size_t size = utf8_decode(slice_of(text, left), &point);
        if (size == 0) {
            *text = '?';
            size = 1;
        }
        text += size;
        left -= size;
    }
}

/* Whether the text is well-formed, has no NUL, and is no longer than this. */
static inline bool check_utf8(struct slice text, size_t bytes_max)
{
    if (text.size > bytes_max) {
        return false;
    }
    for (size_t at = 0; at < text.size;) {
        uint32_t point;
        size_t step = utf8_decode(slice_of(text.data + at, text.size - at), &point);
        if (step == 0 || point == 0) {
            return false;
        }
        at += step;
    }
    return true;
}

#endif
