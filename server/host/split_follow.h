/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a running node follows a committed split: it closes the parent, prepares its rows
 * (shard/replica/replica_split.h), writes them in the order given here, and opens the children.
 * server/runtime/runtime_split.c does so on a thread, the simulator by events. Pure.
 */
#ifndef SOUK_SERVER_HOST_SPLIT_FOLLOW_H
#define SOUK_SERVER_HOST_SPLIT_FOLLOW_H

#include "shard/replica/replica_split.h"

/* Does the caller still route calls to this shard? */
typedef bool split_follow_serves(void *context, uint64_t shard_id);
/* The retired shard to convert next, parents before their children; 0: none. */
uint64_t split_follow_next(const struct layout *layout, split_follow_serves *serves,
                           void *context);

enum split_write {
    SPLIT_WRITE_NOTHING,
    SPLIT_WRITE_LOGS,   /* `log`: a child with rows but no log would count as damaged */
    SPLIT_WRITE_STATE,  /* `state`, which decides */
    SPLIT_WRITE_FORGET, /* `log`: until now, a restart needed the parent's log */
};
/* What to write once `last` is durable; start with NOTHING, which also ends it. */
enum split_write split_follow_write(struct replica_split *rows, enum split_write last);

#endif
