/* SPDX-License-Identifier: Apache-2.0 */
/* The watchers of a loop: they are told when a shard's applied index moves. */
#include "server/runtime/runtime_private.h"

void loop_watch(struct loop *loop, struct runtime_watcher *watcher)
{
    watcher->seen_index = 0;
    list_append(&loop->watchers, &watcher->link);
    loop->again = loop->watcher_news = true;
}

void loop_tell_watchers(struct loop *loop, struct moment now)
{
    loop->watcher_news = false;
    for (struct list *node = loop->watchers.next; node != &loop->watchers;
         node = node->next) {
        struct runtime_watcher *watcher = LIST_ENTRY(node, struct runtime_watcher, link);
        uint64_t applied =
            runtime_known_index(runtime_find(loop->runtime, watcher->shard_id));
        if (applied != watcher->seen_index) {
            watcher->seen_index = applied;
            watcher->moved(watcher, now);
        }
    }
}

bool loop_is_watched(const struct loop *loop, uint64_t shard_id)
{
    for (struct list *node = loop->watchers.next; node != &loop->watchers;
         node = node->next) {
        if (LIST_ENTRY(node, struct runtime_watcher, link)->shard_id == shard_id) {
            return true;
        }
    }
    return false;
}

void loop_rouse_watchers(struct loop *loop, uint64_t shard_id)
{
    for (struct list *node = loop->watchers.next; node != &loop->watchers;
         node = node->next) {
        struct runtime_watcher *watcher = LIST_ENTRY(node, struct runtime_watcher, link);
        if (watcher->shard_id == shard_id) {
            watcher->seen_index = UINT64_MAX;
            loop->watcher_news = true;
        }
    }
}
