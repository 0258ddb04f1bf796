/* SPDX-License-Identifier: Apache-2.0 */
/* QuotePrices: reads the SKUs, the shopper and the order, and has the lines priced. */
#include "server/service/price/quote.h"

#include "server/service/call/handler.h"
#include "server/service/call/kit_read.h"
#include "server/service/merchandising/holder.h"
#include "server/service/price/linked_facts.h"
#include "shard/base/feature_level.h"
#include "shard/merchandising/segment.h"
#include "shard/replica/command.h"

enum {
    QUOTE_LINES_ON_LOOP_MAX = 200,
};

static struct quote *quote_of(struct scatter *scatter)
{
    return CONTAINER_OF(scatter, struct quote, run.scatter);
}

void quote_fail(struct quote *quote, const struct problem *problem)
{
    merchandising_unpin(quote->run.document);
    edge_fail(&quote->edge, problem);
}

/* Fails the quote unless `status` is OK, and returns whether it did. */
static bool quote_failed(struct quote *quote, enum status status)
{
    if (status != STATUS_OK) {
        merchandising_unpin(quote->run.document);
    }
    return edge_failed(&quote->edge, status);
}

/* --- A profile to trace the redemption through --------------------------------------------- */

static void quote_got_profile(struct scatter *scatter)
{
    struct quote *quote = quote_of(scatter);
    if (quote_failed(quote, scatter_status(scatter))) {
        return;
    }
    quote->run.buyer.own = buyer_key(
        quote->run.actor, scatter->parts[0]->outcomes[0].customer.profile.create_ms);
    quote_reply(quote);
}

/* An upsert that names no field: it changes nothing of a profile written meanwhile. */
static void quote_make_profile(struct quote *quote)
{
    struct scatter *scatter = &quote->run.scatter;
    uint64_t hash = customer_hash(quote->run.actor);
    struct customer_command command = {
        .kind = CUSTOMER_UPSERT,
        .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                     .anchor = hash,
                     .request_id = {service_nonce(), service_nonce()},
                     .request_ms = service_now().wall_ms},
        .upsert = {.customer = quote->run.actor,
                   .profile.customer_id =
                       quote->run.owner_taken
                           ? quote->run.buyer.customer_id
                           : slice_from_string(quote->request->customer_id),
                   .consent_kept = true,
                   .merges = true,
                   .attributes_max = CUSTOMER_ATTRIBUTES_MAX}};
    command.identity.fingerprint = customer_upsert_fingerprint(&command.upsert);
    struct shard_request *part = scatter_add(scatter, to_customer(quote->run.actor));
    part->status =
        command_encode_customer(&command, part->arena, shard_request_commands(part, 1));
    scatter_run(scatter, quote_got_profile);
}

static void quote_priced(struct price_run *run)
{
    struct quote *quote = quote_of(&run->scatter);
    struct problem problem;
    if (quote_check_limits_read(quote, &problem) != STATUS_OK) {
        quote_fail(quote, &problem);
    } else if (quote_try_next_codes(quote) || quote_try_public_prices(quote)) {
        price_run_start(run);
    } else if (quote->request->for_hold && run->is_customer &&
               !buyer_known(run->buyer.own) && price_run_has_uses(run)) {
        quote_make_profile(quote);
    } else {
        quote_reply(quote);
    }
}

/* --- The SKUs and the shopper -------------------------------------------------------------- */

static enum status quote_take_skus(struct quote *quote, const struct shard_request *call,
                                   struct problem *problem)
{
    const struct inventory_answer *answer = &call->answer.inventory;
    if (answer->missing_count > 0) {
        return refusal_missing(problem, "location_ids", "location", answer->missing[0],
                               "UpsertLocation");
    }
    for (uint32_t i = 0; i < call->item_count; i++) {
        if (i >= answer->availability_count || answer->availabilities[i].sku == NULL) {
            return refusal_missing(problem, "lines", "SKU",
                                   quote->sku_ids[quote->asked[call->items[i]]],
                                   "UpsertSku");
        }
        quote->stored[quote->asked[call->items[i]]] = answer->availabilities[i].sku;
        quote->stock[quote->asked[call->items[i]]] = &answer->availabilities[i];
    }
    return STATUS_OK;
}

static enum status quote_take_facts(struct quote *quote)
{
    TRY(quote->facts->status);
    return facts_response_unpack(quote->facts->answer.response, quote->run.scatter.arena,
                                 &quote->shopper);
}

static enum status quote_take_account(struct quote *quote)
{
    struct facts account;

    TRY(facts_response_unpack(quote->account->answer.response, quote->run.scatter.arena,
                              &account));
    facts_take_account(&quote->shopper, &account);

    return STATUS_OK;
}

