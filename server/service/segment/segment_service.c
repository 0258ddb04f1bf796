/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.SegmentService. Customer shards return facts, and the conditions are evaluated here. */
#include "proto/souk/v1/merchandising.pb-c.h"
#include "proto/souk/v1/segment.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "server/service/merchandising/holder.h"
#include "server/service/merchandising/label_loader.h"
#include "server/service/price/linked_facts.h"
#include "shard/base/encode.h"
#include "shard/merchandising/segment.h"
#include "shard/query/customer_types.h"

static enum status segments_check_labels(const struct service *service,
                                         uint64_t facts_used, struct problem *problem)
{
    return !segments_need_labels(facts_used) || label_loader_want(service->labels)
               ? STATUS_OK
               : problem_set(problem, STATUS_OVERLOADED, "",
                             "this node is reading the brands and categories of the "
                             "catalogue; retry shortly");
}

/* --- GetSegments ----------------------------------------------------------------------- */

struct segments {
    struct edge_one *one;
    struct facts_query query;
    struct facts facts;
    struct scatter scatter; /* reads the linked visitors */
};

static enum status segments_fill(struct segments *call,
                                 const struct merchandising *document,
                                 Souk__V1__GetSegmentsResponse *response)
{
    struct reply reply = {.arena = call->one->edge.arena};
    struct visit visit = {0};
    TRY(call->facts.digest != NULL
            ? linked_facts_take(&call->scatter, &call->query, &call->facts)
            : STATUS_OK);
    TRY(segments_visit(document, &call->facts, reply.arena, &visit));
    response->funnel_stage = (Souk__V1__FunnelStage)call->facts.activity.stage;
    response->personalization_withdrawn = call->facts.withdrawn;
    if (document == NULL) {
        return STATUS_OK;
    }
    response->merchandising_version = document->version;
    response->segments = (char **)reply_alloc(&reply, SEGMENTS_MAX * sizeof(char *));
    for (uint32_t i = 0; i < document->segment_count && !reply.failed; i++) {
        if (segment_set_has(&visit.segments, i)) {
            response->segments[response->n_segments++] =
                reply_text(&reply, slice_from_string(document->segment_names[i]));
        }
    }
    return reply.failed ? STATUS_TOO_LARGE : STATUS_OK;
}

static void segments_reply(void *user)
{
    struct segments *call = user;
    struct edge_one *one = call->one;
    Souk__V1__GetSegmentsResponse response = SOUK__V1__GET_SEGMENTS_RESPONSE__INIT;
    const struct merchandising *document =
        merchandising_pin(one->edge.service->merchandising);
    enum status status = segments_fill(call, document, &response);
    merchandising_unpin(document);
    if (status != STATUS_OK) {
        edge_fail_status(&one->edge, status);
        return;
    }
    edge_trailers(&one->edge, &one->call.stamp, 1, false);
    souk__v1__segment_service__get_segments__reply(one->edge.rpc, &response);
}

static void segments_got_links(struct scatter *scatter)
{
    struct segments *call = CONTAINER_OF(scatter, struct segments, scatter);
    const struct merchandising *document =
        merchandising_pin(scatter->edge->service->merchandising);
    bool costly = call->facts.digest != NULL ||
                  segments_work(document, &call->facts) > FILTER_SLICE_WORK;
    merchandising_unpin(document);
    edge_continue(&call->one->edge, costly, segments_reply, call);
}

static void segments_got(struct edge_one *one)
{
    struct segments *call = one->user;
    scatter_init(&call->scatter, &one->edge);
    enum status status =
        facts_response_unpack(one->answer.response, one->edge.arena, &call->facts);
    if (status == STATUS_OK && call->facts.digest != NULL) {
        status = linked_facts_ask(&call->scatter, &call->facts);
    }
    if (status != STATUS_OK) {
        edge_fail_status(&one->edge, status);
        return;
    }
    scatter_run(&call->scatter, segments_got_links);
}

/* It reads all facts, so that they suit whichever document is current when they arrive. */
static void segments_get(struct rpc_call *rpc,
                         const Souk__V1__GetSegmentsRequest *request, void *context)
{
    struct edge_one *one = edge_one_new(context, rpc, request);
    bool customer =
        request->actor_case == SOUK__V1__GET_SEGMENTS_REQUEST__ACTOR_CUSTOMER_ID;
    bool visitor =
        request->actor_case == SOUK__V1__GET_SEGMENTS_REQUEST__ACTOR_VISITOR_ID;
    struct facts_query query = {.now_ms = service_now().wall_ms,
                                .wants = segments_wants_of(UINT64_MAX) | FACTS_LINKED};
    struct problem problem;
    if (one == NULL) {
        return;
    }
    const struct merchandising *document =
        merchandising_pin(one->edge.service->merchandising);
    uint64_t facts_used = document != NULL ? document->facts_used : 0;
    merchandising_unpin(document);
    if (segments_check_labels(context, facts_used, &problem) != STATUS_OK ||
        service_require_level(context, FEATURE_LEVEL_2, "GetSegments", &problem) !=
            STATUS_OK ||
        intake_person(context, customer ? request->customer_id : NULL,
                      visitor ? request->visitor_id : NULL, &query.customer,
                      &problem) != STATUS_OK) {
        edge_fail(&one->edge, &problem);
        return;
    }
    enum status status = merchandising_copy_calendar(one->edge.service->merchandising,
                                                     one->edge.arena, &query.calendar);
    const struct segments call = {.one = one, .query = query};
    one->user = arena_copy(one->edge.arena, &call, sizeof call);
    if (status != STATUS_OK || one->user == NULL ||
        QUERY_PACK(FACTS, one->edge.arena, &one->query,
                   &(struct facts_request){.query = query}) != STATUS_OK) {
        edge_fail_memory(&one->edge);
    } else {
        edge_ask(one, SHARD_MAP_CUSTOMER, customer_hash(query.customer), segments_got);
    }
}

