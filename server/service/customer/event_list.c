/* SPDX-License-Identifier: Apache-2.0 */
/* EventService.ListEvents: a page over all customer shards, one after the other. */
#include <string.h>

#include "proto/souk/v1/event.pb-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/base/encode.h"
#include "shard/base/identifier.h"
#include "shard/customer/persona_records.h"

enum {
    EVENT_LIST_PLACE_BYTES = 24, /* of a place in a shard, in the page's token */
};

static enum status event_list_ask(struct edge_list *list, const struct list_ask *ask,
                                  struct replica_query *out_query)
{
    struct replica_customer_query *query = &out_query->customer;
    bool identifies = list->listing.fingerprint != 0;
    out_query->kind = REPLICA_QUERY_EVENTS;
    query->count = ask->page_size;
    if (ask->page_token.size == EVENT_LIST_PLACE_BYTES) {
        query->customer.high = load_be64(ask->page_token.data);
        query->customer.low = load_be64(ask->page_token.data + 8);
        query->before = load_be64(ask->page_token.data + 16);
    }
    query->before |= identifies ? CUSTOMER_PLACE_IDENTIFIES : 0;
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

/* A guest who ordered stays anonymous, like the record of the consent that it may have. */
static void event_list_unseal(const struct service *service, struct hash128 actor,
                              uint8_t plain[1 + IDENTIFIER_BYTES_MAX],
                              struct actor_name *name)
{
    size_t size = name->sealed_id.size;
    if (size > 1 && size <= 1 + IDENTIFIER_BYTES_MAX) {
        memcpy(plain, name->sealed_id.data, size);
        service_seal(service, customer_hash(actor), plain, size);
        name->customer_id =
            slice_of(plain + 1, plain[0] == SERVICE_ACTOR_CUSTOMER ? size - 1 : 0);
    }
}

static void *event_list_item(const struct edge_list *list, struct reply *reply,
                             const struct edge_page *page, uint32_t index)
{
    const struct customer_events *events = &page->answer.events;
    const struct customer_event *event = &events->events[index];
    struct actor_name name = actor_name_unpack(events->customer_ids[index]);
    char anonymous[ACTOR_ANONYMOUS_BYTES];
    uint8_t plain[1 + IDENTIFIER_BYTES_MAX];
    event_list_unseal(list->edge.service, event->customer, plain, &name);
    bool visitor = name.customer_id.size == 0;
    if (visitor && name.visitor_id.size == 0) {
        name.visitor_id = actor_anonymous_id(event->customer, anonymous);
    }
    const char *id = reply_text(reply, visitor ? name.visitor_id : name.customer_id);
    Souk__V1__Event *out = reply->failed ? NULL : reply_event(reply, event, id, visitor);
    if (out != NULL) {
        out->profile_id = reply_text(reply, name.profile_id);
    }
    return out;
}

RPC_INTAKE(ListEvents, edge_list, list)
{
    if (request->identify) {
        TRY(service_require_level(service, FEATURE_LEVEL_3, "identify", problem));
    }
    const struct edge_listing listing = {.list = PAGE_LIST_EVENTS,
                                         .table = SHARD_MAP_CUSTOMER,
                                         .fingerprint = request->identify != 0,
                                         EDGE_LIST_REQUEST(request),
                                         .ask = event_list_ask,
                                         .take = event_list_take,
                                         .item = event_list_item};
    return edge_list_start(list, &listing, problem);
}
