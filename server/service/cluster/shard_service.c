/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk.v1.ShardService. SplitShard begins a split in the directory, whose leader does the rest
 * (server/node/splitter.h), and polls the local copy of the directory until it has ended.
 */
#include "proto/souk/v1/shard.grpc-c.h"
#include "server/coordinator/shard_layout.h"
#include "server/service/call/service_private.h"
#include "shard/base/assert.h"
#include "shard/placement/split.h"
#include "shard/replica/command.h"

enum {
    SPLIT_POLL_US = 20 * 1000,
};

struct split_call {
    struct edge edge;
    uint64_t shard_id;
    uint64_t operation; /* the attempt that this call waits for; 0: none yet */
    struct shard_call call;
    struct arena arena; /* of one call to the directory; empty between them */
    struct slice command;
    struct replica_outcome outcome;
    struct replica_query query;
    struct replica_answer answer;
    struct runtime_timer timer;
};

static void split_answered(struct shard_call *call);

static void split_fail(struct split_call *split, enum status status)
{
    arena_reset(&split->arena);
    edge_fail_status(&split->edge, status);
}

static void split_submit(struct split_call *split)
{
    split->call.arena = &split->arena;
    split->call.deadline_us = split->edge.deadline_us;
    split->call.done = split_answered;
    enum status status = runtime_submit(split->edge.service->runtime, &split->call);
    if (status != STATUS_OK) {
        split_fail(split, status);
    }
}

static void split_propose(struct split_call *split,
                          const struct directory_command *command)
{
    if (command_encode_directory(command, &split->arena, &split->command) != STATUS_OK) {
        split_fail(split, STATUS_TOO_LARGE);
        return;
    }
    shard_call_init_propose(&split->call, DIRECTORY_SHARD_ID, &split->command, 1,
                            &split->outcome);
    split_submit(split);
}

static void split_poll(struct runtime_timer *timer, struct moment now)
{
    struct split_call *split = CONTAINER_OF(timer, struct split_call, timer);
    (void)now;
    split->query = (struct replica_query){.kind = REPLICA_QUERY_DIRECTORY};
    shard_call_init_read(&split->call, DIRECTORY_SHARD_ID, &split->query, &split->answer);
    split_submit(split);
}

/* On the directory's loop. */
static void split_poll_later(struct split_call *split)
{
    struct runtime *runtime = split->edge.service->runtime;
    unsigned loop;
    bool found = runtime_loop_of(runtime, DIRECTORY_SHARD_ID, &loop);
    ASSERT(found);
    split->timer.fire = split_poll;
    runtime_timer_set(runtime, loop, &split->timer,
                      service_now().monotonic_us + SPLIT_POLL_US);
}

static enum status split_check(const struct split_call *split,
                               const struct directory *directory,
                               const struct layout_shard *shard, struct problem *problem)
{
    unsigned long long id = split->shard_id;
    uint32_t buckets = split->edge.service->map->virtual_buckets;
    if (shard == NULL) {
        return problem_set(problem, STATUS_NOT_FOUND, "shard_id",
                           "there is no data shard %llu; souk status lists the shards",
                           id);
    }
    if (shard->table == LAYOUT_SKU && layout_cut(shard, buckets) == 0) {
        return problem_set(
            problem, STATUS_INVALID, "shard_id",
            "shard %llu holds 1/%d of the SKUs, the least that a shard can", id,
            LAYOUT_PIECES);
    }
    if (layout_cut(shard, buckets) == 0) {
        return problem_set(problem, STATUS_INVALID, "shard_id",
                           "shard %llu holds one of the %u virtual buckets, and a bucket "
                           "cannot be split",
                           id, buckets);
    }
    if (directory->generation > 0 && !directory->spec.paused) {
        return problem_set(problem, STATUS_PLACEMENT_MANAGED, "",
                           "the cluster has a manifest; raise spec.shards.%s there "
                           "and apply it, or apply it with paused: true first",
                           shard->table == LAYOUT_SKU ? "sku" : "customer");
    }
    if (split->operation != 0) {
        return problem_set(
            problem, STATUS_SHARD_MOVING, "",
            "shard %llu was not split, because one of its replicas is down, "
            "behind or moving; check souk status, then try again",
            id);
    }
    return STATUS_OK;
}

