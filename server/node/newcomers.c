/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/newcomers.h"

#include <stdlib.h>

#include "server/host/tend.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/replica/command.h"

enum {
    MILLISECOND_US = 1000,
    NEWCOMERS_COMMANDS = 2,
};

/*
 *   IDLE --named, not here--> ASKING --the group has taken it in--> CLEARING
 *    ^ |  ^                     |                                      |
 *    | |  +------ not yet ------+            what was here is closed --+--> OPENING
 *    | +--damaged--> NAMING --+                                               |
 *    | |               ^      |                                               |
 *    | |            let go    |                                               |
 *    | +--leaving--> PARTING -+                                               |
 *    +------------------------+-----------------------------------------------+
 *
 * What the directory knows to be let go is cleared, too, and nothing opened in its place.
 */
enum newcomers_state {
    NEWCOMERS_IDLE,
    NEWCOMERS_NAMING, /* the directory is asked for another replica, or told of a farewell */
    NEWCOMERS_PARTING, /* the group, whether it does without a replica here */
    NEWCOMERS_ASKING,  /* the leader of the group, for its members */
    NEWCOMERS_CLEARING,
    NEWCOMERS_OPENING,
};

struct newcomers {
    struct runtime *runtime;
    unsigned loop;
    uint64_t node_id;
    enum newcomers_state state;
    uint64_t next_us;  /* nothing is begun before */
    size_t next_place; /* where looking goes on: one that has to wait holds up no other */
    uint64_t now_us;
    struct runtime_opening opening;
    struct shard_call call;
    _Atomic bool answered; /* the call is back; a tick looks at it */
    struct arena arena;
    struct directory_place leaving; /* PARTING: whose group is asked */
    /* Of the question to the group. */
    struct replica_query query;
    struct replica_answer answer;
    /* Of the one to the directory. */
    struct slice commands[NEWCOMERS_COMMANDS];
    struct replica_outcome outcomes[NEWCOMERS_COMMANDS];
};

struct newcomers *newcomers_new(struct runtime *runtime, unsigned loop, uint64_t node_id)
{
    struct newcomers *newcomers = memory_zalloc(sizeof *newcomers);
    newcomers->runtime = runtime;
    newcomers->loop = loop;
    newcomers->node_id = node_id;
    arena_init(&newcomers->arena, NULL, 0, 0);
    return newcomers;
}

void newcomers_free(struct newcomers *newcomers)
{
    if (newcomers != NULL) {
        arena_close(&newcomers->arena);
        free(newcomers);
    }
}

static void newcomers_rest(struct newcomers *newcomers, uint64_t pause_ms)
{
    newcomers->state = NEWCOMERS_IDLE;
    newcomers->next_us = newcomers->now_us + pause_ms * MILLISECOND_US;
    arena_reset(&newcomers->arena);
}

/* On the loop of the shard that was asked, which may be another one. */
static void newcomers_answered(struct shard_call *call)
{
    atomic_store(&CONTAINER_OF(call, struct newcomers, call)->answered, true);
}

static void newcomers_submit(struct newcomers *newcomers, enum newcomers_state state)
{
    newcomers->state = state;
    atomic_store(&newcomers->answered, false);
    newcomers->call.arena = &newcomers->arena;
    newcomers->call.deadline_us = newcomers->now_us + NEWCOMERS_ASK_MS * MILLISECOND_US;
    newcomers->call.done = newcomers_answered;
    if (runtime_submit(newcomers->runtime, &newcomers->call) != STATUS_OK) {
        newcomers_rest(newcomers, NEWCOMERS_PAUSE_MS); /* asked again */
    }
}

