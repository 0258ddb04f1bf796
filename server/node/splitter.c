/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/splitter.h"

#include <stdlib.h>

#include "server/coordinator/shard_layout.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/placement/split.h"
#include "shard/replica/command.h"
#include "shard/replica/replica_split.h"

enum {
    MILLISECOND_US = 1000,
    SPLITTER_IDLE_US = 100 * 1000,
    SPLITTER_BUSY_US = 5 * 1000, /* the parent may be frozen */
    SPLITTER_CALL_US = 1000 * 1000,
    /* Between splits for the spec, so that the range serves again before its next pause. */
    SPLITTER_REST_US = 1000 * 1000,
    SPLITTER_ABORTED_REST_US = 30 * 1000 * 1000,
};

/* What the calls in flight are for. */
enum splitter_round {
    SPLITTER_NONE,
    SPLITTER_SURVEY,
    SPLITTER_THAW,
};

struct splitter_call {
    struct splitter *splitter;
    struct shard_call call;
    struct replica_answer answer;
    struct arena arena;
};

struct splitter {
    struct runtime *runtime;
    const struct shard_map *map;
    struct layout seed;
    uint64_t node_id;
    unsigned loop;
    struct runtime_task start;
    struct runtime_timer timer;
    _Atomic(unsigned) open; /* calls; they end on the loop of their shard */
    struct splitter_call calls[DIRECTORY_NODES_MAX];
    struct replica_query query;
    struct slice command;
    struct replica_outcome outcome;
    enum splitter_round round;
    uint64_t round_revision; /* of the layout, when the round began */
    uint64_t shard_id;
    struct split_survey survey;
    uint64_t operation; /* that the two times below are of */
    uint64_t began_us;
    uint64_t ready_us;
    uint64_t rest_until_us;
};

/* --- Calls ----------------------------------------------------------------------------- */

static void splitter_answered(struct shard_call *call)
{
    atomic_fetch_sub(&CONTAINER_OF(call, struct splitter_call, call)->splitter->open, 1);
}

/* A call that fails is made again in a later round. */
static void splitter_send(struct splitter_call *pending, struct moment now)
{
    pending->call.arena = &pending->arena;
    pending->call.deadline_us = now.monotonic_us + SPLITTER_CALL_US;
    pending->call.done = splitter_answered;
    atomic_fetch_add(&pending->splitter->open, 1);
    enum status status = runtime_submit(pending->splitter->runtime, &pending->call);
    if (status != STATUS_OK) {
        pending->call.status = status;
        splitter_answered(&pending->call);
    }
}

static bool splitter_state(struct splitter_call *pending, struct freeze_state *out_state)
{
    return pending->call.status == STATUS_OK &&
           replica_freeze_response(pending->answer.response, &pending->arena,
                                   out_state) == STATUS_OK;
}

static void splitter_propose(struct splitter *splitter, struct moment now,
                             const struct split_command *split)
{
    static const char *const phases[] = {"", "begin", "commit", "abort", "end"};
    struct splitter_call *pending = &splitter->calls[0];
    const struct directory_command command = {.kind = DIRECTORY_SPLIT, .split = split};
    arena_reset(&pending->arena);
    if (command_encode_directory(&command, &pending->arena, &splitter->command) !=
        STATUS_OK) {
        return;
    }
    log_event(split->phase == SPLIT_ABORT ? LOG_WARN : LOG_INFO, "split step",
              LOG_STRING("phase", phases[split->phase]),
              LOG_U64("shard", splitter->shard_id),
              LOG_U64("operation", split->operation));
    shard_call_init_propose(&pending->call, DIRECTORY_SHARD_ID, &splitter->command, 1,
                            &splitter->outcome);
    splitter_send(pending, now);
}

static void splitter_ask_leader(struct splitter *splitter, struct moment now, bool thaw)
{
    struct splitter_call *pending = &splitter->calls[0];
    arena_reset(&pending->arena);
    if (replica_freeze_request(splitter->operation, thaw, &pending->arena,
                               &splitter->query) == STATUS_OK) {
        splitter->round = thaw ? SPLITTER_THAW : SPLITTER_NONE;
        shard_call_init_read(&pending->call, splitter->shard_id, &splitter->query,
                             &pending->answer);
        splitter_send(pending, now);
    }
}

