/* SPDX-License-Identifier: Apache-2.0 */
/* souk status, version, completion, manual, and the programs that souk starts. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/commands/rec.h"
#include "client/cli/commands/rpc_command.h"
#include "client/cli/core/completion.h"
#include "client/cli/core/help.h"
#include "client/cli/core/manual.h"
#include "client/cli/manifest/manifest_kind.h"
#include "shard/base/feature_level.h"

enum {
    STATUS_NODE_DEADLINE_MS = 500,
};

/* NULL for a standalone node, and for a server that does not report it. */
static json_t *status_placement(struct cli *cli, const json_t *nodes)
{
    json_t *placement = NULL;
    if (field_text(json_array_get(nodes, 0), "peer_address")[0] != '\0' &&
        cli_rpc_try(cli, "ClusterService/GetPlacement", json_object(), &placement) !=
            COMMAND_OK) {
        souk_error_clear(&cli->error);
    }
    return placement;
}

/* Gives each node the members that it lacks and the node of the same id in `source` has. */
static void status_merge_nodes(json_t *nodes, const json_t *source)
{
    json_t *node, *other;
    size_t i, k;
    json_array_foreach(nodes, i, node)
    {
        json_array_foreach(json_object_get(source, "nodes"), k, other)
        {
            if (json_equal(json_object_get(node, "node_id"),
                           json_object_get(other, "node_id"))) {
                json_object_update_missing(node, other);
            }
        }
    }
}

static void status_manifest(struct cli *cli, const json_t *placement, size_t short_count)
{
    long long generation = json_integer_value(json_object_get(placement, "generation"));
    const char *waiting = json_string_value(json_object_get(placement, "waiting_for"));
    if (generation == 0 || waiting == NULL) {
        return;
    }
    fprintf(cli->output.data, "\nmanifest generation %lld%s: %s%s\n", generation,
            json_is_true(json_object_get(json_object_get(placement, "spec"), "paused"))
                ? " (paused)"
                : "",
            waiting[0] != '\0' ? "waiting for " : "reached", waiting);
    if (short_count > 0) {
        fprintf(cli->output.data, "under-replicated shards: %zu\n", short_count);
    }
    manifest_show_refusals(cli, placement);
}

/* An empty array from a server that does not report them. NULL: the call failed, with cli->error. */
static json_t *status_conditions(struct cli *cli)
{
    json_t *response = NULL;
    if (cli_rpc_try(cli, "ClusterService/GetCluster",
                    json_pack("{s:b}", "conditions_only", true),
                    &response) != COMMAND_OK) {
        return NULL;
    }
    json_t *conditions = json_incref(json_object_get(response, "conditions"));
    json_decref(response);
    return conditions;
}

/* Marks the nodes that say they are not ready. True: some condition is more than a warning. */
static bool status_apply_conditions(const json_t *conditions, json_t *nodes)
{
    json_t *condition, *node;
    bool failing = false;
    size_t i, k;
    json_array_foreach(conditions, i, condition)
    {
        const char *reason = json_string_value(json_object_get(condition, "reason"));
        failing = failing || json_is_true(json_object_get(condition, "failing"));
        json_array_foreach(nodes, k, node)
        {
            if (strcmp(reason, "NOT_READY") == 0 &&
                json_equal(json_object_get(node, "node_id"),
                           json_object_get(condition, "node_id"))) {
                json_object_set_new(node, "ready", json_false());
            }
        }
    }
    return failing;
}

static void status_print_conditions(struct cli *cli, const json_t *conditions,
                                    const json_t *nodes)
{
    json_t *condition;
    size_t i;
    json_array_foreach(conditions, i, condition)
    {
        long long node_id = field_number(condition, "node_id");
        const char *name = field_text(field_find(nodes, "node_id", node_id), "name");
        char number[sizeof "-9223372036854775808"];
        (void)snprintf(number, sizeof number, "%lld", node_id);
        name = node_id != 0 ? name : "cluster";
        fprintf(cli->output.data, "%s%s: %s%s: %s: %s\n", i == 0 ? "\n" : "",
                json_is_true(json_object_get(condition, "failing")) ? "error" : "warning",
                node_id != 0 ? "node " : "", name[0] != '\0' ? name : number,
                json_string_value(json_object_get(condition, "reason")),
                json_string_value(json_object_get(condition, "message")));
    }
}

/* Only a node itself knows when it started. False: it cannot be reached from here. */
static bool status_ask_start_time(struct cli *cli, json_t *node)
{
    const struct souk_client_options options = {.addresses = field_text(node, "address"),
                                                .deadline_ms = STATUS_NODE_DEADLINE_MS,
                                                .attempts_max = 1,
                                                .tls = cli_tls(cli)};
    const struct souk_node_activity_request request = {.reserved = 0};
    struct souk_node_activity_reply *reply = NULL;
    struct souk_client *client = NULL;
    struct souk_error error = SOUK_ERROR_INIT;
    bool reached =
        souk_client_open_with_key(&options, cli->api_key, &client, &error) == SOUK_OK &&
        souk_node_activity(client, &request, NULL, &reply, &error) == SOUK_OK &&
        reply->node_id == field_unsigned(node, "node_id");
    if (reached) {
        output_time(node, "start_time", reply->start_time_ms);
    }
    souk_reply_free(reply);
    souk_client_close(client);
    souk_error_clear(&error);
    return reached;
}

