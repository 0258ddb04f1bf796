/* SPDX-License-Identifier: Apache-2.0 */
/* PeerService.Probe: tells a caller who this node is and what it knows about the caller. */
#include <stdio.h>
#include <string.h>

#include "proto/souk/internal/v1/peer.grpc-c.h"
#include "server/peer/peers_private.h"
#include "server/runtime/system_clock.h"

#define PB(name) Souk__Internal__V1__##name

/* A response with the memory that it points to. */
struct probe_reply {
    PB(ProbeResponse) response;
    PB(NodeAddress) nodes[DIRECTORY_NODES_MAX];
    PB(NodeAddress) * node_pointers[DIRECTORY_NODES_MAX];
    char addresses[DIRECTORY_NODES_MAX][DIRECTORY_ADDRESS_BYTES_MAX + 1];
    char contacted_from[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    uint8_t cluster_id[PEERS_CLUSTER_ID_BYTES];
    struct buffer directory;
};

/* Only addresses that work now: this node's, and those of its connected links. */
static void probe_list_addresses(struct peers *peers, struct probe_reply *reply)
{
    reply->response.addresses = reply->node_pointers;
    for (uint32_t i = 0; i < peers->directory.node_count; i++) {
        uint64_t node_id = peers->directory.nodes[i].node_id;
        struct peer_link *link = peers_link_of_node(peers, node_id);
        size_t at = reply->response.n_addresses;
        if (node_id == peers->identity.node_id) {
            memcpy(reply->addresses[at], peers->identity.peer_address,
                   sizeof reply->addresses[at]);
        } else if (link != NULL && link_connected(link)) {
            link_address(link, reply->addresses[at]);
        } else {
            continue;
        }
        souk__internal__v1__node_address__init(&reply->nodes[at]);
        reply->nodes[at].node_id = node_id;
        reply->nodes[at].peer_address = reply->addresses[at];
        reply->node_pointers[at] = &reply->nodes[at];
        reply->response.n_addresses++;
    }
}

/* For a caller of the same cluster. */
static void probe_tell_member(struct peers *peers, const PB(ProbeRequest) * request,
                              struct probe_reply *reply)
{
    PB(ProbeResponse) *response = &reply->response;
    const struct presence_process caller = {request->node_id, request->instance};
    response->identity_in_use = peers_identity_taken(peers, caller);
    response->name_in_use =
        peers_name_taken(peers, request->name, request->node_id, NULL);
    if (!response->identity_in_use) {
        peers_suggest_address(peers, request->node_id, request->peer_address);
    }
    pthread_rwlock_rdlock(&peers->lock);
    response->released = directory_node_removed(&peers->directory, request->node_id) &&
                         peers->counted.version >= peers->directory.version &&
                         !tend_counts(&peers->counted, request->node_id);
    if (peers->directory.version > request->directory_version) {
        directory_encode(&peers->directory, &reply->directory);
        response->directory =
            (ProtobufCBinaryData){reply->directory.size, reply->directory.data};
    }
    probe_list_addresses(peers, reply);
    pthread_rwlock_unlock(&peers->lock);
}

/* False while the node is neither a running member nor waiting for a cluster. */
static bool probe_fill(struct peers *peers, const PB(ProbeRequest) * request,
                       struct probe_reply *reply)
{
    PB(ProbeResponse) *response = &reply->response;
    response->instance = peers->instance;
    if (!atomic_load(&peers->open)) {
        if (request->node_id != 0) {
            peers_note_contact(peers, request->peer_address);
        }
        peers_contact(peers, reply->contacted_from);
        response->contacted_from = reply->contacted_from;
        response->seeds_digest = peers->seeds.digest;
        enum peers_waiting waiting = atomic_load(&peers->waiting);
        response->has_store = waiting == PEERS_WAITING_WITH_STORE;
        return waiting != PEERS_NOT_WAITING;
    }
    memcpy(reply->cluster_id, peers->identity.cluster_id, sizeof reply->cluster_id);
    response->cluster_id =
        (ProtobufCBinaryData){sizeof reply->cluster_id, reply->cluster_id};
    response->node_id = peers->identity.node_id;
    pthread_rwlock_rdlock(&peers->lock);
    response->node_count = peers->directory.node_count;
    pthread_rwlock_unlock(&peers->lock);
    if (peers_same_cluster(&peers->identity,
                           slice_of(request->cluster_id.data, request->cluster_id.len))) {
        probe_tell_member(peers, request, reply);
    }
    return response->node_count > 0;
}

void probe_serve(struct rpc_call *rpc, const PB(ProbeRequest) * request, void *context)
{
    struct probe_reply reply = {.response = SOUK__INTERNAL__V1__PROBE_RESPONSE__INIT};
    struct problem problem;
    buffer_init(&reply.directory);
    if (probe_fill(context, request, &reply)) {
        souk__internal__v1__peer_service__probe__reply(rpc, &reply.response);
    } else {
        problem_set(&problem, STATUS_DRAINING, "", "this node is starting or stopping");
        rpc_call_fail(rpc, &problem);
    }
    buffer_close(&reply.directory);
}
