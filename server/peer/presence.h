/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which process speaks for each node. Every process draws an instance number at its start. A
 * node's identity belongs to one instance for as long as that has a stream open here and keeps
 * sending; until then a second process, such as one on a copied data directory, is refused.
 *
 * Pure: time is an argument. Its owner locks it.
 */
#ifndef SOUK_SERVER_PEER_PRESENCE_H
#define SOUK_SERVER_PEER_PRESENCE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    PRESENCE_NODES_MAX = 128,
    PRESENCE_HEARTBEAT_US = 500 * 1000,
    /* Silence after which an identity is free again: a host that dies closes no stream. */
    PRESENCE_LEASE_US = 3 * 1000 * 1000,
};

struct presence_process {
    uint64_t node_id;
    uint64_t instance;
};

/* Zeroed before its first use. */
struct presence {
    struct presence_holder {
        struct presence_process process;
        uint64_t heard_us;
        uint32_t streams;
    } holders[PRESENCE_NODES_MAX];
};

/* Does a process other than this one hold the node's identity? */
bool presence_taken(const struct presence *presence, struct presence_process process,
                    uint64_t now_us);
/* A stream opens. False: it is refused, and presence_close does not follow. */
bool presence_open(struct presence *presence, struct presence_process process,
                   uint64_t now_us);
/* A message arrives. False: another process has taken over since, and the stream must end. */
bool presence_heard(struct presence *presence, struct presence_process process,
                    uint64_t now_us);
void presence_close(struct presence *presence, struct presence_process process);

#endif
