/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/discovery.h"

#include <stdlib.h>

#include "server/peer/peers_private.h"
#include "server/runtime/thread.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    DISCOVERY_PAUSE_FIRST_MS = 250, /* doubles while members stay missing */
    DISCOVERY_PAUSE_MAX_MS = 2000,
    DISCOVERY_TIMEOUT_MS = 3000,
};

struct discovery {
    struct peers *peers;
    discovery_removed *removed;
    void *context;
    pthread_t thread;
    sem_t wake;
    _Atomic(bool) stop;
    /* The thread's. */
    struct directory directory;
    struct probes probes;
    uint32_t rounds;
};

/* Adds no target while the cluster is whole. */
static void discovery_choose(struct discovery *discovery)
{
    struct peers *peers = discovery->peers;
    struct directory *directory = &discovery->directory;
    char contact[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    pthread_rwlock_rdlock(&peers->lock);
    if (peers->directory.version > directory->version) {
        directory_copy(directory, &peers->directory);
    }
    pthread_rwlock_unlock(&peers->lock);
    peers_contact(peers, contact);
    bool removed = directory_node_removed(directory, peers->identity.node_id);
    bool whole = !removed && contact[0] == '\0';
    pthread_rwlock_rdlock(&peers->lock);
    for (uint32_t i = 0; i < directory->node_count; i++) {
        uint64_t node_id = directory->nodes[i].node_id;
        struct peer_link *link = peers_link_of_node(peers, node_id);
        whole = whole && (node_id == peers->identity.node_id ||
                          (link != NULL && link_connected(link)));
    }
    pthread_rwlock_unlock(&peers->lock);
    if (whole || directory->node_count == 0) {
        return;
    }
    probes_add_seeds(&discovery->probes, &peers->seeds);
    probes_add(&discovery->probes, contact);
    probes_add(
        &discovery->probes,
        directory->nodes[discovery->rounds++ % directory->node_count].peer_address);
    if (removed) {
        probes_add_nodes(&discovery->probes, directory);
    }
}

static void discovery_ask(struct discovery *discovery)
{
    struct peers *peers = discovery->peers;
    struct probes *probes = &discovery->probes;
    const struct probe_options options = {.identity = &peers->identity,
                                          .directory_version =
                                              discovery->directory.version,
                                          .timeout_ms = DISCOVERY_TIMEOUT_MS,
                                          .stop = &discovery->stop};
    probes_run(probes, peers, &options);
    struct probe_summary summary =
        probes_summarize(probes, &peers->identity, &discovery->directory);
    if (discovery->directory.version > options.directory_version) {
        peers_set_directory(peers, &discovery->directory);
    }
    for (size_t i = 0; i < probes->count; i++) {
        const Souk__Internal__V1__ProbeResponse *response =
            probe_of_member(&probes->targets[i], &peers->identity);
        for (size_t k = 0; response != NULL && k < response->n_addresses; k++) {
            peers_suggest_address(peers, response->addresses[k]->node_id,
                                  response->addresses[k]->peer_address);
        }
    }
    if (summary.removed) {
        discovery->removed(discovery->context, &discovery->directory, &summary);
    }
    probes_clear(probes);
}

static void *discovery_run(void *context)
{
    struct discovery *discovery = context;
    unsigned pause_ms = DISCOVERY_PAUSE_FIRST_MS;
    while (!thread_wait(&discovery->wake, pause_ms)) {
        discovery_choose(discovery);
        if (discovery->probes.count == 0) {
            pause_ms = DISCOVERY_PAUSE_FIRST_MS;
            continue;
        }
        discovery_ask(discovery);
        pause_ms = pause_ms < DISCOVERY_PAUSE_MAX_MS ? pause_ms * 2 : pause_ms;
    }
    return NULL;
}

struct discovery *discovery_start(struct peers *peers, discovery_removed *removed,
                                  void *context)
{
    struct discovery *discovery = memory_zalloc(sizeof *discovery);
    int failed = sem_init(&discovery->wake, 0, 0);
    ASSERT(failed == 0);
    discovery->peers = peers;
    discovery->removed = removed;
    discovery->context = context;
    directory_init(&discovery->directory);
    thread_start(&discovery->thread, "souk-discovery", discovery_run, discovery);
    return discovery;
}

void discovery_stop(struct discovery *discovery)
{
    if (discovery == NULL) {
        return;
    }
    atomic_store(&discovery->stop, true);
    sem_post(&discovery->wake);
    pthread_join(discovery->thread, NULL);
    sem_destroy(&discovery->wake);
    directory_close(&discovery->directory);
    free(discovery);
}
