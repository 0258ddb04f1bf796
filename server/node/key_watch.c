/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/key_watch.h"

#include <semaphore.h>
#include <stdlib.h>

#include "server/access/key_cache.h"
#include "server/runtime/document_watch.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

struct key_watch {
    struct document_watch document;
    struct key_cache *cache;
    struct runtime_task loaded; /* runs after the watch's first look */
    sem_t started;
};

static void keys_changed(struct document_watch *document, const struct document_row *row)
{
    struct key_watch *watch = CONTAINER_OF(document, struct key_watch, document);
    struct document_stored stored = {0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = document_row_decode(buffer_slice(&row->bytes), &arena, &stored);
    enum status replaced = key_cache_replace(watch->cache, stored.spec);
    if (status != STATUS_OK || replaced != STATUS_OK) {
        log_event(LOG_ERROR, "this node cannot read the API keys, and denies them all",
                  LOG_STATUS(status != STATUS_OK ? status : replaced));
    }
    arena_close(&arena);
}

static void keys_loaded(struct runtime_task *task, struct moment now)
{
    (void)now;
    sem_post(&CONTAINER_OF(task, struct key_watch, loaded)->started);
}

struct key_watch *key_watch_start(struct runtime *runtime, struct key_cache *cache)
{
    struct key_watch *watch = memory_zalloc(sizeof *watch);
    watch->cache = cache;
    watch->document.document = DOCUMENT_API_KEYS;
    watch->document.changed = keys_changed;
    watch->loaded.run = keys_loaded;
    sem_init(&watch->started, 0, 0);
    document_watch_start(&watch->document, runtime);
    runtime_post(runtime, watch->document.loop, &watch->loaded);
    while (sem_wait(&watch->started) != 0) {
    }
    return watch;
}

void key_watch_stop(struct key_watch *watch)
{
    if (watch != NULL) {
        document_watch_stop(&watch->document);
    }
}

void key_watch_free(struct key_watch *watch)
{
    if (watch != NULL) {
        sem_destroy(&watch->started);
        free(watch);
    }
}
