/* SPDX-License-Identifier: Apache-2.0 */
/* What the rows of the SKU, product, location and customer commands refer to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_CATALOG_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_CATALOG_H

#include "client/cli/commands/rpc_command.h"

enum command_exit cli_sku_get(struct cli *cli);
enum command_exit cli_sku_tracking(struct cli *cli);
enum command_exit cli_customer_consent(struct cli *cli);

binding_reader bind_attribute;   /* NAME=VALUE */
binding_reader bind_axis;        /* NAME=VALUE,... */
binding_reader bind_kit;         /* SKU[:QTY],... */
binding_reader bind_category;    /* A/B/C */
binding_reader bind_categories;  /* A/B;C/D */
binding_reader bind_lists;       /* NAME=A,B;... */
binding_reader bind_coordinates; /* --latitude and --longitude */
binding_reader bind_consent;
rpc_command_show sku_show_generated;

#endif
