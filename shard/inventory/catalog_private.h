/* SPDX-License-Identifier: Apache-2.0 */
/* SKUs, locations, aliases and products (catalog/). */
#ifndef SOUK_SHARD_INVENTORY_CATALOG_PRIVATE_H
#define SOUK_SHARD_INVENTORY_CATALOG_PRIVATE_H

#include "shard/inventory/state_private.h"

/* --- catalog.c, location.c --------------------------------------------------------------- */
void catalog_sku_upsert(struct inventory *inventory,
                        const struct inventory_sku_upsert *command, struct arena *arena,
                        struct inventory_outcome *out);
void catalog_price_sample(struct inventory *inventory,
                          const struct inventory_price_sample *command,
                          struct arena *arena, struct inventory_outcome *out);
void catalog_price_strike(struct inventory *inventory,
                          const struct inventory_price_strike *command,
                          struct arena *arena, struct inventory_outcome *out);
void catalog_sku_delete(struct inventory *inventory,
                        const struct inventory_sku_delete *command,
                        struct inventory_outcome *out);
/* May new holds through the channel take its units? `named`: the request names the location. */
bool location_sells(const struct location_row *location, struct slice channel,
                    bool named);
void location_upsert(struct inventory *inventory,
                     const struct inventory_location_upsert *command, struct arena *arena,
                     struct inventory_outcome *out);
void location_copy(struct inventory *inventory,
                   const struct inventory_location_upsert *command, struct arena *arena,
                   struct inventory_outcome *out);

/* --- alias.c ---------------------------------------------------------------------------- */
struct alias_row *alias_find(const struct inventory *inventory, struct slice identifier);
struct alias_row *alias_add(struct inventory *inventory, struct slice identifier,
                            struct slice sku_id);
/* May the SKU list what the command names? Refuses what is another's. */
bool alias_claimable(const struct inventory *inventory,
                     const struct inventory_sku_upsert *command, struct arena *arena,
                     struct inventory_outcome *out);
/* After alias_claimable: all that lie in this range are its own for ever. */
void alias_claim(struct inventory *inventory, const struct inventory_sku_upsert *command,
                 struct arena *arena);
void alias_reserve(struct inventory *inventory,
                   const struct inventory_alias_reserve *command, struct arena *arena,
                   struct inventory_outcome *out);
void alias_settle(struct inventory *inventory,
                  const struct inventory_alias_settle *command,
                  struct inventory_outcome *out);

/* --- product.c -------------------------------------------------------------------------- */
struct product_row *product_find(const struct inventory *inventory,
                                 struct slice product_id);
/* The product that a PRODUCT_* command is about; empty for others. */
struct slice product_named(const struct inventory_command *command);
/* Makes the row, or replaces its document. */
struct product_row *product_store(struct inventory *inventory, struct slice product_id,
                                  struct slice document, uint64_t etag);
void product_free(struct inventory *inventory, struct product_row *row);
void product_upsert(struct inventory *inventory,
                    const struct inventory_product_upsert *command, struct arena *arena,
                    struct inventory_outcome *out);
void product_delete(struct inventory *inventory,
                    const struct inventory_product_delete *command,
                    struct inventory_outcome *out);
void product_generate(struct inventory *inventory,
                      const struct inventory_product_generate *command,
                      struct arena *arena, struct inventory_outcome *out);

/* Takes from `from` the fields of a list that `mask` names, and stores them in `into`. */
#define FIELD_MERGE(kind, bit, level, member, ...)                                       \
    into->member = mask & (bit) ? from->member : into->member;
#define FIELD_MERGE_MANY(kind, bit, level, member, field, detail, count, most)           \
    FIELD_MERGE(kind, bit, level, member, field)                                         \
    FIELD_MERGE(kind, bit, level, count, field)

/* Copies a location with all its texts. They take at most location_clone_bytes of the arena. */
void location_clone(const struct inventory_location *from, struct arena *arena,
                    struct inventory_location *out);
size_t location_clone_bytes(const struct inventory_location *from);

#endif
