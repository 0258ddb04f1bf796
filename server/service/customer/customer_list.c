/* SPDX-License-Identifier: Apache-2.0 */
/* CustomerService.ListCustomers: a page of profiles from one customer shard. */
#include "proto/souk/internal/v1/profiles.pb-c.h"
#include "proto/souk/v1/customer.pb-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/customer/row.h"
#include "shard/query/customer_types.h"

struct profile_page {
    Souk__Internal__V1__ProfilesResponse stored;
    struct customer_profile profiles[];
};

static enum status customer_list_ask(struct edge_list *list, const struct list_ask *ask,
                                     struct replica_query *out_query)
{
    bool personas = list->listing.fingerprint != 0;
    return QUERY_PACK(
        PROFILES, list->edge.arena, out_query,
        &(struct profiles_query){ask->page_token, ask->page_size, personas});
}

static enum status customer_list_take(struct edge_list *list, struct edge_page *page)
{
    Souk__Internal__V1__ProfilesResponse stored;
    struct arena *arena = list->edge.arena;
    TRY(QUERY_UNPACK(PROFILES, page->answer.response, arena, &stored));
    struct profile_page *out =
        arena_alloc(arena, sizeof *out + stored.n_profiles * sizeof *out->profiles);
    TRY(out != NULL ? STATUS_OK : STATUS_TOO_LARGE);
    for (size_t i = 0; i < stored.n_profiles; i++) {
        const ProtobufCBinaryData row = stored.profiles[i]->row;
        TRY(row_profile_decode(slice_of(row.data, row.len), arena, &out->profiles[i]));
        out->profiles[i].event_count = stored.profiles[i]->event_count;
    }
    out->stored = stored;
    page->count = (uint32_t)stored.n_profiles;
    page->next_token = slice_of(stored.next.data, stored.next.len);
    page->decoded = out;
    return STATUS_OK;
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
        out->persona_records = profiles->stored.records;
        out->n_persona_records = profiles->stored.n_records;
    }
}

RPC_INTAKE(ListCustomers, edge_list, list)
{
    if (request->with_personas) {
        TRY(service_require_level(service, FEATURE_LEVEL_3, "with_personas", problem));
    }
    const struct edge_listing listing = {.list = PAGE_LIST_CUSTOMERS,
                                         .table = SHARD_MAP_CUSTOMER,
                                         EDGE_LIST_REQUEST(request),
                                         .one_shard = true,
                                         .fingerprint = request->with_personas != 0,
                                         .amend = customer_list_amend,
                                         .ask = customer_list_ask,
                                         .take = customer_list_take,
                                         .item = customer_list_item};
    return edge_list_start(list, &listing, problem);
}
