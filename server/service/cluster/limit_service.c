/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.LimitService: reads the limits of the metadata group, after the command that sets one. */
#include "proto/souk/v1/limit.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/replica/cluster_limits.h"

struct limit_call {
    struct edge edge;
    struct shard_request write;
    struct shard_request read;
    enum cluster_limit limit; /* CLUSTER_LIMIT_COUNT: ListLimits */
    int64_t value;
};

static bool limit_can_delay(const struct service *service)
{
    return service_cluster_level(service) >= FEATURE_LEVEL_4;
}

static Souk__V1__Limit *limit_describe(struct reply *reply,
                                       const struct cluster_limits *limits,
                                       enum cluster_limit limit)
{
    REPLY_BEGIN(reply, out, Limit, limit);
    out->name = reply_string(reply, cluster_limit_name(limit));
    out->value = limits->values[limit];
    out->description = reply_string(reply, cluster_limit_help(limit));
    if (service_now().wall_ms < limits->delays[limit].until_ms) {
        out->effective_time = reply_time(reply, limits->delays[limit].until_ms);
        out->previous_value = limits->delays[limit].previous;
    }
    return out;
}

static void limit_reply_list(struct edge *edge, const struct cluster_limits *limits)
{
    Souk__V1__ListLimitsResponse response = SOUK__V1__LIST_LIMITS_RESPONSE__INIT;
    struct reply reply = {.arena = edge->arena};
    REPLY_EACH(&reply, &response, limits, CLUSTER_LIMIT_COUNT,
               limit_describe(&reply, limits, (enum cluster_limit)i));
    if (limit_can_delay(edge->service)) {
        response.retention_delay =
            reply_duration_us(&reply, CLUSTER_LIMITS_DELAY_MS * UINT64_C(1000));
    }
    edge_reply(edge, &reply, &response.base);
}

static void limit_listed(struct shard_request *request)
{
    struct limit_call *limit = CONTAINER_OF(request, struct limit_call, read);
    Souk__V1__SetLimitResponse response = SOUK__V1__SET_LIMIT_RESPONSE__INIT;
    struct reply reply = {.arena = limit->edge.arena};
    struct cluster_limits limits;
    if (edge_failed(&limit->edge, request->status) ||
        edge_failed(&limit->edge,
                    cluster_limits_decode(request->answer.response, &limits))) {
        return;
    }
    if (limit->limit == CLUSTER_LIMIT_COUNT) {
        limit_reply_list(&limit->edge, &limits);
        return;
    }
    response.limit = limit_describe(&reply, &limits, limit->limit);
    edge_reply(&limit->edge, &reply, &response.base);
}

static void limit_list(struct limit_call *limit)
{
    shard_request_init(&limit->read, &limit->edge, to_metadata());
    SHARD_QUERY(&limit->read, LIMITS, NULL);
    shard_request_send(&limit->read, limit_listed);
}

RPC_INTAKE(ListLimits, limit_call, limit)
{
    limit->limit = CLUSTER_LIMIT_COUNT;
    limit_list(limit);
    return STATUS_OK;
}

static void limit_was_set(struct shard_request *request)
{
    struct limit_call *limit = CONTAINER_OF(request, struct limit_call, write);
    if (edge_failed(&limit->edge, request->status)) {
        return;
    }
    log_event(LOG_INFO, "limit changed",
              LOG_STRING("name", cluster_limit_name(limit->limit)),
              LOG_U64("value", (uint64_t)limit->value));
    limit_list(limit);
}

RPC_INTAKE(SetLimit, limit_call, limit)
{
    bool delayed = !request->now && limit_can_delay(service);
    shard_request_init(&limit->write, edge, to_metadata());
    TRY(cluster_limits_command(
        (struct cluster_limit_change){slice_from_string(request->name), request->value,
                                      delayed ? service_now().wall_ms : 0},
        edge->arena, problem, &limit->limit, shard_request_commands(&limit->write, 1)));
    TRY(service_require_level(service, cluster_limit_level(limit->limit), request->name,
                              problem));
    limit->value = request->value;
    shard_request_send(&limit->write, limit_was_set);
    return STATUS_OK;
}
