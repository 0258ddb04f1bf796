/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/can_stop.h"

#include <stdlib.h>
#include <time.h>

#include "client/cli/commands/node_names.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"

enum {
    CAN_STOP_LAG_MAX = 1000, /* entries; the bound at which a learner is promoted */
    CAN_STOP_POLL_NS = 500 * 1000 * 1000,
};

struct tally {
    unsigned voters;
    unsigned remaining; /* caught up, and on another node */
};

/* Such a node may fail as soon as it reads the file. */
static bool can_stop_is_damaged(const json_t *cluster, int64_t node_id)
{
    const json_t *conditions = json_object_get(cluster, "conditions");
    for (size_t i = 0; i < json_array_size(conditions); i++) {
        const json_t *condition = json_array_get(conditions, i);
        if (field_number(condition, "node_id") == node_id &&
            field_is(condition, "reason", "STORAGE_DAMAGED")) {
            return true;
        }
    }
    return false;
}

/* A leader counts a follower as active for a while after it died, so its node must be ready too. */
static bool can_stop_is_caught_up(const json_t *cluster, const json_t *shard,
                                  const json_t *replica)
{
    const json_t *node = field_find(json_object_get(cluster, "nodes"), "node_id",
                                    field_number(replica, "node_id"));
    int64_t durable = field_number(replica, "durable_index");
    return field_flag(node, "ready") &&
           !can_stop_is_damaged(cluster, field_number(replica, "node_id")) &&
           field_flag(replica, "active") && durable > 0 &&
           durable + CAN_STOP_LAG_MAX >= field_number(shard, "commit_index");
}

/* Returns NULL if the shard does not need the node. */
static json_t *can_stop_reason(const json_t *cluster, const json_t *shard,
                               int64_t node_id)
{
    const json_t *replicas = json_object_get(shard, "replicas");
    const json_t *own = field_find(replicas, "node_id", node_id);
    struct tally tallies[2] = {0}; /* now, and once the leaving replicas have left */
    if (field_flag(own, "reader")) {
        return NULL;
    }
    if (!field_flag(shard, "from_leader")) {
        return own != NULL ? json_string("no leader responds") : NULL;
    }
    if (!field_is(own, "role", "REPLICA_ROLE_VOTER")) {
        return NULL;
    }
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        const json_t *replica = json_array_get(replicas, i);
        if (!field_is(replica, "role", "REPLICA_ROLE_VOTER")) {
            continue;
        }
        for (size_t k = 0; k < (field_flag(replica, "leaving") ? 1U : 2U); k++) {
            tallies[k].voters++;
            tallies[k].remaining +=
                replica != own && can_stop_is_caught_up(cluster, shard, replica);
        }
    }
    for (size_t k = 0; k < 2; k++) {
        if (tallies[k].remaining <= tallies[k].voters / 2) {
            return json_sprintf(
                "only %u of %u voters would be up, caught up and undamaged%s",
                tallies[k].remaining, tallies[k].voters,
                k > 0 ? " after the current move" : "");
        }
    }
    return NULL;
}

json_t *can_stop_obstacles(const json_t *cluster, int64_t node_id)
{
    const json_t *shards = json_object_get(cluster, "shards");
    json_t *obstacles = json_array();
    for (size_t i = 0; i < json_array_size(shards); i++) {
        const json_t *shard = json_array_get(shards, i);
        json_t *reason = can_stop_reason(cluster, shard, node_id);
        if (reason != NULL) {
            json_array_append_new(obstacles,
                                  json_pack("{s:I,s:o}", "shard_id",
                                            (json_int_t)field_number(shard, "shard_id"),
                                            "reason", reason));
        }
    }
    return obstacles;
}

static void can_stop_describe(FILE *out, const char *verdict, const json_t *obstacles)
{
    const json_t *first = json_array_get(obstacles, 0);
    (void)fprintf(out, "%s: %zu shards need the node; shard %lld: %s\n", verdict,
                  json_array_size(obstacles), (long long)field_number(first, "shard_id"),
                  field_text(first, "reason"));
}

static enum command_exit can_stop_ask(struct cli *cli, int64_t node_id,
                                      json_t **out_obstacles)
{
    json_t *cluster = NULL;
    enum command_exit result =
        cli_rpc(cli, "ClusterService/GetCluster", json_object(), &cluster);
    if (result == COMMAND_OK &&
        field_find(json_object_get(cluster, "nodes"), "node_id", node_id) == NULL) {
        result = cli_problem(cli, "no node '%s'; souk cluster status lists them",
                             cli_argument(cli, 0));
    }
    json_t *health = NULL;
    if (result == COMMAND_OK) { /* conditions come only in a call of their own */
        result = cli_rpc(cli, "ClusterService/GetCluster",
                         json_pack("{s:b}", "conditions_only", true), &health);
        json_object_set(cluster, "conditions", json_object_get(health, "conditions"));
        json_decref(health);
    }
    *out_obstacles = can_stop_obstacles(cluster, node_id);
    json_decref(cluster);
    return result;
}

static enum command_exit can_stop_run(struct cli *cli)
{
    int64_t node_id = strtoll(cli_argument(cli, 0), NULL, 10), wait_ms = 0;
    uint64_t start_us = progress_now_us();
    json_t *obstacles = NULL;
    if (!cli_option_duration(cli, "wait", &wait_ms)) {
        return COMMAND_USAGE;
    }
    enum command_exit result = can_stop_ask(cli, node_id, &obstacles);
    for (size_t told = 0; result == COMMAND_OK && json_array_size(obstacles) > 0 &&
                          (int64_t)((progress_now_us() - start_us) / 1000) < wait_ms;) {
        if (told != json_array_size(obstacles)) {
            told = json_array_size(obstacles);
            can_stop_describe(stderr, "waiting", obstacles);
        }
        json_decref(obstacles);
        nanosleep(&(struct timespec){.tv_nsec = CAN_STOP_POLL_NS}, NULL);
        result = can_stop_ask(cli, node_id, &obstacles);
    }
    bool safe = json_array_size(obstacles) == 0;
    if (result == COMMAND_OK && cli->output.format != OUTPUT_TABLE) {
        output_object(&cli->output,
                      json_pack("{s:I,s:b,s:O}", "node_id", (json_int_t)node_id,
                                "can_stop", safe, "obstacles", obstacles));
    } else if (result == COMMAND_OK && safe) {
        (void)fputs("yes: no shard needs the node for its majority\n", cli->output.data);
    } else if (result == COMMAND_OK) {
        can_stop_describe(cli->output.data, "no", obstacles);
    }
    json_decref(obstacles);
    return result == COMMAND_OK && !safe ? COMMAND_UNHEALTHY : result;
}

enum command_exit cli_cluster_can_stop(struct cli *cli)
{
    return node_names_run(cli, can_stop_run);
}
