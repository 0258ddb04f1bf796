/* SPDX-License-Identifier: Apache-2.0 */
/* The cells of one sheet: ECMA-376 part 1, 18.3.1.4 and 18.3.1.73. */
#include <stdlib.h>

#include "client/cli/formats/workbook_number.h"
#include "client/cli/formats/workbook_private.h"
#include "client/cli/formats/xml_part.h"
#include "shard/base/memory.h"

struct sheet {
    const struct workbook *workbook;
    const struct csv_callbacks *callbacks;
    /* The row at hand. */
    uint64_t line;
    const char *fields[CSV_FIELDS_MAX];
    bool numeric[CSV_FIELDS_MAX];
    size_t count;
    const char *fault;
    struct arena arena;
    /* The cell at hand. */
    size_t column; /* from 1 */
    enum {
        SHEET_NUMBER,
        SHEET_SHARED,
        SHEET_FLAG,
        SHEET_TEXT,
    } type;
    const char *format;
    bool formula;
    struct workbook_text value;
};

static void sheet_cell_start(struct sheet *sheet, const char **attributes)
{
    const struct buffer *styles = &sheet->workbook->styles;
    const char *type = xml_attribute(attributes, "t");
    unsigned long style = strtoul(xml_attribute(attributes, "s"), NULL, 10);
    size_t column = 0;
    for (const char *at = xml_attribute(attributes, "r");
         *at >= 'A' && *at <= 'Z' && column <= CSV_FIELDS_MAX; at++) {
        column = column * 26 + (size_t)(*at - 'A') + 1;
    }
    sheet->column = column > 0 ? column : sheet->column + 1;
    sheet->type = type[0] == '\0' || type[0] == 'n' ? SHEET_NUMBER
                  : strcmp(type, "s") == 0          ? SHEET_SHARED
                  : type[0] == 'b'                  ? SHEET_FLAG
                                                    : SHEET_TEXT;
    sheet->format = "";
    if (style < styles->size / sizeof sheet->format) {
        memcpy(&sheet->format, styles->data + style * sizeof sheet->format,
               sizeof sheet->format);
    }
    sheet->formula = false;
    buffer_clear(&sheet->value.text);
}

static const char *sheet_shared(struct sheet *sheet, const char *value)
{
    const struct workbook *workbook = sheet->workbook;
    unsigned long index = strtoul(value, NULL, 10);
    uint32_t offset;
    if (index >= workbook->offsets.size / sizeof offset) {
        sheet->fault =
            "a cell's text is missing from the workbook; open it and save it again";
        return "";
    }
    memcpy(&offset, workbook->offsets.data + index * sizeof offset, sizeof offset);
    return (const char *)workbook->strings.data + offset;
}

/* As in CSV, the spaces around a value do not count. */
static void sheet_keep(struct sheet *sheet, const char *text, bool numeric)
{
    size_t size = strlen(text += strspn(text, " \t"));
    char *copy;
    while (size > 0 && (text[size - 1] == ' ' || text[size - 1] == '\t')) {
        size--;
    }
    if (size == 0) {
        return;
    }
    if (sheet->column > CSV_FIELDS_MAX) {
        sheet->fault = "more than 1024 fields";
    } else if (sheet->arena.used_bytes + size > CSV_ROW_BYTES_MAX) {
        sheet->fault = "longer than 1 MiB";
    } else {
        copy = arena_zalloc(&sheet->arena, size + 1);
        sheet->fields[sheet->column - 1] = memcpy(copy, text, size);
        sheet->numeric[sheet->column - 1] = numeric;
        sheet->count = sheet->column > sheet->count ? sheet->column : sheet->count;
    }
}

static void sheet_cell_end(struct sheet *sheet)
{
    const char *value = workbook_text_take(&sheet->value);
    char number[WORKBOOK_NUMBER_BYTES];
    if (value[0] == '\0') {
        if (sheet->formula && sheet->type == SHEET_NUMBER) {
            sheet->fault = "a formula has no stored result; open the workbook in a "
                           "spreadsheet and save it";
        }
    } else if (sheet->type == SHEET_NUMBER) {
        bool plain =
            workbook_number(value, sheet->format, sheet->workbook->from_1904, number);
        sheet_keep(sheet, number, plain);
    } else if (sheet->type == SHEET_FLAG) {
        sheet_keep(sheet, value[0] == '1' || value[0] == 't' ? "TRUE" : "FALSE", false);
    } else {
        sheet_keep(sheet,
                   sheet->type == SHEET_SHARED ? sheet_shared(sheet, value) : value,
                   false);
    }
}

static bool sheet_row_end(struct sheet *sheet)
{
    const struct csv_callbacks *callbacks = sheet->callbacks;
    const struct csv_row row = {.line = sheet->line,
                                .fields = sheet->fields,
                                .numeric = sheet->numeric,
                                .count = sheet->count,
                                .fault = sheet->fault};
    bool go_on = (sheet->count == 0 && sheet->fault == NULL) ||
                 callbacks->row(callbacks->context, &row);
    for (; sheet->count > 0; sheet->count--) {
        sheet->fields[sheet->count - 1] = "";
        sheet->numeric[sheet->count - 1] = false;
    }
    sheet->fault = NULL;
    arena_reset(&sheet->arena);
    return go_on;
}

static bool sheet_start(void *context, const char *name, const char **attributes)
{
    struct sheet *sheet = context;
    workbook_text_start(&sheet->value, name);
    if (strcmp(name, "c") == 0) {
        sheet_cell_start(sheet, attributes);
    } else if (strcmp(name, "f") == 0) {
        sheet->formula = true;
    } else if (strcmp(name, "row") == 0) {
        uint32_t line = (uint32_t)strtoul(xml_attribute(attributes, "r"), NULL, 10);
        sheet->line = line > sheet->line ? line : sheet->line + 1;
        sheet->column = 0;
    }
    return true;
}

static bool sheet_text(void *context, struct slice text)
{
    workbook_text_add(&((struct sheet *)context)->value, text);
    return true;
}

static bool sheet_end(void *context, const char *name)
{
    struct sheet *sheet = context;
    workbook_text_end(&sheet->value, name);
    if (strcmp(name, "c") == 0 && sheet->column > 0) {
        sheet_cell_end(sheet);
    }
    return strcmp(name, "row") != 0 || sheet_row_end(sheet);
}

enum status workbook_read(struct workbook *workbook, size_t index,
                          const struct csv_callbacks *callbacks, struct problem *problem)
{
    struct sheet *sheet = memory_zalloc(sizeof *sheet);
    const struct xml_callbacks xml = {sheet_start, sheet_end, sheet_text, sheet};
    enum status status;
    sheet->workbook = workbook;
    sheet->callbacks = callbacks;
    for (size_t i = 0; i < CSV_FIELDS_MAX; i++) {
        sheet->fields[i] = "";
    }
    arena_init(&sheet->arena, NULL, 0, 0);
    status = xml_part_read(workbook->fd, workbook->sheets[index].path, &xml, problem);
    arena_close(&sheet->arena);
    buffer_close(&sheet->value.text);
    free(sheet);
    return status == STATUS_NOT_FOUND ? STATUS_INVALID : status;
}
