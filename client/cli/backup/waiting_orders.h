/* SPDX-License-Identifier: Apache-2.0 */
/* Sets a segment's backordered orders aside, so that a replay first serves those that had their units. */
#ifndef SOUK_CLIENT_CLI_BACKUP_WAITING_ORDERS_H
#define SOUK_CLIENT_CLI_BACKUP_WAITING_ORDERS_H

#include <jansson.h>

/* Pages are strings in base64. `waiting` is an object that starts empty. Both return new references. */

/* Returns the rest of a page of orders. A malformed page is returned as it is, for the cluster to reject. */
json_t *waiting_orders_take(json_t *waiting, json_t *page);
/* Returns an array with one page for each order that still waits, by rank. */
json_t *waiting_orders_pages(json_t *waiting);

#endif
