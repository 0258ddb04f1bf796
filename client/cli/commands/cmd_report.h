/* SPDX-License-Identifier: Apache-2.0 */
/* souk report and souk experiment. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_REPORT_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_REPORT_H

#include "client/cli/core/cli.h"

enum command_exit cli_report(struct cli *cli);
enum command_exit cli_experiment_variant(struct cli *cli);

#endif
