/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CustomerService.ExportCustomer: the profile, then the events page by page, as the reader
 * takes them. One page is in memory at a time, beside what the stream has queued.
 *
 *     open -> ASKING --persona, profile--> ASKING --page--> SENDING --queued--> ASKING ...
 *                                                            |   ^
 *                                                queue full  v   | writable
 *                                                           (waits)
 *
 * A profile is followed by a read of the customer's triggers.
 * The actor's pages are followed by those of each sub-profile and linked visitor, and then by
 * pages of the customer's redemptions.
 * A page is made on the shard's loop and sent from there, or from the rpc worker that says
 * that there is room again; the lock stands between the two, and is not held while a shard
 * is asked.
 */
#include <pthread.h>
#include <stdlib.h>

#include "proto/souk/v1/customer.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "server/service/convert/reply_trigger.h"
#include "server/service/persona/persona_read.h"
#include "server/service/price/codes.h"
#include "server/service/price/redemption_read.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/price/buyer.h"

enum {
    EXPORT_PAGE_EVENTS = 500,
    EXPORT_PAGE_REDEMPTIONS = 100,
    EXPORT_PAGE_BYTES_MAX = 16 << 20,
};

struct customer_export {
    struct service *service;
    struct rpc_stream *stream;
    struct edge
        edge; /* its rpc answers nothing, and its arena lasts as long as the export */
    char *actor_id;
    bool visitor;
    struct replica_query query;
    struct shard_request request;
    struct arena page; /* of the answer and of the message made of it */

    pthread_mutex_t lock;
    unsigned refs; /* the stream's, and one while a shard is asked */
    bool finished;
    bool sending;   /* a page stands and is not queued yet */
    bool begun;     /* the first message is queued */
    bool profiled;  /* the profile was asked for */
    uint64_t below; /* ordinal of the oldest event sent; the next page ends below it */
    struct arena profile_memory;
    struct customer_profile profile; /* without a customer_id: there is none */
    struct replica_stamp stamp;      /* of the state that the export began with */
    bool triggers_due;               /* they are the next read */
    struct replica_query trigger_query;
    struct trigger_feed_page triggers;
    struct persona_read persona;
    const struct persona_member *member; /* whose events are read; NULL: the actor's */
    uint32_t member_next;
    uint64_t skipping; /* of the member's newest events */
    bool events_done;
    struct redemption_read redemptions;
};

static void export_ask(struct customer_export *export);

/* Under the lock. */
static void export_finish(struct customer_export *export, const struct problem *problem)
{
    if (export->finished) {
        return;
    }
    export->finished = true;
    if (problem != NULL) {
        log_event(
            LOG_INFO, "stream refused",
            LOG_STRING("method", rpc_call_method(rpc_stream_call(export->stream))->path),
            LOG_STATUS(problem->status), LOG_STRING("field", problem->field));
    }
    rpc_stream_finish(export->stream, problem);
}

static void export_fail(struct customer_export *export, enum status status,
                        const char *message)
{
    struct problem problem;
    problem_set(&problem, status,
                status == STATUS_NOT_FOUND
                    ? (export->visitor ? "visitor_id" : "customer_id")
                    : "",
                "%s", message != NULL ? message : status_text(status));
    export_finish(export, &problem);
}

/* Gives one reference back, and the lock. The last frees everything. */
static void export_leave(struct customer_export *export)
{
    bool last = --export->refs == 0;
    pthread_mutex_unlock(&export->lock);
    if (!last) {
        return;
    }
    arena_close(&export->page);
    arena_close(&export->profile_memory);
    pthread_mutex_destroy(&export->lock);
    rpc_stream_unref(export->stream);
    free(export);
}

/* --- Messages ------------------------------------------------------------------------ */

static enum status export_send_first(struct customer_export *export)
{
    struct reply reply = {.arena = &export->page};
    Souk__V1__ExportCustomerResponse message = SOUK__V1__EXPORT_CUSTOMER_RESPONSE__INIT;
    if (export->profile.customer_id.size > 0) {
        message.customer = reply_customer(&reply, &export->profile);
        if (message.customer != NULL) {
            message.customer->event_count = export->below;
        }
    }
    const struct persona *persona = &export->persona.view.persona;
    if (export->persona.member_count + persona->preference_count > 0) {
        message.persona = persona_reply_message(&reply, &export->persona);
    }
    message.triggers = reply_triggers(&reply, &export->triggers);
    message.n_triggers = export->triggers.count;
    codes_attach(export->edge.service, &export->triggers, &reply, message.triggers);
    message.linked = persona->owned && !persona->leaving;
    message.event_count = export->below + export->persona.member_events;
    message.stamp = reply_stamp(&reply, &export->stamp);
    return reply.failed ? STATUS_TOO_LARGE
                        : souk__v1__customer_service__export_customer__send(
                              export->stream, &message);
}

