/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `souk stock stream` and `souk sku stream`: a file, or what comes in, as the stream
 * of one source. The number of a row is its sequence, so the server knows which rows it has;
 * the same command goes on where another one stopped. With each row that is taken goes a hash
 * of all rows so far, which the server keeps: another file under the name of the same source
 * is noticed before anything of it is passed over.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/progress.h"
#include "client/cli/core/text.h"
#include "client/cli/formats/csv_writer.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/rejects.h"
#include "client/cli/import/retry_notice.h"
#include "client/cli/import/stream_kind.h"
#include "client/cli/import/stream_rows.h"
#include "client/cli/import/stream_text.h"
#include "client/cli/reader/reader_cli.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"

enum {
    STREAM_BLOCK_BYTES = 256 * 1024,
    STREAM_LINGER_MS = 20,  /* more may come for the batch at hand */
    STREAM_FOLLOW_MS = 200, /* between two looks at the end of a file */
    STREAM_BATCH_DEFAULT = 500,
    STREAM_OUTAGE_MS = 60 * 1000,
    STREAM_REWINDS_MAX = 100,   /* one for each restore */
    STREAM_BATCH_STOPPING = 50, /* with --stop-on-error: its rows are taken one by one */
};

/* A row that is wrong as it stands: refused by the server, too, but here we know why. */
struct stream_bad_row {
    uint64_t sequence;
    char message[ROW_MESSAGE_BYTES]; /* empty: the row has no data, and is no fault */
};

struct stream_job {
    struct cli *cli;
    const struct stream_kind *kind;
    struct schema schema;
    struct import_rules rules;
    const char *path;
    int fd;
    off_t origin; /* where reading began; -1: the input is no file */
    unsigned rewinds;
    uint64_t rewound_from; /* rows that had been read before a rewind */
    bool follow;
    bool cut; /* the last line has no end yet, and was not taken */
    bool stop_on_error;
    int64_t batch;
    struct souk_call_options asking; /* for a SKU's unit */
    bool unanswered;                 /* a dry run has found no server */
    void *stream;                    /* the kind's */
    struct file_reader *reader;
    struct warnings warnings;
    struct preview preview;
    uint64_t count; /* rows read */
    uint64_t last;  /* the server had them before */
    uint64_t sent;
    struct buffer text;     /* of the row at hand */
    uint64_t hash;          /* of all rows read */
    uint64_t mark;          /* of all rows that were taken */
    uint64_t server_mark;   /* what the server knows the first `server_marked` rows by */
    uint64_t server_marked; /* 0: nothing */
    /* A batch of them; or all from the first on that the server may lack to the last that it
     * knows a mark of: nothing is sent before these rows are known to be the same. */
    void *updates;
    struct souk_update_id *update_ids;
    size_t update_count, update_capacity, id_capacity;
    struct arena arena; /* of the updates at hand */
    struct problem problem;
    struct progress progress;
    uint64_t start_us;

    pthread_mutex_t mutex; /* of what follows: acks come on the library's thread */
    uint64_t through;
    uint64_t applied;
    uint64_t judged; /* rows up to here had a result before the store was restored */
    uint64_t duplicates;
    uint64_t superseded;
    uint64_t skipped;
    uint64_t refused;
    struct stream_bad_row *bad;
    size_t bad_first, bad_count, bad_capacity;
    struct stream_texts texts; /* of rows that are not answered */
    struct rejects rejects;
    const char *outage_told;
};

/* --- Acks, on the library's thread ------------------------------------------------------ */

static void stream_reject(struct stream_job *job,
                          const struct souk_stock_failure *failure)
{
    const char *row = stream_texts_find(&job->texts, failure->sequence);
    char advice[TEXT_ADVICE_BYTES];
    while (job->bad_first < job->bad_count &&
           job->bad[job->bad_first].sequence < failure->sequence) {
        job->bad_first++;
    }
    if (job->bad_first < job->bad_count &&
        job->bad[job->bad_first].sequence == failure->sequence) {
        if (job->bad[job->bad_first].message[0] == '\0') {
            job->refused--;
            job->skipped++;
            return;
        }
        rejects_add(&job->rejects, failure->sequence, "INVALID",
                    job->bad[job->bad_first].message, row);
        return;
    }
    text_advice(failure->status.message, advice);
    rejects_add(&job->rejects, failure->sequence, failure->status.reason, advice, row);
}