/* Adds that read to the round, if the visitor is linked. */
static bool quote_ask_account(struct quote *quote)
{
    const struct persona_view *view =
        quote->link != NULL && quote->link->status == STATUS_OK ? quote->link->response
                                                                : NULL;
    struct facts_request request = {.query = quote->query};
    if (view == NULL || !view->persona.owned || quote->account != NULL ||
        quote->shopper.withdrawn) {
        return false;
    }
    request.query.customer = view->persona.owner;
    request.query.wants = FACTS_ACTIVITY | (quote->query.wants & FACTS_YEAR);
    quote->account = scatter_add(&quote->run.scatter, to_customer(view->persona.owner));
    quote->account->status =
        QUERY_PACK(FACTS, quote->run.scatter.arena, &quote->account->query, &request);
    return true;
}

static enum status quote_take(struct quote *quote, const struct shard_request *call,
                              struct problem *problem)
{
    enum status status = call->status;
    if (quote->shopper_shard_down != 0 &&
        (call == quote->buyer || call == quote->facts || call == quote->link ||
         call == quote->account)) {
        return STATUS_OK;
    }
    if (call == quote->buyer) {
        status = price_buyer_take(call, &quote->run.buyer);
        quote->run.buyer_read = true;
    } else if (call == quote->order_read && status == STATUS_NOT_FOUND) {
        return problem_set(problem, status, "order_id",
                           "order_id: there is no such order, or it is no longer kept");
    } else if (call == quote->order_read) {
        quote->order = call->answer.inventory.holds;
        if (status == STATUS_OK && quote->run.level_4) {
            quote_follow_context(quote);
        }
    } else if (call == quote->facts) {
        status = quote_take_facts(quote);
    } else if (call == quote->account || call == quote->link) {
        status = status == STATUS_OK && call == quote->account ? quote_take_account(quote)
                                                               : status;
    } else if (status == STATUS_OK || status == STATUS_NOT_FOUND) {
        return quote_take_skus(quote, call, problem);
    } else if (status == STATUS_TOO_LARGE && call->item_count > 1) {
        quote->asked_max = call->item_count / 2;
        return STATUS_OK;
    }
    return status == STATUS_OK ? STATUS_OK : check_failed(problem, "", status);
}

static void quote_waited(struct scatter *scatter)
{
    price_run_start(&quote_of(scatter)->run);
}

/* A delayed read of nothing is the wait for the turn of the codes. */
static void quote_start(struct quote *quote)
{
    int64_t wait_ms = 0;
    for (size_t i = 0; i < quote->request->n_codes; i++) {
        wait_ms =
            quote->entered[i].wait_ms > wait_ms ? quote->entered[i].wait_ms : wait_ms;
    }
    if (wait_ms == 0) {
        price_run_start(&quote->run);
        return;
    }
    struct shard_request *part =
        scatter_add(&quote->run.scatter, to_key(SHARD_MAP_SKU, quote->hashes[0]));
    part->query = INVENTORY_READ(AVAILABILITY, .as_known = true);
    part->delay_us = (uint64_t)wait_ms * 1000;
    scatter_run(&quote->run.scatter, quote_waited);
}

static void quote_visit(void *user)
{
    struct quote *quote = user;
    struct scatter *scatter = &quote->run.scatter;
    struct problem problem;
    enum status status = quote->shopper.digest != NULL
                             ? linked_facts_take(scatter, &quote->query, &quote->shopper)
                             : STATUS_OK;
    if (status == STATUS_OK && quote->facts != NULL) {
        status = segments_visit(quote->run.document, &quote->shopper, scatter->arena,
                                &quote->visit);
    }
    if (quote_failed(quote, status)) {
        return;
    }
    if (quote_set_terms(quote, &problem) != STATUS_OK ||
        quote_check_fallback(quote, &problem) != STATUS_OK) {
        quote_fail(quote, &problem);
        return;
    }
    quote->run.shopper_work = segments_work(quote->run.document, &quote->shopper);
    quote_start(quote);
}

static void quote_choose(struct scatter *scatter)
{
    struct quote *quote = quote_of(scatter);
    quote_note_outage(quote);
    bool costly = quote->shopper_shard_down != 0 ||
                  quote->run.line_count > QUOTE_LINES_ON_LOOP_MAX ||
                  quote->shopper.digest != NULL ||
                  segments_work(quote->run.document, &quote->shopper) > FILTER_SLICE_WORK;
    edge_continue(&quote->edge, costly, quote_visit, quote);
}

static enum status quote_fill_skus(struct shard_request *part, void *user)
{
    const struct quote *quote = user;
    struct slice *ids = arena_alloc(part->arena, part->item_count * sizeof *ids);
    struct inventory_check_line *lines =
        arena_zalloc(part->arena, part->item_count * sizeof *lines);
    for (uint32_t i = 0; i < part->item_count; i++) {
        ids[i] = quote->sku_ids[quote->asked[part->items[i]]];
        lines[i].quantity = quote->run.lines[quote->asked[part->items[i]]].quantity;
    }
    part->query = INVENTORY_READ(
        AVAILABILITY,
        .brief =
            quote->run.document == NULL || !quote->run.document->item_cost.attributes,
        .sku_ids = ids, .sku_count = part->item_count, .check_lines = lines,
        .hold_ids = quote->replaced, .hold_id_count = quote->run.replaced_count,
        .location_ids = quote->location_ids,
        .location_count = (uint32_t)quote->request->n_location_ids,
        .demand.channel = quote->channel);
    return STATUS_OK;
}