/* Gives up at the first failure, so that a client outside the nodes' network waits only once. */
static void status_fill_start_times(struct cli *cli, json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *node = json_array_get(nodes, i);
        if (field_flag(node, "ready") && field_is(node, "start_time", "") &&
            !status_ask_start_time(cli, node)) {
            return;
        }
    }
}

static void status_tables(struct cli *cli, json_t *nodes, json_t *shards)
{
    static const struct output_column placed_columns[] = {
        {"NODE", "node_id", true},
        {"NAME", "name", false},
        {"ZONE", "zone", false},
        {"STATE", "state", false},
        {"ADDRESS", "address", false},
        {"READY", "ready", false},
        {"VERSION", "version", false},
        {"COMMIT", "commit", false},
        {"SINCE", "start_time", false},
        {"PEER", "peer_address", false},
        {"ROLE", "role", false},
        {"GROUP", "group", false},
        {NULL, NULL, false},
    };
    fputc('\n', cli->output.data);
    status_fill_start_times(cli, nodes);
    bool placed = json_object_get(json_array_get(nodes, 0), "name") != NULL;
    output_rows(&cli->output, "nodes", placed ? placed_columns : node_view.columns, nodes,
                NULL);
    fputc('\n', cli->output.data);
    output_rows(&cli->output, "shards", shard_view.columns, shards, NULL);
}

static size_t status_count_without(const json_t *rows, const char *flag)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        count += !field_flag(json_array_get(rows, i), flag);
    }
    return count;
}

/* A split explains no more than its two halves. */
static const char *status_why_unled(const json_t *conditions, size_t unled)
{
    for (size_t i = 0; unled <= 2 && i < json_array_size(conditions); i++) {
        if (field_is(json_array_get(conditions, i), "reason", "SHARD_SPLITTING")) {
            return "A shard is splitting, and serves again when its halves are loaded.";
        }
    }
    return "An election takes two seconds; if this lasts, most of their nodes are out of "
           "reach.";
}

enum command_exit cli_status_show(struct cli *cli, json_t *cluster,
                                  const json_t *response)
{
    json_t *conditions = status_conditions(cli);
    (void)response;
    if (conditions == NULL) {
        return cli_failed(cli);
    }
    json_t *nodes = json_object_get(cluster, "nodes"),
           *shards = json_object_get(cluster, "shards");
    json_t *placement = status_placement(cli, nodes);
    status_merge_nodes(nodes, placement); /* name, zone, state, replicas and leaders */
    bool failing = status_apply_conditions(conditions, nodes);
    size_t unled = status_count_without(shards, "from_leader");
    size_t short_count =
        json_array_size(json_object_get(placement, "under_replicated_shard_ids"));
    json_t *object = json_copy(cluster);
    if (cli->output.format == OUTPUT_TABLE) {
        json_object_del(object, "nodes");
        json_object_del(object, "shards");
        if (field_number(cluster, "feature_level") >= FEATURE_LEVEL_3 &&
            json_object_get(cluster, "last_backup_time") == NULL) {
            output_text(object, "last_backup_time", "none");
        }
        output_object(&cli->output, object);
        status_tables(cli, json_incref(nodes), json_incref(shards));
        status_manifest(cli, placement, short_count);
        if (unled == 0) {
            rec_print_eviction(cli);
        }
        status_print_conditions(cli, conditions, nodes);
    } else {
        json_object_set(object, "conditions", conditions);
        if (placement != NULL) {
            json_object_set(object, "placement", placement);
        }
        output_object(&cli->output, object);
    }
    if (unled > 0 && cli->output.format == OUTPUT_TABLE) {
        (void)output_flush(&cli->output);
        fprintf(stderr,
                "no leader answered for %zu of %zu shards: their figures, and the "
                "totals, may be old or missing.\n%s\n",
                unled, json_array_size(shards), status_why_unled(conditions, unled));
    }
    json_decref(placement);
    json_decref(conditions);
    return failing || status_count_without(nodes, "ready") > 0 || unled > 0 ||
                   short_count > 0
               ? COMMAND_UNHEALTHY
               : COMMAND_OK;
}

enum command_exit cli_version(struct cli *cli)
{
    if (cli->output.format == OUTPUT_TABLE) {
        fprintf(cli->output.data, "souk %s\n", souk_version());
    } else {
        output_object(&cli->output, json_pack("{s:s}", "version", souk_version()));
    }
    return COMMAND_OK;
}

