/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/likely_buyers.h"

#include "server/service/call/service_private.h"
#include "server/service/merchandising/holder.h"
#include "server/service/merchandising/label_loader.h"
#include "server/service/recommend/recommend_intake.h"
#include "server/service/recommend/recommend_reply.h"
#include "shard/merchandising/segment.h"
#include "shard/recommend/blend.h"
#include "shard/recommend/product_map.h"

enum {
    CALLS_MAX = 4,
    COUNT_DEFAULT = 100,
    COUNT_MAX = 5000,
    RELATED_COUNT = 100,  /* of each relation */
    RELATED_PERCENT = 20, /* of the time until the deadline */
};

static _Atomic unsigned calls_running;

/* The call's own memory goes with its response. */
static void buyers_release(const struct merchandising *document)
{
    merchandising_unpin(document);
    atomic_fetch_sub(&calls_running, 1);
}

static void buyers_fail(struct buyers_call *call, const struct problem *problem)
{
    buyers_release(call->document);
    edge_fail(&call->edge, problem);
}

static void buyers_reply(struct buyers_call *call, enum status status)
{
    Souk__V1__FindLikelyBuyersResponse *response = &call->response;
    struct reply reply = {.arena = call->step_arena};
    buyers_release(call->document);
    if (edge_failed(&call->edge, status)) {
        return;
    }
    REPLY_ARRAY(&reply, response->buyers, call->passed);
    for (uint32_t i = 0; i < call->passed; i++) {
        Souk__V1__LikelyBuyer *each = response->buyers[response->n_buyers++];
        souk__v1__likely_buyer__init(each);
        each->customer_id = call->buyers[i].customer_id;
        each->score = call->buyers[i].score;
        each->reason = (Souk__V1__BuyerReason)call->buyers[i].reason;
        each->related_sku_id = call->buyers[i].related_sku_id;
    }
    edge_reply(&call->edge, NULL, &response->base);
}

/* --- Related SKUs ---------------------------------------------------------------------- */

/* What a placement falls back to is not related. Both runs are on one loop. */
static void relation_finish(struct recommend_run *run)
{
    const struct buyers_relation *relation =
        CONTAINER_OF(run, struct buyers_relation, run);
    struct buyers_call *call = relation->call;
    struct affinity_target *target = &call->target;
    if (run->flow.status == STATUS_COVERAGE_BELOW_MINIMUM) {
        problem_set(&call->problem, run->flow.status, "",
                    "a shard did not respond while the related SKUs were sought; retry");
    } else if (call->problem.status == STATUS_OK &&
               recommend_check(run, &call->problem) == STATUS_OK) {
        for (uint32_t i = 0; i < run->flow.answer.count; i++) {
            const struct recommend_shown *shown = &run->flow.answer.items[i];
            target->related[target->related_count] = (struct affinity_related){
                shown->item->sku_hash, relation->weight * blend_relevance(shown->item)};
            target->related_count += !shown->fallback;
        }
    }
    call->relations_met_split |= run->met_split;
    if (--call->relations_open > 0) {
        return;
    }
    if (call->relations_met_split &&
        service_newest(run->edge.service) != run->edge.service) {
        buyers_release(call->document);
        rpc_call_again(call->edge.rpc);
    } else if (call->problem.status != STATUS_OK) {
        buyers_fail(call, &call->problem);
    } else {
        target->products = product_map_has_variants(run->flow.tables.products)
                               ? run->flow.tables.products
                               : NULL;
        affinity_prepare(target);
        likely_buyers_read_variants(call);
    }
}

static void relation_leave(struct recommend_run *run)
{
    rpc_call_unref(run->edge.rpc);
}

static enum status relation_intake(struct buyers_call *call, unsigned index,
                                   struct arena *arena)
{
    static char also_bought[] = "also-bought", similar[] = "similar";
    static const struct {
        char *placement;
        double weight;
    } kinds[BUYERS_RELATIONS] = {{also_bought, 1}, {similar, 0.5}};
    struct buyers_relation *relation = &call->relations[index];
    struct recommend_plan *plan = &relation->run.plan;
    *relation = (struct buyers_relation){
        .run = {.edge = call->edge, .finish = relation_finish, .leave = relation_leave},
        .call = call,
        .seed = call->request->sku_id,
        .weight = kinds[index].weight};
    relation->run.edge.arena = arena;
    souk__v1__recommend_request__init(&relation->request);
    relation->request.placement = kinds[index].placement;
    relation->request.seeds = &relation->seed;
    relation->request.n_seeds = 1;
    relation->request.count = RELATED_COUNT;

