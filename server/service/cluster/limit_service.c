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

static void limit_describe(struct reply *reply, enum cluster_limit limit, int64_t value,
                           Souk__V1__Limit *out)
{
    souk__v1__limit__init(out);
    out->name = reply_text(reply, slice_from_string(cluster_limit_name(limit)));
    out->value = value;
    out->description = reply_text(reply, slice_from_string(cluster_limit_help(limit)));
}

static void limit_reply_list(struct edge *edge, const struct cluster_limits *limits)
{
    Souk__V1__ListLimitsResponse response = SOUK__V1__LIST_LIMITS_RESPONSE__INIT;
    Souk__V1__Limit rows[CLUSTER_LIMIT_COUNT], *pointers[CLUSTER_LIMIT_COUNT];
    struct reply reply = {.arena = edge->arena};
    for (unsigned i = 0; i < CLUSTER_LIMIT_COUNT; i++) {
        limit_describe(&reply, (enum cluster_limit)i, limits->values[i], &rows[i]);
        pointers[i] = &rows[i];
    }
    response.limits = pointers;
    response.n_limits = CLUSTER_LIMIT_COUNT;
    if (reply.failed) {
        edge_fail_memory(edge);
    } else {
        souk__v1__limit_service__list_limits__reply(edge->rpc, &response);
    }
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

static void limit_list(struct rpc_call *rpc, const Souk__V1__ListLimitsRequest *request,
                       void *context)
{
    struct limit_call *limit = EDGE_NEW(limit, context, rpc);
    struct problem problem;
    (void)request;
    if (limit == NULL) {
        return;
    }
    if (service_require_level(context, FEATURE_LEVEL_2, "ListLimits", &problem) !=
        STATUS_OK) {
        edge_fail(&limit->edge, &problem);
        return;
    }
    shard_request_init(&limit->request, &limit->edge, to_metadata());
    SHARD_QUERY(&limit->request, LIMITS, NULL);
    shard_request_send(&limit->request, limit_listed);
}

static void limit_was_set(struct shard_request *request)
{
    struct limit_call *limit = CONTAINER_OF(request, struct limit_call, request);
    Souk__V1__SetLimitResponse response = SOUK__V1__SET_LIMIT_RESPONSE__INIT;
    Souk__V1__Limit row;
    struct reply reply = {.arena = limit->edge.arena};
    enum status status = request->status;
    limit_describe(&reply, limit->limit, limit->value, &row);
    if (status != STATUS_OK || reply.failed) {
        edge_fail_status(&limit->edge, status != STATUS_OK ? status : STATUS_TOO_LARGE);
        return;
    }
    log_event(LOG_INFO, "limit changed", LOG_STRING("name", row.name),
              LOG_U64("value", (uint64_t)row.value));
    response.limit = &row;
    souk__v1__limit_service__set_limit__reply(limit->edge.rpc, &response);
}

static void limit_set(struct rpc_call *rpc, const Souk__V1__SetLimitRequest *request,
                      void *context)
{
    struct limit_call *limit = EDGE_NEW(limit, context, rpc);
    struct problem problem;
    if (limit == NULL) {
        return;
    }
    shard_request_init(&limit->request, &limit->edge, to_metadata());
    if (service_require_level(context, FEATURE_LEVEL_2, "SetLimit", &problem) !=
            STATUS_OK ||
        cluster_limits_command(slice_from_string(request->name), request->value,
                               limit->edge.arena, &problem, &limit->limit,
                               shard_request_commands(&limit->request, 1)) != STATUS_OK ||
        (limit->limit == CLUSTER_LIMIT_CONSENT_OPT_IN &&
         service_require_level(context, FEATURE_LEVEL_3, request->name, &problem) !=
             STATUS_OK)) {
        edge_fail(&limit->edge, &problem);
        return;
    }
    limit->value = request->value;
    shard_request_send(&limit->request, limit_was_set);
}

void limit_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__limit_service__handlers handlers = {
        .list_limits = limit_list, .set_limit = limit_set};
    souk__v1__limit_service__register(server, &handlers, service);
}
