/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "shard/base/identifier.h"

static void outcome_show(struct cli *cli, const json_t *response)
{
    const json_t *status = json_object_get(response, "status");
    json_t *object = json_object();
    json_object_set_new(object, "outcome",
                        field_word(response, "outcome", "REQUEST_OUTCOME_"));
    bool settled = strcmp(field_text(object, "outcome"), "not_applied") == 0;
    if (strcmp(field_text(object, "outcome"), "refused") == 0) {
        field_copy(object, status, "reason");
        field_copy(object, status, "message");
    }
    field_copy(object, response, "hold_id");
    output_object(&cli->output, object);
    if (settled && cli_option(cli, "warehouse") != NULL) {
        fprintf(stderr,
                "settled: %s of a warehouse whose certificate is named '%s' was not "
                "applied and never will be; it can do it again with a new --request-id\n",
                cli_argument(cli, 0), cli_option(cli, "warehouse"));
    } else if (settled) {
        fprintf(
            stderr,
            "settled: your request %s was not applied and never will be; do it again "
            "with a new --request-id, or with none\n"
            "  this is about your own keys; if a bound warehouse sent it, an operator "
            "must ask with --warehouse NAME\n",
            cli_argument(cli, 0));
    }
}

enum command_exit cli_outcome(struct cli *cli)
{
    const char *request_id = cli_argument(cli, 0), *sku = cli_option(cli, "sku");
    const char *location = cli_option(cli, "location"), *hold = cli_option(cli, "hold");
    bool timed = cli_option(cli, "request-time") != NULL;
    char time[TEXT_TIME_BYTES];
    json_t *response;
    int64_t ms;
    if ((sku != NULL) + (location != NULL) + (hold != NULL) != 1) {
        return cli_usage(
            cli,
            "exactly one of --sku SKU, --location LOCATION and --hold HOLD is required");
    }
    /* A time that is made up would pass by what has been forgotten as never applied. */
    if (!timed && !uuid7_time_ms(slice_from_string(request_id), &ms)) {
        return cli_usage(
            cli,
            "'%s' is not a UUIDv7, so --request-time TIME is required, in UTC like "
            "2025-11-30T08:26:00Z",
            request_id);
    }
    text_time_format(cli->request_time_ms, time);
    json_t *request =
        json_pack("{s:s, s:s*, s:s*, s:s*, s:s*, s:s*}", "request_id", request_id,
                  "request_time", timed ? time : NULL, "sku_id", sku, "location_id",
                  location, "hold_id", hold, "warehouse", cli_option(cli, "warehouse"));
    enum command_exit result =
        cli_rpc(cli, "OutcomeService/GetOutcome", request, &response);
    if (result == COMMAND_OK) {
        outcome_show(cli, response);
        json_decref(response);
    }
    return result;
}
