/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever the short cut for flat JSON accepts, jansson reads in the same way. */
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/formats/json_flat.h"
#include "tests/lib/test.h"

/* Returns whether the short cut accepted the text. */
static bool expect_agreement(const char *text, size_t size)
{
    struct json_flat flat;
    const char *name;
    json_t *value;
    size_t at = 0;
    if (!json_flat_split(slice_of(text, size), &flat)) {
        return false;
    }
    json_t *object = json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);
    EXPECT_EQ(json_object_size(object), flat.count);
    json_object_foreach(object, name, value)
    {
        char number[32];
        (void)snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT,
                       json_integer_value(value));
        EXPECT(strcmp(flat.names[at], name) == 0);
        EXPECT(flat.numeric[at] ? json_is_integer(value) : json_is_string(value));
        EXPECT(strcmp(flat.values[at],
                      flat.numeric[at] ? number : json_string_value(value)) == 0);
        at++;
    }
    json_decref(object);
    return true;
}

TEST(json_flat, agrees_with_jansson_after_any_change_of_one_byte_and_any_cut)
{
    static const char row[] =
        "{\"a\":\"MUG 1\", \"b\" : -120 ,\"c\":0,\"\":\"\",\"e\":923456789012345678}";
    char text[sizeof row + 1];
    EXPECT(expect_agreement(row, sizeof row - 1));
    for (size_t at = 0; at < sizeof row; at++) {
        EXPECT_EQ(expect_agreement(row, at), at == sizeof row - 1);
        for (int byte = 0; byte < 256; byte++) {
            memcpy(text, row, sizeof row);
            text[at] = (char)byte;
            (void)expect_agreement(text, sizeof row - 1);
            memcpy(text + at + 1, row + at, sizeof row - at);
            (void)expect_agreement(text, sizeof row);
        }
    }
}

TEST(json_flat, leaves_larger_objects_to_jansson)
{
    char text[2 * JSON_FLAT_BYTES_MAX];
    size_t size = 0;
    for (int count = 1; count <= JSON_FLAT_MEMBERS_MAX + 1; count++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%c\"%d\":1",
                                 count == 1 ? '{' : ',', count);
        text[size] = '}';
        EXPECT_EQ(expect_agreement(text, size + 1), count <= JSON_FLAT_MEMBERS_MAX);
    }
    for (int width = JSON_FLAT_BYTES_MAX - 10; width < JSON_FLAT_BYTES_MAX; width++) {
        size = (size_t)snprintf(text, sizeof text, "{\"a\":\"%*s\"}", width, "");
        EXPECT_EQ(expect_agreement(text, size), size < JSON_FLAT_BYTES_MAX);
    }
}
