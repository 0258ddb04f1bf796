/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_job.h"

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/import/retry_notice.h"
#include "shard/base/assert.h"
#include "shard/base/identifier.h"

static struct import_pass *import_job_pass(struct import_job *job)
{
    ASSERT(job->pass_count > 0);
    return &job->passes[job->pass_count - 1];
}

static uint64_t import_job_done(struct import_job *job)
{
    struct import_pass *pass = import_job_pass(job);
    uint64_t done;
    pthread_mutex_lock(&job->mutex);
    done = pass->applied + pass->duplicates + pass->refused;
    pthread_mutex_unlock(&job->mutex);
    return done;
}

/* How far it came. Any thread. */
static void import_job_say_far(struct import_job *job)
{
    const struct import_pass *pass;
    pthread_mutex_lock(&job->mutex);
    pass = job->pass_count > 0 ? import_job_pass(job) : NULL;
    if (pass != NULL) {
        fprintf(stderr,
                "%ssouk: %llu of %llu rows of '%s' are done; run the same command again "
                "to resume: no row is applied twice\n",
                job->progress.terminal && job->progress.shown ? "\n" : "",
                (unsigned long long)(pass->applied + pass->duplicates + pass->refused),
                (unsigned long long)pass->total, pass->name);
    }
    pthread_mutex_unlock(&job->mutex);
}

/* --- Interruption ----------------------------------------------------------------- */

/* Those that whoever started this did not have ignored. */
static sigset_t import_job_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM};
    sigset_t signals;
    sigemptyset(&signals);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        struct sigaction action;
        if (sigaction(numbers[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN) {
            sigaddset(&signals, numbers[i]);
        }
    }
    return signals;
}

/* Waits for Ctrl-C or a wish to end while the import runs: says how far it came, keeps what
 * was refused so far, and ends the process as the signal would have. */
static void *import_job_watch(void *context)
{
    struct import_job *job = context;
    sigset_t signals = import_job_signals();
    int number = 0;
    while (sigwait(&signals, &number) != 0) {
    }
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, NULL);
    import_job_say_far(job);
    (void)cli_problem(job->cli, "interrupted");
    pthread_mutex_lock(&job->rejects.mutex); /* for good: nobody adds to a closed file */
    (void)rejects_close(&job->rejects, false);
    fflush(NULL);
    _exit(128 + number);
}

static void import_job_watch_start(struct import_job *job)
{
    sigset_t signals = import_job_signals();
    pthread_sigmask(SIG_BLOCK, &signals, &job->old_signals);
    if (pthread_create(&job->watcher, NULL, import_job_watch, job) == 0) {
        job->watched = true;
    } else {
        pthread_sigmask(SIG_SETMASK, &job->old_signals, NULL);
    }
}

static void import_job_watch_stop(struct import_job *job)
{
    if (job->watched) {
        pthread_cancel(job->watcher);
        pthread_join(job->watcher, NULL);
        pthread_sigmask(SIG_SETMASK, &job->old_signals, NULL);
    }
}

/* --- The job ---------------------------------------------------------------------- */

/* What makes a file another import, once per name: "again-NAME:"; NULL: nothing; "": said what is
 * wrong. */
static const char *import_again(struct cli *cli, char text[IMPORT_AGAIN_BYTES])
{
    const char *name = cli_option(cli, "again");
    if (name == NULL) {
        return NULL;
    }
    if (strlen(name) > IMPORT_AGAIN_NAME_MAX ||
        !identifier_plain(slice_from_string(name))) {
        cli_usage(cli, "--again is a name of 1 to %d of A-Z a-z 0-9 . _ ~ : -",
                  IMPORT_AGAIN_NAME_MAX);
        return "";
    }
    snprintf(text, IMPORT_AGAIN_BYTES, "again-%s:", name);
    return text;
}

bool import_job_init(struct import_job *job, struct cli *cli, const char *path)
{
    memset(job, 0, sizeof *job);
    job->cli = cli;
    job->path = path;
    job->batch = IMPORT_BATCH_DEFAULT;
    if (!cli_option_number(cli, "batch", 1, SOUK_BATCH_MAX, &job->batch) ||
        !cli_option_duration(cli, "outage", &job->outage_ms)) {
        return false;
    }
    job->prefix = import_again(cli, job->again);
    if (job->prefix != NULL && job->prefix[0] == '\0') {
        return false;
    }
    rejects_init(&job->rejects, cli_option(cli, "rejects"), path);
    progress_init(&job->progress, stderr, isatty(STDERR_FILENO) == 1);
    pthread_mutex_init(&job->mutex, NULL);
    arena_init(&job->arena, NULL, 0, 0);
    job->extra = json_object();
    job->refused_sums = json_object();
    job->start_us = progress_now_us();
    import_job_watch_start(job);
    return true;
}

