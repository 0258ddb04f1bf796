/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.OutcomeService. */
#include "proto/souk/v1/outcome.grpc-c.h"
#include "server/service/call/edge.h"
#include "server/service/call/scatter.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "server/service/convert/warehouse_view.h"
#include "server/service/hold/hold_run.h"
#include "shard/replica/command.h"

enum {
    OUTCOME_SEARCH_US_MAX = 1000000,
};

struct outcome_call {
    struct edge edge;
    struct hold_run run;
    struct scatter search;
    uint64_t search_until_us;
    bool by_hold; /* the caller has named the hold */
    bool partial; /* another shard has applied its part */
};

/* Where the request is remembered. */
static enum status outcome_anchor(const struct service *service,
                                  const Souk__V1__GetOutcomeRequest *request,
                                  uint64_t *out_anchor, struct problem *problem)
{
    struct inventory_hold_id hold;
    struct slice id;
    switch ((int)request->anchor_case) {
    case SOUK__V1__GET_OUTCOME_REQUEST__ANCHOR_SKU_ID:
        TRY(check_id("sku_id", request->sku_id, &id, problem));
        *out_anchor = hash64(id, service->map->hash_seed);
        return STATUS_OK;
    case SOUK__V1__GET_OUTCOME_REQUEST__ANCHOR_LOCATION_ID:
        TRY(check_id("location_id", request->location_id, &id, problem));
        *out_anchor = hash64(id, service->map->hash_seed);
        return STATUS_OK;
    case SOUK__V1__GET_OUTCOME_REQUEST__ANCHOR_HOLD_ID:
        TRY(check_plain_id("hold_id", request->hold_id, &id, problem));
        REJECT_IF(inventory_hold_id_parse(id, &hold) != STATUS_OK, "hold_id",
                  "not a valid hold id");
        *out_anchor = hold.anchor;
        return STATUS_OK;
    default:
        return problem_set(problem, STATUS_INVALID, "anchor",
                           "anchor is required: the sku_id, location_id or hold_id of "
                           "the original request");
    }
}

/* Asking fences the key, so not everybody may ask about a warehouse's. */
static enum status outcome_scope(const struct rpc_call *rpc,
                                 const Souk__V1__GetOutcomeRequest *request,
                                 uint64_t *scope, struct problem *problem)
{
    struct slice name = slice_from_string(request->warehouse);
    if (name.size > 0 && !warehouse_may_speak_for(rpc, name)) {
        return problem_set(problem, STATUS_PERMISSION_DENIED, "warehouse",
                           "warehouse: only an operator may ask about another caller's "
                           "keys");
    }
    *scope = name.size > 0 ? warehouse_scope(name) : *scope;
    return STATUS_OK;
}

static void outcome_told(struct hold_run *run)
{
    struct outcome_call *call = run->user;
    const struct inventory_outcome *outcome = &run->outcome.inventory;
    struct reply reply = {.arena = call->edge.arena};
    Souk__V1__GetOutcomeResponse response = SOUK__V1__GET_OUTCOME_RESPONSE__INIT;
    struct problem problem = {.status = STATUS_OK};
    if (run->status != STATUS_OK) {
        hold_run_problem(run, &problem);
        edge_fail(&call->edge, &problem);
        return;
    }
    if (outcome->status == STATUS_REQUEST_ID_EXPIRED && !outcome->replayed) {
        edge_fail_status(&call->edge, outcome->status); /* nobody knows any more */
        return;
    }
    response.outcome = SOUK__V1__REQUEST_OUTCOME__REQUEST_OUTCOME_APPLIED;
    if (outcome->status == STATUS_CANCELLED) {
        response.outcome = SOUK__V1__REQUEST_OUTCOME__REQUEST_OUTCOME_NOT_APPLIED;
    } else if (outcome->status != STATUS_OK) {
        response.outcome = SOUK__V1__REQUEST_OUTCOME__REQUEST_OUTCOME_REFUSED;
        inventory_outcome_problem(outcome, &problem);
    }
    if (inventory_outcome_again(outcome->status)) {
        problem_set(
            &problem, outcome->status, "",
            "it failed with %s and changed nothing; this lookup has fenced it, so "
            "retry with a new request_id",
            status_name(outcome->status));
    }
    response.may_be_partial = call->partial || outcome->has_count;
    response.status = reply_item_status(&reply, &problem);
    /* From before key spaces, a bound warehouse can get another caller's outcome. */
    if (outcome->has_hold &&
        (call->by_hold ||
         warehouse_sees_hold(warehouse_of(call->edge.rpc), &outcome->hold))) {
        response.hold_id = reply_hold_id(&reply, outcome->hold.hold_id);
    }
    response.stamp = reply_stamp(&reply, &run->call.stamp);
    edge_reply_stamped(&call->edge, &reply, &response.base, &run->call.stamp, 1, false);
}

/* --- A request that another shard decided ---------------------------------------------- */

