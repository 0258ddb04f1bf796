/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/watch_view.h"

#include <string.h>

#include "client/cli/commands/rpc_command.h"
#include "client/cli/core/progress.h"

static bool watch_view_find_start(struct watch_view *view)
{
    const char *path = cli_option(view->cli, "token-file");
    struct problem problem;
    if (path != NULL &&
        token_file_open(&view->file, path, &view->stored, &problem) != STATUS_OK) {
        cli_usage(view->cli, "--token-file: %s", problem.message);
        return false;
    }
    const struct watch_sink *sink = view->cli->watch_sink;
    view->start = sink != NULL ? sink->start : cli_option(view->cli, "token");
    if (view->start == NULL && view->stored.size > 0) {
        view->start = (const char *)view->stored.data;
    }
    return true;
}

static void watch_view_wait(const struct souk_error *error, void *context)
{
    enum {
        REPEAT_US = 15 * 1000 * 1000
    };
    struct watch_view *view = context;
    if (progress_now_us() >= view->next_notice_us) {
        view->next_notice_us = progress_now_us() + REPEAT_US;
        fprintf(stderr, "waiting: %s\n", error->message);
    }
}

bool watch_view_open(struct watch_view *view)
{
    buffer_init(&view->token);
    buffer_init(&view->written);
    view->left = INT64_MAX;
    if (!cli_option_number(view->cli, "limit", 1, INT64_MAX, &view->left) ||
        !watch_view_find_start(view) || cli_client(view->cli) == NULL) {
        return false;
    }
    if (view->cli->watch_sink == NULL) {
        souk_client_on_watch_wait(view->cli->client, watch_view_wait, view);
    }
    cli_catch_interrupts();
    view->events = view->cli->output.format == OUTPUT_JSON ? json_array() : NULL;
    return true;
}

void watch_view_close(struct watch_view *view)
{
    json_decref(view->events);
    buffer_close(&view->token);
    buffer_close(&view->written);
    buffer_close(&view->stored);
}

void watch_view_show(struct watch_view *view, json_t *event)
{
    const struct watch_sink *sink = view->cli->watch_sink;
    if (sink != NULL) {
        sink->row(sink->context, event);
        json_decref(event);
        return;
    }
    if (view->events != NULL) {
        json_array_append_new(view->events, event);
        return;
    }
    if (!output_check(&view->cli->output)) {
        json_decref(event); /* a later write could succeed, and leave a gap */
        return;
    }
    if (view->cli->output.format == OUTPUT_JSONL) {
        json_dumpf(event, stdout, JSON_COMPACT);
        putchar('\n');
    } else {
        if (!view->titled) {
            view->title();
            view->titled = true;
        }
        view->line(event);
    }
    (void)output_check(&view->cli->output);
    json_decref(event);
}

static void token_set(struct buffer *token, const char *text)
{
    buffer_clear(token);
    buffer_append(token, text, strlen(text) + 1);
}

/* False once a save has failed. */
static bool watch_view_save(struct watch_view *view, const char *token, bool last)
{
    return view->file_problem.status == STATUS_OK &&
           (token[0] == '\0' ||
            token_file_save(&view->file, token, last, &view->file_problem) == STATUS_OK);
}

bool watch_view_part(struct watch_view *view, size_t change_count,
                     const char *resume_token)
{
    const struct watch_sink *sink = view->cli->watch_sink;
    if (sink != NULL ? !sink->part(sink->context, resume_token)
                     : !output_flush(&view->cli->output)) {
        return false;
    }
    view->left -= (int64_t)change_count;
    if (resume_token[0] != '\0') {
        token_set(&view->token, resume_token);
        if (json_array_size(view->events) == 0) {
            token_set(&view->written, resume_token);
        }
        view->limit_reached = view->left <= 0;
        if (json_array_size(view->events) == 0 &&
            !watch_view_save(view, resume_token, false)) {
            return false;
        }
    }
    return !view->limit_reached && !cli_interrupted();
}

