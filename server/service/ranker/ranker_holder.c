/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ranker/ranker_holder.h"

#include <pthread.h>
#include <stdlib.h>

#include "server/service/ranker/ranker_state.h"
#include "server/service/ranker/trainer.h"
#include "server/service/service_state.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/replica/document_row.h"

struct held_models {
    struct ranker_models models;
    _Atomic(unsigned) references;
};

struct ranker_holder {
    struct runtime *runtime;
    struct trainer *trainer;
    unsigned loop;
    struct runtime_task start;
    struct runtime_task stop;
    struct runtime_watcher watcher;
    uint64_t version; /* the last one that was seen */
    _Atomic(bool) stopped;
    pthread_mutex_t lock;        /* of `current` */
    struct held_models *current; /* NULL: none */
    _Atomic(int64_t) expire_ms;  /* of `current`; 0 if there is none */
};

static enum status holder_decode(const struct document_row *row,
                                 struct held_models **out_held, int64_t *out_expire_ms)
{
    struct arena arena;
    ranker_state *state;
    uint64_t version;
    arena_init(&arena, NULL, 0, 0);
    enum status status =
        ranker_state_decode(buffer_slice(&row->bytes), &arena, &version, &state);
    if (status == STATUS_OK && !state->disabled && ranker_state_has_models(state)) {
        struct held_models *held = memory_alloc(sizeof *held);
        atomic_init(&held->references, 1);
        status = ranker_models_decode(state, &held->models);
        *out_held = status == STATUS_OK ? held : NULL;
        *out_expire_ms = status == STATUS_OK ? state->expire_ms : 0;
        free(status == STATUS_OK ? NULL : held);
    }
    arena_close(&arena);
    return status;
}

static void holder_replace(struct ranker_holder *holder, struct held_models *held,
                           int64_t expire_ms)
{
    pthread_mutex_lock(&holder->lock);
    struct held_models *old = holder->current;
    holder->current = held;
    atomic_store(&holder->expire_ms, expire_ms);
    pthread_mutex_unlock(&holder->lock);
    ranker_unpin(old != NULL ? &old->models.ranker : NULL);
    metric_gauge_set(METRIC_RANKER_RUN,
                     held != NULL ? (int64_t)held->models.ranker.run : 0);
}

static void holder_moved(struct runtime_watcher *watcher, struct moment now)
{
    struct ranker_holder *holder = CONTAINER_OF(watcher, struct ranker_holder, watcher);
    const struct replica *replica =
        host_replica(runtime_host(holder->runtime, holder->loop), DIRECTORY_SHARD_ID);
    const struct document_row *row =
        replica != NULL ? document_row_of(replica, DOCUMENT_RANKER) : NULL;
    struct held_models *held = NULL;
    int64_t expire_ms = 0;
    (void)now;
    if (row == NULL || row->version <= holder->version) {
        return;
    }
    holder->version = row->version;
    enum status status = holder_decode(row, &held, &expire_ms);
    if (status != STATUS_OK) {
        log_event(LOG_ERROR, "this node cannot use the learned ranker",
                  LOG_STATUS(status));
    }
    holder_replace(holder, held, expire_ms);
    trainer_wake(holder->trainer);
}

static void holder_watch(struct runtime_task *task, struct moment now)
{
    struct ranker_holder *holder = CONTAINER_OF(task, struct ranker_holder, start);
    runtime_watch(holder->runtime, holder->loop, &holder->watcher);
    holder_moved(&holder->watcher, now);
}

static void holder_unwatch(struct runtime_task *task, struct moment now)
{
    (void)now;
    runtime_unwatch(&CONTAINER_OF(task, struct ranker_holder, stop)->watcher);
}

struct ranker_holder *ranker_holder_start(struct service *service)
{
    struct ranker_holder *holder = memory_zalloc(sizeof *holder);
    bool hosted = runtime_loop_of(service->runtime, DIRECTORY_SHARD_ID, &holder->loop);
    ASSERT(hosted);
    holder->runtime = service->runtime;
    holder->start.run = holder_watch;
    holder->stop.run = holder_unwatch;
    holder->watcher.shard_id = DIRECTORY_SHARD_ID;
    holder->watcher.moved = holder_moved;
    pthread_mutex_init(&holder->lock, NULL);
    holder->trainer = trainer_start(service);
    runtime_post(holder->runtime, holder->loop, &holder->start);
    return holder;
}

void ranker_holder_stop(struct ranker_holder *holder)
{
    if (!atomic_exchange(&holder->stopped, true)) {
        trainer_stop(holder->trainer);
        runtime_post(holder->runtime, holder->loop, &holder->stop);
    }
}

void ranker_holder_free(struct ranker_holder *holder)
{
    holder_replace(holder, NULL, 0);
    trainer_free(holder->trainer);
    pthread_mutex_destroy(&holder->lock);
    free(holder);
}

const struct ranker *ranker_pin(struct ranker_holder *holder, int64_t now_ms)
{
    if (now_ms >= atomic_load(&holder->expire_ms)) {
        return NULL;
    }
    pthread_mutex_lock(&holder->lock);
    struct held_models *held = holder->current;
    if (held != NULL) {
        atomic_fetch_add(&held->references, 1);
    }
    pthread_mutex_unlock(&holder->lock);
    return held != NULL ? &held->models.ranker : NULL;
}

void ranker_unpin(const struct ranker *ranker)
{
    struct held_models *held =
        ranker != NULL ? CONTAINER_OF(ranker, struct held_models, models.ranker) : NULL;
    if (held != NULL && atomic_fetch_sub(&held->references, 1) == 1) {
        free(held);
    }
}
