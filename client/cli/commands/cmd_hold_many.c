/* SPDX-License-Identifier: Apache-2.0 */
/* souk hold stream, souk hold batch: a hold for each row of a file, or of what comes in. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/commands/many.h"
#include "client/cli/core/text.h"
#include "client/cli/import/retry_notice.h"
#include "client/include/souk/hold_stream.h"
#include "shard/base/arena.h"
#include "shard/base/memory.h"

static const struct schema hold_schema = {
    .kind = "holds",
    .fields = {{"lines", SCHEMA_REQUIRED, NULL},
               {"owner", SCHEMA_OPTIONAL, NULL},
               {"ttl", SCHEMA_OPTIONAL, NULL},
               {"reference", SCHEMA_OPTIONAL, NULL},
               {"channel", SCHEMA_OPTIONAL, NULL},
               {"near", SCHEMA_OPTIONAL, NULL},
               {"best_effort", SCHEMA_OPTIONAL, NULL},
               {"backorder", SCHEMA_OPTIONAL, NULL},
               {"request_id", SCHEMA_OPTIONAL, NULL},
               {"request_time", SCHEMA_OPTIONAL, NULL}}};

struct hold_job {
    struct many many;
    struct souk_hold_stream *stream; /* NULL: in batches */
    struct souk_hold_create_request requests[SOUK_BATCH_MAX];
    uint64_t numbers[SOUK_BATCH_MAX]; /* their rows */
    size_t count;
    size_t count_max;   /* holds in one message */
    struct arena arena; /* of the requests */
    /* By the sequence on the stream, the row; under many.mutex. */
    uint64_t *sent;
    size_t sent_count, sent_capacity;
    const char *outage_told; /* of retry_notice; under many.mutex */
};

/* --- Rows ------------------------------------------------------------------------------ */

/* "MUG-RED:2 TEA-GREEN@berlin"; NULL: what is wrong is `why`. */
static const char *hold_lines(struct hold_job *job, const char *field,
                              struct souk_hold_create_request *request)
{
    char *text = arena_string(&job->arena, field);
    struct souk_hold_line *lines =
        arena_alloc(&job->arena, SOUK_HOLD_LINES_MAX * sizeof *lines);
    for (char *word; (word = text_next(&text, ' ')) != NULL;) {
        struct text_line line;
        if (*word == '\0') {
            continue;
        }
        if (request->line_count == SOUK_HOLD_LINES_MAX) {
            return "lines: up to 200 in one hold";
        }
        if (!text_line_parse(word, &line) || line.quantity <= 0) {
            return "lines: SKU[:QTY][@LOCATION], several with blanks between, QTY from 1";
        }
        lines[request->line_count++] =
            (struct souk_hold_line){.sku_id = line.sku_id,
                                    .location_id = line.location_id,
                                    .quantity = line.quantity};
    }
    request->lines = lines;
    return request->line_count == 0 ? "lines: is missing" : NULL;
}

/* NULL, or what is wrong with the row. */
static const char *hold_request(struct hold_job *job, struct row *row,
                                struct souk_hold_create_request *out)
{
    const char *ttl = row_value(row, "ttl"), *near = row_value(row, "near"),
               *lines = row_value(row, "lines");
    bool best_effort = false;
    *out = (struct souk_hold_create_request){.nearest = near != NULL};
    if (!many_request(row, &out->request_id, &out->request_time_ms) ||
        !row_text(row, "owner", &out->owner) ||
        !row_text(row, "reference", &out->reference) ||
        !row_text(row, "channel", &out->channel) ||
        !row_flag(row, "best_effort", &best_effort) ||
        !row_flag(row, "backorder", &out->allow_backorder)) {
        return row->message;
    }
    if (ttl != NULL && !text_duration_ms(ttl, &out->ttl_ms)) {
        return "ttl: a duration like 90s, 15m or 1h30m";
    }
    if (near != NULL && !text_place(near, &out->latitude_e7, &out->longitude_e7)) {
        return "near: LATITUDE,LONGITUDE in degrees, as in 52.52,13.40";
    }
    out->mode = best_effort ? SOUK_HOLD_BEST_EFFORT : SOUK_HOLD_ALL_OR_NOTHING;
    return hold_lines(job, lines != NULL ? lines : "", out);
}

/* --- Answers --------------------------------------------------------------------------- */

static void hold_answered(struct hold_job *job, uint64_t row,
                          const struct souk_hold_batch_create_result *result)
{
    json_t *answer = json_object();
    output_text(answer, "hold_id", result->hold_id);
    output_time(answer, "expire_time", result->expire_time_ms);
    many_answered(&job->many, row, &result->status, result->replayed, answer);
}

/* On the library's thread. */
static void hold_stream_answers(void *context, const struct souk_hold_answer *answers,
                                size_t answer_count)
{
    struct hold_job *job = context;
    for (size_t i = 0; i < answer_count; i++) {
        uint64_t row;
        pthread_mutex_lock(&job->many.mutex);
        row = job->sent[answers[i].sequence];
        job->outage_told = NULL;
        pthread_mutex_unlock(&job->many.mutex);
        hold_answered(job, row, &answers[i].result);
    }
    many_flush(&job->many);
}

