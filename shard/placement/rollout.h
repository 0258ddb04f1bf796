/* SPDX-License-Identifier: Apache-2.0 */
/* How far a cluster is from its spec, for status output. Pure; any thread. */
#ifndef SOUK_SHARD_PLACEMENT_ROLLOUT_H
#define SOUK_SHARD_PLACEMENT_ROLLOUT_H

#include "shard/placement/placement_step.h"

/* A group without members is one whose leader did not answer. */

/* Does a data shard have fewer responsive voters than the spec asks for? False without one. */
bool rollout_under_replicated(const struct directory *directory,
                              const struct placement_group *group);
/* Is a data shard led by another replica than the preferred one? False while paused. */
bool rollout_misled(const struct directory *directory,
                    const struct placement_group *group);
/* Do exactly the chosen nodes vote in the directory's group, and have removed nodes left it? */
bool rollout_directory_settled(const struct directory *directory,
                               const struct placement_group *group);
/* As NodePlacement.state in cluster.proto. */
const char *rollout_node_state(const struct directory *directory,
                               const struct directory_node *node);

#endif
