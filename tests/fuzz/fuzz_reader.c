/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Any bytes as a file of every kind that has a schema. The size of the pieces makes no
 * difference, messages and accepted ids are well-formed, and every row can be written to the
 * rejects.
 */
#include <stdio.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "client/cli/datasets/import_retail.h"
#include "client/cli/import/import_record.h"
#include "client/cli/import/stream_rows.h"
#include "client/cli/reader/file_reader.h"
#include "shard/base/assert.h"
#include "shard/base/feature_level.h"
#include "shard/base/hash.h"
#include "shard/base/identifier.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum {
    KIND_RETAIL = IMPORT_KINDS,
    KIND_MOVEMENTS,
    KINDS,
};

struct heard {
    unsigned kind;
    uint64_t line;
    uint64_t digest;
    struct buffer text;
};

static void convert(const struct heard *heard, struct row *row)
{
    struct import_rules rules = {.kind = (enum import_kind)heard->kind,
                                 .feature_level = FEATURE_LEVEL_NEWEST,
                                 .currency = "EUR"};
    struct souk_import_row record;
    struct souk_stock_lot_update update;
    struct retail_line line;
    if (heard->kind == KIND_RETAIL) {
        ASSERT(retail_line_read(row, &line) != RETAIL_SALE || line.quantity > 0);
    } else if (heard->kind == KIND_MOVEMENTS) {
        ASSERT(stream_rows_update(row, &update) != row->bad);
    } else if (!import_record_convert(&rules, row, &record)) {
        ASSERT(row->bad);
    } else if (record.kind == SOUK_IMPORT_SKU) {
        ASSERT(identifier_valid(slice_from_string(record.record.sku.sku_id)));
        ASSERT(record.record.sku.name == NULL ||
               text_clean(slice_from_string(record.record.sku.name)));
    }
    json_decref(rules.items);
}

static bool hear_row(void *context, struct row *row)
{
    struct heard *heard = context;
    ASSERT(row->line >= heard->line);
    heard->line = row->line;
    if (!row->bad && row->skip == NULL) {
        convert(heard, row);
    }
    json_t *message = json_string(row->message);
    ASSERT(message != NULL && row->bad == (row->message[0] != '\0'));
    json_decref(message);
    buffer_clear(&heard->text);
    table_write_row(row->source, &heard->text);
    heard->digest =
        hash64(buffer_slice(&heard->text),
               hash64(slice_from_string(row->message), heard->digest ^ row->line));
    return true;
}

static enum status read_workbook(struct file_reader *reader, struct slice file,
                                 struct problem *problem)
{
    FILE *copy = tmpfile();
    ASSERT(copy != NULL && fwrite(file.data, 1, file.size, copy) == file.size &&
           fflush(copy) == 0);
    enum status status = file_reader_workbook(reader, fileno(copy), problem);
    ASSERT(fclose(copy) == 0);
    return status;
}

/* 0 if the file is refused: a conversion that fails drops the piece that it fails in. */
static uint64_t read_in_pieces(unsigned kind, struct slice file, size_t step)
{
    static struct warnings warnings;
    const struct schema *schema = kind == KIND_RETAIL ? &retail_schema
                                  : kind == KIND_MOVEMENTS
                                      ? &stream_rows_schema
                                      : import_schema((enum import_kind)kind);
    struct file_reader *reader =
        file_reader_new(schema, &(struct reader_options){.rule_count = 0});
    struct heard heard = {.kind = kind};
    struct arena arena;
    const struct reader_pass pass = {
        .row = hear_row, .context = &heard, .arena = &arena, .warnings = &warnings};
    struct problem problem;
    enum status status = STATUS_OK;
    warnings.count = 0;
    arena_init(&arena, NULL, 0, 0);
    file_reader_begin(reader, &pass);
    bool workbook = file.size > 4 && memcmp(file.data, "PK\x03\x04", 4) == 0;
    for (size_t at = 0; !workbook && status == STATUS_OK && at < file.size; at += step) {
        status = file_reader_feed(
            reader,
            slice_of(file.data + at, file.size - at < step ? file.size - at : step),
            &problem);
    }
    if (status == STATUS_OK) {
        status = workbook ? read_workbook(reader, file, &problem)
                          : file_reader_end(reader, &problem);
    }
    ASSERT(status == STATUS_OK || status == STATUS_INVALID);
    file_reader_free(reader);
    arena_close(&arena);
    buffer_close(&heard.text);
    return status == STATUS_OK ? heard.digest : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    for (unsigned kind = 0; kind < KINDS; kind++) {
        uint64_t whole = read_in_pieces(kind, slice_of(data, size), size + 1);
        ASSERT(whole == 0 || read_in_pieces(kind, slice_of(data, size), 3) == whole);
    }
    return 0;
}
