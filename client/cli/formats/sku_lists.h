/* SPDX-License-Identifier: Apache-2.0 */
/* Sku.additional_categories and Sku.attribute_lists as people write them, and as the API's JSON. JSON results are new references. */
#ifndef SOUK_CLIENT_CLI_FORMATS_SKU_LISTS_H
#define SOUK_CLIENT_CLI_FORMATS_SKU_LISTS_H

#include <jansson.h>

/* The distinct, trimmed items between separators. A backslash keeps a separator within its item. */
json_t *list_split(const char *text, char separator);
/* The distinct texts of a JSON list, without empty ones. Returns NULL unless it is a list of texts. */
json_t *list_of_texts(const json_t *list);
/* What stands between the names of this path. */
const char *category_separator(const char *path);

/* Reads "A > B; C/D", or a JSON list of such paths or of lists of names. Returns NULL if it is neither. */
json_t *category_paths_parse(const char *text);
/* Reads {"tags": ["a", "b"]}; likewise. */
json_t *attribute_lists_parse(const char *text);

/* The JSON forms that the two above read. */
json_t *category_paths_format(const json_t *paths);
json_t *attribute_lists_format(const json_t *lists);

#endif
