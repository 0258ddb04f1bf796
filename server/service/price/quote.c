/* SPDX-License-Identifier: Apache-2.0 */
/* QuotePrices: reads the SKUs and the shopper, prices the lines, and signs the result. */
#include "server/service/call/kit_read.h"
#include "server/service/convert/intake.h"
#include "server/service/merchandising/holder.h"
#include "server/service/merchandising/request_context.h"
#include "server/service/price/linked_facts.h"
#include "server/service/price/price_run.h"
#include "server/service/price/price_service.h"
#include "server/service/price/quote_token.h"
#include "shard/base/feature_level.h"
#include "shard/merchandising/experiments.h"
#include "shard/merchandising/segment.h"
#include "shard/price/buyer.h"
#include "shard/replica/command.h"
#include "shard/replica/facts_message.h"

enum {
    QUOTE_VALID_MS = 10 * 60 * 1000,
    QUOTE_LINES_ON_LOOP_MAX = 200,
};

struct quote {
    struct edge edge;
    struct price_run run;
    const Souk__V1__QuotePricesRequest *request;
    const struct merchandising *document; /* pinned; NULL: none */
    struct visit visit;
    bool has_actor;
    /* Of each line of the run. */
    struct slice *sku_ids;
    uint64_t *hashes;
    int64_t *quantities;
    /* The lines whose SKUs the round reads: all, unless a shard's answer was too large. */
    uint32_t *asked;
    uint32_t asked_max;
    struct slice *location_ids;
    struct slice channel;
    struct inventory_hold_id replaced[INVENTORY_REPLACES_MAX];
    struct shard_request *facts; /* NULL: not asked */
    struct shard_request *buyer;
    struct facts_query query;
    struct facts shopper;
    uint64_t variant_key; /* of the id in the request, also if its account was merged */
};

static struct quote *quote_of(struct scatter *scatter)
{
    return CONTAINER_OF(scatter, struct quote, run.scatter);
}

static void quote_fail(struct quote *quote, const struct problem *problem)
{
    merchandising_unpin(quote->document);
    edge_fail(&quote->edge, problem);
}

static void quote_fail_status(struct quote *quote, enum status status)
{
    merchandising_unpin(quote->document);
    edge_fail_status(&quote->edge, status);
}

/* --- The response -------------------------------------------------------------------------- */

static bool quote_promoted(const struct quote *quote)
{
    for (uint32_t i = 0; i < quote->run.line_count; i++) {
        if (quote->run.lines[i].offer.promotion != NULL) {
            return true;
        }
    }
    return false;
}

static char *quote_sign(const struct quote *quote, int64_t expire_ms)
{
    struct buffer prices = {0};
    prices_begin(&prices,
                 quote_promoted(quote) ? quote->run.buyer.own : (struct hash128){0});
    for (uint32_t i = 0; i < quote->run.line_count; i++) {
        const struct price_item item =
            price_line_item(&quote->run.lines[i], quote->quantities[i]);
        prices_append(&prices, &item);
    }
    char *token = quote_token_make(quote->edge.service, buffer_slice(&prices), expire_ms,
                                   quote->edge.arena);
    buffer_close(&prices);
    return token;
}

static void quote_reply(struct quote *quote)
{
    Souk__V1__QuotePricesResponse response = SOUK__V1__QUOTE_PRICES_RESPONSE__INIT;
    struct reply reply = {.arena = quote->edge.arena};
    response.prices = reply_alloc(&reply, quote->run.line_count * sizeof(void *));
    for (uint32_t i = 0; i < quote->run.line_count && !reply.failed; i++) {
        response.prices[response.n_prices++] =
            price_line_reply(&reply, &quote->run.lines[i], quote->quantities[i]);
    }
    if (quote->request->for_hold) {
        int64_t expire_ms = service_now().wall_ms + QUOTE_VALID_MS;
        response.quote_token = quote_sign(quote, expire_ms);
        response.expire_time = reply_time(&reply, expire_ms);
    }
    response.merchandising_version =
        quote->document != NULL ? quote->document->version : 0;
    merchandising_unpin(quote->document);
    if (reply.failed || response.quote_token == NULL) {
        edge_fail_memory(&quote->edge);
        return;
    }
    edge_trailers(&quote->edge, NULL, 0, false);
    souk__v1__price_service__quote_prices__reply(quote->edge.rpc, &response);
}

