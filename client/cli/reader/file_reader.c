/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/file_reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/cli/formats/source.h"
#include "client/cli/reader/description.h"
#include "client/cli/reader/inference.h"
#include "client/cli/reader/meaning.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/base/utf8.h"

enum {
    READER_HEADER_COLUMNS = 2, /* recognised in one line: it is meant as the header */
    READER_RETURNS_MAX = 16 * 1000 * 1000, /* 8 bytes each */
};

static bool reader_row(void *context, struct table_row *source,
                       const struct row_record *record);

struct file_reader *file_reader_new(const struct schema *schema,
                                    const struct reader_options *options)
{
    struct file_reader *reader = memory_zalloc(sizeof *reader);
    reader->options = *options;
    reader->mapping.schema = schema;
    reader->mapping.rules = reader->options.rules;
    reader->mapping.rule_count = options->rule_count;
    reader->mapping.no_vendor = options->no_vendor;
    reader->transform =
        transform_new(&reader->mapping, (struct transform_output){reader_row, reader});
    reader->mapping.transform = reader->transform;
    reader->notation.stated = options->habits;
    reader->notation.local_time = options->local_time;
    vendor_parents_init(&reader->parents);
    arena_init(&reader->scratch, NULL, 0, 0);
    arena_init(&reader->labels, NULL, 0, 0);
    return reader;
}

void file_reader_free(struct file_reader *reader)
{
    if (reader != NULL) {
        table_free(reader->table);
        transform_free(reader->transform);
        vendor_parents_close(&reader->parents);
        hash_table_close(&reader->returns);
        arena_close(&reader->scratch);
        arena_close(&reader->labels);
        free(reader);
    }
}

/* --- The header ------------------------------------------------------------------------- */

static bool reader_bind_headless(struct file_reader *reader, const struct table_row *row)
{
    const struct schema *schema = reader->mapping.schema;
    const char **names =
        arena_alloc(&reader->parents.arena, SCHEMA_FIELDS_MAX * sizeof *names);
    size_t count = 0;
    for (; schema->fields[count].need == SCHEMA_REQUIRED; count++) {
        names[count] = schema->fields[count].name;
    }
    /* A list of ids has no quantity by which to tell a row from a header. */
    return row->count == count &&
           (count == 1 || strpbrk(row->cells[count - 1], "0123456789") != NULL) &&
           mapping_bind(&reader->mapping, names, count, false) == MAPPING_BOUND;
}

static enum table_verdict reader_header(void *context, const struct table_row *row)
{
    struct file_reader *reader = context;
    struct mapping *mapping = &reader->mapping;
    enum mapping_result result = mapping_bind(mapping, row->cells, row->count, false);
    bool first = reader->problem[0] == '\0';
    if (result == MAPPING_BOUND) {
        reader->bound = true;
        if (mapping->vendor != NULL) {
            table_allow_short_rows(reader->table);
        }
        if (reader->pass.header != NULL) {
            reader->pass.header(reader->pass.context, row);
        }
        return TABLE_HEADER;
    }
    /* Of lines that are equally unknown, the widest is most likely the header. */
    unsigned score = mapping->recognised * CSV_FIELDS_MAX + (unsigned)row->count;
    reader->refused = result == MAPPING_WRONG ||
                      mapping->recognised >= READER_HEADER_COLUMNS ||
                      mapping->vendor != NULL;
    if (score > reader->best || reader->refused) {
        reader->best = score;
        snprintf(reader->problem, sizeof reader->problem, "line %llu: %s",
                 (unsigned long long)row->line, mapping->problem);
    }
    if (first && !reader->refused && mapping->schema->headless &&
        reader_bind_headless(reader, row)) {
        reader->bound = true;
        return TABLE_HEADLESS;
    }
    return reader->refused ? TABLE_STOP : TABLE_TITLE;
}