struct stream_verdicts {
    const struct souk_stock_ack *ack;
    uint64_t after;
};

/* Whether the ack replaces a row's earlier rejection. One that counts as a duplicate was
 * rejected for good, and the server may not say so again. */
static bool stream_rejudged(const void *context, uint64_t sequence)
{
    const struct stream_verdicts *verdicts = context;
    const struct souk_stock_ack *ack = verdicts->ack;
    bool covered = sequence > verdicts->after && sequence <= ack->through_sequence;
    for (size_t i = 0; covered && i < ack->failure_count; i++) {
        if (ack->failures[i].sequence == sequence) {
            return true;
        }
    }
    return covered && ack->duplicates == 0;
}

static void stream_acked(void *context, const struct souk_stock_ack *ack)
{
    struct stream_job *job = context;
    pthread_mutex_lock(&job->mutex);
    job->outage_told = NULL;
    uint64_t after = job->through > job->last ? job->through : job->last;
    if (after < job->judged) {
        job->refused -= rejects_retract(&job->rejects, stream_rejudged,
                                        &(struct stream_verdicts){ack, after});
    }
    job->through = ack->through_sequence;
    job->applied += ack->applied;
    job->duplicates += ack->duplicates;
    job->superseded += ack->superseded;
    job->skipped += ack->skipped;
    job->refused += ack->failure_count;
    for (size_t i = 0; i < ack->failure_count; i++) {
        stream_reject(job, &ack->failures[i]);
    }
    stream_texts_forget(&job->texts, ack->through_sequence);
    pthread_mutex_unlock(&job->mutex);
}

static void stream_lost(void *context, const struct souk_error *error)
{
    struct stream_job *job = context;
    pthread_mutex_lock(&job->mutex);
    retry_notice(error, &job->outage_told);
    pthread_mutex_unlock(&job->mutex);
}

static uint64_t stream_through(struct stream_job *job)
{
    uint64_t through;
    pthread_mutex_lock(&job->mutex);
    through = job->through > job->last ? job->through : job->last;
    pthread_mutex_unlock(&job->mutex);
    return through;
}

/* --- Rows ------------------------------------------------------------------------------- */

static bool stream_flush(struct stream_job *job)
{
    enum souk_code code = SOUK_OK;
    if (job->count < job->server_marked) {
        return true; /* it is not known yet whether these are the source's rows */
    }
    for (size_t at = 0, count; at < job->update_count && code == SOUK_OK; at += count) {
        size_t left = job->update_count - at;
        count = left < (size_t)job->batch ? left : (size_t)job->batch;
        stream_pass_ids(job->kind, job->stream, job->update_ids + at, count,
                        &job->warnings);
        code = job->kind->send(job->stream,
                               (char *)job->updates + at * job->kind->update_size, NULL,
                               count, &job->cli->error);
        job->sent += count;
    }
    job->update_count = 0;
    arena_reset(&job->arena);
    progress_update(&job->progress, stream_through(job), progress_now_us());
    return code == SOUK_OK;
}

/* Where the row at hand goes. */
static void *stream_place(struct stream_job *job)
{
    memory_reserve(&job->updates, &job->update_capacity, job->update_count + 1,
                   job->kind->update_size);
    return (char *)job->updates + job->update_count * job->kind->update_size;
}

