/* SPDX-License-Identifier: Apache-2.0 */
/* The peer port, and a member while it runs. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/rpc/rpc_server.h"
#include "server/node/cluster_private.h"
#include "server/node/conductor.h"
#include "server/node/descriptors.h"
#include "server/node/peer_tls.h"
#include "server/node/ports.h"
#include "server/node/roster.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

struct cluster *cluster_new(const struct settings *settings, struct rpc_threads *threads,
                            uint64_t memory_capacity_bytes)
{
    struct cluster *cluster = memory_zalloc(sizeof *cluster);
    cluster->settings = settings;
    cluster->threads = threads;
    cluster->peers = peers_new(settings, threads);
    cluster->memory_capacity_bytes = memory_capacity_bytes;
    peers_set_memory_capacity(cluster->peers, memory_capacity_bytes);
    directory_init(&cluster->directory);
    ASSERT(pthread_mutex_init(&cluster->lock, NULL) == 0);
    return cluster;
}

void cluster_free(struct cluster *cluster)
{
    if (cluster == NULL) {
        return;
    }
    conductor_free(cluster->conductor);
    rpc_server_free(cluster->server);
    peers_free(cluster->peers);
    rpc_tls_free(cluster->tls);
    directory_close(&cluster->directory);
    pthread_mutex_destroy(&cluster->lock);
    free(cluster);
}

/* --- The peer port ------------------------------------------------------------------- */

static enum status cluster_bind(struct cluster *cluster, uint16_t port,
                                struct problem *problem)
{
    struct rpc_server_options options;
    rpc_server_options_init(&options);
    options.address = cluster->settings->peer_listen;
    options.port = port;
    options.message_max_bytes = PEERS_MESSAGE_BYTES_MAX;
    options.arena_max_bytes = PEERS_ARENA_BYTES_MAX;
    options.queue_max_bytes = PEERS_STREAM_BYTES_MAX;
    options.reflection = false;
    options.tls = cluster->tls;
    options.threads = cluster->threads;
    cluster->server = rpc_server_new(&options);
    peers_register(cluster->peers, cluster->server);
    enum status status = rpc_server_start(cluster->server, problem);
    if (status != STATUS_OK) {
        rpc_server_free(cluster->server);
        cluster->server = NULL;
        return status;
    }
    cluster->peer_port = rpc_server_port(cluster->server);
    descriptors_exempt(DESCRIPTORS_PEER, cluster->peer_port);
    snprintf(cluster->identity.peer_address, sizeof cluster->identity.peer_address,
             "%.200s:%u",
             peer_tls_host(cluster->settings, cluster->settings->peer_listen),
             cluster->peer_port);
    return STATUS_OK;
}

enum status cluster_open_tls(struct cluster *cluster, struct problem *problem)
{
    if (cluster->tls == NULL) {
        TRY(peer_tls_open(cluster->settings, &cluster->tls, problem));
        peers_set_tls(cluster->peers, cluster->tls);
    }
    return STATUS_OK;
}

/* The port of the settings; else the one of the last time, so that the others find this
 * node again; else any. */
enum status cluster_open_port(struct cluster *cluster, struct problem *problem)
{
    const struct settings *settings = cluster->settings;
    if (cluster->server != NULL) {
        return STATUS_OK;
    }
    TRY(cluster_open_tls(cluster, problem));
    uint16_t wanted =
        settings->peer_port != 0 ? (uint16_t)settings->peer_port : cluster->peer_port;
    enum status status = cluster_bind(cluster, wanted, problem);
    if (status != STATUS_OK && settings->peer_port == 0 && wanted != 0) {
        status = cluster_bind(cluster, 0, problem);
    }
    if (status != STATUS_OK) {
        return problem_set(problem, STATUS_UNREACHABLE, "peer_port",
                           "cannot listen on %.100s:%u for other nodes: it is in use, or "
                           "not an address of this machine; choose with --peer-listen "
                           "and --peer-port (0: any)",
                           settings->peer_listen, wanted);
    }
    return STATUS_OK;
}

/* --- Replicas ------------------------------------------------------------------------ */

/* Which replica of the shard the disks have; 0: none. Before its first flush to the state
 * only the log knows it; the newest then, which came into the others' place. A state that
 * cannot be read stops whoever opens the replica. */
static uint64_t cluster_stored(const struct cluster *cluster, struct store *store,
                               struct log_store *log, uint64_t shard_id)
{
    struct log_bounds bounds;
    uint64_t stored = 0;
    size_t first;
    size_t count = directory_shard_places(&cluster->directory, shard_id, &first);
    if (replica_stored_id(store, shard_id, &stored) != STATUS_OK || stored != 0) {
        return stored;
    }
    for (size_t i = first; i < first + count; i++) {
        const struct directory_place *place = &cluster->directory.places[i];
        if (place->node_id == cluster->identity.node_id &&
            log_store_bounds(log, place->replica_id, &bounds) == STATUS_OK) {
            stored = place->replica_id;
        }
    }
    return stored;
}

/* Which replica of the shard this node runs, and whether the others would be a quorum
 * without it. */