static Souk__V1__ExportedEvent *export_event(struct customer_export *export,
                                             struct reply *reply, uint32_t place)
{
    const struct customer_history *history = &export->request.answer.history;
    const struct customer_event *event = &history->events[place];
    const struct persona_member *member = export->member;
    REPLY_BEGIN(reply, message, ExportedEvent, exported_event);
    message->event =
        member != NULL && member->id.size > 0
            ? reply_event(reply, event, reply_text(reply, member->id), member->visitor)
            : reply_event(reply, event, export->actor_id, export->visitor);
    if (message->event != NULL && member != NULL) {
        message->event->profile_id = reply_text(reply, member->profile_id);
    }
    message->record_time = reply_time(reply, history->recorded_ms[place]);
    message->import_line = event->line;
    return message;
}

static enum status export_send_page(struct customer_export *export)
{
    const struct customer_history *history = &export->request.answer.history;
    struct reply reply = {.arena = &export->page};
    Souk__V1__ExportCustomerResponse message = SOUK__V1__EXPORT_CUSTOMER_RESPONSE__INIT;
    REPLY_EACH(&reply, &message, events, history->event_count,
               export_event(export, &reply, i));
    message.stamp = reply_stamp(&reply, &export->request.call.stamp);
    return reply.failed ? STATUS_TOO_LARGE
                        : souk__v1__customer_service__export_customer__send(
                              export->stream, &message);
}

static enum status export_send_redemptions(struct customer_export *export)
{
    const struct redemption_page *page = &export->redemptions.page;
    struct reply reply = {.arena = &export->page};
    Souk__V1__ExportCustomerResponse message = SOUK__V1__EXPORT_CUSTOMER_RESPONSE__INIT;
    REPLY_EACH(&reply, &message, redemptions, page->count,
               redemption_reply(&reply, &page->found[i], export->profile.customer_id));
    message.stamp = reply_stamp(&reply, &export->stamp);
    return reply.failed ? STATUS_TOO_LARGE
                        : souk__v1__customer_service__export_customer__send(
                              export->stream, &message);
}

/* Goes on with the next member that has events; false if there is none. */
static bool export_next_member(struct customer_export *export)
{
    while (export->member_next < export->persona.member_count) {
        export->member = &export->persona.members[export->member_next++];
        if (export->member->event_count > 0) {
            export->query.customer.customer = export->member->actor;
            return true;
        }
    }
    return false;
}

/* Moves to the page after the one that was sent; false if there is none. */
static bool export_advance(struct customer_export *export)
{
    struct redemption_read *read = &export->redemptions;
    if (export->events_done) {
        if (read->page.more) {
            read->query.after = read->page.found[read->page.count - 1].id;
        }
        return read->page.more;
    }
    export->below = export->request.answer.history.next_before;
    if (export->below != 0 || export_next_member(export)) {
        return true;
    }
    export->events_done = true;
    read->person = &export->persona;
    read->query.count = EXPORT_PAGE_REDEMPTIONS;
    return true;
}

/* Queues what stands; true when the next page is to be asked for. Under the lock. */
static bool export_flush(struct customer_export *export)
{
    enum status status = STATUS_OK;
    if (export->finished || !export->sending) {
        return false;
    }
    if (!export->begun) {
        status = export_send_first(export);
        export->begun = status == STATUS_OK;
    }
    if (export->events_done) {
        status = export->redemptions.page.count > 0 ? export_send_redemptions(export)
                                                    : STATUS_OK;
    } else if (status == STATUS_OK && export->request.answer.history.event_count > 0) {
        status = export_send_page(export);
    }
    if (status == STATUS_OVERLOADED) {
        return false; /* `writable` comes */
    }
    if (status != STATUS_OK) {
        export_fail(export, status, NULL);
        return false;
    }
    export->sending = false;
    if (!export_advance(export)) {
        export_finish(export, NULL);
        return false;
    }
    export->refs++;
    return true;
}

/* --- Asking -------------------------------------------------------------------------- */

/* A profile is not there for a visitor, nor for a customer who only did things. */
static void export_take_profile(struct customer_export *export)
{
    export->profiled = true;
    export->refs++; /* for the page that is asked for now */
    if (export->request.status == STATUS_OK) {
        export->profile = export->request.answer.profile;
        export->triggers_due = service_cluster_level(export->service) >= FEATURE_LEVEL_2;
    }
    if (export->triggers_due) {
        export->redemptions.query.buyer =
            buyer_key(export->query.customer.customer, export->profile.create_ms);
        persona_merged_keys(&export->persona, &export->redemptions.keys);
    }
}

