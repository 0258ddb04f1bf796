/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.ClusterService: what is asked of the cluster as a whole; cluster_change.c has what
 * changes it. */
#include "proto/souk/v1/cluster.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/cluster_conditions.h"
#include "server/service/cluster/cluster_spec.h"
#include "server/service/cluster/last_backup.h"
#include "server/service/convert/reply.h"
#include "shard/base/feature_level.h"
#include "shard/base/metric.h"
#include "shard/placement/directory.h"

enum {
    /* A shard whose leader does not answer for so long is told as this node has it. */
    CLUSTER_LEADER_WAIT_US = 1000 * 1000,
};

/*
 * Parts, n shards being the SKU table's, the customer table's and the directory's group:
 *     [0, n)    what their leaders say
 *     [n, 2n)   what the replicas here say, for those that no leader speaks for
 *     2n        the directory
 */
static unsigned cluster_shard_count(const struct shard_map *map)
{
    return shard_map_count(map, SHARD_MAP_SKU) +
           shard_map_count(map, SHARD_MAP_CUSTOMER) + 1;
}

/* NULL: the directory's group. */
static const struct shard_range *cluster_range(const struct shard_map *map, unsigned part,
                                               enum shard_map_table *out_table)
{
    unsigned skus = shard_map_count(map, SHARD_MAP_SKU);
    if (part + 1 == cluster_shard_count(map)) {
        return NULL;
    }
    *out_table = part < skus ? SHARD_MAP_SKU : SHARD_MAP_CUSTOMER;
    return shard_map_range(map, *out_table, part < skus ? part : part - skus);
}

static void cluster_add(Souk__V1__ClusterTotals *to, const Souk__V1__ClusterTotals *from)
{
    to->skus += from->skus;
    to->levels += from->levels;
    to->customers += from->customers;
    to->events += from->events;
    to->movements += from->movements;
    if (__builtin_add_overflow(to->units_on_hand, from->units_on_hand,
                               &to->units_on_hand)) {
        to->units_on_hand = INT64_MAX; /* none is below 0 */
    }
    to->holds_open += from->holds_open;
}

static Souk__V1__EvidenceTotals *cluster_evidence(const struct replica_status *status,
                                                  struct reply *reply)
{
    const struct evidence_counters *counters = &status->evidence;
    REPLY_BEGIN(reply, evidence, EvidenceTotals, evidence_totals);
    evidence->sessions = counters->sessions;
    evidence->sessions_waiting = counters->waiting;
    evidence->postings = counters->postings;
    evidence->memory_bytes = status->evidence_bytes; /* histories, too */
    return evidence;
}

static const struct raft_follower *cluster_follower(const struct replica_status *status,
                                                    uint64_t replica_id)
{
    for (uint32_t i = 0; i < status->follower_count; i++) {
        if (status->followers[i].replica_id == replica_id) {
            return &status->followers[i];
        }
    }
    return NULL;
}

static Souk__V1__Replica *cluster_replica(const struct replica_status *status,
                                          const struct raft_member *member,
                                          const struct directory *directory,
                                          struct reply *reply)
{
    const struct raft_follower *follower = cluster_follower(status, member->replica_id);
    const struct directory_place *place =
        directory_find_replica(directory, member->replica_id);
    REPLY_BEGIN(reply, replica, Replica, replica);
    replica->replica_id = member->replica_id;
    replica->node_id = member->node_id;
    replica->role = (Souk__V1__ReplicaRole)member->role; /* numbered alike */
    replica->leader = member->replica_id == status->leader_replica_id;
    replica->leaving = place != NULL && place->leaving;
    replica->reader = place != NULL && place->reader;
    if (member->replica_id == status->replica_id) {
        replica->active = true;
        replica->durable_index = status->durable_index;
    } else if (follower != NULL) {
        replica->active = follower->active;
        replica->durable_index = follower->match;
    } else {
        return replica; /* only a leader knows how far others are */
    }
    if (status->last_index > replica->durable_index) {
        replica->lag = status->last_index - replica->durable_index;
    }
    return replica;
}

