/* SPDX-License-Identifier: Apache-2.0 */
/* The reads that kits need (shard/inventory/kit.h). Requests without a kit make none of them. */
#ifndef SOUK_SERVER_SERVICE_CALL_KIT_READ_H
#define SOUK_SERVER_SERVICE_CALL_KIT_READ_H

#include "server/service/call/scatter.h"

/* `kits` has the parts of each SKU, which are empty unless it is a kit. `shard_id` is that of a
 * failed read, or 0. */
typedef void kit_read_done(void *user, enum status status, uint64_t shard_id,
                           const struct slice *kits);

/* Empty ids are skipped. Everything lives in the edge's arena, and `done` runs once, on any thread. */
void kit_read(const struct edge *edge, const struct slice *sku_ids, uint32_t count,
              kit_read_done *done, void *user);

/* After a round with INVENTORY_QUERY_AVAILABILITY. True: some SKUs are kits, and `again` runs once their
 * availability, and any cost that they lack, is that of their parts. A part that cannot be read counts as sold out. */
bool kit_read_stock(struct scatter *scatter, scatter_finish *again);

#endif
