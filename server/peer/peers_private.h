/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of this folder share; stays in it. */
#ifndef SOUK_SERVER_PEER_PEERS_PRIVATE_H
#define SOUK_SERVER_PEER_PEERS_PRIVATE_H

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "proto/souk/internal/v1/peer.pb-c.h"
#include "server/peer/detour.h"
#include "server/peer/link.h"
#include "server/peer/peers.h"
#include "server/peer/presence.h"

enum {
    /* Nodes ever met by this process; those that left stay closed. */
    PEERS_LINKS_MAX = 16 * DIRECTORY_NODES_MAX,
    PEERS_MARKS_MAX = 80, /* what one turn of a loop may have sent something to */
};

/* Which replica lives where. */
struct peers_route {
    uint64_t replica_id;
    struct peer_link *link; /* NULL: on this node, or on none any more */
};

/* The second path to a node. The state belongs to the peers' thread. */
struct peers_detour {
    struct peer_link *link;
    struct detour state;
};

struct peers {
    const struct settings *settings;
    struct peers_identity identity;
    struct runtime_network network;
    struct runtime *runtime; /* set by peers_start */
    struct rpc_threads *threads;
    struct rpc_client *client;
    const struct rpc_tls *tls;
    _Atomic(const struct shard_call_desk *) desk;
    _Atomic(bool) open; /* between peers_start and peers_stop */
    _Atomic(enum peers_waiting) waiting;
    uint64_t instance;
    uint64_t memory_capacity_bytes;
    struct seeds seeds;

    pthread_mutex_t identities_lock; /* of the next four; nothing is locked under it */
    struct presence presence;
    struct presence direct_presence; /* of the streams that are not relayed */
    char contact[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    uint64_t contact_until_us;

    pthread_rwlock_t lock; /* of what follows */
    struct directory directory;
    struct peers_route *routes; /* ascending */
    size_t route_count;
    struct peer_link *links[PEERS_LINKS_MAX];
    struct peers_detour detours[PEERS_LINKS_MAX];
    size_t link_count;
    bool released[PEERS_LINKS_MAX]; /* that link: cut, its node was removed */
    /* Where the directory said last that its node is. */
    char said[PEERS_LINKS_MAX][DIRECTORY_ADDRESS_BYTES_MAX + 1];
    struct tend_counted counted;
    bool stopped; /* by peers_stop: nobody is met any more */

    pthread_t thread;
    sem_t wake;
    bool started;
};

/* On the peers' thread. True: all links rest (link_tick). */
bool paths_tick(struct peers *peers);

/* The service of the peer port. */
void peer_service_register(struct peers *peers, struct rpc_server *server);

void probe_serve(struct rpc_call *rpc, const Souk__Internal__V1__ProbeRequest *request,
                 void *context);

/* With the lock held. NULL: that node was never met. */
struct peer_link *peers_link_of_node(const struct peers *peers, uint64_t node_id);
/* The node is said to be at this address: used unless its link is connected. */
void peers_suggest_address(struct peers *peers, uint64_t node_id, const char *address);

/* identities.c; the first three are presence_open, presence_heard and presence_close. */
MUST_USE enum status peers_admit(struct peers *peers, struct presence_process process,
                                 bool relayed, struct problem *problem);
bool peers_heard(struct peers *peers, struct presence_process process, bool relayed);
void peers_dismiss(struct peers *peers, struct presence_process process, bool relayed);
bool peers_identity_taken(struct peers *peers, struct presence_process process);
/* Does a connected node have this name, other than the one with this id or (unless NULL) nonce? */
bool peers_name_taken(struct peers *peers, const char *name, uint64_t node_id,
                      const struct hash128 *nonce);
bool peers_same_cluster(const struct peers_identity *identity, struct slice cluster_id);
void peers_note_contact(struct peers *peers, const char *address);

/* Something was queued on a loop's thread that is to be sent at the end of its turn. The
 * object is released by `flush`. */
void peers_mark(void *object, void (*flush)(void *object));

/* Is this another node's greeting that may be answered? `problem` says why not. After OK,
 * peers_dismiss follows when the stream ends. */
struct peers_greeting {
    uint32_t version;
    struct slice cluster_id;
    uint64_t from_node_id;
    uint64_t to_node_id;
    uint32_t lane;
    const char *peer_address;
    uint64_t settings_digest;
    uint64_t instance;
    bool relayed;
};
MUST_USE enum status peers_check_greeting(struct peers *peers,
                                          const struct peers_greeting *greeting,
                                          struct problem *problem);

#endif
