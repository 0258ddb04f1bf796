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

/* Whether a different event of the actor had this id lately, so that Souk would drop this one as a duplicate. */
bool kafka_event_ids_clash(struct kafka_event_ids *ids, const struct souk_event *event);
/* Gives the id the suffix that an import gives one that several events share, in `arena`. */
void kafka_event_id_extend(struct souk_event *event, struct arena *arena);
void kafka_event_ids_close(struct kafka_event_ids *ids);

#endif