/* The update at stream_place is the next one. */
static bool stream_add(struct stream_job *job, const struct row *row)
{
    buffer_clear(&job->text);
    table_write_row(row->source, &job->text);
    pthread_mutex_lock(&job->mutex);
    stream_texts_add(&job->texts, &job->text);
    pthread_mutex_unlock(&job->mutex);
    memcpy((char *)stream_place(job) + job->kind->mark_at, &job->hash, sizeof job->hash);
    void *ids = job->update_ids;
    memory_reserve(&ids, &job->id_capacity, job->update_count + 1,
                   sizeof *job->update_ids);
    job->update_ids = ids;
    job->update_ids[job->update_count++] = row->record.update_id;
    job->mark = job->hash;
    return (job->update_count < (size_t)job->batch &&
            job->arena.used_bytes < STREAM_MESSAGE_BYTES) ||
           stream_flush(job);
}

/* Its place in the count goes to the server as an update that is refused. */
static bool stream_add_bad(struct stream_job *job, const struct row *row)
{
    const char *message = row->message;
    struct stream_bad_row *bad;
    void *rows;
    if (job->stop_on_error) {
        problem_set(&job->problem, STATUS_INVALID, "", "row %llu: %s",
                    (unsigned long long)job->count, message);
        return false;
    }
    pthread_mutex_lock(&job->mutex);
    rows = job->bad;
    memory_reserve(&rows, &job->bad_capacity, job->bad_count + 1, sizeof *job->bad);
    job->bad = rows;
    bad = &job->bad[job->bad_count++];
    bad->sequence = job->count;
    snprintf(bad->message, sizeof bad->message, "%s", message);
    pthread_mutex_unlock(&job->mutex);
    memset(stream_place(job), 0, job->kind->update_size);
    return stream_add(job, row);
}

static void stream_hash(struct stream_job *job, const struct table_row *source)
{
    buffer_clear(&job->text);
    csv_write_row(&job->text, source->raw, source->raw_count, false);
    buffer_append(&job->text, "", 1);
    job->hash = hash64(buffer_slice(&job->text), job->hash);
}

/* The next row has come. True: it is to be sent. Else the server has it; false
 * in *out_fine: it has another one in its place. */
static bool stream_counts(struct stream_job *job, const struct row *row, bool *out_fine)
{
    job->count++;
    stream_hash(job, row->source);
    *out_fine = true;
    if (job->count == job->server_marked && job->hash != job->server_mark) {
        problem_set(&job->problem, STATUS_INVALID, "",
                    "its first %llu rows differ from those already applied for this "
                    "source, so nothing was sent. A different file needs a --source of "
                    "its own; a higher --epoch applies all rows again",
                    (unsigned long long)job->count);
        job->update_count = 0;
        *out_fine = false;
        return false;
    }
    if (job->count <= job->last) {
        job->mark = job->hash;
        return false;
    }
    return true;
}

static void stream_header(void *context, const struct table_row *header)
{
    struct stream_job *job = context;
    stream_hash(job, header);
}

/* False: the SKU's unit is not known, and cli->error says why. */
static bool stream_steps(struct stream_job *job, struct row *row)
{
    return (job->kind != &stream_stock && job->kind != &stream_prices) || row->bad ||
           row->skip != NULL ||
           import_movement_steps(&job->rules, job->cli->client, &job->asking, row,
                                 &job->cli->error);
}

static bool stream_row(void *context, struct row *row)
{
    struct stream_job *job = context;
    bool fine;
    warnings_print(&job->warnings, false);
    /* A row without data keeps its number, so that editing it shifts no other. It goes to the
     * server as a refused update, which would end a stream that stops on errors. */
    if (row->source->kind == TABLE_BLANK_LINE ||
        (row->skip != NULL && job->stop_on_error)) {
        return true;
    }
    if (job->count == 0) {
        buffer_clear(&job->text);
        table_write_header(job->reader->table, &job->text);
        rejects_columns(&job->rejects, (const char *)job->text.data);
    }
    if (!stream_counts(job, row, &fine) || !fine) {
        return fine;
    }
    if (!stream_steps(job, row)) {
        return false;
    }
    if (row->bad || row->skip != NULL ||
        !job->kind->convert(&job->rules, row, stream_place(job))) {
        return stream_add_bad(job, row);
    }
    return stream_add(job, row);
}

