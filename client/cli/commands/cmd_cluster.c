/* SPDX-License-Identifier: Apache-2.0 */
/* souk cluster and souk shard: what changes who holds what. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/cli_rpc.h"

/* A node's or a shard's number; false: said what is wrong. */
static bool cluster_number(struct cli *cli, size_t index, const char *what,
                           uint64_t *out_number)
{
    const char *text = cli_argument(cli, index);
    char *end;
    errno = 0;
    unsigned long long number = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0 || number == 0) {
        (void)cli_usage(cli,
                        "%s is a number from 1, not '%s'; souk cluster status lists "
                        "them",
                        what, text);
        return false;
    }
    *out_number = number;
    return true;
}

enum command_exit cli_cluster_init(struct cli *cli)
{
    struct souk_cluster_init_request request = {0};
    struct souk_cluster_init_reply *reply = NULL;
    json_t *object;
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_cluster_init(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    object = json_object();
    output_text(object, "cluster_id", reply->cluster_id);
    output_number(object, "node_id", (int64_t)reply->node_id);
    output_text(object, "peer_address", reply->peer_address);
    output_object(&cli->output, object);
    fprintf(stderr,
            "try: soukd --dir DIR --join %s     on each further node, with an "
            "empty DIR\n",
            reply->peer_address);
    souk_reply_free(reply);
    return COMMAND_OK;
}

/* What it would mean to a shard to do without that node; NULL: nothing to warn of. */
static const char *removal_risk(const struct souk_shard *shard, uint64_t node_id)
{
    unsigned others = 0, heard = 0;
    bool works = false;
    for (size_t i = 0; shard->from_leader && i < shard->replica_count; i++) {
        const struct souk_replica *replica = &shard->replicas[i];
        if (replica->role == SOUK_REPLICA_ROLE_LEARNER || replica->leaving) {
            continue;
        }
        if (replica->node_id == node_id) {
            works = replica->active;
        } else {
            others++;
            heard += replica->active;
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

/* A slip of the finger is not undone. `shard_id` 0: all. COMMAND_OK: go on. */
static enum command_exit removal_asked(struct cli *cli, uint64_t shard_id,
                                       uint64_t node_id)
{
    const struct souk_cluster_get_request request = {0};
    struct souk_cluster_get_reply *reply = NULL;
    char warning[192] = "";
    if (cli_switch(cli, "yes")) {
        return COMMAND_OK;
    }
    if (souk_cluster_get(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    for (size_t i = 0; i < reply->shard_count && warning[0] == '\0'; i++) {
        const struct souk_shard *shard = &reply->shards[i];
        const char *risk = removal_risk(shard, node_id);
        if (risk != NULL && (shard_id == 0 || shard_id == shard->shard_id)) {
            snprintf(warning, sizeof warning, "node %llu works, and shard %llu %s",
                     (unsigned long long)node_id, (unsigned long long)shard->shard_id,
                     risk);
        }
    }
    souk_reply_free(reply);
    if (warning[0] == '\0') {
        return COMMAND_OK;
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

enum command_exit cli_cluster_remove_node(struct cli *cli)
{
    struct souk_node_remove_request request;
    struct souk_node_remove_reply *reply = NULL;
    json_t *object;
    if (!cluster_number(cli, 0, "NODE", &request.node_id) || cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    enum command_exit asked = removal_asked(cli, 0, request.node_id);
    if (asked != COMMAND_OK) {
        return asked;
    }
    if (souk_node_remove(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    object = json_object();
    output_number(object, "node_id", (int64_t)request.node_id);
    output_object(&cli->output, object);
    souk_reply_free(reply);
    return COMMAND_OK;
}

typedef enum souk_code cluster_replica_call(struct souk_client *client,
                                            const struct souk_replica_request *request,
                                            const struct souk_call_options *options,
                                            struct souk_replica_reply **out_reply,
                                            struct souk_error *out_error);

static enum command_exit shard_change(struct cli *cli, cluster_replica_call *change)
{
    struct souk_replica_request request = {0};
    struct souk_replica_reply *reply = NULL;
    json_t *object;
    if (!cluster_number(cli, 0, "SHARD", &request.shard_id) ||
        (cli->line.argument_count > 1 &&
         !cluster_number(cli, 1, "NODE", &request.node_id)) ||
        cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (change(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    object = json_object();
    output_number(object, "shard_id", (int64_t)request.shard_id);
    if (request.node_id != 0) {
        output_number(object, "node_id", (int64_t)request.node_id);
    }
    if (reply->replica_id != 0) {
        output_number(object, "replica_id", (int64_t)reply->replica_id);
    }
    output_object(&cli->output, object);
    if (cli->output.format == OUTPUT_TABLE) {
        fprintf(stderr, "begun; souk shard status %llu shows how far it is\n",
                (unsigned long long)request.shard_id);
    }
    souk_reply_free(reply);
    return COMMAND_OK;
}

enum command_exit cli_shard_add_replica(struct cli *cli)
{
    return shard_change(cli, souk_replica_add);
}

enum command_exit cli_shard_remove_replica(struct cli *cli)
{
    uint64_t shard_id, node_id;
    if (!cluster_number(cli, 0, "SHARD", &shard_id) ||
        !cluster_number(cli, 1, "NODE", &node_id) || cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    enum command_exit asked = removal_asked(cli, shard_id, node_id);
    return asked != COMMAND_OK ? asked : shard_change(cli, souk_replica_remove);
}

enum command_exit cli_shard_transfer(struct cli *cli)
{
    return shard_change(cli, souk_leader_transfer);
}

/* Silence is no difference: the one is waited out, the other is damage. */
static void shard_tell_verdict(const struct souk_shard_verify_reply *reply)
{
    uint64_t digest = 0;
    size_t answered = 0;
    bool differ = false;
    for (size_t i = 0; i < reply->replica_count; i++) {
        if (reply->replicas[i].reason[0] == '\0') {
            differ = differ || (answered > 0 && reply->replicas[i].digest != digest);
            digest = reply->replicas[i].digest;
            answered++;
        }
    }
    if (differ) {
        fputs("the replicas do NOT agree", stderr);
    } else if (reply->agree) {
        fprintf(stderr, "all replicas (%zu) agree", reply->replica_count);
    } else {
        fprintf(stderr, "only %zu of %zu replicas answered%s", answered,
                reply->replica_count, answered > 1 ? ", and agree" : "");
    }
}

enum command_exit cli_shard_split(struct cli *cli)
{
    json_t *response;
    uint64_t shard_id;
    if (!cluster_number(cli, 0, "SHARD", &shard_id)) {
        return COMMAND_USAGE;
    }
    enum command_exit result =
        cli_rpc(cli, "ShardService/SplitShard",
                json_pack("{s:s}", "shard_id", cli_argument(cli, 0)), &response);
    if (result == COMMAND_OK) {
        output_object(&cli->output, response);
    }
    return result;
}

enum command_exit cli_shard_verify(struct cli *cli)
{
    static const struct output_column columns[] = {
        {"NODE", "node_id", true},   {"REPLICA", "replica_id", true},
        {"DIGEST", "digest", false}, {"WHY NOT", "reason", false},
        {NULL, NULL, false},
    };
    struct souk_shard_verify_request request;
    struct souk_shard_verify_reply *reply = NULL;
    enum command_exit result;
    json_t *rows, *extra;
    if (!cluster_number(cli, 0, "SHARD", &request.shard_id) || cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_shard_verify(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    rows = json_array();
    for (size_t i = 0; i < reply->replica_count; i++) {
        const struct souk_replica_digest *replica = &reply->replicas[i];
        json_t *row = json_object();
        char digest[17];
        output_number(row, "node_id", (int64_t)replica->node_id);
        output_number(row, "replica_id", (int64_t)replica->replica_id);
        snprintf(digest, sizeof digest, "%016llx", (unsigned long long)replica->digest);
        output_text(row, "digest", replica->reason[0] == '\0' ? digest : "");
        output_text(row, "reason", replica->reason);
        json_array_append_new(rows, row);
    }
    extra = json_object();
    output_number(extra, "shard_id", (int64_t)request.shard_id);
    output_number(extra, "log_index", (int64_t)reply->log_index);
    json_object_set_new(extra, "agree", json_boolean(reply->agree));
    output_rows(&cli->output, "replicas", columns, rows, extra);
    shard_tell_verdict(reply);
    fprintf(stderr, " at index %llu of shard %llu\n",
            (unsigned long long)reply->log_index, (unsigned long long)request.shard_id);
    result = reply->agree ? COMMAND_OK : COMMAND_UNHEALTHY;
    souk_reply_free(reply);
    return result;
}

/* --- One shard, one node --------------------------------------------------------------- */

static json_t *shard_replica_row(const struct souk_replica *replica)
{
    json_t *row = json_object();
    output_number(row, "node_id", (int64_t)replica->node_id);
    output_number(row, "replica_id", (int64_t)replica->replica_id);
    output_text(row, "role",
                replica->leader                              ? "leader"
                : replica->role == SOUK_REPLICA_ROLE_LEARNER ? "learner"
                                                             : "follower");
    json_object_set_new(row, "active", json_boolean(replica->active));
    json_object_set_new(row, "leaving", json_boolean(replica->leaving));
    output_number(row, "durable_index", (int64_t)replica->durable_index);
    output_number(row, "lag", (int64_t)replica->lag);
    return row;
}

static void shard_show(struct cli *cli, const struct souk_shard *shard)
{
    static const struct output_column columns[] = {
        {"NODE", "node_id", true},    {"REPLICA", "replica_id", true},
        {"ROLE", "role", false},      {"HEARD", "active", false},
        {"LEAVES", "leaving", false}, {"STORED", "durable_index", true},
        {"LAG", "lag", true},         {NULL, NULL, false},
    };
    json_t *rows = json_array();
    json_t *extra = json_object();
    for (size_t i = 0; i < shard->replica_count; i++) {
        json_array_append_new(rows, shard_replica_row(&shard->replicas[i]));
    }
    output_number(extra, "shard_id", (int64_t)shard->shard_id);
    output_number(extra, "leader_node_id", (int64_t)shard->leader_node_id);
    output_number(extra, "term", (int64_t)shard->term);
    output_number(extra, "commit_index", (int64_t)shard->commit_index);
    json_object_set_new(extra, "from_leader", json_boolean(shard->from_leader));
    output_rows(&cli->output, "replicas", columns, rows, extra);
    if (!shard->from_leader) {
        fprintf(stderr, "its leader did not answer: this is what the asked node knows\n");
    }
}

enum command_exit cli_shard_status(struct cli *cli)
{
    struct souk_cluster_get_request request = {0};
    struct souk_cluster_get_reply *reply = NULL;
    enum command_exit result = COMMAND_FAILED;
    uint64_t shard_id;
    size_t at = 0;
    if (!cluster_number(cli, 0, "SHARD", &shard_id) || cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_cluster_get(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    while (at < reply->shard_count && reply->shards[at].shard_id != shard_id) {
        at++;
    }
    if (at == reply->shard_count) {
        result = cli_problem(cli, "no shard %llu; souk cluster status lists them",
                             (unsigned long long)shard_id);
    } else {
        shard_show(cli, &reply->shards[at]);
        result = reply->shards[at].from_leader ? COMMAND_OK : COMMAND_UNHEALTHY;
    }
    souk_reply_free(reply);
    return result;
}

static void node_show(struct cli *cli, const char *address,
                      const struct souk_node_activity_reply *reply)
{
    static const struct output_column columns[] = {
        {"METRIC", "name", false},
        {"VALUE", "value", true},
        {"MEAN US", "mean_us", true},
        {NULL, NULL, false},
    };
    json_t *rows = json_array();
    json_t *extra = json_object();
    for (size_t i = 0; i < reply->metric_count; i++) {
        const struct souk_metric *metric = &reply->metrics[i];
        json_t *row = json_object();
        output_text(row, "name", metric->name);
        output_number(row, "value", metric->value);
        if (metric->sum_us > 0 && metric->value > 0) {
            output_number(row, "mean_us",
                          (int64_t)(metric->sum_us / (uint64_t)metric->value));
        }
        json_array_append_new(rows, row);
    }
    output_number(extra, "node_id", (int64_t)reply->node_id);
    output_text(extra, "address", address);
    output_text(extra, "version", reply->version);
    output_time(extra, "start_time", reply->start_time_ms);
    if (cli->output.format == OUTPUT_TABLE) {
        output_object(&cli->output, json_incref(extra));
        fputc('\n', cli->output.data);
    }
    output_rows(&cli->output, "metrics", columns, rows, extra);
}

/* Asks the node itself, by the address that it has told the cluster. */
static enum command_exit node_ask(struct cli *cli, uint64_t node_id, const char *address)
{
    const struct souk_client_options options = {
        .addresses = address, .deadline_ms = cli->deadline_ms, .tls = cli_tls(cli)};
    const struct souk_node_activity_request request = {0};
    struct souk_node_activity_reply *reply = NULL;
    struct souk_client *client = NULL;
    enum command_exit result = COMMAND_OK;
    if (souk_client_open(&options, &client, &cli->error) != SOUK_OK ||
        souk_node_activity(client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        const char *given = cli->address;
        cli->address = address; /* the one to blame */
        result = cli_failed(cli);
        cli->address = given;
    } else if (reply->node_id != node_id) {
        result = cli_problem(cli,
                             "node %llu has taken the address %s; if the old one is gone "
                             "for good: souk cluster remove-node %llu",
                             (unsigned long long)reply->node_id, address,
                             (unsigned long long)node_id);
    } else {
        node_show(cli, address, reply);
    }
    souk_reply_free(reply);
    souk_client_close(client);
    return result;
}

enum command_exit cli_node(struct cli *cli)
{
    struct souk_cluster_get_request request = {0};
    struct souk_cluster_get_reply *reply = NULL;
    enum command_exit result;
    uint64_t node_id;
    size_t at = 0;
    if (!cluster_number(cli, 0, "NODE", &node_id) || cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_cluster_get(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    while (at < reply->node_count && reply->nodes[at].node_id != node_id) {
        at++;
    }
    if (at == reply->node_count) {
        result = cli_problem(cli, "no node %llu; souk cluster status lists them",
                             (unsigned long long)node_id);
    } else {
        /* A lone node is asked by the way it was reached, whatever it calls itself. */
        result =
            node_ask(cli, node_id,
                     reply->node_count == 1 ? cli->address : reply->nodes[at].address);
    }
    souk_reply_free(reply);
    return result;
}
