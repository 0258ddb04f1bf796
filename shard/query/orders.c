/* SPDX-License-Identifier: Apache-2.0 */
/* An actor's orders, the buyers of holds, and one actor's share of a page of a timeline. */
#include "shard/query/orders.h"

#include <stdlib.h>

#include "proto/souk/internal/v1/buyer.pb-c.h"
#include "shard/base/uuid.h"
#include "shard/customer/history_walk.h"
#include "shard/customer/person.h"
#include "shard/customer/persona.h"
#include "shard/price/buyer.h"
#include "shard/query/serve.h"
#include "shard/query/sku_types.h"

/* clang-format off */
CODEC(order_place, OrderPlace, struct order_place, (NUMBER, placed_ms) (HALVES, hold, hold_id))
QUERY_CODEC(order_list_request, OrderListRequest, order_list_query,
    (CHECK, in->count <= ORDERS_PAGE_MAX, STATUS_INVALID)
    (HALVES, actor, actor) (MESSAGE, after, after, order_place) (NUMBER, count))
QUERY_CODEC(order_places, OrderPlaces, order_places,
    (LIST, places, places, count, ORDER_BUYERS_MAX, order_place))
CODEC(order_buyer, OrderBuyer, struct order_buyer,
    (NUMBER, index) (NUMBER, actor_high, actor.high) (BYTES, sealed_id) (BYTES, customer_id)
    (HALVES, owner, owner) (BYTES, profile_id))
QUERY_CODEC(order_buyers, OrderBuyers, order_buyers,
    (LIST, buyers, buyers, count, ORDER_BUYERS_MAX, order_buyer))

CODEC(timeline_period, TimelinePeriod, struct timeline_period,
    (NUMBER, start_ms) (NUMBER, end_ms) (NUMBER, first_ms))
QUERY_CODEC(timeline_request, TimelineRequest, timeline_query,
    (CHECK, in->count <= TIMELINE_PAGE_MAX, STATUS_INVALID)
    (HALVES, actor, actor) (REDEMPTION_ID, after) (NUMBER, count)
    (LIST, periods, periods, period_count, TIMELINE_PERIODS_MAX, timeline_period))
CODEC(timeline_answer, TimelineAnswer, struct timeline_answer,
    (NUMBER, shown_ms) (HALVES, answer, answer_id)
    (SLICES, sku_ids, sku_ids, sku_count, TIMELINE_ANSWER_SKUS_MAX))
QUERY_CODEC(timeline_share, TimelineShare, timeline_share,
    (LIST, orders, orders, order_count, TIMELINE_PAGE_MAX, order_place)
    (LIST, answers, answers, answer_count, TIMELINE_PAGE_MAX, timeline_answer)
    (LIST, periods, periods, period_count, TIMELINE_PERIODS_MAX, timeline_period)
    (NUMBER, variant_key) (HALVES, buyer, buyer))
/* clang-format on */

enum status serve_orders(struct query_context *context,
                         const struct order_list_query *request,
                         struct order_places *response)
{
    struct order_place *places =
        mapping_array(context->scratch, request->count, sizeof *places);
    response->places = places;
    response->count = orders_list(context->customers, request->actor, &request->after,
                                  request->count, places);
    return STATUS_OK;
}

enum status serve_order_buyers(struct query_context *context,
                               const struct order_places *request,
                               struct order_buyers *response)
{
    const struct customer_shard *shard = context->customers;
    for (uint32_t i = 0; i < request->count; i++) {
        struct order_buyer buyer = {.index = i};
        struct customer_profile profile;
        if (!orders_buyer(shard, request->places[i].hold_id, &buyer.actor,
                          &buyer.sealed_id)) {
            continue;
        }
        if (buyer.sealed_id.size == 0 &&
            customer_get(shard, buyer.actor, context->result.arena, &profile) ==
                STATUS_OK) {
            buyer.customer_id = profile.customer_id;
        }
        buyer.profile_id =
            orders_profile_id(shard, request->places[i].hold_id, context->result.arena);
        buyer.owner = persona_linked_owner(shard, buyer.actor);
        *QUERY_APPEND(context->scratch, response->buyers, response->count) = buyer;
    }
    return STATUS_OK;
}

/* --- The timeline -------------------------------------------------------------------------- */

struct impression {
    struct hash128 answer_id;
    int64_t at_ms;
    struct slice sku_id;
    uint32_t age; /* 0 was recorded last */
};

/* The impressions of one answer. */
struct showing {
    struct redemption_id place;
    const struct impression *first;
    const struct impression *end;
};

struct timeline_job {
    struct read_job job;
    struct timeline_query query;
    struct history_copy history;
    struct timeline_share share;
    struct impression *impressions;
    uint32_t count;
    uint32_t capacity;
};

static bool job_visit(void *context, const struct customer_event *event,
                      int64_t recorded_ms)
{
    struct timeline_job *work = context;
    int64_t at_ms = event->occurred_ms;
    (void)recorded_ms;
    for (uint32_t i = 0; i < work->share.period_count; i++) {
        struct timeline_period *period = &work->share.periods[i];
        if (at_ms >= period->start_ms && at_ms < period->end_ms &&
            (period->first_ms == 0 || at_ms < period->first_ms)) {
            period->first_ms = at_ms;
        }
    }
    if (event->kind != CUSTOMER_EVENT_IMPRESSION || uuid_is_nil(event->answer_id) ||
        work->count == TIMELINE_IMPRESSIONS_MAX) {
        return true;
    }
    if (work->count == work->capacity) { /* in the arena, so that it is counted */
        const struct impression *old = work->impressions;
        work->capacity *= 2;
        work->impressions = arena_alloc(&work->job.arena, work->capacity * sizeof *old);
        memcpy(work->impressions, old, work->count * sizeof *old);
    }
    work->impressions[work->count] =
        (struct impression){event->answer_id, at_ms,
                            arena_slice(&work->job.arena, event->sku_id), work->count};
    work->count++;
    return true;
}

