/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/node_names.h"

#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"

enum {
    NODE_NAMES_DEADLINE_MS = 3000, /* the server waits a second for silent leaders */
    NODE_ID_BYTES = sizeof "-9223372036854775808",
};

static bool names_is_number(const char *text)
{
    return text[strspn(text, "0123456789")] == '\0';
}

json_t *node_names_fetch(struct cli *cli)
{
    json_t *placement = NULL;
    if (cli_rpc_within(cli, "ClusterService/GetPlacement", NODE_NAMES_DEADLINE_MS,
                       json_object(), &placement) != COMMAND_OK) {
        souk_error_clear(&cli->error);
    }
    json_t *nodes = json_incref(json_object_get(placement, "nodes"));
    json_decref(placement);
    return nodes;
}

/* The server lists an unnamed node by its id, and a name of digits would read as another's id. */
const char *node_names_find(const json_t *nodes, int64_t node_id)
{
    const char *name = field_text(field_find(nodes, "node_id", node_id), "name");
    return names_is_number(name) ? NULL : name;
}

void node_names_add(const struct cli *cli, const json_t *nodes, json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        const char *name = node_names_find(nodes, field_number(row, "node_id"));
        if (name != NULL) {
            output_text(row, cli->output.format == OUTPUT_TABLE ? "node_id" : "node_name",
                        name);
        }
    }
}

/* A node that is listed in the manifest but has not joined has the id 0. */
static enum command_exit names_resolve(struct cli *cli, const char *name,
                                       char out_id[static NODE_ID_BYTES])
{
    json_t *placement = NULL;
    long long node_id = 0;
    enum command_exit result =
        cli_rpc(cli, "ClusterService/GetPlacement", json_object(), &placement);
    const json_t *nodes = json_object_get(placement, "nodes");
    for (size_t i = 0; node_id == 0 && i < json_array_size(nodes); i++) {
        if (field_is(json_array_get(nodes, i), "name", name)) {
            node_id = field_number(json_array_get(nodes, i), "node_id");
        }
    }
    json_decref(placement);
    (void)snprintf(out_id, NODE_ID_BYTES, "%lld", node_id);
    return result == COMMAND_OK && node_id == 0
               ? cli_problem(cli, "no node is named '%s'; souk cluster status lists them",
                             name)
               : result;
}

enum command_exit node_names_run(struct cli *cli, enum command_exit (*run)(struct cli *))
{
    const char **argument = &cli->line.arguments[cli->line.argument_count - 1];
    const char *given = *argument;
    char id[NODE_ID_BYTES];
    if (names_is_number(given)) {
        return run(cli);
    }
    enum command_exit result = names_resolve(cli, given, id);
    if (result == COMMAND_OK) {
        *argument = id;
        result = run(cli);
        *argument = given;
    }
    return result;
}
