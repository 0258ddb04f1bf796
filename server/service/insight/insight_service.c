/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.InsightService: reads the digest of the person's history, then the SKUs that were purchased
 * most. While a link has no copy, and before level 3, it reads the persona and the consent instead, and
 * then the events of the actor and of each member a page at a time. */
#include <string.h>

#include "proto/souk/v1/insight.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "server/service/convert/reply_fields.h"
#include "server/service/merchandising/holder.h"
#include "server/service/persona/persona_read.h"
#include "shard/base/buffer.h"
#include "shard/base/feature_level.h"
#include "shard/base/working_memory.h"
#include "shard/insight/activity.h"
#include "shard/insight/favourite.h"
#include "shard/query/customer_types.h"

enum {
    HORIZON_DAYS_DEFAULT = 90,
    HORIZON_DAYS_MAX = 730,
    LIFETIME_DAYS = 365,
    EVENTS_MAX = 20000,
    CURRENCIES_MAX = 200, /* more than ISO 4217 has */
    SKUS_MAX = 250,
    FAVOURITES_MAX = 5,
    EVENTS_ON_LOOP_MAX = 1000, /* more are summarized by a job */
    DIGEST_ON_LOOP_BYTES_MAX = 64 * 1024,
};

struct insight_call {
    struct edge_many *many;
    struct edge *edge;
    const char *actor_field;
    int32_t horizon_days;
    struct slice calendar;
    int64_t as_of_ms;           /* 0: now */
    struct replica_query query; /* the next one */
    struct shard_request request;
    struct arena *page;         /* of one answer */
    struct replica_stamp stamp; /* of the first page of events, or else the profile */
    bool withdrawn;
    bool truncated;
    struct activity_event *events; /* NULL before the first page */
    size_t event_count;
    size_t events_left; /* that may still be read */
    struct favourite *skus;
    size_t sku_count;
    struct persona_read persona;
    uint32_t member_next;
    int64_t begun_ms; /* log time of the first page of the actor or member at hand */
};

/* --- The response ------------------------------------------------------------------ */

/* A buyer who has returned everything may still have paid something. */
static Souk__V1__Insights *insight_fill_spend(const struct insight_call *run,
                                              const struct activity *activity,
                                              struct reply *reply,
                                              Souk__V1__Insights *out)
{
    const uint32_t days = activity->purchase_days;
    double expected =
        days > 0 ? lifetime_purchases(&activity->history, run->horizon_days) / days : 0;
    double lifetime =
        days > 0 ? lifetime_purchases(&activity->history, LIFETIME_DAYS) / days : 0;
    struct customer_money total = {0};
    REPLY_ROOM(reply, out->spend, CURRENCIES_MAX);
    while (!reply->failed && out->n_spend < CURRENCIES_MAX &&
           activity_next_spend(run->events, run->event_count, &total)) {
        REPLY_BEGIN(reply, spend, CustomerSpend, customer_spend);
        spend->total = reply_customer_money(reply, total);
        spend->expected = reply_customer_money(reply, activity_scale(&total, expected));
        spend->lifetime_value =
            reply_customer_money(reply, activity_scale(&total, lifetime));
        out->spend[out->n_spend++] = spend;
    }
    return out;
}

static Souk__V1__PurchasePattern *insight_fill_purchases(const struct insight_call *run,
                                                         const struct activity *activity,
                                                         struct reply *reply)
{
    double expected = lifetime_purchases(&activity->history, run->horizon_days);
    REPLY_BEGIN(reply, purchases, PurchasePattern, purchase_pattern);
    purchases->first_time = reply_time(reply, activity->first_ms);
    purchases->last_time = reply_time(reply, activity->last_ms);
    purchases->expected_next_time = reply_time(reply, activity->next_ms);
    purchases->recency_days = activity->recency_days;
    purchases->churn_risk = lifetime_churn_risk(&activity->history, run->horizon_days);
    purchases->expected_purchase_days = expected;
    return purchases;
}

static struct slice insight_category(struct reply *reply, const struct inventory_sku *sku)
{
    struct buffer path = {0};
    for (uint32_t i = 0; i < sku->category_count; i++) {
        if (i > 0) {
            buffer_append(&path, " > ", 3);
        }
        buffer_append(&path, sku->categories[i].data, sku->categories[i].size);
    }
    struct slice name = arena_slice(reply->arena, buffer_slice(&path));
    reply->failed |= name.size != path.size;
    buffer_close(&path);
    return name;
}

