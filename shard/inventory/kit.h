/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Kits (feature level 3). A kit is a SKU without levels that lists its parts:
 *
 *     part...   bytes sku_id, varint quantity
 *
 * Its parts may be on any shard, so the RPC handler expands a hold: it marks the kit's line and appends
 * a line for each part. A shard refuses a kit that is not marked with STOCK_CONTENDED and
 * INVENTORY_FIELD_KIT, and the handler then reads the kits and tries again. Other holds pay nothing.
 * The hold keeps its parts whatever becomes of the kit.
 */
#ifndef SOUK_SHARD_INVENTORY_KIT_H
#define SOUK_SHARD_INVENTORY_KIT_H

#include "shard/base/encode.h"
#include "shard/inventory/inventory.h"

enum {
    KIT_PARTS_MAX = 64,
    KIT_QUANTITY_MAX = 100000, /* of one part */
};

struct kit_part {
    struct slice sku_id;
    int64_t quantity;
};

void kit_append(struct buffer *kit, struct kit_part part);
/* Removes the first part. False at the end, and for bytes that are no part. */
bool kit_next(struct slice *kit, struct kit_part *out);
/* 1 to KIT_PARTS_MAX distinct parts, none of them the kit itself. */
bool kit_valid(struct slice kit, struct slice sku_id);

/* The SKUs that a command would reserve, without the parts of an earlier expansion. For a
 * HOLD_CREATE or an ORDER_CHANGE; an item that adds nothing has an empty id. NULL past the arena's limit. */
struct slice *kit_asked(const struct inventory_command *command, struct arena *arena,
                        uint32_t *out_count);
/* Expands the command, given the kit of each of those SKUs. TOO_LARGE. */
MUST_USE enum status kit_expand(struct inventory_command *command,
                                const struct slice *kits, struct arena *arena);

/* Gives a kit without a cost in the currency of its price that of its parts, if they all have one. `parts` may be NULL. */
void kit_fill_cost(struct inventory_sku *kit,
                   const struct inventory_availability *const *parts, int64_t now_ms);

/* A read reports a kit as untracked. This limits it by one part, which is NULL if it was not read. */
void kit_limit(struct inventory_availability *kit,
               const struct inventory_availability *part, int64_t per_kit,
               int64_t wanted);
static inline bool kit_unlimited(const struct inventory_availability *availability)
{
    return availability->found && availability->sku->kit.size > 0 &&
           availability->available == INT64_MAX;
}

/* The number of lines or items that the caller gave, without the parts of kits. */
uint32_t kit_asked_count(const struct inventory_command *command);

#endif
