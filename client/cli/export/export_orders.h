/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of exports that are read as JSON: kits, list prices and orders. */
#ifndef SOUK_CLIENT_CLI_EXPORT_EXPORT_ORDERS_H
#define SOUK_CLIENT_CLI_EXPORT_EXPORT_ORDERS_H

#include <jansson.h>

/* Each appends the rows of one item of a response: a souk.v1.Sku, or a souk.v1.Hold. */
void export_kit(json_t *sku, json_t *rows);
void export_list_prices(json_t *sku, json_t *rows);
void export_order(json_t *hold, json_t *rows);

#endif