/* A JSON row names its own columns; consecutive rows mostly name the same. */
static bool reader_bind_json(struct file_reader *reader, const struct table_row *source)
{
    uint64_t hash = 1 + source->nested_count;
    for (size_t i = 0; i < source->count; i++) {
        hash = hash64(slice_from_string(source->names[i]), hash);
    }
    reader->mapping.names = source->names;
    if (hash != reader->names_hash) {
        reader->mapping.nested_count = source->nested_count;
        reader->reported = false;
        bool bound = mapping_bind(&reader->mapping, source->names, source->count, true) ==
                     MAPPING_BOUND;
        reader->names_hash = bound ? hash : 0;
    }
    return reader->names_hash != 0;
}

/* --- Rows ------------------------------------------------------------------------------- */

static void reader_start_row(struct file_reader *reader, struct table_row *source,
                             unsigned part)
{
    struct row *row = &reader->row;
    row->source = source;
    row->line = source->line;
    row->part = part;
    row->filled = false;
    row->condition = ROW_USUAL;
    row->skip = row->item_name = NULL;
    row->bad = row->wide = row->ambiguous = row->nulled = row->inferred_state = false;
    row->refunded = row->refund = row->revised = row->regrouped = false;
    row->tolerated = source->tolerated;
    row->message[0] = '\0';
    row->attribute_count = row->option_count = 0;
    if (reader->scratch.used_bytes > 0) {
        arena_reset(&reader->scratch);
    }
}

static void reader_fill(struct file_reader *reader, struct row *row)
{
    const struct mapping *mapping = &reader->mapping;
    mapping_fill(mapping, row);
    row->filled = true;
    if (mapping->vendor != NULL) {
        row->tolerated = true;
        if (mapping->vendor->adjust != NULL) {
            mapping->vendor->adjust(&reader->parents, row);
        }
    }
    if (row->attribute_count > 0 && strcmp(mapping->schema->kind, "catalog") == 0) {
        description_clean_row(row);
    }
    mapping_override(mapping, row);
}

void file_reader_former(struct file_reader *reader, struct notation *notation,
                        struct row *out)
{
    *notation = reader->notation;
    *out = reader->row;
    if (out->regrouped) {
        notation->stated &= ~(unsigned)NOTATION_COMMA;
        notation->seen &= ~(unsigned)NOTATION_COMMA;
    }
    out->notation = notation;
    out->warnings = NULL;
    out->former = true;
    reader_fill(reader, out);
}

static void reader_report(struct file_reader *reader, struct row *row)
{
    const struct mapping *mapping = &reader->mapping;
    if (row->warnings == NULL) {
        return;
    }
    if (!reader->reported) {
        reader->reported = true;
        mapping_warn(mapping, row->warnings);
    }
    for (size_t i = 0; mapping->unnamed && i < mapping->count; i++) {
        if (mapping->names[i][0] == '\0' && mapping->uses[i] == NULL &&
            row->source->cells[i][strspn(row->source->cells[i], " \x1a")] != '\0') {
            row_warn(row, "a value in a column without a name is ignored");
            break;
        }
    }
}

/* A row ends at its first ambiguous number, but the others may be what settles it. */
static void reader_notice(struct row *row)
{
    const char *fields = "price|cost|quantity|on_hand|damaged|quality_control|incoming|"
                         "safety_stock|received|unit_price|total";
    for (struct slice field; schema_next(&fields, '|', &field);) {
        const char *text = row_value(row, row_trim(row->scratch, field));
        struct souk_money amount = {.units = 0};
        if (text != NULL) {
            (void)row_notation(row, text, false, &amount);
        }
    }
}

static uint64_t reader_return_key(struct row *row)
{
    const char *customer = row_value(row, "customer_id"), *sku = row_value(row, "sku_id");
    const char *actor = customer != NULL ? customer : row_value(row, "visitor_id");
    return hash64(
               slice_from_string(sku != NULL ? sku : ""),
               hash64(slice_from_string(actor != NULL ? actor : ""), customer != NULL)) |
           1;
}

