/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/hold/hold_many.h"

#include "proto/rpc/rpc_message.h"
#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/hold_refusal.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/order_convert.h"
#include "server/service/hold/hold_earlier.h"
#include "server/service/hold/hold_run.h"
#include "server/service/price/quote_accounts.h"
#include "server/service/price/quote_token.h"
#include "shard/inventory/prices.h"

/* --- What all that make holds share -------------------------------------------------- */

static enum status hold_take_quote(struct edge *edge,
                                   const Souk__V1__CreateHoldRequest *request,
                                   struct inventory_hold_create *hold,
                                   struct problem *problem)
{
    struct quote_token quote;
    TRY(quote_token_read(edge->service, request->quote_token, edge->arena, &quote,
                         problem));
    TRY(quote_token_check_order(&quote, (struct inventory_hold_id){0}, problem));
    TRY(intake_hold_details(request, quote.context, edge->arena, &hold->details,
                            problem));
    hold->prices = quote.prices;
    hold->quote_expire_ms = quote.expire_ms;
    hold->quote_accounts = quote.accounts;
    if (prices_need_whole_cart(hold->prices)) {
        hold->mode = HOLD_MODE_ALL_OR_NOTHING;
    }
    if (quote.places.sku_ids.size == 0) {
        return STATUS_OK;
    }
    struct inventory_hold_line *lines =
        arena_copy(edge->arena, hold->lines, hold->line_count * sizeof *lines);
    TRY(check_allocated("lines", lines, problem));
    for (uint32_t i = 0; i < hold->line_count; i++) {
        TRY(quote_places_apply(&quote.places, lines[i].sku_id, &lines[i].location_id,
                               problem));
    }
    hold->lines = lines;
    return STATUS_OK;
}

/* A best-effort hold leaves out shards that are known to be down. Another waits only briefly for them. */
static void hold_avoid_outage(const struct edge *edge,
                              struct inventory_hold_create *create)
{
    /* A replacement would give up the units that the cart has there. */
    bool bypasses = create->mode == HOLD_MODE_BEST_EFFORT && create->replace_count == 0 &&
                    service_cluster_level(edge->service) >= FEATURE_LEVEL_4;
    uint8_t *unavailable = NULL;
    for (uint32_t i = 0; i < create->line_count; i++) {
        if (!service_sku_is_down(edge->service, create->lines[i].sku_id)) {
            continue;
        }
        if (bypasses && unavailable == NULL) {
            unavailable = arena_zalloc(edge->arena, create->line_count);
        }
        if (unavailable != NULL) {
            unavailable[i] = 1;
            create->unavailable = slice_of(unavailable, create->line_count);
        } else if (create->prepare_ms > HOLD_FLOW_PREPARE_MS_MIN) {
            create->prepare_ms = HOLD_FLOW_PREPARE_MS_MIN;
        }
    }
}

enum status hold_intake_one(struct edge *edge, const Souk__V1__CreateHoldRequest *request,
                            struct inventory_command *out, struct problem *problem)
{
    const struct service *service = edge->service;
    *out = (struct inventory_command){.kind = INVENTORY_HOLD_CREATE};
    TRY(rpc_message_fault(&request->base, problem));
    TRY(EDGE_IDENTITY(edge, request, &out->identity, problem));
    TRY(intake_hold(request, service->settings, edge->arena, &out->hold_create, problem));
    out->hold_create.parallel_commit = service_cluster_level(service) >= FEATURE_LEVEL_3;
    hold_avoid_outage(edge, &out->hold_create);
    TRY(intake_buyer(service, request->buyer, edge->arena, &out->hold_create.buyer,
                     problem));
    return hold_take_quote(edge, request, &out->hold_create, problem);
}

enum status hold_intake(struct edge *edge, const Souk__V1__CreateHoldRequest *request,
                        struct inventory_command *out, struct problem *problem)
{
    TRY(hold_intake_one(edge, request, out, problem));
    return request->fewest_parcels
               ? problem_set(problem, STATUS_INVALID, "fewest_parcels",
                             "fewest_parcels: only CreateHold plans parcels; call that")
               : STATUS_OK;
}

