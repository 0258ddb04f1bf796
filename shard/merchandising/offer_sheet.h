/* SPDX-License-Identifier: Apache-2.0 */
/* The promotions that are open to one request, in the form in which SKU shards get them. A shard then needs no
 * document to filter and sort by the offered price, and all use the same version. */
#ifndef SOUK_SHARD_MERCHANDISING_OFFER_SHEET_H
#define SOUK_SHARD_MERCHANDISING_OFFER_SHEET_H

#include "shard/inventory/listing.h"
#include "shard/merchandising/document.h"
#include "shard/merchandising/promotion_set.h"

/* The sheet is empty if no promotion is open. TOO_LARGE. */
MUST_USE enum status offer_sheet_pack(const struct merchandising *document,
                                      const struct promotion_set *open,
                                      struct arena *arena, struct slice *out_sheet);
/* The arena has no limit. CHECKSUM, INVALID. */
MUST_USE enum status offer_sheet_open(struct slice sheet, int64_t now_ms,
                                      struct arena *arena,
                                      struct listing_pricer **out_pricer);

#endif
