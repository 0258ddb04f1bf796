/* SPDX-License-Identifier: Apache-2.0 */
/* Souk's own files. */
#include <string.h>

#include "client/cli/import/import_file.h"
#include "client/cli/import/import_job.h"
#include "client/cli/import/import_record.h"

struct import_reading {
    struct import_record record;
    struct import_job *job;
    bool sending; /* the second pass */
    bool failed;  /* job->cli->error says why */
    bool header_seen;
    uint64_t rows;
};

/* `good`: its columns are. */
static bool import_take(struct import_reading *reading, const struct csv_row *row,
                        bool good)
{
    if (!good || !import_record_convert(&reading->record, row)) {
        import_job_reject(reading->job, row->line, "INVALID", reading->record.message);
        return true;
    }
    reading->failed = !import_job_add(reading->job, &reading->record.out);
    return !reading->failed;
}

/* A line of JSON is its own first line. */
static bool import_named_row(struct import_reading *reading, const struct csv_row *row)
{
    const struct csv_row names = {.line = row->line,
                                  .fields = row->names,
                                  .count = row->count,
                                  .names = row->names};
    struct import_record *record = &reading->record;
    reading->header_seen = true;
    if (import_record_header(record, &names)) {
        return true;
    }
    snprintf(record->message, sizeof record->message, "%s", record->problem);
    record->problem[0] = '\0';
    return false;
}

static bool import_row(void *context, const struct csv_row *row)
{
    struct import_reading *reading = context;
    if (row->names != NULL) {
        reading->rows++;
        if (!reading->sending) {
            reading->header_seen = true;
            return true;
        }
        return import_take(reading, row, import_named_row(reading, row));
    }
    if (!reading->header_seen) {
        reading->header_seen = true;
        return import_record_header(&reading->record, row);
    }
    reading->rows++;
    if (!reading->sending) {
        return true;
    }
    return import_take(reading, row, true);
}

static bool import_bad_row(void *context, uint64_t line, const char *reason)
{
    struct import_reading *reading = context;
    if (reading->sending) {
        import_job_reject(reading->job, line, "INVALID", reason);
    }
    return true;
}

static void import_blank(void *context, uint64_t line)
{
    struct import_reading *reading = context;
    (void)line;
    if (reading->sending) {
        import_job_skip(reading->job, IMPORT_SKIP_EMPTY);
    }
}

static enum command_exit import_pass_failed(struct import_reading *reading,
                                            enum status status,
                                            const struct problem *problem)
{
    struct cli *cli = reading->job->cli;
    if (reading->record.problem[0] != '\0') {
        return cli_problem(cli, "%s: %s", reading->job->path, reading->record.problem);
    }
    if (reading->failed || status == STATUS_CANCELLED) {
        return import_job_failed(reading->job);
    }
    if (reading->rows == 0) {
        return cli_problem(cli, "%s: %s", reading->job->path, problem->message);
    }
    return cli_problem(cli, "%s: %s (after %llu rows)", reading->job->path,
                       problem->message, (unsigned long long)reading->rows);
}

enum command_exit import_souk(struct import_job *job, const char *kind)
{
    enum import_kind which = import_kind_of(kind);
    struct import_reading reading = {.job = job,
                                     .record = {.arena = &job->arena, .kind = which}};
    struct csv_callbacks callbacks = {.row = import_row,
                                      .bad = import_bad_row,
                                      .blank = import_blank,
                                      .names = true,
                                      .context = &reading};
    struct problem problem;
    enum status status;
    uint64_t total;
    status = import_file_read(job->path, &callbacks, job->digest, &problem);
    if (status != STATUS_OK) {
        return import_pass_failed(&reading, status, &problem);
    }
    total = reading.rows;
    if (!reading.header_seen) {
        return cli_problem(job->cli, "%s: the file is empty: no first line, no rows",
                           job->path);
    }
    reading = (struct import_reading){
        .job = job, .record = {.arena = &job->arena, .kind = which}, .sending = true};
    if (!import_job_begin(job, kind, total)) {
        return import_job_failed(job);
    }
    status = import_file_read(job->path, &callbacks, NULL, &problem);
    if (status != STATUS_OK) {
        return import_pass_failed(&reading, status, &problem);
    }
    return import_job_end(job) ? import_job_report(job) : import_job_failed(job);
}
