/* SPDX-License-Identifier: Apache-2.0 */
/* The RPCs know a node by its id, and operators by its --name. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_NODE_NAMES_H
#define SOUK_CLIENT_CLI_COMMANDS_NODE_NAMES_H

#include "client/cli/core/cli.h"

/* A new array of the cluster's nodes. NULL if the server does not tell, which leaves ids as they are. */
json_t *node_names_fetch(struct cli *cli);
/* Borrowed from `nodes`; NULL if the node has no name. */
const char *node_names_find(const json_t *nodes, int64_t node_id);
/* Gives each row with a named "node_id" a "node_name". A table shows the name instead of the id. */
void node_names_add(const struct cli *cli, const json_t *nodes, json_t *rows);

/* Calls `run` with the node's id in place of the last argument, if that is a name. A number is
 * always an id. */
enum command_exit node_names_run(struct cli *cli, enum command_exit (*run)(struct cli *));

#endif