static bool stream_preview_row(void *context, struct row *row)
{
    struct stream_job *job = context;
    if (!job->unanswered && !stream_steps(job, row)) {
        job->unanswered = true;
        souk_error_clear(&job->cli->error);
        row_warn(row, "no server responded, so units are not converted");
    }
    if (!row->bad && row->skip == NULL) {
        (void)job->kind->convert(&job->rules, row, stream_place(job));
    }
    preview_row(&job->preview, row);
    arena_reset(&job->arena);
    return true;
}

/* --- Reading ---------------------------------------------------------------------------- */

/* More bytes; 0 at the end, -1 with errno when it cannot be read or was interrupted. Before
 * it waits, what is at hand is sent. */
static ssize_t stream_read(struct stream_job *job, uint8_t *block)
{
    struct pollfd ready = {.fd = job->fd, .events = POLLIN};
    if (poll(&ready, 1, STREAM_LINGER_MS) == 0 && !stream_flush(job)) {
        errno = 0;
        return -1;
    }
    for (;;) {
        ssize_t size = read(job->fd, block, STREAM_BLOCK_BYTES);
        if (size != 0 || !job->follow) {
            return size;
        }
        if (!stream_flush(job) ||
            job->kind->status(job->stream, &job->cli->error) != SOUK_OK) {
            errno = 0;
            return -1;
        }
        if (cli_interrupted() || poll(NULL, 0, STREAM_FOLLOW_MS) < 0) {
            errno = EINTR;
            return -1;
        }
    }
}

/* False: the stream, the file or a row ended it. */
static bool stream_all(struct stream_job *job)
{
    const struct reader_pass pass = {.row = stream_row,
                                     .header = stream_header,
                                     .repeats_pass = true,
                                     .context = job,
                                     .arena = &job->arena,
                                     .warnings = &job->warnings};
    uint8_t *block = memory_alloc(STREAM_BLOCK_BYTES);
    enum status status = STATUS_OK;
    ssize_t size = 1;
    file_reader_begin(job->reader, &pass);
    if (workbook_detect(job->fd)) {
        free(block);
        return file_reader_workbook(job->reader, job->fd, &job->problem) == STATUS_OK;
    }
    while (status == STATUS_OK && !cli_interrupted() &&
           (size = stream_read(job, block)) > 0) {
        status =
            file_reader_feed(job->reader, slice_of(block, (size_t)size), &job->problem);
    }
    if (size < 0 && errno != EINTR && errno != 0) {
        problem_set(&job->problem, STATUS_IO, "", "%s", strerror(errno));
    } else if (status == STATUS_OK && size == 0) {
        job->cut = table_cut(job->reader->table);
        status = job->cut ? STATUS_OK : file_reader_end(job->reader, &job->problem);
    }
    free(block);
    return status == STATUS_OK &&
           (size == 0 || (size < 0 && errno == EINTR) || cli_interrupted());
}

/* Lines of a plain file below its first one, for the progress bar; 0: not known. */
static uint64_t stream_count_rows(int fd)
{
    uint8_t *block;
    uint64_t lines = 0;
    ssize_t size;
    struct stat info;
    if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode) || workbook_detect(fd)) {
        return 0;
    }
    block = memory_alloc(STREAM_BLOCK_BYTES);
    while ((size = read(fd, block, STREAM_BLOCK_BYTES)) > 0) {
        for (ssize_t i = 0; i < size; i++) {
            lines += block[i] == '\n';
        }
    }
    free(block);
    return lseek(fd, 0, SEEK_SET) == 0 && lines > 0 ? lines - 1 : 0;
}

/* --- The command ------------------------------------------------------------------------ */

