/* SPDX-License-Identifier: Apache-2.0 */
/* `souk import orders`: its options, its dry run, its rejected rows and its summary. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "client/cli/import/order_files.h"
#include "client/cli/import/rejects.h"
#include "shard/base/memory.h"

enum {
    ORDERS_OUTAGE_MS = 60 * 1000,
};

struct order_import {
    struct order_files files;
    uint64_t start_us;
    uint64_t total;
    uint64_t orders[ORDER_OUTCOMES];
    uint64_t backordered_units;
    uint64_t backordered_orders;
    struct rejects rejects[]; /* one for each file, because their columns may differ */
};

/* The preview has counted the good rows of a rejected order as accepted. */
static void orders_previewed(void *context, const struct order_result *result)
{
    struct order_files *files = context;
    struct order_row row;
    for (uint64_t tag = result->tag; tag != 0;) {
        tag = order_files_row(files, tag, &row);
        if (row.texts[ORDER_FAULT][0] == '\0') {
            files->preview.accepted--;
            preview_reject(&files->preview, row.facts.file_line, result->message);
        }
    }
}

static enum command_exit orders_preview(struct order_files *files)
{
    const enum command_exit result = order_files_send(
        files,
        &(struct order_sender_options){.on_result = orders_previewed, .context = files});
    return result != COMMAND_OK ? result
                                : preview_report(&files->preview, files->cli,
                                                 files->readers[0], &files->warnings);
}

static void orders_recorded(void *context, const struct order_result *result)
{
    struct order_import *import = context;
    import->total++;
    import->orders[result->outcome]++;
    if (result->outcome != ORDER_REJECTED) {
        const int64_t units = order_tag_is_last(result->tag)
                                  ? field_number(result->response, "backordered")
                                  : 0;
        import->backordered_units += (uint64_t)units;
        import->backordered_orders += units > 0;
        return;
    }
    char advice[TEXT_ADVICE_BYTES];
    struct order_row row;
    text_advice(result->message, advice);
    for (uint64_t tag = result->tag; tag != 0;) {
        tag = order_files_row(&import->files, tag, &row);
        rejects_add(&import->rejects[row.facts.file], row.facts.file_line, result->reason,
                    row.texts[ORDER_FAULT][0] != '\0' ? row.texts[ORDER_FAULT] : advice,
                    row.texts[ORDER_CELLS]);
    }
}

static enum command_exit orders_open_rejects(struct order_import *import)
{
    struct cli *cli = import->files.cli;
    for (size_t i = 0; i < cli->line.argument_count; i++) {
        struct rejects *rejects = &import->rejects[i];
        struct buffer header = {0};
        rejects_init(rejects, cli_option(cli, "rejects"), cli_argument(cli, i));
        const char *failure = rejects_open(rejects);
        if (failure != NULL) {
            return cli_usage(cli,
                             "cannot write rejected rows to %s: %s; nothing was sent. "
                             "Move the file, or pass --rejects",
                             rejects->path, failure);
        }
        table_write_header(import->files.readers[i]->table, &header);
        rejects_columns(rejects, (const char *)header.data);
        buffer_close(&header);
    }
    return COMMAND_OK;
}

/* Returns the paths of the files that have rows. */
static json_t *orders_close_rejects(struct order_import *import, bool complete)
{
    json_t *paths = json_array();
    for (size_t i = 0; i < import->files.cli->line.argument_count; i++) {
        struct rejects *rejects = &import->rejects[i];
        const int failure = rejects_close(rejects, complete);
        if (failure != 0) {
            (void)fprintf(stderr, "souk: cannot write %s: %s\n", rejects->path,
                          strerror(failure));
        } else if (rejects->count > 0) {
            (void)fprintf(stderr, "souk: the rows of rejected orders are in %s\n",
                          rejects->path);
            json_array_append_new(paths, json_string(rejects->path));
        }
    }
    return paths;
}

