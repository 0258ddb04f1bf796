/* SPDX-License-Identifier: Apache-2.0 */
/* souk hold watch: holds as they are, then what becomes of them, until Ctrl-C. */
#include "client/cli/commands/watch_view.h"
#include "client/include/souk/hold_watch.h"

static const char *const watch_kinds[] = {
    "?",       "created",   "extended",         "committed", "fulfilled", "released",
    "expired", "cancelled", "partly_fulfilled", "edited",    "returned",  "merged"};
enum {
    WATCH_KINDS = sizeof watch_kinds / sizeof watch_kinds[0],
};

/* --- Showing ---------------------------------------------------------------------------- */

static json_t *watch_hold_event(const struct souk_hold *hold)
{
    json_t *event = output_hold(hold);
    json_object_set_new(event, "event", json_string("hold"));
    return event;
}

static json_t *watch_change_event(const struct souk_hold_change *change)
{
    json_t *event = output_hold(&change->hold);
    unsigned kind = (unsigned)change->kind;
    json_object_set_new(event, "event",
                        json_string(watch_kinds[kind < WATCH_KINDS ? kind : 0]));
    output_time(event, "time", change->log_time_ms);
    output_number(event, "shard_id", (int64_t)change->shard_id);
    output_number(event, "log_index", (int64_t)change->log_index);
    output_number(event, "log_sub", change->log_sub);
    return event;
}

static const char *watch_text(const json_t *event, const char *key)
{
    const char *text = json_string_value(json_object_get(event, key));
    return text != NULL ? text : "";
}

/* A line of the table: the units of all lines, and the SKUs as far as they fit. */
static void watch_line(const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    long long units = 0;
    printf("%-24s  %-33s  %-10s  %-20s", watch_text(event, "time"),
           watch_text(event, "hold_id"), watch_text(event, "event"),
           watch_text(event, "owner"));
    for (size_t i = 0; i < json_array_size(lines); i++) {
        units += json_integer_value(json_object_get(json_array_get(lines, i), "granted"));
    }
    printf("  %9lld ", units);
    for (size_t i = 0; i < json_array_size(lines) && i < 3; i++) {
        printf(" %s", watch_text(json_array_get(lines, i), "sku_id"));
    }
    printf("%s\n", json_array_size(lines) > 3 ? " ..." : "");
}

static void watch_title(void)
{
    printf("%-24s  %-33s  %-10s  %-20s  %9s  %s\n", "TIME", "HOLD", "EVENT", "OWNER",
           "UNITS", "SKUS");
}

static bool watch_part(void *context, const struct souk_hold_watch_part *part)
{
    struct watch_view *view = context;
    size_t shown = 0;
    for (size_t i = 0; i < part->hold_count; i++) {
        watch_view_show(view, watch_hold_event(&part->holds[i]));
    }
    for (; shown < part->change_count && view->left > 0; shown++, view->left--) {
        watch_view_show(view, watch_change_event(&part->changes[shown]));
    }
    return watch_view_part(view, shown, part->change_count, part->resume_token);
}

enum command_exit cli_hold_watch(struct cli *cli)
{
    struct souk_hold_watch_request request = {
        .hold_ids = cli->line.arguments,
        .hold_id_count = cli->line.argument_count,
        .owner = cli_option(cli, "owner"),
        .resume_token = cli_option(cli, "token"),
        .changes_only = cli_switch(cli, "changes-only"),
    };
    struct watch_view view = {.cli = cli, .title = watch_title, .line = watch_line};
    enum command_exit result = COMMAND_USAGE;
    if (cli_option_duration(cli, "outage", &request.outage_max_ms) &&
        watch_view_open(&view)) {
        result =
            watch_view_end(&view, souk_hold_watch(cli->client, &request, watch_part,
                                                  watch_view_pause, &view, &cli->error));
    }
    watch_view_close(&view);
    return result;
}
