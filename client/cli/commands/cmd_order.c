/* SPDX-License-Identifier: Apache-2.0 */
/* The souk hold commands whose answer is one hold, line by line. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/commands/cmd_price.h"
#include "client/cli/commands/stock_json.h"
#include "client/cli/core/text.h"
#include "shard/base/memory.h"

enum {
    HOLD_SUBSTITUTES_MAX = 20,
};

/* --- Showing ------------------------------------------------------------------------------ */

static json_t *order_line_shown(const json_t *line)
{
    static const char *const counts[] = {"fulfilled", "shipped",     "cancelled",
                                         "returned",  "backordered", "missing"};
    json_t *shown = json_object();
    field_copy(shown, line, "sku_id");
    field_copy(shown, line, "location_id");
    output_number(shown, "quantity", field_number(line, "quantity"));
    output_number(shown, "granted", field_number(line, "granted"));
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        field_copy(shown, line, counts[i]);
    }
    return shown;
}

static void order_show(struct cli *cli, json_t *response)
{
    const json_t *hold = json_object_get(response, "hold"),
                 *lines = json_object_get(hold, "lines");
    json_t *shown = json_object(), *shown_lines = json_array();
    field_copy(shown, hold, "hold_id");
    json_object_set_new(shown, "state", field_word(hold, "state", "HOLD_STATE_"));
    field_copy(shown, hold, "owner");
    field_copy(shown, hold, "reference");
    field_copy(shown, hold, "channel");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_array_append_new(shown_lines, order_line_shown(json_array_get(lines, i)));
    }
    json_object_set_new(shown, "lines", shown_lines);
    if (json_array_size(json_object_get(hold, "prices")) > 0) {
        json_object_set_new(shown, "prices", prices_shown(hold));
    }
    output_time(shown, "create_time", field_time_ms(hold, "create_time"));
    output_time(shown, "expire_time", field_time_ms(hold, "expire_time"));
    output_time(shown, "end_time", field_time_ms(hold, "end_time"));
    if (cli->replayed) {
        json_object_set_new(shown, "replayed", json_true());
    }
    field_copy(shown, response, "retaken");
    field_copy(shown, response, "pending_shards");
    output_object(&cli->output, shown);
    json_decref(response);
}

static enum command_exit order_call(struct cli *cli, const char *method, json_t *request)
{
    json_t *response;
    enum command_exit result = cli_rpc(cli, method, request, &response);
    if (result == COMMAND_OK) {
        order_show(cli, response);
    }
    return result;
}

/* --- Arguments ---------------------------------------------------------------------------- */

static json_t *order_request(struct cli *cli)
{
    return json_pack("{s:s}", "hold_id", cli_argument(cli, 0));
}

/* Appends SKU[:QTY][@LOCATION] to the request's lines, with the quantity times `sign`. */
static bool order_line(struct cli *cli, const char *word, int sign, json_t *request)
{
    char *copy = memory_string(word);
    struct text_line line;
    json_t *made = NULL;
    bool parsed = text_line_parse(copy, &line);
    if (parsed && line.quantity > 0) {
        made = json_pack("{s:s,s:s*,s:I}", "sku_id", line.sku_id, "location_id",
                         line.location_id, "quantity", sign * (json_int_t)line.quantity);
    }
    free(copy);
    if (made == NULL) {
        cli_usage(cli,
                  parsed && line.quantity <= 0
                      ? "QTY of '%s' is a whole number from 1, as in MUG-RED:2"
                      : "a line is SKU[:QTY][@LOCATION], not '%s'",
                  word);
        return false;
    }
    if (json_object_get(request, "lines") == NULL) {
        json_object_set_new(request, "lines", json_array());
    }
    json_array_append_new(json_object_get(request, "lines"), made);
    return true;
}

/* The arguments from `first` on. */
static bool order_lines(struct cli *cli, size_t first, json_t *request)
{
    for (size_t i = first; i < cli->line.argument_count; i++) {
        if (!order_line(cli, cli_argument(cli, i), 1, request)) {
            return false;
        }
    }
    return true;
}

/* --lot and --serials describe the only line. */
static bool order_trace(struct cli *cli, json_t *request)
{
    json_t *lines = json_object_get(request, "lines");
    if ((cli_switch(cli, "lot") || cli_switch(cli, "serials")) &&
        json_array_size(lines) != 1) {
        cli_usage(cli, "--lot and --serials need exactly one line");
        return false;
    }
    return option_trace(cli, json_array_get(lines, 0));
}

/* Sets nothing without the option, so that older servers understand the request. */
static void order_switch(struct cli *cli, const char *name, json_t *request,
                         const char *key, json_t *value)
{
    if (cli_switch(cli, name)) {
        json_object_set(request, key, value);
    }
    json_decref(value);
}

/* --- Commands ----------------------------------------------------------------------------- */

/* A SKU that nobody knows and that looks like one with a quantity. */
static void order_say_quantity(const json_t *lines)
{
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *sku_id = field_text(json_array_get(lines, i), "sku_id");
        if (strchr(sku_id, ':') != NULL) {
            fprintf(stderr,
                    "souk: '%s' was taken for a SKU id whole: QTY behind a ':' is digits "
                    "alone, as in MUG-RED:2\n",
                    sku_id);
        }
    }
}

