/* SPDX-License-Identifier: Apache-2.0 */
/* souk import undo. Each change is read, planned and written on its own, so several threads share the file. */
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_record.h"
#include "client/cli/import/undo_file.h"
#include "client/cli/import/undo_plan.h"

enum {
    UNDO_THREADS = 16,
    UNDO_ATTEMPTS_MAX = 100,
    UNDO_MOVEMENTS_MAX = 2000, /* of one level, not counting sales and the like */
    UNDO_CONFLICTS_LISTED = 1000,
};

struct undo_job {
    const struct cli *cli;
    const json_t *header;
    char reference[64];
    pthread_mutex_t mutex; /* guards the rest */
    FILE *file;
    int64_t undone;
    int64_t not_needed;
    int64_t left_alone;
    int64_t oversold;
    json_t *conflicts;
    struct souk_error error; /* ends all threads */
};

static json_t *undo_key(const json_t *change)
{
    json_t *key = json_object();
    field_copy(key, change, "sku_id");
    field_copy(key, change, "location_id");
    return key;
}

static void undo_read_level(const struct undo_job *job, struct cli *cli,
                            const json_t *change, const json_t *level,
                            struct undo_plan *out)
{
    struct cli_pager pager = {
        .cli = cli, .method = "StockService/ListMovements", .request = undo_key(change)};
    json_t *movements = json_array();
    int64_t planned_ms = 0;
    if (text_time_ms(field_text(change, "update_time"), &planned_ms)) {
        output_time(pager.request, "start_time", planned_ms + 1);
    }
    while (json_array_size(movements) <= UNDO_MOVEMENTS_MAX && cli_pager_next(&pager)) {
        const json_t *page = json_object_get(pager.response, "movements");
        for (size_t i = 0; i < json_array_size(page); i++) {
            if (undo_plan_needs(json_array_get(page, i))) {
                json_array_append(movements, json_array_get(page, i));
            }
        }
    }
    if (json_array_size(movements) > UNDO_MOVEMENTS_MAX) {
        out->conflict = "it was corrected too often since";
    } else if (pager.result == COMMAND_OK && json_object_get(change, "lots") != NULL) {
        json_t *lots = json_array();
        if (cli_rpc_pages(cli, "LotService/ListLots", undo_key(change), "lots", lots) ==
            COMMAND_OK) {
            *out = undo_plan_lots(change, level, lots, movements, job->reference);
        }
        json_decref(lots);
    } else if (pager.result == COMMAND_OK) {
        *out = undo_plan_level(change, level, movements, job->reference);
    }
    json_decref(movements);
    cli_pager_close(&pager);
}

/* A failure is left in cli->error. */
static void undo_attempt(const struct undo_job *job, struct cli *cli,
                         const json_t *change, struct undo_plan *out)
{
    bool stock = field_is(job->header, "kind", "stock");
    json_t *stored = NULL;
    json_t *response = NULL;
    if (cli_rpc_try(cli, stock ? "StockService/GetStockLevel" : "CatalogService/GetSku",
                    undo_key(change), &stored) != COMMAND_OK) {
        if (cli->error.code == SOUK_NOT_FOUND &&
            json_object_get(change, "before") == NULL) {
            souk_error_clear(&cli->error);
        }
        return;
    }
    if (stock) {
        undo_read_level(job, cli, change, json_object_get(stored, "level"), out);
    } else {
        *out = undo_plan_price(change, json_object_get(stored, "sku"),
                               field_is(job->header, "kind", "prices"));
    }
    for (size_t i = 0; i < json_array_size(out->request) && cli->error.code == SOUK_OK &&
                       !cli_switch(cli, "dry-run");
         i++) {
        json_t *request = json_array_get(out->request, i);
        /* Each write expects the level that the one before has left, so two undos cannot both apply. */
        field_copy(request, json_object_get(stored, "level"), "etag");
        (void)cli_rpc_try(cli,
                          json_object_get(request, "adjustment") != NULL
                              ? "StockService/AdjustStock"
                              : "StockService/SetStock",
                          json_incref(request), &response);
        json_decref(stored);
        stored = response;
        response = NULL;
    }
    if (json_is_object(out->request) && !cli_switch(cli, "dry-run")) {
        (void)cli_rpc_try(cli, "CatalogService/UpsertSku", json_incref(out->request),
                          &response);
    }
    json_decref(response);
    json_decref(stored);
}

