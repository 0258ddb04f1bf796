/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reading without the leader: what was committed when a majority of a group was asked.
 *
 * Every committed entry lies in the logs of a majority, and any two majorities have a replica
 * in common. So nothing that was committed before the first of them was asked has an index
 * above the last one of their logs, and whoever has applied so much answers no older than the
 * leader would have. (Charapko et al., Linearizable Quorum Reads in Paxos, 2019.)
 *
 * Pure; any thread.
 */
#ifndef SOUK_SERVER_HOST_QUORUM_INDEX_H
#define SOUK_SERVER_HOST_QUORUM_INDEX_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/replica/work.h"

/* False: these are no majority of each configuration among theirs that may be in force. Each
 * replica appears once. */
bool quorum_index(const struct replica_status *const *heard, uint32_t count,
                  uint64_t *out_index);

#endif