static void cluster_replicas(const struct replica_status *status,
                             const struct directory *directory, struct reply *reply,
                             Souk__V1__Shard *shard)
{
    const struct raft_members *members = &status->members;
    REPLY_ROOM(reply, shard->replicas, members->count);
    for (uint32_t i = 0; i < members->count && !reply->failed; i++) {
        shard->replicas[shard->n_replicas] =
            cluster_replica(status, &members->member[i], directory, reply);
        shard->n_replicas += shard->replicas[shard->n_replicas] != NULL;
        if (members->member[i].replica_id == status->leader_replica_id) {
            shard->leader_node_id = members->member[i].node_id;
        }
    }
}

static Souk__V1__ClusterTotals *cluster_counters(const struct replica_status *status,
                                                 struct reply *reply,
                                                 Souk__V1__Shard *shard)
{
    REPLY_BEGIN(reply, totals, ClusterTotals, cluster_totals);
    if (status->kind == REPLICA_SKU) {
        const struct inventory_counters *counters = &status->inventory;
        shard->memory_bytes = counters->memory_bytes;
        totals->skus = counters->skus;
        totals->levels = counters->levels;
        totals->movements = counters->movements;
        totals->units_on_hand = counters->units_on_hand;
        totals->holds_open = counters->holds_open;
    } else if (status->kind == REPLICA_CUSTOMER) {
        const struct customer_counters *counters = &status->customer;
        shard->memory_bytes = counters->memory_bytes;
        totals->customers = counters->customers;
        totals->events = counters->events;
        shard->evidence = cluster_evidence(status, reply);
    }
    return totals;
}

/* Of a shard that no replica answers for, the directory still says where it is to be. */
static void cluster_planned(const struct directory *directory, uint64_t shard_id,
                            enum shard_map_table table, struct replica_status *out)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    *out =
        (struct replica_status){.kind = shard_id == DIRECTORY_SHARD_ID ? REPLICA_DIRECTORY
                                        : table == SHARD_MAP_SKU       ? REPLICA_SKU
                                                                 : REPLICA_CUSTOMER};
    for (size_t i = first; i < first + count && out->members.count < RAFT_MEMBERS_MAX;
         i++) {
        const struct directory_place *place = &directory->places[i];
        if (!place->leaving) {
            out->members.member[out->members.count++] = (struct raft_member){
                .replica_id = place->replica_id, .node_id = place->node_id};
        }
    }
}

static Souk__V1__Shard *cluster_shard(const struct edge_many *many, unsigned place,
                                      const struct directory *directory,
                                      struct reply *reply)
{
    const struct service *service = many->edge.service;
    unsigned shards = cluster_shard_count(service->map);
    bool led = many->scatter.parts[place]->call.status == STATUS_OK;
    const struct shard_request *part = many->scatter.parts[led ? place : place + shards];
    enum shard_map_table table = SHARD_MAP_SKU;
    const struct shard_range *range = cluster_range(service->map, place, &table);
    struct replica_status planned;
    const struct replica_status *status = part->answer.replica;
    if (part->call.status != STATUS_OK) {
        cluster_planned(directory, part->call.shard_id, table, &planned);
        status = &planned;
    }
    REPLY_BEGIN(reply, shard, Shard, shard);
    shard->shard_id = part->call.shard_id;
    shard->table = (Souk__V1__ShardTable)status->kind; /* numbered alike */
    if (range != NULL) {
        shard->start_key = range->start;
        shard->end_key = range->end;
    }
    shard->applied_index = status->applied_index;
    shard->flushed_index = status->flushed_index;
    shard->commit_index = status->commit_index;
    shard->term = status->term;
    shard->log_time = reply_time(reply, status->log_time_ms);
    shard->from_leader = led;
    cluster_replicas(status, directory, reply, shard);
    shard->totals = cluster_counters(status, reply, shard);
    return shard->totals != NULL ? shard : NULL;
}

/* --- Nodes --------------------------------------------------------------------------- */

