/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/node_rpc.h"

#include <stdlib.h>

#include "proto/rpc/rpc_call.h"
#include "server/runtime/runtime.h"
#include "server/runtime/system_clock.h"
#include "server/service/call/service_private.h"
#include "server/service/token.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "tests/sim/conduct.h"
#include "tests/sim/trade/trade.h"
#include "tests/sim/world.h"

struct sim_rpc {
    struct sim_node *node;
    uint64_t epoch;
    uint64_t deadline_us;
    struct arena arena;
    struct node_call *kept; /* their arenas have what the shards have answered */
    struct runtime_timer *timer;
    bool ended;
    struct problem result;
    ProtobufCMessage *response;
};

/* The call whose handler runs now; the simulator has one thread. */
static struct sim_rpc *running;

static struct service *rpc_service(struct sim_rpc *rpc)
{
    struct service *service = arena_zalloc(&rpc->arena, sizeof *service);
    service->settings = &rpc->node->world->settings;
    service->map = rpc->node->split.map;
    return service;
}

struct sim_rpc *sim_rpc_start(struct sim_node *node, const struct handler *handler,
                              const ProtobufCMessage *request, uint64_t timeout_us)
{
    struct sim_rpc *rpc = running = memory_zalloc(sizeof *rpc);
    rpc->node = node;
    rpc->epoch = node->epoch;
    rpc->deadline_us = node_now(node).monotonic_us + timeout_us;
    arena_init(&rpc->arena, NULL, 0, 0);
    handler_serve(&(struct handler_row){.handler = handler}, rpc_service(rpc),
                  (struct rpc_call *)rpc, request);
    running = NULL;
    return rpc;
}

const struct problem *sim_rpc_result(struct sim_rpc *rpc,
                                     const ProtobufCMessage **out_response)
{
    if (!rpc->node->up || rpc->node->epoch != rpc->epoch) {
        rpc->ended = true;
        rpc->result = (struct problem){.status = STATUS_UNREACHABLE};
    }
    *out_response = rpc->response;
    return rpc->ended ? &rpc->result : NULL;
}

void sim_rpc_free(struct sim_rpc *rpc)
{
    if (rpc == NULL) {
        return;
    }
    while (rpc->kept != NULL) {
        struct node_call *call = rpc->kept;
        rpc->kept = call->next;
        node_call_unref(call);
    }
    protobuf_c_message_free_unpacked(rpc->response, NULL);
    arena_close(&rpc->arena);
    free(rpc);
}

void node_rpc_redirect(struct node_call *call)
{
    struct sim_node *node = call->node;
    struct shard_call *base = &call->call;
    if (base->status != STATUS_EPOCH_CHANGED || base->travel.sent_to != 0 ||
        host_replica(node->host, base->shard_id) != NULL ||
        !shard_map_names(node->split.map, base->shard_id)) {
        return;
    }
    base->status = STATUS_NOT_LEADER;
    base->leader_node_id = conduct_holder(node, base->shard_id);
}

void node_rpc_answered(struct node_call *call)
{
    struct sim_rpc *outer = running;
    struct shard_call *asked = call->asked, ended = call->call;
    ended.arena = asked->arena;
    ended.done = asked->done;
    *asked = ended;
    running = call->rpc;
    asked->done(asked);
    running = outer;
}

void node_rpc_timer(struct sim_rpc *rpc)
{
    struct runtime_timer *timer = rpc->timer;
    running = rpc;
    rpc->timer = NULL;
    timer->fire(timer, node_now(rpc->node));
    running = NULL;
}

/* --- What handlers call ---------------------------------------------------------------------- */

#define WRAP(type, name)                                                                 \
    __typeof__(name) sim_##name __asm__("__wrap_" #name);                                \
    type sim_##name
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters,readability-non-const-parameter): these have the signatures of others */
/* clang-format off */

WRAP(enum status, runtime_submit)(struct runtime *runtime, struct shard_call *asked)
{
    struct node_call *call = node_call_take(running->node);
    ASSERT(!running->ended); /* the real call's memory would be gone */
    if (call == NULL) {
        return STATUS_OVERLOADED;
    }
    node_call_ref(call);
    call->next = running->kept;
    running->kept = call;
    call->rpc = running;
    call->asked = asked;
    call->call = *asked;
    call->request = (struct sim_request){.kind = SIM_REQUEST_RPC, .routed = true};
    node_travel_pause(call);
    return STATUS_OK;
}

