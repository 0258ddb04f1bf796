/* SPDX-License-Identifier: Apache-2.0 */
/* souk backup create and souk backup verify */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/progress.h"
#include "shard/backup/backup_format.h"
#include "shard/base/base64.h"

enum {
    MEBIBYTE = 1 << 20
};

/* At most one line every few seconds. */
static bool backup_progress_due(uint64_t *shown_us)
{
    uint64_t now_us = progress_now_us();
    bool due = now_us - *shown_us >= PROGRESS_PLAIN_US;
    *shown_us = due ? now_us : *shown_us;
    return due;
}

/* A bytes field of a response, which JSON has in base64. */
static struct slice backup_bytes(const json_t *response, const char *key,
                                 struct buffer *into)
{
    const json_t *field = json_object_get(response, key);
    struct slice text = slice_of(json_string_value(field), json_string_length(field));
    buffer_clear(into);
    if (!base64_decode(text, BASE64_JSON, buffer_extend(into, text.size), &into->size)) {
        buffer_clear(into);
    }
    return buffer_slice(into);
}

struct backup_job {
    struct cli *cli;
    const char *path; /* for messages */
    struct backup_writer writer;
    struct buffer bytes;
    json_t *begun;
};

static enum command_exit backup_cannot_write(const struct backup_job *job)
{
    return cli_problem(job->cli, "cannot write %s: %s", job->path, strerror(errno));
}

/* One page of each shard in turn, which keeps every shard's pin alive. */
static enum command_exit backup_copy(struct backup_job *job)
{
    json_t *tokens = json_deep_copy(json_object_get(job->begun, "page_tokens"));
    size_t shards = json_array_size(tokens);
    uint64_t shown_us = progress_now_us();
    enum command_exit result = COMMAND_OK;
    while (result == COMMAND_OK && json_array_size(tokens) > 0) {
        json_t *page = NULL;
        result =
            cli_rpc(job->cli, "BackupService/ReadBackup",
                    json_pack("{s:O}", "page_token", json_array_get(tokens, 0)), &page);
        if (result != COMMAND_OK) {
            break;
        }
        json_t *next = json_object_get(page, "next_page_token");
        json_array_remove(tokens, 0);
        if (json_string_length(next) > 0) {
            json_array_append(tokens, next);
        }
        if (backup_write_page(&job->writer, backup_bytes(page, "page", &job->bytes)) !=
            STATUS_OK) {
            result = backup_cannot_write(job);
        }
        json_decref(page);
        if (backup_progress_due(&shown_us)) {
            fprintf(stderr, "backup    %llu MiB written, %zu of %zu shards done\n",
                    (unsigned long long)(job->writer.bytes / MEBIBYTE),
                    shards - json_array_size(tokens), shards);
        }
    }
    json_decref(tokens);
    return result;
}

static enum command_exit backup_write_all(struct backup_job *job)
{
    enum command_exit result =
        cli_rpc(job->cli, "BackupService/BeginBackup", json_object(), &job->begun);
    if (result != COMMAND_OK) {
        return result;
    }
    if (backup_write_header(
            &job->writer, backup_bytes(job->begun, "header", &job->bytes)) != STATUS_OK) {
        return backup_cannot_write(job);
    }
    result = backup_copy(job);
    return result != COMMAND_OK || backup_write_end(&job->writer) == STATUS_OK
               ? result
               : backup_cannot_write(job);
}

/* The file gets its name only when it is complete and on the disk. */
static enum command_exit backup_to_directory(struct backup_job *job, int directory)
{
    static const char partial[] = BACKUP_FILE_NAME ".partial";
    if (faccessat(directory, BACKUP_FILE_NAME, F_OK, 0) == 0) {
        return cli_problem(job->cli, "%s already holds a backup; name a new directory",
                           job->path);
    }
    int file = openat(directory, partial, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    job->writer.file = file >= 0 ? fdopen(file, "wb") : NULL;
    if (job->writer.file == NULL) {
        return backup_cannot_write(job);
    }
    enum command_exit result = backup_write_all(job);
    if (result == COMMAND_OK &&
        (fsync(file) != 0 ||
         renameat(directory, partial, directory, BACKUP_FILE_NAME) != 0 ||
         fsync(directory) != 0)) {
        result = backup_cannot_write(job);
    }
    (void)fclose(job->writer.file);
    (void)unlinkat(directory, partial, 0);
    return result;
}

enum command_exit cli_backup_create(struct cli *cli)
{
    struct backup_job job = {.cli = cli, .path = cli_argument(cli, 0)};
    uint64_t started_us = progress_now_us();
    enum command_exit result;
    if (strcmp(job.path, "-") != 0) {
        int directory = mkdir(job.path, 0700) == 0 || errno == EEXIST
                            ? open(job.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                            : -1;
        if (directory < 0) {
            return backup_cannot_write(&job);
        }
        result = backup_to_directory(&job, directory);
        close(directory);
    } else if (isatty(STDOUT_FILENO)) {
        return cli_usage(cli, "a backup is binary; redirect or pipe standard output");
    } else {
        job.path = "standard output";
        job.writer.file = stdout;
        cli->output.data = stderr;
        result = backup_write_all(&job);
    }
    if (result == COMMAND_OK) {
        output_object(&cli->output,
                      json_pack("{s:I, s:I, s:O, s:I}", "shards",
                                (json_int_t)json_array_size(
                                    json_object_get(job.begun, "page_tokens")),
                                "bytes", (json_int_t)job.writer.bytes, "pause_ms",
                                json_object_get(job.begun, "pause_ms"), "took_ms",
                                (json_int_t)((progress_now_us() - started_us) / 1000)));
    }
    json_decref(job.begun);
    buffer_close(&job.bytes);
    return result;
}

static enum status backup_verified_page(void *context,
                                        const struct backup_summary *summary,
                                        const struct backup_shard *shard,
                                        struct slice rows)
{
    (void)shard;
    (void)rows;
    if (backup_progress_due(context)) {
        fprintf(stderr, "verify    %llu MiB read\n",
                (unsigned long long)(summary->bytes / MEBIBYTE));
    }
    return STATUS_OK;
}

enum command_exit cli_backup_verify(struct cli *cli)
{
    struct backup_summary summary;
    struct problem problem;
    uint64_t shown_us = progress_now_us();
    enum status status = backup_read(cli_argument(cli, 0), backup_verified_page,
                                     &shown_us, &summary, &problem);
    if (status == STATUS_OK) {
        json_t *object = json_object();
        output_time(object, "create_time", summary.header.created_ms);
        output_number(object, "shards", (int64_t)summary.header.shard_count);
        output_number(object, "bytes", (int64_t)summary.bytes);
        output_number(object, "uncompressed_bytes", (int64_t)summary.row_bytes);
        output_object(&cli->output, object);
    }
    backup_header_close(&summary.header);
    return status == STATUS_OK ? COMMAND_OK : cli_problem(cli, "%s", problem.message);
}
