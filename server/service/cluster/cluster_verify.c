/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Do the replicas of a shard agree? Each is asked for the hash of its state at one index a
 * little ahead of the log, so that all can answer at the very same one, while the shard
 * works; and in case it rests, the log is led there by entries that change nothing. When an
 * index was passed before a replica was asked, it is asked for a later one.
 */
#include "server/service/call/edge.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/cluster_spec.h"
#include "server/service/convert/reply.h"
#include "shard/replica/command.h"

enum {
    VERIFY_AHEAD_FIRST = 16, /* entries; times 8 with each round */
    VERIFY_ROUNDS_MAX = 4,
};

struct verify {
    struct edge edge;
    struct scatter scatter; /* a part for each member, then the ticks */
    uint64_t shard_id;
    uint64_t index;
    unsigned round;
    struct raft_members members;
};

static void verify_begin(struct verify *verify);

/* --- The end ------------------------------------------------------------------------- */

static void verify_reply(struct verify *verify)
{
    struct shard_request *const *parts = verify->scatter.parts;
    struct reply reply = {.arena = verify->edge.arena};
    Souk__V1__VerifyShardResponse response = SOUK__V1__VERIFY_SHARD_RESPONSE__INIT;
    response.log_index = verify->index;
    response.agree = true;
    REPLY_ARRAY(&reply, response.replicas, verify->members.count);
    for (uint32_t i = 0; i < verify->members.count && !reply.failed; i++) {
        Souk__V1__ReplicaDigest *digest = response.replicas[response.n_replicas++];
        souk__v1__replica_digest__init(digest);
        digest->replica_id = verify->members.member[i].replica_id;
        digest->node_id = verify->members.member[i].node_id;
        if (parts[i]->status == STATUS_OK) {
            digest->digest = parts[i]->answer.digest;
        } else {
            digest->reason = reply_string(&reply, status_name(parts[i]->status));
        }
        response.agree = response.agree && parts[i]->status == STATUS_OK &&
                         digest->digest == parts[0]->answer.digest;
    }
    edge_reply(&verify->edge, &reply, &response.base);
}

static void verify_ended(struct scatter *scatter)
{
    struct verify *verify = CONTAINER_OF(scatter, struct verify, scatter);
    bool passed = false;
    for (uint32_t i = 0; i < verify->members.count; i++) {
        passed = passed || scatter->parts[i]->status == STATUS_NOT_FOUND;
    }
    if (passed && ++verify->round < VERIFY_ROUNDS_MAX) {
        verify_begin(verify);
    } else {
        verify_reply(verify);
    }
}

/* --- One round ------------------------------------------------------------------------- */

static bool verify_needs_tick(const struct shard_request *tick)
{
    const struct verify *verify = CONTAINER_OF(tick->scatter, struct verify, scatter);
    return tick->call.status == STATUS_OK && tick->call.stamp.log_index < verify->index;
}

static enum status verify_encode_tick(struct shard_request *tick, enum replica_kind kind)
{
    const struct inventory_command sku = {.kind = INVENTORY_TICK};
    const struct customer_command customer = {.kind = CUSTOMER_TICK};
    const struct directory_command directory = {.kind = DIRECTORY_TICK};
    struct slice *bytes = shard_request_commands(tick, 1);
    switch (kind) {
    case REPLICA_SKU:
        return command_encode_sku(&sku, tick->arena, bytes);
    case REPLICA_CUSTOMER:
        return command_encode_customer(&customer, tick->arena, bytes);
    case REPLICA_DIRECTORY:
        return command_encode_directory(&directory, tick->arena, bytes);
    }
    return STATUS_INVALID;
}

static void verify_known(struct scatter *scatter)
{
    struct verify *verify = CONTAINER_OF(scatter, struct verify, scatter);
    const struct replica_status *status = scatter->parts[0]->answer.replica;
    uint64_t ahead = VERIFY_AHEAD_FIRST;
    for (unsigned i = 0; i < verify->round; i++) {
        ahead *= 8;
    }
    if (edge_failed(&verify->edge, scatter_status(scatter))) {
        return;
    }
    verify->members = status->members;
    verify->index = status->last_index + ahead;
    for (uint32_t i = 0; i < verify->members.count; i++) {
        scatter_add(scatter,
                    to_replica(verify->shard_id, verify->members.member[i].node_id))
            ->query = (struct replica_query){.kind = REPLICA_QUERY_DIGEST,
                                             .digest_index = verify->index};
    }
    struct shard_request *tick = scatter_add(scatter, to_shard(verify->shard_id));
    tick->status = verify_encode_tick(tick, status->kind);
    tick->repeat = verify_needs_tick;
    scatter_run(scatter, verify_ended);
}

static void verify_begin(struct verify *verify)
{
    scatter_add(&verify->scatter, to_shard(verify->shard_id))->query =
        (struct replica_query){.kind = REPLICA_QUERY_STATUS, .at_leader = true};
    scatter_run(&verify->scatter, verify_known);
}

RPC_INTAKE(VerifyShard, verify, verify)
{
    verify->shard_id = request->shard_id;
    TRY(cluster_shard_known(service, request->shard_id, problem));
    scatter_init(&verify->scatter, edge);
    verify_begin(verify);
    return STATUS_OK;
}