void import_job_close(struct import_job *job)
{
    import_job_watch_stop(job);
    souk_import_close(job->stream);
    rejects_close(&job->rejects, false);
    arena_close(&job->arena);
    stream_texts_close(&job->texts);
    buffer_close(&job->text);
    json_decref(job->extra);
    json_decref(job->refused_sums);
    pthread_mutex_destroy(&job->mutex);
}

/* Forgets the texts of the rows before `line`; its own text, or NULL. Under the mutex. */
static const char *import_job_text_of(struct import_job *job, uint64_t line)
{
    const char *text;
    while ((text = stream_texts_find(&job->texts, job->texts.first)) != NULL) {
        uint64_t kept;
        memcpy(&kept, text, sizeof kept);
        if (kept >= line) {
            return kept == line ? text + sizeof kept : NULL;
        }
        stream_texts_forget(&job->texts, job->texts.first);
    }
    return NULL;
}

static void import_job_tally(struct import_pass *pass, const struct souk_import_ack *ack)
{
    pass->applied += ack->applied;
    pass->duplicates += ack->duplicates;
    pass->erased += souk_import_ack_people(ack)->erased;
    pass->consent_granted += souk_import_ack_people(ack)->consent_granted;
    pass->refused += ack->failure_count;
}

/* Callback thread. */
static void import_job_acked(void *context, const struct souk_import_ack *ack)
{
    struct import_job *job = context;
    job->outage_told = NULL;
    pthread_mutex_lock(&job->mutex);
    for (size_t i = 0; i < ack->failure_count; i++) {
        char advice[TEXT_ADVICE_BYTES];
        text_advice(ack->failures[i].status.message, advice);
        const uint64_t line = ack->failures[i].line;
        const char *reason = ack->failures[i].status.reason,
                   *text = import_job_text_of(job, line);
        const uint64_t number =
            rejects_add(&job->rejects, line >> job->line_shift, reason, advice, text);
        if (text == NULL && job->reader != NULL && !import_job_pass(job)->derived &&
            json_object_size(job->refused_sums) < REJECTS_SORTED_MAX) {
            json_object_setn_new_nocheck(
                job->refused_sums, (const char *)&line, sizeof line,
                json_pack("{s:I,s:s,s:s}", "number", (json_int_t)number, "reason", reason,
                          "message", advice));
        }
    }
    (void)import_job_text_of(job, ack->through_line + 1);
    import_job_tally(import_job_pass(job), ack);
    if (job->counting_own) {
        import_job_tally(&job->own, ack);
    }
    pthread_mutex_unlock(&job->mutex);
}

/* Callback thread. Said once per outage: the pauses between attempts are short. */
static void import_job_lost(void *context, const struct souk_error *error)
{
    struct import_job *job = context;
    retry_notice(error, &job->outage_told);
}

bool import_feature_level(struct souk_client *client, int64_t outage_ms,
                          uint32_t *out_level, struct souk_error *error)
{
    const struct souk_import_options options = {.import_id = "no rows",
                                                .outage_max_ms = outage_ms};
    struct souk_import *import = NULL;
    if (souk_import_open(client, &options, &import, error) != SOUK_OK) {
        return false;
    }
    *out_level = souk_import_feature_level(import);
    souk_import_close(import);
    return true;
}

/* libsouk notices a restore within one stream; this is for one between two passes. */
static bool import_job_same_cluster(struct import_job *job)
{
    const char *id = souk_import_cluster_id(job->stream);
    if (job->cluster_id[0] == '\0') {
        snprintf(job->cluster_id, sizeof job->cluster_id, "%s", id);
    } else if (id[0] != '\0' && strcmp(job->cluster_id, id) != 0) {
        job->cli->error = (struct souk_error){
            .code = SOUK_FAILED_PRECONDITION,
            .reason = "SEQUENCE_GAP",
            .message =
                "the store was restored or replaced during the import and may lack "
                "the rows of earlier passes"};
        return false;
    }
    return true;
}

bool import_job_resume(struct import_job *job)
{
    const char *prefix = job->prefix != NULL ? job->prefix : "",
               *pass = import_job_pass(job)->name;
    char import_id[SOUK_ID_BYTES_MAX + 1];
    const struct souk_import_options options = {
        .import_id = import_id,
        .on_ack = import_job_acked,
        .on_retry = import_job_lost,
        .context = job,
        .outage_max_ms = job->outage_ms,
    };
    if (job->variant == 0) {
        snprintf(import_id, sizeof import_id, "sha256:%s:%s%s", job->digest, prefix,
                 pass);
    } else {
        snprintf(import_id, sizeof import_id, "sha256:%.40s:%016" PRIx64 ":%s%s",
                 job->digest, job->variant, prefix, pass);
    }
    return souk_import_open(job->cli->client, &options, &job->stream, &job->cli->error) ==
               SOUK_OK &&
           import_job_same_cluster(job);
}

