/* SPDX-License-Identifier: Apache-2.0 */
/* The commands for a customer's links, sub-profiles and preferences. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_PERSONA_H
#define SOUK_CLIENT_CLI_COMMANDS_PERSONA_H

#include "client/cli/core/cli.h"

enum command_exit cli_persona_delete_profile(struct cli *cli);
enum command_exit cli_persona_get(struct cli *cli);
enum command_exit cli_persona_link(struct cli *cli);
enum command_exit cli_persona_merge(struct cli *cli);
enum command_exit cli_persona_prefer(struct cli *cli);
enum command_exit cli_persona_unlink(struct cli *cli);
enum command_exit cli_persona_unprefer(struct cli *cli);

/* Prints a souk.v1.Persona as a table. */
void persona_print(struct cli *cli, const json_t *persona);

#endif