bool watch_view_response(struct watch_view *view, const char *json)
{
    json_t *response = json_loads(json, 0, NULL);
    json_t *part =
        view_render(&view->cli->output, view->cli->line.command->rpc->view, response);
    const json_t *snapshot = json_object_get(part, "snapshot");
    const json_t *changes = json_object_get(part, "changes");
    for (size_t i = 0; i < json_array_size(snapshot); i++) {
        watch_view_show(view, json_incref(json_array_get(snapshot, i)));
    }
    for (size_t i = 0; i < json_array_size(changes); i++) {
        watch_view_show(view, json_incref(json_array_get(changes, i)));
    }
    bool more =
        watch_view_part(view, json_array_size(changes), field_text(part, "resume_token"));
    json_decref(part);
    json_decref(response);
    return more;
}

bool watch_view_pause(void *context)
{
    const struct watch_sink *sink = ((const struct watch_view *)context)->cli->watch_sink;
    return !cli_interrupted() && (sink == NULL || sink->goes_on(sink->context));
}

/* The same command, from `token` on. */
static void watch_view_again(const struct watch_view *view, const char *before,
                             const char *token)
{
    fputs(before, stderr);
    command_again(command_table(), &view->cli->line, "token", token, stderr);
    fputc('\n', stderr);
}

static void watch_view_say_resume(const struct watch_view *view, const char *token)
{
    if (view->file.path[0] == '\0' || view->file_problem.status != STATUS_OK) {
        watch_view_again(view, "go on from here with: ", token);
    } else {
        fprintf(stderr, "the token is in %s; to resume, run the command again%s\n",
                cli_option(view->cli, "token-file"),
                cli_option(view->cli, "token") != NULL ? " without --token" : "");
    }
}

/* `token`, or else the one that the watch started from, or "". */
static const char *token_or_given(const struct buffer *token, const char *given)
{
    return token->size > 0 ? (const char *)token->data : given != NULL ? given : "";
}

static enum command_exit watch_view_unwritten(struct watch_view *view)
{
    const char *token = token_or_given(&view->written, view->start);
    enum command_exit result = cli_output_failed(view->cli);
    (void)watch_view_save(view, token, true);
    fputs("  the output may end with an incomplete line; remove it before appending\n",
          stderr);
    if (token[0] != '\0') {
        watch_view_say_resume(view, token);
    } else {
        fputs("  there is no token yet; run the same command again\n", stderr);
    }
    return result;
}

enum command_exit watch_view_end(struct watch_view *view, enum souk_code code)
{
    struct cli *cli = view->cli;
    bool ended = code == SOUK_CANCELLED && (cli_interrupted() || view->limit_reached);
    const char *token = token_or_given(&view->token, ended ? view->start : NULL);
    const char *oldest = souk_error_metadata(&cli->error, "oldest_token");
    if (cli->watch_sink != NULL) {
        return COMMAND_FAILED;
    }
    if (view->events != NULL && (ended || json_array_size(view->events) > 0)) {
        json_t *extra = json_object();
        output_text(extra, "resume_token", token);
        output_rows(&cli->output, "events", NULL, json_incref(view->events), extra);
    }
    if (!output_flush(&cli->output)) {
        return watch_view_unwritten(view);
    }
    bool saved = watch_view_save(view, token, true);
    if (token[0] != '\0' && (ended || strcmp(cli->error.reason, "BAD_TOKEN") != 0)) {
        watch_view_say_resume(view, token);
    }
    if (!saved) {
        return cli_problem(cli, "--token-file: %s", view->file_problem.message);
    }
    if (ended) {
        return COMMAND_OK;
    }
    if (view->file.path[0] != '\0' && cli_option(cli, "token") == NULL &&
        strcmp(cli->error.reason, "BAD_TOKEN") == 0) {
        fprintf(stderr,
                "the saved token is of another watch, or the store was restored or "
                "replaced; delete %s to start again\n",
                cli_option(cli, "token-file"));
    }
    if (oldest != NULL) {
        watch_view_again(view, "try: ", oldest);
    }
    return cli_failed(cli);
}