bool import_job_begin(struct import_job *job, const char *pass, uint64_t total)
{
    ASSERT(job->pass_count < IMPORT_PASSES_MAX && job->stream == NULL);
    if (job->pass_count == 0) {
        job->rejects_error = rejects_open(&job->rejects);
        if (job->rejects_error != NULL) {
            return false;
        }
        if (job->reader != NULL) {
            table_write_header(job->reader->table, &job->text);
            rejects_columns(&job->rejects, (const char *)job->text.data);
        }
    }
    pthread_mutex_lock(&job->mutex);
    job->passes[job->pass_count++] =
        (struct import_pass){.name = pass, .total = total, .derived = job->derived};
    pthread_mutex_unlock(&job->mutex);
    progress_begin(&job->progress, pass, total, progress_now_us());
    return import_job_resume(job);
}

static bool import_job_flush(struct import_job *job)
{
    enum souk_code code = SOUK_OK;
    if (job->row_count > 0) {
        code = souk_import_send(job->stream, job->rows, job->row_count, &job->cli->error);
    }
    job->row_count = 0;
    job->text_bytes = 0;
    arena_reset(&job->arena);
    progress_update(&job->progress, import_job_done(job), progress_now_us());
    return code == SOUK_OK;
}

bool import_job_add(struct import_job *job, const struct souk_import_row *row)
{
    job->rows[job->row_count++] = *row;
    import_job_pass(job)->rows++;
    job->own.rows += job->counting_own;
    if (job->row_count == (size_t)job->batch ||
        job->arena.used_bytes + job->text_bytes > IMPORT_MESSAGE_BYTES_MAX) {
        return import_job_flush(job);
    }
    return true;
}

bool import_job_count_as_rows(struct import_job *job, bool as_rows)
{
    if (job->counting_own == as_rows) {
        return true;
    }
    if (!import_job_flush(job) ||
        souk_import_drain(job->stream, &job->cli->error) != SOUK_OK) {
        return false;
    }
    pthread_mutex_lock(&job->mutex);
    job->counting_own = as_rows;
    pthread_mutex_unlock(&job->mutex);
    return true;
}

bool import_job_add_row(struct import_job *job, const struct souk_import_row *record,
                        const struct table_row *source)
{
    buffer_clear(&job->text);
    buffer_append(&job->text, &record->line, sizeof record->line);
    table_write_row(source, &job->text);
    pthread_mutex_lock(&job->mutex);
    stream_texts_add(&job->texts, &job->text);
    pthread_mutex_unlock(&job->mutex);
    job->text_bytes += job->text.size;
    return import_job_add(job, record);
}

bool import_job_drop(struct import_job *job)
{
    if (job->row_count == 0 && job->arena.used_bytes > IMPORT_DROPPED_BYTES_MAX) {
        arena_reset(&job->arena);
    }
    return job->arena.used_bytes <= IMPORT_MESSAGE_BYTES_MAX || import_job_flush(job);
}

enum command_exit import_job_read(struct import_job *job, enum status status,
                                  uint64_t rows, const struct problem *problem)
{
    if (status == STATUS_OK) {
        return COMMAND_OK;
    }
    if (status == STATUS_CANCELLED) {
        return import_job_failed(job);
    }
    if (rows == 0) {
        return cli_problem(job->cli, "%s: %s", job->path, problem->message);
    }
    return cli_problem(job->cli, "%s: %s (after %llu rows)", job->path, problem->message,
                       (unsigned long long)rows);
}

bool import_job_end(struct import_job *job)
{
    bool fine = import_job_flush(job) &&
                souk_import_drain(job->stream, &job->cli->error) == SOUK_OK;
    souk_import_close(job->stream);
    job->stream = NULL;
    if (fine && !job->continued) {
        progress_end(&job->progress, import_job_done(job), progress_now_us());
    }
    return fine;
}

enum command_exit import_job_failed(struct import_job *job)
{
    if (job->rejects_error != NULL) {
        return cli_usage(job->cli,
                         "no file for refused rows: %s: %s; nothing was sent, name "
                         "another with --rejects",
                         job->rejects.path, job->rejects_error);
    }
    import_job_say_far(job);
    return cli_failed(job->cli);
}

