/* SPDX-License-Identifier: Apache-2.0 */
/* The commands about what a recovery left reserved for no hold. */
#ifndef SOUK_CLIENT_CLI_CMD_ORPHAN_H
#define SOUK_CLIENT_CLI_CMD_ORPHAN_H

#include "client/cli/core/cli.h"

enum command_exit cli_hold_orphans(struct cli *cli);
enum command_exit cli_hold_release_orphans(struct cli *cli);

/* Appends a row for each line of each orphan. Fails as cli_rpc_try. */
enum command_exit orphans_list(struct cli *cli, json_t *rows);
/* Takes the reference to `rows`. */
void orphans_show(struct cli *cli, json_t *rows);

#endif
