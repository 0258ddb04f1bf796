/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The columns of a catalogue file that struct souk_sku has no member for. One row adds a field of
 * souk.v1.Sku to imports, streams and exports: X(field, kind, feature level). The kind is TEXT,
 * NUMBER, FLAG or TIME. Exports write the columns in this order, so a new row goes last.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_SKU_COLUMNS_H
#define SOUK_CLIENT_CLI_IMPORT_SKU_COLUMNS_H

#include "client/cli/reader/row.h"
#include "client/include/souk/souk.h"

/* clang-format off */
#define SKU_COLUMNS(X) \
    X("release_time", TIME, 3)
/* clang-format on */

bool sku_column_exists(const char *name);
/* Adds the row's cells to the record's update mask. Returns false if the row is bad. */
bool sku_columns_import(struct row *row, uint32_t feature_level,
                        struct souk_import_row *record);
/* Adds the fields that reply->skus[index] has to an exported row. */
void sku_columns_export(const struct souk_sku_list_reply *reply, size_t index,
                        json_t *row);

#endif