void hold_item_end(struct batch_item *item, const struct hold_run *run)
{
    item->outcome = run->status == STATUS_OK ? &run->outcome : NULL;
    item->status = run->status == STATUS_OK ? run->outcome.status : run->status;
    struct problem problem;
    if (run->status != STATUS_OK) {
        hold_run_problem(run, &problem);
    } else if (item->status == STATUS_PROMOTION_EXHAUSTED) {
        inventory_outcome_problem(&run->outcome.inventory, &problem);
        (void)hold_refusal_name_promotion(&run->command, &run->outcome.inventory,
                                          run->service->map->hash_seed, &problem);
    } else {
        return;
    }
    item->problem = arena_copy(run->arena, &problem, sizeof problem);
}

void hold_item_count(const struct batch_item *item, const struct rpc_call *rpc)
{
    if (item->status != STATUS_OK) {
        rpc_call_count_error(rpc, item->status);
    }
}

void hold_result(struct reply *reply, const Souk__V1__CreateHoldRequest *request,
                 const struct batch_item *item, Souk__V1__BatchCreateHoldsResult *out)
{
    const struct inventory_outcome *outcome =
        item->outcome != NULL ? &item->outcome->inventory : NULL;
    struct refusal_names names;
    struct problem problem;
    souk__v1__batch_create_holds_result__init(out);
    refusal_names_of_hold(request, outcome != NULL ? outcome->line : 0, &names);
    if (batch_item_problem(item, &names, &problem) != STATUS_OK || outcome == NULL) {
        out->status = reply_item_status(reply, &problem);
    } else {
        out->status = reply_item_ok(reply);
        out->hold_id = reply_hold_id(reply, outcome->hold.hold_id);
        out->expire_time = reply_time(reply, outcome->hold.expire_ms);
    }
    out->replayed = outcome != NULL && outcome->replayed;
}

/* --- BatchCreateHolds ------------------------------------------------------------------ */

/* Items that other shards have a part in go on, each by itself, once all are proposed. Those whose
 * accounts must be read first only begin then. */
struct hold_batch {
    struct edge_many *many;
    struct batch *batch;
    struct inventory_command *commands; /* of every item */
    unsigned *shards;
    struct hold_batch_run {
        struct hold_batch *holds;
        struct batch_item *item;

        struct hold_run run;
    } * runs;
    uint32_t run_count;
    _Atomic uint32_t open;
};

enum {
    HOLD_BATCH_ARENA_BYTES_MAX = 4 << 20, /* of one item that goes on */
};

/* The session token covers the items that went on by themselves. */
static void hold_batch_send(const struct hold_batch *holds, const struct reply *reply,
                            const ProtobufCMessage *response)
{
    struct edge_many *many = holds->many;
    struct replica_stamp stamps[SESSION_TOKEN_SHARDS_MAX];
    unsigned count = scatter_stamps(&many->scatter, stamps);
    for (uint32_t i = 0; i < holds->run_count; i++) {
        const struct replica_stamp *stamp = &holds->runs[i].run.call.stamp;
        unsigned at = 0;
        while (at < count && stamps[at].shard_id != stamp->shard_id) {
            at++;
        }
        if (stamp->log_index > (at < count ? stamps[at].log_index : 0) &&
            at < SESSION_TOKEN_SHARDS_MAX) {
            stamps[at] = *stamp;
            count += at == count;
        }
    }
    edge_reply_stamped(&many->edge, reply, response, stamps, count, false);
}

static void hold_batch_reply(struct edge_many *many)
{
    const Souk__V1__BatchCreateHoldsRequest *request = many->request;
    const struct hold_batch *holds = many->user;
    struct batch *batch = holds->batch;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__BatchCreateHoldsResponse response =
        SOUK__V1__BATCH_CREATE_HOLDS_RESPONSE__INIT;
    REPLY_ARRAY(&reply, response.results, batch->count);
    for (uint32_t i = 0; i < batch->count && !reply.failed; i++) {
        Souk__V1__BatchCreateHoldsResult *each = response.results[response.n_results++];
        hold_result(&reply, request->requests[i], &batch->items[i], each);
        hold_item_count(&batch->items[i], many->edge.rpc);
    }
    hold_batch_send(holds, &reply, &response.base);
}

static void hold_batch_over(struct hold_batch *holds)
{
    if (atomic_fetch_sub_explicit(&holds->open, 1, memory_order_acq_rel) != 1) {
        return;
    }
    hold_batch_reply(holds->many);
}

static void hold_batch_ended(struct hold_run *run)
{
    struct hold_batch_run *one = run->user;
    hold_item_end(one->item, run);
    hold_batch_over(one->holds);
}

