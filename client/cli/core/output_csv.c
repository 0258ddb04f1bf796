/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>

#include "client/cli/core/output_private.h"
#include "client/cli/formats/csv_writer.h"

/* A number is never guarded; text is guarded as in exports. */
static void csv_append(struct buffer *line, const json_t *value)
{
    const char *text = json_string_value(value);
    char *json = NULL;
    if (text == NULL && value != NULL && !json_is_null(value)) {
        text = json =
            json_dumps(value, OUTPUT_JSON_FLAGS | JSON_COMPACT | JSON_ENCODE_ANY);
    }
    if (text != NULL) {
        csv_write_row(line, &text, 1, !json_is_number(value));
    }
    free(json);
}

/* Writes the members of `row` in the order of `header`. */
static void csv_line(FILE *out, json_t *header, const json_t *row)
{
    struct buffer line = {0};
    const char *key;
    json_t *name;
    size_t left = json_object_size(header);
    json_object_foreach(header, key, name)
    {
        csv_append(&line, json_object_get(row, key));
        buffer_append(&line, --left > 0 ? "," : "\n", 1);
    }
    if (line.size > 0) {
        (void)fwrite(line.data, 1, line.size, out);
    }
    buffer_close(&line);
}

void output_csv(FILE *out, const struct output_column *columns, const json_t *rows)
{
    json_t *header = json_object(); /* each key maps to itself */
    for (; columns != NULL && columns->title != NULL; columns++) {
        output_text(header, columns->key, columns->key);
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i), *value;
        const char *key;
        json_object_foreach(row, key, value)
        {
            if (json_object_get(header, key) == NULL) {
                output_text(header, key, key);
            }
        }
    }
    csv_line(out, header, header);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        csv_line(out, header, json_array_get(rows, i));
    }
    json_decref(header);
}