/* --- ListSegmentMembers ---------------------------------------------------------------- */

struct members {
    const struct filter *condition;
    struct merchandising no_segments; /* a document that reads the condition's facts */
};

static enum status members_ask(struct edge_list *list, const struct list_ask *ask,
                               struct replica_query *out_query)
{
    const struct members *members = list->listing.user;
    struct facts_query query = {
        .now_ms = service_now().wall_ms,
        .wants = FACTS_PROFILE | segments_wants_of(members->no_segments.facts_used),
        .calendar = members->no_segments.calendar};
    if (ask->page_token.size == sizeof query.customer) {
        query.customer.high = load_be64(ask->page_token.data);
        query.customer.low = load_be64(ask->page_token.data + sizeof query.customer.high);
    }
    return QUERY_PACK(FACTS, list->edge.arena, out_query,
                      &(struct facts_request){query, ask->page_size});
}

static enum status members_take(struct edge_list *list, struct edge_page *page)
{
    struct facts_page facts;
    uint8_t *next = arena_alloc(list->edge.arena, sizeof facts.last);
    TRY(next != NULL
            ? QUERY_UNPACK(FACTS, page->answer.response, list->edge.arena, &facts)
            : STATUS_TOO_LARGE);
    store_be64(next, facts.last.high);
    store_be64(next + sizeof facts.last.high, facts.last.low);
    page->count = facts.count;
    page->next_token = slice_of(next, facts.complete ? 0 : sizeof facts.last);
    page->decoded = facts.facts;
    return STATUS_OK;
}

static void *members_item(const struct edge_list *list, struct reply *reply,
                          const struct edge_page *page, uint32_t index)
{
    const struct members *members = list->listing.user;
    const struct facts *facts = (const struct facts *)page->decoded + index;
    struct visit visit = {0};
    reply->failed =
        segments_visit(&members->no_segments, facts, reply->arena, &visit) != STATUS_OK;
    return !reply->failed && visit.shopper_known &&
                   condition_match(members->condition, &visit, NULL)
               ? reply_text(reply, facts->profile.customer_id)
               : NULL;
}

/* A segment's condition is copied, so that the call need not pin the document. */
static enum status members_condition(struct edge *edge,
                                     const Souk__V1__ListSegmentMembersRequest *request,
                                     struct slice *out_text, struct problem *problem)
{
    if (request->of_case != SOUK__V1__LIST_SEGMENT_MEMBERS_REQUEST__OF_SEGMENT) {
        *out_text = slice_from_string(request->of_case != 0 ? request->when : "");
        return STATUS_OK;
    }
    const struct merchandising *document =
        merchandising_pin(edge->service->merchandising);
    uint32_t segment = segments_find(document, request->segment);
    if (segment < SEGMENTS_MAX) {
        *out_text = arena_slice(
            edge->arena, slice_from_string(document->spec->segments[segment]->when));
    }
    merchandising_unpin(document);
    return segment < SEGMENTS_MAX
               ? STATUS_OK
               : problem_set(problem, STATUS_NOT_FOUND, "segment",
                             "the merchandising document has no segment of this name");
}

static enum status members_begin(struct edge *edge,
                                 const Souk__V1__ListSegmentMembersRequest *request,
                                 struct edge_listing *listing, struct problem *problem)
{
    struct members *members = arena_zalloc(arena_child(edge->arena, 0), sizeof *members);
    struct slice text = {0};
    TRY(service_require_level(edge->service, FEATURE_LEVEL_2, "ListSegmentMembers",
                              problem));
    TRY(members_condition(edge, request, &text, problem));
    TRY(condition_parse(text, CONDITION_SHOPPER, edge->arena, &members->condition,
                        problem));
    if (members->condition == NULL) {
        return problem_set(problem, STATUS_INVALID, "segment",
                           "segment or when is required");
    }
    members->no_segments.facts_used = filter_measure(members->condition).facts;
    const char *field = condition_level_3_field(members->no_segments.facts_used);
    TRY(field != NULL
            ? service_require_level(edge->service, FEATURE_LEVEL_3, field, problem)
            : STATUS_OK);
    if (merchandising_copy_calendar(edge->service->merchandising, edge->arena,
                                    &members->no_segments.calendar) != STATUS_OK) {
        return problem_set(problem, STATUS_TOO_LARGE, "", "%s",
                           status_text(STATUS_TOO_LARGE));
    }
    members->no_segments.labels = label_loader_source(edge->service->labels);
    listing->fingerprint = hash64(text, 0);
    listing->user = members;
    return segments_check_labels(edge->service, members->no_segments.facts_used, problem);
}

static void members_list(struct rpc_call *rpc,
                         const Souk__V1__ListSegmentMembersRequest *request,
                         void *context)
{
    struct edge_list *list = edge_list_new(context, rpc);
    struct edge_listing listing = {.list = PAGE_LIST_SEGMENT_MEMBERS,
                                   .table = SHARD_MAP_CUSTOMER,
                                   .page_size = request->page_size,
                                   .page_token = request->page_token,
                                   .one_shard = true,
                                   .costly = true,
                                   .ask = members_ask,
                                   .take = members_take,
                                   .item = members_item};
    struct problem problem;
    if (list == NULL) {
        return;
    }
    if (members_begin(&list->edge, request, &listing, &problem) != STATUS_OK) {
        edge_fail(&list->edge, &problem);
    } else {
        edge_list_start(list, &listing);
    }
}

void segment_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__segment_service__handlers handlers = {
        .get_segments = segments_get, .list_segment_members = members_list};
    souk__v1__segment_service__register(server, &handlers, service);
}
