/* SPDX-License-Identifier: Apache-2.0 */
/* souk status, version, completion, manual, and the programs that souk starts. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/cli_rpc.h"

static void status_totals(json_t *object, const struct souk_totals *totals)
{
    output_number(object, "skus", (int64_t)totals->skus);
    output_number(object, "levels", (int64_t)totals->levels);
    output_number(object, "customers", (int64_t)totals->customers);
    output_number(object, "events", (int64_t)totals->events);
    output_number(object, "movements", (int64_t)totals->movements);
    output_number(object, "units_on_hand", totals->units_on_hand);
    output_number(object, "holds_open", (int64_t)totals->holds_open);
}

static json_t *status_nodes(const struct souk_cluster_get_reply *reply)
{
    json_t *nodes = json_array();
    for (size_t i = 0; i < reply->node_count; i++) {
        const struct souk_node *node = &reply->nodes[i];
        json_t *object = json_object();
        output_number(object, "node_id", (int64_t)node->node_id);
        output_text(object, "address", node->address);
        output_text(object, "version", node->version);
        output_time(object, "start_time", node->start_time_ms);
        json_object_set_new(object, "ready", json_boolean(node->ready));
        output_text(object, "peer_address", node->peer_address);
        json_object_set_new(object, "connected", json_boolean(node->connected));
        json_array_append_new(nodes, object);
    }
    return nodes;
}

/* Memory of a customer shard for each event and customer in it, and its evidence. */
static void status_memory(json_t *object, const struct souk_shard *shard)
{
    const struct souk_evidence_totals *evidence = &shard->evidence;
    if (shard->table != SOUK_SHARD_TABLE_CUSTOMER) {
        return;
    }
    output_number(object, "sessions", (int64_t)evidence->sessions);
    output_number(object, "sessions_waiting", (int64_t)evidence->sessions_waiting);
    output_number(object, "postings", (int64_t)evidence->postings);
    output_number(object, "evidence_bytes", (int64_t)evidence->memory_bytes);
    if (shard->totals.events > 0) {
        output_number(object, "bytes_per_event",
                      (int64_t)(shard->memory_bytes / shard->totals.events));
    }
    if (shard->totals.customers > 0) {
        output_number(object, "bytes_per_customer",
                      (int64_t)(shard->memory_bytes / shard->totals.customers));
    }
}

/* Who has a replica, and how far the one behind most is. */
static void status_replicas(json_t *object, const struct souk_shard *shard)
{
    static const char *const roles[] = {"unspecified", "learner", "voter"};
    json_t *replicas = json_array();
    char members[256] = "";
    size_t used = 0;
    uint64_t lag = 0;
    for (size_t i = 0; i < shard->replica_count; i++) {
        const struct souk_replica *replica = &shard->replicas[i];
        json_t *one = json_object();
        output_number(one, "replica_id", (int64_t)replica->replica_id);
        output_number(one, "node_id", (int64_t)replica->node_id);
        output_text(one, "role",
                    (unsigned)replica->role < 3 ? roles[replica->role] : "?");
        json_object_set_new(one, "leader", json_boolean(replica->leader));
        json_object_set_new(one, "active", json_boolean(replica->active));
        json_object_set_new(one, "leaving", json_boolean(replica->leaving));
        output_number(one, "durable_index", (int64_t)replica->durable_index);
        output_number(one, "lag", (int64_t)replica->lag);
        json_array_append_new(replicas, one);
        lag = replica->lag > lag ? replica->lag : lag;
        if (used < sizeof members) {
            int length =
                snprintf(members + used, sizeof members - used, "%s%llu%s%s%s",
                         i > 0 ? " " : "", (unsigned long long)replica->node_id,
                         replica->role == SOUK_REPLICA_ROLE_LEARNER ? "(learns)" : "",
                         replica->leaving ? "(leaves)" : "",
                         replica->active      ? ""
                         : shard->from_leader ? "(silent)"
                                              : "(?)");
            used += length > 0 ? (size_t)length : 0;
        }
    }
    json_object_set_new(object, "replicas", replicas);
    json_object_set_new(object, "from_leader", json_boolean(shard->from_leader));
    output_number(object, "term", (int64_t)shard->term);
    output_number(object, "commit_index", (int64_t)shard->commit_index);
    output_number(object, "lag", (int64_t)lag);
    output_text(object, "members", members);
}

