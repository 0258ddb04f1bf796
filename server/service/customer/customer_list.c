/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/customer/customer_list.h"

#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/replica/profile_page.h"

static enum status customer_list_ask(struct edge_list *list, const struct list_ask *ask,
                                     struct replica_query *out_query)
{
    bool personas = list->listing.fingerprint != 0;
    out_query->kind = REPLICA_QUERY_MESSAGE;
    out_query->message.method = REPLICA_METHOD_PROFILES;
    return profile_page_request(ask->page_token, ask->page_size, personas,
                                list->edge.arena, &out_query->message.request);
}

static enum status customer_list_take(struct edge_list *list, struct edge_page *page)
{
    struct profile_page profiles;
    TRY(profile_page_read(page->answer.response, list->edge.arena, &profiles));
    page->count = profiles.count;
    page->next_token = profiles.next;
    page->decoded = arena_copy(list->edge.arena, &profiles, sizeof profiles);
    return page->decoded != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

static void *customer_list_item(const struct edge_list *list, struct reply *reply,
                                const struct edge_page *page, uint32_t index)
{
    const struct profile_page *profiles = page->decoded;
    (void)list;
    return reply_customer(reply, &profiles->profiles[index]);
}

static void customer_list_amend(const struct edge_list *list, struct reply *reply,
                                void *response)
{
    const struct profile_page *profiles =
        list->first != NULL ? list->first->decoded : NULL;
    Souk__V1__ListCustomersResponse *out = response;
    (void)reply;
    if (profiles != NULL) {
        out->persona_records = profiles->records;
        out->n_persona_records = profiles->record_count;
    }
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
            STATUS_OK ||
        (request->with_personas &&
         service_require_level(context, FEATURE_LEVEL_3, "with_personas", &problem) !=
             STATUS_OK)) {
        edge_fail(&list->edge, &problem);
        return;
    }
    edge_list_start(list,
                    &(struct edge_listing){.list = PAGE_LIST_CUSTOMERS,
                                           .table = SHARD_MAP_CUSTOMER,
                                           .page_size = request->page_size,
                                           .page_token = request->page_token,
                                           .read = request->read,
                                           .one_shard = true,
                                           .fingerprint = request->with_personas != 0,
                                           .amend = customer_list_amend,
                                           .ask = customer_list_ask,
                                           .take = customer_list_take,
                                           .item = customer_list_item});
}
