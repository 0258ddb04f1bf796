/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_limit.h"

#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/commands/rpc_command.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/text.h"

enum {
    PREVIEW_PAGES_MAX = 100,
};

/* A retention that is about to be set, and what it would delete. */
struct retention_preview {
    bool ledger; /* otherwise events */
    int64_t seconds;
    int64_t current;   /* the retention that applies now; 0 keeps everything */
    int64_t delete_ms; /* 0: at once */
    int64_t cutoff_ms;
    int64_t count;
    bool complete; /* everything was counted */
};

/* A number or, for a limit in seconds, a duration of whole seconds. */
static bool limit_value(const char *name, const char *text, int64_t *out_value)
{
    size_t size = strlen(name);
    int64_t ms;
    if (text_number(text, out_value)) {
        return true;
    }
    if (size < 2 || strcmp(name + size - 2, "_s") != 0 || !text_duration_ms(text, &ms) ||
        ms % 1000 != 0) {
        return false;
    }
    *out_value = ms / 1000;
    return true;
}

bool bind_limit_value(const struct binding_input *input)
{
    int64_t value = 0;
    if (!limit_value(cli_argument(input->cli, 0), input->text, &value)) {
        cli_usage(input->cli,
                  "VALUE must be a whole number or, for a limit in seconds, a duration "
                  "such as 90d");
        return false;
    }
    return binding_set(input, json_integer(value));
}

static int64_t limit_time(const json_t *message, const char *key)
{
    int64_t time_ms = 0;
    return text_time_ms(field_text(message, key), &time_ms) ? time_ms : 0;
}

static enum command_exit preview_schedule(struct cli *cli,
                                          struct retention_preview *preview)
{
    json_t *response, *limit;
    size_t place;
    int64_t now_ms = (int64_t)time(NULL) * 1000, delay_ms;
    enum command_exit result =
        cli_rpc(cli, "LimitService/ListLimits", json_object(), &response);
    if (result != COMMAND_OK) {
        return result;
    }
    if (text_duration_ms(field_text(response, "retention_delay"), &delay_ms)) {
        preview->delete_ms = now_ms + delay_ms;
    }
    json_array_foreach(json_object_get(response, "limits"), place, limit)
    {
        if (strcmp(field_text(limit, "name"), cli_argument(cli, 0)) != 0) {
            continue;
        }
        int64_t pending_ms = limit_time(limit, "effective_time");
        preview->current =
            field_number(limit, pending_ms != 0 ? "previous_value" : "value");
        if (pending_ms != 0 && field_number(limit, "value") == preview->seconds) {
            preview->delete_ms = pending_ms;
        }
    }
    json_decref(response);
    preview->delete_ms = cli_switch(cli, "now") ? 0 : preview->delete_ms;
    int64_t from_ms = preview->delete_ms != 0 ? preview->delete_ms : now_ms;
    preview->cutoff_ms =
        preview->seconds < from_ms / 1000 ? from_ms - preview->seconds * 1000 : 1;
    return COMMAND_OK;
}

/* A failure leaves the count incomplete: a retention may be what an overloaded cluster needs. */
static void preview_count(struct cli *cli, struct retention_preview *preview)
{
    struct cli_pager pager = {.cli = cli,
                              .method = preview->ledger ? "StockService/ListMovements"
                                                        : "EventService/ListEvents",
                              .request = json_pack("{si}", "page_size", CLI_PAGE_ROWS)};
    unsigned pages = 0;
    if (preview->ledger) {
        output_time(pager.request, "end_time", preview->cutoff_ms);
    }
    for (; pages < PREVIEW_PAGES_MAX && cli_pager_next(&pager); pages++) {
        json_t *row;
        size_t place;
        json_array_foreach(
            json_object_get(pager.response, preview->ledger ? "movements" : "events"),
            place, row)
        {
            preview->count +=
                preview->ledger || limit_time(row, "occurred_time") < preview->cutoff_ms;
        }
    }
    preview->complete = pages < PREVIEW_PAGES_MAX && pager.result == COMMAND_OK;
    souk_error_clear(&cli->error);
    cli_pager_close(&pager);
}