static bool hold_goes_on(const struct hold_batch *holds, uint32_t index)
{
    const struct batch_item *item = &holds->batch->items[index];
    if (quote_accounts_pending(&holds->commands[index])) {
        return true;
    }
    return item->outcome != NULL &&
           (item->outcome->inventory.pending || item->status == STATUS_STOCK_CONTENDED ||
            item->status == STATUS_QUORUM_LOST ||
            hold_earlier_possible(holds->many->edge.service, &holds->commands[index],
                                  &item->outcome->inventory) ||
            (item->outcome->inventory.replayed &&
             item->outcome->inventory.next_attempt != 0));
}

/* For those only that go on: a run is large, and most batches need none. */
static struct hold_batch_run *hold_runs_alloc(struct arena *arena,
                                              const struct hold_batch *holds)
{
    size_t count = 1;
    for (uint32_t i = 0; i < holds->batch->count; i++) {
        count += hold_goes_on(holds, i);
    }
    return arena_zalloc(arena, count * sizeof(struct hold_batch_run));
}

static void hold_batch_proposed(struct edge_many *many)
{
    struct hold_batch *holds = many->user;
    struct batch *batch = holds->batch;
    struct service *service = many->edge.service;
    batch_collect(batch);
    holds->runs = hold_runs_alloc(many->edge.arena, holds);
    for (uint32_t i = 0; holds->runs != NULL && i < batch->count; i++) {
        struct hold_batch_run *one = &holds->runs[holds->run_count];
        if (!hold_goes_on(holds, i)) {
            continue;
        }
        one->holds = holds;
        one->item = &batch->items[i];
        /* Runs lie on several threads. */
        hold_run_init(
            &one->run, service, arena_child(many->edge.arena, HOLD_BATCH_ARENA_BYTES_MAX),
            many->edge.deadline_us,
            shard_map_range(service->map, SHARD_MAP_SKU, holds->shards[i])->shard_id,
            &holds->commands[i]);
        one->run.timeline = rpc_call_timeline(many->edge.rpc);
        one->run.finish = hold_batch_ended;
        one->run.user = one;
        holds->run_count++;
    }
    /* One more than there are, so that it cannot end while they are being started. */
    atomic_init(&holds->open, holds->run_count + 1);
    for (uint32_t i = 0; i < holds->run_count; i++) {
        struct hold_batch_run *one = &holds->runs[i];
        if (one->item->outcome == NULL) {
            hold_run_start(&one->run);
        } else if (!hold_run_resume(&one->run, &one->item->outcome->inventory)) {
            hold_batch_over(holds);
        }
    }
    hold_batch_over(holds);
}

static bool hold_batch_new(struct hold_batch **out, struct edge_many *many,
                           struct batch *batch)
{
    struct hold_batch *holds = arena_zalloc(many->edge.arena, sizeof *holds);
    if (holds == NULL) {
        return false;
    }
    holds->many = many;
    holds->batch = batch;
    holds->commands =
        arena_zalloc(many->edge.arena, batch->count * sizeof *holds->commands);
    holds->shards = arena_zalloc(many->edge.arena, batch->count * sizeof *holds->shards);
    *out = holds;
    return holds->commands != NULL && holds->shards != NULL;
}

RPC_INTAKE(BatchCreateHolds, edge_many, many)
{
    struct batch *batch;
    struct hold_batch *holds;
    TRY(batch_begin(&batch, many, request->n_requests, problem));
    if (!hold_batch_new(&holds, many, batch)) {
        return edge_no_memory(problem);
    }
    for (uint32_t i = 0; i < batch->count; i++) {
        struct inventory_command *command = &holds->commands[i];
        struct slice bytes;
        if (hold_intake(edge, request->requests[i], command, problem) != STATUS_OK ||
            edge_encode_sku(edge, command, &bytes, &holds->shards[i], problem) !=
                STATUS_OK) {
            *command = (struct inventory_command){0};
            batch_refuse(batch, i, problem);
        } else if (quote_accounts_pending(command)) {
            batch->items[i].status = STATUS_TOO_LARGE; /* unless it gets a run */
        } else {
            batch_take(batch, i, bytes, command->identity.anchor);
        }
    }
    edge->request_id = "";
    many->user = holds;
    batch_submit(batch, hold_batch_proposed);
    return STATUS_OK;
}
