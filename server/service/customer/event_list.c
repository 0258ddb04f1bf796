/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/customer/event_list.h"

#include <inttypes.h>
#include <stdio.h>

#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/base/encode.h"

enum {
    EVENT_LIST_PLACE_BYTES = 24, /* of a place in a shard, in the page's token */
    EVENT_LIST_ANON_BYTES = sizeof "anon:" + 32,
};

static enum status event_list_ask(struct edge_list *list, const struct list_ask *ask,
                                  struct replica_query *out_query)
{
    struct replica_customer_query *query = &out_query->customer;
    (void)list;
    out_query->kind = REPLICA_QUERY_EVENTS;
    query->count = ask->page_size;
    if (ask->page_token.size == EVENT_LIST_PLACE_BYTES) {
        query->customer.high = load_be64(ask->page_token.data);
        query->customer.low = load_be64(ask->page_token.data + 8);
        query->before = load_be64(ask->page_token.data + 16);
    }
    return STATUS_OK;
}

static enum status event_list_take(struct edge_list *list, struct edge_page *page)
{
    const struct customer_events *events = &page->answer.events;
    uint8_t *place = arena_alloc(list->edge.arena, EVENT_LIST_PLACE_BYTES);
    if (place == NULL) {
        return STATUS_TOO_LARGE;
    }
    store_be64(place, events->next.customer.high);
    store_be64(place + 8, events->next.customer.low);
    store_be64(place + 16, events->next.before);
    page->count = events->event_count;
    page->next_token = slice_of(place, events->complete ? 0 : EVENT_LIST_PLACE_BYTES);
    return STATUS_OK;
}

static void *event_list_item(const struct edge_list *list, struct reply *reply,
                             const struct edge_page *page, uint32_t index)
{
    const struct customer_events *events = &page->answer.events;
    const struct customer_event *event = &events->events[index];
    char anonymous[EVENT_LIST_ANON_BYTES];
    const char *name = anonymous;
    bool visitor = events->customer_ids[index].size == 0;
    (void)list;
    if (visitor) {
        snprintf(anonymous, sizeof anonymous, "anon:%016" PRIx64 "%016" PRIx64,
                 event->customer.high, event->customer.low);
    } else {
        name = reply_text(reply, events->customer_ids[index]);
    }
    return reply->failed ? NULL : reply_event(reply, event, name, visitor);
}

void event_list_call(struct rpc_call *rpc, const Souk__V1__ListEventsRequest *request,
                     void *context)
{
    edge_list_serve(context, rpc,
                    &(struct edge_listing){.list = PAGE_LIST_EVENTS,
                                           .table = SHARD_MAP_CUSTOMER,
                                           .page_size = request->page_size,
                                           .page_token = request->page_token,
                                           .read = request->read,
                                           .ask = event_list_ask,
                                           .take = event_list_take,
                                           .item = event_list_item});
}
