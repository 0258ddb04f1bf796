/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The other nodes of the cluster: links to them, and the peer service through which they
 * reach this one. It knows from the directory who lives where, carries what replicas and
 * calls have to say, and decides nothing.
 *
 *     peers_new                       before the runtime
 *     peers_register(server)          the peer port's server, before it starts
 *     runtime_start(peers_network)    replicas may speak; nobody is connected
 *     peers_start(runtime)            from here on others are heard, and called
 *     peers_stop                      all calls under way are given back
 *     runtime_stop; server stopped; peers_free
 *
 * Threads: one of its own, which connects again and looks for late calls; functions are for
 * any thread unless said else.
 */
#ifndef SOUK_SERVER_PEER_PEERS_H
#define SOUK_SERVER_PEER_PEERS_H

#include <stdbool.h>
#include <stdint.h>

#include "server/host/tend.h"
#include "server/peer/seeds.h"
#include "server/runtime/runtime.h"
#include "shard/base/build_info.h"
#include "shard/base/hash.h"
#include "shard/base/secret.h"
#include "shard/base/setting.h"
#include "shard/placement/directory.h"

struct peers;
struct rpc_server;
struct rpc_threads;
struct rpc_tls;

enum {
    PEERS_VERSION = 2, /* of what nodes say to each other; others are refused */
    PEERS_CLUSTER_ID_BYTES = 16,
    PEERS_TICK_MS = 50,
    PEERS_JOIN_TRY_MS = 5000, /* one try of joining */
    /* Of the peer port's server: a frame may hold one entry, or one answer, of any size. */
    PEERS_MESSAGE_BYTES_MAX = 64 << 20,
    PEERS_ARENA_BYTES_MAX = 192 << 20,
    PEERS_STREAM_BYTES_MAX = 1 << 20, /* packed and handed to the transport, per lane */
};

/* Who this node is. */
struct peers_identity {
    uint8_t cluster_id[PEERS_CLUSTER_ID_BYTES];
    uint64_t hash_seed;
    uint64_t node_id;
    uint32_t sku_shards;
    uint32_t customer_shards;
    struct cluster_secrets secrets;
    uint64_t pseudonym_mask;      /* as in folder_identity */
    uint32_t first_feature_level; /* at which the cluster was created */
    uint64_t settings_digest;     /* peers_settings_digest */
    char peer_address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
};

/* Of the settings that decide what replicas store: equal on all nodes. */
uint64_t peers_settings_digest(const struct settings *settings);

/* Answers of other nodes come on one of the threads, which outlive it. */
struct peers *peers_new(const struct settings *settings, struct rpc_threads *threads);
/* How links are secured; NULL: plain text. Before peers_start; outlives the peers. */
void peers_set_tls(struct peers *peers, const struct rpc_tls *tls);
/* Before peers_register. Copied. */
void peers_set_seeds(struct peers *peers, const struct seeds *seeds);
/* Before peers_start: does this node wait for a cluster to be created? Probes are told so. */
enum peers_waiting {
    PEERS_NOT_WAITING,
    PEERS_WAITING_EMPTY,
    PEERS_WAITING_WITH_STORE,
};
void peers_set_waiting(struct peers *peers, enum peers_waiting waiting);
/* Names this process among all that ever ran; never 0. */
uint64_t peers_instance(const struct peers *peers);
/* The address of a member that this node does not know and that made contact recently, or "". */
void peers_contact(struct peers *peers, char out[static DIRECTORY_ADDRESS_BYTES_MAX + 1]);
void peers_register(struct peers *peers, struct rpc_server *server);
/* Once it is known, before peers_start. Copied. */
void peers_set_identity(struct peers *peers, const struct peers_identity *identity);
const struct peers_identity *peers_identity(const struct peers *peers);
/* Borrowed. Its functions are for loops' threads. */
const struct runtime_network *peers_network(struct peers *peers);
void peers_start(struct peers *peers, struct runtime *runtime);
/* Until there is one, questions to this node are UNREACHABLE. Borrowed. */
void peers_set_desk(struct peers *peers, const struct shard_call_desk *desk);
void peers_stop(struct peers *peers);
void peers_free(struct peers *peers); /* NULL is fine */

/* Who lives where, as far as it is known now: new nodes are connected, and those that are
 * gone are left once no group counts on them. Copied. */
void peers_set_directory(struct peers *peers, const struct directory *directory);

/* Removed nodes that groups here still count on: they stay connected until none does.
 * Copied. */
void peers_set_counted(struct peers *peers, const struct tend_counted *counted);
/* Is the node connected, directly or through a relay? This node is. */
bool peers_connected(struct peers *peers, uint64_t node_id);
/* Does it also respond? */
bool peers_reaches(struct peers *peers, uint64_t node_id);
/* What the node ran when it was last connected; empty if it has not been. */
struct build_info peers_build_of(struct peers *peers, uint64_t node_id);
/* Its name or, without one, its decimal id. Any thread. */
void peers_name_of(struct peers *peers, uint64_t node_id,
                   char out[static SPEC_LABEL_BYTES_MAX + 1]);
/* How far this node's clock is ahead of the majority's (peer_clock.h). Any thread. */
int64_t peers_clock_error_ms(struct peers *peers);
/* The members without a working direct connection in both directions; returns their number. */
size_t peers_unreachable(struct peers *peers,
                         uint64_t out_node_ids[static DIRECTORY_NODES_MAX]);

/*
 * For a node with an empty data folder: asks the node at `address` to be taken into its
 * cluster. Blocks for at most PEERS_JOIN_TRY_MS. The identity gets all but the address;
 * `out_directory` is initialised. The same nonce gets the same answer.
 * UNREACHABLE, NOT_FOUND (no cluster there), INVALID, VERSION, QUANTITY_LIMIT,
 * ALREADY_EXISTS (the name).
 */
struct peers_joining {
    const char *address;
    const struct rpc_tls *tls; /* NULL: plain text */
    struct hash128 nonce;
    const char *peer_address; /* of this node */
    const char *client_address;
    const char *name; /* may be empty, as the zone */
    const char *zone;
    uint64_t settings_digest;
    uint64_t memory_capacity_bytes;
};
/* What this node can give to replicas, which those that join are compared with. Before the start. */
void peers_set_memory_capacity(struct peers *peers, uint64_t bytes);
MUST_USE enum status peers_join(const struct peers_joining *joining,
                                struct peers_identity *out_identity,
                                struct directory *out_directory, struct problem *problem);
/* Describes a failed call to `joining->address` in the problem, with the likely cause. */
enum status peers_join_problem(const struct peers_joining *joining, enum status status,
                               const char *why, struct problem *problem);

#endif
