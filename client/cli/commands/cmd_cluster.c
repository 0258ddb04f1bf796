/* SPDX-License-Identifier: Apache-2.0 */
/* souk cluster, souk shard and souk node. */
#include "client/cli/commands/cmd_cluster.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/cli/commands/cmd_scrub.h"
#include "client/cli/commands/node_names.h"
#include "shard/base/feature_level.h"

static bool number_is_valid(struct cli *cli, const char *what, const char *text)
{
    char *end;
    errno = 0;
    unsigned long long number = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0 || number == 0) {
        cli_usage(cli, "%s is a number from 1, not '%s'; souk cluster status lists them",
                  what, text);
        return false;
    }
    return true;
}

/* Of an argument that is valid. */
static long long number_at(const struct cli *cli, size_t index)
{
    return (long long)strtoull(cli_argument(cli, index), NULL, 10);
}

bool bind_cluster_number(const struct binding_input *input)
{
    return number_is_valid(input->cli, input->binding->words, input->text) &&
           binding_set(input, json_sprintf("%llu", number_at(input->cli, input->index)));
}

/* Returns a new object with the command's arguments under the names of their fields, followed by
 * the keys of `shown`. */
static json_t *with_arguments(const struct cli *cli, json_t *shown)
{
    json_t *object = json_object();
    for (size_t i = 0; i < cli->line.argument_count; i++) {
        output_number(object, cli->line.command->rpc->arguments[i].field,
                      number_at(cli, i));
    }
    json_object_update(object, shown);
    return object;
}

static void add_node_name(json_t *object, const json_t *nodes, long long node_id)
{
    const char *name = node_names_find(nodes, node_id);
    if (name != NULL) {
        output_text(object, "node_name", name);
    }
}

static void name_replicas(struct cli *cli, json_t *replicas)
{
    json_t *nodes = node_names_fetch(cli);
    node_names_add(cli, nodes, replicas);
    json_decref(nodes);
}

enum command_exit cluster_show_init(struct cli *cli, json_t *shown,
                                    const json_t *response)
{
    output_object(&cli->output, json_incref(shown));
    fprintf(
        stderr,
        "try: soukd --dir DIR --join %s     on each further node, with an empty DIR\n",
        field_text(response, "peer_address"));
    return COMMAND_OK;
}

/* A node checks the cluster against its own release, so an old one finds nothing to do. */
enum command_exit cluster_show_finalized(struct cli *cli, json_t *shown,
                                         const json_t *response)
{
    long long newest = field_number(response, "newest_feature_level");
    output_object(&cli->output, json_incref(shown));
    if (newest < FEATURE_LEVEL_NEWEST) {
        fprintf(stderr,
                "warning: the node that answered runs an earlier release, whose newest "
                "feature level is %lld; upgrade it before finalizing to level %d\n",
                newest, FEATURE_LEVEL_NEWEST);
    }
    return COMMAND_OK;
}

/* --- Removal -------------------------------------------------------------------------- */

/* What it would mean to a shard to do without that node; NULL: nothing to warn of. */
static const char *removal_risk(const json_t *shard, int64_t node_id)
{
    const json_t *replicas = json_object_get(shard, "replicas");
    unsigned others = 0, heard = 0;
    bool works = false;
    for (size_t i = 0; field_flag(shard, "from_leader") && i < json_array_size(replicas);
         i++) {
        const json_t *replica = json_array_get(replicas, i);
        if (field_is(replica, "role", "REPLICA_ROLE_LEARNER") ||
            field_flag(replica, "leaving")) {
            continue;
        }
        if (field_number(replica, "node_id") == node_id) {
            works = field_flag(replica, "active");
        } else {
            others++;
            heard += field_flag(replica, "active");
        }
    }
    if (!works || others == 0) {
        return NULL; /* the last replica is the server's to refuse */
    }
    if (heard <= others / 2) {
        return "needs it for a majority, since another node is silent";
    }
    return others == 1 ? "would be left with a single copy" : NULL;
}

/* `shard_id` 0 stands for all shards. Returns COMMAND_OK if the removal may go ahead. */
static enum command_exit removal_confirm(struct cli *cli, long long shard_id,
                                         long long node_id, const char *label)
{
    json_t *cluster = NULL;
    char warning[256] = "";
    enum command_exit result =
        cli_rpc(cli, "ClusterService/GetCluster", json_object(), &cluster);
    const json_t *shards = json_object_get(cluster, "shards");
    for (size_t i = 0; i < json_array_size(shards) && warning[0] == '\0'; i++) {
        const char *risk = removal_risk(json_array_get(shards, i), node_id);
        long long id = field_number(json_array_get(shards, i), "shard_id");
        if (risk != NULL && (shard_id == 0 || shard_id == id)) {
            snprintf(warning, sizeof warning, "node %s works, and shard %lld %s", label,
                     id, risk);
        }
    }
    json_decref(cluster);
    if (warning[0] == '\0') {
        return result;
    }
    if (isatty(STDIN_FILENO) != 1) {
        return cli_usage(cli, "nothing was removed: %s; --yes removes it all the same",
                         warning);
    }
    fprintf(stderr, "%s\n", warning);
    return cli_confirms(stdin, stderr, "Remove it all the same?")
               ? COMMAND_OK
               : cli_problem(cli, "nothing was removed");
}

