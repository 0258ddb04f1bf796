/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps client connections from using up the process's file descriptors.
 *
 * gRPC 1.51 has no limit on connections, and its listener stops for good at the first accept
 * that fails with EMFILE. It offers no hook that also works with TLS, so this module defines
 * accept4 for the whole program. The kernel hands out the lowest free descriptor: closing each
 * client connection whose number lies in the top of the range keeps that part free for the log,
 * RocksDB, peers and probes, without counting connections.
 *
 * descriptors_init is for the main thread, before any other; the rest is for any thread.
 */
#ifndef SOUK_SERVER_NODE_DESCRIPTORS_H
#define SOUK_SERVER_NODE_DESCRIPTORS_H

#include <stdbool.h>
#include <stdint.h>

/* Listeners whose connections may use the reserve. */
enum descriptors_listener {
    DESCRIPTORS_ADMIN,
    DESCRIPTORS_PEER,
    DESCRIPTORS_LISTENERS,
};

/* Raises the soft limit on open files to the hard one, and sets the reserve aside. */
void descriptors_init(void);
void descriptors_exempt(enum descriptors_listener listener, uint16_t port);
/* Would a new client connection be closed now? */
bool descriptors_exhausted(void);

#endif