/* In one entry: nobody sees the shard without a place on this node. */
static void newcomers_ask_directory(struct newcomers *newcomers, uint64_t shard_id)
{
    static const enum directory_command_kind kinds[NEWCOMERS_COMMANDS] = {
        DIRECTORY_REMOVE_REPLICA, DIRECTORY_ADD_REPLICA};
    for (unsigned i = 0; i < NEWCOMERS_COMMANDS; i++) {
        const struct directory_command command = {
            .kind = kinds[i], .node_id = newcomers->node_id, .shard_id = shard_id};
        if (command_encode_directory(&command, &newcomers->arena,
                                     &newcomers->commands[i]) != STATUS_OK) {
            newcomers_rest(newcomers, NEWCOMERS_PAUSE_MS);
            return;
        }
    }
    shard_call_init_propose(&newcomers->call, DIRECTORY_SHARD_ID, newcomers->commands,
                            NEWCOMERS_COMMANDS, newcomers->outcomes);
    newcomers_submit(newcomers, NEWCOMERS_NAMING);
}

static void newcomers_ask_group(struct newcomers *newcomers, uint64_t shard_id,
                                enum newcomers_state state)
{
    newcomers->query = (struct replica_query){.kind = REPLICA_QUERY_MEMBERS};
    shard_call_init_read(&newcomers->call, shard_id, &newcomers->query,
                         &newcomers->answer);
    newcomers_submit(newcomers, state);
}

/* Has the group let it go? Then the directory is to know. */
static void newcomers_part(struct newcomers *newcomers)
{
    const struct directory_command command = {.kind = DIRECTORY_LET_GO,
                                              .shard_id = newcomers->leaving.shard_id,
                                              .replica_id =
                                                  newcomers->leaving.replica_id};
    if (newcomers->call.status != STATUS_OK ||
        !tend_let_go(newcomers->answer.replica, command.replica_id) ||
        command_encode_directory(&command, &newcomers->arena, &newcomers->commands[0]) !=
            STATUS_OK) {
        newcomers_rest(newcomers, NEWCOMERS_PAUSE_MS);
        return;
    }
    log_event(LOG_INFO, "a shard does without its replica here",
              LOG_U64("shard", command.shard_id), LOG_U64("replica", command.replica_id));
    shard_call_init_propose(&newcomers->call, DIRECTORY_SHARD_ID, newcomers->commands, 1,
                            newcomers->outcomes);
    newcomers_submit(newcomers, NEWCOMERS_NAMING);
}

static uint64_t newcomers_here(const struct newcomers *newcomers, uint64_t shard_id)
{
    const struct shard_host *host = runtime_host(newcomers->runtime, newcomers->loop);
    const struct replica *replica = host_replica(host, shard_id);
    return replica != NULL ? replica_id(replica)
                           : runtime_stopped_at(newcomers->runtime, shard_id).replica_id;
}

static void newcomers_retire(struct newcomers *newcomers)
{
    host_retire(runtime_host(newcomers->runtime, newcomers->loop),
                newcomers->opening.shard.shard_id);
    newcomers->state = NEWCOMERS_CLEARING;
}

/* False: nothing is to be done about it. */
static bool newcomers_begin(struct newcomers *newcomers,
                            const struct directory *directory,
                            const struct directory_place *place)
{
    unsigned loop;
    if (place->node_id != newcomers->node_id ||
        !runtime_loop_of(newcomers->runtime, place->shard_id, &loop) ||
        loop != newcomers->loop) {
        return false;
    }
    struct placement_own own =
        placement_own(directory, place, newcomers_here(newcomers, place->shard_id),
                      runtime_damaged(newcomers->runtime, place->shard_id));
    switch (own.action) {
    case PLACEMENT_OWN_GOOD:
        return false;
    case PLACEMENT_OWN_ASK:
        newcomers_ask_directory(newcomers, place->shard_id);
        return true;
    case PLACEMENT_OWN_OPEN:
        newcomers->opening.shard = (struct runtime_shard){.shard_id = place->shard_id,
                                                          .replica_id = own.replica_id,
                                                          .range_epoch = 1,
                                                          .joins = true};
        newcomers_ask_group(newcomers, place->shard_id, NEWCOMERS_ASKING);
        return true;
    case PLACEMENT_OWN_PART:
        newcomers->leaving = *place;
        newcomers_ask_group(newcomers, place->shard_id, NEWCOMERS_PARTING);
        return true;
    case PLACEMENT_OWN_DISCARD:
        newcomers->opening.shard = (struct runtime_shard){
            .shard_id = place->shard_id, .gone_replica_id = own.replica_id};
        newcomers_retire(newcomers);
        return true;
    }
    UNREACHABLE();
}

