/* SPDX-License-Identifier: Apache-2.0 */
/* The text of --help. */
#ifndef SOUK_CLIENT_CLI_CORE_HELP_H
#define SOUK_CLIENT_CLI_CORE_HELP_H

#include "client/cli/core/command.h"

/* Writes the help of one command or group; NULL is the top. */
void command_help(const struct command_table *table, const struct command *command,
                  FILE *out);

#endif
