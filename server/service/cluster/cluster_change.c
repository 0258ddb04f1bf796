/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changing the cluster: commands of the directory group, and leadership. They carry no
 * request id: each names a state that shall be, so that repeating it does no harm.
 */
#include "server/service/call/edge.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/cluster_spec.h"
#include "server/service/convert/refusal.h"
#include "server/service/convert/reply.h"
#include "shard/base/feature_level.h"
#include "shard/placement/directory.h"
#include "shard/replica/command.h"

enum {
    CHANGE_ASK_US = 1000 * 1000, /* for a node that may be down */
};

struct cluster_change {
    struct edge edge;
    struct shard_request request;
    struct directory_command command;
    char peer_address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    void (*allowed)(struct cluster_change *change); /* continues a manual change */
    /* Of an addition: the node's replica that is leaving, or 0, in this version of the directory. */
    uint64_t leaving_id;
    uint64_t version;
};

/* --- Refusals ------------------------------------------------------------------------ */

enum status cluster_shard_known(const struct service *service, uint64_t shard_id,
                                struct problem *problem)
{
    if (shard_id == DIRECTORY_SHARD_ID || shard_map_names(service->map, shard_id)) {
        return STATUS_OK;
    }
    for (unsigned long long half = 1; shard_id != 0 && half < service->map->parent_count;
         half++) {
        if (shard_map_parent(service->map, half) == shard_id) {
            return problem_set(problem, STATUS_NOT_FOUND, "shard_id",
                               "no shard %llu: it was split into shards %llu and %llu",
                               (unsigned long long)shard_id, half, half + 1);
        }
    }
    return problem_set(problem, STATUS_NOT_FOUND, "shard_id",
                       "no shard %llu; souk cluster status lists them",
                       (unsigned long long)shard_id);
}

static void change_refuse(struct cluster_change *change, enum status status)
{
    const struct directory_command *command = &change->command;
    unsigned long long node = command->node_id, shard = command->shard_id;
    const struct node_label label = service_node_label(change->edge.service, node);
    struct problem problem;
    check_failed(&problem, "", status);
    switch ((int)status) {
    case STATUS_ALREADY_EXISTS:
        problem_set(&problem, status, "",
                    "this is a node of a cluster already; souk cluster status shows it");
        break;
    case STATUS_NOT_FOUND:
        if (shard == 0) {
            problem_set(&problem, status, "node_id",
                        "no node %llu in this cluster; souk cluster status lists them, "
                        "and a node by itself is none until souk cluster init",
                        node);
        } else {
            problem_set(&problem, status, "node_id",
                        "no node %s, or no replica of shard %llu there; souk cluster "
                        "status lists them",
                        label.text, shard);
        }
        break;
    case STATUS_INVALID:
        if (shard == DIRECTORY_SHARD_ID) {
            problem_set(&problem, status, "shard_id",
                        "every node has a replica of the directory; to take it from node "
                        "%s: souk cluster remove-node %s",
                        label.text, label.text);
        } else {
            problem_set(&problem, status, "node_id",
                        "node %s has the only replica of a shard, apart from any that "
                        "are leaving; first add one elsewhere, "
                        "or add a leaving one again",
                        label.text);
        }
        break;
    default:
        break;
    }
    edge_fail(&change->edge, &problem);
}

/* --- Commands of the directory --------------------------------------------------------- */

static void change_reply_init(struct cluster_change *change)
{
    const struct service *service = change->edge.service;
    struct reply reply = {.arena = change->edge.arena};
    Souk__V1__InitClusterResponse response = SOUK__V1__INIT_CLUSTER_RESPONSE__INIT;
    response.cluster_id = reply_string(&reply, service->cluster_id);
    response.node_id = service->options.node_id;
    response.peer_address = reply_string(&reply, change->peer_address);
    edge_reply(&change->edge, &reply, &response.base);
}

static void change_done(struct shard_request *request)
{
    struct cluster_change *change = CONTAINER_OF(request, struct cluster_change, request);
    if (edge_failed(&change->edge, request->call.status)) {
        return;
    }
    if (request->status != STATUS_OK) {
        change_refuse(change, request->status);
        return;
    }
    Souk__V1__AddReplicaResponse added = SOUK__V1__ADD_REPLICA_RESPONSE__INIT;
    Souk__V1__RemoveReplicaResponse removed = SOUK__V1__REMOVE_REPLICA_RESPONSE__INIT;
    Souk__V1__RemoveNodeResponse node = SOUK__V1__REMOVE_NODE_RESPONSE__INIT;
    added.replica_id = removed.replica_id = request->outcomes[0].directory.replica_id;
    if (change->command.kind == DIRECTORY_INIT) {
        change_reply_init(change);
    } else if (change->command.kind == DIRECTORY_REMOVE_NODE) {
        edge_reply(&change->edge, NULL, &node.base);
    } else {
        edge_reply(&change->edge, NULL,
                   change->command.kind == DIRECTORY_ADD_REPLICA ? &added.base
                                                                 : &removed.base);
    }
}