WRAP(void, runtime_timer_set)(struct runtime *runtime, unsigned loop, struct runtime_timer *timer, uint64_t due_us)
{
    const uint64_t now_us = node_now(running->node).monotonic_us;
    ASSERT(running->timer == NULL);
    running->timer = timer;
    node_plan(running->node, due_us > now_us ? due_us - now_us : 1, SIM_EVENT_NODE_RPC, running);
}

WRAP(bool, runtime_loop_of)(const struct runtime *runtime, uint64_t shard_id, unsigned *out_loop)
{
    *out_loop = 0;
    return shard_map_names(running->node->split.map, shard_id);
}

WRAP(bool, log_enabled)(enum log_level level) { return level >= LOG_ERROR; }

WRAP(struct shard_host *, runtime_host)(struct runtime *runtime, unsigned loop) { return running->node->host; }
WRAP(void, runtime_post)(struct runtime *runtime, unsigned loop, struct runtime_task *task) { task->run(task, node_now(running->node)); }
WRAP(uint64_t, system_clock_monotonic_us)(void) { return node_now(running->node).monotonic_us; }
WRAP(bool, rpc_call_add_trailer)(struct rpc_call *call, const char *key, struct slice value) { return true; }

WRAP(void, runtime_offload)(struct runtime *runtime, struct runtime_job *job) { while (!job->run(job)) {} }
WRAP(bool, runtime_on_loop)(const struct runtime *runtime, unsigned loop) { return true; }
WRAP(bool, runtime_near_split)(struct runtime *runtime) { return false; }
WRAP(bool, runtime_has_outage)(const struct runtime *runtime) { return false; }
WRAP(bool, runtime_shard_is_down)(const struct runtime *runtime, uint64_t shard_id) { return false; }
WRAP(uint32_t, runtime_cluster_level)(const struct runtime *runtime) { return FEATURE_LEVEL_NEWEST; }

/* Nodes share the simulator's maps, so a map has no link to the next one. */
WRAP(const struct shard_map *, shard_map_newest)(const struct shard_map *map)
{
    return running != NULL ? running->node->split.map : map;
}

WRAP(struct service *, service_newest)(struct service *service)
{
    return service->map != running->node->split.map ? rpc_service(running) : service;
}

WRAP(struct moment, service_now)(void) { return node_now(running->node); }
WRAP(uint64_t, service_nonce)(void) { return rng_next(&running->node->rng); }
WRAP(void, service_seal)(const struct service *service, uint64_t hash, uint8_t *bytes, size_t size) {}

WRAP(struct hash128, service_pseudonym)(const struct service *service, enum service_actor kind, struct slice id)
{
    return trade_outbox_buyer(world_number(id));
}

WRAP(struct slice, token_sign)(const struct service *service, enum token_kind kind, struct slice body, struct arena *arena)
{
    return slice_of(NULL, 0);
}

WRAP(void, rpc_call_fail)(struct rpc_call *call, const struct problem *problem)
{
    ASSERT(!running->ended);
    running->ended = true;
    running->result = *problem;
}

WRAP(void, rpc_call_again)(struct rpc_call *call)
{
    sim_rpc_call_fail(call, &(struct problem){.status = STATUS_EPOCH_CHANGED});
}

WRAP(void, rpc_call_reply)(struct rpc_call *call, const ProtobufCMessage *response)
{
    uint8_t *bytes = arena_alloc(&running->arena, protobuf_c_message_get_packed_size(response));
    ASSERT(!running->ended);
    running->ended = true;
    running->response = protobuf_c_message_unpack(response->descriptor, NULL, protobuf_c_message_pack(response, bytes), bytes);
}

WRAP(const struct rpc_method *, rpc_call_method)(const struct rpc_call *call)
{
    static const struct rpc_method unary = {.path = "simulated", .kind = RPC_UNARY};
    return &unary;
}

WRAP(struct arena *, rpc_call_arena)(struct rpc_call *call) { return &running->arena; }
WRAP(int64_t, rpc_call_deadline_us)(const struct rpc_call *call) { return (int64_t)running->deadline_us; }
WRAP(struct slice, rpc_call_metadata)(struct rpc_call *call, const char *key) { return slice_of(NULL, 0); }
WRAP(struct timeline *, rpc_call_timeline)(struct rpc_call *call) { return NULL; }

/* clang-format on */
/* NOLINTEND(misc-unused-parameters,readability-non-const-parameter) */
#pragma GCC diagnostic pop
