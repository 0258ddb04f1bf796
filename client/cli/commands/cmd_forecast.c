/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock forecast */
#include "client/cli/commands/cmd_forecast.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "shard/base/memory.h"

enum {
    SUPPLIERS_MAX = 16, /* of one location, as the server follows them */
};

static bool forecast_days(struct cli *cli, const char *option, int64_t least,
                          int64_t most, json_t *request, const char *field)
{
    int64_t days = 0;
    if (!cli_option_number(cli, option, least, most, &days)) {
        return false;
    }
    output_number(request, field, days);
    return true;
}

bool cli_forecast_options(struct cli *cli, json_t *request)
{
    const char *level = cli_option(cli, "service-level");
    if (level != NULL) {
        char *end;
        double value = strtod(level, &end);
        if (*end != '\0' || !(value >= 0.5 && value <= 0.999)) {
            cli_usage(cli, "--service-level must be a number from 0.5 to 0.999");
            return false;
        }
        json_object_set_new(request, "service_level", json_real(value));
    }
    return forecast_days(cli, "lead-days", 1, 365, request, "lead_time_days") &&
           forecast_days(cli, "review-days", 0, 365, request, "review_days") &&
           forecast_days(cli, "history-days", 1, 730, request, "history_days");
}

/* Fails as cli_rpc_try. */
static enum command_exit forecast_sku(struct cli *cli, json_t *request, json_t *rows)
{
    json_t *forecasts = json_array();
    enum command_exit result = cli_rpc_pages(cli, "ForecastService/ForecastStock",
                                             json_copy(request), "forecasts", forecasts);
    for (size_t i = 0; i < json_array_size(forecasts); i++) {
        json_t *row = json_array_get(forecasts, i);
        const char *method = strrchr(field_text(row, "method"), '_');
        if (method != NULL) {
            json_object_set_new(row, "method", json_string(method + 1));
        }
        if (!cli_switch(cli, "reorder") || field_number(row, "reorder_quantity") > 0) {
            json_array_append(rows, row);
        }
    }
    json_decref(forecasts);
    return result;
}

/* Sets each location's supplier under its id. Fails as cli_rpc_try. */
static enum command_exit forecast_suppliers(struct cli *cli, json_t *suppliers)
{
    json_t *locations = json_array();
    enum command_exit result = cli_rpc_pages(
        cli, "LocationService/ListLocations",
        json_pack("{s:i}", "page_size", CLI_PAGE_ROWS), "locations", locations);
    for (size_t i = 0; i < json_array_size(locations); i++) {
        const json_t *location = json_array_get(locations, i);
        output_text(suppliers, field_text(location, "location_id"),
                    field_text(json_object_get(location, "routing"), "supplied_by"));
    }
    json_decref(locations);
    return result;
}

/* Whether demand at `place` counts at `location`. */
static bool forecast_counts_at(const json_t *suppliers, const char *place,
                               const char *location)
{
    for (int i = 0; i < SUPPLIERS_MAX && place[0] != '\0' && strcmp(place, location) != 0;
         i++) {
        place = field_text(suppliers, place);
    }
    return strcmp(place, location) == 0;
}

/* Every SKU that has a level; if the request names a location, there or at one that it supplies. */
static enum command_exit forecast_all(struct cli *cli, json_t *request, json_t *rows)
{
    const char *location = field_text(request, "location_id");
    struct cli_pager pager = {.cli = cli,
                              .method = "StockService/ListStockLevels",
                              .request = json_pack("{s:i}", "page_size", CLI_PAGE_ROWS)};
    json_t *suppliers = json_object();
    enum command_exit result =
        location[0] != '\0' ? forecast_suppliers(cli, suppliers) : COMMAND_OK;
    struct progress progress;
    uint64_t done = 0;
    progress_init(&progress, stderr, isatty(STDERR_FILENO));
    progress_begin(&progress, "forecasting", 0, progress_now_us());
    while (result == COMMAND_OK && cli_pager_next(&pager)) {
        const json_t *levels = json_object_get(pager.response, "levels");
        for (size_t i = 0; i < json_array_size(levels) && result == COMMAND_OK; i++) {
            const json_t *level = json_array_get(levels, i);
            const char *sku = field_text(level, "sku_id");
            /* The levels of one SKU are adjacent. */
            if (strcmp(sku, field_text(request, "sku_id")) != 0 &&
                (location[0] == '\0' ||
                 forecast_counts_at(suppliers, field_text(level, "location_id"),
                                    location))) {
                json_object_set_new(request, "sku_id", json_string(sku));
                result = forecast_sku(cli, request, rows);
                progress_update(&progress, ++done, progress_now_us());
            }
        }
    }
    if (progress.shown) {
        progress_end(&progress, done, progress_now_us());
    }
    cli_pager_close(&pager);
    json_decref(suppliers);
    return result != COMMAND_OK ? result : pager.result;
}

