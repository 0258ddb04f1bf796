/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/cli/formats/csv_writer.h"
#include "client/cli/formats/decoder.h"
#include "client/cli/formats/json_rows.h"
#include "client/cli/formats/registry_frame.h"
#include "shard/base/arena.h"
#include "shard/base/memory.h"
#include "shard/base/utf8.h"

enum {
    TABLE_HEAD_BYTES_MAX = 4096, /* of white space before the format is known */
    TABLE_REJECTS_COLUMNS = 3,
};

struct table {
    struct table_callbacks callbacks;
    struct table_shape shape;
    struct registry_lines frames;
    struct decoder *decoder;
    struct buffer head; /* text that came before the format was known */
    struct csv_reader *csv;
    struct json_rows
        *json; /* beside `csv`: for the cells of a file of rejected JSON rows */
    bool headed;
    bool short_rows;
    bool finishing;
    unsigned titles;
    struct arena names_arena;
    const char *names[CSV_FIELDS_MAX];
    size_t count;       /* of the header's cells */
    size_t named_count; /* up to the last one with a name */
    /* The row at hand. */
    struct arena arena;
    struct buffer converted;
    const char *cells[CSV_FIELDS_MAX];
    char fault[160];
};

static const char table_json_column[] = "json";

static bool table_is_utf8(const char *text)
{
    const char *at = text;
    while ((signed char)*at > 0) {
        at++;
    }
    for (size_t left = *at != '\0' ? strlen(at) : 0, size; left > 0;
         at += size, left -= size) {
        uint32_t point;
        size = utf8_decode(slice_of(at, left), &point);
        if (size == 0) {
            return false;
        }
    }
    return true;
}

static const char *table_western(struct table *table, const char *text,
                                 struct table_row *row)
{
    buffer_clear(&table->converted);
    if (!decoder_western(slice_from_string(text), &table->converted)) {
        row->kind = TABLE_BAD;
        row->fault =
            "the text is neither UTF-8 nor Windows-1252; name its encoding, as in "
            "--encoding SHIFT_JIS";
    }
    buffer_append(&table->converted, "", 1);
    row->western = row->tolerated = true;
    return arena_string(&table->arena, (const char *)table->converted.data);
}

/* Fills the row's cells from its raw fields. */
static void table_clean(struct table *table, struct table_row *row)
{
    row->cells = table->cells;
    row->count = row->raw_count;
    for (size_t i = 0; i < row->count; i++) {
        const char *text = row->raw[i];
        text += text[0] == '\'' && csv_is_formula(text);
        row->cells[i] = table_is_utf8(text) ? text : table_western(table, text, row);
    }
}

static bool table_tell(struct table *table, struct table_row *row)
{
    bool go_on = table->callbacks.row(table->callbacks.context, row);
    if (table->arena.used_bytes > 0) {
        arena_reset(&table->arena);
    }
    return go_on;
}

/* --- JSON ------------------------------------------------------------------------------- */

static bool table_json_row(void *context, const struct csv_row *source)
{
    struct table *table = context;
    struct table_row row = {.line = source->line,
                            .names = source->names,
                            .cells = table->cells,
                            .count = source->count,
                            .numeric = source->numeric,
                            .text = source->text,
                            .raw = &source->text,
                            .raw_count = 1};
    memcpy(table->cells, source->fields, source->count * sizeof table->cells[0]);
    return table_tell(table, &row);
}

static bool table_json_object(void *context, uint64_t line, json_t *object,
                              const char *text)
{
    const struct table *table = context;
    return table->callbacks.object(table->callbacks.context, line, object, text);
}

static bool table_bad(void *context, uint64_t line, const char *reason, struct slice text)
{
    struct table *table = context;
    struct table_row row = {.kind = TABLE_BAD, .line = line, .fault = reason};
    char *copy;
    if (!table->headed) {
        table->shape.broken = true;
        table->shape.late_json =
            table->shape.late_json || (text.size > 0 && text.data[0] == '{');
        csv_reader_detect_again(table->csv);
        return ++table->titles <= TABLE_TITLE_ROWS_MAX;
    }
    copy = arena_zalloc(&table->arena, text.size + 1);
    for (size_t i = 0; i < text.size; i++) {
        copy[i] = (char)(text.data[i] != 0 ? text.data[i] : ' ');
    }
    utf8_repair(copy);
    row.text = copy;
    return table_tell(table, &row);
}

