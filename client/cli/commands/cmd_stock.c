/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_stock.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/memory.h"

enum {
    LOCATION_BYTES_MAX = 255,
    CHANNEL_BYTES_MAX = 128,
};

/* --- Arguments ------------------------------------------------------------------------ */

static bool quantity_set(const struct binding_input *input, int64_t least, bool zero,
                         const char *rule)
{
    int64_t quantity = 0;
    if (!text_number(input->text, &quantity) || quantity < least ||
        (quantity == 0 && !zero)) {
        cli_usage(input->cli, "%s, not '%s'", rule, input->text);
        return false;
    }
    return binding_set(input, json_integer(quantity));
}

bool bind_delta(const struct binding_input *input)
{
    return quantity_set(input, INT64_MIN, false,
                        "QUANTITY is a whole number with a sign, +5 or -2");
}

bool bind_on_hand(const struct binding_input *input)
{
    return quantity_set(input, 0, true, "ON-HAND is a whole number from 0");
}

bool bind_moved_quantity(const struct binding_input *input)
{
    return quantity_set(input, 0, false, "QUANTITY is a whole number above 0");
}

bool bind_stock_place(const struct binding_input *input)
{
    size_t size = strcspn(input->text, "/");
    enum souk_stock_bucket bucket = SOUK_BUCKET_ON_HAND;
    if (size == 0 || size > LOCATION_BYTES_MAX ||
        (input->text[size] == '/' &&
         !output_bucket_parse(input->text + size + 1, SOUK_BUCKET_INCOMING, &bucket))) {
        cli_usage(input->cli,
                  "'%s' is not LOCATION or LOCATION/BUCKET, the bucket being on_hand, "
                  "damaged, quality_control or incoming",
                  input->text);
        return false;
    }
    bool from = strcmp(input->key, "from_location_id") == 0;
    output_number(input->message, from ? "from_bucket" : "to_bucket", bucket);
    return binding_set(input, json_stringn(input->text, size));
}

bool bind_allotment(const struct binding_input *input)
{
    const char *equals = strrchr(input->text, '=');
    size_t size = equals != NULL ? (size_t)(equals - input->text) : 0;
    int64_t units = 0;
    uint32_t share = 0;
    if (size == 0 || size > CHANNEL_BYTES_MAX ||
        !text_allotted(equals + 1, &units, &share)) {
        cli_usage(input->cli,
                  "'%s' is not CHANNEL=UNITS or CHANNEL=PERCENT%%, as in web=20 or "
                  "web=12.5%%; web=0 takes it away",
                  input->text);
        return false;
    }
    return binding_append(input,
                          json_pack("{s:s%,s:I}", "channel", input->text, size,
                                    share > 0 ? "share" : "units",
                                    share > 0 ? (json_int_t)share : (json_int_t)units));
}

bool stock_check_list(struct cli *cli, json_t *request)
{
    static const char *const names[] = {"sku", "location"};
    (void)request;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (cli_switch(cli, names[i]) && cli_option(cli, names[i])[0] == '\0') {
            cli_usage(cli, "--%s is empty; leave it out for all", names[i]);
            return false;
        }
    }
    return true;
}

bool stock_check_set(struct cli *cli, json_t *request)
{
    bool expect = cli_switch(cli, "expect"), etag = cli_switch(cli, "etag");
    bool dated = cli_switch(cli, "occurred");
    if (expect && etag) {
        cli_usage(cli, "--expect or --etag, not both");
        return false;
    }
    if (dated && (expect || etag)) {
        cli_usage(
            cli,
            "--expect and --etag compare with the present, so they exclude --occurred");
        return false;
    }
    if (!dated && cli_argument(cli, 2) == NULL) {
        json_object_set_new(request, "keep_on_hand", json_true());
    }
    return true;
}

bool stock_check_movements(struct cli *cli, json_t *request)
{
    (void)request;
    if (cli_switch(cli, "location") && cli_argument(cli, 1) != NULL) {
        cli_usage(cli, "the location as an argument or as --location, not both");
        return false;
    }
    return true;
}

/* ListStockLevels cannot select a location. */
bool stock_is_at_location(const struct cli *cli, const json_t *row)
{
    const char *location = cli_option(cli, "location");
    return location == NULL || strcmp(field_text(row, "location_id"), location) == 0;
}

/* --- Output --------------------------------------------------------------------------- */

static enum command_exit levels_print(struct cli *cli, json_t *rows)
{
    view_print_rows(&cli->output, &level_view, "levels", json_incref(rows), NULL);
    return COMMAND_OK;
}

/* Tells an empty list from a misspelt id. Returns as cli_rpc_try. */
static enum command_exit location_look_up(struct cli *cli, const char *location_id)
{
    json_t *response = NULL;
    enum command_exit result =
        cli_rpc_try(cli, "LocationService/GetLocation",
                    json_pack("{s:s}", "location_id", location_id), &response);
    json_decref(response);
    return result;
}

/* The ledger outlives a location, so an unknown one is no error. */
void stock_explain_no_movements(struct cli *cli)
{
    const char *location_id =
        cli_switch(cli, "location") ? cli_option(cli, "location") : cli_argument(cli, 1);
    if (location_id != NULL && location_look_up(cli, location_id) == COMMAND_FAILED &&
        cli->error.code == SOUK_NOT_FOUND) {
        (void)fprintf(stderr, "there is no location '%s'; try: souk location list\n",
                      location_id);
    }
}