static void splitter_ask_replicas(struct splitter *splitter, struct moment now,
                                  const struct directory *directory)
{
    splitter->round = SPLITTER_SURVEY;
    splitter->query = (struct replica_query){
        .kind = REPLICA_QUERY_MESSAGE, .message.method = REPLICA_METHOD_FREEZE_STATE};
    split_survey_begin(directory, splitter->shard_id, splitter->node_id,
                       &splitter->survey);
    for (uint32_t i = 0; i < splitter->survey.count; i++) {
        struct splitter_call *pending = &splitter->calls[i];
        arena_reset(&pending->arena);
        shard_call_init_read(&pending->call, splitter->shard_id, &splitter->query,
                             &pending->answer);
        pending->call.at_node = splitter->survey.reports[i].node_id;
        splitter_send(pending, now);
    }
}

/* --- Rounds ---------------------------------------------------------------------------- */

static void splitter_read_survey(struct splitter *splitter)
{
    for (uint32_t i = 0; i < splitter->survey.count; i++) {
        struct split_report *report = &splitter->survey.reports[i];
        struct freeze_state state = {0};
        report->answered = splitter_state(&splitter->calls[i], &state) &&
                           state.replica_id == report->replica_id;
        report->ready = state.ready;
        report->frozen_by = state.durable ? state.operation : 0;
    }
}

static void splitter_begin(struct splitter *splitter, struct moment now,
                           const struct layout *layout)
{
    struct buffer seed = {0};
    layout_encode(&splitter->seed, &seed);
    splitter_propose(splitter, now,
                     &(struct split_command){.phase = SPLIT_BEGIN,
                                             .operation = layout->operation + 1,
                                             .shard_id = splitter->shard_id,
                                             .seed = buffer_slice(&seed)});
    buffer_close(&seed);
}

static void splitter_go_on(struct splitter *splitter, struct moment now,
                           const struct layout *layout)
{
    const struct split_survey *survey = &splitter->survey;
    struct split_command command = {.phase = SPLIT_ABORT, .operation = layout->operation};
    if (split_survey_ready(survey)) {
        splitter->ready_us = now.monotonic_us;
    }
    uint64_t running_ms = (now.monotonic_us - splitter->began_us) / MILLISECOND_US;
    switch (split_decide(survey, layout->operation, running_ms,
                         (now.monotonic_us - splitter->ready_us) / MILLISECOND_US)) {
    case SPLIT_WAIT:
        return;
    case SPLIT_DO_FREEZE:
        splitter_ask_leader(splitter, now, false);
        return;
    case SPLIT_DO_COMMIT:
        command.phase = SPLIT_COMMIT;
        command.cut = layout_cut(layout_find(layout, splitter->shard_id),
                                 splitter->map->virtual_buckets);
        for (uint32_t i = 0; i < survey->count; i++) {
            command.replica_ids[command.replica_count++] = survey->reports[i].replica_id;
        }
        break;
    case SPLIT_DO_ABORT:
        break;
    }
    splitter_propose(splitter, now, &command);
}

static void splitter_end_round(struct splitter *splitter, struct moment now,
                               enum splitter_round round, const struct layout *layout)
{
    struct freeze_state state;
    if (round == SPLITTER_THAW) {
        if (splitter_state(&splitter->calls[0], &state) && !state.frozen &&
            state.operation >= layout->operation) {
            splitter_propose(splitter, now,
                             &(struct split_command){.phase = SPLIT_END,
                                                     .operation = layout->operation});
        }
        return;
    }
    splitter_read_survey(splitter);
    if (layout->splitting_id != 0) {
        splitter_go_on(splitter, now, layout);
    } else if (split_survey_ready(&splitter->survey)) {
        splitter_begin(splitter, now, layout);
    }
}