/* Drops the events that came after the member was counted. False if some were erased since. */
static bool export_take_member_page(struct customer_export *export,
                                    struct customer_history *history)
{
    if (export->below == 0) {
        if (history->before < export->member->event_count) {
            return false;
        }
        export->skipping = history->before - export->member->event_count;
        export->stamp = export->request.call.stamp;
    } else if (history->before != export->below ||
               (history->event_count > 0 &&
                history->recorded_ms[0] > export->stamp.log_time_ms)) {
        return false;
    }
    uint32_t skipped = export->skipping < history->event_count
                           ? (uint32_t) export->skipping
                           : history->event_count;
    export->skipping -= skipped;
    history->events += skipped;
    history->recorded_ms += skipped;
    history->event_count -= skipped;
    return true;
}

/* False when the export has ended. */
static bool export_take_page(struct customer_export *export)
{
    struct customer_history *history = &export->request.answer.history;
    struct problem problem;
    /* What was there at the beginning is no newer than that; else somebody new it is. */
    bool newer =
        history->event_count > 0 && history->recorded_ms[0] > export->stamp.log_time_ms;
    if (export->member != NULL
            ? !export_take_member_page(export, history)
            : export->begun && (history->before != export->below || newer)) {
        export_fail(export, STATUS_NOT_FOUND, "the customer was erased meanwhile");
        return false;
    }
    if (!export->begun) {
        if (edge_check_seen(&export->edge, &export->request.call.stamp, &problem) !=
            STATUS_OK) {
            export_finish(export, &problem);
            return false;
        }
        export->stamp = export->request.call.stamp;
        export->below = history->before;
    }
    export->sending = true;
    return true;
}

static void export_answered(struct shard_request *call)
{
    struct customer_export *export = CONTAINER_OF(call, struct customer_export, request);
    bool again = false;
    pthread_mutex_lock(&export->lock);
    if (export->finished) {
        export_leave(export);
        return;
    }
    if (export->triggers_due && call->status == STATUS_OK) {
        call->status = QUERY_UNPACK(TRIGGER_FEED, export->request.answer.response,
                                    &export->profile_memory, &export->triggers);
    }
    if (call->status == STATUS_NOT_FOUND && export->profiled && !export->begun &&
        export->persona.view.rows[0].size > 0) {
        call->status = STATUS_OK; /* a persona without events of its own */
        export->request.answer.history = (struct customer_history){0};
    }
    if (!export->profiled &&
        (call->status == STATUS_OK || call->status == STATUS_NOT_FOUND)) {
        export_take_profile(export);
        again = true;
    } else if (call->status != STATUS_OK) {
        export_fail(export, call->status,
                    call->status != STATUS_NOT_FOUND ? NULL
                    : export->begun                  ? "the customer was erased meanwhile"
                                                     : "nothing is stored under this id");
    } else if (export->triggers_due) {
        export->triggers_due = false;
        export->refs++;
        again = true;
    } else if (export_take_page(export)) {
        again = export_flush(export);
    }
    if (again) {
        export->refs--; /* of the call that ended; the next one has its own */
        pthread_mutex_unlock(&export->lock);
        export_ask(export);
        return;
    }
    export_leave(export);
}

static void export_got_redemptions(struct redemption_read *read)
{
    struct customer_export *export =
        CONTAINER_OF(read, struct customer_export, redemptions);
    bool again = false;
    pthread_mutex_lock(&export->lock);
    if (read->status == STATUS_OK) {
        export->sending = true;
        again = export_flush(export);
    } else {
        export_fail(export, read->status, NULL);
    }
    if (!again) {
        export_leave(export);
        return;
    }
    export->refs--;
    pthread_mutex_unlock(&export->lock);
    export_ask(export);
}

static void export_ask_redemptions(struct customer_export *export)
{
    struct redemption_read *read = &export->redemptions;
    arena_reset(&export->page);
    scatter_reset(&read->scatter);
    redemption_read_start(read, export_got_redemptions);
}

