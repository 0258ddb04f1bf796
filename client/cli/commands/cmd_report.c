/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_report.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/reader/notation.h"

enum {
    REPORT_DEADLINE_MS = 60000,
    REPORT_COHORT_PERIODS_MAX = 12, /* in the table */
    REPORT_COLUMNS_MAX = 3 + REPORT_COHORT_PERIODS_MAX,
};

static const struct metric {
    const char *key;
    const char *name;
    double scale;
    const char *unit;
} metrics[] = {
    {"click_through", "click-through", 100, "%"},
    {"conversion", "conversion", 100, "%"},
    {"order_value", "order value", 1, ""},
    {"revenue_per_customer", "revenue per customer", 1, ""},
    {"capped_revenue_per_customer", "capped revenue", 1, ""},
    {"margin_per_customer", "margin per customer", 1, ""},
};

static const char *const cohort_columns[REPORT_COHORT_PERIODS_MAX] = {
    "+1", "+2", "+3", "+4", "+5", "+6", "+7", "+8", "+9", "+10", "+11", "+12"};

static double number_at(const json_t *object, const char *key)
{
    return json_number_value(json_object_get(object, key));
}

/* --- The table view -------------------------------------------------------------------- */

/* Prints those columns in which some row has a value. Takes `rows`. */
static void print_table(struct cli *cli, const struct output_column *columns,
                        json_t *rows)
{
    struct output_column shown[REPORT_COLUMNS_MAX + 1] = {0};
    for (size_t count = 0; columns->key != NULL; columns++) {
        bool used = false;
        for (size_t i = 0; !used && i < json_array_size(rows); i++) {
            const json_t *cell = json_object_get(json_array_get(rows, i), columns->key);
            used = json_is_number(cell) || json_string_length(cell) > 0;
        }
        if (used) {
            shown[count++] = *columns;
        }
    }
    if (json_array_size(rows) == 0) {
        json_decref(rows);
        return;
    }
    (void)fputc('\n', cli->output.data);
    output_rows(&cli->output, "rows", shown, rows, NULL);
}

#define KEY_COLUMNS                                                                      \
    {"PLACEMENT", "placement", false}, {"SEGMENT", "segment", false},                    \
    {                                                                                    \
        "VARIANT", "variant", false                                                      \
    }

static void print_counts(struct cli *cli, const json_t *rows)
{
    static const struct output_column columns[] = {KEY_COLUMNS,
                                                   {"CUSTOMERS", "customers", true},
                                                   {"IMPRESSIONS", "impressions", true},
                                                   {"CLICKS", "clicks", true},
                                                   {"BUYERS", "buyers", true},
                                                   {"ORDERS", "orders", true},
                                                   {"REVENUE", "revenue", true},
                                                   {"MARGIN", "margin", true},
                                                   {"UNCOSTED", "uncosted_revenue", true},
                                                   {NULL, NULL, false}};
    json_t *lines = json_deep_copy(rows);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_t *line = json_array_get(lines, i);
        field_format_money(line, "revenue");
        field_format_money(line, "margin");
        if (json_is_string(json_object_get(line, "margin"))) {
            field_format_money(line, "uncosted_revenue");
        }
    }
    print_table(cli, columns, lines);
}

static void add_comparison(json_t *line, const json_t *versus,
                           const struct metric *metric, bool sequential)
{
    const json_t *test = sequential ? json_object_get(versus, "sequential") : versus;
    const json_t *lift_interval = json_object_get(test, "lift_interval");
    if (json_is_number(json_object_get(versus, "lift"))) {
        json_object_set_new(line, "lift",
                            json_sprintf("%+.1f%%", 100 * number_at(versus, "lift")));
    } else if (json_is_object(versus)) {
        json_object_set_new(
            line, "lift",
            json_sprintf("%+.2f", metric->scale * number_at(versus, "difference")));
    }
    if (json_is_object(lift_interval)) {
        json_object_set_new(line, "lift_interval",
                            json_sprintf("%+.1f%% to %+.1f%%",
                                         100 * number_at(lift_interval, "lower"),
                                         100 * number_at(lift_interval, "upper")));
    }
    if (json_is_number(json_object_get(test, "p_value"))) {
        double p_value = number_at(test, "p_value");
        json_object_set_new(
            line, "p",
            json_sprintf(
                "%s%.3f%s", p_value < 0.001 ? "<" : "", p_value < 0.001 ? 0.001 : p_value,
                json_is_true(json_object_get(test, "significant")) ? " significant"
                                                                   : ""));
    }
}

