/* SPDX-License-Identifier: Apache-2.0 */
/* souk price */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_PRICE_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_PRICE_H

#include "client/cli/core/cli.h"

enum command_exit cli_price_quote(struct cli *cli);
enum command_exit cli_price_redemptions(struct cli *cli);

/* A souk.v1.ItemPrice as commands print it, with decimal amounts. */
json_t *price_shown(const json_t *price);
/* The same for the `prices` of a message. */
json_t *prices_shown(const json_t *message);
/* A souk.v1.Redemption as a row of these columns, or else for JSON. */
json_t *redemption_shown(const json_t *redemption, bool table);
extern const struct output_column redemption_columns[];

#endif