static enum status outcome_search_fill(struct shard_request *part, void *user)
{
    const struct outcome_call *call = user;
    struct inventory_command seal = call->run.command;
    seal.identity.anchor = part->range->start;
    part->deadline_us = call->search_until_us;
    return command_encode_sku(&seal, part->arena, shard_request_commands(part, 1));
}

static bool outcome_is_found(const struct shard_request *part)
{
    return part->call.status == STATUS_OK && part->outcomes[0].inventory.replayed &&
           part->outcomes[0].inventory.status != STATUS_CANCELLED;
}

/* A count and a whole delivery reference are decided by each shard for its own SKUs, so one
 * shard's record says nothing about another's. GenerateSkus has one record, with an etag. */
static bool outcome_is_one_shards(const struct inventory_outcome *outcome)
{
    return outcome->has_count && outcome->etag == 0;
}

static bool outcome_made_hold(const struct shard_request *part)
{
    return outcome_is_found(part) && part->outcomes[0].inventory.created &&
           part->outcomes[0].inventory.has_hold;
}

static void outcome_searched(struct scatter *search)
{
    struct outcome_call *call = CONTAINER_OF(search, struct outcome_call, search);
    struct hold_run *run = &call->run;
    bool held = false; /* which outranks the refusal of the same lines in another order */
    for (unsigned p = 0; p < search->part_count; p++) {
        const struct shard_request *part = search->parts[p];
        held |= outcome_made_hold(part);
        call->partial |=
            outcome_is_found(part) && outcome_is_one_shards(&part->outcomes[0].inventory);
    }
    bool known = call->partial || run->outcome.inventory.status != STATUS_CANCELLED;
    for (unsigned p = 0; p < search->part_count && (held || !known); p++) {
        const struct shard_request *part = search->parts[p];
        if (held ? !outcome_made_hold(part) : !outcome_is_found(part)) {
            continue;
        }
        const struct inventory_outcome *outcome = &part->outcomes[0].inventory;
        struct inventory_command seal = run->command;
        seal.identity.anchor = outcome->hold.hold_id.anchor; /* used if it is pending */
        hold_run_init(run, run->service, run->arena, run->deadline_us,
                      part->range->shard_id, &seal);
        run->call.stamp = part->call.stamp;
        run->timeline = rpc_call_timeline(call->edge.rpc);
        run->finish = outcome_told;
        run->user = call;
        call->by_hold = false;
        if (hold_run_resume(run, outcome)) {
            return;
        }
        break;
    }
    outcome_told(run);
}

/* No record, or a refusal that other shards need not share. */
static bool outcome_needs_search(const struct inventory_outcome *outcome)
{
    return outcome->status == STATUS_CANCELLED ||
           (outcome->status != STATUS_OK && outcome->replayed && !outcome->has_hold);
}

/* The named shard may not be the one that decides: a replacing hold, for example, goes to the
 * replaced hold's shard. So every shard fences the key before the result is NOT_APPLIED. Those
 * that do not respond soon are skipped, or any outage would block every lookup. */
static void outcome_fenced(struct hold_run *run)
{
    struct outcome_call *call = run->user;
    if (run->status != STATUS_OK || !outcome_needs_search(&run->outcome.inventory) ||
        shard_map_count(shard_map_newest(run->service->map), SHARD_MAP_SKU) == 1) {
        outcome_told(run);
        return;
    }
    uint64_t now_us = service_now().monotonic_us;
    uint64_t until_us = hold_flow_wait_until_us(now_us, run->deadline_us);
    uint64_t limit_us = now_us + OUTCOME_SEARCH_US_MAX;
    call->search_until_us = until_us < limit_us ? until_us : limit_us;
    (void)scatter_all(&call->search, SHARD_MAP_SKU, outcome_search_fill, call);
    scatter_run(&call->search, outcome_searched);
}

RPC_INTAKE(GetOutcome, outcome_call, call)
{
    struct inventory_command seal = {.kind = INVENTORY_REQUEST_SEAL};
    call->by_hold = request->anchor_case == SOUK__V1__GET_OUTCOME_REQUEST__ANCHOR_HOLD_ID;
    TRY(EDGE_IDENTITY(edge, request, &seal.identity, problem));
    TRY(outcome_scope(edge->rpc, request, &seal.identity.scope, problem));
    TRY(outcome_anchor(service, request, &seal.identity.anchor, problem));
    unsigned place = shard_map_find(service->map, SHARD_MAP_SKU, seal.identity.anchor);
    hold_run_init(&call->run, service, edge->arena, edge->deadline_us,
                  shard_map_range(service->map, SHARD_MAP_SKU, place)->shard_id, &seal);
    call->run.timeline = rpc_call_timeline(edge->rpc);
    scatter_init(&call->search, edge);
    call->run.finish = outcome_fenced;
    call->run.user = call;
    hold_run_start(&call->run);
    return STATUS_OK;
}
