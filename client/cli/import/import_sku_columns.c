/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_sku_columns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/output.h"
#include "client/cli/import/import_lists.h"
#include "client/cli/import/import_record.h"
#include "client/cli/reader/mapping.h"
#include "shard/base/feature_level.h"

bool sku_column_exists(const char *name)
{
    for (size_t i = 0; i < SKU_COLUMN_COUNT; i++) {
        if (strcmp(name, sku_columns[i].name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the value of a cell that is not blank, or NULL if the cell is bad. */
static json_t *sku_column_value(const struct sku_column *column, struct row *row)
{
    json_t *object = json_object();
    const char *text = "";
    int64_t number = 0;
    bool flag = false, valid = false;
    switch (column->kind) {
    case SKU_COLUMN_PATHS:
        valid = json_object_set_new(object, column->name,
                                    import_category_paths(row, column->name)) == 0;
        break;
    case SKU_COLUMN_LISTS:
        valid = json_object_set_new(object, column->name,
                                    import_attribute_lists(row, column->name)) == 0;
        break;
    case SKU_COLUMN_TEXT:
        valid = row_text(row, column->name, &text);
        output_text(object, column->name, text);
        break;
    case SKU_COLUMN_NUMBER:
        valid = row_number(row, column->name, INT64_MIN, &number);
        output_number(object, column->name, number);
        break;
    case SKU_COLUMN_FLAG:
        valid = row_flag(row, column->name, &flag);
        json_object_set_new(object, column->name, json_boolean(flag));
        break;
    case SKU_COLUMN_TIME:
        /* Shops write the epoch for "long ago", but 0 would mean no time at all. */
        valid = row_time(row, column->name, &number);
        output_time(object, column->name, number != 0 ? number : 1);
        break;
    }
    json_t *value = json_object_get(object, column->name);
    value = !valid ? NULL : value != NULL ? json_incref(value) : json_null();
    json_decref(object);
    return value;
}

/* Lists that a file only implies never cost a row. */
static void sku_implied_lists(struct row *row, uint32_t feature_level,
                              struct souk_import_row *record)
{
    json_t *lists =
        row_has_column(row, "attribute_lists") ? NULL : import_implied_lists(row);
    if (feature_level >= FEATURE_LEVEL_5) {
        if (lists != NULL) {
            import_mask_add(row, record, "attribute_lists.entries", lists);
        }
        return;
    }
    const bool categories = row_value(row, "additional_categories") != NULL &&
                            !mapping_feeds(row->mapping, "additional_categories");
    if (lists != NULL || categories) {
        row_warn(row, "a SKU has one category and one value per attribute, until souk "
                      "cluster finalize ends the upgrade");
    }
    if (categories) {
        row_set(row, "additional_categories", NULL);
    }
    json_decref(lists);
}

bool sku_columns_import(struct row *row, uint32_t feature_level,
                        struct souk_import_row *record)
{
    sku_implied_lists(row, feature_level, record);
    for (size_t i = 0; i < SKU_COLUMN_COUNT; i++) {
        const struct sku_column *column = &sku_columns[i];
        if (row_value(row, column->name) != NULL) {
            json_t *value = sku_column_value(column, row);
            if (value == NULL) {
                return false;
            }
            import_mask_add(row, record, column->name, value);
        } else if (row_has_column(row, column->name) &&
                   feature_level >= column->feature_level) {
            /* A blank cell clears the field, if the cluster has it yet. */
            import_mask_add(row, record, column->name, NULL);
        }
    }
    return true;
}
