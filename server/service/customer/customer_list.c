/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/customer/customer_list.h"

#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/replica/profile_page.h"

static enum status customer_list_ask(struct edge_list *list, const struct list_ask *ask,
                                     struct replica_query *out_query)
{
    out_query->kind = REPLICA_QUERY_MESSAGE;
    out_query->message.method = REPLICA_METHOD_PROFILES;
    return profile_page_request(ask->page_token, ask->page_size, list->edge.arena,
                                &out_query->message.request);
}

static enum status customer_list_take(struct edge_list *list, struct edge_page *page)
{
    struct profile_page profiles;
    TRY(profile_page_read(page->answer.response, list->edge.arena, &profiles));
    page->count = profiles.count;
    page->next_token = profiles.next;
    page->decoded = profiles.profiles;
    return STATUS_OK;
}

static void *customer_list_item(const struct edge_list *list, struct reply *reply,
                                const struct edge_page *page, uint32_t index)
{
    (void)list;
    return reply_customer(reply, (const struct customer_profile *)page->decoded + index);
}

void customer_list_call(struct rpc_call *rpc,
                        const Souk__V1__ListCustomersRequest *request, void *context)
{
    struct edge_list *list = edge_list_new(context, rpc);
    struct problem problem;
    if (list == NULL) {
        return;
    }
    if (service_require_level(context, FEATURE_LEVEL_2, "ListCustomers", &problem) !=
        STATUS_OK) {
        edge_fail(&list->edge, &problem);
        return;
    }
    edge_list_start(list, &(struct edge_listing){.list = PAGE_LIST_CUSTOMERS,
                                                 .table = SHARD_MAP_CUSTOMER,
                                                 .page_size = request->page_size,
                                                 .page_token = request->page_token,
                                                 .read = request->read,
                                                 .one_shard = true,
                                                 .ask = customer_list_ask,
                                                 .take = customer_list_take,
                                                 .item = customer_list_item});
}
