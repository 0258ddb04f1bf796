/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/merchandising/label_loader.h"

#include <pthread.h>
#include <stdlib.h>

#include "server/service/call/shard_request.h"
#include "server/service/service_state.h"
#include "shard/base/buffer.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

#define WANTED_US (UINT64_C(10) * 60 * 1000 * 1000)

enum {
    TICK_US = 250 * 1000,
    PAUSE_MIN_US = 1000 * 1000,
    PAUSE_MAX_US = 10 * 60 * 1000 * 1000,
    PAUSE_FACTOR = 50,
    CALL_DEADLINE_US = 2 * 1000 * 1000,
    PAGE_SKUS = 250,
};

struct label_loader {
    struct label_source source;
    struct edge edge;
    struct runtime_task start;
    struct runtime_timer timer; /* of loop 0 */
    _Atomic(bool) keep;
    _Atomic(uint64_t) wanted_until_us;
    pthread_rwlock_t lock; /* of `current` */
    struct labels *current;
    /* While set, all that follows belongs to the chain of calls; otherwise to the timer. */
    _Atomic(bool) busy;
    uint64_t began_us;
    uint64_t due_us;
    const struct shard_map *map;
    struct labels *next;
    uint64_t charged_bytes; /* of both */
    uint64_t left_out;      /* SKUs for which `next` had no room */
    bool warned;
    unsigned shard;
    struct buffer page_token;
    struct arena arena;
    struct shard_request request;
};

static void loader_replace(struct label_loader *loader, struct labels *labels)
{
    pthread_rwlock_wrlock(&loader->lock);
    struct labels *old = loader->current;
    loader->current = labels;
    pthread_rwlock_unlock(&loader->lock);
    labels_free(old);
}

static void loader_charge(struct label_loader *loader)
{
    runtime_charge_copy(loader->edge.service->runtime, &loader->charged_bytes,
                        labels_bytes(loader->current) + labels_bytes(loader->next));
}

static void loader_warn(struct label_loader *loader)
{
    if (loader->left_out > 0 && !loader->warned) {
        log_event(LOG_WARN,
                  "the table of brands and categories is full, so favourites leave out "
                  "some SKUs; raise memory_budget_bytes",
                  LOG_U64("skus", loader->left_out));
    }
    loader->warned = loader->left_out > 0;
}

/* A listing that fails leaves the older labels in place. */
static void loader_end(struct label_loader *loader, bool complete)
{
    uint64_t now_us = service_now().monotonic_us;
    uint64_t pause_us = complete ? (now_us - loader->began_us) * PAUSE_FACTOR : 0;
    pause_us = pause_us < PAUSE_MIN_US ? PAUSE_MIN_US : pause_us;
    loader->due_us = now_us + (pause_us < PAUSE_MAX_US ? pause_us : PAUSE_MAX_US);
    if (complete) {
        loader_replace(loader, loader->next);
        loader_warn(loader);
    } else {
        labels_free(loader->next);
    }
    loader->next = NULL;
    loader_charge(loader);
    atomic_store(&loader->busy, false);
}

static void loader_read(struct label_loader *loader);

static void loader_answered(struct shard_request *call)
{
    struct label_loader *loader = CONTAINER_OF(call, struct label_loader, request);
    const struct inventory_answer *page = &call->answer.inventory;
    buffer_clear(&loader->page_token);
    if (call->status == STATUS_OK) {
        for (uint32_t i = 0; i < page->sku_count; i++) {
            loader->left_out += !labels_add(loader->next, &page->skus[i]);
        }
        loader_charge(loader);
        buffer_append_slice(&loader->page_token, page->next_page_token);
        loader->shard += page->next_page_token.size == 0;
    }
    arena_reset(&loader->arena);
    if (call->status == STATUS_OK &&
        loader->shard < shard_map_count(loader->map, SHARD_MAP_SKU)) {
        loader_read(loader);
    } else {
        loader_end(loader, call->status == STATUS_OK);
    }
}

static void loader_read(struct label_loader *loader)
{
    loader->edge.deadline_us = service_now().monotonic_us + CALL_DEADLINE_US;
    shard_request_init(
        &loader->request, &loader->edge,
        to_shard(shard_map_range(loader->map, SHARD_MAP_SKU, loader->shard)->shard_id));
    loader->request.query = (struct replica_query){
        .kind = REPLICA_QUERY_INVENTORY,
        .inventory = {.kind = INVENTORY_QUERY_SKU_LIST,
                      .page_size = PAGE_SKUS,
                      .page_token = buffer_slice(&loader->page_token)}};
    shard_request_send(&loader->request, loader_answered);
}

static void loader_fire(struct runtime_timer *timer, struct moment now)
{
    struct label_loader *loader = CONTAINER_OF(timer, struct label_loader, timer);
    runtime_timer_set(loader->edge.service->runtime, 0, timer,
                      now.monotonic_us + TICK_US);
    if (atomic_load(&loader->busy)) {
        return;
    }
    if (!atomic_load(&loader->keep) &&
        now.monotonic_us >= atomic_load(&loader->wanted_until_us)) {
        loader_replace(loader, NULL);
        loader->due_us = 0;
        loader_charge(loader);
    } else if (now.monotonic_us >= loader->due_us) {
        atomic_store(&loader->busy, true);
        loader->began_us = now.monotonic_us;
        loader->map = shard_map_newest(loader->edge.service->map);
        loader->next = labels_new(loader->edge.service->options.copy_bytes_max);
        loader->left_out = 0;
        loader->shard = 0;
        buffer_clear(&loader->page_token);
        loader_read(loader);
    }
}

static void loader_start(struct runtime_task *task, struct moment now)
{
    loader_fire(&CONTAINER_OF(task, struct label_loader, start)->timer, now);
}

static enum status loader_favourites(struct label_source *source,
                                     const struct facts *facts, struct arena *arena,
                                     struct favourites *out)
{
    struct label_loader *loader = CONTAINER_OF(source, struct label_loader, source);
    *out = (struct favourites){0};
    pthread_rwlock_rdlock(&loader->lock);
    enum status status = loader->current != NULL
                             ? labels_favourites(loader->current, facts, arena, out)
                             : STATUS_OK;
    pthread_rwlock_unlock(&loader->lock);
    return status;
}

struct label_loader *label_loader_start(struct service *service)
{
    struct label_loader *loader = memory_zalloc(sizeof *loader);
    loader->source.favourites = loader_favourites;
    loader->edge = (struct edge){.service = service, .arena = &loader->arena};
    loader->start.run = loader_start;
    loader->timer.fire = loader_fire;
    loader->timer.lazy = true;
    pthread_rwlock_init(&loader->lock, NULL);
    arena_init(&loader->arena, NULL, 0, 0);
    runtime_post(service->runtime, 0, &loader->start);
    return loader;
}

void label_loader_free(struct label_loader *loader)
{
    labels_free(loader->current);
    labels_free(loader->next);
    pthread_rwlock_destroy(&loader->lock);
    buffer_close(&loader->page_token);
    arena_close(&loader->arena);
    free(loader);
}

struct label_source *label_loader_source(struct label_loader *loader)
{
    return &loader->source;
}

void label_loader_keep(struct label_loader *loader, bool keep)
{
    atomic_store(&loader->keep, keep);
}

bool label_loader_want(struct label_loader *loader)
{
    atomic_store(&loader->wanted_until_us, service_now().monotonic_us + WANTED_US);
    pthread_rwlock_rdlock(&loader->lock);
    bool loaded = loader->current != NULL;
    pthread_rwlock_unlock(&loader->lock);
    return loaded;
}
