/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the columns of formats/sku_columns.h. */
#ifndef SOUK_CLIENT_CLI_IMPORT_SKU_COLUMNS_H
#define SOUK_CLIENT_CLI_IMPORT_SKU_COLUMNS_H

#include "client/cli/formats/sku_columns.h"
#include "client/cli/reader/row.h"
#include "client/include/souk/souk.h"

bool sku_column_exists(const char *name);
/* Adds the row's cells to the record's update mask. Returns false if the row is bad. */
bool sku_columns_import(struct row *row, uint32_t feature_level,
                        struct souk_import_row *record);

#endif
