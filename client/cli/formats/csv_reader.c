/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/csv_reader.h"

#include <csv.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "shard/base/assert.h"
#include "shard/base/buffer.h"
#include "shard/base/memory.h"

struct csv_reader {
    struct csv_callbacks callbacks;
    struct csv_parser parser;
    struct buffer carry; /* the beginning of a line whose end has not come */
    struct buffer row;   /* the raw lines of the row being read */
    struct buffer text;  /* its fields, each with a NUL */
    size_t offsets[CSV_FIELDS_MAX];
    const char *fields[CSV_FIELDS_MAX];
    size_t field_count;
    bool separator_named; /* by a "sep=" line */
    bool repaired;
    uint8_t separator; /* 0 before the first line */
    const char *fault; /* why the row is bad; NULL while it is fine */
    uint64_t line;     /* of the line being fed */
    uint64_t row_line; /* where the row being read begins; 0 between rows */
    bool row_ended;    /* a row ended within the line being fed */
    bool skipping;     /* to the end of a line that is too long */
    bool stopped;      /* a callback wanted no more */
};

static const char csv_reader_long[] = "longer than 1 MiB; is a quote left open?";

static void csv_reader_field(void *data, size_t size, void *context)
{
    struct csv_reader *reader = context;
    if (reader->field_count == CSV_FIELDS_MAX) {
        reader->fault = "more than 1024 fields";
        return;
    }
    if (size > 0 && memchr(data, '\0', size) != NULL) {
        reader->fault = "a NUL byte in a field";
    }
    reader->offsets[reader->field_count++] = reader->text.size;
    if (size > 0) {
        buffer_append(&reader->text, data, size);
    }
    buffer_append(&reader->text, "", 1);
}

static void csv_reader_told(struct csv_reader *reader, bool go_on)
{
    reader->stopped = reader->stopped || !go_on;
}

static struct slice csv_reader_first_line(const struct buffer *raw)
{
    size_t size = 0;
    while (size < raw->size && raw->data[size] != '\n') {
        size++;
    }
    return slice_of(raw->data, size - (size > 0 && raw->data[size - 1] == '\r'));
}

static void csv_reader_row_end(int terminator, void *context)
{
    struct csv_reader *reader = context;
    struct csv_row row = {.line = reader->row_line,
                          .fields = reader->fields,
                          .count = reader->field_count,
                          .separator = (char)reader->separator,
                          .repaired = reader->repaired};
    (void)terminator;
    if (reader->row_ended) {
        reader->fault = "a carriage return in the middle of a line";
    }
    for (size_t i = 0; i < reader->field_count; i++) {
        reader->fields[i] = (const char *)reader->text.data + reader->offsets[i];
    }
    if (!reader->stopped && reader->fault != NULL) {
        csv_reader_told(reader, reader->callbacks.bad(
                                    reader->callbacks.context, reader->row_line,
                                    reader->fault, csv_reader_first_line(&reader->row)));
    } else if (!reader->stopped && reader->field_count > 0) {
        csv_reader_told(reader, reader->callbacks.row(reader->callbacks.context, &row));
    }
    reader->row_ended = true;
    reader->fault = NULL;
    reader->repaired = false;
    reader->field_count = 0;
    buffer_clear(&reader->text);
}

static void csv_reader_parser_init(struct csv_reader *reader)
{
    ASSERT(csv_init(&reader->parser, CSV_STRICT | CSV_STRICT_FINI) == 0);
    if (reader->separator != 0) {
        csv_set_delim(&reader->parser, reader->separator);
    }
}

struct csv_reader *csv_reader_new(const struct csv_callbacks *callbacks)
{
    struct csv_reader *reader = memory_zalloc(sizeof *reader);
    reader->callbacks = *callbacks;
    buffer_init(&reader->carry);
    buffer_init(&reader->row);
    buffer_init(&reader->text);
    csv_reader_parser_init(reader);
    return reader;
}

void csv_reader_free(struct csv_reader *reader)
{
    if (reader != NULL) {
        csv_free(&reader->parser);
        buffer_close(&reader->carry);
        buffer_close(&reader->row);
        buffer_close(&reader->text);
        free(reader);
    }
}

static void csv_reader_restart(struct csv_reader *reader)
{
    csv_free(&reader->parser);
    csv_reader_parser_init(reader);
    reader->row_line = 0;
    reader->field_count = 0;
    reader->fault = NULL;
    reader->repaired = false;
    buffer_clear(&reader->row);
    buffer_clear(&reader->text);
}

