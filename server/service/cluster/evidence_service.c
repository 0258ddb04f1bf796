/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.EvidenceService: one command or one read for each customer shard. */
#include "proto/souk/internal/v1/allowance.pb-c.h"
#include "proto/souk/v1/evidence.grpc-c.h"
#include "server/service/call/edge_many.h"
#include "server/service/call/service_private.h"
#include "shard/base/log.h"
#include "shard/replica/command.h"

static enum status rebuild_fill(struct shard_request *part, void *user)
{
    (void)user;
    return command_encode_customer(
        &(const struct customer_command){.kind = CUSTOMER_REBUILD}, part->arena,
        shard_request_commands(part, 1));
}

static void rebuild_reply(struct edge_many *many)
{
    Souk__V1__RebuildEvidenceResponse response =
        SOUK__V1__REBUILD_EVIDENCE_RESPONSE__INIT;
    if (!edge_failed(&many->edge, scatter_status(&many->scatter))) {
        log_event(LOG_INFO, "a rebuild of the evidence was requested",
                  LOG_U64("shards", many->scatter.part_count));
        edge_reply(&many->edge, NULL, &response.base);
    }
}

RPC_INTAKE(RebuildEvidence, edge_many, many)
{
    (void)scatter_all(&many->scatter, SHARD_MAP_CUSTOMER, rebuild_fill, NULL);
    edge_many_submit(many, rebuild_reply);
    return STATUS_OK;
}

static enum status status_fill(struct shard_request *part, void *user)
{
    (void)user;
    SHARD_QUERY(part, REBUILD_STATUS, NULL);
    return STATUS_OK;
}

static void status_reply(struct edge_many *many)
{
    Souk__V1__GetEvidenceStatusResponse response =
        SOUK__V1__GET_EVIDENCE_STATUS_RESPONSE__INIT;
    struct reply reply = {.arena = many->scatter.arena};
    if (edge_failed(&many->edge, scatter_status(&many->scatter))) {
        return;
    }
    response.n_shards = many->scatter.part_count;
    REPLY_ARRAY(&reply, response.shards, response.n_shards);
    for (size_t i = 0; i < response.n_shards; i++) {
        const struct shard_request *part = many->scatter.parts[i];
        const Souk__Internal__V1__RebuildStatus *status = part->response;
        Souk__V1__ShardEvidence *shard = response.shards[i];
        souk__v1__shard_evidence__init(shard);
        shard->shard_id = part->call.shard_id;
        shard->actors = status->actors;
        shard->evicted = (Souk__V1__ActorValue)status->evicted_stage;
        shard->rebuilding = status->running;
        shard->pass = (Souk__V1__ActorValue)status->stage;
        shard->pass_percent = status->percent;
        response.rebuilding |= status->running;
    }
    edge_reply(&many->edge, NULL, &response.base);
}

RPC_INTAKE(GetEvidenceStatus, edge_many, many)
{
    (void)scatter_all(&many->scatter, SHARD_MAP_CUSTOMER, status_fill, NULL);
    edge_many_submit(many, status_reply);
    return STATUS_OK;
}
