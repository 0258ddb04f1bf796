/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The date of a kit, whose parts are on several shards. The first round gives that of its last part. By then
 * another part may have expired, so each is asked for its first date from there on, until all agree.
 */
#ifndef SOUK_SERVER_SERVICE_CALL_KIT_DATE_H
#define SOUK_SERVER_SERVICE_CALL_KIT_DATE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    KIT_DATE_ROUNDS_MAX = 8, /* a kit whose parts still disagree has no date */
};

struct kit_date {
    int64_t asked_ms; /* of the parts in this round; 0: they gave their own dates */
    int64_t last_ms;  /* of their answers */
    bool none;        /* a part has no date */
};

/* Counts a part that waits, and after the first round any part. */
static inline void kit_date_add(struct kit_date *date, int64_t promise_ms)
{
    date->none = date->none || promise_ms == 0;
    date->last_ms = promise_ms > date->last_ms ? promise_ms : date->last_ms;
}

/* The date if the parts agree on one, or else 0. */
static inline int64_t kit_date_agreed(const struct kit_date *date)
{
    return !date->none && date->last_ms == date->asked_ms ? date->asked_ms : 0;
}

/* After a round. True: the parts must be asked again, with `asked_ms`. */
static inline bool kit_date_advance(struct kit_date *date)
{
    if (date->none || date->last_ms == date->asked_ms) {
        return false;
    }
    date->asked_ms = date->last_ms;
    date->last_ms = 0;
    return true;
}

#endif
