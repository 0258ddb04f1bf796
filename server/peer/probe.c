/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/probe.h"

#include <stdio.h>
#include <string.h>

#include "proto/souk/internal/v1/peer.grpc-c.h"
#include "server/peer/peers_private.h"
#include "server/runtime/thread.h"
#include "shard/base/assert.h"

#define PB(name) Souk__Internal__V1__##name

void probes_add(struct probes *probes, const char *address)
{
    if (address[0] == '\0' || probes->count == PROBE_TARGETS_MAX) {
        return;
    }
    for (size_t i = 0; i < probes->count; i++) {
        if (strcmp(probes->targets[i].address, address) == 0) {
            return;
        }
    }
    struct probe *probe = &probes->targets[probes->count++];
    *probe = (struct probe){.status = STATUS_UNREACHABLE, .why = ""};
    snprintf(probe->address, sizeof probe->address, "%s", address);
}

void probes_add_seeds(struct probes *probes, const struct seeds *seeds)
{
    for (size_t i = 0; i < seeds->count; i++) {
        probes_add(probes, seeds->addresses[i]);
    }
}

void probes_add_nodes(struct probes *probes, const struct directory *directory)
{
    for (uint32_t i = 0; i < directory->node_count; i++) {
        probes_add(probes, directory->nodes[i].peer_address);
    }
}

void probes_clear(struct probes *probes)
{
    for (size_t i = 0; i < probes->count; i++) {
        rpc_client_call_unref(probes->targets[i].call);
    }
    probes->count = 0;
}

/* --- Asking ---------------------------------------------------------------------------- */

struct probe_wait {
    struct probe *probe;
    struct rpc_channel *channel;
    sem_t *done;
};

static void probe_done(struct rpc_client_call *call, const PB(ProbeResponse) * response,
                       void *user)
{
    const struct probe_wait *wait = user;
    const struct rpc_status *status = rpc_client_call_status(call);
    wait->probe->status = status->status;
    wait->probe->why =
        status->message != NULL ? status->message : status_text(status->status);
    wait->probe->response = response;
    sem_post(wait->done);
}

/* A new channel each time, so that names are resolved anew. */
static void probe_start(struct probe_wait *wait, struct rpc_client *client,
                        const struct peers *peers, const struct probe_options *options)
{
    const struct rpc_call_options call = {.timeout_ms = options->timeout_ms};
    struct peers_identity identity = {0};
    char name[SPEC_LABEL_BYTES_MAX + 1];
    PB(ProbeRequest) request = SOUK__INTERNAL__V1__PROBE_REQUEST__INIT;
    struct rpc_channel_options channel;
    if (options->identity != NULL) {
        identity = *options->identity;
        request.cluster_id =
            (ProtobufCBinaryData){sizeof identity.cluster_id, identity.cluster_id};
    }
    snprintf(name, sizeof name, "%.63s", peers->settings->name);
    request.node_id = identity.node_id;
    request.instance = peers->instance;
    request.name = name;
    request.peer_address = identity.peer_address;
    request.directory_version = options->directory_version;
    rpc_channel_options_init(&channel);
    channel.tls = peers->tls;
    wait->channel = rpc_channel_open(client, wait->probe->address, &channel);
    souk__internal__v1__peer_service__probe__call(wait->channel, &request, &call,
                                                  probe_done, wait, &wait->probe->call);
}

void probes_run(struct probes *probes, const struct peers *peers,
                const struct probe_options *options)
{
    struct rpc_client *client = rpc_client_new_on(peers->threads);
    struct probe_wait waits[PROBE_TARGETS_MAX];
    size_t count = probes->count;
    sem_t done;
    int failed = sem_init(&done, 0, 0);
    ASSERT(failed == 0);
    for (size_t i = 0; i < count; i++) {
        waits[i] = (struct probe_wait){.probe = &probes->targets[i], .done = &done};
        probe_start(&waits[i], client, peers, options);
    }
    for (size_t ended = 0; ended < count;) {
        ended += thread_wait(&done, PEERS_TICK_MS);
        for (size_t i = 0; options->stop != NULL && *options->stop && i < count; i++) {
            rpc_client_call_cancel(probes->targets[i].call);
        }
    }
    for (size_t i = 0; i < count; i++) {
        rpc_channel_close(waits[i].channel);
    }
    rpc_client_free(client);
    sem_destroy(&done);
}

