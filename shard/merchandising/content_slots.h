/* SPDX-License-Identifier: Apache-2.0 */
/* Content slots, and which content a shopper may get. A slot is also an entry of the document's
 * placements, so experiments, answer ids and reports treat it as one. */
#ifndef SOUK_SHARD_MERCHANDISING_CONTENT_SLOTS_H
#define SOUK_SHARD_MERCHANDISING_CONTENT_SLOTS_H

#include "shard/merchandising/experiments.h"
#include "shard/merchandising/targeting.h"

struct Souk__V1__Content;

enum {
    CONTENT_SLOTS_MAX = 100,
    CONTENT_CHOICES_MAX = 20, /* of a slot */
    CONTENT_TEXT_BYTES_MAX = 16 << 10,
};

struct content_choice {
    const struct Souk__V1__Content *spec;
    struct targeting targeting;
    struct slice featured_sku_id; /* empty: none */
    bool require_stock;
};

struct content_slot {
    const char *name;
    const struct content_choice *choices;
    uint32_t count;
};

MUST_USE enum status content_slots_compile(struct compiler *compiler);
/* NULL if there is none of this name. `document` may be NULL. */
const struct content_slot *content_slots_find(const struct merchandising *document,
                                              const char *name);
/* slot->count if there is none of this name. */
uint32_t content_slot_index(const struct content_slot *slot, const char *name);
/* Bit i: no experiment withholds choice i. `arm` is NULL for a request that takes part in none. */
uint32_t content_slot_offered(const struct merchandising *document,
                              const struct content_slot *slot,
                              const struct experiment_arm *arm);

#endif
