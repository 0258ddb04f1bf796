/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/sku_lists.h"

#include <stdbool.h>
#include <string.h>

#include "shard/base/buffer.h"

static bool list_has(const json_t *list, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), item)) {
            return true;
        }
    }
    return false;
}

static json_t *text_split(const char *text, const char *separator, bool distinct)
{
    const size_t width = strlen(separator);
    json_t *list = json_array();
    struct buffer item = {0};
    while (*text != '\0') {
        item.size = 0;
        for (text += strspn(text, " ");
             *text != '\0' && strncmp(text, separator, width) != 0; text++) {
            text += text[0] == '\\' && text[1] == separator[0];
            buffer_append(&item, text, 1);
        }
        text += *text != '\0' ? width : 0;
        while (item.size > 0 && item.data[item.size - 1] == ' ') {
            item.size--;
        }
        json_t *value =
            item.size > 0 ? json_stringn((const char *)item.data, item.size) : NULL;
        if (value != NULL && !(distinct && list_has(list, value))) {
            json_array_append(list, value);
        }
        json_decref(value);
    }
    buffer_close(&item);
    return list;
}

json_t *list_split(const char *text, char separator)
{
    return text_split(text, (const char[]){separator, '\0'}, true);
}

json_t *list_of_texts(const json_t *list)
{
    json_t *texts = json_is_array(list) ? json_array() : NULL;
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *item = json_array_get(list, i);
        if (!json_is_string(item)) {
            json_decref(texts);
            return NULL;
        }
        if (json_string_length(item) > 0 && !list_has(texts, item)) {
            json_array_append(texts, item);
        }
    }
    return texts;
}

const char *category_separator(const char *path)
{
    return strchr(path, '>') != NULL ? ">" : strstr(path, " / ") != NULL ? " / " : "/";
}

json_t *category_paths_parse(const char *text)
{
    json_t *given = text[0] == '[' ? json_loads(text, 0, NULL) : list_split(text, ';');
    json_t *paths = given != NULL ? json_array() : NULL;
    for (size_t i = 0; paths != NULL && i < json_array_size(given); i++) {
        const char *path = json_string_value(json_array_get(given, i));
        json_t *names = path != NULL ? text_split(path, category_separator(path), false)
                                     : json_incref(json_array_get(given, i));
        json_t *texts = list_of_texts(names);
        json_array_append_new(paths, json_pack("{s:o}", "names", names));
        if (json_array_size(texts) == 0) {
            json_decref(paths);
            paths = NULL;
        }
        json_decref(texts);
    }
    json_decref(given);
    return paths;
}

json_t *attribute_lists_parse(const char *text)
{
    json_t *given = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    json_t *lists = json_is_object(given) ? json_array() : NULL;
    for (void *at = json_object_iter(given); lists != NULL && at != NULL;
         at = json_object_iter_next(given, at)) {
        json_t *list = json_pack("{s:s,s:o}", "name", json_object_iter_key(at), "values",
                                 list_of_texts(json_object_iter_value(at)));
        if (json_array_append_new(lists, list) != 0) {
            json_decref(lists);
            lists = NULL;
        }
    }
    json_decref(given);
    return lists;
}

json_t *category_paths_format(const json_t *paths)
{
    json_t *all = json_array();
    for (size_t i = 0; i < json_array_size(paths); i++) {
        json_array_append(all, json_object_get(json_array_get(paths, i), "names"));
    }
    return all;
}

json_t *attribute_lists_format(const json_t *lists)
{
    json_t *all = json_object();
    for (size_t i = 0; i < json_array_size(lists); i++) {
        const json_t *list = json_array_get(lists, i);
        json_object_set(all, json_string_value(json_object_get(list, "name")),
                        json_object_get(list, "values"));
    }
    return all;
}
