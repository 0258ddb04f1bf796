/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a read stop after about a millisecond of work, and go on in a later turn of its loop. The
 * caller repeats the read, with the same query and arena, until `more` stays false; only then is
 * the answer set. Writes are applied in between, so the state holds no pointer into the shard.
 */
#ifndef SOUK_SHARD_BASE_SLICING_H
#define SOUK_SHARD_BASE_SLICING_H

#include <string.h>

#include "shard/base/arena.h"
#include "shard/base/status.h"

struct slicing {
    void *state; /* the read's, in its arena; NULL before the first slice */
    bool more;
};

/* Whether a read that has done `work` in this slice stops here. Never without a slicing. */
static inline bool slicing_stops(const struct slicing *slicing, uint64_t work,
                                 uint64_t work_max)
{
    return slicing != NULL && work >= work_max;
}

/* Asks for another slice, which finds a copy of `state`. */
static inline enum status slicing_pause(struct slicing *slicing, struct arena *arena,
                                        const void *state, size_t size)
{
    slicing->state = arena_copy(arena, state, size);
    slicing->more = slicing->state != NULL;
    return slicing->more ? STATUS_OK : STATUS_TOO_LARGE;
}

/* Fills `state` from the last pause. False: this is the first slice. */
static inline bool slicing_resume(const struct slicing *slicing, void *state, size_t size)
{
    if (slicing == NULL || slicing->state == NULL) {
        return false;
    }
    memcpy(state, slicing->state, size);
    return true;
}

#endif
