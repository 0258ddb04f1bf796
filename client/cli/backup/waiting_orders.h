/* SPDX-License-Identifier: Apache-2.0 */
/* Sets backordered orders aside, so that a replay first serves those that had their units. */
#ifndef SOUK_CLIENT_CLI_BACKUP_WAITING_ORDERS_H
#define SOUK_CLIENT_CLI_BACKUP_WAITING_ORDERS_H

#include "client/cli/backup/page_text.h"

/* `waiting` is an object that starts empty. Returns whether it has taken the change. */
bool waiting_orders_take(json_t *waiting, struct journal_change *change);
/* Returns a new array with one page for each order that still waits, by rank. */
json_t *waiting_orders_pages(json_t *waiting);

#endif
