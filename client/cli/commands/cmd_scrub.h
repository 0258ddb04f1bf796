/* SPDX-License-Identifier: Apache-2.0 */
/* souk cluster scrub, and its part in souk shard verify. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_SCRUB_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_SCRUB_H

#include "client/cli/core/cli.h"

enum command_exit cli_cluster_scrub(struct cli *cli);
/* Scrubs the nodes of these rows for a few seconds, and adds "damaged_files" to the rows of those with
 * damage. Says what is damaged or not yet checked. False if anything is damaged. */
bool scrub_replicas(struct cli *cli, json_t *replicas);

#endif