enum command_exit stock_show_list(struct cli *cli, json_t *rows, const json_t *response)
{
    enum command_exit result = COMMAND_OK;
    (void)response;
    if (json_array_size(rows) == 0 && cli_switch(cli, "location")) {
        result = location_look_up(cli, cli_option(cli, "location"));
    }
    if (result == COMMAND_FAILED) {
        return cli_failed(cli);
    }
    return result == COMMAND_OK ? levels_print(cli, rows) : result;
}

static enum command_exit stock_show_sku(struct cli *cli, json_t *rows,
                                        const json_t *response)
{
    const char *sku_id = cli_argument(cli, 0);
    (void)response;
    if (json_array_size(rows) == 0) {
        json_t *request = json_pack("{s:s}", "sku_id", sku_id);
        if (cli->read.max_staleness_ms > 0) {
            json_object_set_new(request, "read",
                                json_pack("{s:o}", "max_staleness",
                                          binding_duration(cli->read.max_staleness_ms)));
        }
        json_t *found = NULL;
        enum command_exit result = cli_rpc(cli, "CatalogService/GetSku", request, &found);
        if (result != COMMAND_OK) {
            return result;
        }
        if (json_object_get(json_object_get(found, "sku"), "kit") != NULL) {
            (void)fprintf(
                stderr,
                "this SKU is a kit; souk stock check shows how many its parts make\n");
        } else if (field_is(json_object_get(found, "sku"), "tracking",
                            "SKU_TRACKING_UNTRACKED")) {
            (void)fprintf(stderr,
                          "%s is untracked: it is always available and has no levels; to "
                          "count its stock: souk sku tracking %s tracked\n",
                          sku_id, sku_id);
        } else {
            (void)fprintf(stderr,
                          "%s has no stock at any location; try: souk stock adjust %s "
                          "LOCATION +N --reason receipt\n",
                          sku_id, sku_id);
        }
        json_decref(found);
    }
    return levels_print(cli, rows);
}

enum command_exit cli_stock_get(struct cli *cli)
{
    static const struct rpc_command of_sku = {"StockService/ListStockLevels",
                                              "levels",
                                              &level_view,
                                              "levels",
                                              .paged = true,
                                              .arguments = {{"sku_id"}},
                                              .show = stock_show_sku};
    return cli->line.argument_count == 1 ? rpc_command_run(cli, &of_sku)
                                         : rpc_command_main(cli);
}

/* A result does not repeat its line, so each row begins with the argument. */
enum command_exit stock_show_availability(struct cli *cli, json_t *rows,
                                          const json_t *response)
{
    bool all = field_flag(response, "all_available");
    for (size_t i = 0; i < json_array_size(rows) && i < cli->line.argument_count; i++) {
        char *copy = memory_string(cli_argument(cli, i));
        struct text_line line;
        if (text_line_parse(copy, &line)) {
            json_t *row = json_pack("{s:s,s:I}", "sku_id", line.sku_id, "quantity",
                                    (json_int_t)line.quantity);
            json_object_update(row, json_array_get(rows, i));
            json_array_set_new(rows, i, row);
        }
        free(copy);
    }
    view_print_rows(&cli->output, &availability_view, "lines", json_incref(rows),
                    json_pack("{s:b}", "all_available", all));
    return all ? COMMAND_OK : COMMAND_FAILED;
}

enum command_exit stock_show_write(struct cli *cli, json_t *level, const json_t *response)
{
    if (field_flag(response, "superseded") && cli->output.format == OUTPUT_TABLE) {
        (void)fprintf(
            stderr,
            "souk: superseded: a later value already covers this, so nothing changed\n");
    }
    view_print(&cli->output, &level_view, json_incref(level));
    return COMMAND_OK;
}

enum command_exit stock_show_move(struct cli *cli, json_t *shown, const json_t *response)
{
    (void)response;
    return levels_print(cli, json_object_get(shown, "levels"));
}

enum command_exit stock_show_allotments(struct cli *cli, json_t *level,
                                        const json_t *response)
{
    static const struct output_column columns[] = {{"CHANNEL", "channel"},
                                                   {"ALLOTTED", "allotted"},
                                                   {"LEFT", "left", true},
                                                   {"AVAILABLE", "available", true},
                                                   {0}};
    if (cli->output.format != OUTPUT_TABLE) {
        return stock_show_write(cli, level, response);
    }
    json_t *rows = json_array();
    json_array_extend(rows, json_object_get(level, "allotments"));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        char allotted[TEXT_ALLOTTED_BYTES];
        text_show_allotted(field_number(row, "units"),
                           (uint32_t)field_number(row, "share"), allotted);
        output_text(row, "allotted", allotted);
    }
    json_t *common =
        json_object_get(level, json_array_size(rows) > 0 ? "common" : "available");
    json_array_append_new(
        rows, json_pack("{s:s,s:O}", "channel", "(every other)", "available", common));
    output_rows(&cli->output, "allotments", columns, rows, NULL);
    return COMMAND_OK;
}

enum command_exit stock_show_count(struct cli *cli, json_t *count, const json_t *response)
{
    (void)response;
    (void)fprintf(
        stderr,
        "%s at %s: %lld SKUs counted, %lld differ; closing it now finds %lld units and "
        "loses %lld\n",
        field_text(count, "count_id"), field_text(count, "location_id"),
        (long long)field_number(count, "lines"),
        (long long)field_number(count, "changed"),
        (long long)field_number(count, "units_found"),
        (long long)field_number(count, "units_lost"));
    view_print_rows(&cli->output, &count_difference_view, "differences",
                    json_incref(json_object_get(count, "differences")),
                    json_incref(count));
    return COMMAND_OK;
}
