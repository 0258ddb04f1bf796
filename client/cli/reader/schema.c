/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/schema.h"

#include <ctype.h>
#include <string.h>
#include <utf8proc.h>

#include "shard/base/assert.h"
#include "shard/base/utf8.h"

int schema_find(const struct schema *schema, const char *name)
{
    for (int i = 0; schema->fields[i].name != NULL; i++) {
        const char *own = schema->fields[i].name;
        /* Callers mostly pass the same literal, a dozen times for each row. */
        if (own == name ||
            (own[0] == name[0] && own[1] == name[1] && strcmp(own, name) == 0)) {
            return i;
        }
    }
    return -1;
}

void schema_add(struct schema *schema, const char *name, const char *synonyms)
{
    size_t count = 0;
    while (schema->fields[count].name != NULL) {
        count++;
    }
    ASSERT(count < SCHEMA_FIELDS_MAX);
    schema->fields[count] = (struct schema_field){name, SCHEMA_OPTIONAL, synonyms};
}

/* The next character that counts, in lower case; 0 at the end. */
static int schema_character(struct slice *text)
{
    while (text->size > 0) {
        uint32_t point = text->data[0];
        size_t size = point < 0x80 ? 1 : utf8_decode(*text, &point);
        size += size == 0;
        *text = slice_of(text->data + size, text->size - size);
        if (point < 0x80 && (point == '%' || isalnum((int)point))) {
            return tolower((int)point);
        }
        if (point >= 0x80 && utf8proc_category_string((int32_t)point)[0] != 'Z' &&
            utf8proc_category_string((int32_t)point)[0] != 'P') {
            return utf8proc_tolower((int32_t)point);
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
        if (item.size > 0 && schema_same_name(item, text)) {
            return true;
        }
    }
    return false;
}

void schema_words(const char *name, char out[SCHEMA_WORDS_BYTES])
{
    size_t size = 0;
    bool gap = true;
    out[size++] = '^';
    for (const uint8_t *at = (const uint8_t *)name;
         *at != 0 && size + sizeof " x $" <= SCHEMA_WORDS_BYTES; at++) {
        bool counts = isalnum(*at) || *at >= 0x80;
        if (counts && (gap || (isupper(*at) && islower(at[-1])))) {
            out[size++] = ' ';
        }
        if (counts) {
            out[size++] = (char)tolower(*at);
        }
        gap = !counts;
    }
    memcpy(out + size, " $", sizeof " $");
}

bool schema_mentions(const char *words, const char *list)
{
    size_t size = strlen(words);
    for (struct slice item; schema_next(&list, '|', &item);) {
        if (memmem(words, size, item.data, item.size) != NULL) {
            return true;
        }
    }
    return false;
}

bool schema_means_none(const char *text)
{
    return text[strspn(text, "-0 \t\r\n")] == '\0' ||
           schema_listed("none|no|n/a|null|false", text);
}