/* --- A profile to trace the redemption through --------------------------------------------- */

static void quote_got_profile(struct scatter *scatter)
{
    struct quote *quote = quote_of(scatter);
    enum status status = scatter_status(scatter);
    if (status != STATUS_OK) {
        quote_fail_status(quote, status);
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
    if (run->status != STATUS_OK) {
        quote_fail_status(quote, run->status);
    } else if (quote->request->for_hold && run->is_customer &&
               !buyer_known(run->buyer.own) && quote_promoted(quote)) {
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
        struct price_line *line = &quote->run.lines[quote->asked[call->items[i]]];
        if (i >= answer->availability_count || answer->availabilities[i].sku == NULL) {
            return refusal_missing(problem, "lines", "SKU",
                                   quote->sku_ids[quote->asked[call->items[i]]],
                                   "UpsertSku");
        }
        line->sku = answer->availabilities[i].sku;
        line->available = answer->availabilities[i].available;
    }
    return STATUS_OK;
}

static enum status quote_take_facts(struct quote *quote)
{
    TRY(quote->facts->status);
    return facts_response_unpack(quote->facts->answer.response, quote->run.scatter.arena,
                                 &quote->shopper);
}

static enum status quote_take(struct quote *quote, const struct shard_request *call,
                              struct problem *problem)
{
    enum status status = call->status;
    if (call == quote->buyer) {
        status = price_buyer_take(call, &quote->run.buyer);
        quote->run.buyer_read = true;
    } else if (call == quote->facts) {
        status = quote_take_facts(quote);
    } else if (status == STATUS_OK || status == STATUS_NOT_FOUND) {
        return quote_take_skus(quote, call, problem);
    } else if (status == STATUS_TOO_LARGE && call->item_count > 1) {
        quote->asked_max = call->item_count / 2;
        return STATUS_OK;
    }
    return status == STATUS_OK
               ? STATUS_OK
               : problem_set(problem, status, "", "%s", status_text(status));
}

static void quote_chosen(struct price_run *run)
{
    if (run->unchecked == 0) {
        quote_priced(run);
    } else {
        price_run_check(run);
    }
}

static void quote_visit(void *user)
{
    struct quote *quote = user;
    struct scatter *scatter = &quote->run.scatter;
    enum status status = quote->shopper.digest != NULL
                             ? linked_facts_take(scatter, &quote->query, &quote->shopper)
                             : STATUS_OK;
    if (status == STATUS_OK && quote->facts != NULL) {
        status = segments_visit(quote->document, &quote->shopper, scatter->arena,
                                &quote->visit);
    }
    if (status != STATUS_OK) {
        quote_fail_status(quote, status);
        return;
    }
    quote->run.allowed =
        experiments_promotions(quote->document, quote->variant_key, quote->visit.now_ms);
    quote->run.shopper_work = segments_work(quote->document, &quote->shopper);
    if (price_run_is_costly(&quote->run, quote->document)) {
        price_run_offload(&quote->run, quote->document, quote->edge.rpc, quote_chosen);
    } else {
        (void)price_run_choose(&quote->run);
        quote_chosen(&quote->run);
    }
}

static void quote_choose(struct scatter *scatter)
{
    struct quote *quote = quote_of(scatter);
    bool costly = quote->run.line_count > QUOTE_LINES_ON_LOOP_MAX ||
                  quote->shopper.digest != NULL ||
                  segments_work(quote->document, &quote->shopper) > FILTER_SLICE_WORK;
    edge_continue(&quote->edge, costly, quote_visit, quote);
}

static enum status quote_fill_skus(struct shard_request *part, void *user)
{
    const struct quote *quote = user;
    struct slice *ids = arena_alloc(part->arena, part->item_count * sizeof *ids);
    for (uint32_t i = 0; i < part->item_count; i++) {
        ids[i] = quote->sku_ids[quote->asked[part->items[i]]];
    }
    part->query = (struct replica_query){
        .kind = REPLICA_QUERY_INVENTORY,
        .inventory = {.kind = INVENTORY_QUERY_AVAILABILITY,
                      .brief = quote->document == NULL ||
                               !quote->document->item_cost.attributes,
                      .sku_ids = ids,
                      .sku_count = part->item_count,
                      .location_ids = quote->location_ids,
                      .location_count = (uint32_t)quote->request->n_location_ids,
                      .demand.channel = quote->channel}};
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
        if (quote->run.lines[i].sku == NULL) {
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
    if (run->promotions == NULL || !quote->has_actor) {
        return STATUS_OK;
    }
    uint32_t wants = segments_wants(quote->document);
    bool may_be_merged =
        wants != 0 && service_cluster_level(quote->edge.service) >= FEATURE_LEVEL_3;
    if (run->is_customer && (quote->request->for_hold ||
                             run->promotions->per_customer != 0 || may_be_merged)) {
        quote->buyer = price_buyer_ask(&run->scatter, run->actor);
    }
    if (wants == 0) {
        return STATUS_OK;
    }
    quote->query = (struct facts_query){.customer = run->actor,
                                        .now_ms = quote->visit.now_ms,
                                        .wants = wants | FACTS_LINKED,
                                        .calendar = quote->document->calendar};
    quote->facts = scatter_add(&run->scatter, to_customer(run->actor));
    return facts_request_pack(&quote->query, run->scatter.arena, &quote->facts->query);
}

static void quote_got_inputs(struct scatter *scatter)
{
    struct quote *quote = quote_of(scatter);
    struct problem problem;
    if (kit_read_stock(scatter, quote_got_inputs)) {
        return;
    }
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
    enum status status = merged ? quote_ask_shopper(quote) : STATUS_OK;
    if (status != STATUS_OK) {
        quote_fail_status(quote, status);
        return;
    }
    if (quote_ask_skus(quote) || merged) {
        scatter_run(scatter, quote_got_inputs);
        return;
    }
    if (quote->shopper.digest == NULL) {
        quote_choose(scatter);
        return;
    }
    status = linked_facts_ask(scatter, &quote->shopper);
    if (status != STATUS_OK) {
        quote_fail_status(quote, status);
        return;
    }
    scatter_run(scatter, quote_choose);
}

static void quote_ask(struct quote *quote)
{
    struct scatter *scatter = &quote->run.scatter;
    quote->asked_max = quote->run.line_count;
    (void)quote_ask_skus(quote);
    enum status status = quote_ask_shopper(quote);
    if (status != STATUS_OK) {
        quote_fail_status(quote, status);
        return;
    }
    scatter_run(scatter, quote_got_inputs);
}

/* --- The request --------------------------------------------------------------------------- */

static enum status quote_check_lines(struct quote *quote, struct problem *problem)
{
    const Souk__V1__QuotePricesRequest *request = quote->request;
    struct price_run *run = &quote->run;
    struct arena *arena = run->scatter.arena;
    size_t count = request->n_lines;
    TRY(check_count("lines", count, 1, PRICE_ITEMS_MAX, problem));
    run->lines = arena_zalloc(arena, count * sizeof *run->lines);
    quote->sku_ids = arena_alloc(arena, count * sizeof *quote->sku_ids);
    quote->hashes = arena_alloc(arena, count * sizeof *quote->hashes);
    quote->quantities = arena_zalloc(arena, count * sizeof *quote->quantities);
    for (size_t i = 0; i < count; i++) {
        int64_t quantity = request->lines[i]->quantity;
        struct slice id;
        uint32_t at = 0;
        TRY(check_id_at((struct check_place){"lines", i, ".sku_id"},
                        request->lines[i]->sku_id, &id, problem));
        while (at < run->line_count && !slice_equal(quote->sku_ids[at], id)) {
            at++;
        }
        run->line_count += at == run->line_count;
        quote->sku_ids[at] = id;
        quote->hashes[at] = key_hash(id, quote->edge.service->map->hash_seed);
        if (quantity < 0 ||
            __builtin_add_overflow(quote->quantities[at], quantity > 0 ? quantity : 1,
                                   &quote->quantities[at])) {
            return problem_set(problem, STATUS_INVALID, "lines",
                               "lines[%zu].quantity: negative, or too large", i);
        }
    }
    return STATUS_OK;
}

static enum status quote_check_stock(struct quote *quote, struct problem *problem)
{
    const Souk__V1__QuotePricesRequest *request = quote->request;
    size_t count = request->n_location_ids;
    TRY(check_count("location_ids", count, 0, INVENTORY_QUERY_IDS_MAX, problem));
    quote->location_ids =
        arena_zalloc(quote->run.scatter.arena, (count + 1) * sizeof(struct slice));
    for (size_t i = 0; i < count; i++) {
        TRY(check_id_at((struct check_place){"location_ids", i, ""},
                        request->location_ids[i], &quote->location_ids[i], problem));
    }
    if (request->channel[0] != '\0') {
        TRY(check_plain_id("channel", request->channel, &quote->channel, problem));
    }
    struct visit_context context = {.channel = quote->channel};
    if (count == 1) {
        context.location = quote->location_ids[0];
    }
    TRY(request_context_read(request->context, &context, problem));
    visit_init(&quote->visit, quote->document, &context, service_now().wall_ms);
    return STATUS_OK;
}

static enum status quote_check(struct quote *quote, struct problem *problem)
{
    const Souk__V1__QuotePricesRequest *request = quote->request;
    const struct service *service = quote->edge.service;
    struct price_run *run = &quote->run;
    TRY(service_require_level(service, FEATURE_LEVEL_2, "QuotePrices", problem));
    TRY(quote_check_lines(quote, problem));
    TRY(quote_check_stock(quote, problem));
    TRY(check_count("replaces", request->n_replaces, 0, INVENTORY_REPLACES_MAX, problem));
    for (size_t i = 0; i < request->n_replaces; i++) {
        if (inventory_hold_id_parse(slice_from_string(request->replaces[i]),
                                    &quote->replaced[i]) != STATUS_OK) {
            return problem_set(problem, STATUS_INVALID, "replaces",
                               "replaces[%zu]: not a hold id", i);
        }
    }
    run->replaced = quote->replaced;
    run->replaced_count = (uint32_t)request->n_replaces;
    run->is_customer =
        request->actor_case == SOUK__V1__QUOTE_PRICES_REQUEST__ACTOR_CUSTOMER_ID;
    quote->has_actor =
        request->actor_case != SOUK__V1__QUOTE_PRICES_REQUEST__ACTOR__NOT_SET;
    return quote->has_actor
               ? intake_person(service, run->is_customer ? request->customer_id : NULL,
                               run->is_customer ? NULL : request->visitor_id, &run->actor,
                               problem)
               : STATUS_OK;
}

void price_quote(struct rpc_call *rpc, const Souk__V1__QuotePricesRequest *request,
                 void *context)
{
    struct service *service = context;
    struct problem problem;
    struct quote *quote = EDGE_NEW(quote, service, rpc);
    if (quote == NULL) {
        return;
    }
    quote->request = request;
    quote->document = merchandising_pin(service->merchandising);
    scatter_init(&quote->run.scatter, &quote->edge);
    quote->run.promotions = quote->document != NULL ? quote->document->promotions : NULL;
    quote->run.visit = &quote->visit;
    quote->run.finish = quote_priced;
    if (quote_check(quote, &problem) != STATUS_OK) {
        quote_fail(quote, &problem);
        return;
    }
    quote_ask(quote);
}

void price_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__price_service__handlers handlers = {
        .quote_prices = price_quote, .list_redemptions = price_list_redemptions};
    souk__v1__price_service__register(server, &handlers, service);
}
