/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of check_command. False: refused, and `fault` says why. */
#ifndef SOUK_SHARD_INVENTORY_CHECK_PRIVATE_H
#define SOUK_SHARD_INVENTORY_CHECK_PRIVATE_H

#include "shard/base/utf8.h"
#include "shard/inventory/inventory_private.h"

/* check.c */
bool check_refuse(struct check_fault *fault, enum inventory_field field, const char *path,
                  const char *message);

bool check_message(enum inventory_command_kind kind,
                   const struct inventory_hold_message *message,
                   struct check_fault *fault);

/* check_order.c */
/* `units` is how many the movement moves, either way. */
/* False if the field is used below feature level 2. */
bool check_level_2(bool used, const char *path, struct check_fault *fault);
bool check_trace(const struct inventory_trace *trace, int64_t units,
                 struct check_fault *fault);
bool check_order(const struct inventory_order *command, struct check_fault *fault);
bool check_details(const struct inventory_hold_create *command,
                   struct check_fault *fault);
bool check_record(const struct inventory_order *command, struct check_fault *fault);
bool check_stock_replay(const struct inventory_stock_replay *command,
                        struct check_fault *fault);
bool check_bind(const struct inventory_order_bind *command, struct check_fault *fault);
bool check_merge(const struct inventory_order *command, struct check_fault *fault);
bool check_step(const struct inventory_hold_message *message, struct check_fault *fault);

/* check_delivery.c */
bool check_delivery_put(const struct inventory_delivery_change *command,
                        struct check_fault *fault);
bool check_delivery(const struct inventory_delivery_change *command,
                    struct check_fault *fault);
bool check_delivery_all(const struct inventory_delivery_change *command,
                        struct check_fault *fault);

/* check_lot.c */
/* `arrives`: the units may get their lot with this change. */
bool check_expiry(int64_t expire_ms, struct slice lot, bool arrives,
                  struct check_fault *fault);
bool check_code_import(const struct imported_code *command, struct check_fault *fault);
bool check_price_strike(const struct inventory_price_strike *command,
                        struct check_fault *fault);
bool check_price_sample(const struct inventory_price_sample *command,
                        struct check_fault *fault);
bool check_lot_block(const struct inventory_lot_block *command,
                     struct check_fault *fault);
bool check_lot_snapshot(const struct inventory_stock_set *command,
                        struct check_fault *fault);
bool check_lot_label(const struct inventory_lot_label *command,
                     struct check_fault *fault);

/* check_catalog.c */
bool check_alias(struct slice identifier, struct slice sku_id, struct check_fault *fault);
bool check_sku(const struct inventory_sku_upsert *command, struct check_fault *fault);
bool check_location(const struct inventory_location_upsert *command,
                    struct check_fault *fault);
bool check_product(const struct inventory_product_upsert *command,
                   struct check_fault *fault);
bool check_product_id(struct slice product_id, struct check_fault *fault);

bool check_level_3(const char *path, struct check_fault *fault);
bool check_level_4(bool used, const char *path, struct check_fault *fault);

#endif
