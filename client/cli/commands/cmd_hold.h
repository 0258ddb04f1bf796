/* SPDX-License-Identifier: Apache-2.0 */
/* What the rows of the hold commands refer to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_HOLD_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_HOLD_H

#include "client/cli/commands/rpc_command.h"

binding_reader bind_hold_line; /* SKU[:QTY][@LOCATION] */
binding_reader bind_edit_line; /* the same, after the word add or remove */
binding_reader bind_ttl;
binding_reader bind_order_states; /* STATE,... */
rpc_command_check hold_check_create, hold_check_list, hold_check_extend, hold_check_lines;
rpc_command_check hold_check_buyer, hold_check_quote;
enum command_exit cli_hold_buyers(struct cli *cli);
rpc_command_filter hold_has_state;
void hold_explain_create(const struct cli *cli);
bool hold_amend_create(const struct cli *cli, json_t *request);

#endif