static json_t *estimate_line(const json_t *row, const struct metric *metric,
                             bool sequential)
{
    const json_t *estimate = json_object_get(row, metric->key);
    const json_t *interval = json_object_get(estimate, "interval");
    json_t *line =
        json_pack("{s:s,s:s,s:s,s:s,s:o}", "metric", metric->name, "placement",
                  field_text(row, "placement"), "segment", field_text(row, "segment"),
                  "variant", field_text(row, "variant"), "value",
                  json_sprintf("%.2f%s", metric->scale * number_at(estimate, "value"),
                               metric->unit));
    json_object_set_new(
        line, "interval",
        json_is_object(interval)
            ? json_sprintf("%.2f%s to %.2f%s",
                           metric->scale * number_at(interval, "lower"), metric->unit,
                           metric->scale * number_at(interval, "upper"), metric->unit)
            : json_string("too little data"));
    add_comparison(line, json_object_get(estimate, "versus_control"), metric, sequential);
    return line;
}

/* A server of release 0.2 sends none. */
static bool report_has_sequential(const json_t *rows)
{
    for (size_t m = 0; m < sizeof metrics / sizeof metrics[0]; m++) {
        for (size_t i = 0; i < json_array_size(rows); i++) {
            const json_t *estimate =
                json_object_get(json_array_get(rows, i), metrics[m].key);
            if (json_is_object(json_object_get(
                    json_object_get(estimate, "versus_control"), "sequential"))) {
                return true;
            }
        }
    }
    return false;
}

static void print_estimates(struct cli *cli, const json_t *rows)
{
    bool sequential = !cli_switch(cli, "fixed-horizon") && report_has_sequential(rows);
    const struct output_column columns[] = {
        {"METRIC", "metric", false},
        KEY_COLUMNS,
        {"VALUE", "value", true},
        {"95% INTERVAL", "interval", false},
        {"VS CONTROL", "lift", true},
        {sequential ? "95% SEQUENTIAL" : "95% INTERVAL", "lift_interval", false},
        {"P", "p", false},
        {NULL, NULL, false}};
    json_t *lines = json_array();
    for (size_t m = 0; m < sizeof metrics / sizeof metrics[0]; m++) {
        for (size_t i = 0; i < json_array_size(rows); i++) {
            const json_t *row = json_array_get(rows, i);
            if (json_is_object(json_object_get(row, metrics[m].key))) {
                json_array_append_new(lines, estimate_line(row, &metrics[m], sequential));
            }
        }
    }
    print_table(cli, columns, lines);
}

static void print_exposure(struct cli *cli, const json_t *rows, bool brands)
{
    static const char *const shares[] = {"impression_share", "purchase_share"};
    const struct output_column columns[] = {
        {"VARIANT", "variant", false},
        {brands ? "BRAND" : "CATEGORY", "name", false},
        {"IMPRESSIONS", "impressions", true},
        {"SHARE", shares[0], true},
        {"CLICKS", "clicks", true},
        {"PURCHASES", "purchases", true},
        {"SHARE", shares[1], true},
        {NULL, NULL, false}};
    json_t *lines = json_deep_copy(rows);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_t *line = json_array_get(lines, i);
        for (size_t s = 0; s < sizeof shares / sizeof shares[0]; s++) {
            json_object_set_new(line, shares[s],
                                json_sprintf("%.1f%%", 100 * number_at(line, shares[s])));
        }
        if (field_text(line, "name")[0] == '\0') {
            json_object_set_new(line, "name", json_string("(none)"));
        }
    }
    print_table(cli, columns, lines);
}

