/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who gets which variant. Reports recompute assignments and tags from stored events, so neither
 * function may ever change.
 */
#ifndef SOUK_SHARD_EXPERIMENT_ASSIGNMENT_H
#define SOUK_SHARD_EXPERIMENT_ASSIGNMENT_H

#include "shard/base/hash.h"

enum {
    ASSIGNMENT_VARIANTS_MAX = 8,
    ASSIGNMENT_ARMS_MAX = ASSIGNMENT_VARIANTS_MAX + 1,
    ASSIGNMENT_WEIGHT_MAX = 10000,
    ASSIGNMENT_TAG_BITS = 26,
};

/* The arms are the variants, the control first, and then the holdout if there is one. */
struct assignment {
    uint64_t salt;
    uint32_t holdout_percent;
    uint32_t variant_count;
    uint32_t weights[ASSIGNMENT_VARIANTS_MAX]; /* 1 to ASSIGNMENT_WEIGHT_MAX */
};

uint64_t assignment_salt(const char *experiment);

static inline uint32_t assignment_arm_count(const struct assignment *assignment)
{
    return assignment->variant_count + (assignment->holdout_percent > 0);
}

/* `actor` is customer_hash of the pseudonym. The holdout's arm is variant_count. */
uint32_t assignment_arm(const struct assignment *assignment, uint64_t actor);
/* The expected fraction of actors in an arm. */
double assignment_share(const struct assignment *assignment, uint32_t arm);

/* Not 0, and below 2^ASSIGNMENT_TAG_BITS. */
uint32_t assignment_tag(const char *placement);
/* Where an answer id has room for a tag: rand_a of the UUIDv7, and 14 bits of rand_b. */
static inline uint32_t assignment_tag_of(struct hash128 answer_id)
{
    return (uint32_t)((answer_id.high & 0xfff) << 14 | (answer_id.low >> 32 & 0x3fff));
}

/* The inverse: the bits of an answer id that hold the tag. */
static inline struct hash128 assignment_tag_bits(uint32_t tag)
{
    return (struct hash128){tag >> 14 & 0xfff, (uint64_t)(tag & 0x3fff) << 32};
}

#endif
