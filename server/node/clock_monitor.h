/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the node's steady clock across restarts, and reports clocks that disagree. */
#ifndef SOUK_SERVER_NODE_CLOCK_MONITOR_H
#define SOUK_SERVER_NODE_CLOCK_MONITOR_H

#include "shard/base/setting.h"
#include "shard/replica/work.h"

struct cluster;

/* In the data directory: the boot id and the steady clock's state. It may be lost or deleted. */
#define CLOCK_FILE_NAME "clock"

/* Once the data directory is locked, and before a replica opens. Starts a thread. */
struct clock_monitor *clock_monitor_start(const struct settings *settings,
                                          struct cluster *cluster);
void clock_monitor_stop(struct clock_monitor *monitor); /* NULL is fine */

/* Over one round of the node's replicas. Zeroed at first. */
struct clock_skew {
    int64_t follower_ms;
    int64_t log_ahead_ms;
    bool warned_of_follower;
    bool warned_of_log;
};

void clock_skew_add(struct clock_skew *skew, const struct replica_status *status);
/* Sets the gauges, logs what has begun to be wrong, and begins the next round. */
void clock_skew_publish(struct clock_skew *skew);

#endif
