/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of souk.v1.ClusterService and grpc.health.v1.Health. */
#include "client/include/souk/cluster.h"
#include "client/lib/call_rows.h"
#include "proto/grpc/health/v1/health.grpc-c.h"
#include "proto/souk/v1/cluster.grpc-c.h"

/* clang-format off */
API_DECODER(cluster_totals, ClusterTotals, souk_totals,
    (NUMBER, skus) (NUMBER, levels) (NUMBER, customers) (NUMBER, events) (NUMBER, movements)
    (NUMBER, units_on_hand) (NUMBER, holds_open))

API_DECODER(evidence_totals, EvidenceTotals, souk_evidence_totals,
    (NUMBER, sessions) (NUMBER, sessions_waiting) (NUMBER, postings) (NUMBER, memory_bytes))

API_DECODER(node, Node, souk_node,
    (NUMBER, node_id) (TEXT, address) (TEXT, version) (TIME, start_time) (NUMBER, ready)
    (TEXT, peer_address) (NUMBER, connected))

API_DECODER(replica, Replica, souk_replica,
    (NUMBER, replica_id) (NUMBER, node_id) (ENUM, role) (NUMBER, leader) (NUMBER, active)
    (NUMBER, durable_index) (NUMBER, lag) (NUMBER, leaving))

API_DECODER(shard, Shard, souk_shard,
    (EACH, replicas, replicas, replica_count, replica)
    (MESSAGE, totals, totals, cluster_totals) (MESSAGE, evidence, evidence, evidence_totals)
    (NUMBER, shard_id) (ENUM, table) (NUMBER, start_key) (NUMBER, end_key) (NUMBER, leader_node_id)
    (NUMBER, applied_index) (NUMBER, flushed_index) (TIME, log_time) (NUMBER, memory_bytes)
    (NUMBER, term) (NUMBER, commit_index) (NUMBER, from_leader))

CALL(cluster_get, cluster, GetCluster, get_cluster,
    souk_cluster_get_request, ,
    souk_cluster_get_reply,
    (EACH, nodes, nodes, node_count, node) (EACH, shards, shards, shard_count, shard)
    (MESSAGE, totals, totals, cluster_totals) (TEXT, cluster_id) (NUMBER, map_version));

API_DECODER(metric, Metric, souk_metric, (TEXT, name) (NUMBER, value) (NUMBER, sum_us))

API_DECODER(method_activity, MethodActivity, souk_method_activity,
    (NUMBERS, latencies, latencies, latency_count, UINT32_MAX)
    (TEXT, method) (NUMBER, ended) (NUMBER, refused) (NUMBER, took_us))

CALL(node_activity, cluster, GetNodeActivity, get_node_activity,
    souk_node_activity_request, ,
    souk_node_activity_reply,
    (EACH, metrics, metrics, metric_count, metric)
    (EACH, methods, methods, method_count, method_activity)
    (NUMBERS, latency_edges_us, latency_edges_us, latency_edge_count, UINT32_MAX)
    (NUMBER, node_id) (TIME, start_time) (NUMBER, clock_us) (TEXT, version));

CALL(cluster_init, cluster, InitCluster, init_cluster,
    souk_cluster_init_request, ,
    souk_cluster_init_reply, (TEXT, cluster_id) (NUMBER, node_id) (TEXT, peer_address));

CALL(node_remove, cluster, RemoveNode, remove_node,
    souk_node_remove_request, (NUMBER, node_id), souk_node_remove_reply, );

CALL(replica_add, cluster, AddReplica, add_replica,
    souk_replica_request, (NUMBER, shard_id) (NUMBER, node_id), souk_replica_reply, (NUMBER, replica_id));

CALL(replica_remove, cluster, RemoveReplica, remove_replica,
    souk_replica_request, (NUMBER, shard_id) (NUMBER, node_id), souk_replica_reply, (NUMBER, replica_id));

CALL(leader_transfer, cluster, TransferLeader, transfer_leader,
    souk_replica_request, (NUMBER, shard_id) (NUMBER, node_id), souk_replica_reply, );

API_DECODER(replica_digest, ReplicaDigest, souk_replica_digest,
    (NUMBER, replica_id) (NUMBER, node_id) (NUMBER, digest) (TEXT, reason))

CALL(shard_verify, cluster, VerifyShard, verify_shard,
    souk_shard_verify_request, (NUMBER, shard_id),
    souk_shard_verify_reply,
    (EACH, replicas, replicas, replica_count, replica_digest) (NUMBER, log_index) (NUMBER, agree));

MAPPED_CALL(health_check, grpc__health__v1__health__service, "Check", false,
    Grpc__Health__V1__HealthCheck, grpc__health__v1__health_check,
    souk_health_request, (TEXT, service),
    souk_health_reply,
    (VALUE, serving, in->status == GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING));
/* clang-format on */