static bool csv_reader_blank(struct slice line)
{
    for (size_t i = 0; i < line.size; i++) {
        if (line.data[i] != ' ' && line.data[i] != '\t' && line.data[i] != '\r' &&
            line.data[i] != '\n') {
            return false;
        }
    }
    return true;
}

/* Strict, except that a quote inside an unquoted field is an ordinary character. */
static bool csv_reader_parse(struct csv_reader *reader, struct slice line)
{
    struct csv_parser *parser = &reader->parser;
    size_t at = 0;
    for (;;) {
        at += csv_parse(parser, line.data + at, line.size - at, csv_reader_field,
                        csv_reader_row_end, reader);
        if (at == line.size || parser->quoted) {
            return at == line.size;
        }
        reader->repaired = true;
        csv_set_opts(parser, 0);
        size_t taken = csv_parse(parser, line.data + at++, 1, csv_reader_field,
                                 csv_reader_row_end, reader);
        ASSERT(taken == 1);
        csv_set_opts(parser, CSV_STRICT | CSV_STRICT_FINI);
    }
}

/* Tab-separated feeds have no quoting, so a field may begin with a quote, as in `"Big" pan`. */
static void csv_reader_split_tabs(struct csv_reader *reader)
{
    size_t size = csv_reader_first_line(&reader->row).size;
    csv_free(&reader->parser);
    csv_reader_parser_init(reader);
    reader->field_count = 0;
    buffer_clear(&reader->text);
    for (size_t start = 0, at = 0; at <= size; at++) {
        if (at == size || reader->row.data[at] == '\t') {
            csv_reader_field(reader->row.data + start, at - start, reader);
            start = at + 1;
        }
    }
    reader->repaired = true;
    csv_reader_row_end('\n', reader);
}

static void csv_reader_separate(struct csv_reader *reader, struct slice line);

/* Feeds one line with its line feed; NULL, or why the row it belongs to is broken. */
static const char *csv_reader_line(struct csv_reader *reader, struct slice line)
{
    if (reader->row_line == 0 && reader->separator == 0 && !csv_reader_blank(line)) {
        csv_reader_separate(reader, line);
    }
    if (reader->row_line == 0) {
        reader->row_line = reader->line;
    }
    if (reader->row.size + line.size > CSV_ROW_BYTES_MAX) {
        return csv_reader_long;
    }
    buffer_append_slice(&reader->row, line);
    reader->row_ended = false;
    if (!csv_reader_parse(reader, line)) {
        if (reader->separator != '\t' || reader->row.size != line.size ||
            reader->row_ended) {
            return "text follows the closing quote of a field; write a quote inside a "
                   "field "
                   "twice";
        }
        csv_reader_split_tabs(reader);
    }
    /* A line of blanks ends no row, but leaves none open either. */
    if (reader->row_ended || (reader->row.size == line.size && csv_reader_blank(line))) {
        if (!reader->row_ended && reader->callbacks.blank != NULL) {
            reader->callbacks.blank(reader->callbacks.context, reader->line);
        }
        reader->row_line = 0;
        buffer_clear(&reader->row);
    }
    return NULL;
}

static void csv_reader_take(struct csv_reader *reader, struct slice line);

/* The row is refused by its first line, and what followed is read anew. */
static void csv_reader_break(struct csv_reader *reader, const char *reason)
{
    struct buffer raw = reader->row;
    uint64_t first = reader->row_line;
    uint64_t after = reader->line;
    const uint8_t *next;
    buffer_init(&reader->row);
    if (!reader->stopped) {
        csv_reader_told(reader,
                        reader->callbacks.bad(reader->callbacks.context, first, reason,
                                              csv_reader_first_line(&raw)));
    }
    csv_reader_restart(reader);
    next = raw.size > 0 ? memchr(raw.data, '\n', raw.size) : NULL;
    reader->line = first;
    while (next != NULL && next + 1 < raw.data + raw.size && !reader->stopped) {
        const uint8_t *start = next + 1;
        size_t left = (size_t)(raw.data + raw.size - start);
        next = memchr(start, '\n', left);
        reader->line++;
        csv_reader_take(reader,
                        slice_of(start, next ? (size_t)(next - start) + 1 : left));
    }
    reader->line = after;
    buffer_close(&raw);
}

static void csv_reader_take(struct csv_reader *reader, struct slice line)
{
    const char *broken = csv_reader_line(reader, line);
    if (broken != NULL && reader->row_line < reader->line &&
        reader->row.size + line.size > CSV_ROW_BYTES_MAX) {
        /* This line is not among those kept: it is read after them. */
        csv_reader_break(reader, broken);
        csv_reader_take(reader, line);
    } else if (broken != NULL) {
        csv_reader_break(reader, broken);
    }
}

