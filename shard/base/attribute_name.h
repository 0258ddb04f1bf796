/* SPDX-License-Identifier: Apache-2.0 */
/* Attribute names in update masks. Pure; apply decides by attribute_name_match, so it is frozen. */
#ifndef SOUK_SHARD_BASE_ATTRIBUTE_NAME_H
#define SOUK_SHARD_BASE_ATTRIBUTE_NAME_H

#include "shard/base/arena.h"

/* Closer matches are greater. */
enum attribute_match {
    ATTRIBUTE_MATCH_NONE,
    /* The same but for ASCII case, underscores, or a ".field" behind the mask's name. */
    ATTRIBUTE_MATCH_SIMILAR,
    ATTRIBUTE_MATCH_EXACT,
};

/* The closest match of an attribute with the names of a mask, or `least` if that is closer. */
enum attribute_match attribute_name_match(const struct slice *masked, uint32_t count,
                                          struct slice name, enum attribute_match least);

/* The name between backticks, inside which a backtick is doubled. Empty if `text` is not quoted
 * so, or past the arena's limit. */
struct slice attribute_name_unquote(struct slice text, struct arena *arena);

#endif