const char *import_job_text(struct import_job *job, const char *text)
{
    return arena_string(&job->arena, text);
}

void import_job_skip(struct import_job *job, const char *reason)
{
    size_t i = 0;
    while (i < job->skip_count && strcmp(job->skips[i].reason, reason) != 0) {
        i++;
    }
    ASSERT(i < IMPORT_SKIPS_MAX);
    if (i == job->skip_count) {
        job->skips[job->skip_count++].reason = reason;
    }
    job->skips[i].count++;
}

static void import_job_count_bad(struct import_job *job)
{
    job->bad++;
    if (job->stream != NULL) {
        import_job_pass(job)->bad++;
    }
}

void import_job_reject(struct import_job *job, uint64_t line, const char *reason,
                       const char *message)
{
    import_job_count_bad(job);
    rejects_add(&job->rejects, line, reason, message, NULL);
}

void import_job_reject_row(struct import_job *job, const struct row *row,
                           const char *reason)
{
    import_job_count_bad(job);
    buffer_clear(&job->text);
    table_write_row(row->source, &job->text);
    rejects_add(&job->rejects, row->line, reason, row->message,
                (const char *)job->text.data);
}

void import_job_reject_part(struct import_job *job, const struct row *row, uint64_t line)
{
    const json_t *refusal =
        json_object_getn(job->refused_sums, (const char *)&line, sizeof line);
    if (refusal == NULL) {
        return;
    }
    buffer_clear(&job->text);
    table_write_row(row->source, &job->text);
    const char *text = (const char *)job->text.data;
    if (row->skip != NULL ||
        !rejects_set_row(&job->rejects, field_unsigned(refusal, "number"), text)) {
        rejects_add(&job->rejects, row->line, field_text(refusal, "reason"),
                    field_text(refusal, "message"), text);
    }
    for (size_t i = 0; row->skip != NULL && i < job->skip_count; i++) {
        if (strcmp(job->skips[i].reason, row->skip) == 0) {
            job->skips[i].count--;
            job->bad++;
        }
    }
}

static json_t *import_job_passes(const struct import_job *job)
{
    json_t *passes = json_array();
    for (size_t i = 0; i < job->pass_count; i++) {
        json_t *pass = json_object();
        output_text(pass, "pass", job->passes[i].name);
        output_number(pass, "rows", (int64_t)(job->passes[i].rows + job->passes[i].bad));
        output_number(pass, "applied", (int64_t)job->passes[i].applied);
        output_number(pass, "duplicates",
                      (int64_t)(job->passes[i].duplicates - job->passes[i].erased));
        output_number(pass, "erased", (int64_t)job->passes[i].erased);
        output_number(pass, "refused",
                      (int64_t)(job->passes[i].refused + job->passes[i].bad));
        json_object_set_new(pass, "derived", json_boolean(job->passes[i].derived));
        json_array_append_new(passes, pass);
    }
    return passes;
}

static json_t *import_job_skips(const struct import_job *job)
{
    json_t *skips = json_object();
    for (size_t i = 0; i < job->skip_count; i++) {
        output_number(skips, job->skips[i].reason, (int64_t)job->skips[i].count);
    }
    return skips;
}

/* The rows of the file itself: what was sent of it, was refused unsent, was skipped. */
static struct import_pass import_job_all(const struct import_job *job,
                                         uint64_t *out_skipped)
{
    struct import_pass all = {.name = "all", .rows = job->bad, .refused = job->bad};
    *out_skipped = 0;
    for (size_t i = 0; i <= job->pass_count; i++) {
        const struct import_pass *pass =
            i < job->pass_count ? &job->passes[i] : &job->own;
        if (!pass->derived) {
            all.rows += pass->rows;
            all.applied += pass->applied;
            all.duplicates += pass->duplicates - pass->erased;
            all.erased += pass->erased;
            all.consent_granted += pass->consent_granted;
            all.refused += pass->refused;
        }
    }
    for (size_t i = 0; i < job->skip_count; i++) {
        *out_skipped += job->skips[i].count;
    }
    all.rows += *out_skipped;
    *out_skipped += all.erased;
    return all;
}

