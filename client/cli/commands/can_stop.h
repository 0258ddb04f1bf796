/* SPDX-License-Identifier: Apache-2.0 */
/* souk cluster can-stop. It reads only fields of GetCluster that every release reports. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CAN_STOP_H
#define SOUK_CLIENT_CLI_COMMANDS_CAN_STOP_H

#include "client/cli/core/cli.h"

/* Returns a new array with a {"shard_id", "reason"} for each shard of the GetCluster response
 * that might have no majority without the node. */
json_t *can_stop_obstacles(const json_t *cluster, int64_t node_id);

enum command_exit cli_cluster_can_stop(struct cli *cli);

#endif