/* With a reference taken for the call. */
static void export_ask(struct customer_export *export)
{
    if (export->events_done) {
        export_ask_redemptions(export);
        return;
    }
    struct shard_request *request = &export->request;
    export->query.kind = export->profiled ? REPLICA_QUERY_HISTORY : REPLICA_QUERY_PROFILE;
    export->query.customer.before = export->below;
    export->query.customer.count = EXPORT_PAGE_EVENTS;
    shard_request_init(request, &export->edge,
                       to_customer(export->query.customer.customer));
    request->query = export->triggers_due ? export->trigger_query : export->query;
    if (export->profiled) {
        arena_reset(&export->page);
        request->arena = &export->page;
    }
    if (export->member != NULL) { /* members were counted by a strong read */
        request->fresh = (struct call_freshness){0};
    }
    shard_request_send(request, export_answered);
}

/* --- The stream ---------------------------------------------------------------------- */

static enum status export_begin(struct customer_export *export,
                                const Souk__V1__ExportCustomerRequest *request,
                                struct problem *problem)
{
    bool customer =
        request->actor_case == SOUK__V1__EXPORT_CUSTOMER_REQUEST__ACTOR_CUSTOMER_ID;
    const char *customer_id = customer ? request->customer_id : NULL;
    export->visitor =
        request->actor_case == SOUK__V1__EXPORT_CUSTOMER_REQUEST__ACTOR_VISITOR_ID;
    TRY(intake_person(export->service, customer_id,
                      export->visitor ? request->visitor_id : NULL,
                      &export->query.customer.customer, problem));
    export->actor_id = arena_string(export->edge.arena,
                                    export->visitor ? request->visitor_id : customer_id);
    enum status status = QUERY_PACK(
        TRIGGER_FEED, &export->profile_memory, &export->trigger_query,
        &(struct trigger_feed_query){.customer = export->query.customer.customer});
    ASSERT(status == STATUS_OK); /* the arena is nearly empty */
    return edge_read_options(&export->edge, request->read, problem);
}

static void export_persona_read(struct persona_read *read)
{
    struct customer_export *export = CONTAINER_OF(read, struct customer_export, persona);
    if (read->status == STATUS_OK) {
        export_ask(export);
        return;
    }
    pthread_mutex_lock(&export->lock);
    export_fail(export, read->status, NULL);
    export_leave(export);
}

static void customer_export_open(struct rpc_stream *stream,
                                 const Souk__V1__ExportCustomerRequest *request,
                                 void *context)
{
    struct rpc_call *rpc = rpc_stream_call(stream);
    struct customer_export *export = memory_zalloc(sizeof *export);
    struct problem problem;
    export->service = context;
    export->stream = rpc_stream_ref(stream);
    export->edge = (struct edge){.service = context,
                                 .rpc = rpc,
                                 .arena = &export->profile_memory,
                                 .request_id = "",
                                 .deadline_us = (uint64_t)rpc_call_deadline_us(rpc)};
    pthread_mutex_init(&export->lock, NULL);
    arena_init(&export->page, NULL, 0, EXPORT_PAGE_BYTES_MAX);
    arena_init(&export->profile_memory, NULL, 0, EXPORT_PAGE_BYTES_MAX);
    scatter_init(&export->redemptions.scatter, &export->edge);
    export->refs = 2;
    rpc_stream_set_user(stream, export);
    if (export_begin(export, request, &problem) != STATUS_OK) {
        pthread_mutex_lock(&export->lock);
        export_finish(export, &problem);
        export_leave(export);
        return;
    }
    export->persona =
        (struct persona_read){.edge = &export->edge,
                              .query = {.actor = export->query.customer.customer,
                                        .counts = true,
                                        .all_links = true},
                              .done = export_persona_read};
    persona_read_start(&export->persona);
}

static void customer_export_writable(struct rpc_stream *stream, void *user)
{
    struct customer_export *export = user;
    (void)stream;
    pthread_mutex_lock(&export->lock);
    bool again = export_flush(export);
    pthread_mutex_unlock(&export->lock);
    if (again) {
        export_ask(export);
    }
}

static void customer_export_draining(struct rpc_stream *stream, void *user)
{
    struct customer_export *export = user;
    (void)stream;
    pthread_mutex_lock(&export->lock);
    export_fail(export, STATUS_DRAINING, NULL);
    pthread_mutex_unlock(&export->lock);
}

static void customer_export_done(struct rpc_stream *stream,
                                 const struct rpc_status *status, void *user)
{
    struct customer_export *export = user;
    (void)stream;
    (void)status;
    pthread_mutex_lock(&export->lock);
    export->finished = true;
    export_leave(export);
}

RPC_STREAM(customer, export_customer) = {.open = customer_export_open,
                                         .events = {.writable = customer_export_writable,
                                                    .draining = customer_export_draining,
                                                    .done = customer_export_done}};