static void change_propose(struct cluster_change *change,
                           const struct directory_command *command,
                           shard_request_done *done)
{
    struct shard_request *request = &change->request;
    shard_request_init(request, &change->edge, to_metadata());
    request->status = command_encode_directory(command, request->arena,
                                               shard_request_commands(request, 1));
    shard_request_send(request, done);
}

static void change_submit(struct cluster_change *change)
{
    change_propose(change, &change->command, change_done);
}

static uint64_t change_find_leaving(const struct directory *directory,
                                    const struct directory_command *command)
{
    uint64_t replica_id = 0;
    size_t first, count = directory_shard_places(directory, command->shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        const struct directory_place *place = &directory->places[i];
        if (place->node_id == command->node_id) { /* the node's newest counts */
            replica_id = place->leaving && !place->let_go && !place->expired
                             ? place->replica_id
                             : 0;
        }
    }
    return replica_id;
}

/* This node's copy of the directory may predate a pause, so a refusal is confirmed through the
 * log. */
static void change_guard_read(struct shard_request *request)
{
    struct cluster_change *change = CONTAINER_OF(request, struct cluster_change, request);
    bool confirmed = request->kind == SHARD_CALL_PROPOSE;
    struct directory directory;
    enum status status = shard_request_directory(request, &directory);
    bool managed = directory.generation > 0 && !directory.spec.paused;
    change->leaving_id = change_find_leaving(&directory, &change->command);
    change->version = directory.version;
    directory_close(&directory);
    if (status != STATUS_OK) {
        edge_fail_status(&change->edge, status);
    } else if (!managed) {
        change->allowed(change);
    } else if (confirmed) {
        edge_fail_status(&change->edge, STATUS_PLACEMENT_MANAGED);
    } else {
        change_propose(change, &(struct directory_command){.kind = DIRECTORY_TICK},
                       change_guard_read);
    }
}

/* Refuses a manual change that the planner would undo. */
static void change_guard(struct cluster_change *change,
                         void (*allowed)(struct cluster_change *change))
{
    change->allowed = allowed;
    shard_request_init(&change->request, &change->edge, to_metadata());
    change->request.query.kind = REPLICA_QUERY_DIRECTORY;
    shard_request_send(&change->request, change_guard_read);
}

/* --- Adding a replica ------------------------------------------------------------------ */

static void add_begin(struct cluster_change *change);

static void add_kept(struct shard_request *request)
{
    struct cluster_change *change = CONTAINER_OF(request, struct cluster_change, request);
    Souk__V1__AddReplicaResponse response = SOUK__V1__ADD_REPLICA_RESPONSE__INIT;
    if (request->status == STATUS_ETAG_MISMATCH) {
        add_begin(change);
    } else if (!edge_failed(&change->edge, request->status)) {
        response.replica_id = change->leaving_id;
        edge_reply(&change->edge, NULL, &response.base);
    }
}

/* A shard's last voter is kept. It cannot go first, so a successor on its node could never start. */
static void add_asked(struct shard_request *request)
{
    struct cluster_change *change = CONTAINER_OF(request, struct cluster_change, request);
    const struct raft_members *members =
        request->status == STATUS_OK ? &request->answer.replica->members : NULL;
    if (members == NULL || raft_members_voter_count(members) > 1 ||
        !raft_members_is_voter(members, change->leaving_id)) {
        change_submit(change);
        return;
    }
    const struct directory_command keep = {.kind = DIRECTORY_STEP,
                                           .expected = change->version,
                                           .step = {.action = DIRECTORY_ACTION_KEEP,
                                                    .shard_id = change->command.shard_id,
                                                    .node_id = change->command.node_id}};
    change_propose(change, &keep, add_kept);
}

static void add_allowed(struct cluster_change *change)
{
    struct shard_request *request = &change->request;
    if (change->leaving_id == 0 ||
        service_cluster_level(change->edge.service) < FEATURE_LEVEL_2) {
        change_submit(change);
        return;
    }
    /* The leaving replica itself is asked, so that a shard without a leader does not hold this up. */
    shard_request_init(request, &change->edge,
                       to_replica(change->command.shard_id, change->command.node_id));
    request->query = (struct replica_query){.kind = REPLICA_QUERY_STATUS};
    uint64_t until_us = service_now().monotonic_us + CHANGE_ASK_US;
    if (request->deadline_us == 0 || request->deadline_us > until_us) {
        request->deadline_us = until_us;
    }
    shard_request_send(request, add_asked);
}

/* Through the log: this node's copy of the directory may predate the removal. */
static void add_begin(struct cluster_change *change)
{
    change->allowed = add_allowed;
    change_propose(change, &(struct directory_command){.kind = DIRECTORY_TICK},
                   change_guard_read);
}

