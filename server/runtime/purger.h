/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The thread that removes erased customers from a node's files. One purge covers everything
 * that the node's replicas had applied when it began:
 *
 *     delete the log segments --> wait for incoming snapshots --> compact the store
 *
 * The log goes first, because a segment can be deleted only when the store has its entries,
 * and so the erasure. Nothing is remembered on disk: every start of the node makes a purge due.
 */
#ifndef SOUK_SERVER_RUNTIME_PURGER_H
#define SOUK_SERVER_RUNTIME_PURGER_H

#include <stddef.h>
#include <stdint.h>

struct purger;
struct runtime;

/* A place in the log of a customer shard. */
struct purge_position {
    uint64_t shard_id;
    uint64_t index;
};

/*
 * NULL if this node has purged through all of the positions. Otherwise it asks for a purge,
 * and returns what that waits for, as static text. Call it again until it is NULL. Any thread.
 */
const char *runtime_purge(struct runtime *runtime, const struct purge_position *positions,
                          size_t count);

/* For the runtime: new and start around the start of its other threads, stop before they
 * stop, free after. */
struct purger *purger_new(struct runtime *runtime);
void purger_start(struct purger *purger);
void purger_stop(struct purger *purger);
void purger_free(struct purger *purger);
/* Customer data was deleted, so a purge is due within erase_purge_s. Any thread. */
void purger_note(struct purger *purger);

#endif
