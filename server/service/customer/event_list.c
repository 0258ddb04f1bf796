/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/customer/event_list.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/souk/v1/event.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "server/service/token.h"
#include "shard/base/encode.h"

enum {
    EVENT_LIST_PLACE_BYTES = 24, /* of a place in a shard, in the page's token */
    EVENT_LIST_ANON_BYTES = sizeof "anon:" + 32,
};

/* What one shard gave. */
struct event_page {
    struct event_page *next;
    struct customer_events events;
    struct replica_stamp stamp;
};

struct event_list {
    struct edge edge;
    struct list_walk walk;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
    struct event_page *first;
    struct event_page **last;
    unsigned page_count;
    uint32_t event_count;
};

/* --- Places as bytes ----------------------------------------------------------------- */

static struct slice event_place_write(const struct customer_events *events,
                                      struct arena *arena)
{
    uint8_t *bytes = arena_alloc(arena, EVENT_LIST_PLACE_BYTES);
    if (bytes == NULL) {
        return (struct slice){0};
    }
    store_be64(bytes, events->next.customer.high);
    store_be64(bytes + 8, events->next.customer.low);
    store_be64(bytes + 16, events->next.before);
    return slice_of(bytes, EVENT_LIST_PLACE_BYTES);
}

static void event_place_read(struct slice bytes, struct replica_customer_query *query)
{
    if (bytes.size == EVENT_LIST_PLACE_BYTES) {
        query->customer.high = load_be64(bytes.data);
        query->customer.low = load_be64(bytes.data + 8);
        query->before = load_be64(bytes.data + 16);
    }
}

/* --- The answer ---------------------------------------------------------------------- */

static Souk__V1__Event *event_list_item(struct reply *reply,
                                        const struct customer_events *events, uint32_t i)
{
    const struct customer_event *event = &events->events[i];
    char anonymous[EVENT_LIST_ANON_BYTES];
    const char *name = anonymous;
    bool visitor = events->customer_ids[i].size == 0;
    if (visitor) {
        snprintf(anonymous, sizeof anonymous, "anon:%016" PRIx64 "%016" PRIx64,
                 event->customer.high, event->customer.low);
    } else {
        name = reply_text(reply, events->customer_ids[i]);
    }
    return reply->failed ? NULL : reply_event(reply, event, name, visitor);
}

static void event_list_reply(struct event_list *list)
{
    struct reply reply = {.arena = list->edge.arena};
    struct replica_stamp stamps[SESSION_TOKEN_SHARDS_MAX];
    unsigned stamp_count = 0;
    const char *token = token_walk_next(list->edge.service, &list->walk);
    Souk__V1__ListEventsResponse response = SOUK__V1__LIST_EVENTS_RESPONSE__INIT;
    response.events =
        reply_alloc(&reply, (list->event_count + 1) * sizeof *response.events);
    response.stamps =
        reply_alloc(&reply, (list->page_count + 1) * sizeof *response.stamps);
    for (const struct event_page *page = list->first; page != NULL && !reply.failed;
         page = page->next) {
        for (uint32_t i = 0; i < page->events.event_count && !reply.failed; i++) {
            response.events[response.n_events++] =
                event_list_item(&reply, &page->events, i);
        }
        response.stamps[response.n_stamps++] = reply_stamp(&reply, &page->stamp);
        if (stamp_count < SESSION_TOKEN_SHARDS_MAX) {
            stamps[stamp_count++] = page->stamp;
        }
    }
    if (token == NULL || reply.failed) {
        edge_fail_memory(&list->edge);
        return;
    }
    response.next_page_token = reply_text(&reply, slice_from_string(token));
    edge_trailers(&list->edge, stamps, stamp_count, false);
    souk__v1__event_service__list_events__reply(list->edge.rpc, &response);
}

/* --- One shard after the other ------------------------------------------------------- */

static void event_list_ask(struct event_list *list);

static void event_list_take(struct event_list *list)
{
    struct event_page *page = arena_zalloc(list->edge.arena, sizeof *page);
    struct slice next = {0};
    if (page != NULL && !list->answer.events.complete) {
        next = event_place_write(&list->answer.events, list->edge.arena);
    }
    if (page == NULL || (next.size == 0 && !list->answer.events.complete)) {
        edge_fail_memory(&list->edge);
        return;
    }
    page->events = list->answer.events;
    page->stamp = list->call.stamp;
    *list->last = page;
    list->last = &page->next;
    list->page_count++;
    list->event_count += page->events.event_count;
    list_walk_answered(&list->walk, page->events.event_count, next);
    event_list_ask(list);
}

static void event_list_done(struct shard_call *call)
{
    struct event_list *list = CONTAINER_OF(call, struct event_list, call);
    struct problem problem;
    if (call->status != STATUS_OK) {
        edge_fail_status(&list->edge, call->status);
    } else if (edge_check_seen(&list->edge, &call->stamp, &problem) != STATUS_OK) {
        edge_fail(&list->edge, &problem);
    } else {
        event_list_take(list);
    }
}

static void event_list_ask(struct event_list *list)
{
    struct list_ask ask;
    enum status status;
    if (!list_walk_next(&list->walk, &ask)) {
        event_list_reply(list);
        return;
    }
    list->query = (struct replica_query){.kind = REPLICA_QUERY_EVENTS,
                                         .customer = {.count = ask.page_size}};
    event_place_read(ask.page_token, &list->query.customer);
    shard_call_init_read(&list->call, ask.range->shard_id, &list->query, &list->answer);
    list->call.fresh = list->edge.fresh;
    list->call.deadline_us = list->edge.deadline_us;
    list->call.arena = list->edge.arena;
    list->call.done = event_list_done;
    status = runtime_submit(list->edge.service->runtime, &list->call);
    if (status != STATUS_OK) {
        edge_fail_status(&list->edge, status);
    }
}

void event_list_call(struct rpc_call *rpc, const Souk__V1__ListEventsRequest *request,
                     void *context)
{
    const struct service *service = context;
    struct list_question question = {.query = {.list = PAGE_LIST_EVENTS},
                                     .table = SHARD_MAP_CUSTOMER,
                                     .page_token = request->page_token};
    struct edge edge;
    struct event_list *list;
    struct problem problem;
    if (!edge_begin(&edge, context, rpc)) {
        return;
    }
    list = arena_zalloc(edge.arena, sizeof *list);
    if (list == NULL) {
        edge_fail_memory(&edge);
        return;
    }
    list->edge = edge;
    list->last = &list->first;
    if (edge_read_options(&list->edge, request->read, &problem) != STATUS_OK ||
        check_page_size(request->page_size, &question.page_size, &problem) != STATUS_OK ||
        token_walk_begin(service, &list->walk, question, edge.arena, &problem) !=
            STATUS_OK) {
        edge_fail(&list->edge, &problem);
        return;
    }
    event_list_ask(list);
}
