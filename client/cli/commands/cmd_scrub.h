/* SPDX-License-Identifier: Apache-2.0 */
/* souk cluster scrub, and its part in souk shard verify. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_SCRUB_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_SCRUB_H

#include "client/cli/core/cli.h"

enum command_exit cli_cluster_scrub(struct cli *cli);
/* Scrubs the nodes of these rows unless --no-scrub is given, and adds "scrubbed" and any "damaged_files"
 * to the rows. False if a file is damaged, or a node whose release can scrub did not finish. */
bool scrub_replicas(struct cli *cli, json_t *replicas);

#endif
