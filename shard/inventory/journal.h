/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A SKU shard's part of the journal between backups (feature level 4), read from the hold feed and the ledger.
 *
 * Each bucket has one source, so that nothing counts twice: orders restore `committed`, and movements restore
 * the buckets that holds do not own. An order is read only once all its shards have applied it. A reader that
 * takes the movements afterwards therefore has those of all its orders.
 */
#ifndef SOUK_SHARD_INVENTORY_JOURNAL_H
#define SOUK_SHARD_INVENTORY_JOURNAL_H

#include "shard/base/journal_page.h"
#include "shard/inventory/command.h"
#include "shard/inventory/outcome.h"

struct inventory;

/* These fill the page from its position on, and advance that. The arena has no limit. RESUME_POINT_COMPACTED. */
MUST_USE enum status order_journal_read(const struct inventory *inventory,
                                        struct arena *arena, struct journal_page *page);
MUST_USE enum status stock_journal_read(const struct inventory *inventory,
                                        struct arena *arena, struct journal_page *page);

/* Empty unless the change is a movement. */
struct slice stock_journal_sku(const struct journal_change *change);
/* A refusal has the index of its change in out->line. It moves no stock, but may have made SKUs tracked. */
void stock_replay(struct inventory *inventory,
                  const struct inventory_stock_replay *command, struct arena *arena,
                  struct inventory_outcome *out);

#endif
