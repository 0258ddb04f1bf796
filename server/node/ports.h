/* SPDX-License-Identifier: Apache-2.0 */
/*
 * <dir>/ports.json: where this node can be reached, {"client": N, "peer": N, "admin": N,
 * "http": N}; peer and http are null while the node has no such port.
 * It appears whole when the node serves and goes when it stops, so who waits for it finds
 * ports that answer.
 */
#ifndef SOUK_SERVER_NODE_PORTS_H
#define SOUK_SERVER_NODE_PORTS_H

#include <stdint.h>

#include "shard/base/status.h"

/* 0: none. */
struct ports {
    uint16_t client;
    uint16_t peer;
    uint16_t admin;
    uint16_t http;
};

MUST_USE enum status ports_write(const char *dir, struct ports ports,
                                 struct problem *problem);
/* Harmless when there is none. */
void ports_remove(const char *dir);

#endif
