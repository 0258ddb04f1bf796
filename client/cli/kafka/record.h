/* SPDX-License-Identifier: Apache-2.0 */
/* What a record means beyond its row: the SKU of a tombstone, and the id of an event. Pure. */
#ifndef SOUK_CLIENT_CLI_KAFKA_RECORD_H
#define SOUK_CLIENT_CLI_KAFKA_RECORD_H

#include "client/cli/kafka/config.h"
#include "client/include/souk/import.h"

/* The latest event ids of an input. It starts zeroed. */
struct kafka_event_ids {
    struct kafka_event_id *entries;
};

/* The SKU id in a key that is plain text or JSON, in `arena`. NULL: it has none. */
const char *kafka_key_sku_id(const struct kafka_route *route, struct slice key,
                             struct arena *arena);

/* If a different event of the actor had the id, as another line of an order, gives this one the
 * suffix that an import would, in `arena`, and returns true. */
bool kafka_event_ids_settle(struct kafka_event_ids *ids, struct souk_event *event,
                            struct arena *arena);
void kafka_event_ids_close(struct kafka_event_ids *ids);

#endif
