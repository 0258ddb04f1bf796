/* SPDX-License-Identifier: Apache-2.0 */
/* Validation of a SKU's amounts and list prices; see intake.h. */
#ifndef SOUK_SERVER_SERVICE_CONVERT_INTAKE_PRICE_H
#define SOUK_SERVER_SERVICE_CONVERT_INTAKE_PRICE_H

#include "proto/souk/v1/catalog.pb-c.h"
#include "shard/base/arena.h"
#include "shard/inventory/command.h"

/* `money` may be NULL, and may not be negative. */
MUST_USE enum status intake_money(const char *field, const Souk__V1__Money *money,
                                  struct inventory_money *out, struct problem *problem);
/* A write of the `whole` SKU includes the list prices only if it has some. */
MUST_USE enum status intake_list_prices(const Souk__V1__Sku *sku, bool whole,
                                        struct arena *arena,
                                        struct inventory_sku_upsert *out,
                                        struct problem *problem);

#endif
