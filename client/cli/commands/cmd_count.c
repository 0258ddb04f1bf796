/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock count submit */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/output.h"

#include "client/cli/core/text.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/import_merge.h"
#include "client/cli/import/repeats.h"
#include "client/cli/reader/reader_cli.h"
#include "shard/base/arena.h"
#include "shard/base/feature_level.h"
#include "shard/base/memory.h"

enum {
    COUNT_CALL_ENTRIES =
        1000, /* lines and lots, after which a file's next request begins */
};

/* Everything is read before any of it is sent. */
struct count_batch {
    struct cli *cli;
    struct arena arena; /* of the row at hand */
    uint64_t sent;
    bool names_lots;
    const char *file;         /* NULL: arguments */
    enum command_exit result; /* of the row that ended the reading */
    struct import_rules rules;
    enum import_repeated repeated;
    struct hash_table totals;         /* of struct count_slot */
    struct count_total *first, **end; /* the SKUs */
    struct arena kept;
};

/* The units of a SKU, or of one of its lots or serial numbers. */
struct count_total {
    struct count_total *next;
    struct count_total *lots;
    struct souk_import_lot units;
    bool asked, by_lot; /* whether the SKU has a lot_tracking */
    bool named;         /* of a lot: it is sent as one, even if its name is empty */
};

struct count_slot {
    uint64_t key;
    struct count_total *total;
};

static struct count_total *count_total_of(struct count_batch *batch, uint64_t key)
{
    struct count_slot *slot = hash_table_add(&batch->totals, sizeof *slot, key);
    if (slot->total == NULL) {
        slot->total = arena_zalloc(&batch->kept, sizeof *slot->total);
    }
    return slot->total;
}

/* Returns the fault, or NULL. */
static const char *count_note(struct count_batch *batch,
                              const struct souk_import_lot *units)
{
    if (batch->totals.count >= 2 * REPEATS_MAX) {
        return "is one row too many; split the file by SKU";
    }
    const uint64_t key = import_key(0, units->sku_id);
    struct count_total *sku = count_total_of(batch, key);
    struct count_total *lot =
        count_total_of(batch, import_key(import_key(key, units->lot), units->serial));
    if (sku->units.sku_id == NULL) {
        sku->units.sku_id = arena_string(&batch->kept, units->sku_id);
        *batch->end = sku;
        batch->end = &sku->next;
    }
    if (lot->units.lot == NULL) {
        lot->units.lot = arena_string(&batch->kept, units->lot != NULL ? units->lot : "");
        lot->units.serial =
            arena_string(&batch->kept, units->serial != NULL ? units->serial : "");
        lot->next = sku->lots;
        sku->lots = lot;
    } else if (batch->repeated == IMPORT_REPEATED_REJECT) {
        return "is on an earlier row too; keep one row, or pass --repeated sum or "
               "--repeated last";
    }
    lot->named |= units->lot != NULL || units->serial != NULL;
    batch->names_lots |= lot->named;
    const int64_t more =
        units->on_hand -
        (batch->repeated == IMPORT_REPEATED_SUM ? 0 : lot->units.on_hand);
    if (__builtin_add_overflow(sku->units.on_hand, more, &sku->units.on_hand)) {
        return "has a sum that is too large";
    }
    lot->units.on_hand += more;
    lot->units.expire_time_ms =
        units->expire_time_ms != 0 ? units->expire_time_ms : lot->units.expire_time_ms;
    return NULL;
}

static json_t *count_line_json(const struct count_total *sku)
{
    json_t *lots = json_array(), *line = json_pack("{s:o}", "lots", lots);
    output_text(line, "sku_id", sku->units.sku_id);
    output_number(line, "counted", sku->units.on_hand);
    for (const struct count_total *lot = sku->lots; lot != NULL; lot = lot->next) {
        if (lot->named) {
            json_t *entry = json_object();
            output_text(entry, "lot", lot->units.lot);
            output_text(entry, "serial", lot->units.serial);
            output_time(entry, "expire_time", lot->units.expire_time_ms);
            output_number(entry, "counted", lot->units.on_hand);
            json_array_append_new(lots, entry);
        }
    }
    return line;
}

/* A node of release 0.3 would ignore the lots, and answer with success. */
static bool count_lots_supported(struct cli *cli)
{
    json_t *response = NULL;
    bool supported;
    if (cli_rpc_try(cli, "ClusterService/GetCluster", json_object(), &response) ==
        COMMAND_OK) {
        supported = field_number(response, "feature_level") >= FEATURE_LEVEL_4;
    } else {
        /* A warehouse may not read the level. An empty block changes nothing, and shows whether the node knows the RPC. */
        souk_error_clear(&cli->error);
        (void)cli_rpc_try(cli, "LotService/BlockLot", json_object(), &response);
        supported = cli->error.code != SOUK_UNIMPLEMENTED &&
                    strcmp(cli->error.reason, status_name(STATUS_UPGRADE_PENDING)) != 0;
        souk_error_clear(&cli->error);
    }
    json_decref(response);
    return supported;
}

