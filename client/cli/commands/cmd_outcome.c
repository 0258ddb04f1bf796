/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_outcome.h"

#include "shard/base/identifier.h"

enum command_exit outcome_show(struct cli *cli, json_t *shown, const json_t *response)
{
    bool settled = field_is(shown, "outcome", "not_applied");
    (void)response;
    output_object(&cli->output, json_incref(shown));
    if (json_is_true(json_object_get(shown, "may_be_partial"))) {
        fprintf(stderr,
                "%s goes shard by shard, and not every shard may have applied it; to "
                "complete it, run it again with %s\n",
                cli_argument(cli, 0),
                field_is(shown, "outcome", "applied")
                    ? "the same --request-id, or with a new one if that is CANCELLED"
                    : "a new --request-id");
    } else if (settled && cli_option(cli, "warehouse") != NULL) {
        fprintf(stderr,
                "settled: %s of a warehouse whose certificate is named '%s' was not "
                "applied and never will be; it can do it again with a new --request-id\n"
                "  this holds only if the name is exact and that warehouse is bound to "
                "locations; otherwise ask without --warehouse\n",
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
    return COMMAND_OK;
}

bool outcome_check(struct cli *cli, json_t *request)
{
    const char *request_id = field_text(request, "request_id");
    int64_t ms;
    if (cli_switch(cli, "sku") + cli_switch(cli, "location") + cli_switch(cli, "hold") !=
        1) {
        cli_usage(
            cli,
            "exactly one of --sku SKU, --location LOCATION and --hold HOLD is required");
        return false;
    }
    /* A time that is made up would pass by what has been forgotten as never applied. */
    if (!cli_switch(cli, "request-time") &&
        !uuid7_time_ms(slice_from_string(request_id), &ms)) {
        cli_usage(cli,
                  "'%s' is not a UUIDv7, so --request-time TIME is required, in UTC like "
                  "2025-11-30T08:26:00Z",
                  request_id);
        return false;
    }
    return true;
}
