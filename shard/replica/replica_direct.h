/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads that a replica serves at once or not at all, for a caller that asks many shards in a row
 * (server/host/multi_read.h). They join no queue of the replica.
 *
 * Owner: the thread of the replica's host.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_DIRECT_H
#define SOUK_SHARD_REPLICA_REPLICA_DIRECT_H

#include "shard/replica/replica_position.h"

/* Whether the replica is not frozen and has applied `at`. Without an index, it has to be the
 * shard's only member. Accepts NULL. */
bool replica_direct_ready(const struct replica *replica, const struct read_index *at);
/* Serves a read of the state machine at a replica that is ready, and sets its answer and stamp.
 * False: it needs the leader, or more than one slice (`read->slicing.more`). */
MUST_USE bool replica_direct_read(struct replica *replica, struct moment now,
                                  const struct read_index *at, struct replica_read *read);

#endif
