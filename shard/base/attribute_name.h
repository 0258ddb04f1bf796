/* SPDX-License-Identifier: Apache-2.0 */
/* Attribute names in update masks. Pure; apply decides by attribute_name_misspelled, so it is
 * frozen. */
#ifndef SOUK_SHARD_BASE_ATTRIBUTE_NAME_H
#define SOUK_SHARD_BASE_ATTRIBUTE_NAME_H

#include "shard/base/arena.h"

/* Whether a name of the mask is none of `names`, but resembles one that the mask lacks: it is the
 * same but for ASCII case, underscores, hyphens, spaces, or a ".field" at its end. */
bool attribute_name_misspelled(const struct slice *masked, uint32_t masked_count,
                               const struct slice *names, uint32_t name_count);
bool attribute_name_listed(const struct slice *names, uint32_t count, struct slice name);

/* The name between backticks, inside which a backtick is doubled. Empty if `text` is not quoted
 * so, or past the arena's limit. */
struct slice attribute_name_unquote(struct slice text, struct arena *arena);

#endif
