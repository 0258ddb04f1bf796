/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ranker/trainer.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "server/service/ranker/trainer_run.h"
#include "server/service/service_state.h"
#include "shard/base/assert.h"
#include "shard/base/feature_level.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/ranker/upkeep.h"

enum {
    TICK_MS = 1000,
    NICENESS = 10,
};

struct trainer {
    struct service *service;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t woken;
    bool changed; /* under the lock */
    _Atomic(bool) stopping;
    /* The thread's own. */
    int64_t leads_from_ms; /* 0: it does not */
    int64_t due_ms;
};

static int64_t trainer_purge_ms(const struct trainer *trainer)
{
    return trainer->service->settings->erase_purge_s * 1000;
}

static bool trainer_leads(const struct trainer *trainer)
{
    return !atomic_load(&trainer->stopping) &&
           runtime_leads(trainer->service->runtime, DIRECTORY_SHARD_ID) &&
           service_cluster_level(trainer->service) >= FEATURE_LEVEL_3;
}

struct decision {
    struct trainer *trainer;
    struct survey survey;
    enum upkeep_step step;
};

static struct upkeep upkeep_of(const struct trainer *trainer, const ranker_state *state)
{
    int64_t now_ms = service_now().wall_ms;
    return (struct upkeep){.now_ms = now_ms,
                           .purge_ms = trainer_purge_ms(trainer),
                           .leading_ms = now_ms - trainer->leads_from_ms,
                           .enabled = !state->disabled,
                           .asked = state->wanted > state->finished,
                           .has_models = ranker_state_has_models(state),
                           .retired = state->retired,
                           .expire_ms = state->expire_ms,
                           .last_recorded = state->recorded,
                           .last_end_ms = state->last_end_ms,
                           .last_elapsed_ms = state->last_elapsed_ms};
}

static bool edit_upkeep(ranker_state *state, void *user)
{
    struct decision *decision = user;
    struct upkeep upkeep = upkeep_of(decision->trainer, state);
    upkeep.recorded = decision->survey.recorded;
    upkeep.withdrawn = survey_withdrawn_since(&decision->survey, state->shard_ids,
                                              state->shard_indexes, state->n_shard_ids);
    decision->step = upkeep_next(&upkeep);
    if (decision->step == UPKEEP_RENEW) {
        state->expire_ms = decision->survey.start_ms + upkeep.purge_ms;
    } else if (decision->step == UPKEEP_RETIRE) {
        memset(state->forests, 0, RANKER_TASKS * sizeof *state->forests);
        state->retired = true;
    }
    return decision->step == UPKEEP_RENEW || decision->step == UPKEEP_RETIRE;
}

static enum status trainer_decide(struct decision *decision, struct arena *arena)
{
    struct service *service = decision->trainer->service;
    ranker_state *state;
    TRY(trainer_change(service, arena, NULL, NULL, &state));
    const struct upkeep upkeep = upkeep_of(decision->trainer, state);
    if (!upkeep_asks(&upkeep)) {
        return STATUS_OK;
    }
    TRY(trainer_survey(service, &decision->survey));
    return trainer_change(service, arena, edit_upkeep, decision, &state);
}

/* Renews or retires the models if that is due. Returns whether a run is. */
static bool trainer_keep_up(struct trainer *trainer, struct survey *out_survey)
{
    struct decision decision = {.trainer = trainer};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = trainer_decide(&decision, &arena);
    arena_close(&arena);
    int64_t pause_ms = upkeep_period_ms(trainer_purge_ms(trainer));
    trainer->due_ms = service_now().wall_ms +
                      (status != STATUS_OK && pause_ms > TICK_MS ? TICK_MS : pause_ms);
    if (status == STATUS_OK && decision.step == UPKEEP_RETIRE) {
        log_event(LOG_INFO, "the ranker's models were retired before new ones were ready",
                  LOG_U64("erase_purge_s",
                          (uint64_t)trainer->service->settings->erase_purge_s));
    }
    *out_survey = decision.survey;
    return status == STATUS_OK && decision.step == UPKEEP_TRAIN;
}

/* The current models are renewed during a run too. */
static bool trainer_proceed(void *context)
{
    struct trainer *trainer = context;
    struct survey survey;
    if (service_now().wall_ms >= trainer->due_ms) {
        (void)trainer_keep_up(trainer, &survey);
    }
    return trainer_leads(trainer);
}

/* Returns whether the document has changed. */
static bool trainer_sleep(struct trainer *trainer)
{
    int64_t pause_ms = upkeep_period_ms(trainer_purge_ms(trainer));
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += (pause_ms < TICK_MS ? pause_ms : TICK_MS) * 1000000;
    until.tv_sec += until.tv_nsec / 1000000000;
    until.tv_nsec %= 1000000000;
    pthread_mutex_lock(&trainer->lock);
    if (!trainer->changed) {
        pthread_cond_timedwait(&trainer->woken, &trainer->lock, &until);
    }
    bool changed = trainer->changed;
    trainer->changed = false;
    pthread_mutex_unlock(&trainer->lock);
    return changed;
}

static void *trainer_main(void *argument)
{
    struct trainer *trainer = argument;
    pthread_setname_np(pthread_self(), "souk-trainer");
    (void)setpriority(PRIO_PROCESS, (id_t)gettid(), NICENESS);
    while (!atomic_load(&trainer->stopping)) {
        bool changed = trainer_sleep(trainer);
        int64_t now_ms = service_now().wall_ms;
        struct survey survey;
        if (!trainer_leads(trainer)) {
            trainer->leads_from_ms = trainer->due_ms = 0;
            continue;
        }
        trainer->leads_from_ms = trainer->leads_from_ms ? trainer->leads_from_ms : now_ms;
        if ((changed || now_ms >= trainer->due_ms) && trainer_keep_up(trainer, &survey)) {
            trainer_run(&(const struct trainer_run_options){.service = trainer->service,
                                                            .survey = &survey,
                                                            .proceed = trainer_proceed,
                                                            .context = trainer});
        }
    }
    return NULL;
}

struct trainer *trainer_start(struct service *service)
{
    struct trainer *trainer = memory_zalloc(sizeof *trainer);
    pthread_condattr_t monotonic;
    trainer->service = service;
    pthread_mutex_init(&trainer->lock, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&trainer->woken, &monotonic);
    pthread_condattr_destroy(&monotonic);
    int error = pthread_create(&trainer->thread, NULL, trainer_main, trainer);
    ASSERT(error == 0);
    return trainer;
}

void trainer_wake(struct trainer *trainer)
{
    pthread_mutex_lock(&trainer->lock);
    trainer->changed = true;
    pthread_cond_signal(&trainer->woken);
    pthread_mutex_unlock(&trainer->lock);
}

void trainer_stop(struct trainer *trainer)
{
    atomic_store(&trainer->stopping, true);
    trainer_wake(trainer);
    pthread_join(trainer->thread, NULL);
}

void trainer_free(struct trainer *trainer)
{
    pthread_cond_destroy(&trainer->woken);
    pthread_mutex_destroy(&trainer->lock);
    free(trainer);
}
