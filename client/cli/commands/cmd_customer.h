/* SPDX-License-Identifier: Apache-2.0 */
/* What the rows of a customer's export, erasure and events refer to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_CUSTOMER_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_CUSTOMER_H

#include "client/cli/commands/rpc_command.h"

enum command_exit cli_customer_export(struct cli *cli);
enum command_exit cli_customer_erase(struct cli *cli);
binding_reader bind_actor; /* as visitor_id with --visitor */
rpc_command_show customer_show_erased;

binding_reader bind_event_kind;
binding_reader bind_event_time;
/* The bindings fill one event, with an array of SKUs. This makes an event of each SKU. */
rpc_command_check events_check;
rpc_command_show events_show;

#endif
