/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk.v1.PurgeService. One call asks each customer shard's leader for its log index, and then
 * each node whether it has purged through those indexes.
 *
 * Nothing is remembered between calls, so any node can serve the next one.
 */
#include <string.h>

#include "proto/souk/v1/purge.grpc-c.h"
#include "server/runtime/purger.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/cluster_conditions.h"
#include "server/service/convert/reply.h"
#include "shard/base/memory.h"
#include "shard/placement/directory.h"
#include "shard/query/message.h"

/* A question to a node is this and a PurgeErasedRequest; the reply is a NodePurge. An earlier
 * release takes it for the id of an unknown recommendation, and returns NOT_FOUND. */
#define PURGE_QUESTION "purge:"

enum {
    PURGE_NODE_WAIT_US = 1000 * 1000,
};

/* --- On each node ---------------------------------------------------------------------- */

static enum status purge_desk_answer(struct service *service, struct shard_call *call,
                                     struct slice packed)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__v1__purge_erased_request__descriptor, packed, call->arena,
                       &message));
    const Souk__V1__PurgeErasedRequest *request = (const void *)message;
    struct reply reply = {.arena = call->arena};
    struct purge_position *positions =
        reply_alloc(&reply, (request->n_positions + 1) * sizeof *positions);
    if (positions == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < request->n_positions; i++) {
        positions[i] = (struct purge_position){request->positions[i]->shard_id,
                                               request->positions[i]->log_index};
    }
    const char *waiting_for =
        runtime_purge(service->runtime, positions, request->n_positions);
    Souk__V1__NodePurge node = SOUK__V1__NODE_PURGE__INIT;
    node.done = waiting_for == NULL;
    node.waiting_for = reply_string(&reply, node.done ? "" : waiting_for);
    return reply.failed ? STATUS_TOO_LARGE
                        : message_pack(&node.base, call->arena, &call->reply);
}

bool purge_desk_serve(struct service *service, struct shard_call *call)
{
    return cluster_answer_node(service, call, PURGE_QUESTION, purge_desk_answer);
}

/* --- On the node that was called ------------------------------------------------------- */

static void purge_fill_node(struct reply *reply, const struct shard_request *part,
                            Souk__V1__NodePurge *node)
{
    souk__v1__node_purge__init(node);
    if (part->status == STATUS_OK) {
        *node = *(const Souk__V1__NodePurge *)part->response;
    } else {
        node->waiting_for = reply_text(
            reply, slice_from_string(part->status == STATUS_NOT_FOUND
                                         ? "the node to be upgraded"
                                         : "the node to respond; start it or remove it"));
    }
    node->node_id = part->to.node_id;
}

static void purge_reply(struct edge_many *many)
{
    Souk__V1__PurgeErasedResponse *response = many->user;
    struct reply reply = {.arena = many->scatter.arena};
    response->n_nodes = many->scatter.part_count;
    REPLY_ARRAY(&reply, response->nodes, response->n_nodes);
    response->done = true;
    for (size_t i = 0; i < response->n_nodes; i++) {
        purge_fill_node(&reply, many->scatter.parts[i], response->nodes[i]);
        response->done = response->done && response->nodes[i]->done;
    }
    edge_reply(&many->edge, NULL, &response->base);
}

/* A position from the request is never above the log, which a node would wait for in vain. */
static void purge_fill_position(const Souk__V1__PurgeErasedRequest *request,
                                const struct shard_call *call,
                                Souk__V1__PurgePosition *out)
{
    souk__v1__purge_position__init(out);
    out->shard_id = call->shard_id;
    out->log_index = call->stamp.log_index;
    for (size_t i = 0; i < request->n_positions; i++) {
        const Souk__V1__PurgePosition *given = request->positions[i];
        if (given->shard_id == out->shard_id && given->log_index < out->log_index) {
            out->log_index = given->log_index;
        }
    }
}

static void purge_positions_known(struct edge_many *many)
{
    struct scatter *scatter = &many->scatter;
    struct reply reply = {.arena = scatter->arena};
    Souk__V1__PurgeErasedRequest asked = SOUK__V1__PURGE_ERASED_REQUEST__INIT;
    Souk__V1__PurgeErasedResponse *response = reply_alloc(&reply, sizeof *response);
    if (edge_failed(&many->edge, scatter_status(scatter))) {
        return;
    }
    asked.n_positions = scatter->part_count - 1;
    REPLY_ARRAY(&reply, asked.positions, asked.n_positions);
    for (size_t i = 0; i < asked.n_positions; i++) {
        purge_fill_position(many->request, &scatter->parts[i]->call, asked.positions[i]);
    }
    souk__v1__purge_erased_response__init(response);
    response->positions = asked.positions;
    response->n_positions = asked.n_positions;
    many->user = response;
    cluster_ask_nodes(many, PURGE_QUESTION, &asked.base,
                      &souk__v1__node_purge__descriptor, PURGE_NODE_WAIT_US, purge_reply);
}

static enum status purge_ask_position(struct shard_request *part, void *user)
{
    (void)user;
    part->query.kind = REPLICA_QUERY_MEMBERS;
    return STATUS_OK;
}

RPC_INTAKE(PurgeErased, edge_many, many)
{
    (void)scatter_all(&many->scatter, SHARD_MAP_CUSTOMER, purge_ask_position, NULL);
    scatter_add(&many->scatter, to_metadata())->query.kind = REPLICA_QUERY_DIRECTORY;
    edge_many_submit(many, purge_positions_known);
    return STATUS_OK;
}
