/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/attribute_name.h"

/* The next byte that is no separator, in lower case; -1 at the end. */
static int name_next(struct slice name, size_t *at)
{
    while (*at < name.size) {
        int byte = name.data[(*at)++];
        if (byte != '_' && byte != '-' && byte != ' ') {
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

bool attribute_name_listed(const struct slice *names, uint32_t count, struct slice name)
{
    for (uint32_t i = 0; i < count; i++) {
        if (slice_equal(names[i], name)) {
            return true;
        }
    }
    return false;
}

bool attribute_name_misspelled(const struct slice *masked, uint32_t masked_count,
                               const struct slice *names, uint32_t name_count)
{
    for (uint32_t m = 0; m < masked_count; m++) {
        bool exists = attribute_name_listed(names, name_count, masked[m]);
        for (uint32_t i = 0; !exists && i < name_count; i++) {
            if (name_resembles(masked[m], names[i]) &&
                !attribute_name_listed(masked, masked_count, names[i])) {
                return true;
            }
        }
    }
    return false;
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