static bool stream_on_missing(struct cli *cli, enum souk_on_missing *out)
{
    static const char *const names[] = {"refuse", "skip", "create"};
    const char *name = cli_option(cli, "on-missing");
    for (unsigned i = 0; name != NULL && i < 3; i++) {
        if (strcmp(names[i], name) == 0) {
            *out = (enum souk_on_missing)(SOUK_ON_MISSING_REFUSE + i);
            return true;
        }
    }
    if (name != NULL) {
        cli_usage(cli, "--on-missing is refuse, skip or create, not '%s'", name);
    }
    return name == NULL;
}

static bool stream_options(struct stream_job *job,
                           struct souk_stock_stream_options *options)
{
    struct cli *cli = job->cli;
    int64_t epoch = 1;
    options->source_id = cli_option(cli, "source");
    if (options->source_id == NULL) {
        cli_usage(cli, "--source is required: the id of the sending system, as in "
                       "--source wms-berlin");
        return false;
    }
    job->follow = cli_switch(cli, "follow");
    job->stop_on_error = cli_switch(cli, "stop-on-error");
    job->batch = job->stop_on_error ? STREAM_BATCH_STOPPING : STREAM_BATCH_DEFAULT;
    if (!cli_option_number(cli, "epoch", 1, INT64_MAX, &epoch) ||
        !cli_option_number(cli, "batch", 1, SOUK_BATCH_MAX, &job->batch) ||
        !cli_option_duration(cli, "outage", &options->outage_max_ms) ||
        !stream_on_missing(cli, &options->on_missing)) {
        return false;
    }
    job->asking = (struct souk_call_options){.deadline_ms = options->outage_max_ms > 0
                                                                ? options->outage_max_ms
                                                                : STREAM_OUTAGE_MS,
                                             .attempts_max = UINT32_MAX};
    options->source_epoch = (uint64_t)epoch;
    options->stop_on_failure = job->stop_on_error;
    options->on_ack = stream_acked;
    options->on_retry = stream_lost;
    options->context = job;
    return true;
}

static json_t *stream_summary(struct stream_job *job, bool whole)
{
    json_t *summary = json_object();
    double seconds = (double)(progress_now_us() - job->start_us) / 1e6;
    output_text(summary, "file", job->path);
    output_text(summary, "source", cli_option(job->cli, "source"));
    output_number(summary, "through", (int64_t)stream_through(job));
    output_number(summary, "known_before", (int64_t)job->last);
    output_number(summary, "sent", (int64_t)job->sent);
    output_number(summary, "applied", (int64_t)job->applied);
    output_number(summary, "duplicates", (int64_t)job->duplicates);
    output_number(summary, "superseded", (int64_t)job->superseded);
    output_number(summary, "skipped", (int64_t)job->skipped);
    output_number(summary, "refused", (int64_t)job->refused);
    json_object_set_new(summary, "complete", json_boolean(whole));
    json_object_set_new(summary, "seconds", json_real(seconds));
    output_number(summary, "updates_per_s",
                  seconds > 0 ? (int64_t)((double)job->sent / seconds) : 0);
    warnings_output(&job->warnings, summary);
    return summary;
}

static void stream_say(struct stream_job *job, bool whole)
{
    uint64_t through = stream_through(job);
    warnings_print(&job->warnings, true);
    if (job->cut) {
        fprintf(stderr,
                "souk: the last line of %s has no end, so more of it may come: it is not "
                "taken. If it is whole, end it with a line feed\n",
                job->path);
    }
    if (strcmp(job->cli->error.reason, "BAD_TOKEN") == 0) {
        /* Not resent: the new store may have their effect from an export. */
        fprintf(stderr,
                "souk: rows up to %llu went to the old store; the same command would "
                "apply them to the new one too\n",
                (unsigned long long)through);
    } else if (strcmp(job->cli->error.reason, "SEQUENCE_GAP") == 0) {
        fputs(
            "souk: acknowledged rows may be missing; run the command again with all rows "
            "from the first\n",
            stderr);
    } else if (job->problem.status == STATUS_OK && !whole) {
        fprintf(
            stderr,
            "souk: rows up to %llu are applied; the same command resumes after them\n",
            (unsigned long long)through);
    } else if (whole && job->sent == 0 && job->last > 0) {
        fprintf(stderr, "nothing new: all of %s was already applied\n", job->path);
    }
    if (job->refused > 0) {
        fprintf(stderr,
                "souk: %llu rows were rejected; they are in %s. Correct them there and "
                "stream that file under a new --source\n",
                (unsigned long long)job->refused, job->rejects.path);
    }
}