int cli_forecast_compare(const void *left, const void *right)
{
    const json_t *a = *(json_t *const *)left;
    const json_t *b = *(json_t *const *)right;
    int order = strcmp(field_text(a, "sku_id"), field_text(b, "sku_id"));
    return order != 0
               ? order
               : strcmp(field_text(a, "location_id"), field_text(b, "location_id"));
}

json_t *cli_forecast_sorted(const json_t *rows,
                            int (*compare)(const void *, const void *))
{
    size_t count = json_array_size(rows);
    json_t **order = memory_alloc((count + 1) * sizeof(json_t *));
    json_t *sorted = json_array();
    for (size_t i = 0; i < count; i++) {
        order[i] = json_array_get(rows, i);
    }
    qsort(order, count, sizeof(json_t *), compare);
    for (size_t i = 0; i < count; i++) {
        json_array_append(sorted, order[i]);
    }
    free(order);
    return sorted;
}

static bool forecast_any_expiring(const json_t *rows)
{
    bool any = false;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        any = any ||
              json_number_value(json_object_get(json_array_get(rows, i), "expiring")) > 0;
    }
    return any;
}

enum command_exit cli_stock_forecast(struct cli *cli)
{
    struct output_column columns[] = {
        {"SKU", "sku_id", false},
        {"LOCATION", "location_id", false},
        {"METHOD", "method", false},
        {"DAYS", "observed_days", true},
        {"SOLD OUT", "sold_out_days", true},
        {"PER DAY", "daily_demand", true},
        {"AVAILABLE", "available", true},
        {"INCOMING", "incoming", true},
        {"COVER", "days_of_cover", true},
        {"TARGET", "target_stock", true},
        {"REORDER", "reorder_quantity", true},
        {"EXPIRING", "expiring", true},
        {NULL, NULL, false},
    };
    const char *sku = cli_argument(cli, 0);
    const char *location = cli_option(cli, "location");
    json_t *request = json_pack("{s:s*,s:s*}", "sku_id", sku, "location_id", location);
    if (request == NULL) {
        return cli_usage(cli, "SKU and LOCATION must be valid UTF-8");
    }
    json_t *rows = json_array();
    enum command_exit result = COMMAND_USAGE;
    if (cli_forecast_options(cli, request)) {
        result = COMMAND_OK;
        if (sku == NULL && location != NULL) {
            /* A misspelt location must not read as "nothing to order". */
            json_t *found = NULL;
            result = cli_rpc(cli, "LocationService/GetLocation",
                             json_pack("{s:s}", "location_id", location), &found);
            json_decref(found);
        }
    }
    if (result == COMMAND_OK) {
        result = (sku != NULL ? forecast_sku : forecast_all)(cli, request, rows);
        result = result == COMMAND_FAILED ? cli_failed(cli) : result;
    }
    if (!forecast_any_expiring(rows)) {
        columns[sizeof columns / sizeof columns[0] - 2] = (struct output_column){0};
    }
    if (result == COMMAND_OK) {
        output_rows(&cli->output, "forecasts", columns,
                    cli_forecast_sorted(rows, cli_forecast_compare), NULL);
    }
    json_decref(rows);
    json_decref(request);
    return result;
}
