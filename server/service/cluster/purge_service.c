/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk.v1.PurgeService. One call asks, one after another:
 *
 *     each customer shard's leader for its log index --> the directory for the nodes
 *         --> each node whether it has purged through those indexes
 *
 * Nothing is remembered between calls, so any node can serve the next one.
 */
#include <stdlib.h>
#include <string.h>

#include "proto/souk/v1/purge.grpc-c.h"
#include "server/runtime/purger.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/base/memory.h"
#include "shard/placement/directory.h"
#include "shard/replica/message.h"

/* A question to a node is this and a PurgeErasedRequest; the reply is a NodePurge. An earlier
 * release takes it for the id of an unknown recommendation, and returns NOT_FOUND. */
#define PURGE_QUESTION "purge:"

enum {
    PURGE_NODE_WAIT_US = 1000 * 1000,
};

/* --- On each node ---------------------------------------------------------------------- */

struct purge_desk {
    struct runtime_task task;
    struct shard_call *call;
};

static enum status purge_desk_answer(struct runtime *runtime, struct shard_call *call,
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
    const char *waiting_for = runtime_purge(runtime, positions, request->n_positions);
    Souk__V1__NodePurge node = SOUK__V1__NODE_PURGE__INIT;
    node.done = waiting_for == NULL;
    node.waiting_for =
        reply_text(&reply, slice_from_string(node.done ? "" : waiting_for));
    return reply.failed ? STATUS_TOO_LARGE
                        : message_pack(&node.base, call->arena, &call->reply);
}

static void purge_desk_end(struct runtime_task *task, struct moment now)
{
    struct purge_desk *desk = CONTAINER_OF(task, struct purge_desk, task);
    struct shard_call *call = desk->call;
    (void)now;
    free(desk);
    call->done(call);
}

bool purge_desk_serve(struct service *service, struct shard_call *call)
{
    size_t prefix = strlen(PURGE_QUESTION);
    if (call->question.size < prefix ||
        memcmp(call->question.data, PURGE_QUESTION, prefix) != 0) {
        return false;
    }
    call->status = purge_desk_answer(
        service->runtime, call,
        slice_of(call->question.data + prefix, call->question.size - prefix));
    struct purge_desk *desk = memory_zalloc(sizeof *desk);
    desk->task.run = purge_desk_end;
    desk->call = call;
    runtime_post(service->runtime, 0, &desk->task);
    return true;
}

/* --- On the node that was called ------------------------------------------------------- */

struct purge {
    struct edge edge;
    struct reply reply;
    const Souk__V1__PurgeErasedRequest *request;
    Souk__V1__PurgeErasedResponse response;
    struct slice question;
    size_t nodes_asked;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
};

static void purge_submit(struct purge *purge, uint64_t deadline_us, shard_call_done *done)
{
    struct service *service = purge->edge.service;
    struct shard_call *call = &purge->call;
    call->arena = purge->edge.arena;
    call->deadline_us = deadline_us;
    call->done = done;
    if (call->kind == SHARD_CALL_NODE && call->at_node == service->options.node_id) {
        (void)purge_desk_serve(service, call);
        return;
    }
    enum status status = runtime_submit(service->runtime, call);
    if (status != STATUS_OK) {
        edge_fail_status(&purge->edge, status);
    }
}

static void purge_node_answered(struct shard_call *call);

static void purge_ask_node(struct purge *purge)
{
    size_t left = purge->response.n_nodes - purge->nodes_asked;
    if (purge->reply.failed) {
        edge_fail_memory(&purge->edge);
    } else if (left == 0) {
        souk__v1__purge_service__purge_erased__reply(purge->edge.rpc, &purge->response);
    } else {
        /* Silent nodes must leave time for the others, and for the response. */
        uint64_t wait_us = (uint64_t)rpc_call_time_left_us(purge->edge.rpc) / (left + 1);
        shard_call_init_node(&purge->call,
                             purge->response.nodes[purge->nodes_asked]->node_id,
                             purge->question);
        purge_submit(purge,
                     service_now().monotonic_us +
                         (wait_us < PURGE_NODE_WAIT_US ? wait_us : PURGE_NODE_WAIT_US),
                     purge_node_answered);
    }
}

static void purge_node_answered(struct shard_call *call)
{
    struct purge *purge = CONTAINER_OF(call, struct purge, call);
    Souk__V1__NodePurge *node = purge->response.nodes[purge->nodes_asked++];
    ProtobufCMessage *message = NULL;
    if (call->status == STATUS_OK &&
        message_unpack(&souk__v1__node_purge__descriptor, call->reply, call->arena,
                       &message) == STATUS_OK) {
        const Souk__V1__NodePurge *told = (const void *)message;
        node->done = told->done;
        node->waiting_for = told->waiting_for;
    } else {
        node->waiting_for = reply_text(
            &purge->reply,
            slice_from_string(call->status == STATUS_NOT_FOUND
                                  ? "the node to be upgraded"
                                  : "the node to respond; start it or remove it"));
    }
    purge->response.done = purge->response.done && node->done;
    purge_ask_node(purge);
}

