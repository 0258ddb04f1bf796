/* SPDX-License-Identifier: Apache-2.0 */
/* What the rows of the stock commands refer to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_STOCK_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_STOCK_H

#include "client/cli/commands/rpc_command.h"

enum command_exit cli_stock_get(struct cli *cli);

binding_reader bind_delta, bind_on_hand, bind_moved_quantity;
binding_reader bind_stock_place; /* LOCATION[/BUCKET] */
binding_reader bind_allotment;   /* CHANNEL=UNITS or CHANNEL=PERCENT% */
rpc_command_check stock_check_list, stock_check_set, stock_check_movements;
rpc_command_filter stock_is_at_location;
rpc_command_show stock_show_list, stock_show_availability, stock_show_write,
    stock_show_move, stock_show_allotments, stock_show_count, stock_show_block;
void stock_explain_no_movements(struct cli *cli);

#endif
