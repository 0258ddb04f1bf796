/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>
#include <string.h>
#include <yaml.h>

#include "client/cli/core/output_private.h"
#include "client/cli/core/text.h"

enum {
    KEYWORD_BYTES = 8,
    NUMBER_BYTES = 40,
};

/* Whether a reader could take the text for a number, a time, a boolean or null. */
static bool looks_typed(const char *text)
{
    char lower[KEYWORD_BYTES] = "";
    for (size_t i = 0; i < sizeof lower - 1 && text[i] != '\0'; i++) {
        lower[i] = (char)tolower((unsigned char)text[i]);
    }
    return lower[0] < 'a' || lower[0] > 'z' ||
           text_is_one_of(lower, "true,false,yes,no,y,n,on,off,null");
}

/* The emitter adds the quotes that YAML's syntax needs. */
static int add_scalar(yaml_document_t *document, const char *text, bool quoted)
{
    return yaml_document_add_scalar(document, NULL, (const yaml_char_t *)text, -1,
                                    quoted ? YAML_DOUBLE_QUOTED_SCALAR_STYLE
                                           : YAML_PLAIN_SCALAR_STYLE);
}

/* YAML 1.1 reads a number as a float only if it has a point. */
static int add_real(yaml_document_t *document, double value)
{
    char digits[NUMBER_BYTES], text[2 * NUMBER_BYTES + 2];
    (void)snprintf(digits, sizeof digits, "%.9g", value);
    size_t size = strcspn(digits, "e");
    (void)snprintf(text, sizeof text, "%.*s%s%s", (int)size, digits,
                   strchr(digits, '.') == NULL ? ".0" : "", digits + size);
    return add_scalar(document, text, false);
}

/* Returns the id of the new node. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the value, which its parser has limited. */
static int add_value(yaml_document_t *document, json_t *value)
{
    int node = 0;
    if (json_is_object(value)) {
        const char *key;
        json_t *member;
        node = yaml_document_add_mapping(document, NULL, YAML_BLOCK_MAPPING_STYLE);
        json_object_foreach(value, key, member)
        {
            int name = add_scalar(document, key, looks_typed(key));
            yaml_document_append_mapping_pair(document, node, name,
                                              add_value(document, member));
        }
    } else if (json_is_array(value)) {
        node = yaml_document_add_sequence(document, NULL, YAML_BLOCK_SEQUENCE_STYLE);
        for (size_t i = 0; i < json_array_size(value); i++) {
            yaml_document_append_sequence_item(
                document, node, add_value(document, json_array_get(value, i)));
        }
    } else if (json_is_string(value)) {
        node = add_scalar(document, json_string_value(value),
                          looks_typed(json_string_value(value)));
    } else if (json_is_real(value)) {
        node = add_real(document, json_real_value(value));
    } else {
        char text[NUMBER_BYTES] = "";
        (void)json_dumpb(value, text, sizeof text - 1, JSON_ENCODE_ANY);
        node = add_scalar(document, text, false);
    }
    return node;
}

/* A failed write shows in the stream's error flag. */
void output_yaml(FILE *out, json_t *value)
{
    yaml_document_t document;
    yaml_emitter_t emitter;
    yaml_document_initialize(&document, NULL, NULL, NULL, false, true);
    add_value(&document, value);
    yaml_emitter_initialize(&emitter);
    yaml_emitter_set_output_file(&emitter, out);
    yaml_emitter_set_unicode(&emitter, true);
    yaml_emitter_set_width(&emitter, -1);
    yaml_emitter_dump(&emitter, &document); /* frees the document */
    yaml_emitter_flush(&emitter);
    yaml_emitter_delete(&emitter);
}
