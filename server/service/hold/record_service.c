/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RecordOrder and GetOrder; shard/inventory/order_statement.h has the steps. After each round, record_next does
 * the first thing that is still missing. If another call has got in between, it reads again.
 */
#include "server/service/call/service_private.h"
#include "server/service/convert/order_convert.h"
#include "server/service/hold/hold_change.h"
#include "server/service/hold/recording.h"
#include "shard/base/mutant.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/order_reports.h"
#include "shard/query/orders.h"
#include "shard/replica/command.h"

enum {
    RECORD_ROUNDS_MAX = 32,
    RECORD_LINES_ON_LOOP_MAX = 200,
};

static void record_got(struct scatter *scatter);

static bool id_given(struct inventory_hold_id id)
{
    return (id.anchor | id.unique) != 0;
}

static bool id_equal(struct inventory_hold_id a, struct inventory_hold_id b)
{
    return a.anchor == b.anchor && a.unique == b.unique;
}

/* NULL: the shard has no such hold. */
static const struct inventory_hold *record_order(const struct recording *recording)
{
    return recording->order_read->status == STATUS_OK
               ? recording->order_read->answer.inventory.holds
               : NULL;
}

/* --- SKUs ------------------------------------------------------------------------------------ */

static uint32_t record_sku_place(const struct recording *recording, struct slice sku_id)
{
    const uint64_t key = hash64(sku_id, recording->edge.service->map->hash_seed);
    uint32_t at = 0;
    while (at < recording->sku_count && recording->sku_keys[at] != key) {
        at++;
    }
    return at;
}

static const struct inventory_sku *record_sku(void *context, struct slice sku_id)
{
    const struct recording *recording = context;
    const uint32_t at = record_sku_place(recording, sku_id);
    return at < recording->sku_count ? recording->skus[at] : NULL;
}

void record_want_sku(struct recording *recording, struct slice sku_id)
{
    struct arena *arena = recording->scatter.arena;
    const uint32_t count = recording->sku_count;
    if (record_sku_place(recording, sku_id) < count || count > INVENTORY_HOLD_LINES_MAX) {
        return;
    }
    recording->sku_ids = query_grow(arena, recording->sku_ids, count, sizeof sku_id);
    recording->sku_keys = query_grow(arena, recording->sku_keys, count, sizeof(uint64_t));
    recording->skus = query_grow(arena, recording->skus, count, sizeof(void *));
    recording->sku_ids[count] = sku_id;
    recording->sku_keys[count] = hash64(sku_id, recording->edge.service->map->hash_seed);
    recording->skus[recording->sku_count++] = NULL;
}

