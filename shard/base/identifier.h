/* SPDX-License-Identifier: Apache-2.0 */
/* What an id of the public API may look like, and request ids with their time. */
#ifndef SOUK_SHARD_BASE_IDENTIFIER_H
#define SOUK_SHARD_BASE_IDENTIFIER_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/rng.h"
#include "shard/base/slice.h"

enum {
    IDENTIFIER_BYTES_MAX = 128,
    REQUEST_ID_BYTES_MAX = 64,
    UUID_TEXT_BYTES = 36,
};

/* The two rules as error messages state them. */
#define IDENTIFIER_RULE       "1 to 128 bytes of printable UTF-8 without a space at either end"
#define IDENTIFIER_PLAIN_RULE "1 to 128 of A-Z a-z 0-9 . _ ~ : -"

/* The id of a SKU, product, location, customer or visitor: IDENTIFIER_RULE, and neither "."
 * nor "..". Control characters, line separators and bidirectional overrides are not
 * printable. */
bool identifier_valid(struct slice id);
/* IDENTIFIER_PLAIN_RULE, and neither "." nor "..": the names of channels, holds, counts and
 * sources, and every id at feature level 1. */
bool identifier_plain(struct slice id);
/* The rule that a feature level has for ids. */
bool identifier_valid_at(struct slice id, uint32_t feature_level);

/* Printable ASCII without blanks, 1-64 characters. */
bool request_id_valid(struct slice id);

/* The Unix milliseconds inside a UUIDv7 (RFC 9562); false when it is not one. */
bool uuid7_time_ms(struct slice id, int64_t *out_time_ms);

/* Writes a fresh UUIDv7 and a NUL. */
void uuid7_make(struct rng *rng, int64_t wall_ms, char out_text[UUID_TEXT_BYTES + 1]);

#endif
