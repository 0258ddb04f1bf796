/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/reporter.h"

#include <stdlib.h>

#include "server/host/size_report.h"
#include "shard/base/feature_level.h"
#include "shard/base/memory.h"
#include "shard/replica/command.h"

enum {
    REPORTER_CALL_US = 2 * 1000 * 1000,
};

struct reporter {
    struct runtime *runtime;
    unsigned loop;
    uint64_t node_id;
    uint64_t memory_bytes;
    uint64_t checked_version; /* of the directory, for DIRECTORY_FORGET */
    struct size_report report;
    _Atomic(bool) proposing; /* the call ends on the directory's loop */
    struct shard_call call;
    struct arena arena;
    struct slice command;
    struct replica_outcome outcome;
};

struct reporter *reporter_new(struct runtime *runtime, unsigned loop, uint64_t node_id,
                              uint64_t memory_bytes)
{
    struct reporter *reporter = memory_zalloc(sizeof *reporter);
    reporter->runtime = runtime;
    reporter->loop = loop;
    reporter->node_id = node_id;
    reporter->memory_bytes = memory_bytes;
    arena_init(&reporter->arena, NULL, 0, 0);
    return reporter;
}

void reporter_free(struct reporter *reporter)
{
    if (reporter != NULL) {
        size_report_close(&reporter->report);
        arena_close(&reporter->arena);
        free(reporter);
    }
}

static void reporter_done(struct shard_call *call)
{
    atomic_store(&CONTAINER_OF(call, struct reporter, call)->proposing, false);
}

/* If it fails, the directory stays as it is, and a later tick proposes again. */
static void reporter_propose(struct reporter *reporter, struct moment now,
                             const struct directory_command *command)
{
    arena_reset(&reporter->arena);
    if (command_encode_directory(command, &reporter->arena, &reporter->command) !=
        STATUS_OK) {
        return;
    }
    shard_call_init_propose(&reporter->call, DIRECTORY_SHARD_ID, &reporter->command, 1,
                            &reporter->outcome);
    reporter->call.arena = &reporter->arena;
    reporter->call.deadline_us = now.monotonic_us + REPORTER_CALL_US;
    reporter->call.done = reporter_done;
    atomic_store(&reporter->proposing, true);
    if (runtime_submit(reporter->runtime, &reporter->call) != STATUS_OK) {
        reporter_done(&reporter->call);
    }
}

static uint64_t capacity_clamp(uint64_t bytes)
{
    return bytes < SIZES_BYTES_MAX ? bytes : SIZES_BYTES_MAX;
}

/* Every node keeps the item counts of all shards, whichever replicas it has. */
static struct node_capacity reporter_capacity(const struct reporter *reporter)
{
    uint64_t count_bytes = runtime_degrees_bytes(reporter->runtime);
    uint64_t memory_bytes =
        reporter->memory_bytes > count_bytes ? reporter->memory_bytes - count_bytes : 1;
    return (struct node_capacity){
        capacity_clamp(memory_bytes),
        capacity_clamp(runtime_disk_capacity(reporter->runtime))};
}

static bool reporter_forgets(struct reporter *reporter, const struct shard_host *host,
                             const struct directory *directory)
{
    const struct replica *replica = host_replica(host, DIRECTORY_SHARD_ID);
    if (replica == NULL || replica_leader(replica) != replica_id(replica) ||
        reporter->checked_version == directory->version) {
        return false;
    }
    reporter->checked_version = directory->version;
    return directory_forget_due(directory);
}

void reporter_tick(struct reporter *reporter, struct moment now,
                   const struct directory *directory)
{
    const struct shard_host *host = runtime_host(reporter->runtime, reporter->loop);
    if (atomic_load(&reporter->proposing) ||
        runtime_cluster_level(reporter->runtime) < FEATURE_LEVEL_3) {
        return;
    }
    if (reporter_forgets(reporter, host, directory)) {
        reporter_propose(reporter, now,
                         &(struct directory_command){.kind = DIRECTORY_FORGET,
                                                     .expected = directory->version});
    } else if (size_report_due(&reporter->report, host, directory, reporter->node_id,
                               now.monotonic_us)) {
        struct directory_command command = {.node_id = reporter->node_id,
                                            .capacity = reporter_capacity(reporter)};
        if (size_report_make(&reporter->report, host, directory, now.monotonic_us,
                             &command)) {
            reporter_propose(reporter, now, &command);
        }
    }
}