static void cluster_place_one(const struct cluster *cluster, uint64_t stored,
                              struct runtime_shard *shard)
{
    const struct directory *directory = &cluster->directory;
    const struct directory_place *own =
        directory_own_place(directory, shard->shard_id, cluster->identity.node_id);
    bool reader = own != NULL && own->reader;
    uint32_t others =
        directory_voting_places(directory, shard->shard_id) - (own != NULL && !reader);
    shard->replica_id =
        directory_runs(directory, shard->shard_id, cluster->identity.node_id, stored);
    shard->gone_replica_id =
        directory_replica_gone(directory, stored) ||
                directory_replica_forgotten(directory, shard->shard_id, stored)
            ? stored
            : 0;
    shard->joins = shard->replica_id > DIRECTORY_SHARD_ID;
    shard->dispensable = shard->shard_id != DIRECTORY_SHARD_ID && (others > 1 || reader);
}

void cluster_place(const struct cluster *cluster, struct store *store,
                   struct log_store *log, struct runtime_shard *shards,
                   size_t *shard_count)
{
    shards[(*shard_count)++] = (struct runtime_shard){.shard_id = DIRECTORY_SHARD_ID,
                                                      .kind = REPLICA_DIRECTORY,
                                                      .replica_id = DIRECTORY_SHARD_ID,
                                                      .range_epoch = 1};
    for (size_t i = 0; i < *shard_count && cluster->directory.version > 0; i++) {
        cluster_place_one(
            cluster, cluster_stored(cluster, store, log, shards[i].shard_id), &shards[i]);
    }
}

const struct directory *cluster_first_directory(const struct cluster *cluster)
{
    return &cluster->directory;
}

const struct runtime_network *cluster_network(const struct cluster *cluster)
{
    return peers_network(cluster->peers);
}

/* --- Running ------------------------------------------------------------------------- */

/* A removed node hears of no sale and no erasure any more. It still serves its peers, whose
 * groups may need its vote to let it go. */
static void cluster_heed_removal(struct cluster *cluster,
                                 const struct directory *directory)
{
    if (directory_node_removed(directory, cluster->identity.node_id) &&
        !atomic_exchange(&cluster->removed, true)) {
        log_event(
            LOG_WARN, "this node was removed and serves no clients",
            LOG_STRING("next", "once no shard lists it, stop it and delete its folder"));
    }
    struct rpc_server *clients = atomic_load(&cluster->clients);
    if (clients != NULL && atomic_load(&cluster->removed)) {
        rpc_server_drain(clients);
    }
}

/* On the discovery thread. A node that was removed while it was down learns it only here. */
static void cluster_found_removed(void *context, const struct directory *directory,
                                  const struct probe_summary *summary)
{
    struct cluster *cluster = context;
    cluster_heed_removal(cluster, directory);
    if (cluster_should_rejoin(cluster, directory, summary)) {
        atomic_store(&cluster->restart, true);
    }
}

static void cluster_talk(struct cluster *cluster)
{
    if (!cluster->talking) {
        cluster->talking = true;
        peers_set_identity(cluster->peers, &cluster->identity);
        peers_start(cluster->peers, cluster->runtime);
        cluster->discovery =
            discovery_start(cluster->peers, cluster_found_removed, cluster);
    }
}

bool cluster_wants_restart(const struct cluster *cluster)
{
    return atomic_load(&cluster->restart);
}

void cluster_guard(struct cluster *cluster, struct rpc_server *clients)
{
    atomic_store(&cluster->clients, clients);
    cluster_heed_removal(cluster, &cluster->directory);
}

bool cluster_is_removed(const struct cluster *cluster)
{
    return atomic_load(&cluster->removed);
}

/* On a loop's thread. Without the file the node would not know at its next start which
 * replicas are its own: until there is room for it the old directory holds, and a disk that
 * fails stops the node. */
static bool cluster_changed(void *context, const struct directory *directory)
{
    struct cluster *cluster = context;
    enum status status = roster_write(file_system_posix(), folder_path(cluster->folder),
                                      cluster->peer_port, directory);
    if (status == STATUS_DISK_FULL || status == STATUS_OVERLOADED) {
        if (!cluster->behind) {
            cluster->behind = true; /* said once, not at every tick */
            log_event(LOG_WARN, "no room for the file cluster: changes of it wait",
                      LOG_STRING("dir", folder_path(cluster->folder)),
                      LOG_U64("version", directory->version), LOG_STATUS(status));
        }
        return false;
    }
    if (status != STATUS_OK) {
        runtime_give_up("cluster", "the file cluster was not written", status);
    }
    cluster->behind = false;
    cluster_heed_removal(cluster, directory);
    peers_set_directory(cluster->peers, directory);
    log_event(LOG_INFO, "the cluster has changed", LOG_U64("version", directory->version),
              LOG_U64("nodes", directory->node_count));
    return true;
}

/* On a loop's thread. */
static void cluster_counted(void *context, const struct tend_counted *counted)
{
    const struct cluster *cluster = context;
    peers_set_counted(cluster->peers, counted);
}

