/* SPDX-License-Identifier: Apache-2.0 */
/* For commands that call an RPC by name instead of through libsouk's structs. */
#ifndef SOUK_CLIENT_CLI_CLI_RPC_H
#define SOUK_CLIENT_CLI_CLI_RPC_H

#include "client/cli/core/cli.h"

/*
 * Calls the unary RPC `method` and takes the reference to `request`. A write gets
 * --request-id and --request-time, or a new idempotency key.
 *
 * On COMMAND_OK the caller owns `*out_response`, which is ready for output_object and
 * output_rows: snake_case keys, plain numbers, and zero values included. Any other result
 * has been reported and is the command's exit code.
 */
enum command_exit cli_rpc(struct cli *cli, const char *method, json_t *request,
                          json_t **out_response);
/* As cli_rpc, but a call that fails returns COMMAND_FAILED unreported, with cli->error. */
enum command_exit cli_rpc_try(struct cli *cli, const char *method, json_t *request,
                              json_t **out_response);
/* As cli_rpc_try, with the response in another format: a sum of SOUK_JSON_ flags. */
enum command_exit cli_rpc_as(struct cli *cli, const char *method, unsigned format,
                             json_t *request, json_t **out_response);
/* Calls a paged RPC to its end, and appends the array `key` of each response to `rows`. Takes the
 * reference to `request`. Fails as cli_rpc_try. */
enum command_exit cli_rpc_pages(struct cli *cli, const char *method, json_t *request,
                                const char *key, json_t *rows);

#endif
