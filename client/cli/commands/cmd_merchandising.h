/* SPDX-License-Identifier: Apache-2.0 */
/* souk merchandising get */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_MERCHANDISING_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_MERCHANDISING_H

#include "client/cli/core/cli.h"

enum command_exit cli_merchandising_get(struct cli *cli);

#endif
