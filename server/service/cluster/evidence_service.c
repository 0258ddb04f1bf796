/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.EvidenceService: one command or one read for each customer shard. */
#include "proto/souk/internal/v1/allowance.pb-c.h"
#include "proto/souk/v1/evidence.grpc-c.h"
#include "server/service/call/edge_many.h"
#include "server/service/call/service_private.h"
#include "shard/base/log.h"
#include "shard/replica/command.h"

static void evidence_scatter(struct service *service, struct rpc_call *rpc,
                             const char *method, scatter_fill *fill,
                             edge_many_finish *finish)
{
    struct edge_many *many = edge_many_new(service, rpc, NULL);
    struct problem problem;
    if (many == NULL) {
        return;
    }
    if (service_require_level(service, FEATURE_LEVEL_3, method, &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
        return;
    }
    (void)scatter_all(&many->scatter, SHARD_MAP_CUSTOMER, fill, NULL);
    edge_many_submit(many, finish);
}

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
        souk__v1__evidence_service__rebuild_evidence__reply(many->edge.rpc, &response);
    }
}

static void evidence_rebuild(struct rpc_call *rpc,
                             const Souk__V1__RebuildEvidenceRequest *request,
                             void *context)
{
    (void)request;
    evidence_scatter(context, rpc, "RebuildEvidence", rebuild_fill, rebuild_reply);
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
    response.shards = (Souk__V1__ShardEvidence **)reply_array(&reply, response.n_shards,
                                                              sizeof **response.shards);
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
    souk__v1__evidence_service__get_evidence_status__reply(many->edge.rpc, &response);
}

static void evidence_status(struct rpc_call *rpc,
                            const Souk__V1__GetEvidenceStatusRequest *request,
                            void *context)
{
    (void)request;
    evidence_scatter(context, rpc, "GetEvidenceStatus", status_fill, status_reply);
}

void evidence_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__evidence_service__handlers handlers = {
        .rebuild_evidence = evidence_rebuild, .get_evidence_status = evidence_status};
    souk__v1__evidence_service__register(server, &handlers, service);
}