static void table_blank(void *context, uint64_t line)
{
    struct table *table = context;
    struct table_row row = {.kind = TABLE_BLANK_LINE, .line = line};
    if (table->headed) {
        (void)table_tell(table, &row);
    }
}

static void table_open_json(struct table *table, bool values)
{
    const struct csv_callbacks callbacks = {
        .row = table_json_row, .bad = table_bad, .blank = table_blank, .context = table};
    table->json = json_rows_new(&callbacks, table_json_object, values);
    table->shape.json = true;
    table->headed = true;
}

/* --- CSV -------------------------------------------------------------------------------- */

static size_t table_filled(const struct table_row *row)
{
    size_t count = row->count;
    while (count > 0 &&
           row->cells[count - 1][strspn(row->cells[count - 1], " \x1a")] == '\0') {
        count--;
    }
    return count;
}

static bool table_repeats_header(const struct table *table, const struct table_row *row)
{
    for (size_t i = 0; i < table->named_count; i++) {
        if (i == row->count || strcmp(row->cells[i], table->names[i]) != 0) {
            return false;
        }
    }
    return table->shape.header_line != 0;
}

/* A word for "total", then nothing but numbers. */
static bool table_is_total(const struct table_row *row)
{
    static const char *const words[] = {"total", "totals", "total:", "subtotal",
                                        "grand total"};
    size_t first = 0, numbers = 0;
    bool named = false;
    while (row->cells[first][0] == '\0') {
        first++;
    }
    for (size_t i = 0; row->cells[first][0] > '9' && i < sizeof words / sizeof words[0];
         i++) {
        named = named || strcasecmp(row->cells[first], words[i]) == 0;
    }
    for (size_t i = first + 1; named && i < row->count; i++) {
        named = row->cells[i][strspn(row->cells[i], "0123456789.,+- ")] == '\0' ||
                strcmp(row->cells[i], WORKBOOK_NO_RESULT) == 0;
        numbers += row->cells[i][0] != '\0';
    }
    return named && numbers > 0;
}

/* A row that is cut, or has a separator too many, has its values in the wrong columns. */
static void table_measure(struct table *table, struct table_row *row, bool repaired)
{
    size_t filled = table_filled(row);
    bool short_row =
        row->count < table->named_count && (!table->short_rows || table->finishing);
    if (row->count != table->count || repaired) {
        row->tolerated = true;
        row->raw_count = 0;
    }
    if (filled == 0) {
        row->kind = TABLE_NO_DATA;
    } else if (table_repeats_header(table, row) || table_is_total(row)) {
        row->kind = TABLE_SUMMARY;
    } else if (filled > table->named_count || short_row) {
        snprintf(table->fault, sizeof table->fault,
                 "%s fields than the first line: %zu, and the header has %zu%s",
                 short_row ? "fewer" : "more", short_row ? row->count : filled,
                 table->named_count,
                 short_row ? ""
                           : "; put quotes around a value that contains the separator");
        row->kind = TABLE_BAD;
        row->fault = table->fault;
    } else {
        for (; row->count < table->count; row->count++) {
            row->cells[row->count] = "";
        }
        row->count = table->count;
    }
}

static bool table_is_rejects(const struct csv_row *source)
{
    return source->count > TABLE_REJECTS_COLUMNS &&
           strcmp(source->fields[0], "line") == 0 &&
           strcmp(source->fields[1], "reason") == 0 &&
           strcmp(source->fields[2], "message") == 0;
}