static Souk__V1__Node *cluster_node(const struct service *service, uint64_t node_id,
                                    const struct directory_node *known,
                                    struct reply *reply)
{
    const struct service_options *options = &service->options;
    REPLY_BEGIN(reply, node, Node, node);
    node->node_id = node_id;
    node->connected =
        node_id == options->node_id ||
        (options->connected != NULL && options->connected(options->user, node_id));
    const struct build_info build = node_id == options->node_id
                                        ? *build_info()
                                        : options->build_of(options->user, node_id);
    node->version = reply_string(reply, build.version);
    node->commit = reply_string(reply, build.commit);
    if (known != NULL) {
        node->address = reply_string(reply, known->client_address);
        node->peer_address = reply_string(reply, known->peer_address);
    }
    if (node_id == options->node_id) {
        node->address = reply_string(reply, service->address);
        node->start_time = reply_time(reply, options->start_ms);
        node->ready = options->ready(options->user);
    } else {
        node->ready = node->connected;
    }
    return node;
}

static void cluster_nodes(const struct service *service,
                          const struct directory *directory, struct reply *reply,
                          Souk__V1__GetClusterResponse *response)
{
    size_t count = directory->node_count;
    REPLY_ROOM(reply, response->nodes, count);
    if (count == 0 && !reply->failed) {
        response->nodes[response->n_nodes++] =
            cluster_node(service, service->options.node_id, NULL, reply);
    }
    for (size_t i = 0; i < count && !reply->failed; i++) {
        response->nodes[response->n_nodes++] = cluster_node(
            service, directory->nodes[i].node_id, &directory->nodes[i], reply);
    }
}

/* A node that hangs keeps its connections; but no leader hears its replicas. Where no
 * leader speaks of a node, it is `presumed`. */
static bool cluster_hears(const Souk__V1__GetClusterResponse *response, uint64_t node_id,
                          bool presumed)
{
    bool missed = false;
    for (size_t s = 0; s < response->n_shards; s++) {
        const Souk__V1__Shard *shard = response->shards[s];
        for (size_t r = 0; shard->from_leader && r < shard->n_replicas; r++) {
            const Souk__V1__Replica *replica = shard->replicas[r];
            if (replica->node_id == node_id && replica->active) {
                return true;
            }
            missed = missed || replica->node_id == node_id;
        }
    }
    return presumed && !missed;
}

/* --- The call ------------------------------------------------------------------------ */

static void cluster_reply(struct edge_many *many, const struct directory *directory)
{
    const struct service *service = many->edge.service;
    struct reply reply = {.arena = many->edge.arena};
    unsigned shards = cluster_shard_count(service->map);
    Souk__V1__GetClusterResponse response = SOUK__V1__GET_CLUSTER_RESPONSE__INIT;
    Souk__V1__ClusterTotals totals = SOUK__V1__CLUSTER_TOTALS__INIT;
    response.cluster_id = reply_string(&reply, service->cluster_id);
    response.map_version = service->map->version;
    response.feature_level = service_cluster_level(service);
    response.newest_feature_level = FEATURE_LEVEL_NEWEST;
    response.last_backup = last_backup_get(service->last_backup, reply.arena);
    cluster_nodes(service, directory, &reply, &response);
    response.totals = &totals;
    REPLY_ROOM(&reply, response.shards, shards);
    /* The directory's group is a shard only where there is a cluster. */
    unsigned shown = directory->version > 0 ? shards : shards - 1;
    for (unsigned p = 0; p < shown && !reply.failed; p++) {
        response.shards[p] = cluster_shard(many, p, directory, &reply);
        if (response.shards[p] != NULL) {
            cluster_add(&totals, response.shards[p]->totals);
            response.n_shards++;
        }
    }
    if (reply.failed) {
        edge_fail_memory(&many->edge);
        return;
    }
    for (size_t i = 0; i < response.n_nodes; i++) {
        Souk__V1__Node *node = response.nodes[i];
        bool is_self = node->node_id == service->options.node_id;
        node->ready = node->ready && cluster_hears(&response, node->node_id, is_self);
    }
    edge_reply(&many->edge, NULL, &response.base);
}

static void cluster_got(struct edge_many *many)
{
    struct directory directory;
    if (!edge_failed(&many->edge, shard_request_directory(
                                      many->scatter.parts[many->scatter.part_count - 1],
                                      &directory))) {
        cluster_reply(many, &directory);
    }
    directory_close(&directory);
}

