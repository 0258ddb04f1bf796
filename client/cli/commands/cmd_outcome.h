/* SPDX-License-Identifier: Apache-2.0 */
/* What the row of souk outcome refers to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_OUTCOME_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_OUTCOME_H

#include "client/cli/commands/rpc_command.h"

rpc_command_check outcome_check;
rpc_command_show outcome_show;

#endif
