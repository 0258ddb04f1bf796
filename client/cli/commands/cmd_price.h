/* SPDX-License-Identifier: Apache-2.0 */
/* What the rows of the price commands refer to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_PRICE_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_PRICE_H

#include "client/cli/commands/rpc_command.h"

binding_reader bind_quote_line; /* SKU[:QTY] */
rpc_command_check price_check_quote, price_check_redemptions;
rpc_command_show price_show_quote, price_show_redemptions;

#endif
