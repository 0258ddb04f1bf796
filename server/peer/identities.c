/* SPDX-License-Identifier: Apache-2.0 */
/* What a node knows about the processes behind other nodes: who holds which identity and name,
 * and which unknown member made contact last. */
#include <stdio.h>
#include <string.h>

#include "server/peer/peers_private.h"
#include "server/runtime/system_clock.h"

enum {
    PEERS_CONTACT_US =
        10 * 1000 * 1000, /* members that miss a node call far more often */
};

bool peers_same_cluster(const struct peers_identity *identity, struct slice cluster_id)
{
    return cluster_id.size == PEERS_CLUSTER_ID_BYTES &&
           memcmp(cluster_id.data, identity->cluster_id, PEERS_CLUSTER_ID_BYTES) == 0;
}

uint64_t peers_instance(const struct peers *peers)
{
    return peers->instance;
}

void peers_set_waiting(struct peers *peers, enum peers_waiting waiting)
{
    atomic_store(&peers->waiting, waiting);
}

enum status peers_admit(struct peers *peers, struct presence_process process,
                        bool relayed, struct problem *problem)
{
    uint64_t now_us = system_clock_monotonic_us();
    pthread_mutex_lock(&peers->identities_lock);
    bool admitted = process.node_id != peers->identity.node_id &&
                    presence_open(&peers->presence, process, now_us);
    if (admitted && !relayed) {
        (void)presence_open(&peers->direct_presence, process, now_us);
    }
    pthread_mutex_unlock(&peers->identities_lock);
    if (admitted) {
        return STATUS_OK;
    }
    char name[SPEC_LABEL_BYTES_MAX + 1];
    peers_name_of(peers, process.node_id, name);
    return problem_set(problem, STATUS_ALREADY_EXISTS, "from_node_id",
                       "another process is connected as node %s; never start a copy of "
                       "a member's data directory",
                       name);
}

bool peers_heard(struct peers *peers, struct presence_process process, bool relayed)
{
    uint64_t now_us = system_clock_monotonic_us();
    pthread_mutex_lock(&peers->identities_lock);
    bool holds = presence_heard(&peers->presence, process, now_us);
    if (!relayed) {
        (void)presence_heard(&peers->direct_presence, process, now_us);
    }
    pthread_mutex_unlock(&peers->identities_lock);
    return holds;
}

void peers_dismiss(struct peers *peers, struct presence_process process, bool relayed)
{
    pthread_mutex_lock(&peers->identities_lock);
    presence_close(&peers->presence, process);
    if (!relayed) {
        presence_close(&peers->direct_presence, process);
    }
    pthread_mutex_unlock(&peers->identities_lock);
}

bool peers_identity_taken(struct peers *peers, struct presence_process process)
{
    if (process.node_id == peers->identity.node_id) {
        return process.instance != peers->instance;
    }
    pthread_mutex_lock(&peers->identities_lock);
    bool taken = presence_taken(&peers->presence, process, system_clock_monotonic_us());
    pthread_mutex_unlock(&peers->identities_lock);
    return taken;
}

bool peers_name_taken(struct peers *peers, const char *name, uint64_t node_id,
                      const struct hash128 *nonce)
{
    uint64_t holder = 0;
    pthread_rwlock_rdlock(&peers->lock);
    const struct directory_node *node = directory_find_name(&peers->directory, name);
    if (node != NULL && node->name[0] != '\0' && node->node_id != node_id &&
        (nonce == NULL || memcmp(nonce, &node->nonce, sizeof *nonce) != 0)) {
        holder = node->node_id;
    }
    pthread_rwlock_unlock(&peers->lock);
    return holder != 0 &&
           peers_identity_taken(peers, (struct presence_process){.node_id = holder});
}

void peers_note_contact(struct peers *peers, const char *address)
{
    if (address[0] == '\0' || strlen(address) > DIRECTORY_ADDRESS_BYTES_MAX) {
        return;
    }
    pthread_mutex_lock(&peers->identities_lock);
    snprintf(peers->contact, sizeof peers->contact, "%s", address);
    peers->contact_until_us = system_clock_monotonic_us() + PEERS_CONTACT_US;
    pthread_mutex_unlock(&peers->identities_lock);
}

void peers_contact(struct peers *peers, char out[static DIRECTORY_ADDRESS_BYTES_MAX + 1])
{
    pthread_mutex_lock(&peers->identities_lock);
    bool recent = system_clock_monotonic_us() < peers->contact_until_us;
    snprintf(out, sizeof peers->contact, "%s", recent ? peers->contact : "");
    pthread_mutex_unlock(&peers->identities_lock);
}
