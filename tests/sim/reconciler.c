/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/reconciler.h"

#include "server/host/tend.h"
#include "shard/base/assert.h"
#include "shard/replica/command.h"
#include "tests/sim/atlas.h"
#include "tests/sim/judge.h"
#include "tests/sim/members.h"
#include "tests/sim/world.h"

static void reconciler_ask(struct sim_node *node, uint64_t shard_id,
                           struct replica_query query)
{
    struct node_call *call = node_call_take(node);
    if (call != NULL) {
        call->query = query;
        shard_call_init_read(&call->call, shard_id, &call->query, &call->answer);
        conduct_send(call, SIM_REQUEST_SURVEY,
                     host_replica(node->host, shard_id) != NULL
                         ? 0
                         : conduct_holder(node, shard_id));
    }
}

void reconciler_claim(struct sim_node *node, const struct replica *replica)
{
    if (!node->disk_full && tend_preferred(replica, &node->directory)) {
        reconciler_ask(
            node, replica_shard_id(replica),
            (struct replica_query){.kind = REPLICA_QUERY_STATUS, .at_leader = true});
    }
}

void reconciler_answered(const struct node_call *call)
{
    struct sim_node *node = call->node;
    uint64_t shard_id = call->call.shard_id;
    const struct replica_status *status =
        call->call.status == STATUS_OK ? call->answer.replica : NULL;
    const struct replica *replica = host_replica(node->host, shard_id);
    if (call->query.kind == REPLICA_QUERY_MEMBERS) {
        node->surveying[world_shard(node->world, shard_id)] = false;
        reconcile_observe(&node->reconcile, shard_id, status);
    } else if (status != NULL && replica != NULL && tend_may_lead(status, replica)) {
        struct node_call *claim = node_call_take(node);
        if (claim != NULL) {
            shard_call_init_transfer(&claim->call, shard_id, replica_id(replica));
            conduct_send(claim, SIM_REQUEST_CLAIM, 0);
        }
    }
}

static bool reconciler_propose(struct sim_node *node,
                               const struct directory_command *command)
{
    struct node_call *call = node_call_take(node);
    if (call == NULL) {
        return false;
    }
    enum status status = command_encode_directory(command, &call->arena, &call->command);
    ASSERT(status == STATUS_OK);
    shard_call_init_propose(&call->call, DIRECTORY_SHARD_ID, &call->command, 1,
                            &call->outcome);
    conduct_send(call, SIM_REQUEST_PARCEL, 0);
    return true;
}

static void reconciler_report(struct sim_node *node)
{
    struct directory_command command = {.node_id = node->node_id,
                                        .capacity = {SIM_CAPACITY_BYTES, 0}};
    uint64_t now_us = node_now(node).monotonic_us;
    if (managed_has_roles(node->world) &&
        host_replica(node->host, DIRECTORY_SHARD_ID) != NULL &&
        size_report_due(&node->size_report, node->host, &node->directory, node->node_id,
                        now_us) &&
        size_report_make(&node->size_report, node->host, &node->directory, now_us,
                         &command)) {
        (void)reconciler_propose(node, &command);
    }
}

/* Unlike the server, it does not wait for the last proposal, so steps are also repeated. */
static void reconciler_plan(struct sim_node *node)
{
    const struct replica *replica = host_replica(node->host, DIRECTORY_SHARD_ID);
    struct reconcile_steps steps;
    if (replica == NULL || !reconcile_tick(&node->reconcile, replica, &node->directory,
                                           node_now(node).monotonic_us)) {
        return;
    }
    for (unsigned i = 0; i < node->world->directory; i++) {
        uint64_t shard_id = reconcile_next_shard(&node->reconcile);
        if (shard_id != 0 &&
            node->world->shards[world_shard(node->world, shard_id)].serves &&
            !node->surveying[world_shard(node->world, shard_id)]) {
            node->surveying[world_shard(node->world, shard_id)] = true;
            reconciler_ask(node, shard_id,
                           (struct replica_query){.kind = REPLICA_QUERY_MEMBERS});
        }
    }
    node->reconcile.view.awaits_sizes = managed_has_roles(node->world);
    reconcile_plan(&node->reconcile, &node->directory, &steps);
    for (size_t i = 0; i < steps.count; i++) {
        if (!reconciler_propose(node, &steps.commands[i])) {
            return;
        }
    }
}

/* The store has one writer at a time, as on the runtime's apply writer. */
static void reconciler_follow(struct sim_node *node, unsigned place)
{
    struct sim_world *world = node->world;
    struct sim_seat *seat = &node->seats[place];
    uint64_t shard_id = world->shards[place].shard_id;
    uint64_t wanted = conduct_replica(node, place);
    if (seat->runs && wanted != seat->replica_id) {
        judge_progress(&world->history, node);
        seat->runs = false;
        seat->retired = true;
        world->counts.removed++;
        host_retire(node->host, shard_id);
        members_seated(world);
        node_wake(node);
    } else if (!seat->runs &&
               (seat->retired || (wanted != 0 && wanted != seat->dead_id)) &&
               !host_retiring(node->host, shard_id) && !node->state_busy) {
        node_reseat(node, place);
    }
}

void reconciler_tick(struct sim_node *node)
{
    bool clears = false;
    reconciler_report(node);
    reconciler_plan(node);
    for (unsigned place = 0; place < node->world->directory; place++) {
        clears = clears || node->seats[place].retired;
    }
    /* As in the server, a replica that is closing is dealt with before a split, and all others
     * after it. */
    if (!clears) {
        node_split_follow(node);
    }
    for (unsigned place = 0; node->up && place < node->world->directory; place++) {
        if (node->seats[place].retired || !node_split_due(node)) {
            reconciler_follow(node, place);
        }
    }
}

/* No reader votes. A working voter is needed while the shard has only three, and three nodes to hold it. */
void reconciler_check_step(struct sim_node *node, const struct replica *replica,
                           const struct placement_step *step)
{
    struct sim_world *world = node->world;
    uint64_t shard_id = replica_shard_id(replica);
    struct replica_status status;
    struct topology topology;
    const struct directory_place *known =
        directory_find_replica(&world->homes.known, step->replica_id);
    if (step->action == PLACEMENT_PROMOTE && known != NULL && known->reader) {
        world_violation(world, "placement", "shard %llu gives reader %llu a vote",
                        (unsigned long long)shard_id,
                        (unsigned long long)step->replica_id);
    }
    if (step->action != PLACEMENT_REMOVE || shard_id == DIRECTORY_SHARD_ID) {
        return;
    }
    unsigned place = world_shard(world, shard_id);
    const struct sim_node *home = &world->nodes[home_of_replica(world, step->replica_id)];
    replica_status(replica, &status);
    topology_init(&topology, &node->directory);
    if (raft_members_is_voter(&status.members, step->replica_id) &&
        raft_members_voter_count(&status.members) == SIM_FACTOR_LEAST &&
        node_set_count(topology.serving) >= SIM_FACTOR_LEAST &&
        home->seats[place].replica_id == step->replica_id && atlas_sound(home, place)) {
        world_violation(
            world, "placement", "shard %llu gives up voter %llu, and keeps two",
            (unsigned long long)shard_id, (unsigned long long)step->replica_id);
    }
}
