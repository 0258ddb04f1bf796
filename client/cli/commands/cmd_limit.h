/* SPDX-License-Identifier: Apache-2.0 */
/* What the row of souk limit set refers to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_LIMIT_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_LIMIT_H

#include "client/cli/core/binding.h"

binding_reader bind_limit_value;
enum command_exit cli_limit_set(struct cli *cli);

#endif
