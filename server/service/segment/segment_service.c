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
    REPLY_ROOM(&reply, response->segments, SEGMENTS_MAX);
    for (uint32_t i = 0; i < document->segment_count && !reply.failed; i++) {
        if (segment_set_has(&visit.segments, i)) {
            response->segments[response->n_segments++] =
                reply_string(&reply, document->segment_names[i]);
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
    if (edge_failed(&one->edge, status)) {
        return;
    }
    edge_reply_stamped(&one->edge, NULL, &response.base, &one->call.stamp, 1, false);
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
    if (edge_failed(&one->edge, status)) {
        return;
    }
    scatter_run(&call->scatter, segments_got_links);
}

/* It reads all facts, so that they suit whichever document is current when they arrive. */
RPC_INTAKE(GetSegments, edge_one, one)
{
    struct facts_query query = {.now_ms = service_now().wall_ms,
                                .wants = segments_wants_of(UINT64_MAX) | FACTS_LINKED};
    const struct merchandising *document = merchandising_pin(service->merchandising);
    uint64_t facts_used = document != NULL ? document->facts_used : 0;
    merchandising_unpin(document);
    TRY(segments_check_labels(service, facts_used, problem));
    TRY(service_require_level(service, FEATURE_LEVEL_2, "GetSegments", problem));
    TRY(INTAKE_ACTOR(service, request, GET_SEGMENTS_REQUEST, &query.customer, problem));
    enum status status =
        merchandising_copy_calendar(service->merchandising, edge->arena, &query.calendar);
    const struct segments call = {.one = one, .query = query};
    one->user = arena_copy(edge->arena, &call, sizeof call);
    if (status != STATUS_OK || one->user == NULL ||
        QUERY_PACK(FACTS, edge->arena, &one->query,
                   &(struct facts_request){.query = query}) != STATUS_OK) {
        return edge_no_memory(problem);
    }
    edge_ask(one, SHARD_MAP_CUSTOMER, customer_hash(query.customer), segments_got);
    return STATUS_OK;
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

RPC_INTAKE(ListSegmentMembers, edge_list, list)
{
    struct edge_listing listing = {.list = PAGE_LIST_SEGMENT_MEMBERS,
                                   .table = SHARD_MAP_CUSTOMER,
                                   .page_size = request->page_size,
                                   .page_token = request->page_token,
                                   .one_shard = true,
                                   .costly = true,
                                   .ask = members_ask,
                                   .take = members_take,
                                   .item = members_item};
    struct members *members = arena_zalloc(arena_child(edge->arena, 0), sizeof *members);
    struct slice text = {0};
    TRY(members_condition(edge, request, &text, problem));
    TRY(condition_parse(text, CONDITION_SHOPPER, edge->arena, &members->condition,
                        problem));
    if (members->condition == NULL) {
        return problem_set(problem, STATUS_INVALID, "segment",
                           "segment or when is required");
    }
    members->no_segments.facts_used = filter_measure(members->condition).facts;
    const char *field = condition_level_3_field(members->no_segments.facts_used);
    TRY(field != NULL ? service_require_level(service, FEATURE_LEVEL_3, field, problem)
                      : STATUS_OK);
    field = condition_level_4_field(members->no_segments.facts_used);
    TRY(field != NULL ? service_require_level(service, FEATURE_LEVEL_4, field, problem)
                      : STATUS_OK);
    if (merchandising_copy_calendar(service->merchandising, edge->arena,
                                    &members->no_segments.calendar) != STATUS_OK) {
        return check_failed(problem, "", STATUS_TOO_LARGE);
    }
    members->no_segments.labels = label_loader_source(service->labels);
    listing.fingerprint = hash64(text, 0);
    listing.user = members;
    TRY(segments_check_labels(service, members->no_segments.facts_used, problem));
    return edge_list_start(list, &listing, problem);
}
