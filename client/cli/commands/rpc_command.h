/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs a command from its row: binds the command line to a request, calls the RPC (page by
 * page for a list) and prints the response through a view.
 */
#ifndef SOUK_CLIENT_CLI_COMMANDS_RPC_COMMAND_H
#define SOUK_CLIENT_CLI_COMMANDS_RPC_COMMAND_H

#include "client/cli/core/binding.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/views/views.h"

enum {
    RPC_COMMAND_ARGUMENTS_MAX = 4,
};

/* Checks what the bindings cannot, and completes the request. Returns false after reporting
 * a usage error. */
typedef bool rpc_command_check(struct cli *cli, json_t *request);
/* Returns whether a rendered row is wanted. */
typedef bool rpc_command_filter(const struct cli *cli, const json_t *row);
/* Prints `shown` (the rendered message, or an array of rows) and returns the exit code.
 * `response` is the last one received, with any rows rendered. Both are borrowed. */
typedef enum command_exit rpc_command_show(struct cli *cli, json_t *shown,
                                           const json_t *response);

struct rpc_command {
    const char *method;
    const char *result; /* the field of the response to show; NULL: all of it */
    const struct view *view;
    const char *rows; /* if `result` is repeated: the key of the list in -o json */
    bool paged;       /* the RPC has page_size and page_token; --limit applies */

    struct binding arguments[RPC_COMMAND_ARGUMENTS_MAX];
    struct binding rest;  /* of each further argument */
    const char *defaults; /* JSON: the request before anything is bound */
    bool masked;      /* update_mask names the fields bound in the request's resource */
    const char *echo; /* the key under which the output repeats the first argument */
    bool strict_text; /* invalid UTF-8 exits as a usage error, not as a refusal */

    rpc_command_check *check;
    rpc_command_filter *filter;
    rpc_command_show *show;
    /* After cli->error: true if it has changed the request, which is then sent once more. */
    bool (*amend)(const struct cli *cli, json_t *request);
    void (*explain)(
        const struct cli *cli); /* adds a hint before cli->error is reported */
    void (*explain_empty)(struct cli *cli); /* adds a hint if a list has no rows */
};

/* Runs the RPC in the command's row. */
enum command_exit rpc_command_main(struct cli *cli);
/* Runs another one, with the bindings of the command's options. */
enum command_exit rpc_command_run(struct cli *cli, const struct rpc_command *rpc);
/* Fills `request` from the command line. Any other result than COMMAND_OK has been reported. */
enum command_exit rpc_command_bind(struct cli *cli, const struct rpc_command *rpc,
                                   json_t *request);

#endif
