/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.LimitService: one read or one command of the metadata group. */
#include "proto/souk/v1/limit.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/replica/cluster_limits.h"

struct limit_call {
    struct edge edge;
    struct shard_request request;
    enum cluster_limit limit;
    int64_t value;
};

static Souk__V1__Limit *limit_describe(struct reply *reply, enum cluster_limit limit,
                                       int64_t value)
{
    REPLY_BEGIN(reply, out, Limit, limit);
    out->name = reply_string(reply, cluster_limit_name(limit));
    out->value = value;
    out->description = reply_string(reply, cluster_limit_help(limit));
    return out;
}

static void limit_reply_list(struct edge *edge, const struct cluster_limits *limits)
{
    Souk__V1__ListLimitsResponse response = SOUK__V1__LIST_LIMITS_RESPONSE__INIT;
    struct reply reply = {.arena = edge->arena};
    REPLY_EACH(&reply, &response, limits, CLUSTER_LIMIT_COUNT,
               limit_describe(&reply, (enum cluster_limit)i, limits->values[i]));
    edge_reply(edge, &reply, &response.base);
}

static void limit_listed(struct shard_request *request)
{
    struct limit_call *limit = CONTAINER_OF(request, struct limit_call, request);
    struct cluster_limits limits;
    if (!edge_failed(&limit->edge, request->status) &&
        !edge_failed(&limit->edge,
                     cluster_limits_decode(request->answer.response, &limits))) {
        limit_reply_list(&limit->edge, &limits);
    }
}

RPC_INTAKE(ListLimits, limit_call, limit)
{
    shard_request_init(&limit->request, edge, to_metadata());
    SHARD_QUERY(&limit->request, LIMITS, NULL);
    shard_request_send(&limit->request, limit_listed);
    return STATUS_OK;
}

static void limit_was_set(struct shard_request *request)
{
    struct limit_call *limit = CONTAINER_OF(request, struct limit_call, request);
    Souk__V1__SetLimitResponse response = SOUK__V1__SET_LIMIT_RESPONSE__INIT;
    struct reply reply = {.arena = limit->edge.arena};
    enum status status = request->status;
    response.limit = limit_describe(&reply, limit->limit, limit->value);
    if (status != STATUS_OK || reply.failed) {
        edge_fail_status(&limit->edge, status != STATUS_OK ? status : STATUS_TOO_LARGE);
        return;
    }
    log_event(LOG_INFO, "limit changed",
              LOG_STRING("name", cluster_limit_name(limit->limit)),
              LOG_U64("value", (uint64_t)limit->value));
    edge_reply(&limit->edge, NULL, &response.base);
}

RPC_INTAKE(SetLimit, limit_call, limit)
{
    shard_request_init(&limit->request, edge, to_metadata());
    TRY(cluster_limits_command(slice_from_string(request->name), request->value,
                               edge->arena, problem, &limit->limit,
                               shard_request_commands(&limit->request, 1)));
    TRY(service_require_level(service, cluster_limit_level(limit->limit), request->name,
                              problem));
    limit->value = request->value;
    shard_request_send(&limit->request, limit_was_set);
    return STATUS_OK;
}