static json_t *status_shards(const struct souk_cluster_get_reply *reply)
{
    static const char *const tables[] = {"unspecified", "sku", "customer", "directory"};
    json_t *shards = json_array();
    for (size_t i = 0; i < reply->shard_count; i++) {
        const struct souk_shard *shard = &reply->shards[i];
        char range[17];
        json_t *object = json_object();
        output_number(object, "shard_id", (int64_t)shard->shard_id);
        output_text(object, "table",
                    (unsigned)shard->table < 4 ? tables[shard->table] : "?");
        snprintf(range, sizeof range, "%016llx", (unsigned long long)shard->start_key);
        output_text(object, "start_key", range);
        snprintf(range, sizeof range, "%016llx", (unsigned long long)shard->end_key);
        output_text(object, "end_key", range);
        output_number(object, "leader_node_id", (int64_t)shard->leader_node_id);
        output_number(object, "applied_index", (int64_t)shard->applied_index);
        output_number(object, "flushed_index", (int64_t)shard->flushed_index);
        output_time(object, "log_time", shard->log_time_ms);
        output_number(object, "memory_bytes", (int64_t)shard->memory_bytes);
        status_totals(object, &shard->totals);
        status_memory(object, shard);
        status_replicas(object, shard);
        json_array_append_new(shards, object);
    }
    return shards;
}

