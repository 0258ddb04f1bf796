/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/transfer.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "shard/base/base64.h"

enum {
    MEBIBYTE = 1 << 20,
    RETRY_PAUSE_MS = 1000,
    COPIES_MAX = 10, /* attempts that got as far as copying */
};

bool backup_progress_due(uint64_t *shown_us)
{
    uint64_t now_us = progress_now_us();
    bool due = now_us - *shown_us >= PROGRESS_PLAIN_US;
    *shown_us = due ? now_us : *shown_us;
    return due;
}

static void backup_interrupt(const struct backup_interlude *interlude)
{
    if (interlude != NULL) {
        interlude->run(interlude->context);
    }
}

struct backup_name backup_name_of(const struct backup_header *header)
{
    return (struct backup_name){.created_ms = header->created_ms,
                                .store = backup_header_store(header)};
}

/* --- From the cluster ------------------------------------------------------------------- */

struct attempt {
    struct backup_job *job;
    json_t *begun;
    struct backup_writer writer;
    struct buffer bytes;
    struct problem problem;   /* of the location; else the failure is cli->error */
    uint64_t call_started_us; /* of the last RPC */
};

struct slice backup_bytes(const json_t *response, const char *key, struct buffer *into)
{
    const json_t *field = json_object_get(response, key);
    struct slice text = slice_of(json_string_value(field), json_string_length(field));
    buffer_clear(into);
    if (!base64_decode(text, BASE64_JSON, buffer_extend(into, text.size), &into->size)) {
        buffer_clear(into);
    }
    return buffer_slice(into);
}

static enum command_exit attempt_call(struct attempt *attempt, const char *method,
                                      json_t *request, json_t **out_response)
{
    attempt->call_started_us = progress_now_us();
    return cli_rpc_try(attempt->job->cli, method, request, out_response);
}

static enum command_exit attempt_wrote(struct attempt *attempt, enum status status)
{
    const struct location *location = attempt->job->location;
    if (status == STATUS_OK) {
        return COMMAND_OK;
    }
    problem_set(&attempt->problem, status, "", "cannot write %.200s: %s",
                location != NULL ? location->text : "standard output", strerror(errno));
    return COMMAND_FAILED;
}

/* One page of each shard in turn, which keeps every shard's pin alive. */
static enum command_exit attempt_copy(struct attempt *attempt, FILE *file)
{
    json_t *tokens = json_deep_copy(json_object_get(attempt->begun, "page_tokens"));
    struct backup_writer *writer = &attempt->writer;
    size_t shards = json_array_size(tokens);
    uint64_t shown_us = progress_now_us();
    writer->file = file;
    enum command_exit result = attempt_wrote(
        attempt, backup_write_header(
                     writer, backup_bytes(attempt->begun, "header", &attempt->bytes)));
    while (result == COMMAND_OK && json_array_size(tokens) > 0) {
        json_t *page = NULL;
        backup_interrupt(attempt->job->interlude);
        result = attempt_call(attempt, "BackupService/ReadBackup",
                              json_pack("{s:O}", "page_token", json_array_get(tokens, 0)),
                              &page);
        if (result != COMMAND_OK) {
            break;
        }
        json_t *next = json_object_get(page, "next_page_token");
        json_array_remove(tokens, 0);
        if (json_string_length(next) > 0) {
            json_array_append(tokens, next);
        }
        result = attempt_wrote(
            attempt,
            backup_write_page(writer, backup_bytes(page, "page", &attempt->bytes)));
        json_decref(page);
        if (backup_progress_due(&shown_us)) {
            fprintf(stderr, "backup    %llu MiB written, %zu of %zu shards done\n",
                    (unsigned long long)(writer->bytes / MEBIBYTE),
                    shards - json_array_size(tokens), shards);
        }
    }
    json_decref(tokens);
    result =
        result == COMMAND_OK ? attempt_wrote(attempt, backup_write_end(writer)) : result;
    attempt->job->shards = shards;
    attempt->job->bytes = writer->bytes;
    return result;
}

static enum status attempt_name(struct attempt *attempt,
                                char out[static BACKUP_NAME_BYTES])
{
    struct backup_header header = {0};
    enum status status = backup_header_decode(
        backup_bytes(attempt->begun, "header", &attempt->bytes), &header);
    struct backup_name name = backup_name_of(&header);
    backup_header_close(&header);
    name.timeline = field_unsigned(attempt->begun, "timeline");
    attempt->job->name = name;
    name.partial = !attempt->job->skips_partial;
    backup_name_format(&name, out);
    return status == STATUS_OK
               ? STATUS_OK
               : problem_set(&attempt->problem, status, "",
                             "this souk cannot verify the cluster's backups; use the "
                             "souk of the cluster's release");
}

