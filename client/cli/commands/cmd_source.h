/* SPDX-License-Identifier: Apache-2.0 */
/* The commands about stream sources. */
#ifndef SOUK_CLIENT_CLI_CMD_SOURCE_H
#define SOUK_CLIENT_CLI_CMD_SOURCE_H

#include "client/cli/core/cli.h"

enum command_exit cli_source_list(struct cli *cli);
enum command_exit cli_source_delete(struct cli *cli);

#endif
