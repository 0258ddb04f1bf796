/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/many.h"

#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/core/text.h"
#include "client/cli/reader/reader_cli.h"
#include "shard/base/identifier.h"

bool many_open(struct many *many, const struct schema *schema)
{
    struct cli *cli = many->view.cli;
    many->path = cli_argument(cli, 0);
    pthread_mutex_init(&many->mutex, NULL);
    many->reader = file_reader_open(cli, schema);
    if (many->reader == NULL || !watch_view_open(&many->view)) {
        return false;
    }
    many->start_us = progress_now_us();
    progress_init(&many->progress, stderr, isatty(STDERR_FILENO) == 1);
    progress_begin(&many->progress, many->done_word, 0, many->start_us);
    return true;
}

void many_close(struct many *many)
{
    watch_view_close(&many->view);
    file_reader_free(many->reader);
    pthread_mutex_destroy(&many->mutex);
}

void many_flush(struct many *many)
{
    pthread_mutex_lock(&many->mutex);
    (void)output_flush(&many->view.cli->output);
    pthread_mutex_unlock(&many->mutex);
}

/* Under the mutex. Lines on a terminal are progress enough. */
static void many_show(struct many *many, json_t *answer)
{
    watch_view_show(&many->view, answer);
    if (many->view.events != NULL || isatty(STDOUT_FILENO) == 0) {
        progress_update(&many->progress, many->done + many->refused, progress_now_us());
    }
}

void many_answered(struct many *many, uint64_t row, const struct souk_item_status *status,
                   bool replayed, json_t *answer)
{
    char advice[TEXT_ADVICE_BYTES];
    json_t *line = json_object();
    output_number(line, "row", (int64_t)row);
    pthread_mutex_lock(&many->mutex);
    if (status->code == SOUK_OK) {
        json_object_update(line, answer);
        many->done++;
        many->replayed += replayed;
    } else {
        text_advice(status->message, advice);
        output_text(line, "reason", status->reason);
        output_text(line, "field", status->field);
        output_text(line, "message", advice);
        many->refused++;
    }
    if (replayed) {
        json_object_set_new(line, "replayed", json_true());
    }
    many_show(many, line);
    pthread_mutex_unlock(&many->mutex);
    json_decref(answer);
}

void many_bad(struct many *many, uint64_t row, const char *reason)
{
    const struct souk_item_status status = {
        .code = SOUK_INVALID_ARGUMENT, .reason = "INVALID", .message = reason};
    many->rows++;
    many_answered(many, row, &status, false, NULL);
}

bool many_request(struct row *row, const char **out_id, int64_t *out_time_ms)
{
    const char *id = row_value(row, "request_id");
    int64_t ms;
    *out_id = id != NULL ? arena_string(row->arena, id) : NULL;
    *out_time_ms = id != NULL && !uuid7_time_ms(slice_from_string(id), &ms)
                       ? (int64_t)time(NULL) * 1000
                       : 0;
    return row_time(row, "request_time", out_time_ms);
}

const char *many_refusal(const json_t *answer)
{
    const char *message = json_string_value(json_object_get(answer, "message"));
    return message != NULL ? message : "";
}

static json_t *many_summary(const struct many *many, bool whole)
{
    json_t *summary = json_object();
    double seconds = (double)(progress_now_us() - many->start_us) / 1e6;
    output_text(summary, "file", many->path);
    output_number(summary, many->done_word, (int64_t)many->done);
    output_number(summary, "replayed", (int64_t)many->replayed);
    output_number(summary, "refused", (int64_t)many->refused);
    json_object_set_new(summary, "complete", json_boolean(whole));
    json_object_set_new(summary, "seconds", json_real(seconds));
    return summary;
}

enum command_exit many_end(struct many *many, enum status read,
                           const struct problem *problem)
{
    struct cli *cli = many->view.cli;
    uint64_t answered = many->done + many->refused;
    bool whole = read == STATUS_OK && answered == many->rows;
    (void)output_flush(&cli->output);
    if (many->progress.shown) {
        progress_end(&many->progress, answered, progress_now_us());
    }
    if (many->view.events != NULL && (answered > 0 || whole)) {
        output_rows(&cli->output, "answers", NULL, json_incref(many->view.events),
                    many_summary(many, whole));
        cli->output.format = OUTPUT_TABLE; /* one object per run: what failed is said */
    }
    fprintf(stderr, "%llu %s", (unsigned long long)many->done, many->done_word);
    if (many->replayed > 0) {
        fprintf(stderr, " (%llu of them before)", (unsigned long long)many->replayed);
    }
    fprintf(stderr, ", %llu refused", (unsigned long long)many->refused);
    if (many->rows > answered) {
        fprintf(stderr, ", %llu without an answer",
                (unsigned long long)(many->rows - answered));
    }
    fputc('\n', stderr);
    if (cli->error.code != SOUK_OK) {
        return cli_failed(cli);
    }
    if (problem->status != STATUS_OK) {
        return cli_problem(cli, "%s: %s", many->path, problem->message);
    }
    return whole && many->refused == 0 ? COMMAND_OK : COMMAND_FAILED;
}
