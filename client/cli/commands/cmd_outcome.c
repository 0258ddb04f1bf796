/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/cli.h"
#include "shard/base/identifier.h"

static const char *outcome_name(enum souk_request_outcome outcome)
{
    switch (outcome) {
    case SOUK_REQUEST_APPLIED:
        return "applied";
    case SOUK_REQUEST_REFUSED:
        return "refused";
    case SOUK_REQUEST_NOT_APPLIED:
        return "not_applied";
    case SOUK_REQUEST_OUTCOME_UNSPECIFIED:
        break;
    }
    return "unspecified";
}

/* A time that is made up would pass by what has been forgotten as never applied. */
static bool outcome_time(struct cli *cli, struct souk_outcome_get_request *request)
{
    const char *time = cli_option(cli, "request-time");
    int64_t ms;
    if (time == NULL && !uuid7_time_ms(slice_from_string(request->request_id), &ms)) {
        cli_usage(cli,
                  "'%s' is not a UUIDv7, so --request-time TIME is required, in UTC like "
                  "2025-11-30T08:26:00Z",
                  request->request_id);
        return false;
    }
    request->request_time_ms = cli->request_time_ms;
    return true;
}

enum command_exit cli_outcome(struct cli *cli)
{
    struct souk_outcome_get_request request = {
        .request_id = cli_argument(cli, 0),
        .sku_id = cli_option(cli, "sku"),
        .location_id = cli_option(cli, "location"),
        .hold_id = cli_option(cli, "hold"),
    };
    struct souk_outcome_reply *reply = NULL;
    int anchors = (request.sku_id != NULL) + (request.location_id != NULL) +
                  (request.hold_id != NULL);
    json_t *object;
    if (anchors != 1) {
        return cli_usage(
            cli,
            "exactly one of --sku SKU, --location LOCATION and --hold HOLD is required");
    }
    if (!outcome_time(cli, &request) || cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_outcome_get(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    object = json_object();
    output_text(object, "outcome", outcome_name(reply->outcome));
    if (reply->outcome == SOUK_REQUEST_REFUSED) {
        output_text(object, "reason", reply->status.reason);
        output_text(object, "message", reply->status.message);
    }
    output_text(object, "hold_id", reply->hold_id);
    output_object(&cli->output, object);
    if (reply->outcome == SOUK_REQUEST_NOT_APPLIED) {
        fprintf(stderr,
                "settled: %s was not applied and never will be; do it again with a new "
                "--request-id, or with none\n",
                request.request_id);
    }
    souk_reply_free(reply);
    return COMMAND_OK;
}