enum command_exit cli_help(struct cli *cli)
{
    const char *words[COMMAND_ARGUMENTS_MAX + 2] = {"souk"};
    struct command_line line;
    char message[256];
    size_t count = cli->line.argument_count;
    memcpy(words + 1, cli->line.arguments, count * sizeof words[0]);
    words[count + 1] = "--help";
    if (!command_parse(command_table(), (int)count + 2, (char **)(uintptr_t)words, &line,
                       message, sizeof message)) {
        return cli_usage(cli, "%s", message);
    }
    if (line.argument_count > 0) {
        command_unknown(command_table(), line.command, line.arguments[0], message,
                        sizeof message);
        return cli_usage(cli, "%s", message);
    }
    command_help(command_table(), line.command, cli->output.data);
    return COMMAND_OK;
}

enum command_exit cli_completion(struct cli *cli)
{
    const char *shell = cli_argument(cli, 0);
    if (shell == NULL || strcmp(shell, "bash") == 0) {
        completion_bash(command_table(), cli->output.data);
    } else if (strcmp(shell, "zsh") == 0) {
        completion_zsh(command_table(), cli->output.data);
    } else {
        return cli_usage(cli, "the shell is bash or zsh, not '%s'", shell);
    }
    return COMMAND_OK;
}

enum command_exit cli_manual(struct cli *cli)
{
    if (cli_switch(cli, "markdown")) {
        manual_markdown(command_table(), cli->output.data);
    } else {
        manual_man(command_table(), souk_version(), cli->output.data);
    }
    return COMMAND_OK;
}

/* The folder that holds this program. */
static bool status_own_folder(char *out, size_t size)
{
    ssize_t length = readlink("/proc/self/exe", out, size - 1);
    char *slash;
    if (length <= 0) {
        return false;
    }
    out[length] = '\0';
    slash = strrchr(out, '/');
    if (slash == NULL) {
        return false;
    }
    *slash = '\0';
    return true;
}

/* Becomes another program; returns only when that fails. */
static enum command_exit status_become(struct cli *cli, const char *path,
                                       const char *first[], size_t first_count)
{
    const char *words[COMMAND_ARGUMENTS_MAX + 16];
    size_t count = 0;
    words[count++] = path;
    for (size_t i = 0; i < first_count; i++) {
        words[count++] = first[i];
    }
    for (size_t i = 0; i < cli->line.argument_count; i++) {
        words[count++] = cli->line.arguments[i];
    }
    words[count] = NULL;
    fflush(NULL);
    execv(path, (char *const *)(uintptr_t)words);
    return cli_problem(cli, "cannot run %s: %s", path, strerror(errno));
}

enum command_exit cli_demo(struct cli *cli)
{
    static const char *const places[] = {"../share/souk/demo", "../../../deploy/demo"};
    static const char *const passed[] = {"full",  "once",   "data", "dir",
                                         "nodes", "events", "seed"};
    const char *first[12];
    char options[sizeof passed / sizeof passed[0]][PATH_MAX + 16];
    char folder[PATH_MAX], path[PATH_MAX + 32];
    const char *given = getenv("SOUK_DEMO"); /* where the script lies, if elsewhere */
    size_t count = 0;
    if (!status_own_folder(folder, sizeof folder)) {
        return cli_problem(cli, "cannot find the folder of this program");
    }
    first[count++] = "--bin";
    first[count++] = folder;
    for (size_t i = 0; i < sizeof passed / sizeof passed[0]; i++) {
        const char *value = cli_option(cli, passed[i]);
        if (value != NULL) {
            snprintf(options[i], sizeof options[i], "--%s%s%s", passed[i],
                     value[0] ? "=" : "", value);
            first[count++] = options[i];
        }
    }
    for (size_t i = 0; given == NULL && i < sizeof places / sizeof places[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", folder, places[i]);
        if (access(path, X_OK) == 0) {
            return status_become(cli, path, first, count);
        }
    }
    if (given != NULL) {
        return status_become(cli, given, first, count);
    }
    return cli_problem(cli,
                       "the demo is neither at share/souk/demo nor in a source tree "
                       "around %s; run deploy/demo of a source tree",
                       folder);
}

enum command_exit cli_bench(struct cli *cli)
{
    char folder[PATH_MAX], path[PATH_MAX + 32];
    const char *first[] = {"--address", cli->address};
    if (!status_own_folder(folder, sizeof folder)) {
        return cli_problem(cli, "cannot find the folder of this program");
    }
    snprintf(path, sizeof path, "%s/souk-load", folder);
    if (access(path, X_OK) != 0) {
        return cli_problem(cli,
                           "the load program is not there: %s. In a source tree: cmake "
                           "--build --preset release --target souk-load; an installed "
                           "souk has it from cmake --install build/release",
                           path);
    }
    return status_become(cli, path, first, cli_switch(cli, "address") ? 2 : 0);
}