/* clang-format off */
static REPLY_FIELDS(favourite_reply, favourite, Favourite, favourite,
    (TEXT, name)
    (VALUE, purchases, (int32_t)in->purchases))
    /* clang-format on */

    static void insight_fill_favourites(const struct insight_call *run,
                                        struct reply *reply, Souk__V1__Insights *out)
{
    struct favourite brands[SKUS_MAX];
    struct favourite categories[SKUS_MAX];
    size_t count = 0;
    for (unsigned p = 0; p < run->many->scatter.part_count; p++) {
        const struct shard_request *part = run->many->scatter.parts[p];
        const struct inventory_answer *answer = &part->answer.inventory;
        /* The SKUs that exist, in the order in which they were asked for. */
        for (unsigned i = 0, found = 0; i < part->item_count && found < answer->sku_count;
             i++) {
            const struct favourite *asked = &run->skus[part->items[i]];
            const struct inventory_sku *sku = &answer->skus[found];
            if (slice_equal(sku->sku_id, asked->name)) {
                brands[count] = (struct favourite){sku->brand, asked->purchases};
                categories[count++] =
                    (struct favourite){insight_category(reply, sku), asked->purchases};
                found++;
            }
        }
    }
    size_t kept = favourite_rank(brands, count, FAVOURITES_MAX);
    REPLY_EACH(reply, out, brands, kept, favourite_reply(reply, &brands[i]));
    kept = favourite_rank(categories, count, FAVOURITES_MAX);
    REPLY_EACH(reply, out, categories, kept, favourite_reply(reply, &categories[i]));
}

/* An event's time may be a little ahead of this node's clock. */
static int64_t insight_now_ms(const struct insight_call *run)
{
    int64_t now_ms = run->as_of_ms != 0 ? run->as_of_ms : service_now().wall_ms;
    int64_t newest_ms =
        run->event_count > 0 ? run->events[run->event_count - 1].at_ms : 0;
    return newest_ms > now_ms ? newest_ms : now_ms;
}

static void insight_reply(void *user)
{
    struct insight_call *run = user;
    struct reply reply = {.arena = run->edge->arena};
    Souk__V1__GetInsightsResponse response = SOUK__V1__GET_INSIGHTS_RESPONSE__INIT;
    Souk__V1__Insights insights = SOUK__V1__INSIGHTS__INIT;
    struct activity activity = activity_summarize(run->events, run->event_count,
                                                  insight_now_ms(run), run->calendar);
    insights.funnel_stage = (Souk__V1__FunnelStage)activity.stage;
    insights.purchase_days = (int32_t)activity.purchase_days;
    insights.truncated = run->truncated;
    if (activity.purchase_days > 0) {
        insights.purchases = insight_fill_purchases(run, &activity, &reply);
        insight_fill_favourites(run, &reply, &insights);
    }
    response.insights =
        run->withdrawn ? NULL : insight_fill_spend(run, &activity, &reply, &insights);
    response.personalization_withdrawn = run->withdrawn;
    response.stamp = reply_stamp(&reply, &run->stamp);
    edge_reply_stamped(run->edge, &reply, &response.base, &run->stamp, 1, false);
}

/* --- The catalogue ----------------------------------------------------------------- */

static void insight_got_skus(struct edge_many *many)
{
    struct insight_call *run = many->user;
    if (edge_many_read_ok(many)) {
        edge_continue(run->edge, run->event_count > EVENTS_ON_LOOP_MAX, insight_reply,
                      run);
    }
}

static void insight_read_skus(struct insight_call *run)
{
    struct reply memory = {.arena = run->edge->arena};
    size_t batch_max = (size_t)run->edge->service->settings->batch_max_items;
    char **ids = reply_alloc(&memory, SKUS_MAX * sizeof(char *));
    struct problem problem;
    REPLY_ROOM(&memory, run->skus, run->event_count);
    if (ids == NULL || run->skus == NULL) {
        edge_fail_memory(run->edge);
        return;
    }
    for (size_t i = 0; i < run->event_count; i++) {
        if (activity_is_purchase(&run->events[i]) &&
            customer_origin_has_taste(run->events[i].origin)) {
            run->skus[run->sku_count++] = (struct favourite){run->events[i].sku_id, 1};
        }
    }
    run->sku_count = favourite_rank(run->skus, run->sku_count,
                                    batch_max < SKUS_MAX ? batch_max : SKUS_MAX);
    for (size_t i = 0; i < run->sku_count; i++) {
        ids[i] = reply_text(&memory, run->skus[i].name);
    }
    if (memory.failed) {
        edge_fail_memory(run->edge);
    } else if (run->sku_count == 0) {
        insight_reply(run);
    } else if (edge_many_by_sku(
                   run->many, "sku_ids", ids, run->sku_count,
                   &(struct inventory_query){.kind = INVENTORY_QUERY_SKU_BATCH},
                   &problem) != STATUS_OK) {
        edge_fail(run->edge, &problem);
    } else {
        edge_many_submit(run->many, insight_got_skus);
    }
}

/* --- The customer ------------------------------------------------------------------ */

