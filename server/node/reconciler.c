/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/reconciler.h"

#include <stdlib.h>

#include "server/host/reconcile.h"
#include "shard/base/feature_level.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/replica/command.h"

enum {
    RECONCILER_SURVEYS = 16, /* in flight */
    RECONCILER_CALL_US = 2 * 1000 * 1000,
};

struct reconciler_call {
    struct shard_call call;
    struct arena arena;
    bool sent;
    _Atomic(bool) answered; /* set on the loop of the shard that was asked */
};

struct reconciler_survey {
    struct reconciler_call pending;
    struct replica_query query;
    struct replica_answer answer;
};

struct reconciler {
    struct runtime *runtime;
    struct reconcile reconcile;
    struct reconciler_survey surveys[RECONCILER_SURVEYS];
    struct reconciler_call proposal;
    struct reconcile_steps steps;
    struct slice commands[RECONCILE_STEPS_MAX];
    struct replica_outcome outcomes[RECONCILE_STEPS_MAX];
};

struct reconciler *reconciler_new(struct runtime *runtime)
{
    struct reconciler *reconciler = memory_zalloc(sizeof *reconciler);
    reconciler->runtime = runtime;
    arena_init(&reconciler->proposal.arena, NULL, 0, 0);
    for (unsigned i = 0; i < RECONCILER_SURVEYS; i++) {
        arena_init(&reconciler->surveys[i].pending.arena, NULL, 0, 0);
    }
    return reconciler;
}

void reconciler_free(struct reconciler *reconciler)
{
    if (reconciler == NULL) {
        return;
    }
    for (unsigned i = 0; i < RECONCILER_SURVEYS; i++) {
        arena_close(&reconciler->surveys[i].pending.arena);
    }
    arena_close(&reconciler->proposal.arena);
    reconcile_close(&reconciler->reconcile);
    free(reconciler);
}

static void reconciler_answered(struct shard_call *call)
{
    atomic_store(&CONTAINER_OF(call, struct reconciler_call, call)->answered, true);
}

/* A call that is refused is made again on a later tick. */
static void reconciler_send(struct reconciler *reconciler,
                            struct reconciler_call *pending, struct moment now)
{
    atomic_store(&pending->answered, false);
    pending->call.arena = &pending->arena;
    pending->call.deadline_us = now.monotonic_us + RECONCILER_CALL_US;
    pending->call.done = reconciler_answered;
    pending->sent = runtime_submit(reconciler->runtime, &pending->call) == STATUS_OK;
}

/* Returns true once for each call that has come back. */
static bool reconciler_receive(struct reconciler_call *pending)
{
    bool back = pending->sent && atomic_load(&pending->answered);
    pending->sent = pending->sent && !back;
    return back;
}

static bool reconciler_asks(const struct reconciler *reconciler, uint64_t shard_id)
{
    for (unsigned i = 0; i < RECONCILER_SURVEYS; i++) {
        const struct reconciler_call *pending = &reconciler->surveys[i].pending;
        if (pending->sent && pending->call.shard_id == shard_id) {
            return true;
        }
    }
    return false;
}

static void reconciler_survey(struct reconciler *reconciler,
                              struct reconciler_survey *survey, struct moment now,
                              bool plans, const struct directory *directory)
{
    struct reconciler_call *pending = &survey->pending;
    if (reconciler_receive(pending)) {
        reconcile_observe(&reconciler->reconcile, pending->call.shard_id,
                          pending->call.status == STATUS_OK ? survey->answer.replica
                                                            : NULL);
    }
    uint64_t shard_id =
        plans && !pending->sent ? reconcile_next_shard(&reconciler->reconcile) : 0;
    size_t first;
    if (directory_shard_places(directory, shard_id, &first) > 0 &&
        !reconciler_asks(reconciler, shard_id)) {
        arena_reset(&pending->arena);
        survey->query = (struct replica_query){.kind = REPLICA_QUERY_MEMBERS};
        shard_call_init_read(&pending->call, shard_id, &survey->query, &survey->answer);
        reconciler_send(reconciler, pending, now);
    }
}

static const char *reconciler_name(const struct directory *directory, uint64_t node_id)
{
    const struct directory_node *node = directory_find_node(directory, node_id);
    return node != NULL ? node->name : "";
}

static void reconciler_log(const struct reconciler *reconciler,
                           const struct directory *directory)
{
    for (size_t i = 0; i < reconciler->proposal.call.decided_count; i++) {
        const struct directory_step *step = &reconciler->steps.commands[i].step;
        enum status status = reconciler->outcomes[i].status;
        if (status == STATUS_ETAG_MISMATCH) {
            continue; /* the directory changed first; the step is planned again */
        }
        log_event(
            status != STATUS_OK || step->action == DIRECTORY_ACTION_MARK_DEAD ? LOG_WARN
                                                                              : LOG_INFO,
            "placement step", LOG_STRING("action", plan_action_name(step->action)),
            LOG_STRING("reason", plan_reason_name(reconciler->steps.reasons[i])),
            LOG_U64("shard", step->shard_id), LOG_U64("node", step->node_id),
            LOG_U64("from_node", step->from_node_id), LOG_STATUS(status),
            LOG_STRING("name", reconciler_name(directory, step->node_id)),
            LOG_STRING("from_name", reconciler_name(directory, step->from_node_id)));
    }
}

static void reconciler_propose(struct reconciler *reconciler, struct moment now,
                               const struct directory *directory)
{
    struct reconciler_call *proposal = &reconciler->proposal;
    struct reconcile_steps *steps = &reconciler->steps;
    reconcile_plan(&reconciler->reconcile, directory, steps);
    arena_reset(&proposal->arena);
    for (size_t i = 0; i < steps->count; i++) {
        if (command_encode_directory(&steps->commands[i], &proposal->arena,
                                     &reconciler->commands[i]) != STATUS_OK) {
            return;
        }
    }
    if (steps->count > 0) {
        shard_call_init_propose(&proposal->call, DIRECTORY_SHARD_ID, reconciler->commands,
                                steps->count, reconciler->outcomes);
        reconciler_send(reconciler, proposal, now);
    }
}

void reconciler_tick(struct reconciler *reconciler, struct moment now,
                     const struct replica *replica, const struct directory *directory)
{
    bool plans =
        reconcile_tick(&reconciler->reconcile, replica, directory, now.monotonic_us);
    reconciler->reconcile.view.awaits_sizes =
        replica_feature_level(replica) >= FEATURE_LEVEL_3;
    for (unsigned i = 0; i < RECONCILER_SURVEYS; i++) {
        reconciler_survey(reconciler, &reconciler->surveys[i], now, plans, directory);
    }
    if (reconciler_receive(&reconciler->proposal)) {
        reconciler_log(reconciler, directory);
    }
    if (plans && !reconciler->proposal.sent) {
        reconciler_propose(reconciler, now, directory);
    }
}
