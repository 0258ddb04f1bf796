/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/cli_rpc.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/call_json.h"
#include "client/lib/error.h"

struct rpc_options {
    unsigned format;
    struct souk_call_options call;
    const struct message_json_rows *rows;
};

static enum command_exit rpc_call(struct cli *cli, const char *method,
                                  struct rpc_options options, json_t *request,
                                  json_t **out_response)
{
    char *text = json_dumps(request, JSON_COMPACT);
    /* A command that writes may read as well, and a read takes no idempotency key. */
    const char *request_id =
        strstr(method, "/Get") == NULL ? cli_option(cli, "request-id") : NULL;
    const struct souk_json_request call = {
        .method = method,
        .json = text,
        .format = options.format,
        .request_id = request_id,
        .request_time_ms = request_id != NULL ? cli->request_time_ms : 0,
    };
    struct call_json_tree reply = {.rows = options.rows};
    enum command_exit result = COMMAND_OK;
    if (text == NULL) {
        /* json_pack returns NULL for such a string. */
        result = cli_usage(cli, "an argument is not valid UTF-8");
    } else if (cli_client(cli) == NULL) {
        result = COMMAND_USAGE;
    } else if (call_json_tree(cli->client, &call, &options.call, &reply, &cli->error) !=
               SOUK_OK) {
        result = COMMAND_FAILED;
    } else {
        *out_response = reply.response;
        cli->replayed = reply.replayed;
        if (*out_response == NULL) {
            error_set(&cli->error, STATUS_INTERNAL, "",
                      "the response to %s is not valid UTF-8", method);
            result = COMMAND_FAILED;
        }
    }
    json_decref(request);
    free(text);
    return result;
}

enum command_exit cli_rpc_as(struct cli *cli, const char *method, unsigned format,
                             json_t *request, json_t **out_response)
{
    return rpc_call(cli, method, (struct rpc_options){.format = format}, request,
                    out_response);
}

enum command_exit cli_rpc_within(struct cli *cli, const char *method, int64_t deadline_ms,
                                 json_t *request, json_t **out_response)
{
    const struct rpc_options options = {.format = CLI_JSON_FORMAT,
                                        .call.deadline_ms = deadline_ms};
    return rpc_call(cli, method, options, request, out_response);
}

enum command_exit cli_rpc_try(struct cli *cli, const char *method, json_t *request,
                              json_t **out_response)
{
    return cli_rpc_as(cli, method, CLI_JSON_FORMAT, request, out_response);
}

enum command_exit cli_rpc(struct cli *cli, const char *method, json_t *request,
                          json_t **out_response)
{
    enum command_exit result = cli_rpc_try(cli, method, request, out_response);
    return result == COMMAND_FAILED ? cli_failed(cli) : result;
}

bool cli_pager_next(struct cli_pager *pager)
{
    const struct rpc_options options = {.format = CLI_JSON_FORMAT, .rows = pager->rows};
    if (pager->response != NULL) {
        json_t *token = json_object_get(pager->response, "next_page_token");
        if (json_string_length(token) == 0) {
            return false;
        }
        json_object_set(pager->request, "page_token", token);
        json_decref(pager->response);
        pager->response = NULL;
    }
    pager->result = rpc_call(pager->cli, pager->method, options,
                             json_incref(pager->request), &pager->response);
    return pager->result == COMMAND_OK;
}

void cli_pager_close(struct cli_pager *pager)
{
    json_decref(pager->request);
    json_decref(pager->response);
}

enum command_exit cli_rpc_pages(struct cli *cli, const char *method, json_t *request,
                                const char *key, json_t *rows)
{
    struct cli_pager pager = {.cli = cli, .method = method, .request = request};
    while (cli_pager_next(&pager)) {
        json_array_extend(rows, json_object_get(pager.response, key));
    }
    cli_pager_close(&pager);
    return pager.result;
}