/* Fewer rows than were taken: they began anew, and none of them would be sent. */
static bool stream_short(struct stream_job *job)
{
    uint64_t taken = job->last > job->server_marked ? job->last : job->server_marked;
    bool less = job->count < taken && !job->follow && !cli_interrupted();
    if (less) {
        job->update_count = 0;
        problem_set(&job->problem, STATUS_INVALID, "",
                    "it has %llu rows, but %llu were already applied for this source, so "
                    "nothing was sent. A different file needs a --source of its own; a "
                    "higher --epoch applies all rows again",
                    (unsigned long long)job->count, (unsigned long long)taken);
    }
    return less;
}

/* Sends the file from the server's position on, up to a barrier. False: the file or a row
 * ended it, or an error in cli->error. */
static bool stream_pass(struct stream_job *job)
{
    bool read = stream_all(job) && !stream_short(job);
    if (job->cli->error.code == SOUK_OK && stream_flush(job)) {
        (void)job->kind->barrier(
            job->stream,
            read && job->count >= job->last && job->update_count == 0 ? job->mark : 0,
            &job->cli->error);
    }
    return read;
}

static bool stream_open(struct stream_job *job,
                        const struct souk_stock_stream_options *options)
{
    if (job->kind->open(&(struct stream_start){job->cli->client, options, 0, &job->rules},
                        &job->stream, &job->last, &job->cli->error) != SOUK_OK) {
        return false;
    }
    if (job->last > 0) {
        fprintf(stderr, "%s is applied up to row %llu; resuming after it\n",
                options->source_id, (unsigned long long)job->last);
    }
    job->server_mark = job->kind->mark(job->stream, &job->server_marked);
    job->texts.first = job->last + 1;
    return true;
}

/* After a restore has lost acknowledged rows: forgets the pass, and goes back to the first row
 * if the input allows it. False: there is nothing to resend, or no way to. */
static bool stream_rewind(struct stream_job *job)
{
    if (strcmp(job->cli->error.reason, "SEQUENCE_GAP") != 0 ||
        job->rewinds++ == STREAM_REWINDS_MAX || job->origin < 0 ||
        lseek(job->fd, job->origin, SEEK_SET) < 0) {
        return false;
    }
    fputs("souk: the store was restored and may lack acknowledged rows; sending them "
          "again\n",
          stderr);
    job->kind->close(job->stream);
    souk_error_clear(&job->cli->error);
    job->cli->error = (struct souk_error)SOUK_ERROR_INIT;
    job->judged = job->through > job->judged ? job->through : job->judged;
    job->rewound_from = job->count > job->rewound_from ? job->count : job->rewound_from;
    job->stream = NULL;
    job->count = job->last = job->through = job->hash = job->mark = 0;
    job->update_count = job->bad_first = job->bad_count = 0;
    job->problem = (struct problem){.status = STATUS_OK};
    job->warnings.count = 0;
    stream_texts_close(&job->texts);
    job->texts = (struct stream_texts){0};
    arena_reset(&job->arena);
    return true;
}

static enum command_exit stream_end(struct stream_job *job, bool read)
{
    enum souk_code code = job->cli->error.code;
    enum command_exit result = COMMAND_OK;
    bool whole;
    whole = code == SOUK_OK && read && !job->cut && (!cli_interrupted() || job->follow) &&
            job->count >= job->rewound_from;
    progress_end(&job->progress, stream_through(job), progress_now_us());
    (void)rejects_close(&job->rejects, whole && job->last == 0);
    stream_say(job, whole);
    if (code != SOUK_OK) {
        return cli_failed(job->cli);
    }
    if (!read) {
        return cli_problem(job->cli, "%s: %s", job->path, job->problem.message);
    }
    output_object(&job->cli->output, stream_summary(job, whole));
    result = !whole || job->refused > 0 ? COMMAND_FAILED : COMMAND_OK;
    return result;
}

