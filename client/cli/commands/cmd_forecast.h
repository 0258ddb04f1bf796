/* SPDX-License-Identifier: Apache-2.0 */
/* What `souk stock forecast` and `souk stock review` share. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_FORECAST_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_FORECAST_H

#include "client/cli/core/cli.h"

/* Adds the forecast options to the request. False: a usage error has been reported. */
bool cli_forecast_options(struct cli *cli, json_t *request);
/* For qsort over pointers to rows: by SKU, then by location. */
int cli_forecast_compare(const void *left, const void *right);
/* A new array of the same rows. */
json_t *cli_forecast_sorted(const json_t *rows,
                            int (*compare)(const void *, const void *));

#endif
