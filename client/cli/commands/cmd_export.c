/* SPDX-License-Identifier: Apache-2.0 */
/* souk export: lists, page by page, as files that import takes again. */
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "client/cli/export/export_kinds.h"
#include "client/cli/reader/notation.h"

/* A name that promises a format which is not written. */
static bool export_ending_refused(struct cli *cli, const char *ending)
{
    static const char *const formats[] = {
        ".parquet", ".orc", ".avro", ".arrow", ".feather", ".xlsx",   ".xls", ".ods",
        ".json",    ".tsv", ".xml",  ".yaml",  ".yml",     ".sqlite", ".db",  NULL};
    static const char *const compressed[] = {".gz",  ".xz",  ".zst", ".bz2",
                                             ".lz4", ".zip", NULL};
    for (size_t i = 0; formats[i] != NULL; i++) {
        if (strcasecmp(ending, formats[i]) == 0) {
            cli_usage(cli,
                      "an export is CSV or JSON Lines, not %s; name the file .csv or "
                      ".jsonl, or give --format",
                      formats[i]);
            return true;
        }
    }
    for (size_t i = 0; compressed[i] != NULL; i++) {
        if (strcasecmp(ending, compressed[i]) == 0) {
            cli_usage(cli,
                      "an export is not compressed; export to - and pipe it through a "
                      "program that writes %s",
                      compressed[i]);
            return true;
        }
    }
    return false;
}

static bool export_format_wanted(struct export_job *job, const char *path)
{
    const char *name = cli_option(job->cli, "format");
    const char *dot = path != NULL ? strrchr(path, '.') : NULL;
    if (name == NULL) {
        const char *ending = dot != NULL ? dot : "";
        bool lines =
            strcasecmp(ending, ".jsonl") == 0 || strcasecmp(ending, ".ndjson") == 0;
        job->format = lines ? EXPORT_JSONL : EXPORT_CSV;
        return !export_ending_refused(job->cli, ending);
    }
    if (strcmp(name, "csv") != 0 && strcmp(name, "jsonl") != 0) {
        cli_usage(job->cli, "--format is csv or jsonl, not '%s'", name);
        return false;
    }
    job->format = name[0] == 'j' ? EXPORT_JSONL : EXPORT_CSV;
    return true;
}

/* What the file is a list of; so a run of another list never goes on with it. */
static json_t *export_what(const struct export_job *job)
{
    static const char *const filters[] = {"since", "until", "location", "reference"};
    json_t *what = json_object();
    output_text(what, "kind", job->kind->name);
    output_text(what, "format", job->format == EXPORT_JSONL ? "jsonl" : "csv");
    if (job->kind->widened) {
        output_number(what, "layout", 2);
    }
    for (size_t i = 0; i < sizeof filters / sizeof filters[0]; i++) {
        output_text(what, filters[i], cli_option(job->cli, filters[i]));
    }
    return what;
}

static uint64_t export_size(const struct export_job *job)
{
    const struct souk_cluster_get_request request = {.reserved = 0};
    struct souk_cluster_get_reply *reply = NULL;
    struct souk_error error = SOUK_ERROR_INIT;
    uint64_t rows = 0; /* not known: the bar is full at once, no more */
    if (job->kind->total != NULL &&
        souk_cluster_get(job->cli->client, &request, NULL, &reply, &error) == SOUK_OK) {
        rows = job->kind->total(&reply->totals);
        souk_reply_free(reply);
    }
    souk_error_clear(&error);
    return rows;
}

static bool export_pages(struct export_job *job)
{
    bool fine = true;
    if (job->format == EXPORT_CSV && !job->file.resumed) {
        export_header(job->file.out, job->kind->columns);
    }
    while (fine && !job->file.ended && !cli_interrupted()) {
        fine = job->kind->page(job);
        progress_update(&job->progress, job->file.rows + job->skipped, progress_now_us());
    }
    return fine;
}

