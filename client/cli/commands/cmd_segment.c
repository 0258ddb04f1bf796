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

bool segment_check_members(struct cli *cli, json_t *request)
{
    if (json_object_size(request) != 1) {
        cli_usage(cli, "give either SEGMENT or --when");
        return false;
    }
    return true;
}
