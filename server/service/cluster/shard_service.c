/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk.v1.ShardService. SplitShard begins a split in the directory, whose leader does the rest
 * (server/node/splitter.h), and polls the local copy of the directory until it has ended.
 */
#include "proto/souk/v1/shard.grpc-c.h"
#include "server/coordinator/shard_layout.h"
#include "server/service/call/service_private.h"
#include "shard/placement/split.h"
#include "shard/replica/command.h"

enum {
    SPLIT_POLL_US = 20 * 1000,
};

struct split_call {
    struct edge edge;
    uint64_t shard_id;
    uint64_t operation; /* the attempt that this call waits for; 0: none yet */
    struct shard_request request;
    struct arena *arena; /* of one request */
};

static void split_answered(struct shard_request *request);

/* Proposes the command or, without one, reads the metadata after a pause. */
static void split_send(struct split_call *split, const struct directory_command *command)
{
    struct shard_request *request = &split->request;
    arena_reset(split->arena);
    shard_request_init(request, &split->edge, to_metadata());
    request->arena = split->arena;
    if (command != NULL) {
        request->status = command_encode_directory(command, request->arena,
                                                   shard_request_commands(request, 1));
    } else {
        request->query.kind = REPLICA_QUERY_DIRECTORY;
        request->delay_us = SPLIT_POLL_US;
    }
    shard_request_send(request, split_answered);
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
        split_send(split,
                   &(struct directory_command){.kind = DIRECTORY_SPLIT, .split = &begin});
    }
    buffer_close(&bytes);
    layout_close(&seed);
}

static bool split_last_is_loading(const struct service *service,
                                  const struct layout *layout)
{
    const struct layout_shard *half = split_newest_half(layout);
    return half != NULL &&
           (shard_map_names(shard_map_newest(service->map), half->parent_id) ||
            runtime_shard_is_splitting(service->runtime, half->shard_id));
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
        edge_reply(&split->edge, NULL, &response.base);
    } else if (children != NULL || layout->splitting_id != 0 ||
               layout->operation < split->operation ||
               split_last_is_loading(split->edge.service, layout)) {
        split_send(split, NULL);
    } else if (rpc_call_cancelled(split->edge.rpc)) {
        edge_fail_status(&split->edge,
                         STATUS_SHARD_MOVING); /* a split cannot be undone */
    } else {
        split_begin(split, directory);
    }
}

static void split_answered(struct shard_request *request)
{
    struct split_call *split = CONTAINER_OF(request, struct split_call, request);
    struct directory directory;
    enum status status = shard_request_directory(request, &directory);
    if (status == STATUS_ETAG_MISMATCH) {
        split_send(split, NULL); /* another split came first, or a repeat of this */
    } else if (!edge_failed(&split->edge, status)) {
        split_go_on(split, &directory);
    }
    directory_close(&directory);
}

RPC_INTAKE(SplitShard, split_call, split)
{
    split->shard_id = request->shard_id;
    split->arena = arena_child(edge->arena, 0);
    split_send(split, &(struct directory_command){.kind = DIRECTORY_TICK});
    return STATUS_OK;
}
