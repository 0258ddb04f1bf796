/* SPDX-License-Identifier: Apache-2.0 */
/* Derives the thread counts that the settings leave open from the cores that a node may use. */
#ifndef SOUK_SERVER_NODE_THREAD_COUNTS_H
#define SOUK_SERVER_NODE_THREAD_COUNTS_H

#include <stdint.h>

#include "shard/base/setting.h"

/* The cores of the affinity mask, or fewer if the cgroup's CPU quota says so. At least 1. */
unsigned thread_counts_cores(void);
/* Fills in rpc_workers, shard_loops and search_workers where they are automatic. Pure. */
void thread_counts_derive(struct settings *settings, unsigned cores,
                          uint64_t budget_bytes);

#endif