static json_t *cohort_line(const json_t *cohort)
{
    const json_t *periods = json_object_get(cohort, "periods");
    json_t *line = json_deep_copy(cohort);
    json_object_set_new(line, "start_time",
                        json_sprintf("%.10s", field_text(cohort, "start_time")));
    for (size_t i = 0; i < json_array_size(periods) && i < REPORT_COHORT_PERIODS_MAX;
         i++) {
        const json_t *period = json_array_get(periods, i);
        json_object_set_new(line, cohort_columns[i],
                            json_sprintf(json_is_true(json_object_get(period, "partial"))
                                             ? "(%.1f%%)"
                                             : "%.1f%%",
                                         100 * number_at(period, "retention")));
    }
    return line;
}

static void print_cohorts(struct cli *cli, const json_t *cohorts)
{
    struct output_column columns[REPORT_COLUMNS_MAX + 1] = {
        {"FIRST ORDER", "start_time", false},
        {"VARIANT", "variant", false},
        {"CUSTOMERS", "customers", true}};
    struct output_column *periods =
        &columns[REPORT_COLUMNS_MAX - REPORT_COHORT_PERIODS_MAX];
    json_t *lines = json_array();
    for (size_t i = 0; i < REPORT_COHORT_PERIODS_MAX; i++) {
        periods[i] = (struct output_column){cohort_columns[i], cohort_columns[i], true};
    }
    for (size_t i = 0; i < json_array_size(cohorts); i++) {
        json_array_append_new(lines, cohort_line(json_array_get(cohorts, i)));
    }
    print_table(cli, columns, lines);
}

static void print_report(struct cli *cli, const json_t *report, bool brands)
{
    const json_t *rows = json_object_get(report, "rows");
    const json_t *ratio = json_object_get(report, "sample_ratio");
    const char *start = field_text(report, "start_time"),
               *end = field_text(report, "end_time");
    json_t *head =
        json_pack("{s:o}", "period",
                  json_sprintf("%s to %s", start[0] != '\0' ? start : "the beginning",
                               end[0] != '\0' ? end : "now"));
    output_text(head, "currency", field_text(report, "currency"));
    if (json_is_object(ratio)) {
        json_object_set_new(head, "sample_ratio",
                            json_sprintf("%s (p = %.3f)",
                                         json_is_true(json_object_get(ratio, "mismatch"))
                                             ? "MISMATCH"
                                             : "as configured",
                                         number_at(ratio, "p_value")));
    }
    if (number_at(report, "mixed_customers") > 0) {
        json_object_set_new(
            head, "mixed",
            json_sprintf("%.0f seen in several variants; each counts in the first",
                         number_at(report, "mixed_customers")));
    }
    if (number_at(report, "capped_customers") > 0) {
        json_object_set_new(head, "revenue_cap",
                            json_sprintf("%.2f per customer; %.0f above it",
                                         number_at(report, "revenue_cap"),
                                         number_at(report, "capped_customers")));
    }
    if (json_is_object(json_object_get(json_array_get(rows, 0), "margin"))) {
        output_text(head, "margin",
                    "at each order's costs, or else the catalogue's; UNCOSTED revenue "
                    "has none, and "
                    "adds no margin");
    }
    output_object(&cli->output, head);
    print_counts(cli, rows);
    print_estimates(cli, rows);
    print_exposure(cli, json_object_get(report, "exposure"), brands);
    print_cohorts(cli, json_object_get(report, "cohorts"));
    if (json_array_size(rows) == 0) {
        (void)output_flush(&cli->output);
        (void)fputs("souk: no events to report; --since chooses the period, and --by "
                    "placement needs events with an answer_id\n",
                    stderr);
    }
}

