/* SPDX-License-Identifier: Apache-2.0 */
/* souk cluster finalize */
#include "client/cli/core/cli_rpc.h"

enum command_exit cli_cluster_finalize(struct cli *cli)
{
    bool dry_run = command_option(&cli->line, "dry-run") != NULL;
    json_t *response;
    enum command_exit result =
        cli_rpc(cli, "UpgradeService/FinalizeUpgrade",
                json_pack("{s:b}", "validate_only", dry_run), &response);
    if (result != COMMAND_OK) {
        return result;
    }
    output_object(&cli->output, response);
    return COMMAND_OK;
}