/* NULL for a standalone node, and for a server that does not report it. */
static json_t *status_placement(struct cli *cli,
                                const struct souk_cluster_get_reply *reply)
{
    json_t *placement = NULL;
    if (reply->node_count > 0 && reply->nodes[0].peer_address[0] != '\0' &&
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

/* Adds the nodes' commits and the feature levels, for which libsouk's reply has no members.
 * A server of an earlier release reports no levels. */
static void status_add_builds(struct cli *cli, json_t *object, json_t *nodes)
{
    static const char *const levels[] = {"feature_level", "newest_feature_level"};
    json_t *response = NULL;
    if (cli_rpc_try(cli, "ClusterService/GetCluster", json_object(), &response) !=
        COMMAND_OK) {
        souk_error_clear(&cli->error);
        return;
    }
    status_merge_nodes(nodes, response);
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        json_t *level = json_object_get(response, levels[i]);
        if (json_integer_value(level) != 0) {
            json_object_set(object, levels[i], level);
        }
    }
    json_decref(response);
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

static void status_print_conditions(struct cli *cli, const json_t *conditions)
{
    json_t *condition;
    size_t i;
    json_array_foreach(conditions, i, condition)
    {
        fprintf(cli->output.data, "%s%s: node %lld: %s: %s\n", i == 0 ? "\n" : "",
                json_is_true(json_object_get(condition, "failing")) ? "error" : "warning",
                (long long)json_integer_value(json_object_get(condition, "node_id")),
                json_string_value(json_object_get(condition, "reason")),
                json_string_value(json_object_get(condition, "message")));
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
        {NULL, NULL, false},
    };
    static const struct output_column node_columns[] = {
        {"NODE", "node_id", true},       {"ADDRESS", "address", false},
        {"READY", "ready", false},       {"VERSION", "version", false},
        {"COMMIT", "commit", false},     {"SINCE", "start_time", false},
        {"PEER", "peer_address", false}, {NULL, NULL, false},
    };
    static const struct output_column shard_columns[] = {
        {"SHARD", "shard_id", true},
        {"TABLE", "table", false},
        {"LEADER", "leader_node_id", true},
        {"NODES", "members", false},
        {"LAG", "lag", true},
        {"APPLIED", "applied_index", true},
        {"FLUSHED", "flushed_index", true},
        {"SKUS", "skus", true},
        {"LEVELS", "levels", true},
        {"CUSTOMERS", "customers", true},
        {"EVENTS", "events", true},
        {"MEMORY BYTES", "memory_bytes", true},
        {"OF EVIDENCE", "evidence_bytes", true},
        {"BYTES/EVENT", "bytes_per_event", true},
        {"BYTES/CUSTOMER", "bytes_per_customer", true},
        {NULL, NULL, false},
    };
    fputc('\n', cli->output.data);
    bool placed = json_object_get(json_array_get(nodes, 0), "name") != NULL;
    output_rows(&cli->output, "nodes", placed ? placed_columns : node_columns, nodes,
                NULL);
    fputc('\n', cli->output.data);
    output_rows(&cli->output, "shards", shard_columns, shards, NULL);
}

enum command_exit cli_status(struct cli *cli)
{
    struct souk_cluster_get_request request = {0};
    struct souk_cluster_get_reply *reply = NULL;
    enum command_exit result = COMMAND_OK;
    json_t *object;
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_cluster_get(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    json_t *conditions = status_conditions(cli);
    if (conditions == NULL) {
        souk_reply_free(reply);
        return cli_failed(cli);
    }
    for (size_t i = 0; i < reply->node_count; i++) {
        result = reply->nodes[i].ready ? result : COMMAND_UNHEALTHY;
    }
    size_t unled = 0;
    for (size_t i = 0; i < reply->shard_count; i++) {
        unled += !reply->shards[i].from_leader;
    }
    json_t *placement = status_placement(cli, reply);
    json_t *nodes = status_nodes(reply);
    status_merge_nodes(nodes, placement); /* name, zone, state, replicas and leaders */
    result = status_apply_conditions(conditions, nodes) ? COMMAND_UNHEALTHY : result;
    size_t short_count =
        json_array_size(json_object_get(placement, "under_replicated_shard_ids"));
    object = json_object();
    output_text(object, "cluster_id", reply->cluster_id);
    status_add_builds(cli, object, nodes);
    status_totals(object, &reply->totals);
    if (cli->output.format == OUTPUT_TABLE) {
        output_object(&cli->output, object);
        status_tables(cli, nodes, status_shards(reply));
        status_manifest(cli, placement, short_count);
        status_print_conditions(cli, conditions);
    } else {
        json_object_set(object, "conditions", conditions);
        json_object_set_new(object, "nodes", nodes);
        if (placement != NULL) {
            json_object_set(object, "placement", placement);
        }
        json_object_set_new(object, "shards", status_shards(reply));
        output_object(&cli->output, object);
    }
    if (unled > 0 && cli->output.format == OUTPUT_TABLE) {
        fflush(cli->output.data);
        fprintf(stderr,
                "no leader answered for %zu of %zu shards: their figures, and the "
                "totals, may be old or missing.\n"
                "An election takes two seconds; if this lasts, most of their nodes are "
                "out of reach.\n",
                unled, reply->shard_count);
    }
    souk_reply_free(reply);
    json_decref(placement);
    json_decref(conditions);
    return unled > 0 || short_count > 0 ? COMMAND_UNHEALTHY : result;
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
        return cli_usage(cli, "no command '%s %s'", line.command->path,
                         line.arguments[0]);
    }
    command_help(command_table(), line.command, cli->output.data);
    return COMMAND_OK;
}

enum command_exit cli_completion(struct cli *cli)
{
    command_completion(command_table(), cli->output.data);
    return COMMAND_OK;
}

enum command_exit cli_manual(struct cli *cli)
{
    command_manual(command_table(), souk_version(), cli->output.data);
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
    static const char *const passed[] = {"once",  "data",   "dir",
                                         "nodes", "events", "seed"};
    const char *first[12];
    char options[6][PATH_MAX + 16];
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