/* By answer, and then oldest first. */
static int impression_compare(const void *left, const void *right)
{
    const struct impression *a = left, *b = right;
    int order = memcmp(&a->answer_id, &b->answer_id, sizeof a->answer_id);
    order = order != 0 ? order : (a->at_ms > b->at_ms) - (a->at_ms < b->at_ms);
    return order != 0 ? order : (a->age < b->age) - (a->age > b->age);
}

static int showing_compare(const void *a, const void *b)
{
    return redemption_id_compare(&((const struct showing *)a)->place,
                                 &((const struct showing *)b)->place);
}

static struct timeline_answer answer_of(const struct showing *showing,
                                        struct arena *arena)
{
    struct timeline_answer answer = {
        showing->first->at_ms, showing->first->answer_id,
        arena_alloc(arena, TIMELINE_ANSWER_SKUS_MAX * sizeof *answer.sku_ids), 0};
    for (const struct impression *each = showing->first;
         each < showing->end && answer.sku_count < TIMELINE_ANSWER_SKUS_MAX; each++) {
        uint32_t at = 0;
        while (at < answer.sku_count && !slice_equal(answer.sku_ids[at], each->sku_id)) {
            at++;
        }
        if (at == answer.sku_count && each->sku_id.size > 0) {
            answer.sku_ids[answer.sku_count++] = each->sku_id;
        }
    }
    return answer;
}

static void job_group(struct timeline_job *work)
{
    struct arena *arena = &work->job.arena;
    struct timeline_share *share = &work->share;
    struct showing *showings = arena_alloc(arena, (work->count + 1) * sizeof *showings);
    const struct impression *end = work->impressions + work->count;
    size_t count = 0;
    qsort(work->impressions, work->count, sizeof *end, impression_compare);
    for (const struct impression *next = work->impressions; next < end;) {
        const struct impression *first = next;
        while (next < end && persona_same(next->answer_id, first->answer_id)) {
            next++;
        }
        const struct timeline_answer head = {first->at_ms, first->answer_id, NULL, 0};
        showings[count] = (struct showing){
            timeline_answer_place(&head, work->query.actor), first, next};
        count += timeline_follows(&showings[count].place, &work->query.after);
    }
    qsort(showings, count, sizeof *showings, showing_compare);
    count = count < work->query.count ? count : work->query.count;
    share->answers = arena_alloc(arena, (count + 1) * sizeof *share->answers);
    for (; share->answer_count < count; share->answer_count++) {
        share->answers[share->answer_count] =
            answer_of(&showings[share->answer_count], arena);
    }
}

static enum status job_run(struct read_job *job, struct arena *arena,
                           struct slice *out_response)
{
    struct timeline_job *work = CONTAINER_OF(job, struct timeline_job, job);
    work->capacity = 16;
    work->impressions =
        arena_alloc(&job->arena, work->capacity * sizeof *work->impressions);
    TRY(history_copy_walk(&work->history, job_visit, work));
    job_group(work);
    return timeline_share_to_bytes(&work->share, arena, out_response);
}

static void job_close(struct read_job *job)
{
    history_copy_close(&CONTAINER_OF(job, struct timeline_job, job)->history);
}

static enum status job_begin(const struct customer_shard *shard,
                             struct timeline_job *work)
{
    const struct timeline_query *query = &work->query;
    struct timeline_share *share = &work->share;
    struct arena *arena = &work->job.arena;
    struct customer_profile profile;
    const struct person_part part = person_part_of(shard, query->actor);
    const struct order_place after = {
        query->after.create_ms,
        {query->after.hold_id.anchor, query->after.hold_id.unique}};
    share->orders = arena_alloc(arena, (query->count + 1) * sizeof *share->orders);
    share->order_count =
        orders_list(shard, query->actor, &after, query->count, share->orders);
    if ((part.withdrawn & PERSONA_NO_PERSONALIZATION) == 0) {
        share->periods = arena_copy(arena, query->periods,
                                    query->period_count * sizeof *query->periods);
        share->period_count = query->period_count;
        share->variant_key = part.variant_key;
    }
    enum status status = customer_get(shard, query->actor, arena, &profile);
    if (status == STATUS_OK) {
        share->buyer = buyer_key(query->actor, profile.create_ms);
    }
    TRY(status == STATUS_NOT_FOUND ? STATUS_OK : status);
    return history_copy_open(shard, query->actor, 0, arena, &work->history);
}

enum status serve_timeline(struct query_context *context,
                           const struct timeline_query *request)
{
    static const struct read_job callbacks = {.run = job_run, .close = job_close};
    struct timeline_job *work = read_job_new(sizeof *work, &callbacks, &context->result);
    work->query = *request;
    enum status status = job_begin(context->customers, work);
    return read_job_finish(&work->job, status, history_copy_is_long(&work->history),
                           &context->result);
}
