/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock count submit */
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/import_merge.h"
#include "client/cli/import/repeats.h"
#include "client/cli/reader/reader_cli.h"
#include "shard/base/arena.h"
#include "shard/base/memory.h"

/* Lines that wait for the next call. */
struct count_batch {
    struct cli *cli;
    struct arena arena; /* their texts */
    struct souk_counted_line lines[SOUK_BATCH_MAX];
    size_t count;
    uint64_t sent;
    const char *file;         /* where they come from, for what is said of it */
    enum command_exit result; /* of the row that ended the reading */
    struct import_rules rules;
    /* A file is read whole before any of it is sent. */
    enum import_repeated repeated;
    struct hash_table totals; /* of struct count_total */
    struct arena ids;
};

struct count_total {
    uint64_t key;
    struct souk_counted_line line;
};

static bool count_send(struct count_batch *batch)
{
    struct cli *cli = batch->cli;
    struct souk_count_submit_request request = {
        .request_id = cli_option(cli, "request-id"),
        .request_time_ms = cli->request_time_ms,
        .count_id = cli_argument(cli, 0),
        .lines = batch->lines,
        .line_count = batch->count,
    };
    struct souk_count_submit_reply *reply = NULL;
    if (batch->count == 0) {
        return true;
    }
    if (souk_count_submit(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return false;
    }
    souk_reply_free(reply);
    batch->sent += batch->count;
    batch->count = 0;
    arena_reset(&batch->arena);
    return true;
}

/* False: that is no SKU, or no count of one. */
static bool count_add(struct count_batch *batch, struct slice sku_id, const char *units)
{
    struct souk_counted_line *line = &batch->lines[batch->count];
    char *copy;
    if (sku_id.size == 0 || sku_id.size > SOUK_ID_BYTES_MAX ||
        !text_number(units, &line->counted) || line->counted < 0) {
        return false;
    }
    copy = arena_alloc(&batch->arena, sku_id.size + 1);
    memcpy(copy, sku_id.data, sku_id.size);
    copy[sku_id.size] = '\0';
    line->sku_id = copy;
    batch->count++;
    return true;
}

/* "MUG-RED=11" */
static bool count_argument(struct count_batch *batch, const char *text)
{
    const char *at = strrchr(text, '=');
    return at != NULL && count_add(batch, slice_of(text, (size_t)(at - text)), at + 1);
}

static enum command_exit count_arguments(struct count_batch *batch)
{
    struct cli *cli = batch->cli;
    for (size_t i = 1; i < cli->line.argument_count; i++) {
        if (!count_argument(batch, cli_argument(cli, i))) {
            return cli_usage(cli, "SKU=UNITS, units from 0, as in MUG-RED=11, not '%s'",
                             cli_argument(cli, i));
        }
    }
    return count_send(batch) ? COMMAND_OK : cli_failed(cli);
}

/* Returns false if the row is bad. */
static bool count_note(struct count_batch *batch, struct row *row,
                       struct souk_counted_line line)
{
    if (batch->totals.count == REPEATS_MAX) {
        return row_bad(row, "file", "has more than %d SKUs; split it", REPEATS_MAX);
    }
    struct count_total *total =
        hash_table_add(&batch->totals, sizeof *total, import_key(0, line.sku_id));
    if (total->line.sku_id == NULL) {
        total->line.sku_id = arena_string(&batch->ids, line.sku_id);
    } else if (batch->repeated == IMPORT_REPEATED_REJECT) {
        return row_bad(row, "sku_id",
                       "'%.64s' is on an earlier row too; keep one row, or pass "
                       "--repeated sum or --repeated last",
                       line.sku_id);
    }
    int64_t before = batch->repeated == IMPORT_REPEATED_SUM ? total->line.counted : 0;
    return !__builtin_add_overflow(before, line.counted, &total->line.counted) ||
           row_bad(row, "counted", "the sum is too large");
}

static bool count_send_totals(struct count_batch *batch)
{
    const struct count_total *totals = batch->totals.slots;
    for (size_t i = 0; i < batch->totals.capacity; i++) {
        if (totals[i].key != 0) {
            batch->lines[batch->count++] = totals[i].line;
        }
        if (batch->count == SOUK_BATCH_MAX && !count_send(batch)) {
            return false;
        }
    }
    return count_send(batch);
}

static bool count_row(void *context, struct row *row)
{
    struct count_batch *batch = context;
    struct souk_counted_line *line = &batch->lines[batch->count];
    if (row->skip != NULL) {
        return true;
    }
    if (!row->bad && !import_movement_steps(&batch->rules, batch->cli->client, NULL, row,
                                            &batch->cli->error)) {
        batch->result = cli_failed(batch->cli);
        return false;
    }
    if (row->bad || !row_id(row, "sku_id", true, &line->sku_id) ||
        (row_value(row, "counted") == NULL && !row_bad(row, "counted", "is missing")) ||
        !row_number(row, "counted", 0, &line->counted) ||
        !count_note(batch, row, *line)) {
        batch->result = cli_problem(
            batch->cli, "%s: line %llu is not SKU,UNITS: %s; nothing was submitted",
            batch->file, (unsigned long long)row->line, row->message);
        return false;
    }
    arena_reset(&batch->arena);
    return true;
}

static enum command_exit count_file(struct count_batch *batch)
{
    static const struct schema schema = {
        .kind = "counts",
        .headless = true,
        .fields = {{"sku_id", SCHEMA_REQUIRED, SCHEMA_SKU},
                   {"counted", SCHEMA_REQUIRED, "units|count|quantity|qty"},
                   {"unit", SCHEMA_OPTIONAL, SCHEMA_UNIT}}};
    struct warnings warnings = {.count = 0};
    const struct reader_pass pass = {.row = count_row,
                                     .context = batch,
                                     .arena = &batch->arena,
                                     .warnings = &warnings};
    const char *path = strcmp(batch->file, "-") == 0 ? NULL : batch->file;
    struct file_reader *reader = file_reader_open(batch->cli, &schema);
    struct problem problem = {.message = ""};
    enum status status;
    if (reader == NULL) {
        return COMMAND_USAGE;
    }
    status = file_reader_read(reader, path, &pass, NULL, &problem);
    file_reader_free(reader);
    warnings_print(&warnings, true);
    if (status == STATUS_CANCELLED) {
        return batch->result;
    }
    if (status != STATUS_OK) {
        return cli_problem(batch->cli, "%s: %s", batch->file, problem.message);
    }
    return count_send_totals(batch) ? COMMAND_OK : cli_failed(batch->cli);
}

enum command_exit cli_stock_count_submit(struct cli *cli)
{
    const char *file = cli_option(cli, "file");
    struct count_batch *batch;
    enum command_exit result;
    json_t *object;
    if ((file != NULL) == (cli->line.argument_count > 1)) {
        return cli_usage(cli, "SKU=UNITS arguments or --file FILE are required");
    }
    if (file != NULL && cli_option(cli, "request-id") != NULL) {
        return cli_usage(
            cli,
            "--request-id cannot be used with --file, which may take several requests");
    }
    enum import_repeated repeated;
    if (file == NULL && cli_option(cli, "repeated") != NULL) {
        return cli_usage(cli, "--repeated needs --file");
    }
    if (!import_repeated_option(cli, true, &repeated) || cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    batch = memory_zalloc(sizeof *batch);
    batch->cli = cli;
    batch->file = file;
    batch->repeated = repeated;
    arena_init(&batch->ids, NULL, 0, 0);
    batch->rules.kind = IMPORT_STOCK;
    arena_init(&batch->arena, NULL, 0, 0);
    result = file != NULL ? count_file(batch) : count_arguments(batch);
    if (result == COMMAND_OK) {
        object = json_object();
        output_text(object, "count_id", cli_argument(cli, 0));
        output_number(object, "submitted", (int64_t)batch->sent);
        output_object(&cli->output, object);
    }
    arena_close(&batch->arena);
    arena_close(&batch->ids);
    hash_table_close(&batch->totals);
    json_decref(batch->rules.units);
    free(batch);
    return result;
}