static enum command_exit count_send(struct count_batch *batch)
{
    if (batch->names_lots && !count_lots_supported(batch->cli)) {
        return cli_problem(
            batch->cli,
            "a count by lot or serial number needs a finished upgrade; run souk cluster "
            "finalize, or submit each SKU's total. Nothing was submitted");
    }
    enum command_exit result = COMMAND_OK;
    for (const struct count_total *sku = batch->first;
         sku != NULL && result == COMMAND_OK;) {
        json_t *lines = json_array(), *request = json_pack("{s:o}", "lines", lines);
        output_text(request, "count_id", cli_argument(batch->cli, 0));
        for (size_t entries = 0;
             sku != NULL && (entries < COUNT_CALL_ENTRIES || batch->file == NULL);
             sku = sku->next) {
            json_t *line = count_line_json(sku);
            entries += 1 + json_array_size(json_object_get(line, "lots"));
            json_array_append_new(lines, line);
            batch->sent++;
        }
        json_t *response = NULL;
        result = cli_rpc(batch->cli, "StockService/SubmitCount", request, &response);
        json_decref(response);
    }
    return result;
}

/* "MUG-RED=11", "MILK=6:L1" or "PHONE=1:L1#A17" */
static bool count_argument(struct count_batch *batch, const char *argument)
{
    char *text = arena_copy(&batch->arena, argument, strlen(argument) + 1);
    char *rest = strrchr(text, '=');
    struct souk_import_lot units = {.sku_id = text};
    if (rest == NULL || rest == text || rest - text > SOUK_ID_BYTES_MAX) {
        return false;
    }
    *rest++ = '\0';
    const char *number = strsep(&rest, ":");
    units.lot = strsep(&rest, "#");
    units.serial = rest;
    return text_number(number, &units.on_hand) && units.on_hand >= 0 &&
           count_note(batch, &units) == NULL;
}

static enum command_exit count_arguments(struct count_batch *batch)
{
    struct cli *cli = batch->cli;
    batch->repeated = IMPORT_REPEATED_LAST;
    for (size_t i = 1; i < cli->line.argument_count; i++) {
        if (!count_argument(batch, cli_argument(cli, i))) {
            return cli_usage(cli, "SKU=UNITS, units from 0, as in MUG-RED=11, not '%s'",
                             cli_argument(cli, i));
        }
    }
    return count_send(batch);
}

/* Returns false if the row is bad. */
static bool count_read_row(struct count_batch *batch, struct row *row, bool by_lot)
{
    struct souk_import_lot units = {0};
    if (row->bad || !row_id(row, "sku_id", true, &units.sku_id) ||
        (row_value(row, "counted") == NULL && !row_bad(row, "counted", "is missing")) ||
        !row_number(row, "counted", 0, &units.on_hand)) {
        return false;
    }
    if (by_lot &&
        !(row_text(row, "lot", &units.lot) && row_text(row, "serial", &units.serial) &&
          (row_value(row, "lot") == NULL || row_expiry(row, &units.expire_time_ms)))) {
        return false;
    }
    const char *fault = count_note(batch, &units);
    return fault == NULL || row_bad(row, "sku_id", "'%.64s' %s", units.sku_id, fault);
}

/* Asks once for each SKU whose rows name lots. On failure, cli->error says why. */
static bool count_find_tracking(struct count_batch *batch, struct row *row,
                                bool *out_by_lot)
{
    const char *sku_id = row_value(row, "sku_id");
    if (sku_id == NULL ||
        (row_value(row, "lot") == NULL && row_value(row, "serial") == NULL)) {
        return true;
    }
    struct count_total *sku = count_total_of(batch, import_key(0, sku_id));
    if (!sku->asked) {
        json_t *response = NULL;
        if (cli_rpc_try(batch->cli, "CatalogService/GetSku",
                        json_pack("{s:s}", "sku_id", sku_id), &response) != COMMAND_OK) {
            return false;
        }
        sku->asked = true;
        sku->by_lot = !field_is(json_object_get(response, "sku"), "lot_tracking",
                                "LOT_TRACKING_UNSPECIFIED");
        json_decref(response);
    }
    if (!sku->by_lot) {
        row_warn(row, "the lot and serial number are left out, because the catalogue has "
                      "no lot_tracking for the SKU");
    }
    *out_by_lot = sku->by_lot;
    return true;
}

static bool count_row(void *context, struct row *row)
{
    struct count_batch *batch = context;
    bool by_lot = false;
    if (row->skip != NULL) {
        return true;
    }
    if (!row->bad && (!import_movement_steps(&batch->rules, batch->cli->client, NULL, row,
                                             &batch->cli->error) ||
                      !count_find_tracking(batch, row, &by_lot))) {
        batch->result = cli_failed(batch->cli);
        return false;
    }
    if (!count_read_row(batch, row, by_lot)) {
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
                   {"unit", SCHEMA_OPTIONAL, SCHEMA_UNIT},
                   {"lot", SCHEMA_OPTIONAL, IMPORT_LOT_NAMES},
                   {"serial", SCHEMA_OPTIONAL, IMPORT_SERIAL_NAMES},
                   {"expire_time", SCHEMA_OPTIONAL, IMPORT_EXPIRY_NAMES}}};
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
    return count_send(batch);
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
    batch->end = &batch->first;
    batch->repeated = repeated;
    arena_init(&batch->kept, NULL, 0, 0);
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
    arena_close(&batch->kept);
    hash_table_close(&batch->totals);
    json_decref(batch->rules.units);
    free(batch);
    return result;
}