static void import_job_say(const struct import_job *job, const struct import_pass *all,
                           uint64_t skipped)
{
    uint64_t changed = all->applied;
    for (size_t i = 0; i < job->pass_count; i++) {
        changed += job->passes[i].applied;
    }
    if (all->rows == 0) {
        fprintf(stderr, "%s holds no rows below its first line\n", job->path);
        return;
    }
    uint64_t added = 0;
    for (size_t i = 0; i < job->skip_count; i++) {
        added += strcmp(job->skips[i].reason, IMPORT_SKIP_ADDED) == 0
                     ? job->skips[i].count
                     : 0;
    }
    fprintf(stderr,
            "%llu %s = %llu applied + %llu known before + %llu refused + %llu skipped",
            (unsigned long long)all->rows, all->rows == 1 ? "row" : "rows",
            (unsigned long long)all->applied, (unsigned long long)all->duplicates,
            (unsigned long long)all->refused, (unsigned long long)(skipped - added));
    if (added > 0) {
        fprintf(stderr, " + %llu imported as part of another row",
                (unsigned long long)added);
    }
    fputc('\n', stderr);
    if (job->rejects.count > all->refused) {
        fprintf(stderr, "souk: rows that were applied only in part: %llu\n",
                (unsigned long long)(job->rejects.count - all->refused));
    }
    if (all->erased > 0) {
        fprintf(stderr,
                "souk: warning: rows skipped because their customer was erased in the "
                "last 7 days: %llu\n",
                (unsigned long long)all->erased);
    }
    if (all->consent_granted > 0) {
        fprintf(stderr,
                "souk: warning: existing customers who got a consent that was withdrawn "
                "or missing: %llu. "
                "If the file is older than their choice, withdraw it again\n",
                (unsigned long long)all->consent_granted);
    }
    if (changed == 0 && all->duplicates > 0) {
        fprintf(stderr,
                all->refused == 0
                    ? "nothing changed: this file was already imported\n"
                    : "nothing changed: the rest of this file was already imported\n");
        if (job->pass_count == 1 && job->reader != NULL &&
            strcmp(job->passes[0].name, "events") != 0) {
            fprintf(stderr, "souk: its values were not written again, so later changes "
                            "are kept. To write them again, pass --again NAME\n");
        }
    }
}

static json_t *import_job_summary(struct import_job *job)
{
    json_t *summary = json_object();
    uint64_t skipped = 0;
    struct import_pass all = import_job_all(job, &skipped);
    double seconds = (double)(progress_now_us() - job->start_us) / 1e6;
    output_text(summary, "file", job->path);
    output_text(summary, "sha256", job->digest);
    output_number(summary, "rows", (int64_t)all.rows);
    output_number(summary, "applied", (int64_t)all.applied);
    output_number(summary, "duplicates", (int64_t)all.duplicates);
    output_number(summary, "rejected", (int64_t)all.refused);
    output_number(summary, "skipped_rows", (int64_t)skipped);
    json_object_set_new(summary, "skipped", import_job_skips(job));
    output_number(summary, "erased", (int64_t)all.erased);
    output_number(summary, "consent_granted", (int64_t)all.consent_granted);
    json_object_set_new(summary, "seconds", json_real(seconds));
    output_number(summary, "rows_per_s",
                  seconds > 0 ? (int64_t)((double)all.rows / seconds) : 0);
    json_object_set_new(summary, "passes", import_job_passes(job));
    json_object_update(summary, job->extra);
    warnings_output(&job->warnings, summary);
    warnings_print(&job->warnings, true);
    import_job_say(job, &all, skipped);
    return summary;
}

/* A refused row can be right and too early, or wrong. */
static void import_job_say_refused(const struct import_job *job, uint64_t refused)
{
    bool one = refused == 1;
    if (refused > REJECTS_TOLD_MAX) {
        fprintf(stderr, "souk: and %llu more\n",
                (unsigned long long)(refused - REJECTS_TOLD_MAX));
    }
    fprintf(
        stderr,
        "souk: %llu %s refused; %s in %s. If a SKU or location was missing, create it "
        "and run the same command again. %s\n",
        (unsigned long long)refused, one ? "row was" : "rows were",
        one ? "it is" : "they are", job->rejects.path,
        job->reader != NULL ? "Correct other rows in that file, and import it"
                            : "Import corrected rows as a separate file");
}

enum command_exit import_job_report(struct import_job *job)
{
    json_t *summary = import_job_summary(job);
    uint64_t rejected = job->rejects.count;
    int failed = rejects_close(&job->rejects, true);
    if (rejected > 0 && failed == 0) {
        output_text(summary, "rejects_file", job->rejects.path);
        import_job_say_refused(job, rejected);
    }
    output_object(&job->cli->output, summary);
    if (failed != 0) {
        fprintf(stderr, "souk: %llu %s refused, and %s could not be written: %s\n",
                (unsigned long long)rejected, rejected == 1 ? "row was" : "rows were",
                job->rejects.path, strerror(failed));
    }
    return rejected > 0 || failed != 0 ? COMMAND_FAILED : COMMAND_OK;
}