/* Runs under the mutex. */
static void undo_count(struct undo_job *job, const json_t *change,
                       const struct undo_plan *plan, struct souk_error *error)
{
    bool refused = error->code == SOUK_NOT_FOUND ||
                   error->code == SOUK_INVALID_ARGUMENT ||
                   error->code == SOUK_FAILED_PRECONDITION || error->code == SOUK_ABORTED;
    const char *conflict = refused ? error->message : plan->conflict;
    if (conflict != NULL) {
        const char *location = field_text(change, "location_id");
        (void)fprintf(stderr, "souk: %s%s%s is left alone: %s\n",
                      field_text(change, "sku_id"), location[0] != '\0' ? " at " : "",
                      location, conflict);
        if (job->left_alone++ < UNDO_CONFLICTS_LISTED) {
            json_t *entry = undo_key(change);
            output_text(entry, "message", conflict);
            json_array_append_new(job->conflicts, entry);
        }
    } else if (error->code == SOUK_OK) {
        job->undone += plan->request != NULL;
        job->not_needed += plan->request == NULL;
        job->oversold += plan->oversold;
    } else if (job->error.code == SOUK_OK) {
        job->error = *error;
        *error = (struct souk_error){.code = SOUK_OK};
    }
}

static void *undo_work(void *context)
{
    struct undo_job *job = context;
    struct cli cli = *job->cli; /* shares the client, and has its own error */
    json_t *change;
    pthread_mutex_lock(&job->mutex);
    while (job->error.code == SOUK_OK && (change = undo_file_next(job->file)) != NULL) {
        pthread_mutex_unlock(&job->mutex);
        struct undo_plan plan = {.request = NULL};
        unsigned attempts = 0;
        do {
            json_decref(plan.request);
            plan = (struct undo_plan){.request = NULL};
            souk_error_clear(&cli.error);
            undo_attempt(job, &cli, change, &plan);
        } while (cli.error.code != SOUK_OK &&
                 strcmp(cli.error.reason, "ETAG_MISMATCH") == 0 &&
                 ++attempts < UNDO_ATTEMPTS_MAX);
        pthread_mutex_lock(&job->mutex);
        undo_count(job, change, &plan, &cli.error);
        json_decref(plan.request);
        json_decref(change);
    }
    pthread_mutex_unlock(&job->mutex);
    souk_error_clear(&cli.error);
    return NULL;
}

static enum command_exit undo_report(struct cli *cli, const struct undo_job *job)
{
    if (job->error.code != SOUK_OK) {
        cli->error = job->error;
        (void)fputs(
            "souk: run the same command again to resume: no change is undone twice\n",
            stderr);
        return cli_failed(cli);
    }
    json_t *summary = json_pack("{s:b}", "dry_run", cli_switch(cli, "dry-run"));
    output_number(summary, "undone", job->undone);
    output_number(summary, "not_needed", job->not_needed);
    output_number(summary, "left_alone", job->left_alone);
    output_number(summary, "oversold", job->oversold);
    if (cli->output.format != OUTPUT_TABLE) {
        json_object_set(summary, "conflicts", job->conflicts);
    }
    if (job->oversold > 0) {
        (void)fprintf(stderr,
                      "souk: warning: levels that stop at 0, because more units have "
                      "left than they had: %" PRId64 "\n",
                      job->oversold);
    }
    output_object(&cli->output, summary);
    return job->left_alone > 0 ? COMMAND_FAILED : COMMAND_OK;
}

static enum command_exit undo_run(struct cli *cli, FILE *file, const json_t *header)
{
    struct undo_job job = {.cli = cli,
                           .header = header,
                           .file = file,
                           .mutex = PTHREAD_MUTEX_INITIALIZER,
                           .conflicts = json_array()};
    pthread_t threads[UNDO_THREADS - 1];
    size_t started = 0;
    (void)snprintf(job.reference, sizeof job.reference, UNDO_REFERENCE "%016" PRIx64,
                   import_key(0, field_text(header, "import")));
    while (started < UNDO_THREADS - 1 &&
           pthread_create(&threads[started], NULL, undo_work, &job) == 0) {
        started++;
    }
    (void)undo_work(&job);
    while (started > 0) {
        pthread_join(threads[--started], NULL);
    }
    enum command_exit result = undo_report(cli, &job);
    json_decref(job.conflicts);
    return result;
}

enum command_exit cli_import_undo(struct cli *cli)
{
    const char *path = cli_argument(cli, 0);
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return cli_problem(cli, "%s: %s", path, strerror(errno));
    }
    json_t *header = undo_file_header(file);
    enum command_exit result =
        header != NULL ? undo_run(cli, file, header)
                       : cli_problem(cli,
                                     "%s: this is not a complete file of souk import "
                                     "--undo; nothing was changed",
                                     path);
    json_decref(header);
    (void)fclose(file);
    return result;
}
