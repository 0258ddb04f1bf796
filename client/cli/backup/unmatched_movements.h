/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The journal reads movements after orders, so its last file may have a shipment or a return whose order does not
 * show it yet. The shop will report that again. A replay therefore reverses such movements at its end.
 */
#ifndef SOUK_CLIENT_CLI_BACKUP_UNMATCHED_MOVEMENTS_H
#define SOUK_CLIENT_CLI_BACKUP_UNMATCHED_MOVEMENTS_H

#include "client/cli/backup/page_text.h"

/* `unmatched` is an object that starts empty. A segment's movements must come before its orders. */
void unmatched_movements_follow(json_t *unmatched, const struct journal_change *change);
/* Forgets those from well before the time up to which the journal has all orders. */
void unmatched_movements_expire(json_t *unmatched, int64_t complete_ms);
/* Returns a new array with one page for each reversal. */
json_t *unmatched_movements_pages(json_t *unmatched);

#endif