static void hold_stream_lost(void *context, const struct souk_error *error)
{
    struct hold_job *job = context;
    pthread_mutex_lock(&job->many.mutex);
    retry_notice(error, &job->outage_told);
    pthread_mutex_unlock(&job->many.mutex);
}

/* --- Sending --------------------------------------------------------------------------- */

static bool hold_send_stream(struct hold_job *job)
{
    void *sent = job->sent;
    pthread_mutex_lock(&job->many.mutex);
    memory_reserve(&sent, &job->sent_capacity, job->sent_count + job->count,
                   sizeof *job->sent);
    job->sent = sent;
    memcpy(job->sent + job->sent_count, job->numbers, job->count * sizeof *job->sent);
    job->sent_count += job->count;
    pthread_mutex_unlock(&job->many.mutex);
    return souk_hold_stream_send(job->stream, job->requests, job->count,
                                 &job->many.view.cli->error) == SOUK_OK;
}

static bool hold_send_batch(struct hold_job *job)
{
    const struct souk_hold_batch_create_request request = {job->requests, job->count};
    struct souk_hold_batch_create_reply *reply = NULL;
    struct cli *cli = job->many.view.cli;
    if (souk_hold_batch_create(cli->client, &request, NULL, &reply, &cli->error) !=
        SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->result_count; i++) {
        hold_answered(job, job->numbers[i], &reply->results[i]);
    }
    souk_reply_free(reply);
    return true;
}

/* False once the server takes no more. */
static bool hold_flush(struct hold_job *job)
{
    bool sent = true;
    if (job->count > 0) {
        sent = job->stream != NULL ? hold_send_stream(job) : hold_send_batch(job);
    }
    job->count = 0;
    arena_reset(&job->arena);
    return sent;
}

static bool hold_row(void *context, uint64_t number, struct row *row)
{
    struct hold_job *job = context;
    const char *why =
        row->bad ? row->message : hold_request(job, row, &job->requests[job->count]);
    if (why != NULL) {
        many_bad(&job->many, number, why);
        return true;
    }
    job->many.rows++;
    job->numbers[job->count++] = number;
    return job->count < job->count_max || hold_flush(job);
}

/* Whoever sends row by row sees at once which were wrong. */
static bool hold_rest(void *context)
{
    struct hold_job *job = context;
    many_flush(&job->many);
    return hold_flush(job);
}

/* --- The commands ---------------------------------------------------------------------- */

static void hold_title(void)
{
    printf("%8s  %-33s  %-24s  %s\n", "ROW", "HOLD", "EXPIRES", "REFUSED");
}

static void hold_line(const json_t *answer)
{
    const char *hold_id = json_string_value(json_object_get(answer, "hold_id"));
    const char *expires = json_string_value(json_object_get(answer, "expire_time"));
    printf("%8lld  %-33s  %-24s  %s\n",
           (long long)json_integer_value(json_object_get(answer, "row")),
           hold_id != NULL ? hold_id : "", expires != NULL ? expires : "",
           many_refusal(answer));
}

static enum command_exit hold_run(struct hold_job *job, bool streamed)
{
    const struct row_file file = {
        .row = hold_row,
        .arena = &job->arena,
        .rest = streamed ? hold_rest : NULL,
        .context = job,
    };
    struct cli *cli = job->many.view.cli;
    struct problem problem;
    enum status read = row_file_read(job->many.reader, job->many.path, &file, &problem);
    bool fine = cli->error.code == SOUK_OK && hold_flush(job);
    if (fine && streamed) {
        /* What it may say is in cli->error. */
        (void)souk_hold_stream_drain(job->stream, &cli->error);
    }
    souk_hold_stream_close(job->stream);
    return many_end(&job->many, read, &problem);
}

static enum command_exit hold_many(struct cli *cli, bool streamed)
{
    struct hold_job *job = memory_zalloc(sizeof *job);
    struct souk_hold_stream_options options = {
        .on_answers = hold_stream_answers, .on_retry = hold_stream_lost, .context = job};
    int64_t window = SOUK_HOLD_STREAM_WINDOW;
    enum command_exit result = COMMAND_USAGE;
    job->many.view =
        (struct watch_view){.cli = cli, .title = hold_title, .line = hold_line};
    job->many.done_word = "held";
    arena_init(&job->arena, NULL, 0, 0);
    if (many_open(&job->many, &hold_schema) &&
        cli_option_number(cli, "window", 1, SOUK_HOLD_STREAM_WINDOW_MAX, &window) &&
        cli_option_duration(cli, "outage", &options.outage_max_ms)) {
        options.window = (uint32_t)window;
        /* libsouk sends a message whole, even if it exceeds the window. With half a window in each,
         * one message travels while the node works on the other. */
        job->count_max = streamed ? (options.window + 1) / 2 : SOUK_BATCH_MAX;
        result = streamed && souk_hold_stream_open(cli->client, &options, &job->stream,
                                                   &cli->error) != SOUK_OK
                     ? cli_failed(cli)
                     : hold_run(job, streamed);
    }
    many_close(&job->many);
    arena_close(&job->arena);
    free(job->sent);
    free(job);
    return result;
}

enum command_exit cli_hold_stream(struct cli *cli)
{
    return hold_many(cli, true);
}

enum command_exit cli_hold_batch(struct cli *cli)
{
    return hold_many(cli, false);
}