static enum table_verdict table_try_header(struct table *table, struct table_row *row)
{
    struct table_row header = *row;
    enum table_verdict verdict = TABLE_TITLE;
    arena_reset(&table->names_arena);
    for (size_t i = 0; i < row->count; i++) {
        table->names[i] = arena_string(&table->names_arena, row->cells[i]);
    }
    header.cells = table->names;
    table->count = row->count;
    table->named_count = table_filled(row);
    table->shape.header_line = row->line;
    if (table->shape.rejects && row->count == 1 &&
        strcmp(row->cells[0], table_json_column) == 0) {
        table_open_json(table, false);
        return TABLE_HEADER;
    }
    if (table->named_count > 0) {
        verdict = table->callbacks.header(table->callbacks.context, &header);
    }
    table->headed = verdict == TABLE_HEADER || verdict == TABLE_HEADLESS;
    if (verdict != TABLE_HEADER) {
        table->shape.header_line = 0;
    }
    if (verdict == TABLE_TITLE && table->csv != NULL) {
        csv_reader_detect_again(table->csv);
    }
    return verdict == TABLE_TITLE && ++table->titles > TABLE_TITLE_ROWS_MAX ? TABLE_STOP
                                                                            : verdict;
}

static bool table_csv_row(void *context, const struct csv_row *source)
{
    struct table *table = context;
    struct table_row row = {.line = source->line,
                            .raw = source->fields,
                            .raw_count = source->count,
                            .numeric = source->numeric,
                            .formats = source->formats};
    if (!table->headed) {
        table->shape.rejects = table_is_rejects(source);
        table->shape.separator = source->separator;
        table->shape.late_json = table->shape.late_json ||
                                 source->fields[0][strspn(source->fields[0], "[")] == '{';
    }
    if (table->shape.rejects) {
        size_t own =
            row.raw_count < TABLE_REJECTS_COLUMNS ? row.raw_count : TABLE_REJECTS_COLUMNS;
        row.raw += own;
        row.raw_count -= own;
        row.numeric = row.numeric != NULL ? row.numeric + own : NULL;
        row.formats = row.formats != NULL ? row.formats + own : NULL;
    }
    table_clean(table, &row);
    if (!table->headed) {
        enum table_verdict verdict = table_try_header(table, &row);
        if (verdict != TABLE_HEADLESS) {
            return verdict != TABLE_STOP;
        }
    }
    if (row.kind == TABLE_DATA) {
        table_measure(table, &row, source->repaired);
    }
    if (source->fault != NULL && (row.kind == TABLE_DATA || row.kind == TABLE_NO_DATA)) {
        row.kind = TABLE_BAD;
        row.fault = source->fault;
    }
    if (row.kind == TABLE_DATA && table->json != NULL) {
        return json_rows_parse(table->json, row.line, slice_from_string(row.cells[0]));
    }
    return table_tell(table, &row);
}

/* A sheet has no cells after a row's last value, and a note beside the table shifts nothing. */
static bool table_sheet_row(void *context, const struct csv_row *source)
{
    struct table *table = context;
    struct csv_row row = *source;
    size_t own = table->shape.rejects ? TABLE_REJECTS_COLUMNS : 0;
    if (table->headed) {
        row.count = table->count + own;
        table->shape.beside = table->shape.beside || source->count > row.count;
    }
    return table_csv_row(table, &row);
}

enum status table_read_sheet(struct table *table, struct workbook *workbook, size_t sheet,
                             struct problem *problem)
{
    const struct csv_callbacks callbacks = {.row = table_sheet_row, .context = table};
    table->shape.workbook = true;
    return workbook_read(workbook, sheet, &callbacks, problem);
}

/* --- Input ------------------------------------------------------------------------------ */

static size_t table_skip(struct slice text, size_t at, const char *blanks)
{
    while (at < text.size && text.data[at] != 0 &&
           strchr(blanks, text.data[at]) != NULL) {
        at++;
    }
    return at;
}

