/* SPDX-License-Identifier: Apache-2.0 */
/* souk segment of, souk segment members */
#include "client/cli/commands/cmd_segment.h"

#include <string.h>

#include "client/cli/core/cli_rpc.h"

enum command_exit cli_segment_of(struct cli *cli)
{
    const char *field = cli_switch(cli, "visitor") ? "visitor_id" : "customer_id";
    json_t *request = json_pack("{s:s}", field, cli_argument(cli, 0));
    json_t *response;
    if (request == NULL) {
        return cli_usage(cli, "ID must be valid UTF-8");
    }
    enum command_exit result =
        cli_rpc(cli, "SegmentService/GetSegments", request, &response);
    if (result != COMMAND_OK) {
        return result;
    }
    json_t *shown = json_pack("{s:s,s:O}", field, cli_argument(cli, 0), "segments",
                              json_object_get(response, "segments"));
    const char *stage = json_string_value(json_object_get(response, "funnel_stage"));
    if (json_is_true(json_object_get(response, "personalization_withdrawn"))) {
        json_object_set_new(shown, "personalization_withdrawn", json_true());
    } else if (stage != NULL && strrchr(stage, '_') != NULL) {
        output_text(shown, "funnel_stage", strrchr(stage, '_') + 1);
    }
    json_decref(response);
    output_object(&cli->output, shown);
    return COMMAND_OK;
}

/* Adds one page to `rows`, and moves the request on. */
static enum command_exit members_page(struct cli *cli, json_t *request, size_t limit,
                                      json_t *rows)
{
    json_t *response;
    enum command_exit result = cli_rpc(cli, "SegmentService/ListSegmentMembers",
                                       json_deep_copy(request), &response);
    if (result != COMMAND_OK) {
        return result;
    }
    const json_t *ids = json_object_get(response, "customer_ids");
    for (size_t i = 0; i < json_array_size(ids) && i < limit; i++) {
        json_array_append_new(rows,
                              json_pack("{s:O}", "customer_id", json_array_get(ids, i)));
    }
    json_object_set(request, "page_token", json_object_get(response, "next_page_token"));
    json_decref(response);
    return COMMAND_OK;
}

enum command_exit cli_segment_members(struct cli *cli)
{
    static const struct output_column columns[] = {{"CUSTOMER", "customer_id", false},
                                                   {NULL, NULL, false}};
    const char *segment = cli_argument(cli, 0), *when = cli_option(cli, "when");
    int64_t left = INT64_MAX;
    if (!cli_option_number(cli, "limit", 1, INT64_MAX, &left)) {
        return COMMAND_USAGE;
    }
    if ((segment == NULL) == (when == NULL)) {
        return cli_usage(cli, "give either SEGMENT or --when");
    }
    json_t *request =
        json_pack("{s:s,s:i}", segment != NULL ? "segment" : "when",
                  segment != NULL ? segment : when, "page_size", CLI_PAGE_ROWS);
    if (request == NULL) {
        return cli_usage(cli, "SEGMENT and CONDITION must be valid UTF-8");
    }
    json_t *rows = json_array();
    enum command_exit result;
    do {
        size_t before = json_array_size(rows);
        result = members_page(cli, request, (size_t)left, rows);
        left -= (int64_t)(json_array_size(rows) - before);
        if (cli->output.format == OUTPUT_JSONL) {
            output_rows(&cli->output, "members", columns, rows, NULL);
            rows = json_array();
        }
    } while (result == COMMAND_OK && left > 0 &&
             json_string_length(json_object_get(request, "page_token")) > 0);
    if (result == COMMAND_OK) {
        output_rows(&cli->output, "members", columns, json_incref(rows), NULL);
    }
    json_decref(rows);
    json_decref(request);
    return result;
}
