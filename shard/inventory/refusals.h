/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds that were refused for lack of stock, counted per SKU and UTC day at the SKU's shard. They
 * leave no movement, so this is their only record. Feature level 3.
 */
#ifndef SOUK_SHARD_INVENTORY_REFUSALS_H
#define SOUK_SHARD_INVENTORY_REFUSALS_H

#include "shard/base/digest_part.h"
#include "shard/base/heap.h"
#include "shard/inventory/command.h"
#include "shard/inventory/outcome.h"
#include "shard/inventory/table.h"

struct inventory;
struct key_state;

enum {
    REFUSAL_DAYS_MAX = 90,    /* before today */
    REFUSAL_ROWS_MAX = 50000, /* of a shard; the oldest day gives way */
};

struct refusals {
    struct table rows;
    struct heap aging;
};

/* Both stop at INT64_MAX. */
struct refusal_sum {
    int64_t holds;
    int64_t units; /* that they asked for */
};

/* From `first_day` on, in days since 1970. */
struct refusal_sum refusals_since(const struct inventory *inventory, struct slice sku_id,
                                  int64_t first_day);

/* --- For the rest of this directory ---------------------------------------------------------- */
void refusals_init(struct inventory *inventory);
void refusals_close(struct inventory *inventory);
/* Counts the shortages of a request that was just refused. Its retries are only replayed. */
void refusals_count_hold(struct inventory *inventory,
                         const struct inventory_hold_create *command,
                         const struct inventory_outcome *outcome);
/* A PREPARE that was refused with INSUFFICIENT_STOCK. Each request counts once, however often it arrives. */
void refusals_count_part(struct inventory *inventory,
                         const struct inventory_hold_message *message,
                         const struct inventory_outcome *outcome);
void refusals_forget_sku(struct inventory *inventory, struct slice sku_id);
MUST_USE enum status refusal_load(struct inventory *inventory,
                                  const struct key_state *key, struct slice value);
uint64_t refusals_digest(const struct inventory *inventory, struct digest_part part);

/* Stages every row again, for inventory_copy_activity. */
void refusals_stage_all(struct inventory *inventory);

#endif