/* Chooses the parser by the first two characters; false if they have not come yet. */
static bool table_open(struct table *table, bool end)
{
    const struct csv_callbacks callbacks = {
        .row = table_csv_row, .bad = table_bad, .blank = table_blank, .context = table};
    struct slice head = buffer_slice(&table->head);
    head.size = head.size < TABLE_HEAD_BYTES_MAX ? head.size : TABLE_HEAD_BYTES_MAX;
    size_t at = table_skip(head, 0, "\xef\xbb\xbf \t\r\n");
    uint8_t first = at < head.size ? head.data[at] : 0;
    size_t next = table_skip(head, at + 1, first == '[' ? " \t\r\n" : " \t\r");
    uint8_t second = next < head.size ? head.data[next] : 0;
    if (next >= head.size && head.size < TABLE_HEAD_BYTES_MAX && !end) {
        return false;
    }
    if (first == '{' || (first == '[' && (second == '{' || second == ']'))) {
        table_open_json(table, first == '[' || second == '\n');
    } else {
        table->csv = csv_reader_new(&callbacks);
    }
    return true;
}

static enum status table_take(struct table *table, struct slice piece,
                              struct problem *problem)
{
    struct slice text;
    TRY(decoder_feed(table->decoder, piece, &text, problem));
    table->shape.encoding = decoder_encoding(table->decoder);
    if (table->csv == NULL && table->json == NULL) {
        if (text.size > 0) {
            buffer_append_slice(&table->head, text);
        }
        if (!table_open(table, piece.size == 0)) {
            return STATUS_OK;
        }
        text = buffer_slice(&table->head);
    }
    return table->csv != NULL ? csv_reader_feed(table->csv, text)
                              : json_rows_feed(table->json, text);
}

struct table *table_new(const char *encoding, const struct table_callbacks *callbacks)
{
    struct table *table = memory_zalloc(sizeof *table);
    table->callbacks = *callbacks;
    table->decoder = decoder_new(encoding);
    arena_init(&table->names_arena, NULL, 0, 0);
    arena_init(&table->arena, NULL, 0, 0);
    return table;
}

enum status table_feed(struct table *table, struct slice piece, struct problem *problem)
{
    piece = piece.size > 0 ? registry_lines_feed(&table->frames, piece) : piece;
    return piece.size > 0 ? table_take(table, piece, problem) : STATUS_OK;
}

void table_feed_object(struct table *table, uint64_t line, struct slice text)
{
    if (table->json == NULL) {
        table_open_json(table, false);
    }
    (void)json_rows_parse(table->json, line, text);
}

enum status table_finish(struct table *table, struct problem *problem)
{
    const struct slice rest = registry_lines_feed(&table->frames, slice_of(NULL, 0));
    TRY(rest.size > 0 ? table_take(table, rest, problem) : STATUS_OK);
    TRY(table_take(table, slice_of(NULL, 0), problem));
    table->finishing = true;
    return table->csv != NULL ? csv_reader_finish(table->csv)
                              : json_rows_finish(table->json);
}

bool table_cut(const struct table *table)
{
    if (table->csv != NULL) {
        return csv_reader_cut(table->csv);
    }
    return table->json != NULL && json_rows_cut(table->json);
}

void table_allow_short_rows(struct table *table)
{
    table->short_rows = true;
}

const struct table_shape *table_shape(const struct table *table)
{
    return &table->shape;
}

void table_write_header(const struct table *table, struct buffer *out)
{
    if (table->shape.json) {
        csv_write_cell(out, table_json_column, false);
    } else {
        csv_write_row(out, table->names, table->count, true);
    }
    buffer_append(out, "", 1);
}

void table_write_row(const struct table_row *row, struct buffer *out)
{
    if (row->text != NULL) {
        csv_write_cell(out, row->text, true);
    } else {
        csv_write_row(out, row->cells, row->count, true);
    }
    buffer_append(out, "", 1);
}

void table_free(struct table *table)
{
    if (table == NULL) {
        return;
    }
    decoder_free(table->decoder);
    csv_reader_free(table->csv);
    json_rows_free(table->json);
    buffer_close(&table->frames.text);
    buffer_close(&table->head);
    buffer_close(&table->converted);
    arena_close(&table->names_arena);
    arena_close(&table->arena);
    free(table);
}
