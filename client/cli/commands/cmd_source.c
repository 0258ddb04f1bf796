/* SPDX-License-Identifier: Apache-2.0 */
/* souk source list, souk source delete */
#include "client/cli/commands/cmd_source.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "shard/base/memory.h"

static int source_order(const void *left, const void *right)
{
    const json_t *a = *(json_t *const *)left, *b = *(json_t *const *)right;
    int order = strcmp(field_text(a, "source_id"), field_text(b, "source_id"));
    return order != 0 ? order : strcmp(field_text(a, "key"), field_text(b, "key"));
}

enum command_exit cli_source_list(struct cli *cli)
{
    static const struct output_column columns[] = {{"SOURCE", "source_id", false},
                                                   {"CATALOG", "catalog", false},
                                                   {"EPOCH", "source_epoch", true},
                                                   {"THROUGH", "last_sequence", true},
                                                   {"WAREHOUSE", "warehouse", false},
                                                   {"OPENED", "open_time", false},
                                                   {"KEY", "key", false},
                                                   {0}};
    json_t *found = json_array();
    enum command_exit result = cli_rpc_pages(cli, "StockService/ListStreamSources",
                                             json_object(), "sources", found);
    if (result != COMMAND_OK) {
        json_decref(found);
        return result == COMMAND_FAILED ? cli_failed(cli) : result;
    }
    size_t count = json_array_size(found);
    json_t **sorted = memory_alloc((count + 1) * sizeof(json_t *));
    json_t *rows = json_array();
    for (size_t i = 0; i < count; i++) {
        sorted[i] = json_array_get(found, i);
    }
    qsort(sorted, count, sizeof(json_t *), source_order);
    for (size_t i = 0; i < count; i++) {
        json_array_append(rows, sorted[i]);
    }
    free(sorted);
    json_decref(found);
    output_rows(&cli->output, "sources", columns, rows, NULL);
    return COMMAND_OK;
}

enum command_exit cli_source_delete(struct cli *cli)
{
    json_t *response;
    json_t *request =
        json_pack("{s:s, s:b}", cli_switch(cli, "key") ? "key" : "source_id",
                  cli_argument(cli, 0), "catalog", cli_switch(cli, "catalog"));
    if (request == NULL) {
        return cli_usage(cli, "SOURCE is not valid UTF-8");
    }
    enum command_exit result =
        cli_rpc(cli, "StockService/DeleteStreamSource", request, &response);
    if (result == COMMAND_OK) {
        output_text(response, "deleted", cli_argument(cli, 0));
        output_object(&cli->output, response);
    }
    return result;
}
