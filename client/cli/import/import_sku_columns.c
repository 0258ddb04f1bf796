/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_sku_columns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/output.h"

bool sku_column_exists(const char *name)
{
    for (size_t i = 0; i < SKU_COLUMN_COUNT; i++) {
        if (strcmp(name, sku_columns[i].name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the mask entry for a cell that is not blank, or NULL if the cell is bad. */
static const char *sku_column_entry(const struct sku_column *column, struct row *row)
{
    json_t *object = json_object();
    const char *text = "";
    int64_t number = 0;
    bool flag = false, valid = false;
    switch (column->kind) {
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
    char *value = json_dumps(json_object_get(object, column->name), JSON_ENCODE_ANY);
    char *entry = NULL;
    if (valid) {
        text = value != NULL ? value : "null";
        size_t size = strlen(column->name) + sizeof "=" + strlen(text);
        entry = arena_alloc(row->arena, size);
        snprintf(entry, size, "%s=%s", column->name, text);
    }
    free(value);
    json_decref(object);
    return entry;
}

bool sku_columns_import(struct row *row, uint32_t feature_level,
                        struct souk_import_row *record)
{
    size_t count = record->update_mask_count;
    const char **mask =
        (const char **)arena_alloc(row->arena, (count + SKU_COLUMN_COUNT) * sizeof *mask);
    for (size_t i = 0; i < count; i++) {
        mask[i] = record->update_mask[i];
    }
    for (size_t i = 0; i < SKU_COLUMN_COUNT; i++) {
        const struct sku_column *column = &sku_columns[i];
        if (row_value(row, column->name) != NULL) {
            mask[count] = sku_column_entry(column, row);
            if (mask[count++] == NULL) {
                return false;
            }
        } else if (row_has_column(row, column->name) &&
                   feature_level >= column->feature_level) {
            /* A blank cell clears the field, if the cluster has it yet. */
            mask[count++] = column->name;
        }
    }
    record->update_mask = mask;
    record->update_mask_count = count;
    return true;
}
