/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/field.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"

const char *field_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

int64_t field_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

uint64_t field_unsigned(const json_t *object, const char *key)
{
    return json_is_string(json_object_get(object, key))
               ? strtoull(field_text(object, key), NULL, 10)
               : (uint64_t)field_number(object, key);
}

bool field_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

bool field_is(const json_t *object, const char *key, const char *text)
{
    return strcmp(field_text(object, key), text) == 0;
}

json_t *field_find(const json_t *array, const char *key, int64_t number)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (field_number(json_array_get(array, i), key) == number) {
            return json_array_get(array, i);
        }
    }
    return NULL;
}

json_t *field_word(const json_t *object, const char *key, const char *prefix)
{
    const char *name = field_text(object, key);
    char *word = memory_string(
        strncmp(name, prefix, strlen(prefix)) == 0 ? name + strlen(prefix) : "?");
    for (char *at = word; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    json_t *value = json_string(word);
    free(word);
    return value;
}

struct souk_money field_money(const json_t *object, const char *key)
{
    const json_t *message = json_object_get(object, key);
    struct souk_money money = {.units = field_number(message, "units"),
                               .nanos = (int32_t)field_number(message, "nanos")};
    (void)snprintf(money.currency, sizeof money.currency, "%s",
                   field_text(message, "currency"));
    return money;
}

void field_format_money(json_t *object, const char *key)
{
    struct souk_money money = field_money(object, key);
    output_money(object, key, &money);
}

bool field_is_empty(const json_t *value)
{
    return !json_is_true(value) && json_number_value(value) == 0 &&
           json_string_length(value) == 0 && json_array_size(value) == 0 &&
           json_object_size(value) == 0;
}

void field_copy(json_t *to, const json_t *from, const char *key)
{
    json_t *value = json_object_get(from, key);
    if (!field_is_empty(value)) {
        json_object_set(to, key, value);
    }
}
