/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The columns of a catalogue file that struct souk_sku has no member for. One row adds a field of
 * souk.v1.Sku to imports, streams and exports: X(field, kind, feature level). The kind is an enum sku_column_kind. Exports write the columns in this order, so a new row goes last.
 */
#ifndef SOUK_CLIENT_CLI_FORMATS_SKU_COLUMNS_H
#define SOUK_CLIENT_CLI_FORMATS_SKU_COLUMNS_H

#include <stdint.h>

/* clang-format off */
#define SKU_COLUMNS(X) \
    X("release_time", TIME, 3) \
    X("min_shelf_life_days", NUMBER, 4) \
    X("additional_categories", PATHS, 5) \
    X("attribute_lists", LISTS, 5)
/* clang-format on */

enum sku_column_kind {
    SKU_COLUMN_TEXT,
    SKU_COLUMN_NUMBER,
    SKU_COLUMN_FLAG,
    SKU_COLUMN_TIME,
    SKU_COLUMN_PATHS,
    SKU_COLUMN_LISTS,
};

#define SKU_COLUMN_ROW(name, kind, level) {name, SKU_COLUMN_##kind, level},
static const struct sku_column {
    const char *name;
    enum sku_column_kind kind;
    uint32_t feature_level;
} sku_columns[] = {SKU_COLUMNS(SKU_COLUMN_ROW)};

enum {
    SKU_COLUMN_COUNT = sizeof sku_columns / sizeof sku_columns[0],
};

#endif
