/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Do the replicas of a shard agree? Each is asked for the hash of its state at one index a
 * little ahead of the log, so that all can answer at the very same one, while the shard
 * works; and in case it rests, the log is led there by entries that change nothing. When an
 * index was passed before a replica was asked, it is asked for a later one.
 *
 * A replica applies nothing while it hashes. So a large shard is hashed in parts, each at its own
 * index, and writes go on between them.
 *
 * A replica is reported as silent only if it is not merely slow, and no split is the cause.
 */
#include <string.h>

#include "server/service/call/edge.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/cluster_spec.h"
#include "server/service/convert/reply.h"
#include "shard/base/feature_level.h"
#include "shard/replica/command.h"

enum {
    VERIFY_AHEAD_FIRST = 16, /* entries; times 8 with each miss */
    VERIFY_MISSES_MAX = 4,   /* in a row */
    VERIFY_REPEATS_MAX =
        16, /* of rounds for slow replicas; the deadline usually ends them */
    VERIFY_PART_BYTES = 2 << 20,
    VERIFY_ROUND_PARTS = 32,
};

struct verify {
    struct edge edge;
    struct scatter scatter; /* a request for each member and part, then the ticks */
    uint64_t shard_id;
    uint64_t index; /* of the round's last part */
    unsigned misses;
    unsigned repeats;
    struct digest_part next;     /* the round's first part */
    struct raft_members members; /* as of the first part */
    struct verify_result {
        enum status status; /* after a failure, the member is not asked again */
        uint64_t digest;    /* the sum of its parts */
    } results[RAFT_MEMBERS_MAX], round[RAFT_MEMBERS_MAX];
};

static void verify_begin(struct verify *verify);

static uint32_t verify_round_parts(const struct verify *verify)
{
    uint32_t left = (1u << verify->next.bits) - verify->next.index;
    return left < VERIFY_ROUND_PARTS ? left : VERIFY_ROUND_PARTS;
}

/* --- The end ------------------------------------------------------------------------- */

static void verify_reply(struct verify *verify)
{
    const struct verify_result *results = verify->results;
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
        if (results[i].status == STATUS_OK) {
            digest->digest = results[i].digest;
        } else {
            digest->reason = reply_string(&reply, status_name(results[i].status));
        }
        response.agree = response.agree && results[i].status == STATUS_OK &&
                         digest->digest == results[0].digest;
    }
    edge_reply(&verify->edge, &reply, &response.base);
}

static void verify_accept_round(struct verify *verify)
{
    for (uint32_t i = 0; i < verify->members.count; i++) {
        verify->results[i].digest += verify->round[i].digest;
        if (verify->round[i].status != STATUS_OK) {
            verify->results[i].status = verify->round[i].status;
        }
    }
    verify->misses = 0;
    verify->next.index += verify_round_parts(verify);
    if (verify_round_parts(verify) > 0) {
        verify_begin(verify);
    } else {
        verify_reply(verify);
    }
}

static void verify_fail_in_split(struct verify *verify)
{
    struct problem problem;
    problem_set(&problem, STATUS_SHARD_MOVING, "shard_id",
                "shard %llu is part of a split that some node has not finished; verify "
                "the halves once it has",
                (unsigned long long)verify->shard_id);
    edge_fail(&verify->edge, &problem);
}

static bool verify_member_lives(const struct verify *verify,
                                const struct replica_status *leader,
                                const struct raft_member *member)
{
    const struct service_options *options = &verify->edge.service->options;
    bool heard = member->replica_id == leader->replica_id;
    for (uint32_t i = 0; i < leader->follower_count; i++) {
        heard |= leader->followers[i].replica_id == member->replica_id &&
                 leader->followers[i].active;
    }
    return heard && (member->node_id == options->node_id ||
                     (options->connected != NULL &&
                      options->connected(options->user, member->node_id)));
}

/* Some member has failed in this round, and the leader has been asked whom it hears. */
static void verify_judge_failures(struct scatter *scatter)
{
    struct verify *verify = CONTAINER_OF(scatter, struct verify, scatter);
    const struct shard_request *leader = scatter->parts[0];
    bool split =
        shard_request_met_split(leader) ||
        runtime_shard_is_splitting(verify->edge.service->runtime, verify->shard_id);
    bool slow = false;
    for (uint32_t i = 0; i < verify->members.count; i++) {
        const enum status status = verify->round[i].status;
        split |= status == STATUS_SHARD_MOVING || status == STATUS_EPOCH_CHANGED;
        slow |= (status == STATUS_UNREACHABLE || status == STATUS_OUTCOME_UNKNOWN) &&
                leader->status == STATUS_OK &&
                verify_member_lives(verify, leader->answer.replica,
                                    &verify->members.member[i]);
    }
    if (split) {
        verify_fail_in_split(verify);
    } else if (leader->status != STATUS_OK) {
        edge_fail_call(&verify->edge, &leader->call, leader->status);
    } else if (slow && ++verify->repeats < VERIFY_REPEATS_MAX) {
        verify_begin(verify);
    } else {
        verify_accept_round(verify);
    }
}