static enum command_exit orders_report(struct order_import *import)
{
    static const char *const names[ORDER_OUTCOMES] = {"created", "updated", "ignored",
                                                      "rejected"};
    struct order_files *files = &import->files;
    json_t *summary = json_object();
    warnings_print(&files->warnings, true);
    output_number(summary, "rows", (int64_t)files->rows);
    output_number(summary, "skipped_rows", (int64_t)files->skipped_rows);
    output_number(summary, "orders", (int64_t)import->total);
    (void)fprintf(stderr, "%" PRIu64 " %s =", import->total,
                  import->total == 1 ? "order" : "orders");
    for (unsigned i = 0; i < ORDER_OUTCOMES; i++) {
        output_number(summary, names[i], (int64_t)import->orders[i]);
        (void)fprintf(stderr, " %" PRIu64 " %s%s", import->orders[i], names[i],
                      i + 1 < ORDER_OUTCOMES ? " +" : "\n");
    }
    output_number(summary, "backordered", (int64_t)import->backordered_units);
    output_number(summary, "backordered_orders", (int64_t)import->backordered_orders);
    if (import->backordered_units > 0) {
        (void)fprintf(
            stderr,
            "souk: warning: backordered units, which take the next receipts: %" PRIu64
            "\n",
            import->backordered_units);
    }
    json_object_set_new(summary, "seconds",
                        json_real((double)(progress_now_us() - import->start_us) / 1e6));
    json_object_set_new(summary, "rejects_files", orders_close_rejects(import, true));
    warnings_output(&files->warnings, summary);
    output_object(&files->cli->output, summary);
    return import->orders[ORDER_REJECTED] > 0 ? COMMAND_FAILED : COMMAND_OK;
}

static enum command_exit orders_record(struct order_import *import,
                                       struct order_sender_options options)
{
    enum command_exit result = orders_open_rejects(import);
    options.ordered = !cli_switch(import->files.cli, "unordered");
    options.reject_conflicts = !options.overwrite;
    options.on_result = orders_recorded;
    options.context = import;
    if (result == COMMAND_OK) {
        warnings_print(&import->files.warnings, false);
        cli_catch_interrupts();
        result = order_files_send(&import->files, &options);
    }
    if (result == COMMAND_OK) {
        return orders_report(import);
    }
    json_decref(orders_close_rejects(import, false));
    if (import->total > 0) {
        (void)fprintf(stderr,
                      "souk: %" PRIu64
                      " orders are done; run the same command again to resume\n",
                      import->total);
    }
    return result;
}

static enum command_exit orders_run(struct order_import *import,
                                    struct order_sender_options options)
{
    struct order_files *files = &import->files;
    const enum command_exit result = order_files_read(files);
    if (result != COMMAND_OK) {
        return result;
    }
    if (cli_switch(files->cli, "dry-run")) {
        return orders_preview(files);
    }
    options.client = cli_client(files->cli);
    if (options.client == NULL) {
        return COMMAND_USAGE;
    }
    return options.compare_only ? order_compare(files, options)
                                : orders_record(import, options);
}

enum command_exit import_orders(struct cli *cli)
{
    struct order_sender_options options = {
        .outage_ms = ORDERS_OUTAGE_MS,
        .compare_only = cli_switch(cli, "compare"),
        .compare_stock = cli_switch(cli, "compare-stock"),
        .overwrite = cli_switch(cli, "overwrite"),
        .stock_included = cli_switch(cli, "stock-included")};
    if (!cli_option_duration(cli, "outage", &options.outage_ms)) {
        return COMMAND_USAGE;
    }
    if (options.compare_only && (options.overwrite || cli_switch(cli, "dry-run") ||
                                 cli_option(cli, "rejects") != NULL)) {
        return cli_usage(cli, "--compare changes and writes nothing; leave out "
                              "--overwrite, --dry-run and --rejects");
    }
    if (!options.compare_only && (options.compare_stock || cli_switch(cli, "partial"))) {
        return cli_usage(cli, "--%s needs --compare",
                         options.compare_stock ? "compare-stock" : "partial");
    }
    if (cli->line.argument_count > 1 && cli_option(cli, "rejects") != NULL) {
        return cli_usage(cli, "--rejects needs a single file; each of several gets its "
                              "own FILE.rejects.csv");
    }
    struct order_import *import = memory_zalloc(
        sizeof *import + cli->line.argument_count * sizeof *import->rejects);
    import->files.cli = cli;
    import->start_us = progress_now_us();
    const enum command_exit result = orders_run(import, options);
    order_files_close(&import->files);
    free(import);
    return result;
}
