/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a running node in step with the directory: it follows the directory group's
 * replica here and tells the peers and <dir>/cluster, it announces where this node is
 * reached, and for each group that this node leads it asks for the next change of members
 * (server/host/tend.h); of a group that a removed node leads, for the lead.
 * Deciding is pure and elsewhere; this is timers.
 *
 * Lives on the loops: one timer on each. Started after the runtime, freed after it.
 */
#ifndef SOUK_SERVER_NODE_CONDUCTOR_H
#define SOUK_SERVER_NODE_CONDUCTOR_H

#include "server/peer/peers.h"
#include "server/runtime/runtime.h"

enum {
    CONDUCTOR_TICK_MS = 100,
    CONDUCTOR_QUIET_MS = 1000,    /* between sweeps over a quiet host */
    CONDUCTOR_IDLE_MS = 5000,     /* between those that tend groups, if it is also idle */
    CONDUCTOR_BRISK_MS = 3000,    /* without either, after the metadata has changed */
    CONDUCTOR_ANNOUNCE_MS = 5000, /* deadline of one announcement */
    CONDUCTOR_STOP_MS = 1000,     /* for others to take over what a stopping node leads */
    /* A full node hands over what it leads so long, and again after a rest: the others may be
     * full as well. */
    CONDUCTOR_FULL_MS = 3000,
    CONDUCTOR_FULL_REST_MS = 60000,
};

struct conductor_options {
    struct runtime *runtime;
    uint64_t node_id;
    uint64_t memory_capacity_bytes; /* memory_state_bytes */
    /* Announced once the cluster is at FEATURE_LEVEL_2. They outlive the conductor. NULL or
     * empty: what the directory has stays. */
    const char *name;
    const char *zone;
    const struct directory *directory; /* as known at the start; copied */
    /* On a loop's thread: the directory is another one now. False: not yet, the old one
     * holds; it is asked again at the next tick. */
    bool (*changed)(void *context, const struct directory *directory);
    /* On a loop's thread, one at a time: groups here count on other nodes now. */
    void (*counted)(void *context, const struct tend_counted *counted);
    void *context;
};

struct conductor;

struct conductor *conductor_start(const struct conductor_options *options);
void conductor_free(struct conductor *conductor); /* NULL is fine */
/* Where this node is reached. Any thread; copied. */
void conductor_set_addresses(struct conductor *conductor, const char *peer_address,
                             const char *client_address);
/* Before the node stops: waits, at most CONDUCTOR_STOP_MS, until others lead what it led, so
 * that nobody has to wait for an election. */
void conductor_retreat(struct conductor *conductor);
/* Replaces `out` (initialised) by what is known now. Any thread. */
void conductor_directory(struct conductor *conductor, struct directory *out);

#endif
