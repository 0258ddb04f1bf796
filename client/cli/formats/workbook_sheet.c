/* SPDX-License-Identifier: Apache-2.0 */
/* The cells of one sheet: ECMA-376 part 1, 18.3.1.4 and 18.3.1.73. */
#include <stdlib.h>

#include "client/cli/formats/workbook_number.h"
#include "client/cli/formats/workbook_private.h"
#include "client/cli/formats/xml_part.h"
#include "shard/base/memory.h"

enum {
    SHEET_MERGES_MAX = 4 * 1000 * 1000,
    SHEET_MERGED_BYTES_MAX = 32 * 1024,
};

/* Cells that are merged over several rows. The value is in the first. */
struct sheet_merge {
    uint32_t column; /* from 1 */
    uint32_t first_line, last_line;
};

struct sheet {
    const struct workbook *workbook;
    const struct csv_callbacks *callbacks;
    struct buffer merges; /* struct sheet_merge, by first line */
    size_t merges_begun;
    struct {
        char *text;
        uint32_t last_line;
        const char *format;
    } above[CSV_FIELDS_MAX]; /* what the latest merged cells of each column cover */
    size_t above_count;
    /* The row at hand. */
    uint64_t line;
    const char *fields[CSV_FIELDS_MAX];
    bool numeric[CSV_FIELDS_MAX];
    const char *formats[CSV_FIELDS_MAX];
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

/* Passes over the letters of "AB12". */
static size_t sheet_column(const char **cell)
{
    size_t column = 0;
    for (; **cell >= 'A' && **cell <= 'Z' && column <= CSV_FIELDS_MAX; (*cell)++) {
        column = column * 26 + (size_t)(**cell - 'A') + 1;
    }
    return column;
}

static void sheet_cell_start(struct sheet *sheet, const char **attributes)
{
    const struct buffer *styles = &sheet->workbook->styles;
    const char *type = xml_attribute(attributes, "t");
    unsigned long style = strtoul(xml_attribute(attributes, "s"), NULL, 10);
    const char *cell = xml_attribute(attributes, "r");
    size_t column = sheet_column(&cell);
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
        sheet->formats[sheet->column - 1] = sheet->format;
        sheet->count = sheet->column > sheet->count ? sheet->column : sheet->count;
    }
}

static void sheet_cell_end(struct sheet *sheet)
{
    const char *value = workbook_text_take(&sheet->value);
    char number[WORKBOOK_NUMBER_BYTES];
    /* Libraries store nothing or 0 as the result of every formula. */
    if (sheet->formula && sheet->type == SHEET_NUMBER &&
        (value[0] == '\0' ||
         (sheet->workbook->uncalculated && strcmp(value, "0") == 0))) {
        sheet_keep(sheet, WORKBOOK_NO_RESULT, false);
    } else if (value[0] == '\0') {
        return;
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

static bool sheet_merge_note(void *context, const char *name, const char **attributes)
{
    struct sheet *sheet = context;
    if (strcmp(name, "mergeCell") != 0) {
        return true;
    }
    const char *first = xml_attribute(attributes, "ref"), *last = strchr(first, ':');
    struct sheet_merge merge = {.column = (uint32_t)sheet_column(&first)};
    merge.first_line = (uint32_t)strtoul(first, NULL, 10);
    if (last != NULL) {
        merge.last_line = (uint32_t)strtoul(last + strcspn(last, "0123456789"), NULL, 10);
    }
    if (merge.column > 0 && merge.column <= CSV_FIELDS_MAX &&
        merge.last_line > merge.first_line) {
        buffer_append(&sheet->merges, &merge, sizeof merge);
    }
    return sheet->merges.size <= SHEET_MERGES_MAX * sizeof merge;
}

static int sheet_merge_compare(const void *a, const void *b)
{
    const struct sheet_merge *x = a, *y = b;
    return (x->first_line > y->first_line) - (x->first_line < y->first_line);
}

/* They are listed after all rows. */
static enum status sheet_merges_read(struct sheet *sheet, const char *path,
                                     struct problem *problem)
{
    const struct xml_callbacks xml = {sheet_merge_note, NULL, NULL, sheet};
    enum status status = xml_part_read(sheet->workbook->fd, path, &xml, problem);
    if (sheet->merges.size > 0) {
        qsort(sheet->merges.data, sheet->merges.size / sizeof(struct sheet_merge),
              sizeof(struct sheet_merge), sheet_merge_compare);
    }
    return status == STATUS_CANCELLED
               ? problem_set(problem, STATUS_INVALID, "",
                             "the sheet has over %d merged cells; unmerge them",
                             SHEET_MERGES_MAX)
               : status;
}

static void sheet_merges_fill(struct sheet *sheet)
{
    struct sheet_merge merge;
    for (; sheet->merges_begun < sheet->merges.size / sizeof merge;
         sheet->merges_begun++) {
        memcpy(&merge, sheet->merges.data + sheet->merges_begun * sizeof merge,
               sizeof merge);
        if (merge.first_line > sheet->line) {
            break;
        }
        size_t at = merge.column - 1;
        const char *text = merge.first_line == sheet->line ? sheet->fields[at] : "";
        bool number = text[0] != '\0' && text[strspn(text, "0123456789.,+- ")] == '\0' &&
                      strchr(text + 1, '-') == NULL;
        free(sheet->above[at].text);
        sheet->above[at].text = memory_string(
            number || strlen(text) > SHEET_MERGED_BYTES_MAX ? WORKBOOK_MERGED : text);
        sheet->above[at].last_line = merge.last_line;
        sheet->above[at].format = sheet->formats[at];
        sheet->above_count = at < sheet->above_count ? sheet->above_count : at + 1;
    }
    for (size_t i = 0; sheet->count > 0 && i < sheet->above_count; i++) {
        if (sheet->line <= sheet->above[i].last_line && sheet->fields[i][0] == '\0') {
            sheet->column = i + 1;
            sheet->format = sheet->above[i].format;
            sheet_keep(sheet, sheet->above[i].text, false);
        }
    }
}

static bool sheet_row_end(struct sheet *sheet)
{
    sheet_merges_fill(sheet);
    const struct csv_callbacks *callbacks = sheet->callbacks;
    const struct csv_row row = {.line = sheet->line,
                                .fields = sheet->fields,
                                .numeric = sheet->numeric,
                                .formats = sheet->formats,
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
        sheet->fields[i] = sheet->formats[i] = "";
    }
    arena_init(&sheet->arena, NULL, 0, 0);
    status = sheet_merges_read(sheet, workbook->sheets[index].path, problem);
    if (status == STATUS_OK) {
        status = xml_part_read(workbook->fd, workbook->sheets[index].path, &xml, problem);
    }
    for (size_t i = 0; i < sheet->above_count; i++) {
        free(sheet->above[i].text);
    }
    buffer_close(&sheet->merges);
    arena_close(&sheet->arena);
    buffer_close(&sheet->value.text);
    free(sheet);
    return status == STATUS_NOT_FOUND ? STATUS_INVALID : status;
}
