/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the command or option that a mistyped word most likely means. */
#ifndef SOUK_CLIENT_CLI_CORE_SUGGEST_H
#define SOUK_CLIENT_CLI_CORE_SUGGEST_H

#include "client/cli/core/command.h"

/* Both return NULL if nothing is close. `parent` and `command` are NULL at the top. */
const char *suggest_command(const struct command_table *table,
                            const struct command *parent, const char *word);
const char *suggest_option(const struct command_table *table,
                           const struct command *command, const char *name, size_t size);

#endif
