/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a node tells the directory for placement (shard/placement/sizes.h): its capacity, and the
 * sizes of the shards that one of its hosts leads. The conductor drives it from timers, the
 * simulator from events. Pure; belongs to the host's thread.
 */
#ifndef SOUK_SERVER_HOST_SIZE_REPORT_H
#define SOUK_SERVER_HOST_SIZE_REPORT_H

#include "server/host/shard_host.h"
#include "shard/placement/directory.h"

enum {
    SIZE_REPORT_SHARDS_MAX = 128,           /* in one command; the others follow */
    SIZE_REPORT_US = 2 * 1000 * 1000,       /* between measurements */
    SIZE_REPORT_RATE_US = 60 * 1000 * 1000, /* over which writes are counted */
    SIZE_REPORT_RATE_SMOOTHING = 4,         /* such windows */
};

/* A zeroed struct is ready for use. */
struct size_report {
    struct write_rate *rates; /* by shard id */
    size_t rate_capacity;
    uint64_t due_us;
    struct shard_size sizes[SIZE_REPORT_SHARDS_MAX];
};

void size_report_close(struct size_report *report);
/* Is it time to measure? Always, while the planner lacks a figure that this host can give. */
bool size_report_due(const struct size_report *report, const struct shard_host *host,
                     const struct directory *directory, uint64_t node_id,
                     uint64_t now_us);
/*
 * Measures. `command` comes with the node's id and capacity, and is completed with sizes that
 * last until the next call. False: the directory's figures will do, so it need not be proposed.
 */
bool size_report_make(struct size_report *report, const struct shard_host *host,
                      const struct directory *directory, uint64_t now_us,
                      struct directory_command *command);

/* The size of a replica, without its disk and writes. */
struct shard_size size_report_memory(const struct replica_status *status);

#endif
