/* SPDX-License-Identifier: Apache-2.0 */
/* REPLICA_METHOD_SOURCES: a page of a SKU shard's stream sources (source.proto). */
#ifndef SOUK_SHARD_REPLICA_SOURCE_PAGE_H
#define SOUK_SHARD_REPLICA_SOURCE_PAGE_H

#include "shard/inventory/inventory.h"

MUST_USE enum status source_page_serve(const struct inventory *inventory,
                                       struct slice request, struct arena *arena,
                                       struct slice *out_response);

#endif