/* --- Reading the answers --------------------------------------------------------------- */

struct seed_view probe_view(const struct probe *probe)
{
    const PB(ProbeResponse) *response = probe->response;
    if (response == NULL) {
        /* Release 0.1 has no Probe, and opens its peer port only as a member or to join. */
        return (struct seed_view){
            .state = probe->status == STATUS_UNIMPLEMENTED ? SEED_MEMBER : SEED_SILENT};
    }
    if (response->node_id == 0) {
        return (struct seed_view){.state = SEED_WAITING,
                                  .instance = response->instance,
                                  .seeds_digest = response->seeds_digest,
                                  .has_store = response->has_store,
                                  .contacted = response->contacted_from[0] != '\0'};
    }
    return (struct seed_view){
        .state = SEED_MEMBER,
        .instance = response->instance,
        .cluster =
            hash64(slice_of(response->cluster_id.data, response->cluster_id.len), 0),
        .node_count = response->node_count};
}

const PB(ProbeResponse) *
    probe_of_member(const struct probe *probe, const struct peers_identity *identity)
{
    const PB(ProbeResponse) *response = probe->response;
    return response != NULL &&
                   peers_same_cluster(identity, slice_of(response->cluster_id.data,
                                                         response->cluster_id.len))
               ? response
               : NULL;
}

static void probe_take_directory(const PB(ProbeResponse) * response,
                                 struct directory *directory)
{
    struct directory theirs;
    directory_init(&theirs);
    if (response->directory.len > 0 &&
        directory_decode(slice_of(response->directory.data, response->directory.len),
                         &theirs) == STATUS_OK &&
        theirs.version > directory->version) {
        directory_copy(directory, &theirs);
    }
    directory_close(&theirs);
}

static bool probes_member_releases(const struct probes *probes,
                                   const struct peers_identity *identity, uint64_t member)
{
    for (size_t i = 0; i < probes->count; i++) {
        const PB(ProbeResponse) *response =
            probe_of_member(&probes->targets[i], identity);
        if (response != NULL && response->node_id == member) {
            return response->released;
        }
    }
    return false;
}

/* A drained node's replicas were let go before its removal. One that was removed by force may
 * still be part of a majority, and only the other replicas of each such shard know. */
static bool probes_released(const struct probes *probes,
                            const struct peers_identity *identity,
                            const struct directory *directory)
{
    for (size_t i = 0; i < directory->place_count; i++) {
        const struct directory_place *own = &directory->places[i];
        size_t first;
        if (own->node_id != identity->node_id || own->let_go ||
            own->shard_id == DIRECTORY_SHARD_ID) {
            continue;
        }
        size_t count = directory_shard_places(directory, own->shard_id, &first);
        for (size_t k = first; k < first + count; k++) {
            const struct directory_place *other = &directory->places[k];
            if (!other->leaving &&
                !probes_member_releases(probes, identity, other->node_id)) {
                return false;
            }
        }
    }
    return true;
}

struct probe_summary probes_summarize(const struct probes *probes,
                                      const struct peers_identity *identity,
                                      struct directory *directory)
{
    struct probe_summary summary = {0};
    bool answered = false;
    for (size_t i = 0; i < probes->count; i++) {
        const PB(ProbeResponse) *response =
            probe_of_member(&probes->targets[i], identity);
        if (response == NULL) {
            continue;
        }
        if (response->identity_in_use && !summary.original_answered) {
            summary.identity_in_use_at = probes->targets[i].address;
            summary.original_answered = response->node_id == identity->node_id;
        }
        answered = answered || response->node_id != identity->node_id;
        summary.name_in_use = summary.name_in_use || response->name_in_use;
        probe_take_directory(response, directory);
    }
    summary.removed = directory_node_removed(directory, identity->node_id);
    summary.released =
        summary.removed && answered && probes_released(probes, identity, directory);
    return summary;
}
