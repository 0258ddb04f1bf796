/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ranker/ranker_holder.h"

#include <pthread.h>
#include <stdlib.h>

#include "server/runtime/document_watch.h"
#include "server/service/ranker/ranker_state.h"
#include "server/service/ranker/trainer.h"
#include "server/service/service_state.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

struct held_models {
    struct ranker_models models;
    _Atomic(unsigned) references;
};

struct ranker_holder {
    struct document_watch watch;
    struct trainer *trainer;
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

static void holder_changed(struct document_watch *watch, const struct document_row *row)
{
    struct ranker_holder *holder = CONTAINER_OF(watch, struct ranker_holder, watch);
    struct held_models *held = NULL;
    int64_t expire_ms = 0;
    enum status status = holder_decode(row, &held, &expire_ms);
    if (status != STATUS_OK) {
        log_event(LOG_ERROR, "this node cannot use the learned ranker",
                  LOG_STATUS(status));
    }
    holder_replace(holder, held, expire_ms);
    trainer_wake(holder->trainer);
}

struct ranker_holder *ranker_holder_start(struct service *service)
{
    struct ranker_holder *holder = memory_zalloc(sizeof *holder);
    holder->watch.document = DOCUMENT_RANKER;
    holder->watch.changed = holder_changed;
    pthread_mutex_init(&holder->lock, NULL);
    holder->trainer = trainer_start(service);
    document_watch_start(&holder->watch, service->runtime);
    return holder;
}

void ranker_holder_stop(struct ranker_holder *holder)
{
    if (document_watch_stop(&holder->watch)) {
        trainer_stop(holder->trainer);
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
