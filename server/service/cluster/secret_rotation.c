/* SPDX-License-Identifier: Apache-2.0 */
/* The rotation, and souk.v1.SecretService. */
#include "server/service/cluster/secret_rotation.h"

#include <sys/random.h>

#include "proto/souk/v1/secret.grpc-c.h"
#include "server/service/call/service_private.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/replica/token_keys.h"

static void rotation_propose(struct secret_rotation *rotation);

static void rotation_confirmed(struct confirm *confirm)
{
    struct secret_rotation *rotation =
        CONTAINER_OF(confirm, struct secret_rotation, confirm);
    if (!rotation->activates) {
        rotation->activates = true;
        rotation_propose(rotation);
        return;
    }
    log_event(LOG_INFO, "token secret rotated",
              LOG_U64("secret_id", rotation->secret_id));
    rotation->done(rotation);
}

static void rotation_applied(struct shard_request *request)
{
    struct secret_rotation *rotation =
        CONTAINER_OF(request, struct secret_rotation, request);
    if (edge_failed(rotation->edge, request->status)) {
        return;
    }
    rotation->secret_id = request->outcomes[0].directory.replica_id;
    confirm_metadata(&rotation->confirm, rotation->edge, request->call.stamp.log_index,
                     rotation_confirmed);
}

static void rotation_propose(struct secret_rotation *rotation)
{
    struct shard_request *request = &rotation->request;
    shard_request_init(request, rotation->edge, to_metadata());
    request->status =
        token_keys_command(&rotation->secret, rotation->activates, request->arena,
                           shard_request_commands(request, 1));
    shard_request_send(request, rotation_applied);
}

void secret_rotation_start(struct secret_rotation *rotation)
{
    ssize_t drawn = getrandom(rotation->secret.bytes, SECRET_BYTES, 0);
    ASSERT(drawn == SECRET_BYTES);
    rotation_propose(rotation);
}

struct secret_call {
    struct edge edge;
    struct secret_rotation rotation;
};

static void secret_rotated(struct secret_rotation *rotation)
{
    Souk__V1__RotateSecretResponse response = SOUK__V1__ROTATE_SECRET_RESPONSE__INIT;
    response.secret_id = rotation->secret_id;
    response.confirmed_node_ids = rotation->confirm.node_ids;
    response.n_confirmed_node_ids = rotation->confirm.node_count;
    edge_reply(rotation->edge, NULL, &response.base);
}

RPC_INTAKE(RotateSecret, secret_call, call)
{
    call->rotation.edge = edge;
    call->rotation.done = secret_rotated;
    secret_rotation_start(&call->rotation);
    return STATUS_OK;
}
