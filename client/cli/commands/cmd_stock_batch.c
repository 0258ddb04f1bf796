/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock batch: an adjustment for each row, up to 1,000 in a call. */
#include <stdlib.h>

#include "client/cli/commands/many.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/stream_rows.h"
#include "shard/base/memory.h"

static const struct schema batch_schema = {
    .kind = "adjustments",
    .fields = {{"sku_id", SCHEMA_REQUIRED, SCHEMA_SKU},
               {"location_id", SCHEMA_REQUIRED, SCHEMA_LOCATION},
               {"delta", SCHEMA_REQUIRED, "change|adjustment"},
               {"bucket", SCHEMA_OPTIONAL, NULL},
               {"reason", SCHEMA_OPTIONAL, NULL},
               {"reference", SCHEMA_OPTIONAL, NULL},
               {"time", SCHEMA_OPTIONAL, "timestamp|occurred_time"},
               STREAM_LOT_FIELDS,
               {"request_id", SCHEMA_OPTIONAL, NULL},
               {"request_time", SCHEMA_OPTIONAL, NULL},
               {"unit", SCHEMA_OPTIONAL, SCHEMA_UNIT}}};

struct batch_job {
    struct many many;
    struct souk_stock_lot_adjustment requests[SOUK_BATCH_MAX];
    uint64_t numbers[SOUK_BATCH_MAX]; /* their rows */
    size_t count;
    struct arena arena; /* of the requests */
    struct import_rules rules;
};

static void batch_answered(struct batch_job *job, size_t index,
                           const struct souk_stock_batch_adjust_result *result)
{
    json_t *answer = json_object();
    output_text(answer, "sku_id", job->requests[index].adjust.sku_id);
    output_text(answer, "location_id", job->requests[index].adjust.location_id);
    output_number(answer, "on_hand", result->level.on_hand);
    output_number(answer, "available", result->level.available);
    many_answered(&job->many, job->numbers[index], &result->status, result->replayed,
                  answer);
}

static bool batch_flush(struct batch_job *job)
{
    const struct souk_stock_batch_adjust_lots_request request = {job->requests,
                                                                 job->count};
    struct souk_stock_batch_adjust_reply *reply = NULL;
    struct cli *cli = job->many.view.cli;
    if (job->count == 0) {
        return true;
    }
    if (souk_stock_batch_adjust_lots(cli->client, &request, NULL, &reply, &cli->error) !=
        SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->result_count; i++) {
        batch_answered(job, i, &reply->results[i]);
    }
    souk_reply_free(reply);
    job->count = 0;
    arena_reset(&job->arena);
    return true;
}

static bool batch_request(struct row *row, struct souk_stock_lot_adjustment *out)
{
    struct souk_stock_lot_update read;
    if (!stream_rows_update(row, &read)) {
        return false;
    }
    out->units = read.units;
    out->adjust = (struct souk_stock_adjust_request){
        .sku_id = read.update.sku_id,
        .location_id = read.update.location_id,
        .quantity = read.update.quantity,
        .bucket = read.update.bucket,
        .reason = read.update.reason,
        .reference = read.update.reference,
        .occurred_time_ms = read.update.occurred_time_ms,
    };
    return many_request(row, &out->adjust.request_id, &out->adjust.request_time_ms);
}

static bool batch_row(void *context, uint64_t number, struct row *row)
{
    struct batch_job *job = context;
    struct cli *cli = job->many.view.cli;
    if (!row->bad &&
        !import_movement_steps(&job->rules, cli->client, NULL, row, &cli->error)) {
        return false;
    }
    if (row->bad || !batch_request(row, &job->requests[job->count])) {
        many_bad(&job->many, number, row->message);
        return true;
    }
    job->many.rows++;
    job->numbers[job->count++] = number;
    return (job->count < SOUK_BATCH_MAX &&
            job->arena.used_bytes < STREAM_MESSAGE_BYTES) ||
           batch_flush(job);
}

static void batch_title(void)
{
    printf("%8s  %-24s  %-16s  %10s  %10s  %s\n", "ROW", "SKU", "LOCATION", "ON HAND",
           "AVAILABLE", "REFUSED");
}

static void batch_line(const json_t *answer)
{
    const char *sku_id = json_string_value(json_object_get(answer, "sku_id"));
    const char *location_id = json_string_value(json_object_get(answer, "location_id"));
    long long row = json_integer_value(json_object_get(answer, "row"));
    if (sku_id == NULL) {
        printf("%8lld  %-24s  %-16s  %10s  %10s  %s\n", row, "", "", "", "",
               many_refusal(answer));
        return;
    }
    printf("%8lld  %-24s  %-16s  %10lld  %10lld\n", row, sku_id,
           location_id != NULL ? location_id : "",
           (long long)json_integer_value(json_object_get(answer, "on_hand")),
           (long long)json_integer_value(json_object_get(answer, "available")));
}

static enum command_exit batch_run(struct batch_job *job)
{
    const struct row_file file = {.row = batch_row, .context = job, .arena = &job->arena};
    struct problem problem;
    enum status status = row_file_read(job->many.reader, job->many.path, &file, &problem);
    if (job->many.view.cli->error.code == SOUK_OK) {
        (void)batch_flush(job); /* what it may say is in cli->error */
    }
    return many_end(&job->many, status, &problem);
}

enum command_exit cli_stock_batch(struct cli *cli)
{
    struct batch_job *job = memory_zalloc(sizeof *job);
    enum command_exit result = COMMAND_USAGE;
    job->many.view =
        (struct watch_view){.cli = cli, .title = batch_title, .line = batch_line};
    job->rules.kind = IMPORT_STOCK;
    job->many.done_word = "adjusted";
    arena_init(&job->arena, NULL, 0, 0);
    if (many_open(&job->many, &batch_schema)) {
        result = batch_run(job);
    }
    many_close(&job->many);
    arena_close(&job->arena);
    json_decref(job->rules.units);
    free(job);
    return result;
}