/* `nodes` were read before the removal, which takes the name away. */
static enum command_exit removal_send_node(struct cli *cli, const json_t *nodes)
{
    json_t *response = NULL;
    json_t *request =
        json_pack("{s:o}", "node_id", json_sprintf("%llu", number_at(cli, 0)));
    enum command_exit result =
        cli_rpc(cli, cli->line.command->rpc->method, request, &response);
    if (result == COMMAND_OK) {
        json_t *object = with_arguments(cli, response);
        add_node_name(object, nodes, number_at(cli, 0));
        output_object(&cli->output, object);
    }
    json_decref(response);
    return result;
}

static enum command_exit removal_run(struct cli *cli)
{
    json_t *request = json_object();
    size_t last = cli->line.argument_count - 1;
    enum command_exit result = rpc_command_bind(cli, cli->line.command->rpc, request);
    json_decref(request);
    if (result != COMMAND_OK) {
        return result;
    }
    json_t *nodes = node_names_fetch(cli);
    const char *name = node_names_find(nodes, number_at(cli, last));
    if (!cli_switch(cli, "yes")) {
        result =
            removal_confirm(cli, last > 0 ? number_at(cli, 0) : 0, number_at(cli, last),
                            name != NULL ? name : cli_argument(cli, last));
    }
    if (result == COMMAND_OK) {
        result = last > 0 ? rpc_command_main(cli) : removal_send_node(cli, nodes);
    }
    json_decref(nodes);
    return result;
}

enum command_exit cli_cluster_remove(struct cli *cli)
{
    return node_names_run(cli, removal_run);
}

/* --- Shards --------------------------------------------------------------------------- */

enum command_exit cli_shard_change(struct cli *cli)
{
    return cli->line.argument_count > 1 ? node_names_run(cli, rpc_command_main)
                                        : rpc_command_main(cli);
}

enum command_exit shard_show_change(struct cli *cli, json_t *shown,
                                    const json_t *response)
{
    (void)response;
    output_object(&cli->output, with_arguments(cli, shown));
    if (cli->output.format == OUTPUT_TABLE) {
        fprintf(stderr, "begun; souk shard status %lld shows how far it is\n",
                number_at(cli, 0));
    }
    return COMMAND_OK;
}

/* Silence is no difference: the one is waited out, the other is damage. */
static void shard_tell_verdict(const json_t *replicas, bool agree)
{
    const json_t *first = NULL;
    size_t answered = 0;
    bool differ = false;
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        const json_t *digest = json_object_get(json_array_get(replicas, i), "digest");
        first = first != NULL ? first : digest;
        differ = differ || (digest != NULL && !json_equal(digest, first));
        answered += digest != NULL;
    }
    if (differ) {
        fputs("the replicas do NOT agree", stderr);
    } else if (agree) {
        fprintf(stderr, "all replicas (%zu) agree", json_array_size(replicas));
    } else {
        fprintf(stderr, "only %zu of %zu replicas answered%s", answered,
                json_array_size(replicas), answered > 1 ? ", and agree" : "");
    }
}

enum command_exit shard_show_verified(struct cli *cli, json_t *shown,
                                      const json_t *response)
{
    json_t *object = with_arguments(cli, shown);
    bool sound = scrub_replicas(cli, json_object_get(object, "replicas"));
    name_replicas(cli, json_object_get(object, "replicas"));
    view_print_member(&cli->output, &replica_digest_view, "replicas", object);
    json_decref(object);
    shard_tell_verdict(json_object_get(shown, "replicas"), field_flag(response, "agree"));
    fprintf(stderr, " at index %lld of shard %lld\n",
            (long long)field_number(response, "log_index"), number_at(cli, 0));
    return field_flag(response, "agree") && sound ? COMMAND_OK : COMMAND_UNHEALTHY;
}

bool shard_check_status(struct cli *cli, json_t *request)
{
    (void)request;
    return number_is_valid(cli, "SHARD", cli_argument(cli, 0));
}

