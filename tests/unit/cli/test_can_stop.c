/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "client/cli/commands/can_stop.h"
#include "tests/lib/test.h"

/*
 * One letter per node, from node 1: v a voter, s silent, b far behind, e empty, d on a node that
 * just died, c on one with corrupt files, x leaving, l a learner, r a reader, - no replica.
 */
static bool can_stop_first(const char *letters, bool led)
{
    json_t *nodes = json_array(), *replicas = json_array(), *conditions = json_array();
    for (int i = 0; letters[i] != '\0'; i++) {
        char kind = letters[i];
        int durable = kind == 'e' ? 0 : kind == 'b' ? 3999 : 4000;
        json_array_append_new(
            nodes, json_pack("{s:i,s:b}", "node_id", i + 1, "ready", kind != 'd'));
        if (kind == 'c') {
            json_array_append_new(conditions, json_pack("{s:i,s:s}", "node_id", i + 1,
                                                        "reason", "STORAGE_DAMAGED"));
        }
        if (kind != '-') {
            json_array_append_new(
                replicas, json_pack("{s:i,s:s,s:b,s:i,s:b,s:b}", "node_id", i + 1, "role",
                                    strchr("lr", kind) != NULL ? "REPLICA_ROLE_LEARNER"
                                                               : "REPLICA_ROLE_VOTER",
                                    "active", kind != 's', "durable_index", durable,
                                    "leaving", kind == 'x', "reader", kind == 'r'));
        }
    }
    json_t *cluster =
        json_pack("{s:o,s:[{s:i,s:b,s:i,s:o}]}", "nodes", nodes, "shards", "shard_id", 1,
                  "from_leader", led, "commit_index",
                  strchr(letters, 'e') != NULL ? 5 : 5000, "replicas", replicas);
    json_object_set_new(cluster, "conditions", conditions);
    json_t *obstacles = can_stop_obstacles(cluster, 1);
    bool safe = json_array_size(obstacles) == 0;
    json_decref(obstacles);
    json_decref(cluster);
    return safe;
}

TEST(can_stop, needs_a_majority_of_caught_up_voters)
{
    static const char *const safe[] = {"vvv",  "svv",  "vvvvs", "vvvx", "xvvv",
                                       "lvvs", "rvvs", "-vvs",  "vvvl"};
    static const char *const unsafe[] = {"v",   "vv",   "vvs",  "vvb",  "vve",
                                         "vvd", "vvsl", "vvsr", "vvvs", "vvvss"};
    for (size_t i = 0; i < sizeof safe / sizeof safe[0]; i++) {
        EXPECT(can_stop_first(safe[i], true));
    }
    for (size_t i = 0; i < sizeof unsafe / sizeof unsafe[0]; i++) {
        EXPECT(!can_stop_first(unsafe[i], true));
    }
}

TEST(can_stop, does_not_rely_on_a_damaged_node_but_lets_it_stop)
{
    EXPECT(!can_stop_first("vvc", true));
    EXPECT(can_stop_first("cvv", true));
}

TEST(can_stop, does_not_rely_on_a_leaving_voter)
{
    EXPECT(!can_stop_first("vvx", true));
    EXPECT(!can_stop_first("vvvsx", true));
}

TEST(can_stop, keeps_the_replicas_of_a_shard_without_a_leader)
{
    EXPECT(!can_stop_first("vvv", false));
    EXPECT(!can_stop_first("lvv", false));
    EXPECT(can_stop_first("rvvv", false));
    EXPECT(can_stop_first("-vvv", false));
}
