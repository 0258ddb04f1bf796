/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/csv_writer.h"

#include <string.h>

bool csv_is_formula(const char *text)
{
    while (*text == '\'') {
        text++;
    }
    return *text == '=' || *text == '+' || *text == '-' || *text == '@' ||
           *text == '\t' || *text == '\r';
}

void csv_write_cell(struct buffer *out, const char *text, bool guard)
{
    size_t size = strcspn(text, ",\"\r\n");
    bool quoted =
        text[size] != '\0' || (size > 0 && (text[0] == ' ' || text[size - 1] == ' '));
    if (quoted) {
        buffer_append(out, "\"", 1);
    }
    if (guard && csv_is_formula(text)) {
        buffer_append(out, "'", 1);
    }
    if (!quoted) {
        buffer_append(out, text, size);
        return;
    }
    for (; *text != '\0'; text++) {
        buffer_append(out, *text == '"' ? "\"\"" : text, *text == '"' ? 2 : 1);
    }
    buffer_append(out, "\"", 1);
}

static bool csv_is_signed_number(const char *text)
{
    return (text[0] == '+' || text[0] == '-') &&
           text[1 + strspn(text + 1, "0123456789.,")] == '\0';
}

void csv_write_row(struct buffer *out, const char *const *cells, size_t count, bool guard)
{
    for (size_t i = 0; i < count; i++) {
        if (i > 0) {
            *buffer_extend(out, 1) = ',';
        }
        csv_write_cell(out, cells[i], guard && !csv_is_signed_number(cells[i]));
    }
}
