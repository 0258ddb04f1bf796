/* SPDX-License-Identifier: Apache-2.0 */
/* To whom and when an entry of the document applies. Made by compiler_targeting. */
#ifndef SOUK_SHARD_MERCHANDISING_TARGETING_H
#define SOUK_SHARD_MERCHANDISING_TARGETING_H

#include "shard/merchandising/condition.h"

/* souk.v1.Schedule. */
struct schedule {
    int64_t start_ms;
    int64_t end_ms;
    uint32_t days; /* bit 0 is Monday */
    uint32_t from_minute;
    uint32_t until_minute; /* not after from_minute: on the next day */
};

struct targeting {
    struct schedule schedule;
    const struct filter *when;
    bool by_segment;
    bool personal;               /* it names segments or facts of the shopper */
    struct segment_set segments; /* any of them */
};

bool schedule_matches(const struct schedule *schedule, const struct visit *visit);
/* A personal one never matches an unknown shopper, not even through NOT. */
bool targeting_matches(const struct targeting *targeting, const struct visit *visit);

#endif
