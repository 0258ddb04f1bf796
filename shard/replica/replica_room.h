/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a leader has room for new writes, for status reports. On the replica's thread. */
#ifndef SOUK_SHARD_REPLICA_REPLICA_ROOM_H
#define SOUK_SHARD_REPLICA_REPLICA_ROOM_H

#include "shard/base/status.h"

struct replica;

/* The status with which admission would now reject a hold or a profile write with a new request id,
 * a full disk aside. OK on a follower and in the directory's group. */
enum status replica_room(const struct replica *replica);

#endif
