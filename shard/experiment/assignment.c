/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/assignment.h"

uint64_t assignment_salt(const char *experiment)
{
    return hash64(slice_from_string(experiment), 0);
}

static uint64_t assignment_total(const struct assignment *assignment)
{
    uint64_t total = 0;
    for (uint32_t i = 0; i < assignment->variant_count; i++) {
        total += assignment->weights[i];
    }
    return total;
}

/* The holdout and the variant are drawn from separate halves of the hash. */
uint32_t assignment_arm(const struct assignment *assignment, uint64_t actor)
{
    uint64_t draw = hash_mix(hash_mix(actor ^ assignment->salt) + assignment->salt);
    if ((draw >> 32) * 100 >> 32 < assignment->holdout_percent) {
        return assignment->variant_count;
    }
    uint64_t point = (draw & UINT32_MAX) * assignment_total(assignment) >> 32;
    uint32_t arm = 0;
    for (; point >= assignment->weights[arm]; arm++) {
        point -= assignment->weights[arm];
    }
    return arm;
}

double assignment_share(const struct assignment *assignment, uint32_t arm)
{
    double holdout = assignment->holdout_percent / 100.0;
    return arm == assignment->variant_count ? holdout
                                            : (1 - holdout) * assignment->weights[arm] /
                                                  (double)assignment_total(assignment);
}

uint32_t assignment_tag(const char *placement)
{
    return (uint32_t)(hash64(slice_from_string(placement), 0) %
                      ((1U << ASSIGNMENT_TAG_BITS) - 1)) +
           1;
}