/* Adds reads of the SKUs that are still missing to the round. False: there are none. */
static bool quote_ask_skus(struct quote *quote)
{
    struct scatter *scatter = &quote->run.scatter;
    uint64_t *hashes = arena_alloc(scatter->arena, quote->asked_max * sizeof *hashes);
    uint32_t count = 0;
    quote->asked = arena_alloc(scatter->arena, quote->asked_max * sizeof *quote->asked);
    for (uint32_t i = 0; i < quote->run.line_count && count < quote->asked_max; i++) {
        if (quote->stored[i] == NULL) {
            hashes[count] = quote->hashes[i];
            quote->asked[count++] = i;
        }
    }
    if (count > 0) {
        (void)scatter_group(scatter, SHARD_MAP_SKU, hashes, count, quote_fill_skus,
                            quote);
    }
    return count > 0;
}

static enum status quote_ask_shopper(struct quote *quote)
{
    struct price_run *run = &quote->run;
    const struct promotions *promotions = price_run_promotions(run);
    if (!quote->has_actor || run->document == NULL ||
        (promotions == NULL && run->document->price_lists == NULL)) {
        return STATUS_OK;
    }
    uint32_t wants = segments_wants(quote->run.document);
    bool may_be_merged =
        wants != 0 && service_cluster_level(quote->edge.service) >= FEATURE_LEVEL_3;
    if (run->is_customer &&
        (quote->request->for_hold || quote->request->n_codes > 0 || may_be_merged ||
         (promotions != NULL && !promotion_set_empty(&promotions->per_customer)))) {
        quote->buyer = price_buyer_ask(&run->scatter, run->actor);
    }
    if (wants == 0) {
        return STATUS_OK;
    }
    quote->query = (struct facts_query){.customer = run->actor,
                                        .now_ms = quote->visit.now_ms,
                                        .wants = wants | FACTS_LINKED,
                                        .calendar = quote->run.document->calendar};
    if (!run->is_customer) {
        quote->link = scatter_add(&run->scatter, to_customer(run->actor));
        SHARD_QUERY(quote->link, PERSONA, &(struct persona_query){.actor = run->actor});
    }
    quote->facts = scatter_add(&run->scatter, to_customer(run->actor));
    return QUERY_PACK(FACTS, run->scatter.arena, &quote->facts->query,
                      &(struct facts_request){.query = quote->query});
}

static void quote_got_inputs(struct scatter *scatter)
{
    struct quote *quote = quote_of(scatter);
    struct problem problem;
    if (kit_read_stock(scatter, quote_got_inputs)) {
        return;
    }
    quote_note_outage(quote);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        if (quote_take(quote, call, &problem) != STATUS_OK) {
            quote_fail(quote, &problem);
            return;
        }
    }
    if (!quote->run.owner_taken) {
        quote->variant_key = quote->shopper.variant_key != 0
                                 ? quote->shopper.variant_key
                                 : customer_hash(quote->run.actor);
    }
    bool merged = price_run_take_owner(&quote->run);
    if (quote_failed(quote, merged ? quote_ask_shopper(quote) : STATUS_OK)) {
        return;
    }
    const bool linked = quote_ask_account(quote);
    if (quote_ask_skus(quote) || merged || linked) {
        scatter_run(scatter, quote_got_inputs);
        return;
    }
    if (quote->shopper.digest == NULL) {
        quote_choose(scatter);
        return;
    }
    if (quote_failed(quote, linked_facts_ask(scatter, &quote->shopper))) {
        return;
    }
    scatter_run(scatter, quote_choose);
}

static void quote_ask(struct scatter *scatter)
{
    struct quote *quote = quote_of(scatter);
    quote->asked_max = quote->run.line_count;
    (void)quote_ask_skus(quote);
    if (quote->request->order_id[0] != '\0') {
        quote->order_read =
            scatter_add(scatter, to_key(SHARD_MAP_SKU, quote->order_id.anchor));
        quote->order_read->query = INVENTORY_READ(HOLD, .hold_id = quote->order_id);
    }
    if (quote_failed(quote, quote_ask_shopper(quote))) {
        return;
    }
    scatter_run(scatter, quote_got_inputs);
}

RPC_INTAKE(QuotePrices, quote, quote)
{
    quote->request = request;
    quote->run.document = merchandising_pin(service->merchandising);
    scatter_init(&quote->run.scatter, edge);
    quote->run.caller = edge->rpc;
    quote->run.waits = true;
    quote->run.visit = &quote->visit;
    quote->run.finish = quote_priced;
    if (quote_check(quote, problem) != STATUS_OK) {
        merchandising_unpin(quote->run.document);
        return problem->status;
    }
    quote->named = quote->run.actor;
    for (size_t i = 0; i < request->n_codes; i++) {
        quote->code_reads[i] = code_ask(&quote->run, request->codes[i]);
    }
    scatter_run(&quote->run.scatter, quote_ask);
    return STATUS_OK;
}