/* A refund or cancellation that the file lists as a row of its own needs no second one. */
static void reader_match_returns(struct file_reader *reader, struct row *row)
{
    const char *kind =
        reader->mapping.inference_count > 0 ? row_value(row, "kind") : NULL;
    if (row->refunded || row_is_cancelled(row)) {
        reader->refunds = true;
        row->refunded = hash_table_find(&reader->returns, sizeof(uint64_t),
                                        reader_return_key(row)) == NULL;
    } else if (kind != NULL && row->skip == NULL &&
               schema_listed(SCHEMA_RETURN "|cancel", kind)) {
        if (reader->returns.count < READER_RETURNS_MAX) {
            hash_table_add(&reader->returns, sizeof(uint64_t), reader_return_key(row));
        } else {
            (void)row_bad(row, "file", "too many returns to remember; split it");
        }
    }
}

/* A row, and after a purchase that was refunded also its return. */
static bool reader_part(struct file_reader *reader, struct row *row)
{
    inference_time(&reader->mapping, row);
    reader_report(reader, row);
    reader_fill(reader, row);
    inference_apply(&reader->mapping, row);
    transform_apply(reader->transform, row);
    row->part += row->record.item;
    meaning_apply(&reader->mapping, row);
    vendor_check_language(&reader->mapping, row);
    if (row->nulled) {
        row_warn(row,
                 "a word for no value, such as NULL or \\N, is read as a blank cell; "
                 "--replace FIELD:NULL=NULL keeps one");
    }
    if (reader->pass.history) {
        transform_skip_older(reader->transform, row);
        reader_match_returns(reader, row);
    } else if (row->refunded) {
        row->refunded = false;
        row->refund = true;
        row_set(row, "kind", "return");
    }
    if (!reader->pass.row(reader->pass.context, row)) {
        return false;
    }
    if (row->ambiguous) {
        reader_notice(row);
    }
    if (!row->refunded || row->bad || row->skip != NULL) {
        return true;
    }
    row_warn(row, "refunded, and imported as a purchase and a return at the same time");
    row->refund = true;
    row->warnings = NULL;
    row_set(row, "kind", "return");
    bool go_on = reader->pass.row(reader->pass.context, row);
    row->warnings = reader->pass.warnings;
    return go_on;
}

static bool reader_data(struct file_reader *reader, struct table_row *source)
{
    const struct table_shape *shape = table_shape(reader->table);
    const struct mapping *mapping = &reader->mapping;
    struct row *row = &reader->row;
    bool go_on = true;
    /* Rejects are written with commas, whatever the file that they came from had. */
    reader->notation.point_usual =
        shape->json || (shape->separator != ';' && !shape->rejects && !shape->workbook);
    if (shape->workbook) {
        arena_reset(&reader->labels);
        mapping_show_ids(mapping, source, &reader->labels);
    }
    if (source->western) {
        row_warn(
            row,
            "not UTF-8, and read as Windows-1252; name another encoding with --encoding");
    }
    for (unsigned part = 0; go_on && (part == 0 || part < mapping->location_count);
         part++) {
        reader_start_row(reader, source, part);
        go_on = reader_part(reader, row);
    }
    return go_on;
}

static bool reader_row(void *context, struct table_row *source,
                       const struct row_record *record)
{
    struct file_reader *reader = context;
    struct row *row = &reader->row;
    const char *fault = source->fault;
    reader_start_row(reader, source, 0);
    row->record = *record;
    if (record->absent != NULL && fault == NULL) {
        row_warn(row,
                 "--where names a column that the record lacks, which counts as blank");
    }
    if (source->names != NULL && !reader_bind_json(reader, source)) {
        fault = reader->mapping.problem;
    }
    if (fault != NULL) {
        row->bad = true;
        snprintf(row->message, sizeof row->message, "%s", fault);
    } else if (source->kind != TABLE_DATA) {
        row->skip = record->skip != NULL            ? record->skip
                    : source->kind == TABLE_SUMMARY ? "totals and repeated headers"
                                                    : READER_SKIP_EMPTY;
    } else {
        return reader_data(reader, source);
    }
    return reader->pass.row(reader->pass.context, row);
}

