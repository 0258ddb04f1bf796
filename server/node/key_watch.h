/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a node's cache of API keys equal to its replica of the metadata group. */
#ifndef SOUK_SERVER_NODE_KEY_WATCH_H
#define SOUK_SERVER_NODE_KEY_WATCH_H

struct key_cache;
struct key_watch;
struct runtime;

/* Off the loops, which must be running. Returns once the stored keys are in the cache. */
struct key_watch *key_watch_start(struct runtime *runtime, struct key_cache *cache);
/* Before runtime_stop; then key_watch_free after it. NULL is fine for both. */
void key_watch_stop(struct key_watch *watch);
void key_watch_free(struct key_watch *watch);

#endif