static bool order_create_options(struct cli *cli, json_t *request)
{
    int64_t ttl_ms = 0, substitutes = 0;
    char ttl[32];
    if (!option_list(cli, "replaces", request) || !order_lines(cli, 0, request) ||
        !cli_option_duration(cli, "ttl", &ttl_ms) ||
        !cli_option_number(cli, "substitutes", 0, HOLD_SUBSTITUTES_MAX, &substitutes) ||
        !option_near(cli, request) ||
        !option_texts(cli, (const char *const[]){"owner", "reference", "channel", NULL},
                      request)) {
        return false;
    }
    if (json_array_size(json_object_get(request, "replaces")) > SOUK_HOLD_REPLACES_MAX) {
        cli_usage(cli, "--replaces is up to %d ids of holds with commas between",
                  SOUK_HOLD_REPLACES_MAX);
        return false;
    }
    snprintf(ttl, sizeof ttl, "%" PRId64 ".%03ds", ttl_ms / 1000, (int)(ttl_ms % 1000));
    output_text(request, "ttl", ttl_ms != 0 ? ttl : NULL);
    output_number(request, "substitutes", substitutes);
    output_text(request, "mode",
                cli_switch(cli, "best-effort") ? "HOLD_MODE_BEST_EFFORT"
                                               : "HOLD_MODE_ALL_OR_NOTHING");
    order_switch(cli, "backorder", request, "allow_backorder", json_true());
    order_switch(cli, "split", request, "allow_split", json_true());
    if (cli_switch(cli, "quote") &&
        (cli_option(cli, "quote")[0] == '\0' ||
         json_object_set_new(request, "quote_token",
                             json_string(cli_option(cli, "quote"))) != 0)) {
        cli_usage(cli, "--quote is the token that souk price quote --for-hold prints");
        return false;
    }
    return true;
}

enum command_exit cli_hold_create(struct cli *cli)
{
    json_t *request = json_object(), *response;
    if (!order_create_options(cli, request)) {
        return option_refused(request);
    }
    enum command_exit result =
        cli_rpc_try(cli, "HoldService/CreateHold", json_incref(request), &response);
    if (result == COMMAND_OK) {
        order_show(cli, response);
    } else if (result == COMMAND_FAILED && cli->error.code == SOUK_NOT_FOUND) {
        order_say_quantity(json_object_get(request, "lines"));
    }
    json_decref(request);
    return result == COMMAND_FAILED ? cli_failed(cli) : result;
}

enum command_exit cli_hold_get(struct cli *cli)
{
    json_t *request = order_request(cli);
    long long ms = cli->read.max_staleness_ms;
    if (ms > 0) {
        json_object_set_new(
            request, "read",
            json_pack("{s:o}", "max_staleness",
                      json_sprintf("%lld.%03llds", ms / 1000, ms % 1000)));
    }
    return order_call(cli, "HoldService/GetHold", request);
}

enum command_exit cli_hold_commit(struct cli *cli)
{
    json_t *request = order_request(cli);
    order_switch(cli, "retake", request, "late_commit",
                 json_string("LATE_COMMIT_RETAKE"));
    order_switch(cli, "require-stock", request, "require_stock", json_true());
    return order_lines(cli, 1, request)
               ? order_call(cli, "HoldService/CommitHold", request)
               : option_refused(request);
}

enum command_exit cli_hold_fulfil(struct cli *cli)
{
    json_t *request = order_request(cli);
    order_switch(cli, "deducted", request, "already_deducted", json_true());
    return order_lines(cli, 1, request) && order_trace(cli, request)
               ? order_call(cli, "HoldService/FulfilHold", request)
               : option_refused(request);
}

enum command_exit cli_hold_cancel(struct cli *cli)
{
    json_t *request = order_request(cli);
    return order_lines(cli, 1, request)
               ? order_call(cli, "HoldService/CancelHold", request)
               : option_refused(request);
}

enum command_exit cli_hold_edit(struct cli *cli)
{
    json_t *request = order_request(cli);
    int sign = 0;
    for (size_t i = 1; i < cli->line.argument_count; i++) {
        const char *word = cli_argument(cli, i);
        if (strcmp(word, "add") == 0 || strcmp(word, "remove") == 0) {
            sign = word[0] == 'a' ? 1 : -1;
        } else if (sign == 0) {
            cli_usage(cli, "say add or remove before '%s'", word);
            return option_refused(request);
        } else if (!order_line(cli, word, sign, request)) {
            return option_refused(request);
        }
    }
    return option_near(cli, request) ? order_call(cli, "HoldService/EditHold", request)
                                     : option_refused(request);
}

enum command_exit cli_hold_return(struct cli *cli)
{
    json_t *request = order_request(cli);
    if (!order_lines(cli, 1, request) || !order_trace(cli, request)) {
        return option_refused(request);
    }
    const json_t *lines = json_object_get(request, "lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        order_switch(cli, "damaged", json_array_get(lines, i), "damaged", json_true());
        output_text(json_array_get(lines, i), "to_location_id", cli_option(cli, "to"));
    }
    return order_call(cli, "HoldService/ReturnHold", request);
}

enum command_exit cli_hold_merge(struct cli *cli)
{
    return order_call(cli, "HoldService/MergeHolds",
                      json_pack("{s:s,s:s}", "hold_id", cli_argument(cli, 0),
                                "from_hold_id", cli_argument(cli, 1)));
}
