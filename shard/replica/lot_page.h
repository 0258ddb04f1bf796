/* SPDX-License-Identifier: Apache-2.0 */
/* REPLICA_METHOD_LOTS: a page of a SKU shard's lots or serial numbers (lot.proto). */
#ifndef SOUK_SHARD_REPLICA_LOT_PAGE_H
#define SOUK_SHARD_REPLICA_LOT_PAGE_H

#include "shard/inventory/inventory.h"

MUST_USE enum status lot_page_serve(const struct inventory *inventory,
                                    struct slice request, struct arena *arena,
                                    struct slice *out_response);

#endif
