/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GTINs and aliases of an import's SKUs that lie at other shards than their SKU: reserved
 * there before the message's rows are decided, settled after, as sku_write.h does for one.
 */
#ifndef SOUK_SERVER_SERVICE_IMPORT_NAMES_H
#define SOUK_SERVER_SERVICE_IMPORT_NAMES_H

#include "server/service/ingest/import_row.h"

struct import_name {
    struct import_name *next;
    uint32_t row; /* place in the message */

    struct slice identifier;
    struct slice sku_id;
    uint64_t by;
};

/* Lists in the command what it names elsewhere. False past the arena's limit. */
MUST_USE bool import_names_claim(const struct service *service, struct arena *arena,
                                 struct inventory_sku_upsert *upsert);
/* Finds all names of the message; false past the arena's limit. */
MUST_USE bool import_names_gather(struct import_message *message);
/* Adds commands to the scatter that reserve them or, with `settled`, settle them as their rows
 * ended. */
void import_names_add(struct import_message *message);
/* Notes which are another SKU's; the first failure of a shard. */
MUST_USE enum status import_names_reserved(struct import_message *message);

#endif