static bool reader_cells(void *context, struct table_row *source)
{
    const struct file_reader *reader = context;
    return transform_cells(reader->transform, source);
}

static bool reader_object(void *context, uint64_t line, json_t *object, const char *text)
{
    const struct file_reader *reader = context;
    return transform_object(reader->transform, line, object, text);
}

/* --- Passes ----------------------------------------------------------------------------- */

void file_reader_begin(struct file_reader *reader, const struct reader_pass *pass)
{
    const struct table_callbacks callbacks = {.header = reader_header,
                                              .row = reader_cells,
                                              .object = reader_object,
                                              .context = reader};
    table_free(reader->table);
    reader->table = table_new(reader->options.encoding, &callbacks);
    reader->pass = *pass;
    transform_begin(reader->transform, pass->repeats_pass);
    reader->parents_before = reader->parents.map.count;
    reader->returns_before = reader->returns.count;
    reader->names_hash = 0;
    reader->bound = reader->reported = reader->refused = false;
    reader->best = 0;
    reader->problem[0] = '\0';
    reader->row = (struct row){.schema = reader->mapping.schema,
                               .mapping = &reader->mapping,
                               .arena = pass->arena,
                               .scratch = &reader->scratch,
                               .notation = &reader->notation,
                               .warnings = pass->warnings};
}

bool file_reader_empty(const struct file_reader *reader)
{
    return !reader->bound && !table_shape(reader->table)->json;
}

static enum status reader_result(const struct file_reader *reader, enum status status,
                                 bool end, struct problem *problem)
{
    if (!file_reader_empty(reader) ||
        (status != STATUS_CANCELLED && !(status == STATUS_OK && end))) {
        return status;
    }
    if (table_shape(reader->table)->late_json) {
        return problem_set(problem, STATUS_INVALID, "",
                           "text precedes the JSON; remove it");
    }
    if (reader->problem[0] != '\0') {
        return problem_set(problem, STATUS_INVALID, "", "%s", reader->problem);
    }
    return status == STATUS_OK && !table_shape(reader->table)->broken
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "",
                             "no line names the columns; is this a CSV file?");
}

enum status file_reader_feed(struct file_reader *reader, struct slice piece,
                             struct problem *problem)
{
    if (reader->options.sheet != NULL) {
        return problem_set(problem, STATUS_INVALID, "",
                           "--sheet needs an Excel .xlsx workbook, and this is none");
    }
    return reader_result(reader, table_feed(reader->table, piece, problem), false,
                         problem);
}

enum status file_reader_end(struct file_reader *reader, struct problem *problem)
{
    return reader_result(reader, table_finish(reader->table, problem), true, problem);
}

/* --- Workbooks -------------------------------------------------------------------------- */

static bool reader_stop(void *context, struct row *row)
{
    (void)context;
    (void)row;
    return false;
}

/* Whether a sheet has a header that fits, and a row below it. */
static bool reader_sheet_fits(struct file_reader *reader, struct workbook *workbook,
                              size_t sheet)
{
    const struct reader_pass pass = reader->pass,
                             probe = {.row = reader_stop, .arena = pass.arena};
    struct problem problem;
    file_reader_begin(reader, &probe);
    bool fits = table_read_sheet(reader->table, workbook, sheet, &problem) != STATUS_OK &&
                reader->bound;
    file_reader_begin(reader, &pass);
    return fits;
}

static enum status reader_ask_sheet(const struct workbook *workbook, const char *why,
                                    struct problem *problem)
{
    char names[160] = "", shown[TEXT_SHOWN_BYTES];
    size_t used = 0;
    for (size_t i = 0; i < workbook_sheet_count(workbook) && used < sizeof names; i++) {
        text_show(workbook_sheet_name(workbook, i), shown);
        used += (size_t)snprintf(names + used, sizeof names - used, "%s'%s'",
                                 i > 0 ? ", " : "", shown);
    }
    utf8_repair(names);
    return problem_set(problem, STATUS_INVALID, "", "%s; pass --sheet with one of %s",
                       why, names);
}