void cluster_ask_groups(struct scatter *scatter, bool at_leader)
{
    const struct shard_map *map = scatter->edge->service->map;
    for (unsigned p = 0; p < cluster_shard_count(map); p++) {
        enum shard_map_table table;
        const struct shard_range *range = cluster_range(map, p, &table);
        scatter_add(scatter, range != NULL ? to_shard(range->shard_id) : to_metadata())
            ->query =
            (struct replica_query){.kind = REPLICA_QUERY_STATUS, .at_leader = at_leader};
    }
}

RPC_INTAKE(GetCluster, edge_many, many)
{
    if (request->conditions_only) {
        cluster_get_conditions(many);
        return STATUS_OK;
    }
    uint64_t wait_us = service_now().monotonic_us + CLUSTER_LEADER_WAIT_US;
    if (wait_us < edge->deadline_us) {
        edge->deadline_us = wait_us;
    }
    cluster_ask_groups(&many->scatter, true);
    cluster_ask_groups(&many->scatter, false);
    scatter_add(&many->scatter, to_metadata())->query.kind = REPLICA_QUERY_DIRECTORY;
    edge_many_submit(many, cluster_got);
    return STATUS_OK;
}

/* --- One node's activity ------------------------------------------------------------- */

static void activity_metrics(struct reply *reply, Souk__V1__GetNodeActivityResponse *out)
{
    REPLY_ARRAY(reply, out->metrics, METRIC_COUNT);
    for (unsigned i = 0; i < METRIC_COUNT && !reply->failed; i++) {
        Souk__V1__Metric *each = out->metrics[out->n_metrics++];
        souk__v1__metric__init(each);
        each->name = reply_string(reply, metric_name((enum metric)i));
        each->value = metric_value((enum metric)i);
        each->sum_us = metric_sum_us((enum metric)i);
    }
}

static Souk__V1__MethodActivity *activity_method(struct reply *reply,
                                                 const struct rpc_method_count *count)
{
    REPLY_BEGIN(reply, method, MethodActivity, method_activity);
    method->method = reply_string(reply, count->path + 1);
    method->ended = count->ended;
    method->refused = count->refused;
    method->took_us = count->took_us;
    method->latencies = reply_alloc(reply, sizeof count->buckets);
    if (method->latencies != NULL) {
        memcpy(method->latencies, count->buckets, sizeof count->buckets);
        method->n_latencies = METRIC_BUCKETS;
    }
    return method;
}

static void activity_methods(const struct rpc_server *server, struct reply *reply,
                             Souk__V1__GetNodeActivityResponse *out)
{
    struct rpc_method_count count;
    size_t methods = 0;
    while (rpc_server_count(server, methods, &count)) {
        methods++;
    }
    REPLY_ROOM(reply, out->methods, methods);
    for (size_t i = 0; i < methods && !reply->failed; i++) {
        if (rpc_server_count(server, i, &count) && count.ended > 0) {
            out->methods[out->n_methods++] = activity_method(reply, &count);
        }
    }
}

RPC_INTAKE(GetNodeActivity, edge_local, local)
{
    Souk__V1__GetNodeActivityResponse response =
        SOUK__V1__GET_NODE_ACTIVITY_RESPONSE__INIT;
    uint64_t edges_us[METRIC_BUCKETS];
    struct reply reply = {.arena = edge->arena};
    for (unsigned i = 0; i < METRIC_BUCKETS; i++) {
        edges_us[i] = metric_bucket_max_us(i);
    }
    response.node_id = service->options.node_id;
    response.start_time = reply_time(&reply, service->options.start_ms);
    response.version = reply_string(&reply, build_info()->version);
    response.clock_us = service_now().monotonic_us;
    response.latency_edges_us = edges_us;
    response.n_latency_edges_us = METRIC_BUCKETS;
    activity_metrics(&reply, &response);
    activity_methods(service->server, &reply, &response);
    edge_reply(edge, &reply, &response.base);
    return STATUS_OK;
}
