/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/customer/customer_list.h"

#include "proto/souk/v1/customer.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "server/service/token.h"
#include "shard/replica/profile_page.h"

struct customer_list {
    struct edge edge;
    struct list_walk walk;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
};

static void customer_list_reply(struct customer_list *list,
                                const struct profile_page *page)
{
    struct reply reply = {.arena = list->edge.arena};
    Souk__V1__ListCustomersResponse response = SOUK__V1__LIST_CUSTOMERS_RESPONSE__INIT;
    const char *token;
    list_walk_answered(&list->walk, page->count, page->next);
    token = token_walk_next(list->edge.service, &list->walk);
    response.customers = reply_alloc(&reply, (page->count + 1) * sizeof(void *));
    for (uint32_t i = 0; i < page->count && !reply.failed; i++) {
        response.customers[response.n_customers++] =
            reply_customer(&reply, &page->profiles[i]);
    }
    response.stamp = reply_stamp(&reply, &list->call.stamp);
    if (token != NULL) {
        response.next_page_token = reply_text(&reply, slice_from_string(token));
    }
    if (token == NULL || reply.failed) {
        edge_fail_memory(&list->edge);
        return;
    }
    edge_trailers(&list->edge, &list->call.stamp, 1, false);
    souk__v1__customer_service__list_customers__reply(list->edge.rpc, &response);
}

static void customer_list_done(struct shard_call *call)
{
    struct customer_list *list = CONTAINER_OF(call, struct customer_list, call);
    struct profile_page page;
    struct problem problem;
    enum status status = call->status;
    if (status == STATUS_OK) {
        status = profile_page_read(list->answer.response, list->edge.arena, &page);
    }
    if (status != STATUS_OK) {
        edge_fail_status(&list->edge, status);
    } else if (edge_check_seen(&list->edge, &call->stamp, &problem) != STATUS_OK) {
        edge_fail(&list->edge, &problem);
    } else {
        customer_list_reply(list, &page);
    }
}

static enum status customer_list_ask(struct customer_list *list)
{
    struct list_ask ask;
    if (!list_walk_next(&list->walk, &ask)) {
        return STATUS_BAD_TOKEN;
    }
    list->query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                         .message = {.method = REPLICA_METHOD_PROFILES}};
    TRY(profile_page_request(ask.page_token, ask.page_size, list->edge.arena,
                             &list->query.message.request));
    shard_call_init_read(&list->call, ask.range->shard_id, &list->query, &list->answer);
    list->call.fresh = list->edge.fresh;
    list->call.deadline_us = list->edge.deadline_us;
    list->call.arena = list->edge.arena;
    list->call.done = customer_list_done;
    return runtime_submit(list->edge.service->runtime, &list->call);
}

void customer_list_call(struct rpc_call *rpc,
                        const Souk__V1__ListCustomersRequest *request, void *context)
{
    const struct service *service = context;
    struct list_question question = {.query = {.list = PAGE_LIST_CUSTOMERS},
                                     .table = SHARD_MAP_CUSTOMER,
                                     .page_token = request->page_token};
    struct edge edge;
    struct customer_list *list;
    struct problem problem;
    enum status status;
    if (!edge_begin(&edge, context, rpc)) {
        return;
    }
    list = arena_zalloc(edge.arena, sizeof *list);
    if (list == NULL) {
        edge_fail_memory(&edge);
        return;
    }
    list->edge = edge;
    if (service_require_level(service, FEATURE_LEVEL_2, "ListCustomers", &problem) !=
            STATUS_OK ||
        edge_read_options(&list->edge, request->read, &problem) != STATUS_OK ||
        check_page_size(request->page_size, &question.page_size, &problem) != STATUS_OK ||
        token_walk_begin(service, &list->walk, question, edge.arena, &problem) !=
            STATUS_OK) {
        edge_fail(&list->edge, &problem);
        return;
    }
    status = customer_list_ask(list);
    if (status != STATUS_OK) {
        edge_fail_status(&list->edge, status);
    }
}
