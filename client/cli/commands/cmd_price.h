/* SPDX-License-Identifier: Apache-2.0 */
/* What the rows of the price commands refer to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_PRICE_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_PRICE_H

#include "client/cli/commands/rpc_command.h"

binding_reader bind_quote_line; /* SKU[:QTY] */
binding_reader bind_removed_currency;
rpc_command_check price_check_quote, price_check_redemptions, price_check_write;
rpc_command_show price_show_quote, price_show_redemptions, price_show_list,
    price_show_history;

enum command_exit cli_price_codes(struct cli *cli);

enum command_exit cli_import_codes(struct cli *cli);

#endif