enum status cluster_run(struct cluster *cluster, struct runtime *runtime,
                        struct problem *problem)
{
    cluster->runtime = runtime;
    if (cluster_is_formed(cluster)) {
        TRY(cluster_open_port(cluster, problem));
        cluster_talk(cluster);
        peers_set_directory(cluster->peers, &cluster->directory);
    }
    const struct conductor_options options = {.runtime = runtime,
                                              .node_id = cluster->identity.node_id,
                                              .memory_capacity_bytes =
                                                  cluster->memory_capacity_bytes,
                                              .name = cluster->settings->name,
                                              .zone = cluster->settings->zone,
                                              .directory = &cluster->directory,
                                              .changed = cluster_changed,
                                              .counted = cluster_counted,
                                              .context = cluster};
    cluster->conductor = conductor_start(&options);
    return STATUS_OK;
}

static void cluster_client_address(const struct cluster *cluster,
                                   char out[static DIRECTORY_ADDRESS_BYTES_MAX + 1])
{
    snprintf(out, DIRECTORY_ADDRESS_BYTES_MAX + 1, "%.200s:%u",
             peer_tls_host(cluster->settings, cluster->settings->listen),
             cluster->client_port);
}

static enum status cluster_tell(struct cluster *cluster, struct problem *problem)
{
    char client_address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    const struct ports ports = {.client = cluster->client_port,
                                .peer = cluster->server != NULL ? cluster->peer_port : 0,
                                .admin = cluster->admin_port,
                                .http = cluster->http_port};
    TRY(ports_write(cluster->settings->dir, ports, problem));
    if (cluster->server != NULL) {
        cluster_client_address(cluster, client_address);
        conductor_set_addresses(cluster->conductor, cluster->identity.peer_address,
                                client_address);
    }
    return STATUS_OK;
}

enum status cluster_serving(struct cluster *cluster, uint16_t client_port,
                            uint16_t admin_port, uint16_t http_port,
                            struct problem *problem)
{
    ASSERT(pthread_mutex_lock(&cluster->lock) == 0);
    cluster->client_port = client_port;
    cluster->admin_port = admin_port;
    cluster->http_port = http_port;
    enum status status = cluster_tell(cluster, problem);
    pthread_mutex_unlock(&cluster->lock);
    if (status != STATUS_OK || !cluster->creating) {
        return status;
    }
    char client_address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    cluster_client_address(cluster, client_address);
    cluster->joined = true; /* others may know of this node from here on */
    return cluster_create(cluster, client_address, problem);
}

enum status cluster_begin(struct cluster *cluster, char *out_peer_address, size_t size,
                          struct problem *problem)
{
    ASSERT(pthread_mutex_lock(&cluster->lock) == 0);
    enum status status = cluster_open_port(cluster, problem);
    if (status == STATUS_OK) {
        cluster_talk(cluster);
        status = cluster_tell(cluster, problem);
        snprintf(out_peer_address, size, "%s", cluster->identity.peer_address);
    }
    pthread_mutex_unlock(&cluster->lock);
    return status;
}

bool cluster_is_formed(const struct cluster *cluster)
{
    return cluster->directory.version > 0 || cluster->creating;
}

bool cluster_is_creating(const struct cluster *cluster)
{
    return cluster->creating;
}

bool cluster_has_joined(const struct cluster *cluster)
{
    return cluster->joined;
}

void cluster_directory(struct cluster *cluster, struct directory *out)
{
    conductor_directory(cluster->conductor, out);
}

void cluster_set_desk(struct cluster *cluster, const struct shard_call_desk *desk)
{
    peers_set_desk(cluster->peers, desk);
}

bool cluster_connected(struct cluster *cluster, uint64_t node_id)
{
    return peers_connected(cluster->peers, node_id);
}

struct build_info cluster_build_of(struct cluster *cluster, uint64_t node_id)
{
    return peers_build_of(cluster->peers, node_id);
}

void cluster_name_of(struct cluster *cluster, uint64_t node_id,
                     char out[static SPEC_LABEL_BYTES_MAX + 1])
{
    peers_name_of(cluster->peers, node_id, out);
}

int64_t cluster_clock_error_ms(struct cluster *cluster)
{
    return peers_clock_error_ms(cluster->peers);
}

bool cluster_reaches(struct cluster *cluster, uint64_t node_id)
{
    return peers_reaches(cluster->peers, node_id);
}

size_t cluster_unreachable(struct cluster *cluster,
                           uint64_t out_node_ids[static DIRECTORY_NODES_MAX])
{
    return peers_unreachable(cluster->peers, out_node_ids);
}

void cluster_retreat(struct cluster *cluster)
{
    if (cluster->conductor != NULL) {
        conductor_retreat(cluster->conductor);
    }
}

void cluster_leave(struct cluster *cluster)
{
    if (cluster->talking) {
        discovery_stop(cluster->discovery);
        peers_stop(cluster->peers);
    }
    if (cluster->server != NULL) {
        rpc_server_stop(cluster->server, 0);
    }
}
