/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/thread_counts.h"

#include <sched.h>
#include <unistd.h>

#include "server/node/cgroup.h"

/* The rest of the cores is for the log, RocksDB and the kernel. */
enum {
    RPC_EIGHTHS = 3,
    LOOP_EIGHTHS = 2,
    SEARCH_EIGHTHS = 2,
    WORKERS_MAX = 16,
    LOOPS_MAX = 8,
    LOOP_BUDGET_BYTES = 1 << 30, /* each loop has its own queues and batches */
};

unsigned thread_counts_cores(void)
{
    cpu_set_t set;
    long cores = sched_getaffinity(0, sizeof set, &set) == 0
                     ? CPU_COUNT(&set)
                     : sysconf(_SC_NPROCESSORS_ONLN);
    uint64_t quota = cgroup_core_limit("/proc/self/cgroup", "/sys/fs/cgroup");
    cores = cores > 1 ? cores : 1;
    return quota < (uint64_t)cores ? (unsigned)quota : (unsigned)cores;
}

static int64_t share_of(unsigned cores, uint64_t eighths, uint64_t most)
{
    uint64_t count = (cores * eighths + 4) / 8;
    count = count < most ? count : most;
    return count > 1 ? (int64_t)count : 1;
}

void thread_counts_derive(struct settings *settings, unsigned cores,
                          uint64_t budget_bytes)
{
    uint64_t affordable = budget_bytes / LOOP_BUDGET_BYTES;
    if (settings->rpc_workers == 0) {
        settings->rpc_workers = share_of(cores, RPC_EIGHTHS, WORKERS_MAX);
    }
    if (settings->shard_loops == 0) {
        settings->shard_loops = share_of(cores, LOOP_EIGHTHS,
                                         affordable < LOOPS_MAX ? affordable : LOOPS_MAX);
    }
    if (settings->search_workers < 0) {
        settings->search_workers = share_of(cores, SEARCH_EIGHTHS, WORKERS_MAX);
    }
}