static enum status reader_choose_sheet(struct file_reader *reader,
                                       struct workbook *workbook, size_t *out_sheet,
                                       struct problem *problem)
{
    const char *wanted = reader->options.sheet;
    size_t count = workbook_sheet_count(workbook), found = 0;
    int64_t number;
    *out_sheet = 0;
    for (size_t i = 0; (wanted != NULL || count > 1) && i < count; i++) {
        if (wanted != NULL ? strcasecmp(wanted, workbook_sheet_name(workbook, i)) == 0
                           : !workbook_sheet_hidden(workbook, i) &&
                                 reader_sheet_fits(reader, workbook, i)) {
            *out_sheet = i;
            found++;
        }
    }
    if (found == 1 || (wanted == NULL && count == 1)) {
        return STATUS_OK;
    }
    if (wanted == NULL) {
        return reader_ask_sheet(workbook,
                                found > 1 ? "several sheets have these columns"
                                          : "no sheet has rows with the required columns",
                                problem);
    }
    if (!text_number(wanted, &number) || number < 1 || (uint64_t)number > count) {
        return reader_ask_sheet(workbook, "there is no such sheet", problem);
    }
    *out_sheet = (size_t)number - 1;
    return STATUS_OK;
}

enum status file_reader_workbook(struct file_reader *reader, int fd,
                                 struct problem *problem)
{
    struct workbook *workbook = NULL;
    char text[WARNING_BYTES];
    size_t sheet;
    TRY(workbook_open(fd, &workbook, problem));
    enum status status = reader_choose_sheet(reader, workbook, &sheet, problem);
    if (status == STATUS_OK) {
        text_show(workbook_sheet_name(workbook, sheet), reader->sheet);
        if (reader->options.sheet == NULL && workbook_sheet_count(workbook) > 1) {
            snprintf(text, sizeof text,
                     "only the sheet '%s' is read; choose another with --sheet",
                     reader->sheet);
            warnings_add(reader->pass.warnings, 0, text);
        }
        status = reader_result(reader,
                               table_read_sheet(reader->table, workbook, sheet, problem),
                               true, problem);
    }
    if (table_shape(reader->table)->beside) {
        warnings_add(reader->pass.warnings, 0,
                     "values to the right of the last named column are ignored");
    }
    workbook_close(workbook);
    return status;
}

/* --- Whole files ------------------------------------------------------------------------ */

static enum status reader_pieces(struct file_reader *reader, struct source *source,
                                 struct problem *problem)
{
    bool workbook = workbook_detect(source_fd(source));
    struct slice piece;
    do {
        TRY(source_read(source, &piece, problem)); /* of a workbook, for the digest */
        TRY(workbook ? STATUS_OK : file_reader_feed(reader, piece, problem));
    } while (piece.size > 0);
    return workbook ? file_reader_workbook(reader, source_fd(source), problem)
                    : file_reader_end(reader, problem);
}

enum status file_reader_read(struct file_reader *reader, const char *path,
                             const struct reader_pass *pass, char *out_digest,
                             struct problem *problem)
{
    struct source *source = NULL;
    enum status status;
    file_reader_begin(reader, pass);
    TRY(source_open(path, out_digest != NULL, &source, problem));
    status = reader_pieces(reader, source, problem);
    if (status == STATUS_OK && out_digest != NULL) {
        source_digest(source, out_digest);
    }
    source_close(source);
    const char *unknown = transform_unknown_filter(reader->transform);
    if (status == STATUS_OK && unknown != NULL) {
        char shown[TEXT_SHOWN_BYTES];
        text_show(unknown, shown);
        return problem_set(problem, STATUS_INVALID, "",
                           "--where names the column '%s', which no record has", shown);
    }
    return status;
}

bool file_reader_learnt(struct file_reader *reader)
{
    return notation_learn(&reader->notation) ||
           reader->parents.map.count > reader->parents_before ||
           (reader->refunds && reader->returns.count > reader->returns_before);
}
