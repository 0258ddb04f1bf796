/* SPDX-License-Identifier: Apache-2.0 */
/* souk trigger watch */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/commands/cmd_segment.h"
#include "client/cli/commands/watch_view.h"
#include "client/include/souk/json.h"

enum {
    POLL_MS = 100,
    OUTAGE_MS_DEFAULT = 60 * 1000,
};

struct trigger_view {
    struct watch_view view;
    _Atomic(bool) heard; /* on the present stream */
};

static void trigger_title(void)
{
    printf("%-32s  %-14s  %-20s  %s\n", "TRIGGER", "KIND", "CUSTOMER", "SKUS");
}

static void trigger_line(const json_t *trigger)
{
    const json_t *skus = json_object_get(trigger, "sku_ids");
    printf("%-32s  %-14s  %-20s ", field_text(trigger, "trigger_id"),
           field_text(trigger, "kind"), field_text(trigger, "customer_id"));
    for (size_t i = 0; i < json_array_size(skus); i++) {
        const char *sku_id = json_string_value(json_array_get(skus, i));
        printf(" %s", sku_id != NULL ? sku_id : "");
    }
    if (json_is_true(json_object_get(trigger, "holdout"))) {
        printf(" (holdout)");
    }
    if (json_is_true(json_object_get(trigger, "withdrawn"))) {
        printf(" (withdrawn)");
    }
    if (json_object_get(trigger, "previous_price") != NULL) {
        printf(" (%s, was %s)", field_text(trigger, "price"),
               field_text(trigger, "previous_price"));
    }
    if (!field_is(trigger, "code", "")) {
        printf(" (code %s)", field_text(trigger, "code"));
    }
    putchar('\n');
}

static json_t *trigger_shown(json_t *trigger)
{
    const char *kind = field_text(trigger, "kind");
    if (strncmp(kind, "TRIGGER_KIND_", strlen("TRIGGER_KIND_")) == 0) {
        output_text(trigger, "kind", kind + strlen("TRIGGER_KIND_"));
    }
    field_format_money(trigger, "price");
    field_format_money(trigger, "previous_price");
    return json_incref(trigger);
}

json_t *trigger_rows(const char *json)
{
    json_t *rows = json_loads(json, 0, NULL);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_decref(trigger_shown(json_array_get(rows, i)));
    }
    return rows;
}

void trigger_print(const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (i == 0) {
            trigger_title();
        }
        trigger_line(json_array_get(rows, i));
    }
}

static bool trigger_response(void *context, const char *json)
{
    struct trigger_view *triggers = context;
    struct watch_view *view = &triggers->view;
    json_t *response = json_loads(json, 0, NULL);
    const json_t *all = json_object_get(response, "triggers");
    atomic_store(&triggers->heard, true);
    for (size_t i = 0; i < json_array_size(all); i++) {
        watch_view_show(view, trigger_shown(json_array_get(all, i)));
    }
    bool more =
        watch_view_part(view, json_array_size(all), field_text(response, "resume_token"));
    json_decref(response);
    return more;
}

/* One stream, to its end. */
static enum souk_code trigger_follow(struct trigger_view *triggers)
{
    struct cli *cli = triggers->view.cli;
    const struct buffer *token = &triggers->view.token;
    json_t *fields =
        json_pack("{s:s?,s:b}", "resume_token",
                  token->size > 0 ? (const char *)token->data : triggers->view.start,
                  "changes_only", cli_switch(cli, "changes-only"));
    if (cli_switch(cli, "include-holdout")) {
        json_object_set_new(fields, "include_holdout", json_true());
    }
    char *text = json_dumps(fields, JSON_COMPACT);
    const struct souk_json_request request = {.method = "TriggerService/WatchTriggers",
                                              .json = text != NULL ? text : "",
                                              .format = SOUK_JSON_PROTO_NAMES |
                                                        SOUK_JSON_NUMBERS};
    const struct souk_json_stream_options options = {.on_response = trigger_response,
                                                     .context = triggers};
    struct souk_json_stream *stream;
    enum souk_code code =
        souk_json_stream_open(cli->client, &request, &options, &stream, &cli->error);
    free(text);
    json_decref(fields);
    if (code != SOUK_OK) {
        return code;
    }
    while (watch_view_pause(&triggers->view) && !souk_json_stream_wait(stream, POLL_MS)) {
    }
    return souk_json_stream_close(stream, &cli->error);
}

static bool trigger_may_pass(enum souk_code code)
{
    return code == SOUK_UNAVAILABLE || code == SOUK_RESOURCE_EXHAUSTED ||
           code == SOUK_DEADLINE_EXCEEDED || code == SOUK_ABORTED;
}

static int64_t trigger_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static enum souk_code trigger_watch(struct trigger_view *triggers, int64_t outage_ms)
{
    enum souk_code code = trigger_follow(triggers);
    bool connected = atomic_load(&triggers->heard);
    int64_t since_ms = 0;
    while (connected && trigger_may_pass(code) && watch_view_pause(&triggers->view)) {
        since_ms = atomic_exchange(&triggers->heard, false) ? trigger_now_ms() : since_ms;
        if (trigger_now_ms() - since_ms > outage_ms) {
            break;
        }
        nanosleep(&(const struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
        code = trigger_follow(triggers);
    }
    return cli_interrupted() || triggers->view.limit_reached ? SOUK_CANCELLED : code;
}

enum command_exit cli_trigger_watch(struct cli *cli)
{
    struct trigger_view triggers = {
        .view = {.cli = cli, .title = trigger_title, .line = trigger_line}};
    int64_t outage_ms = OUTAGE_MS_DEFAULT;
    enum command_exit result = COMMAND_USAGE;
    if (cli_option_duration(cli, "outage", &outage_ms) &&
        watch_view_open(&triggers.view)) {
        result = watch_view_end(&triggers.view, trigger_watch(&triggers, outage_ms));
    }
    watch_view_close(&triggers.view);
    return result;
}
