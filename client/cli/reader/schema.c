/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/schema.h"

#include <ctype.h>
#include <string.h>

int schema_find(const struct schema *schema, const char *name)
{
    for (int i = 0; schema->fields[i].name != NULL; i++) {
        if (schema->fields[i].name[0] == name[0] &&
            strcmp(schema->fields[i].name, name) == 0) {
            return i;
        }
    }
    return -1;
}

/* The next character that counts, in lower case; 0 at the end. */
static int schema_character(struct slice *text)
{
    while (text->size > 0) {
        uint8_t byte = text->data[0];
        size_t size = byte == 0xc2 && text->size > 1 && text->data[1] == 0xa0 ? 2 : 1;
        *text = slice_of(text->data + size, text->size - size);
        if (size == 1 && (byte >= 0x80 || byte == '%' || isalnum(byte))) {
            return tolower(byte);
        }
    }
    return 0;
}

bool schema_same_name(struct slice a, const char *b)
{
    struct slice other = slice_from_string(b);
    for (;;) {
        int character = schema_character(&a);
        if (character != schema_character(&other)) {
            return false;
        }
        if (character == 0) {
            return true;
        }
    }
}

bool schema_next(const char **list, char separator, struct slice *out_item)
{
    const char *end = *list != NULL ? strchr(*list, separator) : NULL;
    if (*list == NULL) {
        return false;
    }
    *out_item = slice_of(*list, end != NULL ? (size_t)(end - *list) : strlen(*list));
    *list = end != NULL ? end + 1 : NULL;
    return true;
}

bool schema_listed(const char *list, const char *text)
{
    for (struct slice item; schema_next(&list, '|', &item);) {
        if (schema_same_name(item, text)) {
            return true;
        }
    }
    return false;
}
