/* SPDX-License-Identifier: Apache-2.0 */
/* UUIDs as 128 bits, most significant first, and as text. */
#ifndef SOUK_SHARD_BASE_UUID_H
#define SOUK_SHARD_BASE_UUID_H

#include "shard/base/hash.h"
#include "shard/base/identifier.h"

static inline bool uuid_is_nil(struct hash128 id)
{
    return id.high == 0 && id.low == 0;
}

/* Writes lower case, and a NUL. */
void uuid_format(struct hash128 id, char out_text[UUID_TEXT_BYTES + 1]);
/* Accepts either case. */
bool uuid_parse(struct slice text, struct hash128 *out_id);

#endif