static void verify_ask_leader(struct verify *verify, void (*next)(struct scatter *))
{
    scatter_reset(&verify->scatter);
    scatter_add(&verify->scatter, to_shard(verify->shard_id))->query =
        (struct replica_query){.kind = REPLICA_QUERY_STATUS, .at_leader = true};
    scatter_run(&verify->scatter, next);
}

static void verify_ended(struct scatter *scatter)
{
    struct verify *verify = CONTAINER_OF(scatter, struct verify, scatter);
    bool passed = false, failed = false;
    memset(verify->round, 0, sizeof verify->round);
    for (unsigned i = 0; i + 1 < scatter->part_count; i++) {
        const struct shard_request *request = scatter->parts[i];
        struct verify_result *result = request->user;
        if (request->status == STATUS_OK) {
            result->digest += request->answer.digest;
        } else {
            result->status = request->status;
            failed = true;
            passed |= request->status == STATUS_NOT_FOUND;
        }
    }
    if (passed && ++verify->misses < VERIFY_MISSES_MAX) {
        verify_begin(verify);
    } else if (failed) {
        verify_ask_leader(verify, verify_judge_failures);
    } else {
        verify_accept_round(verify);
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

static uint32_t verify_part_bits(const struct replica_status *status)
{
    if (status->kind == REPLICA_DIRECTORY || status->feature_level < FEATURE_LEVEL_4) {
        return 0;
    }
    const uint64_t bytes = status->kind == REPLICA_SKU ? status->inventory.memory_bytes
                                                       : status->customer.memory_bytes;
    uint32_t bits = 0;
    while (bits < DIGEST_PART_BITS_MAX && bytes >> bits > VERIFY_PART_BYTES) {
        bits++;
    }
    return bits;
}

static void verify_ask_members(struct verify *verify, struct digest_part part)
{
    for (uint32_t i = 0; i < verify->members.count; i++) {
        if (verify->results[i].status != STATUS_OK) {
            continue;
        }
        struct shard_request *request =
            scatter_add(&verify->scatter,
                        to_replica(verify->shard_id, verify->members.member[i].node_id));
        request->user = &verify->round[i];
        request->query = (struct replica_query){.kind = REPLICA_QUERY_DIGEST,
                                                .digest_index = verify->index,
                                                .digest_part = part};
    }
}

static void verify_known(struct scatter *scatter)
{
    struct verify *verify = CONTAINER_OF(scatter, struct verify, scatter);
    const struct replica_status *status = scatter->parts[0]->answer.replica;
    uint64_t ahead = VERIFY_AHEAD_FIRST;
    for (unsigned i = 0; i < verify->misses; i++) {
        ahead *= 8;
    }
    if (scatter_status(scatter) == STATUS_SHARD_MOVING) {
        verify_fail_in_split(verify);
        return;
    }
    if (edge_failed(&verify->edge, scatter_status(scatter))) {
        return;
    }
    if (verify->next.index == 0) {
        verify->members = status->members;
        verify->next.bits = verify_part_bits(status);
    }
    for (uint32_t i = 0; i < verify_round_parts(verify); i++) {
        verify->index = status->last_index + ahead + i;
        verify_ask_members(
            verify, (struct digest_part){verify->next.bits, verify->next.index + i});
    }
    struct shard_request *tick = scatter_add(scatter, to_shard(verify->shard_id));
    tick->status = verify_encode_tick(tick, status->kind);
    tick->repeat = verify_needs_tick;
    scatter_run(scatter, verify_ended);
}

static void verify_begin(struct verify *verify)
{
    verify_ask_leader(verify, verify_known);
}

RPC_INTAKE(VerifyShard, verify, verify)
{
    verify->shard_id = request->shard_id;
    TRY(cluster_shard_known(service, request->shard_id, problem));
    scatter_init(&verify->scatter, edge);
    verify_begin(verify);
    return STATUS_OK;
}
