/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/shard_request.h"

#include "server/service/service_state.h"
#include "shard/query/message.h"

void shard_request_init(struct shard_request *request, const struct edge *edge,
                        struct shard_address to)
{
    *request = (struct shard_request){.edge = edge,
                                      .to = to,
                                      .arena = edge->arena,
                                      .deadline_us = edge->deadline_us,
                                      .fresh = edge->fresh,
                                      .kind = SHARD_CALL_READ};
}

struct slice *shard_request_commands(struct shard_request *request, size_t count)
{
    /* A child has no limit, so callers need no check. */
    struct arena *arena = request->arena->limit_bytes == SIZE_MAX
                              ? request->arena
                              : arena_child(request->arena, 0);
    request->kind = SHARD_CALL_PROPOSE;
    request->command_count = count;
    request->commands = arena_alloc(arena, count * sizeof *request->commands);
    request->outcomes = arena_alloc(arena, count * sizeof *request->outcomes);
    return request->commands;
}

void shard_request_query(struct shard_request *request, enum replica_method method,
                         const void *query)
{
    request->query.kind = REPLICA_QUERY_MESSAGE;
    request->unpacks_query = true;
    request->status = query_pack(method, query, request->arena, &request->query.message);
}

void shard_request_node(struct shard_request *request, uint64_t node_id,
                        struct slice question,
                        const ProtobufCMessageDescriptor *response_type)
{
    request->kind = SHARD_CALL_NODE;
    request->to = to_replica(DIRECTORY_SHARD_ID, node_id);
    request->question = question;
    request->response_type = response_type;
}

void shard_request_transfer(struct shard_request *request, uint64_t replica_id)
{
    request->kind = SHARD_CALL_TRANSFER;
    request->transfer_to = replica_id;
}

/* --- Results ------------------------------------------------------------------------- */

bool shard_request_met_split(const struct shard_request *request)
{
    return request->call.status == STATUS_EPOCH_CHANGED &&
           !shard_map_names(shard_map_newest(request->edge->service->map),
                            request->call.shard_id);
}

enum status shard_request_command_status(const struct shard_request *request,
                                         size_t command)
{
    return request->call.status == STATUS_OK || command < request->call.decided_count
               ? request->outcomes[command].status
               : request->call.status;
}

enum status shard_request_directory(const struct shard_request *request,
                                    struct directory *out)
{
    directory_init(out);
    TRY(request->status);
    return directory_decode(request->kind == SHARD_CALL_PROPOSE
                                ? request->outcomes[0].directory.bytes
                                : request->answer.directory,
                            out);
}

static enum status request_result(struct shard_request *request)
{
    ProtobufCMessage *response;
    TRY(request->call.status);
    if (request->kind == SHARD_CALL_PROPOSE) {
        return request->command_count == 1 ? request->outcomes[0].status : STATUS_OK;
    }
    TRY(request->answer.status);
    if (request->unpacks_query) {
        const enum replica_method method = request->query.message.method;
        void *unpacked = arena_alloc(request->arena, query_response_size(method));
        TRY(unpacked != NULL
                ? query_unpack(method, request->answer.response, request->arena, unpacked)
                : STATUS_TOO_LARGE);
        request->response = unpacked;
    } else if (request->response_type != NULL) {
        TRY(message_unpack(request->response_type, request->call.reply, request->arena,
                           &response));
        request->response = response;
    }
    return STATUS_OK;
}

/* --- Sending ------------------------------------------------------------------------- */

static void request_start(struct shard_request *request);
static void request_submit(struct shard_request *request);

/* NOLINTNEXTLINE(misc-no-recursion): once per split or repeat that fails at once */
static void request_ended(struct shard_call *call)
{
    struct shard_request *request = CONTAINER_OF(call, struct shard_request, call);
    if (request->to.table != 0 && shard_request_met_split(request)) {
        request_submit(request);
        return;
    }
    request->status = request_result(request);
    if (request->repeat != NULL && request->repeat(request)) {
        request_start(request);
    } else {
        request->done(request);
    }
}

static void request_fill_call(struct shard_request *request)
{
    struct shard_call *call = &request->call;
    uint64_t shard_id = request->to.shard_id;
    if (request->to.table != 0) {
        const struct shard_map *map = shard_map_newest(request->edge->service->map);
        shard_id = shard_map_owner(map, request->to.table, request->to.key)->shard_id;
    }
    switch (request->kind) {
    case SHARD_CALL_PROPOSE:
        shard_call_init_propose(call, shard_id, request->commands, request->command_count,
                                request->outcomes);
        break;
    case SHARD_CALL_READ:
        request->answer = (struct replica_answer){0};
        shard_call_init_read(call, shard_id, &request->query, &request->answer);
        call->fresh = request->fresh;
        break;
    case SHARD_CALL_TRANSFER:
        shard_call_init_transfer(call, shard_id, request->transfer_to);
        break;
    case SHARD_CALL_MULTI: /* no request has this kind */
    case SHARD_CALL_NODE:
        shard_call_init_node(call, request->to.node_id, request->question);
        break;
    }
    call->at_node = request->to.node_id;
    call->arena = request->arena;
    call->deadline_us = request->deadline_us;
    call->timeline =
        request->edge->rpc != NULL ? rpc_call_timeline(request->edge->rpc) : NULL;
    call->done = request_ended;
}

/* NOLINTNEXTLINE(misc-no-recursion): once per split or repeat that fails at once */
static void request_submit(struct shard_request *request)
{
    const struct service *service = request->edge->service;
    struct shard_call *call = &request->call;
    request_fill_call(request);
    if (call->kind == SHARD_CALL_NODE && call->at_node == service->options.node_id) {
        service->desk.serve(service->desk.context, call);
        return;
    }
    enum status status = runtime_submit(service->runtime, call);
    if (status != STATUS_OK) {
        call->status = status;
        request_ended(call);
    }
}

static void request_due(struct runtime_timer *timer, struct moment now)
{
    (void)now;
    request_submit(CONTAINER_OF(timer, struct shard_request, timer));
}

static void request_wait(struct runtime_task *task, struct moment now)
{
    struct shard_request *request = CONTAINER_OF(task, struct shard_request, task);
    request->timer.fire = request_due;
    runtime_timer_set(request->edge->service->runtime, 0, &request->timer,
                      now.monotonic_us + request->delay_us);
}

/* NOLINTNEXTLINE(misc-no-recursion): once per split or repeat that fails at once */
static void request_start(struct shard_request *request)
{
    if (request->delay_us == 0) {
        request_submit(request);
        return;
    }
    request->task.run = request_wait;
    runtime_post(request->edge->service->runtime, 0, &request->task);
}

void shard_request_send(struct shard_request *request, shard_request_done *done)
{
    request->done = done;
    if (request->status == STATUS_OK) {
        request_start(request);
        return;
    }
    request_fill_call(request);
    request->call.status = request->status;
    done(request);
}