/* A line that is not even kept. A row that it was to continue is broken, too. */
static void csv_reader_too_long(struct csv_reader *reader)
{
    reader->line++;
    while (reader->row_line != 0 && !reader->stopped) {
        csv_reader_break(reader, csv_reader_long);
    }
    if (!reader->stopped) {
        csv_reader_told(reader,
                        reader->callbacks.bad(reader->callbacks.context, reader->line,
                                              csv_reader_long, slice_of(NULL, 0)));
    }
}

static void csv_reader_separate(struct csv_reader *reader, struct slice line)
{
    static const uint8_t candidates[] = {',', '\t', ';', '|'};
    size_t most = 0;
    reader->separator = ',';
    for (size_t c = 0; c < sizeof candidates; c++) {
        size_t count = 0;
        bool quoted = false;
        for (size_t i = 0; i < line.size; i++) {
            quoted = quoted != (line.data[i] == '"');
            count += !quoted && line.data[i] == candidates[c];
        }
        if (count > most) {
            most = count;
            reader->separator = candidates[c];
        }
    }
    csv_set_delim(&reader->parser, reader->separator);
}

void csv_reader_detect_again(struct csv_reader *reader)
{
    if (!reader->separator_named) {
        reader->separator = 0;
    }
}

/* Excel's first line "sep=;". */
static bool csv_reader_names_separator(struct csv_reader *reader, struct slice line)
{
    size_t at = line.size > 0 && line.data[0] == '"';
    if (line.size < at + sizeof "sep=" ||
        strncasecmp((const char *)line.data + at, "sep=", 4) != 0 ||
        line.data[at + 4] == 0 || strchr(",;\t|:^~", line.data[at + 4]) == NULL) {
        return false;
    }
    reader->separator = line.data[at + 4];
    reader->separator_named = true;
    csv_set_delim(&reader->parser, reader->separator);
    return true;
}

/* A whole line came together. */
static void csv_reader_complete(struct csv_reader *reader, struct slice line)
{
    static const uint8_t mark[] = {0xef, 0xbb, 0xbf};
    reader->line++;
    if (reader->line == 1 && line.size >= sizeof mark &&
        memcmp(line.data, mark, sizeof mark) == 0) {
        line = slice_of(line.data + sizeof mark, line.size - sizeof mark);
    }
    if (reader->line > 1 || !csv_reader_names_separator(reader, line)) {
        csv_reader_take(reader, line);
    }
}

enum status csv_reader_feed(struct csv_reader *reader, struct slice piece)
{
    while (piece.size > 0 && !reader->stopped) {
        const uint8_t *end = memchr(piece.data, '\n', piece.size);
        size_t size = end ? (size_t)(end - piece.data) + 1 : piece.size;
        struct slice part = slice_of(piece.data, size);
        if (reader->skipping) {
            reader->skipping = end == NULL;
        } else if (reader->carry.size + size > CSV_ROW_BYTES_MAX) {
            csv_reader_too_long(reader);
            reader->skipping = end == NULL;
            buffer_clear(&reader->carry);
        } else if (end == NULL) {
            buffer_append_slice(&reader->carry, part);
        } else if (reader->carry.size > 0) {
            struct buffer line = reader->carry;
            buffer_append_slice(&line, part);
            buffer_init(&reader->carry);
            csv_reader_complete(reader, buffer_slice(&line));
            buffer_clear(&line);
            reader->carry = line;
        } else {
            csv_reader_complete(reader, part);
        }
        piece = slice_of(piece.data + size, piece.size - size);
    }
    return reader->stopped ? STATUS_CANCELLED : STATUS_OK;
}

bool csv_reader_cut(const struct csv_reader *reader)
{
    return !csv_reader_blank(buffer_slice(&reader->carry));
}

enum status csv_reader_finish(struct csv_reader *reader)
{
    if (reader->carry.size > 0 && !reader->stopped) {
        struct buffer line = reader->carry;
        buffer_init(&reader->carry);
        csv_reader_complete(reader, buffer_slice(&line));
        buffer_close(&line);
    }
    reader->row_ended = false;
    while (reader->row_line != 0 && !reader->stopped &&
           csv_fini(&reader->parser, csv_reader_field, csv_reader_row_end, reader) != 0) {
        csv_reader_break(reader, "the file ends inside a quoted field");
    }
    return reader->stopped ? STATUS_CANCELLED : STATUS_OK;
}
