/* SPDX-License-Identifier: Apache-2.0 */
/* A vendor's cell with several categories. */
#include <jansson.h>
#include <string.h>

#include "client/cli/reader/vendor.h"

enum {
    VENDOR_PATHS_MAX = 128, /* more than a SKU can have */
};

static const char *vendor_json(const struct row *row, const json_t *value)
{
    size_t size = json_dumpb(value, NULL, 0, JSON_COMPACT);
    char *text = arena_zalloc(row->scratch, size + 1);
    (void)json_dumpb(value, text, size, JSON_COMPACT);
    return text;
}

/* Whether another path lies below this one, or an earlier one equals it. */
static bool vendor_path_implied(const json_t *paths, size_t index)
{
    const json_t *path = json_array_get(paths, index);
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const json_t *other = json_array_get(paths, i);
        size_t same = 0;
        while (json_equal(json_array_get(path, same), json_array_get(other, same))) {
            same++;
        }
        if (same == json_array_size(path) &&
            (i < index || same < json_array_size(other))) {
            return true;
        }
    }
    return false;
}

/* The deepest of the first `own` paths is the primary category. */
static void vendor_set_categories(struct row *row, const json_t *paths, size_t own)
{
    json_t *others = json_array();
    size_t best = 0;
    for (size_t i = 1; i < own; i++) {
        best = json_array_size(json_array_get(paths, i)) >
                       json_array_size(json_array_get(paths, best))
                   ? i
                   : best;
    }
    for (size_t i = 0;
         i < json_array_size(paths) && json_array_size(others) < VENDOR_PATHS_MAX; i++) {
        if (i != best && !vendor_path_implied(paths, i)) {
            json_array_append(others, json_array_get(paths, i));
        }
    }
    row_set(row, "category", vendor_json(row, json_array_get(paths, best)));
    if (!mapping_feeds(row->mapping, "additional_categories")) {
        row_set(row, "additional_categories",
                json_array_size(others) > 0 ? vendor_json(row, others) : "");
    }
    json_decref(others);
}

static void vendor_add_paths(struct row *row, const char *text, char down,
                             const char *root, json_t *paths)
{
    json_t *path = NULL;
    char *name, *to;

    name = to = arena_alloc(row->scratch, strlen(text) + 1);
    for (bool more = true; more; more = *text++ != '\0') {
        bool escaped = text[0] == '\\' && (text[1] == ',' || text[1] == down);
        /* Where commas have no space after them, one that has is part of a name. */
        bool ends = *text == '\0' || (*text == ',' && (root == NULL || text[1] != ' '));
        if (!ends && *text != down) {
            text += escaped;
            *to++ = *text;
            continue;
        }
        const char *level = row_trim(row->scratch, slice_of(name, (size_t)(to - name)));
        bool first = path == NULL;
        to = name;
        path = first ? json_array() : path;
        if (level[0] != '\0' && !(first && root != NULL && strcmp(level, root) == 0)) {
            json_array_append_new(path, json_string(level));
        }
        if (ends) {
            json_array_append_new(paths, path);
            path = NULL;
        }
    }
}

void vendor_category(struct row *row, char down, const char *root, const char *inherited)
{
    const char *text = row_value(row, "category");
    if (text == NULL) {
        return;
    }
    json_t *paths = json_array();
    vendor_add_paths(row, text, down, root, paths);
    const size_t own = json_array_size(paths);
    vendor_add_paths(row, inherited, down, root, paths);
    vendor_set_categories(row, paths, own);
    json_decref(paths);
}
