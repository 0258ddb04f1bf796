/* SPDX-License-Identifier: Apache-2.0 */
/* Validation of a quote's request. */
#include "server/service/convert/intake.h"
#include "server/service/merchandising/request_context.h"
#include "server/service/price/quote.h"
#include "shard/base/feature_level.h"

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
    quote->stored = arena_zalloc(arena, count * sizeof(void *));
    quote->stock = arena_zalloc(arena, count * sizeof(void *));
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
            __builtin_add_overflow(run->lines[at].quantity, quantity > 0 ? quantity : 1,
                                   &run->lines[at].quantity)) {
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
    TRY(request_context_read(quote->edge.service, request->context, &context, problem));
    quote->context = context;
    visit_init(&quote->visit, quote->run.document, &context, service_now().wall_ms);
    return STATUS_OK;
}

static enum status quote_check_level_3(struct quote *quote, struct problem *problem)
{
    const Souk__V1__QuotePricesRequest *request = quote->request;
    const char *field = request->totals                ? "totals"
                        : request->n_codes > 0         ? "codes"
                        : request->lowest_prices       ? "lowest_prices"
                        : request->order_id[0] != '\0' ? "order_id"
                                                       : NULL;
    if (field == NULL) {
        return STATUS_OK;
    }
    TRY(service_require_level(quote->edge.service, FEATURE_LEVEL_3, field, problem));
    TRY(check_count("codes", request->n_codes, 0, QUOTE_CODES_MAX, problem));
    REJECT_IF(request->order_id[0] != '\0' &&
                  (inventory_hold_id_parse(slice_from_string(request->order_id),
                                           &quote->order_id) != STATUS_OK ||
                   request->n_replaces > 0),
              "order_id", "expected the hold id of an order, without replaces");
    quote->totals = request->totals;
    return STATUS_OK;
}

enum status quote_check(struct quote *quote, struct problem *problem)
{
    const Souk__V1__QuotePricesRequest *request = quote->request;
    const struct service *service = quote->edge.service;
    struct price_run *run = &quote->run;
    TRY(quote_check_level_3(quote, problem));
    TRY(check_text("shopper_address", request->shopper_address, INVENTORY_ID_BYTES_MAX,
                   &quote->address, problem));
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
    run->level_4 = service_cluster_level(service) >= FEATURE_LEVEL_4;
    run->spends_vouchers = request->spend_vouchers;
    run->history = request->lowest_prices ? &quote->scope : NULL;
    run->replaced = quote->replaced;
    run->replaced_count = (uint32_t)request->n_replaces;
    run->is_customer = ACTOR_IS(request, QUOTE_PRICES_REQUEST, CUSTOMER);
    quote->has_actor = request->actor_case != 0;
    return quote->has_actor ? INTAKE_ACTOR(service, request, QUOTE_PRICES_REQUEST,
                                           &run->actor, problem)
                            : STATUS_OK;
}
