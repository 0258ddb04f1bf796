/* SPDX-License-Identifier: Apache-2.0 */
/* The codes of the document's promotions, and the triggers that come with one. */
#ifndef SOUK_SHARD_MERCHANDISING_PROMOTION_CODES_H
#define SOUK_SHARD_MERCHANDISING_PROMOTION_CODES_H

#include "shard/customer/trigger.h"
#include "shard/merchandising/promotion_set.h"
#include "shard/price/code.h"

struct compiler;

/* A shared code or a prefix, in capitals. */
struct promotion_code {
    char text[CODE_TEXT_BYTES];
    uint32_t promotion;
};

struct trigger_code {
    const struct promotion_code *prefix; /* NULL: the kind has no code */
    int64_t valid_ms;                    /* 0: as long as the promotion */
};

struct promotion_codes {
    struct promotion_code *shared; /* sorted, as are the next two */
    size_t shared_count;
    struct promotion_code *prefixes;
    size_t prefix_count;
    uint64_t *revoked; /* serial numbers */
    size_t revoked_count;
    struct trigger_code triggers[TRIGGER_KINDS];
};

/* Sets document->codes. */
MUST_USE enum status promotion_codes_compile(struct compiler *compiler);

/* Adds the promotions that have this shared code, which is in capitals. */
void promotion_codes_find_shared(const struct promotion_codes *codes, const char *text,
                                 struct promotion_set *found);
/* These two return NULL if there is none. */
const struct promotion_code *
promotion_codes_find_prefix(const struct promotion_codes *codes, const char *prefix);
const struct promotion_code *
promotion_codes_prefix_of(const struct promotion_codes *codes, uint32_t promotion);
bool promotion_codes_revoked(const struct promotion_codes *codes, uint64_t serial);

#endif
