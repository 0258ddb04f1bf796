/* SPDX-License-Identifier: Apache-2.0 */
/* The compound fields of an imported row, read in the manner of row.h. */
#ifndef SOUK_CLIENT_CLI_IMPORT_VALUE_H
#define SOUK_CLIENT_CLI_IMPORT_VALUE_H

#include "client/cli/import/import_record.h"

/* ISO 4217 for "no currency". */
#define IMPORT_NO_CURRENCY "XXX"

/* The currency is that of the cell, of its column, or of the rules. */
bool import_price(struct import_rules *rules, struct row *row, const char *field,
                  const char *currency_field, struct souk_money *out_price);
/* A JSON list, or levels separated by '>', " / " or '/', whichever of these comes first here. */
bool import_category(struct row *row, const char *const **out_path, size_t *out_count);
/* Ids with ';' between them, or a JSON list of them. */
bool import_ids(struct row *row, const char *field, const char *const **out_ids,
                size_t *out_count);
/* A JSON list, or serial numbers with ';' or else ',' between them. */
bool import_serials(struct row *row, const char *const **out_serials, size_t *out_count);
/* A number that has no thousands, with a decimal point and without spaces. */
const char *import_pointed(struct row *row, const char *text);
bool import_degrees(struct row *row, struct souk_location *location);
/* The JSON object in `attributes`, and the row's attribute columns. */
bool import_attributes(struct row *row, const struct souk_attribute **out_attributes,
                       size_t *out_count);
bool import_options(struct row *row, struct souk_sku *sku);
/* A JSON object: the names of a product's axes, each with its values. */
bool import_axes(struct row *row, struct souk_product *product);
bool import_embedding(struct row *row, struct souk_sku *sku);

#endif
