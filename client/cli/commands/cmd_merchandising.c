/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_merchandising.h"

#include "client/cli/core/cli_rpc.h"
#include "client/cli/manifest/manifest_write.h"

enum command_exit cli_merchandising_get(struct cli *cli)
{
    json_t *response = NULL;
    enum command_exit result = cli_rpc_as(cli, "MerchandisingService/GetMerchandising",
                                          SOUK_JSON_NUMBERS, json_object(), &response);
    if (result != COMMAND_OK) {
        return result == COMMAND_FAILED ? cli_failed(cli) : result;
    }
    json_t *manifest =
        json_pack("{s:s,s:s,s:{s:I},s:O}", "apiVersion", MANIFEST_API_VERSION, "kind",
                  "Merchandising", "metadata", "version",
                  json_integer_value(json_object_get(response, "version")), "spec",
                  json_object_get(response, "spec"));
    if (cli->output.format == OUTPUT_TABLE) {
        manifest_write(cli->output.data, "", manifest);
    } else {
        output_object(&cli->output, json_incref(manifest));
    }
    json_decref(manifest);
    json_decref(response);
    return COMMAND_OK;
}
