/* SPDX-License-Identifier: Apache-2.0 */
/* souk hold watch: holds as they are, then what becomes of them, until Ctrl-C. */
#include "client/cli/commands/watch_view.h"
#include "client/cli/core/field.h"
#include "client/include/souk/hold_watch.h"

/* A line of the table: the units of all lines, and the SKUs as far as they fit. */
static void watch_line(const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    long long units = 0, shipped = 0;
    printf("%-24s  %-33s  %-10s  %-20s", field_text(event, "time"),
           field_text(event, "hold_id"), field_text(event, "event"),
           field_text(event, "owner"));
    for (size_t i = 0; i < json_array_size(lines); i++) {
        units += field_number(json_array_get(lines, i), "granted");
        shipped += field_number(json_array_get(lines, i), "shipped");
    }
    printf("  %9lld ", units);
    for (size_t i = 0; i < json_array_size(lines) && i < 3; i++) {
        printf(" %s", field_text(json_array_get(lines, i), "sku_id"));
    }
    printf("%s", json_array_size(lines) > 3 ? " ..." : "");
    if (shipped > 0) {
        printf("  shipped=%lld", shipped);
    }
    if (strcmp(field_text(event, "event"), "hold") == 0) {
        printf("  state=%s", field_text(event, "state"));
    }
    putchar('\n');
}

static void watch_title(void)
{
    printf("%-24s  %-33s  %-10s  %-20s  %9s  %s\n", "TIME", "HOLD", "EVENT", "OWNER",
           "UNITS", "SKUS");
}

static bool watch_part(void *context, const struct souk_hold_watch_part *part)
{
    return watch_view_response(context, souk_hold_watch_json(part, CLI_JSON_FORMAT));
}

enum command_exit cli_hold_watch(struct cli *cli)
{
    struct souk_hold_watch_request request = {
        .hold_ids = cli->line.arguments,
        .hold_id_count = cli->line.argument_count,
        .owner = cli_option(cli, "owner"),
        .changes_only = cli_switch(cli, "changes-only"),
    };
    struct watch_view view = {.cli = cli, .title = watch_title, .line = watch_line};
    enum command_exit result = COMMAND_USAGE;
    if (cli_option_duration(cli, "outage", &request.outage_max_ms) &&
        watch_view_open(&view)) {
        request.resume_token = view.start;
        result =
            watch_view_end(&view, souk_hold_watch(cli->client, &request, watch_part,
                                                  watch_view_pause, &view, &cli->error));
    }
    watch_view_close(&view);
    return result;
}