static void purge_add_node(struct purge *purge, uint64_t node_id)
{
    Souk__V1__NodePurge *node = reply_alloc(&purge->reply, sizeof *node);
    if (!purge->reply.failed) {
        souk__v1__node_purge__init(node);
        node->node_id = node_id;
        purge->response.nodes[purge->response.n_nodes++] = node;
    }
}

static void purge_make_question(struct purge *purge)
{
    Souk__V1__PurgeErasedRequest request = SOUK__V1__PURGE_ERASED_REQUEST__INIT;
    request.positions = purge->response.positions;
    request.n_positions = purge->response.n_positions;
    size_t prefix = sizeof PURGE_QUESTION - 1;
    size_t size = prefix + protobuf_c_message_get_packed_size(&request.base);
    uint8_t *bytes = reply_alloc(&purge->reply, size);
    if (bytes != NULL) {
        memcpy(bytes, PURGE_QUESTION, prefix);
        (void)protobuf_c_message_pack(&request.base, bytes + prefix);
        purge->question = slice_of(bytes, size);
    }
}

static void purge_nodes_known(struct shard_call *call)
{
    struct purge *purge = CONTAINER_OF(call, struct purge, call);
    uint64_t self = purge->edge.service->options.node_id;
    struct directory directory;
    directory_init(&directory);
    enum status status = call->status != STATUS_OK
                             ? call->status
                             : directory_decode(purge->answer.directory, &directory);
    purge->response.nodes =
        reply_alloc(&purge->reply, (directory.node_count + 1) * sizeof(void *));
    purge_add_node(purge, self); /* a standalone store lists no node */
    for (size_t i = 0; i < directory.node_count; i++) {
        if (directory.nodes[i].node_id != self) {
            purge_add_node(purge, directory.nodes[i].node_id);
        }
    }
    directory_close(&directory);
    if (status != STATUS_OK) {
        edge_fail_status(&purge->edge, status);
        return;
    }
    purge_make_question(purge);
    purge->response.done = true;
    purge_ask_node(purge);
}

static void purge_shard_answered(struct shard_call *call);

static void purge_ask_shard(struct purge *purge)
{
    const struct shard_map *map = purge->edge.service->map;
    unsigned next = (unsigned)purge->response.n_positions;
    bool shard = next < shard_map_count(map, SHARD_MAP_CUSTOMER);
    purge->query = (struct replica_query){.kind = shard ? REPLICA_QUERY_MEMBERS
                                                        : REPLICA_QUERY_DIRECTORY};
    shard_call_init_read(&purge->call,
                         shard ? shard_map_range(map, SHARD_MAP_CUSTOMER, next)->shard_id
                               : DIRECTORY_SHARD_ID,
                         &purge->query, &purge->answer);
    purge_submit(purge, purge->edge.deadline_us,
                 shard ? purge_shard_answered : purge_nodes_known);
}

/* A position from the request is never above the log, which a node would wait for in vain. */
static void purge_shard_answered(struct shard_call *call)
{
    struct purge *purge = CONTAINER_OF(call, struct purge, call);
    Souk__V1__PurgePosition *position = reply_alloc(&purge->reply, sizeof *position);
    if (call->status != STATUS_OK || position == NULL) {
        edge_fail_status(&purge->edge,
                         position != NULL ? call->status : STATUS_TOO_LARGE);
        return;
    }
    souk__v1__purge_position__init(position);
    position->shard_id = call->shard_id;
    position->log_index = call->stamp.log_index;
    for (size_t i = 0; i < purge->request->n_positions; i++) {
        const Souk__V1__PurgePosition *given = purge->request->positions[i];
        if (given->shard_id == position->shard_id &&
            given->log_index < position->log_index) {
            position->log_index = given->log_index;
        }
    }
    purge->response.positions[purge->response.n_positions++] = position;
    purge_ask_shard(purge);
}

static void purge_erased(struct rpc_call *rpc,
                         const Souk__V1__PurgeErasedRequest *request, void *context)
{
    struct edge edge;
    if (!edge_begin(&edge, context, rpc)) {
        return;
    }
    struct purge *purge = arena_zalloc(edge.arena, sizeof *purge);
    Souk__V1__PurgePosition **positions =
        arena_zalloc(edge.arena, shard_map_count(edge.service->map, SHARD_MAP_CUSTOMER) *
                                     sizeof(void *));
    if (purge == NULL || positions == NULL) {
        edge_fail_memory(&edge);
        return;
    }
    purge->edge = edge;
    purge->reply.arena = edge.arena;
    purge->request = request;
    souk__v1__purge_erased_response__init(&purge->response);
    purge->response.positions = positions;
    purge_ask_shard(purge);
}

void purge_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__purge_service__handlers handlers = {.purge_erased =
                                                                          purge_erased};
    souk__v1__purge_service__register(server, &handlers, service);
}
