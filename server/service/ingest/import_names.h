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
    unsigned shard;
    uint32_t place; /* of its command among those of the shard */
    struct slice identifier;
    struct slice sku_id;
    uint64_t by;
};

/* Lists in the command what it names elsewhere. False past the arena's limit. */
MUST_USE bool import_names_claim(const struct service *service, struct arena *arena,
                                 struct inventory_sku_upsert *upsert);
/* Finds all names of the message; false past the arena's limit. */
MUST_USE bool import_names_gather(struct import_message *message);
/* Commands for every SKU shard: to reserve them, or to settle them as their rows ended. */
MUST_USE bool import_names_fill(struct import_message *message, struct import_part *parts,
                                unsigned count, bool settle);
/* Notes which are another SKU's; the first failure of a shard. */
MUST_USE enum status import_names_reserved(struct import_message *message,
                                           const struct import_part *parts);

#endif