static enum status change_add_places(struct cluster_change *change)
{
    const struct shard_map *map = change->edge.service->map;
    static const enum shard_map_table tables[] = {SHARD_MAP_SKU, SHARD_MAP_CUSTOMER};
    size_t count = shard_map_count(map, SHARD_MAP_SKU) +
                   shard_map_count(map, SHARD_MAP_CUSTOMER) + 1;
    struct directory_place *places =
        arena_zalloc(change->edge.arena, count * sizeof *places);
    size_t used = 0;
    if (places == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (unsigned t = 0; t < 2; t++) {
        for (unsigned i = 0; i < shard_map_count(map, tables[t]); i++) {
            places[used].shard_id = shard_map_range(map, tables[t], i)->shard_id;
            places[used].replica_id = places[used].shard_id;
            used++;
        }
    }
    places[used].shard_id = DIRECTORY_SHARD_ID;
    places[used++].replica_id = DIRECTORY_SHARD_ID;
    change->command.places = places;
    change->command.place_count = used;
    return STATUS_OK;
}

RPC_INTAKE(InitCluster, cluster_change, change)
{
    TRY(service->options.begin_cluster(service->options.user, change->peer_address,
                                       sizeof change->peer_address, problem));
    change->command = (struct directory_command){
        .kind = DIRECTORY_INIT,
        .node_id = service->options.node_id,
        .peer_address = slice_from_string(change->peer_address),
        .client_address = slice_from_string(service->address)};
    if (change_add_places(change) != STATUS_OK) {
        return edge_no_memory(problem);
    }
    change_submit(change);
    return STATUS_OK;
}

RPC_INTAKE(RemoveNode, cluster_change, change)
{
    change->command = (struct directory_command){.kind = DIRECTORY_REMOVE_NODE,
                                                 .node_id = request->node_id};
    change_submit(change);
    return STATUS_OK;
}

RPC_INTAKE(AddReplica, cluster_change, change)
{
    TRY(cluster_shard_known(service, request->shard_id, problem));
    change->command = (struct directory_command){.kind = DIRECTORY_ADD_REPLICA,
                                                 .shard_id = request->shard_id,
                                                 .node_id = request->node_id};
    add_begin(change);
    return STATUS_OK;
}

RPC_INTAKE(RemoveReplica, cluster_change, change)
{
    TRY(cluster_shard_known(service, request->shard_id, problem));
    change->command = (struct directory_command){.kind = DIRECTORY_REMOVE_REPLICA,
                                                 .shard_id = request->shard_id,
                                                 .node_id = request->node_id};
    change_guard(change, change_submit);
    return STATUS_OK;
}

/* --- Leadership ---------------------------------------------------------------------- */

static void transfer_done(struct shard_request *request)
{
    struct cluster_change *change = CONTAINER_OF(request, struct cluster_change, request);
    Souk__V1__TransferLeaderResponse response = SOUK__V1__TRANSFER_LEADER_RESPONSE__INIT;
    if (request->status != STATUS_OK) {
        change_refuse(change, request->status);
        return;
    }
    edge_reply(&change->edge, NULL, &response.base);
}

static bool transfer_is_silent(const struct replica_status *leader, uint64_t replica_id)
{
    for (uint32_t i = 0; i < leader->follower_count; i++) {
        if (leader->followers[i].replica_id == replica_id) {
            return !leader->followers[i].active;
        }
    }
    return false;
}

/* The leader's members say which replica lives on the node. */
static void transfer_asked(struct shard_request *request)
{
    struct cluster_change *change = CONTAINER_OF(request, struct cluster_change, request);
    uint64_t replica_id = 0;
    if (edge_failed(&change->edge, request->status)) {
        return;
    }
    const struct raft_members *members = &request->answer.replica->members;
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->member[i].node_id == change->command.node_id &&
            members->member[i].role == RAFT_VOTER) {
            replica_id = members->member[i].replica_id;
        }
    }
    if (replica_id == 0 && change->command.node_id != 0) {
        change_refuse(change, STATUS_NOT_FOUND);
        return;
    }
    /* Trying is not harmless: the shard takes no write until the leader gives up. */
    if (transfer_is_silent(request->answer.replica, replica_id)) {
        EDGE_FAIL(&change->edge, STATUS_NOT_FOUND, "node_id",
                  "the shard's leader hears nothing of node %s; souk cluster status "
                  "shows who is silent",
                  service_node_label(change->edge.service, change->command.node_id).text);
        return;
    }
    shard_request_transfer(request, replica_id);
    shard_request_send(request, transfer_done);
}

static void transfer_begin(struct cluster_change *change)
{
    shard_request_init(&change->request, &change->edge,
                       to_shard(change->command.shard_id));
    change->request.query =
        (struct replica_query){.kind = REPLICA_QUERY_STATUS, .at_leader = true};
    shard_request_send(&change->request, transfer_asked);
}

RPC_INTAKE(TransferLeader, cluster_change, change)
{
    TRY(cluster_shard_known(service, request->shard_id, problem));
    change->command = (struct directory_command){.shard_id = request->shard_id,
                                                 .node_id = request->node_id};
    change_guard(change, transfer_begin);
    return STATUS_OK;
}
