/* SPDX-License-Identifier: Apache-2.0 */
/* The reference of all commands. */
#ifndef SOUK_CLIENT_CLI_CORE_MANUAL_H
#define SOUK_CLIENT_CLI_CORE_MANUAL_H

#include "client/cli/core/command.h"

/* Writes the man page. */
void manual_man(const struct command_table *table, const char *version, FILE *out);
/* Writes docs/cli.md. */
void manual_markdown(const struct command_table *table, FILE *out);

#endif
