/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Asks several peer addresses at once who is there (PeerService.Probe). Nodes use it to find or
 * create a cluster, to check at their start that their identity is free, and to find each other
 * again. Blocks, so never on a loop or an RPC worker.
 */
#ifndef SOUK_SERVER_PEER_PROBE_H
#define SOUK_SERVER_PEER_PROBE_H

#include <stdatomic.h>

#include "proto/souk/internal/v1/peer.pb-c.h"
#include "server/peer/peers.h"
#include "server/peer/seeds.h"

enum {
    PROBE_TARGETS_MAX = SEEDS_MAX + DIRECTORY_NODES_MAX + 1,
};

struct probe {
    char address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    enum status status;
    const char *why;                                   /* unless OK */
    const Souk__Internal__V1__ProbeResponse *response; /* NULL unless OK */
    struct rpc_client_call *call;                      /* owns both */
};

/* Zeroed before its first use. */
struct probes {
    size_t count;
    struct probe targets[PROBE_TARGETS_MAX];
};

struct probe_options {
    const struct peers_identity *identity; /* NULL: this node has no cluster yet */
    uint64_t directory_version;
    uint32_t timeout_ms;
    const _Atomic(bool) *stop; /* ends the wait early; may be NULL */
};

/* Empty and repeated addresses are left out. */
void probes_add(struct probes *probes, const char *address);
void probes_add_seeds(struct probes *probes, const struct seeds *seeds);
void probes_add_nodes(struct probes *probes, const struct directory *directory);
/* Returns when every target has answered or failed. */
void probes_run(struct probes *probes, const struct peers *peers,
                const struct probe_options *options);
/* Frees the answers and forgets the targets. */
void probes_clear(struct probes *probes);

struct seed_view probe_view(const struct probe *probe);
/* The response, if it came from a member of this node's cluster; else NULL. */
const Souk__Internal__V1__ProbeResponse *
probe_of_member(const struct probe *probe, const struct peers_identity *identity);

/* What the members among the targets say about this node. */
struct probe_summary {
    const char *identity_in_use_at; /* the target that says so; NULL: none does */
    bool original_answered;         /* the process with this identity is that target */
    bool name_in_use;
    bool removed;
    bool released; /* removed, and no shard can need what this node has stored */
};
/* `directory` is the newest that this node knows, and is replaced by a newer one. */
struct probe_summary probes_summarize(const struct probes *probes,
                                      const struct peers_identity *identity,
                                      struct directory *directory);

#endif
