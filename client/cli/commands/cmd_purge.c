/* SPDX-License-Identifier: Apache-2.0 */
/* souk customer purge */
#include <time.h>

#include "client/cli/commands/node_names.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"

enum {
    PURGE_TIMEOUT_MS = 3600 * 1000,
    PURGE_POLL_NS = 500 * 1000 * 1000,
};

static void purge_show_progress(const json_t *nodes, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        long long node_id = field_number(node, "node_id");
        const char *name = node_names_find(names, node_id);
        char number[sizeof "-9223372036854775808"];
        (void)snprintf(number, sizeof number, "%lld", node_id);
        if (!json_is_true(json_object_get(node, "done"))) {
            (void)fprintf(stderr, "node %s is waiting for %s\n",
                          name != NULL ? name : number,
                          json_string_value(json_object_get(node, "waiting_for")));
        }
    }
}

enum command_exit cli_customer_purge(struct cli *cli)
{
    static const struct output_column columns[] = {{"NODE", "node_id", false},
                                                   {"DONE", "done", false},
                                                   {"WAITING FOR", "waiting_for", false},
                                                   {NULL, NULL, false}};
    int64_t timeout_ms = PURGE_TIMEOUT_MS;
    if (!cli_option_duration(cli, "timeout", &timeout_ms)) {
        return COMMAND_USAGE;
    }
    uint64_t shown_us = progress_now_us(),
             end_us = shown_us + (uint64_t)timeout_ms * 1000;
    json_t *request = json_object(), *response = NULL, *names = node_names_fetch(cli);
    bool done = false;
    for (;;) {
        enum command_exit result =
            cli_rpc(cli, "PurgeService/PurgeErased", request, &response);
        if (result != COMMAND_OK) {
            json_decref(names);
            return result;
        }
        uint64_t now_us = progress_now_us();
        done = json_is_true(json_object_get(response, "done"));
        if (done || now_us >= end_us) {
            break;
        }
        if (now_us - shown_us >= PROGRESS_PLAIN_US) {
            shown_us = now_us;
            purge_show_progress(json_object_get(response, "nodes"), names);
        }
        request = json_pack("{s:O}", "positions", json_object_get(response, "positions"));
        json_decref(response);
        nanosleep(&(struct timespec){.tv_nsec = PURGE_POLL_NS}, NULL);
    }
    json_t *nodes = json_incref(json_object_get(response, "nodes"));
    json_object_del(response, "nodes");
    node_names_add(cli, names, nodes);
    json_decref(names);
    output_rows(&cli->output, "nodes", columns, nodes, response);
    return done
               ? COMMAND_OK
               : cli_problem(cli,
                             "the purge did not finish within --timeout; run the command "
                             "again to keep waiting");
}
