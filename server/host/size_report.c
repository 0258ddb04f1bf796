/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/size_report.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"

/* Every replica counts, so a new leader goes on with the same rate. */
struct write_rate {
    uint64_t replica_id;
    uint64_t since_us;
    uint64_t commands; /* applied by then */
    uint64_t per_s;
};

void size_report_close(struct size_report *report)
{
    free(report->rates);
    memset(report, 0, sizeof *report);
}

static bool report_leads(const struct replica *replica)
{
    return replica_kind(replica) != REPLICA_DIRECTORY &&
           replica_leader(replica) == replica_id(replica);
}

bool size_report_due(const struct size_report *report, const struct shard_host *host,
                     const struct directory *directory, uint64_t node_id, uint64_t now_us)
{
    const struct directory_node *node = directory_find_node(directory, node_id);
    if (directory->generation == 0 || node == NULL) {
        return false;
    }
    bool due = now_us >= report->due_us || node->capacity.memory_bytes == 0;
    for (size_t i = 0; i < host_replica_count(host) && !due; i++) {
        const struct replica *replica = host_replica_at(host, i);
        due = report_leads(replica) &&
              directory_voting_places(directory, replica_shard_id(replica)) > 0 &&
              sizes_find(&directory->sizes, replica_shard_id(replica)) == NULL;
    }
    return due;
}

static uint64_t report_writes_per_s(struct size_report *report,
                                    const struct replica_status *status,
                                    const struct shard_size *recorded, uint64_t now_us)
{
    size_t before = report->rate_capacity;
    memory_reserve((void **)&report->rates, &report->rate_capacity,
                   (size_t)status->shard_id + 1, sizeof *report->rates);
    memset(report->rates + before, 0,
           (report->rate_capacity - before) * sizeof *report->rates);
    struct write_rate *rate = &report->rates[status->shard_id];
    if (rate->replica_id != status->replica_id ||
        status->commands_applied < rate->commands) {
        *rate = (struct write_rate){status->replica_id, now_us, status->commands_applied,
                                    recorded != NULL ? recorded->writes_per_s : 0};
    } else if (now_us >= rate->since_us + SIZE_REPORT_RATE_US) {
        uint64_t per_s = (status->commands_applied - rate->commands) * 1000000 /
                         (now_us - rate->since_us);
        rate->per_s = (rate->per_s * (SIZE_REPORT_RATE_SMOOTHING - 1) + per_s) /
                      SIZE_REPORT_RATE_SMOOTHING;
        rate->since_us = now_us;
        rate->commands = status->commands_applied;
    }
    return rate->per_s;
}

bool size_report_make(struct size_report *report, const struct shard_host *host,
                      const struct directory *directory, uint64_t now_us,
                      struct directory_command *command)
{
    command->kind = DIRECTORY_REPORT;
    command->sizes = report->sizes;
    command->size_count = 0;
    report->due_us = now_us + SIZE_REPORT_US;
    for (size_t i = 0; i < host_replica_count(host); i++) {
        const struct replica *replica = host_replica_at(host, i);
        struct replica_status status;
        if (replica_kind(replica) == REPLICA_DIRECTORY) {
            continue;
        }
        replica_status(replica, &status);
        const struct shard_size *recorded =
            sizes_find(&directory->sizes, status.shard_id);
        struct shard_size size = size_report_memory(&status);
        size.writes_per_s = report_writes_per_s(report, &status, recorded, now_us);
        if (report_leads(replica) && command->size_count < SIZE_REPORT_SHARDS_MAX) {
            size.disk_bytes = replica_disk_bytes(replica);
            report->sizes[command->size_count] = size;
            command->size_count += shard_size_differs(recorded, &size);
        }
    }
    return command->size_count > 0 ||
           node_capacity_differs(
               directory_find_node(directory, command->node_id)->capacity,
               command->capacity);
}

struct shard_size size_report_memory(const struct replica_status *status)
{
    const struct shard_usage *usage = &status->usage;
    /* A customer shard is split by this sum, and its request ids only fill what the budget leaves. */
    const uint64_t request_bytes = status->kind == REPLICA_SKU ? usage->request_bytes : 0;
    return (struct shard_size){.shard_id = status->shard_id,
                               .memory_bytes = usage->fixed_bytes +
                                               usage->evidence_bytes + request_bytes +
                                               usage->ended_bytes,
                               .fixed_bytes = usage->fixed_bytes};
}
