/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock review */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/commands/cmd_forecast.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"

enum {
    PROGRESS_STEPS = 1000,
};

static const struct output_column reorder_columns[] = {
    {"SKU", "sku_id", false},
    {"NAME", "name", false},
    {"LOCATION", "location_id", false},
    {"PER DAY", "daily_demand", true},
    {"AVAILABLE", "available", true},
    {"INCOMING", "incoming", true},
    {"COVER", "days_of_cover", true},
    {"TARGET", "target_stock", true},
    {"REORDER", "reorder_quantity", true},
    {"EXPIRING", "expiring", true},
    {NULL, NULL, false},
};
static const struct output_column dead_columns[] = {
    {"SKU", "sku_id", false},
    {"NAME", "name", false},
    {"LOCATION", "location_id", false},
    {"UNITS", "units", true},
    {"AT COST", "cost_value", true},
    {"CURRENCY", "cost_currency", false},
    {"AT PRICE", "price_value", true},
    {"CURRENCY", "price_currency", false},
    {NULL, NULL, false},
};
static const struct output_column lost_columns[] = {
    {"SKU", "sku_id", false},         {"NAME", "name", false},
    {"SOLD OUT", "sold_out", false},  {"REFUSED HOLDS", "refused_holds", true},
    {"UNITS", "refused_units", true}, {"WISHES", "wishes", true},
    {"VIEWS", "views", true},         {NULL, NULL, false},
};

static void reorder_format(json_t *row)
{
    const char *method = strrchr(field_text(row, "method"), '_');
    json_object_set_new(row, "method", json_string(method != NULL ? method + 1 : ""));
}

static void dead_format(json_t *row)
{
    static const char *const keys[][2] = {{"cost_value", "cost_currency"},
                                          {"price_value", "price_currency"}};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (json_is_object(json_object_get(row, keys[i][0]))) {
            field_format_money(row, keys[i][0]);
            json_object_set(row, keys[i][1], json_object_get(row, "currency"));
            json_object_del(row, "currency");
        }
    }
}

static void lost_format(json_t *row)
{
    json_object_del(row, "location_id");
}

static const struct review_kind {
    const char *word; /* also the field of an item */
    const char *value;
    const struct output_column *columns;
    void (*format)(json_t *row);
} kinds[] = {
    {"reorder", "STOCK_REVIEW_KIND_REORDER", reorder_columns, reorder_format},
    {"dead", "STOCK_REVIEW_KIND_DEAD", dead_columns, dead_format},
    {"lost", "STOCK_REVIEW_KIND_LOST", lost_columns, lost_format},
};

/* `rows` is an object by SKU and location, since lost demand comes in parts. */
static void review_add(const struct review_kind *kind, const json_t *item, json_t *rows)
{
    static const char *const counts[] = {"views", "wishes", "refused_holds",
                                         "refused_units"};
    json_t *key = json_sprintf("%s\n%s", field_text(item, "sku_id"),
                               field_text(item, "location_id"));
    const json_t *earlier = json_object_get(rows, json_string_value(key));
    json_t *row = json_pack("{s:s,s:s,s:s}", "sku_id", field_text(item, "sku_id"), "name",
                            field_text(item, "name"), "location_id",
                            field_text(item, "location_id"));
    json_object_update(row, json_object_get(item, kind->word));
    for (size_t i = 0; earlier != NULL && i < sizeof counts / sizeof *counts; i++) {
        output_number(row, counts[i],
                      field_number(row, counts[i]) + field_number(earlier, counts[i]));
    }
    kind->format(row);
    json_object_set_new(rows, json_string_value(key), row);
    json_decref(key);
}

static enum command_exit review_read(struct cli *cli, const struct review_kind *kind,
                                     json_t *request, json_t *rows)
{
    struct cli_pager pager = {.cli = cli,
                              .method = "ForecastService/ReviewStock",
                              .request = json_copy(request)};
    struct progress progress;
    progress_init(&progress, stderr, isatty(STDERR_FILENO));
    progress_begin(&progress, "reviewing", PROGRESS_STEPS, progress_now_us());
    progress.share_only = true;
    while (cli_pager_next(&pager)) {
        const json_t *items = json_object_get(pager.response, "items");
        double done = json_number_value(json_object_get(pager.response, "progress"));
        for (size_t i = 0; i < json_array_size(items); i++) {
            review_add(kind, json_array_get(items, i), rows);
        }
        if (done < 1) {
            progress_update(&progress, (uint64_t)(done * PROGRESS_STEPS),
                            progress_now_us());
        }
    }
    if (progress.shown && pager.result == COMMAND_OK) {
        progress_end(&progress, PROGRESS_STEPS, progress_now_us());
    }
    cli_pager_close(&pager);
    return pager.result == COMMAND_FAILED ? cli_failed(cli) : pager.result;
}

/* The most urgent first. Each kind has only its own keys. */
static int review_compare(const void *left, const void *right)
{
    static const struct {
        const char *key;
        int sign;
    } orders[] = {{"days_of_cover", 1}, {"cost_value", -1},    {"price_value", -1},
                  {"units", -1},        {"refused_holds", -1}, {"wishes", -1},
                  {"views", -1}};
    const json_t *rows[] = {*(json_t *const *)left, *(json_t *const *)right};
    for (size_t i = 0; i < sizeof orders / sizeof *orders; i++) {
        double values[2];
        for (size_t side = 0; side < 2; side++) {
            const json_t *value = json_object_get(rows[side], orders[i].key);
            values[side] = json_is_string(value) ? strtod(json_string_value(value), NULL)
                                                 : json_number_value(value);
        }
        if (values[0] < values[1] || values[0] > values[1]) {
            return values[0] < values[1] ? -orders[i].sign : orders[i].sign;
        }
    }
    return cli_forecast_compare(left, right);
}

static json_t *review_sorted(json_t *rows)
{
    json_t *list = json_array();
    for (void *at = json_object_iter(rows); at != NULL;
         at = json_object_iter_next(rows, at)) {
        json_array_append(list, json_object_iter_value(at));
    }
    json_t *sorted = cli_forecast_sorted(list, review_compare);
    json_decref(list);
    return sorted;
}

enum command_exit cli_stock_review(struct cli *cli)
{
    const struct review_kind *kind = NULL;
    int64_t days = 0;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        kind = strcmp(cli_argument(cli, 0), kinds[i].word) == 0 ? &kinds[i] : kind;
    }
    if (kind == NULL) {
        return cli_usage(cli, "KIND must be reorder, dead or lost");
    }
    json_t *request =
        json_pack("{s:s,s:i,s:s*}", "kind", kind->value, "page_size", CLI_PAGE_ROWS,
                  "location_id", cli_option(cli, "location"));
    if (request == NULL) {
        return cli_usage(cli, "LOCATION must be valid UTF-8");
    }
    json_t *rows = json_object();
    enum command_exit result = COMMAND_USAGE;
    if (cli_forecast_options(cli, request) &&
        cli_option_number(cli, "days", 1, 730, &days)) {
        output_number(request, "days", days);
        result = review_read(cli, kind, request, rows);
    }
    if (result == COMMAND_OK) {
        output_rows(&cli->output, "items", kind->columns, review_sorted(rows), NULL);
    }
    json_decref(rows);
    json_decref(request);
    return result;
}