static void split_begin(struct split_call *split, const struct directory *directory)
{
    struct layout seed = {0};
    struct buffer bytes = {0};
    struct problem problem;
    const struct layout *layout = &directory->layout;
    shard_layout_of_map(split->edge.service->map, &seed);
    layout_encode(&seed, &bytes);
    const struct split_command begin = {.phase = SPLIT_BEGIN,
                                        .operation = layout->operation + 1,
                                        .shard_id = split->shard_id,
                                        .seed = buffer_slice(&bytes)};
    if (split_check(split, directory,
                    layout_find(layout->revision > 0 ? layout : &seed, split->shard_id),
                    &problem) != STATUS_OK) {
        edge_fail(&split->edge, &problem);
    } else {
        split_propose(
            split, &(struct directory_command){.kind = DIRECTORY_SPLIT, .split = &begin});
    }
    buffer_close(&bytes);
    layout_close(&seed);
}

static void split_go_on(struct split_call *split, const struct directory *directory)
{
    const struct layout *layout = &directory->layout;
    const struct layout_shard *children = layout_children(layout, split->shard_id);
    if (layout->splitting_id == split->shard_id && layout->splitting_id != 0 &&
        !layout->aborting) {
        split->operation = layout->operation;
    }
    if (children != NULL &&
        !shard_map_names(shard_map_newest(split->edge.service->map), split->shard_id)) {
        Souk__V1__SplitShardResponse response = SOUK__V1__SPLIT_SHARD_RESPONSE__INIT;
        response.shard_id = split->shard_id;
        response.lower_shard_id = children[0].shard_id;
        response.upper_shard_id = children[1].shard_id;
        souk__v1__shard_service__split_shard__reply(split->edge.rpc, &response);
    } else if (children != NULL || layout->splitting_id != 0 ||
               layout->operation < split->operation) {
        split_poll_later(split);
    } else {
        split_begin(split, directory);
    }
}

static void split_answered(struct shard_call *call)
{
    struct split_call *split = CONTAINER_OF(call, struct split_call, call);
    bool proposed = call->kind == SHARD_CALL_PROPOSE;
    struct directory directory;
    enum status status =
        call->status == STATUS_OK && proposed ? split->outcome.status : call->status;
    if (status ==
        STATUS_ETAG_MISMATCH) { /* another split came first, or a repeat of this */
        arena_reset(&split->arena);
        split_poll_later(split);
        return;
    }
    directory_init(&directory);
    if (status == STATUS_OK) {
        status = directory_decode(proposed ? split->outcome.directory.bytes
                                           : split->answer.directory,
                                  &directory);
    }
    arena_reset(&split->arena);
    if (status == STATUS_OK) {
        split_go_on(split, &directory);
    } else {
        split_fail(split, status);
    }
    directory_close(&directory);
}

static void split_shard(struct rpc_call *rpc, const Souk__V1__SplitShardRequest *request,
                        void *context)
{
    struct problem problem;
    struct edge edge;
    if (!edge_begin(&edge, context, rpc)) {
        return;
    }
    if (service_require_level(edge.service, FEATURE_LEVEL_2, "splitting a shard",
                              &problem) != STATUS_OK) {
        edge_fail(&edge, &problem);
        return;
    }
    struct split_call *split = arena_zalloc(edge.arena, sizeof *split);
    if (split == NULL) {
        edge_fail_memory(&edge);
        return;
    }
    split->edge = edge;
    split->shard_id = request->shard_id;
    arena_init(&split->arena, NULL, 0, 0);
    split_propose(split, &(struct directory_command){.kind = DIRECTORY_TICK});
}

void shard_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__shard_service__handlers handlers = {.split_shard =
                                                                          split_shard};
    souk__v1__shard_service__register(server, &handlers, service);
}
