/* SPDX-License-Identifier: Apache-2.0 */
/* souk cluster rotate-secret */
#include "client/cli/core/cli_rpc.h"

enum command_exit cli_cluster_rotate_secret(struct cli *cli)
{
    json_t *response;
    enum command_exit result =
        cli_rpc(cli, "SecretService/RotateSecret", json_object(), &response);
    if (result == COMMAND_OK) {
        output_object(&cli->output, response);
    }
    return result;
}
