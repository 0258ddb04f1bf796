/* SPDX-License-Identifier: Apache-2.0 */
/* For commands that call an RPC by name instead of through libsouk's structs. */
#ifndef SOUK_CLIENT_CLI_CLI_RPC_H
#define SOUK_CLIENT_CLI_CLI_RPC_H

#include "client/cli/core/cli.h"

enum {
    CLI_JSON_FORMAT = SOUK_JSON_PROTO_NAMES | SOUK_JSON_DEFAULTS | SOUK_JSON_NUMBERS,
};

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
/* As cli_rpc_try, with a deadline of its own; 0: that of --deadline. */
enum command_exit cli_rpc_within(struct cli *cli, const char *method, int64_t deadline_ms,
                                 json_t *request, json_t **out_response);

/* Reads the pages of an RPC. Set the first three members; the pager owns `request`. */
struct cli_pager {
    struct cli *cli;
    const char *method;
    json_t *request;
    const struct message_json_rows *rows; /* may be set: replaces the rows of each page */
    json_t *response;                     /* the current page */
    enum command_exit result;             /* as of cli_rpc_try */
};
/* Fetches the next page. Returns false after the last one, which stays in `response`, and on
 * failure. A response without next_page_token is the only page. */
bool cli_pager_next(struct cli_pager *pager);
void cli_pager_close(struct cli_pager *pager);

/* Calls a paged RPC to its end, and appends the array `key` of each response to `rows`. Takes the
 * reference to `request`. Fails as cli_rpc_try. */
enum command_exit cli_rpc_pages(struct cli *cli, const char *method, json_t *request,
                                const char *key, json_t *rows);

#endif
