/* SPDX-License-Identifier: Apache-2.0 */
/* The directory that a restored cluster starts with. Pure. */
#ifndef SOUK_SERVER_RESTORE_FIRST_PLACEMENT_H
#define SOUK_SERVER_RESTORE_FIRST_PLACEMENT_H

#include "shard/backup/backup_format.h"
#include "shard/placement/directory.h"
#include "shard/raft/members.h"

/* Fills an empty layout with the backup's data shards. Its revision is 0 if they are those of a new
 * store. */
void first_layout(const struct backup_header *header, struct layout *out_layout);
/* Fills an initialised directory with the nodes (names, zones and addresses count; they get ids from
 * 1), the spec, and the places that the planner would reach. INVALID: it cannot reach the spec. */
MUST_USE enum status first_placement(const struct backup_header *header,
                                     const struct spec *spec,
                                     const struct directory_node *nodes,
                                     size_t node_count, struct directory *out,
                                     struct problem *problem);
/* The Raft members that a group is born with. */
void first_members(const struct directory *directory, uint64_t shard_id,
                   struct raft_members *out_members);

#endif