/* Spells out the unit, because 7 is seconds and 18m is minutes. */
static void preview_print(const struct cli *cli, const struct retention_preview *preview)
{
    static const struct retention_unit {
        int64_t seconds;
        const char *name;
    } units[] = {{86400, "day"}, {3600, "hour"}, {60, "minute"}, {1, "second"}};
    const struct retention_unit *unit = units;
    char cutoff[TEXT_TIME_BYTES], start[TEXT_TIME_BYTES];
    while (preview->seconds % unit->seconds != 0) {
        unit++;
    }
    text_time_format(preview->cutoff_ms, cutoff);
    text_time_format(preview->delete_ms, start);
    (void)fprintf(stderr, "This retention is %lld %s%s.%s\n",
                  (long long)(preview->seconds / unit->seconds), unit->name,
                  preview->seconds == unit->seconds ? "" : "s",
                  preview->seconds < units[0].seconds
                      ? " For days, months or years, give the days, such as 540d."
                      : "");
    (void)fprintf(
        stderr,
        preview->ledger ? "It deletes the stock movements (%s%lld) and the order history "
                          "from before %s. Those orders then accept no returns.\n"
                        : "It deletes the events (%s%lld) from before %s, except those "
                          "of people who have been active since.\n",
        preview->complete ? "" : "at least ", (long long)preview->count, cutoff);
    if (preview->delete_ms != 0) {
        (void)fprintf(stderr,
                      "Deletion begins at %s, or at once with --now. To cancel it: souk "
                      "limit set %s %lld\n",
                      start, cli_argument(cli, 0), (long long)preview->current);
    } else {
        (void)fputs("Deletion begins within seconds, and cannot be undone.\n", stderr);
    }
}

static json_t *preview_json(const struct cli *cli,
                            const struct retention_preview *preview, bool shortens)
{
    json_t *shown = json_pack("{ss,sI,sI,sb}", "name", cli_argument(cli, 0), "value",
                              (json_int_t)preview->seconds, "previous_value",
                              (json_int_t)preview->current, "deletes", shortens);
    if (shortens) {
        output_time(shown, "effective_time", preview->delete_ms);
        output_time(shown, "cutoff_time", preview->cutoff_ms);
        json_object_set_new(shown, preview->ledger ? "older_movements" : "older_events",
                            json_integer(preview->count));
        json_object_set_new(shown, "count_complete", json_boolean(preview->complete));
    }
    return shown;
}

enum command_exit cli_limit_set(struct cli *cli)
{
    const char *name = cli_argument(cli, 0);
    struct retention_preview preview = {.ledger =
                                            strcmp(name, "ledger_retention_s") == 0};
    if ((!preview.ledger && strcmp(name, "event_retention_s") != 0) ||
        !limit_value(name, cli_argument(cli, 1), &preview.seconds) ||
        preview.seconds < 0) {
        return cli_switch(cli, "dry-run")
                   ? cli_usage(cli, "--dry-run needs ledger_retention_s or "
                                    "event_retention_s, and a duration such as 90d")
                   : rpc_command_main(cli);
    }
    enum command_exit result = preview_schedule(cli, &preview);
    if (result != COMMAND_OK) {
        return result;
    }
    bool shortens = preview.seconds != 0 &&
                    (preview.current == 0 || preview.seconds < preview.current);
    if (shortens) {
        preview_count(cli, &preview);
        preview_print(cli, &preview);
    }
    if (cli_switch(cli, "dry-run")) {
        output_object(&cli->output, preview_json(cli, &preview, shortens));
        return COMMAND_OK;
    }
    if (shortens && !cli_switch(cli, "yes") && isatty(STDIN_FILENO) == 1 &&
        !cli_confirms(stdin, stderr, "Set this retention?")) {
        return cli_problem(cli, "nothing was changed");
    }
    return rpc_command_main(cli);
}