static json_t *with_keys(const json_t *from, const char *const keys[])
{
    json_t *object = json_object();
    for (; *keys != NULL; keys++) {
        json_object_set(object, *keys, json_object_get(from, *keys));
    }
    return object;
}

enum command_exit shard_show_status(struct cli *cli, json_t *shown,
                                    const json_t *response)
{
    static const struct output_column columns[] = {
        {"NODE", "node_id", true},    {"REPLICA", "replica_id", true},
        {"ROLE", "role", false},      {"HEARD", "active", false},
        {"LEAVES", "leaving", false}, {"STORED", "durable_index", true},
        {"LAG", "lag", true},         {NULL, NULL, false},
    };
    static const char *const keys[] = {"shard_id",     "leader_node_id", "term",
                                       "commit_index", "from_leader",    NULL};
    const json_t *shard =
        field_find(json_object_get(shown, "shards"), "shard_id", number_at(cli, 0));
    json_t *replicas = json_object_get(shard, "replicas");
    (void)response;
    if (shard == NULL) {
        return cli_problem(cli, "no shard %llu; souk cluster status lists them",
                           number_at(cli, 0));
    }
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        json_t *replica = json_array_get(replicas, i);
        output_text(replica, "role",
                    field_flag(replica, "leader")          ? "leader"
                    : field_flag(replica, "reader")        ? "reader"
                    : field_is(replica, "role", "learner") ? "learner"
                                                           : "follower");
        json_object_del(replica, "leader");
        if (cli->output.format == OUTPUT_TABLE && replica_lag_is_unknown(replica)) {
            output_text(replica, "lag", "?");
        }
    }
    name_replicas(cli, replicas);
    output_rows(&cli->output, "replicas", columns, json_incref(replicas),
                with_keys(shard, keys));
    if (!field_flag(shard, "from_leader")) {
        fprintf(stderr, "its leader did not answer: this is what the asked node knows\n");
        return COMMAND_UNHEALTHY;
    }
    return COMMAND_OK;
}

/* --- Nodes ---------------------------------------------------------------------------- */

enum command_exit node_show(struct cli *cli, json_t *shown, const json_t *response)
{
    long long node_id = field_number(response, "node_id");
    if (node_id != number_at(cli, 0)) {
        return cli_problem(cli,
                           "node %lld has taken the address %s; if the old one is gone "
                           "for good: souk cluster remove-node %lld",
                           node_id, cli->address, number_at(cli, 0));
    }
    json_t *object = json_pack("{s:I}", "node_id", node_id);
    json_t *nodes = node_names_fetch(cli);
    add_node_name(object, nodes, node_id);
    json_decref(nodes);
    output_text(object, "address", cli->address);
    json_object_update(object, shown);
    json_object_del(object, "metrics");
    if (cli->output.format == OUTPUT_TABLE) {
        output_object(&cli->output, json_incref(object));
        fputc('\n', cli->output.data);
    }
    view_print_rows(&cli->output, &metric_view, "metrics",
                    json_incref(json_object_get(shown, "metrics")), object);
    return COMMAND_OK;
}

/* Runs the command against `address` instead of --address. */
static enum command_exit node_ask(struct cli *cli, const char *address)
{
    const struct souk_client_options options = {
        .addresses = address, .deadline_ms = cli->deadline_ms, .tls = cli_tls(cli)};
    const char *given = cli->address;
    souk_client_close(cli->client);
    cli->client = NULL;
    cli->address = address;
    enum command_exit result =
        souk_client_open_with_key(&options, cli->api_key, &cli->client, &cli->error) ==
                SOUK_OK
            ? rpc_command_main(cli)
            : cli_failed(cli);
    cli->address = given;
    return result;
}

static enum command_exit node_run(struct cli *cli)
{
    json_t *cluster = NULL;
    enum command_exit result =
        number_is_valid(cli, "NODE", cli_argument(cli, 0))
            ? cli_rpc(cli, "ClusterService/GetCluster", json_object(), &cluster)
            : COMMAND_USAGE;
    const json_t *nodes = json_object_get(cluster, "nodes");
    const json_t *node = field_find(nodes, "node_id", number_at(cli, 0));
    if (node != NULL) {
        /* A lone node is asked by the way it was reached, whatever it calls itself. */
        result = node_ask(cli, json_array_size(nodes) == 1 ? cli->address
                                                           : field_text(node, "address"));
    } else if (result == COMMAND_OK) {
        result = cli_problem(cli, "no node %llu; souk cluster status lists them",
                             number_at(cli, 0));
    }
    json_decref(cluster);
    return result;
}

enum command_exit cli_node(struct cli *cli)
{
    return node_names_run(cli, node_run);
}
