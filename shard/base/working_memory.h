/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The working memory of the requests in flight in this process: charged arenas (arena_charge),
 * open calls and responses that have not been sent. Any thread.
 *
 * No allocation fails because of it. A request is refused between its steps instead, so use
 * exceeds a level by at most one step per thread.
 *
 * Above the limit, one request at a time has an overdraft up to the ceiling. So a request that
 * needs more than the limit succeeds when it is alone, and an overloaded node still finishes work.
 */
#ifndef SOUK_SHARD_BASE_WORKING_MEMORY_H
#define SOUK_SHARD_BASE_WORKING_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

enum {
    /* Requests and responses up to this size are not refused while memory is merely short. */
    WORKING_MEMORY_SMALL_BYTES = 32 << 10,
};

enum working_memory_level {
    WORKING_MEMORY_AMPLE,
    WORKING_MEMORY_SHORT,     /* above the limit */
    WORKING_MEMORY_CRITICAL,  /* above twice the limit */
    WORKING_MEMORY_EXHAUSTED, /* above the ceiling */
};

/* 0, the default: no limit. The ceiling becomes four times the limit. */
void working_memory_set_limit(size_t limit_bytes);
/* As above, but the ceiling is at most `room_bytes`, unless that is less than twice the limit. */
void working_memory_set_limit_within(size_t limit_bytes, size_t room_bytes);
void working_memory_add(size_t bytes);
void working_memory_remove(size_t bytes);
size_t working_memory_used(void);
enum working_memory_level working_memory_level(void);

/* Whether a request may go on: memory is ample, or it has or gets the overdraft. `request` is any
 * address that identifies it until working_memory_release; NULL never gets the overdraft. */
bool working_memory_claim(const void *request);
void working_memory_release(const void *request);
/* Whether a request may keep `bytes` that it has just added. False counts as a shed request. */
bool working_memory_keeps(const void *request, size_t bytes);

#endif