static enum command_exit attempt_store(struct attempt *attempt)
{
    const struct backup_job *job = attempt->job;
    char timestamped[BACKUP_NAME_BYTES];
    const char *name = job->file_name != NULL ? job->file_name : timestamped;
    struct location_file file;
    if ((job->file_name == NULL && attempt_name(attempt, timestamped) != STATUS_OK) ||
        location_open(job->location, name, true, &file, &attempt->problem) != STATUS_OK) {
        return COMMAND_FAILED;
    }
    enum command_exit result = attempt_copy(attempt, file.stream);
    if (result != COMMAND_OK && attempt->problem.status == STATUS_OK) {
        location_abort(&file);
    } else if (location_finish(&file, &attempt->problem) != STATUS_OK) {
        result = COMMAND_FAILED; /* after a broken pipe, this has rclone's reason */
    }
    if (result != COMMAND_OK) {
        location_discard(job->location, name);
    }
    return result;
}

/* NOT_FOUND is a lost pin. ALREADY_EXISTS is another backup, or the pins of the failed attempt. */
static bool backup_error_passes(const struct souk_error *error)
{
    return error->code == SOUK_UNAVAILABLE || error->code == SOUK_DEADLINE_EXCEEDED ||
           error->code == SOUK_NOT_FOUND || error->code == SOUK_ALREADY_EXISTS ||
           error->code == SOUK_ABORTED || strcmp(error->reason, "OVERLOADED") == 0 ||
           strcmp(error->reason, "QUOTA") == 0;
}

bool backup_retry(struct backup_job *job, uint64_t started_us)
{
    struct souk_error *error = &job->cli->error;
    job->retry_ms -= (int64_t)((progress_now_us() - started_us) / 1000) + RETRY_PAUSE_MS;
    if (job->retry_ms < 0 || !backup_error_passes(error)) {
        return false;
    }
    fprintf(stderr, "backup    trying again for up to %lld s: %s\n",
            (long long)job->retry_ms / 1000 + 1, error->message);
    souk_error_clear(error);
    (void)usleep(RETRY_PAUSE_MS * 1000);
    return true;
}

bool backup_call(struct cli *cli, int64_t retry_ms, const char *method, json_t *request,
                 json_t **out_response)
{
    struct backup_job job = {.cli = cli, .retry_ms = retry_ms};
    json_t *response = NULL;
    enum command_exit result;
    uint64_t started_us;
    souk_error_clear(&cli->error);
    do {
        started_us = progress_now_us();
        result = cli_rpc_as(cli, method, SOUK_JSON_PROTO_NAMES | SOUK_JSON_NUMBERS,
                            json_incref(request), &response);
    } while (result == COMMAND_FAILED && cli->error.code != SOUK_NOT_FOUND &&
             cli->error.code != SOUK_ALREADY_EXISTS && backup_retry(&job, started_us));
    json_decref(request);
    if (out_response != NULL) {
        *out_response = response;
    } else {
        json_decref(response);
    }
    return result == COMMAND_OK;
}

enum command_exit backup_download(struct backup_job *job)
{
    for (unsigned copies = 0;;) {
        struct attempt attempt = {.job = job};
        job->attempts++;
        enum command_exit result = attempt_call(&attempt, "BackupService/BeginBackup",
                                                json_object(), &attempt.begun);
        if (result == COMMAND_OK) {
            copies++;
            job->pause_ms = field_number(attempt.begun, "pause_ms");
            result = job->location != NULL ? attempt_store(&attempt)
                                           : attempt_copy(&attempt, stdout);
        }
        json_decref(attempt.begun);
        buffer_close(&attempt.bytes);
        if (result != COMMAND_FAILED) {
            return result;
        }
        if (attempt.problem.status != STATUS_OK) {
            return cli_problem(job->cli, "%s", attempt.problem.message);
        }
        /* What went to standard output cannot be taken back. */
        if (copies == (job->location != NULL ? COPIES_MAX : 1) ||
            !backup_retry(job, attempt.call_started_us)) {
            return cli_failed(job->cli);
        }
    }
}

/* --- From a location -------------------------------------------------------------------- */

struct backup_checking {
    uint64_t shown_us;
    const struct backup_interlude *interlude;
};

static enum status backup_checked_page(void *context,
                                       const struct backup_summary *summary,
                                       const struct backup_shard *shard,
                                       struct slice rows)
{
    struct backup_checking *checking = context;
    (void)shard;
    (void)rows;
    backup_interrupt(checking->interlude);
    if (backup_progress_due(&checking->shown_us)) {
        fprintf(stderr, "verify    %llu MiB read\n",
                (unsigned long long)(summary->bytes / MEBIBYTE));
    }
    return STATUS_OK;
}

enum status backup_check(const struct location *location, const char *name, FILE *copy,
                         const struct backup_interlude *interlude,
                         struct backup_summary *out_summary, struct problem *problem)
{
    struct backup_checking checking = {progress_now_us(), interlude};
    struct location_file file;
    if (location == NULL) {
        return backup_read("-", backup_checked_page, &checking, out_summary, problem);
    }
    *out_summary = (struct backup_summary){0};
    TRY(location_open(location, name, false, &file, problem));
    const struct backup_stream stream = {
        .file = file.stream, .name = file.path, .copy = copy};
    enum status status =
        backup_read_stream(&stream, backup_checked_page, &checking, out_summary, problem);
    if (feof(file.stream)) {
        TRY(location_finish(&file,
                            problem)); /* a failed download is not a truncated backup */
    } else {
        location_abort(&file);
    }
    return status;
}
