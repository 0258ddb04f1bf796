/* SPDX-License-Identifier: Apache-2.0 */
/* The placements that requests and rules may name: the built-in ones, then the document's. */
#ifndef SOUK_SHARD_MERCHANDISING_PLACEMENTS_H
#define SOUK_SHARD_MERCHANDISING_PLACEMENTS_H

#include "shard/recommend/placement.h"

struct compiler;
struct merchandising;

enum {
    NAMED_PLACEMENTS_MAX = 100,
};

struct named_placement {
    struct placement placement; /* under its own name */
    uint32_t index;             /* in `struct placements` */
    /* If set, the entry is this content slot, and `placement` has only its name. These come last. */
    const struct content_slot *slot;
};

struct placements {
    const struct named_placement *entries;
    uint32_t count;
};

MUST_USE enum status placements_compile(struct compiler *compiler);
/* NULL if there is none of this name. */
const struct named_placement *
merchandising_placement(const struct merchandising *document, const char *name);

#endif
