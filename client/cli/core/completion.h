/* SPDX-License-Identifier: Apache-2.0 */
/* Completion scripts for shells. */
#ifndef SOUK_CLIENT_CLI_CORE_COMPLETION_H
#define SOUK_CLIENT_CLI_CORE_COMPLETION_H

#include "client/cli/core/command.h"

void completion_bash(const struct command_table *table, FILE *out);
void completion_zsh(const struct command_table *table, FILE *out);

#endif
