/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/watch_view.h"

#include <string.h>

#include "client/cli/commands/rpc_command.h"

bool watch_view_open(struct watch_view *view)
{
    buffer_init(&view->token);
    view->left = INT64_MAX;
    if (!cli_option_number(view->cli, "limit", 1, INT64_MAX, &view->left) ||
        cli_client(view->cli) == NULL) {
        return false;
    }
    cli_catch_interrupts();
    view->events = view->cli->output.format == OUTPUT_JSON ? json_array() : NULL;
    return true;
}

void watch_view_close(struct watch_view *view)
{
    json_decref(view->events);
    buffer_close(&view->token);
}

void watch_view_show(struct watch_view *view, json_t *event)
{
    if (view->events != NULL) {
        json_array_append_new(view->events, event);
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
    json_decref(event);
}

bool watch_view_part(struct watch_view *view, size_t shown, size_t count,
                     const char *resume_token)
{
    fflush(stdout);
    if (shown < count) {
        view->repeated = shown;
    } else if (resume_token[0] != '\0') {
        buffer_clear(&view->token);
        buffer_append(&view->token, resume_token, strlen(resume_token) + 1);
    }
    return view->left > 0 && !cli_interrupted();
}

bool watch_view_response(struct watch_view *view, const char *json)
{
    json_t *response = json_loads(json, 0, NULL);
    json_t *part =
        view_render(&view->cli->output, view->cli->line.command->rpc->view, response);
    const json_t *snapshot = json_object_get(part, "snapshot");
    const json_t *changes = json_object_get(part, "changes");
    size_t shown = 0;
    for (size_t i = 0; i < json_array_size(snapshot); i++) {
        watch_view_show(view, json_incref(json_array_get(snapshot, i)));
    }
    for (; shown < json_array_size(changes) && view->left > 0; shown++, view->left--) {
        watch_view_show(view, json_incref(json_array_get(changes, shown)));
    }
    bool more = watch_view_part(view, shown, json_array_size(changes),
                                field_text(part, "resume_token"));
    json_decref(part);
    json_decref(response);
    return more;
}

bool watch_view_pause(void *context)
{
    (void)context;
    return !cli_interrupted();
}

/* The same command, from `token` on. */
static void watch_view_again(const struct watch_view *view, const char *before,
                             const char *token)
{
    fputs(before, stderr);
    command_again(command_table(), &view->cli->line, "token", token, stderr);
    fputc('\n', stderr);
}

enum command_exit watch_view_end(struct watch_view *view, enum souk_code code)
{
    struct cli *cli = view->cli;
    bool ended = code == SOUK_CANCELLED && (cli_interrupted() || view->left == 0);
    const char *given = ended ? cli_option(cli, "token") : NULL;
    const char *token = view->token.size > 0 ? (const char *)view->token.data
                        : given != NULL      ? given
                                             : "";
    const char *oldest = souk_error_metadata(&cli->error, "oldest_token");
    if (view->events != NULL && (ended || json_array_size(view->events) > 0)) {
        json_t *extra = json_object();
        output_text(extra, "resume_token", token);
        output_rows(&cli->output, "events", NULL, json_incref(view->events), extra);
    }
    if (token[0] != '\0') {
        if (view->repeated > 0) {
            fprintf(stderr, "the last %zu shown will come again\n", view->repeated);
        }
        watch_view_again(view, "go on from here with: ", token);
    }
    if (ended) {
        return COMMAND_OK;
    }
    if (oldest != NULL) {
        watch_view_again(view, "try: ", oldest);
    }
    return cli_failed(cli);
}