/* The shard to split for the spec; 0: none. */
static uint64_t splitter_wanted(const struct splitter *splitter,
                                const struct directory *directory)
{
    const struct layout *layout =
        directory->layout.revision > 0 ? &directory->layout : &splitter->seed;
    if (directory->generation == 0 || directory->spec.paused ||
        directory->spec.customer_shards <= layout_count(layout, LAYOUT_CUSTOMER)) {
        return 0;
    }
    const struct layout_shard *widest = layout_widest(layout);
    return layout_cut(widest, splitter->map->virtual_buckets) != 0 ? widest->shard_id : 0;
}

static void splitter_begin_round(struct splitter *splitter, struct moment now,
                                 const struct directory *directory)
{
    const struct layout *layout = &directory->layout;
    splitter->round_revision = layout->revision;
    splitter->shard_id = layout->splitting_id;
    if (layout->splitting_id != 0) {
        splitter->rest_until_us =
            now.monotonic_us +
            (layout->aborting ? SPLITTER_ABORTED_REST_US : SPLITTER_REST_US);
    } else if (now.monotonic_us >= splitter->rest_until_us) {
        splitter->shard_id = splitter_wanted(splitter, directory);
    }
    if (layout->splitting_id != 0 && splitter->operation != layout->operation) {
        splitter->operation = layout->operation;
        splitter->began_us = splitter->ready_us = now.monotonic_us;
    }
    if (layout->aborting) {
        splitter_ask_leader(splitter, now, true);
    } else if (splitter->shard_id != 0) {
        splitter_ask_replicas(splitter, now, directory);
    }
}

static void splitter_tick(struct runtime_timer *timer, struct moment now)
{
    struct splitter *splitter = CONTAINER_OF(timer, struct splitter, timer);
    const struct replica *replica =
        host_replica(runtime_host(splitter->runtime, splitter->loop), DIRECTORY_SHARD_ID);
    const struct directory *directory =
        replica != NULL && replica_leader(replica) == replica_id(replica)
            ? replica_directory(replica)
            : NULL;
    bool busy = directory != NULL && directory->layout.splitting_id != 0;
    if (atomic_load(&splitter->open) == 0) {
        enum splitter_round round = splitter->round;
        splitter->round = SPLITTER_NONE;
        if (directory == NULL) {
            splitter->operation = 0; /* each leader times an attempt anew */
        } else if (round != SPLITTER_NONE &&
                   splitter->round_revision == directory->layout.revision) {
            splitter_end_round(splitter, now, round, &directory->layout);
        } else {
            splitter_begin_round(splitter, now, directory);
        }
    }
    runtime_timer_set(splitter->runtime, splitter->loop, timer,
                      now.monotonic_us + (busy ? SPLITTER_BUSY_US : SPLITTER_IDLE_US));
}

/* --- Life ------------------------------------------------------------------------------ */

static void splitter_run(struct runtime_task *task, struct moment now)
{
    splitter_tick(&CONTAINER_OF(task, struct splitter, start)->timer, now);
}

struct splitter *splitter_start(struct runtime *runtime, const struct shard_map *map,
                                uint64_t node_id)
{
    struct splitter *splitter = memory_zalloc(sizeof *splitter);
    splitter->runtime = runtime;
    splitter->map = map;
    splitter->node_id = node_id;
    splitter->start.run = splitter_run;
    splitter->timer.fire = splitter_tick;
    shard_layout_of_map(map, &splitter->seed);
    for (unsigned i = 0; i < DIRECTORY_NODES_MAX; i++) {
        splitter->calls[i].splitter = splitter;
        arena_init(&splitter->calls[i].arena, NULL, 0, 0);
    }
    bool found = runtime_loop_of(runtime, DIRECTORY_SHARD_ID, &splitter->loop);
    ASSERT(found);
    runtime_post(runtime, splitter->loop, &splitter->start);
    return splitter;
}

void splitter_free(struct splitter *splitter)
{
    if (splitter == NULL) {
        return;
    }
    for (unsigned i = 0; i < DIRECTORY_NODES_MAX; i++) {
        arena_close(&splitter->calls[i].arena);
    }
    layout_close(&splitter->seed);
    free(splitter);
}