static enum status record_fill_skus(struct shard_request *part, void *user)
{
    const struct recording *recording = user;
    struct slice *ids = arena_alloc(part->arena, part->item_count * sizeof *ids);
    for (uint32_t i = 0; ids != NULL && i < part->item_count; i++) {
        ids[i] = recording->sku_ids[recording->skus_read + part->items[i]];
    }
    part->query =
        INVENTORY_READ(SKU_BATCH, .sku_ids = ids, .sku_count = part->item_count);
    return ids != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

static void record_take_skus(struct recording *recording,
                             const struct inventory_answer *answer)
{
    for (uint32_t i = 0; i < answer->sku_count; i++) {
        struct kit_part part;
        recording->skus[record_sku_place(recording, answer->skus[i].sku_id)] =
            &answer->skus[i];
        for (struct slice parts = answer->skus[i].kit; kit_next(&parts, &part);) {
            record_want_sku(recording, part.sku_id);
        }
    }
}

/* --- Rounds ---------------------------------------------------------------------------------- */

static struct shard_request *record_read_key(struct recording *recording,
                                             const struct inventory_hold_id *key)
{
    struct shard_request *part =
        scatter_add(&recording->scatter, to_key(SHARD_MAP_SKU, key->anchor));
    SHARD_QUERY(part, ORDER_KEY, key);
    return part;
}

void record_read(struct recording *recording, struct inventory_hold_id id)
{
    struct scatter *scatter = &recording->scatter;
    if (++recording->rounds > RECORD_ROUNDS_MAX) {
        EDGE_FAIL(&recording->edge, STATUS_STOCK_CONTENDED, "order",
                  "order: another change of it is still undecided, or waits for a shard "
                  "that is down; send it again");
        return;
    }
    recording->id = id;
    recording->read_ms = service_now().wall_ms;
    recording->order_read = scatter_add(scatter, to_key(SHARD_MAP_SKU, id.anchor));
    recording->order_read->query = INVENTORY_READ(ORDER, .hold_id = id);
    recording->own_key_read = record_read_key(recording, &recording->id);
    recording->key_read = id_given(recording->binding.hold_id) ? NULL
                          : id_equal(id, recording->key)
                              ? recording->own_key_read
                              : record_read_key(recording, &recording->key);
    if (recording->skus_read < recording->sku_count) {
        (void)scatter_group(
            scatter, SHARD_MAP_SKU, recording->sku_keys + recording->skus_read,
            recording->sku_count - recording->skus_read, record_fill_skus, recording);
    }
    scatter_run(scatter, record_got);
}

/* The version makes the command idempotent, so any new request id will do. */
void record_propose(struct recording *recording, struct inventory_command command,
                    void (*finish)(struct hold_run *run))
{
    struct edge *edge = &recording->edge;
    struct problem problem;
    unsigned shard;
    command.identity =
        (struct inventory_identity){.kind = INVENTORY_IDENTITY_REQUEST,
                                    .request_id = {service_nonce(), service_nonce()},
                                    .request_ms = recording->read_ms};
    if (edge_address_sku(edge, &command, &shard, &problem) != STATUS_OK) {
        edge_fail(edge, &problem);
        return;
    }
    hold_run_init(
        &recording->run, edge->service, recording->scatter.arena, edge->deadline_us,
        shard_map_range(edge->service->map, SHARD_MAP_SKU, shard)->shard_id, &command);
    recording->run.finish = finish;
    recording->run.user = recording;
    hold_run_start(&recording->run);
}

static bool record_run_failed(struct hold_run *run)
{
    struct problem problem;
    if (run->status == STATUS_OK) {
        return false;
    }
    hold_run_problem(run, &problem);
    edge_fail(&((struct recording *)run->user)->edge, &problem);
    return true;
}

static int64_t record_backordered(const struct inventory_hold *order)
{
    int64_t units = 0;
    for (uint32_t i = 0; i < order->line_count; i++) {
        units +=
            order->lines[i].kit_role < KIT_ROLE_PART ? order->lines[i].backordered : 0;
    }
    return units;
}

void record_reply(struct recording *recording, const struct inventory_hold *order,
                  bool ignored, const struct replica_stamp *stamp)
{
    Souk__V1__RecordOrderResponse response = SOUK__V1__RECORD_ORDER_RESPONSE__INIT;
    struct reply reply = {.arena = recording->scatter.arena};
    const struct inventory_hold *before = record_order(recording);
    const bool existed = before != NULL && hold_state_sold(before->state);
    response.outcome = ignored   ? SOUK__V1__RECORD_OUTCOME__RECORD_OUTCOME_IGNORED
                       : existed ? SOUK__V1__RECORD_OUTCOME__RECORD_OUTCOME_UPDATED
                                 : SOUK__V1__RECORD_OUTCOME__RECORD_OUTCOME_CREATED;
    if (order != NULL && hold_state_sold(order->state)) {
        response.order = reply_hold(&reply, order);
        response.backordered = record_backordered(order);
    }
    if (existed && recording->compares) {
        struct order_plan plan;
        const bool asked = recording->request->compare_only;
        recording->complete.overwrite =
            asked; /* so that changes in Souk alone are listed */
        order_plan_make(before, &recording->complete, reply.arena, &plan);
        reply_order_differences(&reply, before, &plan, recording->other_buyer,
                                recording->request->compare_stock, &response);
        if (!asked && response.n_differences == 0) {
            reply_order_differences(&reply, before, &plan, false, true, &response);
        }
    }
    response.duplicate = recording->duplicate;
    response.stamp = reply_stamp(&reply, stamp);
    response.pending_shards = (uint64_t *)(uintptr_t)recording->run.pending_shards;
    response.n_pending_shards = recording->run.pending_count;
    edge_reply_stamped(&recording->edge, &reply, &response.base, stamp, 1, false);
}

static void record_decided(struct hold_run *run)
{
    struct recording *recording = run->user;
    const struct inventory_outcome *outcome = &run->outcome.inventory;
    const struct stated_line *line =
        &recording->stated
             .lines[outcome->line < recording->stated.line_count ? outcome->line : 0];
    struct problem problem;
    if (record_run_failed(run)) {
        return;
    }
    if (outcome->status == STATUS_OK) {
        recording->ignored = recording->ignored || outcome->superseded;
        recording->recorded = outcome->hold;
        recording->stamp = run->call.stamp;
        record_fill_short(recording);
    } else if (outcome->status == STATUS_ETAG_MISMATCH ||
               outcome->status == STATUS_STOCK_CONTENDED) {
        record_read(recording, recording->id);
    } else if (outcome->status == STATUS_NOT_FOUND &&
               outcome->field == INVENTORY_FIELD_FACTS &&
               outcome->line < recording->complete.facts.count) {
        const struct order_fact *fact = &recording->complete.facts.at[outcome->line];
        edge_fail_not_found(&recording->edge,
                            FIELD_PATH("%s[%u].location_id",
                                       fact_returns(fact) ? "returns" : "shipments",
                                       fact->asked),
                            "location", fact->location_id, "UpsertLocation");
    } else if (outcome->status == STATUS_NOT_FOUND &&
               outcome->field == INVENTORY_FIELD_SKU_ID) {
        edge_fail_not_found(&recording->edge, FIELD_PATH("lines[%u].sku_id", line->asked),
                            "SKU", line->sku_id, NULL);
    } else if (outcome->status == STATUS_NOT_FOUND &&
               outcome->field == INVENTORY_FIELD_LOCATION_ID) {
        edge_fail_not_found(&recording->edge,
                            FIELD_PATH("lines[%u].location_id", line->asked), "location",
                            line->location_id, "UpsertLocation");
    } else {
        inventory_outcome_problem(outcome, &problem);
        edge_fail(&recording->edge, &problem);
    }
}

static void record_apply(struct recording *recording)
{
    const struct inventory_order order = {
        .hold_id = recording->id,
        .prepare_ms = recording->edge.service->settings->hold_prepare_ms,
        .copy = record_order(recording) != NULL
                    ? recording->order_read->answer.inventory.order_copy
                    : slice_of(NULL, 0),
        .statement =
            order_statement_pack(&recording->complete, recording->scatter.arena)};
    record_propose(
        recording,
        (struct inventory_command){.kind = INVENTORY_ORDER_RECORD, .order = order},
        record_decided);
}

static void record_bound(struct scatter *scatter)
{
    struct recording *recording = CONTAINER_OF(scatter, struct recording, scatter);
    const struct shard_request *part = scatter->parts[0];
    if (part->status == STATUS_OK) {
        recording->binding.hold_id = recording->id;
        record_apply(recording);
    } else if (part->status == STATUS_ALREADY_EXISTS) {
        record_read(recording, recording->id);
    } else {
        edge_fail_call(&recording->edge, &part->call, part->status);
    }
}

static void record_bind(struct recording *recording)
{
    const struct inventory_command command = {
        .kind = INVENTORY_ORDER_BIND,
        .identity.anchor = recording->key.anchor,
        .order_bind = {recording->key, recording->id, recording->read_ms}};
    struct shard_request *part =
        scatter_add(&recording->scatter, to_key(SHARD_MAP_SKU, recording->key.anchor));
    part->status =
        command_encode_sku(&command, part->arena, shard_request_commands(part, 1));
    scatter_run(&recording->scatter, record_bound);
}

static void record_spare_ended(struct hold_run *run)
{
    struct recording *recording = run->user;
    if (!record_run_failed(run)) {
        record_read(recording, recording->id);
    }
}

/* The number is bound to another hold than the one that was read. If a version without the hold of the checkout
 * came first, that hold reserves the order's units a second time, so it ends. */
static void record_follow_binding(struct recording *recording,
                                  const struct inventory_hold *spare)
{
    struct problem problem;
    if (spare != NULL && !order_details_head(spare->details).recorded) {
        recording->spare_prices = spare->prices;
    }
    if (spare == NULL || recording->request == NULL || recording->request->compare_only ||
        order_details_head(spare->details).recorded || !recording->stated.sells ||
        (spare->state != HOLD_STATE_HELD && spare->state != HOLD_STATE_COMMITTED)) {
        record_read(recording, recording->binding.hold_id);
        return;
    }
    struct order_statement checked = recording->stated;
    if (order_statement_complete(&checked, spare, record_sku, recording,
                                 recording->scatter.arena, &problem) != STATUS_OK) {
        edge_fail(&recording->edge, &problem);
        return;
    }
    record_propose(recording,
                   (struct inventory_command){.kind = spare->state == HOLD_STATE_HELD
                                                          ? INVENTORY_HOLD_RELEASE
                                                          : INVENTORY_HOLD_CANCEL,
                                              .hold_change.hold_id = spare->hold_id},
                   record_spare_ended);
}

static void get_reply(struct recording *recording, const struct inventory_hold *order)
{
    Souk__V1__GetOrderResponse response = SOUK__V1__GET_ORDER_RESPONSE__INIT;
    struct reply reply = {.arena = recording->scatter.arena};
    const struct order_statement *key = &recording->stated;
    if (order == NULL || order_details_head(order->details).number.size == 0) {
        EDGE_FAIL(&recording->edge, STATUS_NOT_FOUND, "order_number",
                  "no order '%.*s' of source '%.*s'", (int)key->number.size,
                  (const char *)key->number.data, (int)key->source.size,
                  (const char *)key->source.data);
        return;
    }
    response.order = reply_hold(&reply, order);
    response.stamp = reply_stamp(&reply, &recording->order_read->call.stamp);
    edge_reply_stamped(&recording->edge, &reply, &response.base,
                       &recording->order_read->call.stamp, 1, false);
}

static void record_got_buyer(struct scatter *scatter)
{
    struct recording *recording = CONTAINER_OF(scatter, struct recording, scatter);
    const struct order_buyers *found = scatter->parts[0]->response;
    if (!edge_failed(&recording->edge, scatter_status(scatter))) {
        recording->other_buyer =
            found->count > 0 &&
            found->buyers->actor.high != load_be64(recording->stated.buyer.data);
        record_reply(recording, record_order(recording), recording->ignored,
                     &recording->order_read->call.stamp);
    }
}

/* A buyer who was erased makes no difference. */
static void record_compare_buyer(struct recording *recording,
                                 const struct inventory_hold *order)
{
    const struct order_place place = {
        .hold_id = {order->hold_id.anchor, order->hold_id.unique}};
    struct order_places holds = {
        arena_copy(recording->scatter.arena, &place, sizeof place), 1};
    struct shard_request *part = scatter_add(
        &recording->scatter,
        to_key(SHARD_MAP_CUSTOMER, (uint64_t)order->buyer_bucket << SALE_BUCKET_SHIFT));
    SHARD_QUERY(part, ORDER_BUYERS, &holds);
    scatter_run(&recording->scatter, record_got_buyer);
}

static enum status record_complete(struct recording *recording,
                                   const struct inventory_hold *order,
                                   struct problem *problem)
{
    struct order_statement *complete = &recording->complete;
    struct arena *arena = recording->scatter.arena;
    *complete = recording->stated;
    complete->read_ms = recording->read_ms;
    complete->prices = recording->spare_prices;
    TRY(order_statement_complete(complete, order, record_sku, recording, arena, problem));
    return order_facts_complete(complete, order, record_sku, recording, arena, problem);
}

/* Whether an older version says that some of the order's units moved earlier. */
static bool record_backdates(struct recording *recording,
                             const struct inventory_hold *order)
{
    struct order_statement late = recording->complete;
    struct order_plan plan;
    late.late = true;
    order_plan_make(order, &late, recording->scatter.arena, &plan);
    return !plan.unchanged;
}

/* The order has this version or a newer one. Such a call succeeds even if it could not be recorded. */
static void record_ignore(struct recording *recording, const struct inventory_hold *order)
{
    const struct order_statement *stated = &recording->stated;
    const struct order_version stored = order_version_of(order, stated->reporter);
    const bool same = stored.version == stated->version;
    const bool complete =
        record_complete(recording, order, &(struct problem){0}) == STATUS_OK;
    if (order->prices.size == 0 && recording->spare_prices.size > 0) {
        recording->complete =
            stated->merges
                ? (struct order_statement){.merges = true,
                                           .overwrite = true,
                                           .reporter = slice_from_string(REPORTER_LOCAL)}
                : order_statement_of(order, recording->scatter.arena);
        recording->complete.restored = false;
        recording->complete.prices = recording->spare_prices;
        record_apply(recording);
        return;
    }
    recording->duplicate = same && stored.digest == stated->digest;
    recording->compares = complete && same && stated->merges && !recording->duplicate;
    if (complete && !same && stated->merges && record_backdates(recording, order)) {
        record_apply(recording);
    } else if (complete && same && record_backordered(order) > 0) {
        /* The first call of this version may have failed before it had moved the missing units. */
        recording->recorded = *order;
        recording->stamp = recording->order_read->call.stamp;
        record_fill_short(recording);
    } else {
        record_reply(recording, order, true, &recording->order_read->call.stamp);
    }
}

static void record_state(struct recording *recording, const struct inventory_hold *order)
{
    const struct order_statement *stated = &recording->stated;
    const struct order_binding *own = recording->own_key_read->response;
    struct problem problem;
    recording->compares = recording->request->compare_only;
    recording->ignored = order != NULL && order_is_current(order, stated);
    if (order == NULL && own->recorded && !own->before_ledger) {
        record_read(recording, recording->id); /* it came or went between the two reads */
    } else if (order == NULL && own->recorded) {
        EDGE_FAIL(&recording->edge, STATUS_ALREADY_EXISTS, "order_number",
                  "order_number: this order has ended and left the ledger's retention, "
                  "so it cannot change; book returned units with AdjustStock");
    } else if (recording->ignored && !recording->compares) {
        record_ignore(recording, order);
    } else if (order != NULL && stated->line_count == 0 && stated->reporter.size == 0 &&
               order_version_of(order, stated->reporter).sells) {
        EDGE_FAIL(&recording->edge, STATUS_INVALID, "lines",
                  "lines: are required, because this would replace the source's version "
                  "that has them; another system must name itself as the reporter");
    } else if (record_complete(recording, order, &problem) != STATUS_OK) {
        edge_fail(&recording->edge, &problem);
    } else if (recording->compares && order != NULL && order->has_buyer &&
               stated->buyer.size > 0) {
        record_compare_buyer(recording, order);
    } else if (recording->compares) {
        /* Without details, the answer does not say whether it has a buyer. */
        recording->other_buyer =
            stated->buyer.size > 0 && order != NULL && order->details.size > 0;
        record_reply(recording, order, recording->ignored,
                     &recording->order_read->call.stamp);
    } else if (!record_source(recording, order)) {
        (id_given(recording->binding.hold_id) ? record_apply : record_bind)(recording);
    }
}

static void record_next(void *user)
{
    struct recording *recording = user;
    const struct inventory_hold *order = record_order(recording);
    struct inventory_hold_id *bound = &recording->binding.hold_id;
    if (recording->skus_read < recording->sku_count) {
        record_read(recording, recording->id);
    } else if (record_resolve(recording, order)) {
        return;
    } else if (id_given(*bound) && !id_equal(*bound, recording->id) &&
               !MUTANT(order_binding_ignored)) {
        record_follow_binding(recording, order);
    } else if (order != NULL && order_is_other(order, &recording->stated)) {
        /* A cart may be split into several orders. The first has its hold, and the others get their own. */
        *bound = id_given(*bound) ? recording->key : *bound;
        record_read(recording, recording->key);
    } else {
        (recording->request != NULL ? record_state : get_reply)(recording, order);
    }
}

static void record_got(struct scatter *scatter)
{
    struct recording *recording = CONTAINER_OF(scatter, struct recording, scatter);
    recording->skus_read = recording->sku_count;
    for (unsigned i = 0; i < scatter->part_count; i++) {
        const struct shard_request *part = scatter->parts[i];
        if (part->status != STATUS_OK &&
            (part != recording->order_read || part->status != STATUS_NOT_FOUND)) {
            edge_fail_call(&recording->edge, &part->call, part->status);
            return;
        }
        if (part == recording->key_read) {
            recording->binding = *(const struct order_binding *)part->response;
        } else if (part != recording->order_read && part != recording->own_key_read) {
            record_take_skus(recording, &part->answer.inventory);
        }
    }
    edge_continue(&recording->edge,
                  recording->stated.line_count + recording->stated.facts.count +
                          (record_order(recording) != NULL
                               ? record_order(recording)->line_count
                               : 0) >
                      RECORD_LINES_ON_LOOP_MAX,
                  record_next, recording);
}

RPC_INTAKE(RecordOrder, recording, recording)
{
    const struct order_statement *stated = &recording->stated;
    recording->request = request;
    scatter_init(&recording->scatter, edge);
    TRY(intake_order(service, request, recording->scatter.arena, &recording->stated,
                     problem));
    struct inventory_hold_id id = recording->key =
        order_key(stated->source, stated->number, service->map->hash_seed);
    REJECT_IF(request->order->hold_id[0] != '\0' &&
                  (inventory_hold_id_parse(slice_from_string(request->order->hold_id),
                                           &id) != STATUS_OK ||
                   !id_given(id)),
              "hold_id", "is not the id of a hold; leave it empty if the order has none");
    if (stated->number.size == 0) {
        recording->binding.hold_id = id;
    }
    for (uint32_t i = 0; i < stated->line_count; i++) {
        if (!stated_is_money(&stated->lines[i])) {
            record_want_sku(recording, stated->lines[i].sku_id);
        }
    }
    FACTS_EACH (fact, stated->facts) {
        record_want_sku(recording, fact->sku_id);
    }
    record_read(recording, id);
    return STATUS_OK;
}

RPC_INTAKE(GetOrder, recording, recording)
{
    TRY(intake_order_key(request->source, request->order_number, &recording->stated,
                         problem));
    scatter_init(&recording->scatter, edge);
    recording->key = order_key(recording->stated.source, recording->stated.number,
                               service->map->hash_seed);
    record_read(recording, recording->key);
    return STATUS_OK;
}