/* The file keeps what it has. */
static enum command_exit export_stopped(struct export_job *job, bool fine)
{
    struct problem problem;
    bool file_failed = !fine && job->problem.status != STATUS_OK;
    bool saved = !file_failed && export_file_save(&job->file, &problem) == STATUS_OK;
    if (job->file.path[0] != '\0' && saved) {
        fprintf(stderr,
                "souk: %llu rows are written; run the same command again to resume\n",
                (unsigned long long)job->file.rows);
    }
    if (file_failed) {
        return cli_problem(job->cli, "%s", job->problem.message);
    }
    if (fine) {
        (void)cli_problem(job->cli, "interrupted");
        return (enum command_exit)130;
    }
    if (strcmp(job->cli->error.reason, "BAD_TOKEN") == 0 && job->file.resumed) {
        fprintf(stderr, "souk: %s.part is from another cluster; --restart starts again\n",
                job->file.path);
    }
    return cli_failed(job->cli);
}

static void export_say(const struct export_job *job)
{
    fprintf(stderr, "%llu rows%s%s\n", (unsigned long long)job->file.rows,
            job->file.path[0] != '\0' ? " in " : "", job->file.path);
    if (job->anonymous > 0) {
        fprintf(stderr,
                "souk: warning: %llu events belong to visitors, or to customers "
                "without "
                "a profile. "
                "Their ids are not stored, so the file names them anon:..., and after an "
                "import these "
                "histories no longer belong to their customers. To keep a customer's id, "
                "create the "
                "profile (souk import customers) and export again\n",
                (unsigned long long)job->anonymous);
    }
    if (strcmp(job->kind->name, "events") == 0) {
        fprintf(stderr, "consent is not in this file: import the file of souk export "
                        "customers first\n");
    }
    if (job->promised > 0) {
        fprintf(stderr,
                "%lld levels have units that are held or committed. Holds are not in the "
                "file: where it is imported, those units are for sale until the file of "
                "souk export orders commits them again\n",
                (long long)job->promised);
    }
}

static enum command_exit export_run(struct export_job *job)
{
    bool fine;
    if (job->file.resumed) {
        fprintf(stderr, "resuming after %llu rows of %s; --restart starts again\n",
                (unsigned long long)job->file.rows, job->file.begun);
    }
    progress_init(&job->progress, stderr, isatty(STDERR_FILENO) == 1);
    progress_begin(&job->progress, job->kind->name, export_size(job), progress_now_us());
    fine = export_pages(job);
    if (!fine || !job->file.ended) {
        return export_stopped(job, fine);
    }
    progress_end(&job->progress, job->file.rows + job->skipped, progress_now_us());
    if (export_file_complete(&job->file, &job->problem) != STATUS_OK) {
        return cli_problem(job->cli, "%s", job->problem.message);
    }
    export_say(job);
    if (job->file.path[0] != '\0') {
        output_object(&job->cli->output, export_file_summary(&job->file));
    }
    return COMMAND_OK;
}

static bool export_time(struct cli *cli, const char *name, int64_t *out_ms)
{
    const char *text = cli_option(cli, name);
    if (text != NULL &&
        notation_time(&(struct notation){.stated = 0}, text, out_ms) != NOTATION_OK) {
        cli_usage(cli, "--%s is UTC like 2026-11-30 or 2026-11-30T08:26:00Z, not '%s'",
                  name, text);
        return false;
    }
    return true;
}

enum command_exit cli_export(struct cli *cli)
{
    const char *path =
        strcmp(cli_argument(cli, 0), "-") == 0 ? NULL : cli_argument(cli, 0);
    struct export_job job = {.cli = cli,
                             .kind =
                                 export_kind_of(strchr(cli->line.command->path, ' ') + 1),
                             .movements = {.location_id = cli_option(cli, "location"),
                                           .reference = cli_option(cli, "reference")}};
    enum command_exit result;
    if (!export_format_wanted(&job, path) ||
        !export_time(cli, "since", &job.movements.start_time_ms) ||
        !export_time(cli, "until", &job.movements.end_time_ms) ||
        cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    cli_catch_interrupts(); /* before there is a file that would be left without its note */
    if (export_file_open(&job.file, path, export_what(&job), cli_switch(cli, "restart"),
                         &job.problem) != STATUS_OK) {
        result = cli_problem(cli, "%s", job.problem.message);
    } else {
        job.problem.status = STATUS_OK;
        result = export_run(&job);
        cli->output_failure_reported = path == NULL && job.problem.status != STATUS_OK;
    }
    export_file_close(&job.file);
    return result;
}
