/* SPDX-License-Identifier: Apache-2.0 */
/* souk customer insights */
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"

static json_t *insights_row(const char *field, const char *id, const json_t *response)
{
    json_t *row = json_pack("{s:s}", field, id);
    json_t *insights = json_object_get(response, "insights");
    if (!json_is_object(insights)) {
        json_object_set_new(row, "personalization_withdrawn", json_true());
        return row;
    }
    const char *stage = strrchr(field_text(insights, "funnel_stage"), '_');
    const json_t *spend = json_object_get(insights, "spend");
    if (stage != NULL) {
        json_object_set_new(insights, "funnel_stage", json_string(stage + 1));
    }
    for (size_t i = 0; i < json_array_size(spend); i++) {
        field_format_money(json_array_get(spend, i), "total");
        field_format_money(json_array_get(spend, i), "expected");
        field_format_money(json_array_get(spend, i), "lifetime_value");
    }
    json_object_update(row, insights);
    json_object_update(row, json_object_get(insights, "purchases"));
    json_object_del(row, "purchases");
    return row;
}

static void insights_print_list(struct cli *cli, const char *name, json_t *list,
                                const struct output_column *columns)
{
    if (json_array_size(list) > 0) {
        fputc('\n', cli->output.data);
        output_rows(&cli->output, name, columns, json_incref(list), NULL);
    }
}

static void insights_print(struct cli *cli, json_t *row)
{
    static const struct {
        const char *key;
        struct output_column columns[5];
    } lists[] = {
        {"spend",
         {{"CURRENCY", "currency", false},
          {"SPENT", "total", true},
          {"EXPECTED", "expected", true},
          {"LIFETIME VALUE", "lifetime_value", true}}},
        {"brands", {{"BRAND", "name", false}, {"PURCHASES", "purchases", true}}},
        {"categories", {{"CATEGORY", "name", false}, {"PURCHASES", "purchases", true}}},
    };
    json_t *head = json_copy(row);
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        json_object_del(head, lists[i].key);
    }
    if (!json_is_true(json_object_get(head, "truncated"))) {
        json_object_del(head, "truncated");
    }
    output_object(&cli->output, head);
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        insights_print_list(cli, lists[i].key, json_object_get(row, lists[i].key),
                            lists[i].columns);
    }
}

static enum command_exit insights_fetch(struct cli *cli, const char *id, int64_t days,
                                        json_t *rows)
{
    const char *field = cli_switch(cli, "visitor") ? "visitor_id" : "customer_id";
    json_t *request = json_pack("{s:s,s:i,s:s*}", field, id, "horizon_days", (int)days,
                                "as_of_time", cli_option(cli, "as-of"));
    json_t *response;
    if (request == NULL) {
        return cli_usage(cli, "ID and TIME must be valid UTF-8");
    }
    enum command_exit result =
        cli_rpc(cli, "InsightService/GetInsights", request, &response);
    if (result == COMMAND_OK) {
        json_array_append_new(rows, insights_row(field, id, response));
        json_decref(response);
    }
    return result;
}

enum command_exit cli_customer_insights(struct cli *cli)
{
    int64_t days = 0;
    if (!cli_option_number(cli, "horizon-days", 1, 730, &days)) {
        return COMMAND_USAGE;
    }
    json_t *rows = json_array();
    enum command_exit result = COMMAND_OK;
    for (unsigned i = 0; result == COMMAND_OK && cli_argument(cli, i) != NULL; i++) {
        result = insights_fetch(cli, cli_argument(cli, i), days, rows);
    }
    if (result == COMMAND_OK && cli->output.format != OUTPUT_TABLE) {
        output_rows(&cli->output, "customers", NULL, json_incref(rows), NULL);
    } else if (result == COMMAND_OK) {
        for (size_t i = 0; i < json_array_size(rows); i++) {
            fputs(i > 0 ? "\n" : "", cli->output.data);
            insights_print(cli, json_array_get(rows, i));
        }
    }
    json_decref(rows);
    return result;
}
