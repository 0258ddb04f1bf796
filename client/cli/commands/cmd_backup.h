/* SPDX-License-Identifier: Apache-2.0 */
/* What the souk backup commands share. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_BACKUP_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_BACKUP_H

#include "client/cli/backup/transfer.h"

/* These return false after they have said what is wrong. The second is for the first argument of a command
 * that writes on a schedule. */
bool backup_location(struct cli *cli, size_t argument, struct location *out_location);
bool backup_scheduled_location(struct cli *cli, struct location *out_location);
/* Finds a wrong location before anything is written. It need not exist yet. */
MUST_USE enum status backup_probe(const struct location *location, bool *out_has_single,
                                  struct problem *problem);
/* souk backup run. `interlude` may be NULL. */
enum command_exit backup_run(struct cli *cli, const struct backup_interlude *interlude);

#endif