    TRY(recommend_intake(&relation->run, &relation->request, &call->problem));
    uint64_t now_us = service_now().monotonic_us;
    uint64_t left_us =
        call->edge.deadline_us > now_us ? call->edge.deadline_us - now_us : 0;
    plan->soft_us = plan->grace_us = now_us + left_us / 100 * RELATED_PERCENT;
    plan->min_coverage = 1;
    plan->stock = RECOMMEND_STOCK_NONE;
    plan->only_exclusions = true;
    return STATUS_OK;
}

static void buyers_got_sku(struct shard_request *asked)
{
    struct buyers_call *call = CONTAINER_OF(asked, struct buyers_call, asked);
    if (asked->status != STATUS_OK) {
        buyers_reply(call, asked->status);
        return;
    }
    call->stock = asked->answer.inventory.availabilities;
    if (!call->stock->found) {
        refusal_missing(&call->problem, "sku_id", "SKU", call->sku_id, "UpsertSku");
        buyers_fail(call, &call->problem);
        return;
    }
    /* Late replies to the runs may be written to their arena during the scan. */
    struct arena *arena = arena_child(call->edge.arena, call->edge.arena->limit_bytes);
    for (unsigned i = 0; i < BUYERS_RELATIONS; i++) {
        if (relation_intake(call, i, arena) != STATUS_OK) {
            buyers_fail(call, &call->problem);
            return;
        }
    }
    for (unsigned i = 0; i < BUYERS_RELATIONS; i++) {
        call->relations[i].run.next =
            i + 1 < BUYERS_RELATIONS ? &call->relations[i + 1].run : NULL;
        rpc_call_ref(call->edge.rpc);
    }
    call->relations_open = BUYERS_RELATIONS;
    recommend_run_start(&call->relations[0].run);
}

/* --- The request ----------------------------------------------------------------------- */

static enum status buyers_intake(struct buyers_call *call, struct problem *problem)
{
    const Souk__V1__FindLikelyBuyersRequest *request = call->request;
    const struct service *service = call->edge.service;
    if (atomic_fetch_add(&calls_running, 1) >= CALLS_MAX) {
        return problem_set(problem, STATUS_OVERLOADED, "",
                           "this node is running %d searches for buyers; retry later",
                           CALLS_MAX);
    }
    TRY(service_require_level(service, FEATURE_LEVEL_3, "FindLikelyBuyers", problem));
    TRY(check_id("sku_id", request->sku_id, &call->sku_id, problem));
    REJECT_IF(request->count < 0 || request->count > COUNT_MAX, "count",
              "1 to %d, or 0 for %d", COUNT_MAX, COUNT_DEFAULT);
    call->count = request->count > 0 ? (uint32_t)request->count : COUNT_DEFAULT;
    call->segment = segments_find(call->document, request->segment);
    if (request->segment[0] != '\0' && call->segment == SEGMENTS_MAX) {
        return problem_set(problem, STATUS_NOT_FOUND, "segment",
                           "the merchandising document has no segment of this name");
    }
    if (call->document != NULL && segments_need_labels(call->document->facts_used) &&
        !label_loader_want(service->labels)) {
        return problem_set(
            problem, STATUS_OVERLOADED, "",
            "this node is reading the catalogue for its segments; retry shortly");
    }
    return STATUS_OK;
}

RPC_INTAKE(FindLikelyBuyers, buyers_call, call)
{
    uint64_t seed = service->map->hash_seed;
    call->request = request;
    call->document = merchandising_pin(service->merchandising);
    if (buyers_intake(call, problem) != STATUS_OK) {
        buyers_release(call->document);
        return problem->status;
    }
    souk__v1__find_likely_buyers_response__init(&call->response);
    call->done = buyers_reply;
    call->step_arena = arena_child(edge->arena, 0);
    call->token_arena = arena_child(edge->arena, 0);
    call->target = (struct affinity_target){
        .hash_seed = seed,
        .sku_hash = hash64(call->sku_id, seed),
        .related =
            arena_alloc(arena_child(edge->arena, 0),
                        sizeof *call->target.related * BUYERS_RELATIONS * RELATED_COUNT)};
    shard_request_init(&call->asked, edge, to_key(SHARD_MAP_SKU, call->target.sku_hash));
    call->asked.query =
        INVENTORY_READ(AVAILABILITY, .sku_ids = &call->sku_id, .sku_count = 1);
    shard_request_send(&call->asked, buyers_got_sku);
    return STATUS_OK;
}