/* --- The commands ---------------------------------------------------------------------- */

static void report_warn(const json_t *report)
{
    if (json_is_true(
            json_object_get(json_object_get(report, "sample_ratio"), "mismatch"))) {
        (void)fputs("souk: warning: the variants do not have their shares of the "
                    "customers, so the comparison is biased; "
                    "check that every variant records page views\n",
                    stderr);
    }
    if (json_is_true(json_object_get(report, "holdout_unexposed"))) {
        (void)fputs("souk: warning: the holdout has no exposures and is left out; record "
                    "a store_visit "
                    "with the answer_id wherever the placement would have been shown\n",
                    stderr);
    }
    if (number_at(report, "coverage") < 1) {
        (void)fprintf(stderr,
                      "souk: warning: this is a random sample of %.3g%% of the "
                      "customers; raise --deadline and the "
                      "setting deadline_max_ms to read more\n",
                      100 * number_at(report, "coverage"));
    }
    if (number_at(report, "truncated_customers") > 0) {
        (void)fprintf(stderr,
                      "souk: warning: of %.0f customers, only 20,000 purchases or 20,000 "
                      "impressions and clicks count\n",
                      number_at(report, "truncated_customers"));
    }
}

static bool report_option_time(struct cli *cli, const char *option, json_t *request,
                               const char *field)
{
    const char *text = cli_option(cli, option);
    int64_t time_ms = 0;
    if (text != NULL &&
        (notation_time(&(struct notation){.stated = 0}, text, &time_ms) != NOTATION_OK ||
         time_ms <= 0)) {
        cli_usage(cli, "--%s is UTC after 1970, like 2026-03-01T08:00:00Z, not '%s'",
                  option, text);
        return false;
    }
    output_time(request, field, time_ms);
    return true;
}

static bool report_option_by(struct cli *cli, json_t *request)
{
    struct cli_list by;
    bool valid = cli_option_list(cli, "by", 0, 2, &by);
    for (size_t i = 0; valid && i < by.count; i++) {
        bool segment = strcmp(by.items[i], "segment") == 0;
        valid = segment || strcmp(by.items[i], "placement") == 0;
        json_object_set_new(request, segment ? "by_segment" : "by_placement",
                            json_true());
        if (!valid) {
            cli_usage(cli,
                      "--by is placement or segment, not '%s'; name an experiment to get "
                      "its variants",
                      by.items[i]);
        }
    }
    free(by.copy);
    return valid;
}

static bool report_option_retention(struct cli *cli, json_t *request)
{
    static const char *const units[][2] = {{"day", "RETENTION_PERIOD_DAY"},
                                           {"week", "RETENTION_PERIOD_WEEK"},
                                           {"month", "RETENTION_PERIOD_MONTH"}};
    const char *text = cli_option(cli, "retention");
    for (size_t i = 0; text != NULL && i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(text, units[i][0]) == 0) {
            output_text(request, "retention", units[i][1]);
            return true;
        }
    }
    if (text != NULL) {
        cli_usage(cli, "--retention is day, week or month, not '%s'", text);
    }
    return text == NULL;
}

/* The option that a node of release 0.2 has ignored; NULL: none. */
static const char *report_ignored_option(const struct cli *cli, const json_t *report)
{
    if (cli_switch(cli, "exposed") &&
        !json_is_true(json_object_get(report, "exposed_only"))) {
        return "exposed";
    }
    if (cli_option(cli, "revenue-cap") != NULL && number_at(report, "revenue_cap") <= 0) {
        return "revenue-cap";
    }
    return cli_option(cli, "retention") != NULL &&
                   strcmp(field_text(report, "retention"),
                          "RETENTION_PERIOD_UNSPECIFIED") == 0
               ? "retention"
               : NULL;
}