static enum status insight_take_event(struct insight_call *run,
                                      const struct customer_event *event)
{
    struct activity_event *taken = &run->events[run->event_count++];
    *taken = activity_event_of(event, (uint32_t)run->events_left);
    taken->actor = run->member_next;
    if (run->member_next > 0 &&
        run->persona.members[run->member_next - 1].profile_id.size > 0) {
        taken->origin = CUSTOMER_ORIGIN_PROFILE;
    }
    taken->sku_id = slice_of(NULL, 0);
    if (event->kind != CUSTOMER_EVENT_PURCHASE) {
        return STATUS_OK;
    }
    taken->sku_id = arena_slice(run->edge->arena, event->sku_id);
    return taken->sku_id.size == event->sku_id.size ? STATUS_OK : STATUS_TOO_LARGE;
}

/* Goes on with the next sub-profile or linked visitor that has events, if there is one. */
static bool insight_next_member(struct insight_call *run)
{
    while (run->member_next < run->persona.member_count) {
        const struct persona_member *member = &run->persona.members[run->member_next++];
        if (member->event_count > 0) {
            run->query.customer.customer = member->actor;
            return true;
        }
    }
    return false;
}

static enum status insight_take_page(struct insight_call *run, bool *out_more)
{
    const struct customer_history *page = &run->request.answer.history;
    uint32_t i = 0;
    if (run->events == NULL) {
        run->stamp = run->request.call.stamp;
        uint64_t all = page->before + run->persona.member_events;
        run->truncated = all > EVENTS_MAX;
        run->events_left = run->truncated ? EVENTS_MAX : all;
        run->events =
            arena_alloc(run->edge->arena, (run->events_left + 1) * sizeof *run->events);
        if (run->events == NULL) {
            return STATUS_TOO_LARGE;
        }
    }
    if (run->query.customer.before == 0) {
        run->begun_ms = run->request.call.stamp.log_time_ms;
    } else if (page->before != run->query.customer.before ||
               (page->event_count > 0 && page->recorded_ms[0] > run->begun_ms)) {
        return STATUS_NOT_FOUND; /* erased since the first page, and the id used again */
    }
    for (; i < page->event_count && run->events_left > 0; i++, run->events_left--) {
        if (run->as_of_ms == 0 || page->events[i].occurred_ms <= run->as_of_ms) {
            TRY(insight_take_event(run, &page->events[i]));
        }
    }
    run->query.customer.before = page->next_before;
    *out_more =
        run->events_left > 0 && (page->next_before > 0 || insight_next_member(run));
    return STATUS_OK;
}

/* Takes the answer, and says whether run->query is to be sent next. */
static enum status insight_take(struct insight_call *run, bool *out_more)
{
    enum status status = run->request.status;
    if (run->query.kind == REPLICA_QUERY_HISTORY) {
        /* A persona needs no events of its own, and a member may be erased meanwhile. */
        if (status == STATUS_NOT_FOUND && run->query.customer.before == 0 &&
            run->persona.view.rows[0].size > 0) {
            run->request.answer.history = (struct customer_history){0};
            status = STATUS_OK;
        }
        return status == STATUS_OK ? insight_take_page(run, out_more) : status;
    }
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) {
        return status;
    }
    run->withdrawn =
        (status == STATUS_OK && run->request.answer.profile.personalization_withdrawn) ||
        (run->persona.view.withdrawn & PERSONA_NO_PERSONALIZATION) != 0;
    run->stamp = run->request.call.stamp;
    run->query.kind = REPLICA_QUERY_HISTORY;
    *out_more = !run->withdrawn;
    return STATUS_OK;
}

static void insight_read(struct insight_call *run);

static void insight_settle(void *user)
{
    struct insight_call *run = user;
    activity_settle(run->events, run->event_count);
    insight_read_skus(run);
}

static void insight_finish(struct insight_call *run, enum status status)
{
    struct problem problem;
    if (status == STATUS_NOT_FOUND) {
        EDGE_FAIL(run->edge, status, run->actor_field, "nothing is stored under this id");
    } else if (status != STATUS_OK) {
        edge_fail_status(run->edge, status);
    } else if (edge_check_seen(run->edge, &run->stamp, &problem) != STATUS_OK) {
        edge_fail(run->edge, &problem);
    } else if (run->withdrawn) {
        insight_reply(run);
    } else {
        edge_continue(run->edge, run->event_count > EVENTS_ON_LOOP_MAX, insight_settle,
                      run);
    }
}

static void insight_answered(struct shard_request *request)
{
    struct insight_call *run = CONTAINER_OF(request, struct insight_call, request);
    bool more = false;
    enum status status = insight_take(run, &more);
    arena_reset(run->page);
    if (status == STATUS_OK && more) {
        insight_read(run);
    } else {
        insight_finish(run, status);
    }
}

