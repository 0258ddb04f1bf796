/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the segments of a journal continue a backup and each other. */
#ifndef SOUK_CLIENT_CLI_BACKUP_JOURNAL_CHECK_H
#define SOUK_CLIENT_CLI_BACKUP_JOURNAL_CHECK_H

#include "client/cli/backup/holdings.h"

/* Positions are JournalPosition messages. Whether `ends` leave no gap before any of `positions`. */
bool positions_reach(const json_t *ends, const json_t *positions);
/* Keeps the furthest position of each feed and range. */
void positions_advance(json_t *ends, json_t *position);

/* Reads the segments that follow the backup, if its timeline has any. SEQUENCE_GAP, CHECKSUM, IO. */
MUST_USE enum status journal_check(const struct location *location,
                                   const struct holdings *holdings,
                                   const struct backup_name *backup,
                                   const struct backup_header *header,
                                   struct problem *problem);

#endif
