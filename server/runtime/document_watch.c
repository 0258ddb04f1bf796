/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/document_watch.h"

#include "shard/base/assert.h"

static void watch_moved(struct runtime_watcher *watcher, struct moment now)
{
    struct document_watch *watch = CONTAINER_OF(watcher, struct document_watch, watcher);
    const struct replica *replica =
        host_replica(runtime_host(watch->runtime, watch->loop), DIRECTORY_SHARD_ID);
    const struct document_row *row =
        replica != NULL ? document_row_of(replica, watch->document) : NULL;
    (void)now;
    if (row != NULL && row->version > watch->version) {
        watch->version = row->version;
        watch->changed(watch, row);
    }
}

static void watch_begin(struct runtime_task *task, struct moment now)
{
    struct document_watch *watch = CONTAINER_OF(task, struct document_watch, start);
    runtime_watch(watch->runtime, watch->loop, &watch->watcher);
    watch_moved(&watch->watcher, now);
}

static void watch_end(struct runtime_task *task, struct moment now)
{
    (void)now;
    runtime_unwatch(&CONTAINER_OF(task, struct document_watch, stop)->watcher);
}

void document_watch_start(struct document_watch *watch, struct runtime *runtime)
{
    bool hosted = runtime_loop_of(runtime, DIRECTORY_SHARD_ID, &watch->loop);
    ASSERT(hosted);
    watch->runtime = runtime;
    watch->start.run = watch_begin;
    watch->stop.run = watch_end;
    watch->watcher.shard_id = DIRECTORY_SHARD_ID;
    watch->watcher.moved = watch_moved;
    runtime_post(runtime, watch->loop, &watch->start);
}

bool document_watch_stop(struct document_watch *watch)
{
    bool running = !atomic_exchange(&watch->stopped, true);
    if (running) {
        runtime_post(watch->runtime, watch->loop, &watch->stop);
    }
    return running;
}