static void insight_read(struct insight_call *run)
{
    shard_request_init(&run->request, run->edge,
                       to_customer(run->query.customer.customer));
    run->request.query = run->query;
    run->request.arena = run->page;
    shard_request_send(&run->request, insight_answered);
}

static void insight_persona_read(struct persona_read *read)
{
    struct insight_call *run = CONTAINER_OF(read, struct insight_call, persona);
    if (read->status == STATUS_OK) {
        insight_read(run);
    } else {
        edge_fail_status(run->edge, read->status);
    }
}

static void insight_read_members(struct insight_call *run)
{
    run->persona = (struct persona_read){.edge = run->edge,
                                         .query = {.actor = run->query.customer.customer,
                                                   .counts = true,
                                                   .all_links = true},
                                         .done = insight_persona_read};
    persona_read_start(&run->persona);
}

static void insight_take_digest(void *user)
{
    struct insight_call *run = user;
    struct facts facts = {0};
    enum status status = run->request.status;
    /* A digest grows several times when it is unpacked, and others may have been since it arrived. */
    if (status == STATUS_OK &&
        !working_memory_keeps(run->page->request, run->request.answer.response.size)) {
        status = STATUS_OVERLOADED;
    }
    if (status == STATUS_OK) {
        status = facts_response_unpack(run->request.answer.response, run->page, &facts);
    }
    const struct facts_digest *digest = facts.digest;
    if (digest != NULL && digest->link_count > 0) {
        insight_read_members(run);
        return;
    }
    run->stamp = run->request.call.stamp;
    run->withdrawn = facts.withdrawn;
    run->truncated = facts.truncated;
    run->event_count = digest != NULL ? digest->event_count : 0;
    run->events = arena_alloc(run->page, (run->event_count + 1) * sizeof *run->events);
    for (size_t i = 0; i < run->event_count; i++) {
        run->events[i] = digest->events[i];
        run->events[i].order = (uint32_t)(run->event_count - i);
    }
    bool known = facts.known || facts.withdrawn || facts.profile.customer_id.size > 0;
    insight_finish(run, status == STATUS_OK && !known ? STATUS_NOT_FOUND : status);
}

static void insight_got_digest(struct shard_request *request)
{
    struct insight_call *run = CONTAINER_OF(request, struct insight_call, request);
    edge_continue(run->edge, request->answer.response.size > DIGEST_ON_LOOP_BYTES_MAX,
                  insight_take_digest, run);
}

static void insight_read_digest(struct insight_call *run)
{
    const struct facts_query query = {.customer = run->query.customer.customer,
                                      .now_ms = run->as_of_ms,
                                      .wants = FACTS_DIGEST | FACTS_PROFILE,
                                      .as_of = run->as_of_ms != 0};
    shard_request_init(&run->request, run->edge, to_customer(query.customer));
    run->request.arena = run->page;
    run->request.status = QUERY_PACK(FACTS, run->page, &run->request.query,
                                     &(struct facts_request){.query = query});
    shard_request_send(&run->request, insight_got_digest);
}

RPC_INTAKE(GetInsights, edge_many, many)
{
    struct insight_call *run = arena_zalloc(edge->arena, sizeof *run);
    if (run == NULL || merchandising_copy_calendar(service->merchandising, edge->arena,
                                                   &run->calendar) != STATUS_OK) {
        return edge_no_memory(problem);
    }
    many->user = run;
    run->many = many;
    run->edge = edge;
    run->page = arena_child(run->edge->arena, 0);
    bool visitor =
        request->actor_case == SOUK__V1__GET_INSIGHTS_REQUEST__ACTOR_VISITOR_ID;
    TRY(INTAKE_ACTOR(run->edge->service, request, GET_INSIGHTS_REQUEST,
                     &run->query.customer.customer, problem));
    REJECT_IF(request->horizon_days < 0 || request->horizon_days > HORIZON_DAYS_MAX,
              "horizon_days", "must be 0 to %d", HORIZON_DAYS_MAX);
    TRY(check_time("as_of_time", request->as_of_time, &run->as_of_ms, problem));
    REJECT_IF(request->as_of_time != NULL && run->as_of_ms <= 0, "as_of_time",
              "must be after 1970-01-01T00:00:00Z");
    run->horizon_days =
        request->horizon_days > 0 ? request->horizon_days : HORIZON_DAYS_DEFAULT;
    run->actor_field = visitor ? "visitor_id" : "customer_id";
    run->query.kind = REPLICA_QUERY_PROFILE;
    run->query.customer.count = CUSTOMER_HISTORY_MAX;
    TRY(edge_read_options(run->edge, request->read, problem));
    if (service_cluster_level(service) >= FEATURE_LEVEL_3) {
        insight_read_digest(run);
    } else {
        insight_read_members(run);
    }
    return STATUS_OK;
}
