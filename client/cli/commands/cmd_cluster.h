/* SPDX-License-Identifier: Apache-2.0 */
/* What the rows of souk cluster, souk shard and souk node refer to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_CLUSTER_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_CLUSTER_H

#include "client/cli/commands/rpc_command.h"

/* The number of a node or shard. `words` is the name of the argument. */
binding_reader bind_cluster_number;

rpc_command_show cluster_show_finalized;
rpc_command_show cluster_show_init;
rpc_command_show node_show;
rpc_command_show shard_show_change;
rpc_command_show shard_show_status;
rpc_command_show shard_show_verified;
rpc_command_check shard_check_status;

/* Removes a node or a replica, after a confirmation if that is risky. */
enum command_exit cli_cluster_remove(struct cli *cli);
enum command_exit cli_shard_change(struct cli *cli);
enum command_exit cli_node(struct cli *cli);

#endif
