/* SPDX-License-Identifier: Apache-2.0 */
/* souk sku stream: the columns of souk import catalog, and one that says what is deleted. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import_record.h"
#include "client/cli/import/stream_job.h"
#include "shard/base/memory.h"

struct sku_rows {
    struct import_record record;
    size_t deleted; /* where this column stands */
    bool has_deleted;
    const char *fields[CSV_FIELDS_MAX]; /* of the row at hand, without it */
};

/* The row as souk import catalog knows it. */
static struct csv_row sku_plain(struct sku_rows *rows, const struct csv_row *row)
{
    struct csv_row plain = {.line = row->line, .fields = rows->fields};
    for (size_t i = 0; i < row->count; i++) {
        if (!rows->has_deleted || i != rows->deleted) {
            rows->fields[plain.count++] = row->fields[i];
        }
    }
    return plain;
}

static enum status sku_header(void *context, const struct csv_row *row,
                              struct problem *problem)
{
    struct sku_rows *rows = context;
    struct csv_row plain;
    for (size_t i = 0; i < row->count && !rows->has_deleted; i++) {
        rows->has_deleted = strcmp(row->fields[i], "deleted") == 0;
        rows->deleted = i;
    }
    plain = sku_plain(rows, row);
    return import_record_header(&rows->record, &plain)
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "", "%s", rows->record.problem);
}

static bool sku_deleted(const struct sku_rows *rows, const struct csv_row *row,
                        bool *out_deleted)
{
    static const char *const words[] = {"", "no", "false", "0", "yes", "true", "1"};
    const char *text =
        rows->has_deleted && rows->deleted < row->count ? row->fields[rows->deleted] : "";
    unsigned word = 0;
    while (word < 7 && strcmp(words[word], text) != 0) {
        word++;
    }
    *out_deleted = word >= 4;
    return word < 7;
}

static bool sku_convert(void *context, const struct csv_row *row, struct arena *arena,
                        void *out_update, char message[STREAM_MESSAGE_BYTES])
{
    struct sku_rows *rows = context;
    struct souk_catalog_update *out = out_update;
    const struct csv_row plain = sku_plain(rows, row);
    bool deleted, good;
    memset(out, 0, sizeof *out);
    if (!sku_deleted(rows, row, &deleted)) {
        snprintf(message, STREAM_MESSAGE_BYTES, "deleted: yes or no, or empty");
        return false;
    }
    rows->record.arena = arena;
    good = deleted ? import_record_id(&rows->record, &plain, &out->delete_sku_id)
                   : import_record_convert(&rows->record, &plain);
    if (!good) {
        memset(out, 0, sizeof *out);
        snprintf(message, STREAM_MESSAGE_BYTES, "%s", rows->record.message);
    } else if (!deleted) {
        out->sku = rows->record.out.record.sku;
        out->update_mask = rows->record.out.update_mask;
        out->update_mask_count = rows->record.out.update_mask_count;
    }
    return good;
}

static enum souk_code sku_open(struct souk_client *client,
                               const struct souk_stock_stream_options *options,
                               void **out_stream, uint64_t *out_last,
                               struct souk_error *out_error)
{
    struct souk_catalog_stream *stream = NULL;
    enum souk_code code =
        souk_catalog_stream_open(client, options, &stream, out_last, out_error);
    *out_stream = stream;
    return code;
}

static enum souk_code sku_send(void *stream, const void *updates, size_t count,
                               struct souk_error *out_error)
{
    return souk_catalog_stream_send(stream, updates, count, out_error);
}

static enum souk_code sku_barrier(void *stream, uint64_t mark,
                                  struct souk_error *out_error)
{
    return souk_catalog_stream_barrier(stream, mark, out_error);
}

static uint64_t sku_mark(const void *stream, uint64_t *out_sequence)
{
    return souk_catalog_stream_mark(stream, out_sequence);
}

static void sku_close(void *stream)
{
    souk_catalog_stream_close(stream);
}

enum command_exit cli_sku_stream(struct cli *cli)
{
    static const struct stream_kind kind = {
        .update_size = sizeof(struct souk_catalog_update),
        .mark_at = offsetof(struct souk_catalog_update, mark),
        .header = sku_header,
        .convert = sku_convert,
        .open = sku_open,
        .send = sku_send,
        .barrier = sku_barrier,
        .mark = sku_mark,
        .close = sku_close,
    };
    struct sku_rows *rows = memory_zalloc(sizeof *rows);
    enum command_exit result;
    rows->record.kind = IMPORT_CATALOG;
    rows->record.changes = true;
    result = stream_job(cli, &kind, rows);
    free(rows);
    return result;
}
