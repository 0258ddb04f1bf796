/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cleanup that waits until the thread has returned to its event loop. A callback can then release
 * an object that the functions further up its stack still point to.
 */
#ifndef SOUK_SHARD_BASE_DEFERRED_H
#define SOUK_SHARD_BASE_DEFERRED_H

/* Embed it in the object that `run` releases. */
struct deferred {
    struct deferred *next;
    void (*run)(struct deferred *deferred);
};

/* An event loop calls these around its callbacks. Scopes do not nest. */
void deferred_scope_begin(void);
void deferred_scope_end(void);

/* Calls `run` when this thread's scope ends, or at once if the thread is in none. */
void deferred_add(struct deferred *deferred, void (*run)(struct deferred *deferred));

#endif
