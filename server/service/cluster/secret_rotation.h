/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replaces the secret that signs tokens:
 *
 *     add the key -> wait for every node -> activate it -> wait for every node
 *
 * so no node that responds sees a token of a key that it lacks.
 */
#ifndef SOUK_SERVER_SERVICE_CLUSTER_SECRET_ROTATION_H
#define SOUK_SERVER_SERVICE_CLUSTER_SECRET_ROTATION_H

#include "server/service/call/confirm.h"
#include "shard/base/secret.h"

struct secret_rotation {
    /* In. */
    struct edge *edge;
    void (*done)(struct secret_rotation *rotation);
    /* Out. */
    uint64_t secret_id;
    struct confirm confirm;

    struct secret secret;
    bool activates;
    struct shard_request request;
};

/* All but "in" is zero. It either fails the edge, or runs `done` on a loop. */
void secret_rotation_start(struct secret_rotation *rotation);

#endif