enum command_exit cli_report(struct cli *cli)
{
    const char *exposure = cli_option(cli, "exposure");
    bool brands = exposure != NULL && strcmp(exposure, "brand") == 0;
    int64_t days = 0, cap = 0;
    json_t *report;
    if (exposure != NULL && !brands && strcmp(exposure, "category") != 0) {
        return cli_usage(cli, "--exposure is brand or category, not '%s'", exposure);
    }
    if (!cli_option_number(cli, "attribution-days", 1, 90, &days) ||
        !cli_option_number(cli, "revenue-cap", 1, INT64_MAX, &cap)) {
        return COMMAND_USAGE;
    }
    json_t *request =
        json_pack("{s:s*,s:s*,s:i,s:s*}", "experiment", cli_argument(cli, 0), "currency",
                  cli_option(cli, "currency"), "attribution_days", (int)days, "exposure",
                  exposure == NULL ? NULL
                  : brands         ? "EXPOSURE_GROUPING_BRAND"
                                   : "EXPOSURE_GROUPING_CATEGORY");
    if (request == NULL) {
        return cli_usage(cli, "EXPERIMENT and CODE must be valid UTF-8");
    }
    json_object_set_new(request, "exposed_only",
                        json_boolean(cli_switch(cli, "exposed")));
    json_object_set_new(request, "margin", json_boolean(!cli_switch(cli, "no-margin")));
    json_object_set_new(request, "revenue_cap", json_real((double)cap));
    if (!report_option_by(cli, request) || !report_option_retention(cli, request) ||
        !report_option_time(cli, "since", request, "start_time") ||
        !report_option_time(cli, "until", request, "end_time")) {
        json_decref(request);
        return COMMAND_USAGE;
    }
    if (cli_option(cli, "deadline") == NULL) {
        cli->deadline_ms = REPORT_DEADLINE_MS;
    }
    enum command_exit result =
        cli_rpc(cli, "ExperimentService/GetReport", request, &report);
    if (result != COMMAND_OK) {
        return result;
    }
    const char *ignored = report_ignored_option(cli, report);
    if (ignored != NULL) {
        json_decref(report);
        return cli_problem(cli, "this node's release does not know --%s; upgrade it",
                           ignored);
    }
    if (cli->output.format == OUTPUT_TABLE) {
        print_report(cli, report, brands);
    } else {
        output_rows(&cli->output, "rows", NULL,
                    json_incref(json_object_get(report, "rows")), json_incref(report));
    }
    (void)output_flush(&cli->output);
    report_warn(report);
    json_decref(report);
    return COMMAND_OK;
}

enum command_exit cli_experiment_variant(struct cli *cli)
{
    const char *field = cli_switch(cli, "visitor") ? "visitor_id" : "customer_id";
    const struct output_column columns[] = {{"ID", field, false},
                                            {"EXPERIMENT", "experiment", false},
                                            {"VARIANT", "variant", false},
                                            {NULL, NULL, false}};
    json_t *rows = json_array(), *response;
    for (size_t i = 0; cli_argument(cli, i) != NULL; i++) {
        json_t *request = json_pack("{s:s}", field, cli_argument(cli, i));
        enum command_exit result =
            request == NULL
                ? cli_usage(cli, "ID must be valid UTF-8")
                : cli_rpc(cli, "ExperimentService/GetAssignments", request, &response);
        if (result != COMMAND_OK) {
            json_decref(rows);
            return result;
        }
        json_t *assignments = json_object_get(response, "assignments");
        for (size_t n = 0; n < json_array_size(assignments); n++) {
            output_text(json_array_get(assignments, n), field, cli_argument(cli, i));
        }
        if (json_is_true(json_object_get(response, "personalization_withdrawn"))) {
            (void)fprintf(stderr,
                          "souk: %s has withdrawn consent, and is in no experiment\n",
                          cli_argument(cli, i));
        }
        json_array_extend(rows, assignments);
        json_decref(response);
    }
    output_rows(&cli->output, "assignments", columns, rows, NULL);
    return COMMAND_OK;
}
