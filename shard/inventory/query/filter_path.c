/* SPDX-License-Identifier: Apache-2.0 */
/* A filter's value as a path of categories from the root. */
#include "shard/inventory/query/filter_private.h"
#include "shard/inventory/sku_term.h"

/* As in imports, a slash belongs to the names if the path has a ">". 0 if it has neither. */
static uint8_t path_separator(struct slice value)
{
    return value.size == 0                               ? 0
           : memchr(value.data, '>', value.size) != NULL ? '>'
           : memchr(value.data, '/', value.size) != NULL ? '/'
                                                         : 0;
}

/* Removes the first name, and returns it without the spaces around it. */
static struct slice path_next(struct slice *rest, uint8_t separator)
{
    const uint8_t *end = memchr(rest->data, separator, rest->size);
    struct slice name =
        slice_of(rest->data, end != NULL ? (size_t)(end - rest->data) : rest->size);
    *rest =
        end != NULL ? slice_of(end + 1, rest->size - name.size - 1) : slice_of(NULL, 0);
    while (name.size > 0 && name.data[0] == ' ') {
        name = slice_of(name.data + 1, name.size - 1);
    }
    while (name.size > 0 && name.data[name.size - 1] == ' ') {
        name.size--;
    }
    return name;
}

bool filter_is_path(struct slice value)
{
    return path_separator(value) != 0;
}

bool filter_path_begins(struct slice value, const struct slice *names, uint32_t count)
{
    const uint8_t separator = path_separator(value);
    bool begins = separator != 0;
    for (uint32_t i = 0; begins && value.data != NULL; i++) {
        begins = i < count && slice_equal(path_next(&value, separator), names[i]);
    }
    return begins;
}

uint64_t filter_path_term(struct slice value, uint64_t present)
{
    const uint8_t separator = path_separator(value);
    uint64_t term = present;
    while (value.data != NULL) {
        term = sku_term_text(term, path_next(&value, separator));
    }
    return term;
}
