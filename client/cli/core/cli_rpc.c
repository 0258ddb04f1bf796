/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/cli_rpc.h"

#include <stdlib.h>

enum command_exit cli_rpc_as(struct cli *cli, const char *method, unsigned format,
                             json_t *request, json_t **out_response)
{
    char *text = json_dumps(request, JSON_COMPACT);
    const char *request_id = cli_option(cli, "request-id");
    const struct souk_json_request call = {
        .method = method,
        .json = text,
        .format = format,
        .request_id = request_id,
        .request_time_ms = request_id != NULL ? cli->request_time_ms : 0,
    };
    struct souk_json_reply *reply = NULL;
    enum command_exit result = COMMAND_OK;
    if (text == NULL) {
        /* json_pack returns NULL for such a string. */
        result = cli_usage(cli, "an argument is not valid UTF-8");
    } else if (cli_client(cli) == NULL) {
        result = COMMAND_USAGE;
    } else if (souk_json_call(cli->client, &call, NULL, &reply, &cli->error) != SOUK_OK) {
        result = COMMAND_FAILED;
    } else {
        *out_response = json_loads(reply->json, 0, NULL);
        cli->replayed = reply->answer.replayed;
    }
    souk_reply_free(reply);
    json_decref(request);
    free(text);
    return result;
}

enum command_exit cli_rpc_try(struct cli *cli, const char *method, json_t *request,
                              json_t **out_response)
{
    return cli_rpc_as(cli, method,
                      SOUK_JSON_PROTO_NAMES | SOUK_JSON_DEFAULTS | SOUK_JSON_NUMBERS,
                      request, out_response);
}

enum command_exit cli_rpc(struct cli *cli, const char *method, json_t *request,
                          json_t **out_response)
{
    enum command_exit result = cli_rpc_try(cli, method, request, out_response);
    return result == COMMAND_FAILED ? cli_failed(cli) : result;
}

enum command_exit cli_rpc_pages(struct cli *cli, const char *method, json_t *request,
                                const char *key, json_t *rows)
{
    enum command_exit result;
    json_t *response;
    while ((result = cli_rpc_try(cli, method, json_incref(request), &response)) ==
           COMMAND_OK) {
        json_t *token = json_object_get(response, "next_page_token");
        bool more = json_string_length(token) > 0;
        json_array_extend(rows, json_object_get(response, key));
        json_object_set(request, "page_token", token);
        json_decref(response);
        if (!more) {
            break;
        }
    }
    json_decref(request);
    return result;
}
