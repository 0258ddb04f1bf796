/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of segments and triggers. */
#ifndef SOUK_CLIENT_CLI_CMD_SEGMENT_H
#define SOUK_CLIENT_CLI_CMD_SEGMENT_H

#include "client/cli/commands/rpc_command.h"

enum command_exit cli_segment_of(struct cli *cli);
rpc_command_check segment_check_members;
enum command_exit cli_trigger_watch(struct cli *cli);

/* A JSON array of souk.v1.Trigger, as commands show it. */
json_t *trigger_rows(const char *json);
/* The table of such rows, if there are any. */
void trigger_print(const json_t *rows);

#endif