static enum command_exit stream_run(struct stream_job *job,
                                    const struct souk_stock_stream_options *options)
{
    enum command_exit result;
    const char *failed = rejects_open(&job->rejects);
    if (failed != NULL) {
        return cli_usage(job->cli,
                         "no file for refused rows: %s: %s; name another with "
                         "--rejects",
                         job->rejects.path, failed);
    }
    if (!stream_open(job, options)) {
        (void)rejects_close(&job->rejects, false);
        return cli_failed(job->cli);
    }
    cli_catch_interrupts();
    job->start_us = progress_now_us();
    progress_init(&job->progress, stderr, isatty(STDERR_FILENO) == 1);
    progress_begin(&job->progress, "stream", stream_count_rows(job->fd), job->start_us);
    job->origin = lseek(job->fd, 0, SEEK_CUR);
    bool read = stream_pass(job);
    while (stream_rewind(job) && stream_open(job, options)) {
        read = stream_pass(job);
    }
    result = stream_end(job, read);
    job->kind->close(job->stream);
    return result;
}

static enum command_exit stream_preview(struct stream_job *job, bool input)
{
    const struct reader_pass pass = {.row = stream_preview_row,
                                     .context = job,
                                     .arena = &job->arena,
                                     .warnings = &job->warnings};
    if (file_reader_read(job->reader, input ? NULL : job->path, &pass, NULL,
                         &job->problem) != STATUS_OK) {
        preview_close(&job->preview);
        return cli_problem(job->cli, "%s: %s", job->path, job->problem.message);
    }
    return preview_report(&job->preview, job->cli, job->reader, &job->warnings);
}

static enum command_exit stream_job(struct cli *cli, const struct stream_kind *kind)
{
    struct stream_job *job = memory_zalloc(sizeof *job);
    struct souk_stock_stream_options options = {.source_id = NULL};
    enum command_exit result = COMMAND_USAGE;
    bool input;
    job->cli = cli;
    job->kind = kind;
    kind->describe(&job->schema, &job->rules);
    job->path = cli_argument(cli, 0);
    input = strcmp(job->path, "-") == 0;
    pthread_mutex_init(&job->mutex, NULL);
    arena_init(&job->arena, NULL, 0, 0);
    job->reader = file_reader_open(cli, &job->schema);
    if (job->reader != NULL && cli_switch(cli, "dry-run")) {
        result = cli_client(cli) != NULL ? stream_preview(job, input) : COMMAND_USAGE;
    } else if (job->reader != NULL && stream_options(job, &options) &&
               cli_client(cli) != NULL) {
        job->fd = input ? STDIN_FILENO : open(job->path, O_RDONLY | O_CLOEXEC);
        rejects_init(&job->rejects, cli_option(cli, "rejects"),
                     input ? options.source_id : job->path);
        if (job->fd < 0) {
            result = cli_problem(cli, "%s: %s", job->path, strerror(errno));
        } else {
            result = stream_run(job, &options);
        }
    }
    if (job->fd > STDIN_FILENO) {
        close(job->fd);
    }
    file_reader_free(job->reader);
    json_decref(job->rules.units);
    arena_close(&job->arena);
    pthread_mutex_destroy(&job->mutex);
    stream_texts_close(&job->texts);
    buffer_close(&job->text);
    free(job->updates);
    free(job->update_ids);
    free(job->bad);
    free(job);
    return result;
}

enum command_exit cli_stock_stream(struct cli *cli)
{
    return stream_job(cli, &stream_stock);
}

enum command_exit cli_sku_stream(struct cli *cli)
{
    return stream_job(cli, cli_switch(cli, "prices") ? &stream_prices : &stream_skus);
}