static void newcomers_look(struct newcomers *newcomers, const struct directory *directory)
{
    const struct shard_host *host = runtime_host(newcomers->runtime, newcomers->loop);
    for (size_t i = 0; i < host_replica_count(host); i++) {
        const struct replica *replica = host_replica_at(host, i);
        const struct directory_place gone = {.shard_id = replica_shard_id(replica),
                                             .replica_id = replica_id(replica),
                                             .node_id = newcomers->node_id,
                                             .leaving = true,
                                             .let_go = true};
        if (directory_replica_forgotten(directory, gone.shard_id, gone.replica_id) &&
            newcomers_begin(newcomers, directory, &gone)) {
            return;
        }
    }
    for (size_t i = 0; i < directory->place_count; i++) {
        size_t at = newcomers->next_place++ % directory->place_count;
        if (newcomers_begin(newcomers, directory, &directory->places[at])) {
            return;
        }
    }
}

/* Has the group taken the new replica in? Then what was here is of no use any more. */
static void newcomers_heard(struct newcomers *newcomers)
{
    struct runtime_opening *opening = &newcomers->opening;
    struct placement_group group;
    if (newcomers->call.status != STATUS_OK) {
        newcomers_rest(newcomers, NEWCOMERS_PAUSE_MS);
        return;
    }
    tend_see(newcomers->answer.replica, &group);
    if (!placement_may_open(&group, opening->shard.replica_id)) {
        newcomers_rest(newcomers, NEWCOMERS_PAUSE_MS);
        return;
    }
    arena_reset(&newcomers->arena);
    newcomers_retire(newcomers);
}

static void newcomers_opened(struct runtime_opening *opening, enum status status,
                             const struct problem *problem)
{
    struct newcomers *newcomers = CONTAINER_OF(opening, struct newcomers, opening);
    if (status == STATUS_OK && opening->shard.replica_id != 0) {
        log_event(LOG_INFO, "a replica begins to learn",
                  LOG_U64("shard", opening->shard.shard_id),
                  LOG_U64("replica", opening->shard.replica_id));
    } else if (status != STATUS_OK) {
        log_event(LOG_ERROR, "a replica was not opened",
                  LOG_U64("shard", opening->shard.shard_id),
                  LOG_STRING("why", problem->message), LOG_STATUS(status));
    }
    newcomers_rest(newcomers,
                   status == STATUS_OK ? NEWCOMERS_PAUSE_MS : NEWCOMERS_FAILED_MS);
}

static void newcomers_clear(struct newcomers *newcomers)
{
    const struct shard_host *host = runtime_host(newcomers->runtime, newcomers->loop);
    if (!host_retiring(host, newcomers->opening.shard.shard_id)) {
        newcomers->state = NEWCOMERS_OPENING;
        newcomers->opening.opened = newcomers_opened;
        runtime_open(newcomers->runtime, &newcomers->opening);
    }
}

bool newcomers_idle(const struct newcomers *newcomers)
{
    return newcomers->state == NEWCOMERS_IDLE;
}

void newcomers_tick(struct newcomers *newcomers, struct moment now,
                    const struct directory *directory)
{
    newcomers->now_us = now.monotonic_us;
    switch (newcomers->state) {
    case NEWCOMERS_IDLE:
        if (now.monotonic_us >= newcomers->next_us) {
            newcomers_look(newcomers, directory);
        }
        break;
    case NEWCOMERS_NAMING:
        if (atomic_load(&newcomers->answered)) {
            newcomers_rest(newcomers, NEWCOMERS_PAUSE_MS);
        }
        break;
    case NEWCOMERS_ASKING:
        if (atomic_load(&newcomers->answered)) {
            newcomers_heard(newcomers);
        }
        break;
    case NEWCOMERS_PARTING:
        if (atomic_load(&newcomers->answered)) {
            newcomers_part(newcomers);
        }
        break;
    case NEWCOMERS_CLEARING:
        newcomers_clear(newcomers);
        break;
    case NEWCOMERS_OPENING:
        break;
    }
}
