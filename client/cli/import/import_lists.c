/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_lists.h"

#include <string.h>

#include "client/cli/core/text.h"
#include "client/cli/formats/sku_lists.h"
#include "client/cli/reader/mapping.h"
#include "shard/base/catalog_limits.h"

/* Removes the entries that the server would refuse, and returns whether there were any. */
static bool lists_drop_excess(json_t *entries, const char *key, size_t each_max)
{
    const size_t before = json_array_size(entries);
    size_t total = 0;
    for (size_t i = 0; i < json_array_size(entries);) {
        const json_t *values = json_object_get(json_array_get(entries, i), key);
        const size_t count = json_array_size(values);
        bool fits = i < INVENTORY_LISTS_MAX && count <= each_max &&
                    total + count <= INVENTORY_LIST_VALUES_MAX;
        for (size_t n = 0; fits && n < count; n++) {
            const struct slice value =
                slice_from_string(json_string_value(json_array_get(values, n)));
            fits = value.size > 0 && value.size <= INVENTORY_LIST_VALUE_BYTES_MAX &&
                   text_clean(value);
        }
        if (fits) {
            total += count;
            i++;
        } else {
            json_array_remove(entries, i);
        }
    }
    return json_array_size(entries) < before;
}

json_t *import_category_paths(struct row *row, const char *field)
{
    json_t *paths = category_paths_parse(row_value(row, field));
    const bool dropped = lists_drop_excess(paths, "names", INVENTORY_CATEGORY_DEPTH_MAX);
    if (paths == NULL || (dropped && mapping_feeds(row->mapping, field))) {
        json_decref(paths);
        (void)row_unwanted(
            row, field,
            "up to 64 paths like 'Men > Tops; Sale', with up to 512 names of 256 bytes");
        return NULL;
    }
    if (dropped) {
        row_warn(row, "categories after the first 65, or with a name over 256 bytes or "
                      "several lines, are left out");
    }
    return paths;
}

json_t *import_attribute_lists(struct row *row, const char *field)
{
    json_t *lists = attribute_lists_parse(row_value(row, field));
    if (lists == NULL || lists_drop_excess(lists, "values", INVENTORY_LIST_VALUES_MAX)) {
        json_decref(lists);
        (void)row_unwanted(row, field,
                           "up to 64 lists like {\"tags\": [\"a\", \"b\"]}, with up to "
                           "512 texts of 256 bytes");
        return NULL;
    }
    return lists;
}

/* Returns NULL if the attribute has one value. */
static json_t *attribute_values(struct row *row, const struct row_pair *attribute)
{
    const char *text = attribute->text;
    json_t *json = text[0] == '[' ? json_loads(text, 0, NULL) : NULL;
    if (json != NULL) {
        json_t *texts = list_of_texts(json);
        json_decref(json);
        return texts;
    }
    char separator = attribute->separator;
    if (separator == '\0' && schema_listed("tags", attribute->name)) {
        separator = row->mapping->vendor == NULL && strchr(text, ';') != NULL ? ';' : ',';
    }
    return separator != '\0' && strchr(text, separator) != NULL &&
                   row_check_text(row, attribute->name, text, &text)
               ? list_split(text, separator)
               : NULL;
}

json_t *import_implied_lists(struct row *row)
{
    json_t *lists = NULL;
    for (size_t i = 0; i < row->attribute_count; i++) {
        json_t *values = attribute_values(row, &row->attributes[i]);
        if (values != NULL) {
            lists = lists != NULL ? lists : json_array();
            json_array_append_new(lists,
                                  json_pack("{s:s,s:o}", "name", row->attributes[i].name,
                                            "values", values));
        }
    }
    if (lists_drop_excess(lists, "values", INVENTORY_LIST_VALUES_MAX)) {
        row_warn(row, "a list stays one text: a SKU's lists hold up to 512 values, each "
                      "one line of 256 bytes");
    }
    return lists;
}
