/* SPDX-License-Identifier: Apache-2.0 */
/* souk limit list, souk limit set */
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/text.h"

enum command_exit cli_limit_list(struct cli *cli)
{
    static const struct output_column columns[] = {{"NAME", "name", false},
                                                   {"VALUE", "value", true},
                                                   {"DESCRIPTION", "description", false},
                                                   {0}};
    json_t *response;
    enum command_exit result =
        cli_rpc(cli, "LimitService/ListLimits", json_object(), &response);
    if (result != COMMAND_OK) {
        return result;
    }
    output_rows(&cli->output, "limits", columns,
                json_incref(json_object_get(response, "limits")), NULL);
    json_decref(response);
    return COMMAND_OK;
}

/* A number or, for a limit in seconds, a duration of whole seconds. */
static bool limit_value(const char *name, const char *text, int64_t *out_value)
{
    size_t size = strlen(name);
    int64_t ms;
    if (text_number(text, out_value)) {
        return true;
    }
    if (size < 2 || strcmp(name + size - 2, "_s") != 0 || !text_duration_ms(text, &ms) ||
        ms % 1000 != 0) {
        return false;
    }
    *out_value = ms / 1000;
    return true;
}

enum command_exit cli_limit_set(struct cli *cli)
{
    const char *name = cli_argument(cli, 0);
    int64_t value;
    json_t *response;
    if (!limit_value(name, cli_argument(cli, 1), &value)) {
        return cli_usage(
            cli, "VALUE must be a whole number or, for a limit in seconds, a duration "
                 "such as 90d");
    }
    json_t *request = json_pack("{s:s, s:I}", "name", name, "value", (json_int_t)value);
    if (request == NULL) {
        return cli_usage(cli, "NAME is not valid UTF-8");
    }
    enum command_exit result = cli_rpc(cli, "LimitService/SetLimit", request, &response);
    if (result != COMMAND_OK) {
        return result;
    }
    output_object(&cli->output, json_incref(json_object_get(response, "limit")));
    json_decref(response);
    return COMMAND_OK;
}
