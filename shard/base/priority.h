/* SPDX-License-Identifier: Apache-2.0 */
/* The order in which a node gives up work when a queue or its memory runs short: lowest first. */
#ifndef SOUK_SHARD_BASE_PRIORITY_H
#define SOUK_SHARD_BASE_PRIORITY_H

#include <stddef.h>

enum priority {
    PRIORITY_PERSONAL, /* events, profiles and recommendations */
    PRIORITY_FEED,     /* stock and catalogue writes */
    PRIORITY_HOLD,     /* new holds */
    PRIORITY_FINISH, /* commits, releases, shipments and other steps of an existing order */
    PRIORITY_COUNT,
};

/* How far work of a priority may fill a queue of this nominal size. */
static inline size_t priority_limit(enum priority priority, size_t size)
{
    static const unsigned quarters[PRIORITY_COUNT] = {3, 4, 5, 8};
    return size / 4 * quarters[priority];
}

#endif
