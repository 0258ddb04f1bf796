/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/attribute_name.h"

/* The next byte that is no underscore, in lower case; -1 at the end. */
static int name_next(struct slice name, size_t *at)
{
    while (*at < name.size) {
        int byte = name.data[(*at)++];
        if (byte != '_') {
            return byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte;
        }
    }
    return -1;
}

static bool name_resembles(struct slice masked, struct slice name)
{
    for (size_t i = 0, j = 0;;) {
        int ours = name_next(masked, &i), theirs = name_next(name, &j);
        if (theirs < 0 || ours != theirs) {
            return theirs < 0 && (ours < 0 || ours == '.');
        }
    }
}

enum attribute_match attribute_name_match(const struct slice *masked, uint32_t count,
                                          struct slice name, enum attribute_match least)
{
    for (uint32_t i = 0; i < count && least != ATTRIBUTE_MATCH_EXACT; i++) {
        if (slice_equal(masked[i], name)) {
            least = ATTRIBUTE_MATCH_EXACT;
        } else if (name_resembles(masked[i], name)) {
            least = ATTRIBUTE_MATCH_SIMILAR;
        }
    }
    return least;
}

struct slice attribute_name_unquote(struct slice text, struct arena *arena)
{
    bool quoted = text.size > 2 && text.data[0] == '`' && text.data[text.size - 1] == '`';
    uint8_t *plain = quoted ? arena_alloc(arena, text.size) : NULL;
    size_t size = 0;
    for (size_t i = 1; plain != NULL && i + 1 < text.size; i++) {
        if (text.data[i] == '`' && (++i + 1 == text.size || text.data[i] != '`')) {
            return slice_of(NULL, 0);
        }
        plain[size++] = text.data[i];
    }
    return slice_of(plain, size);
}
