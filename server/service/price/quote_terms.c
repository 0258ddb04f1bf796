/* SPDX-License-Identifier: Apache-2.0 */
/* What a quote is priced under: its price lists, its codes, and what its order uses already. */
#include "server/service/price/quote.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/order_details.h"
#include "shard/merchandising/experiments.h"
#include "shard/merchandising/price_lists.h"

static void context_wire(struct wire *wire, struct visit_context *context)
{
    wire_slice(wire, &context->device);
    wire_slice(wire, &context->channel);
    wire_slice(wire, &context->location);
    wire_slice(wire, &context->market);
    wire_string(wire, context->currency, sizeof context->currency);
}

void quote_context_encode(const struct visit_context *context, struct buffer *out)
{
    if ((context->device.size | context->channel.size | context->location.size |
         context->market.size) != 0 ||
        context->currency[0] != '\0') {
        context_wire(WIRE_WRITER(out), WIRE_MUTABLE(context));
    }
}

void quote_follow_context(struct quote *quote)
{
    struct visit_context kept = {0}, *context = &quote->context;
    context_wire(WIRE_READER(order_details_head(quote->order->details).context, NULL),
                 &kept);
    context->device = context->device.size > 0 ? context->device : kept.device;
    context->channel = context->channel.size > 0 ? context->channel : kept.channel;
    context->location = context->location.size > 0 ? context->location : kept.location;
    context->market = context->market.size > 0 ? context->market : kept.market;
    if (context->currency[0] == '\0') {
        memcpy(context->currency, kept.currency, sizeof kept.currency);
    }
    visit_init(&quote->visit, quote->run.document, context, quote->visit.now_ms);
    quote->visit.order_prices = quote->order->prices;
}

/* The first code for a promotion counts. */
static void terms_add_code(struct quote *quote, struct price_code *codes,
                           struct price_code code)
{
    if (price_run_code(&quote->run, code.promotion) == NULL) {
        codes[quote->run.code_count++] = code;
    }
}

/* The order's uses count under its buyer. If that account has been merged into the customer's, no shard
 * could keep a limit per customer exact. */
static void terms_follow_buyer(struct price_run *run, struct slice prices)
{
    const struct promotions *promotions = price_run_promotions(run);
    struct price_reader reader;
    prices_open(&reader, prices);
    for (uint32_t i = 0; promotions != NULL && i < run->buyer.merged_count; i++) {
        if (buyer_equal(run->buyer.merged[i], reader.buyer)) {
            run->buyer.own = reader.buyer;
            promotion_set_unite(&run->withheld, &promotions->per_customer);
        }
    }
}

static void terms_follow_order(struct quote *quote, struct price_code *codes)
{
    const struct promotions *promotions = price_run_promotions(&quote->run);
    const struct inventory_hold *order = quote->order;
    struct price_reader reader;
    struct price_item item;
    if (prices_find_totals(order->prices, &item)) {
        quote->totals = true;
        if (quote->visit.currency[0] == '\0') {
            memcpy(quote->visit.currency, item.list.currency, sizeof item.list.currency);
        }
    }
    for (prices_open(&reader, order->prices);
         prices_next_of(&reader, PRICE_USE, &item);) {
        uint32_t index = promotions_find(promotions, item.promotion);
        if (index == PROMOTIONS_MAX ||
            price_item_units(&item, price_units_of(order, item.sku_id)).ordered == 0) {
            continue;
        }
        promotion_set_put(promotion_is_per_order(&promotions->all[index])
                              ? &quote->run.withheld
                              : &quote->run.in_order,
                          index, true);
        const uint32_t group = promotions->all[index].terms.group;
        for (uint32_t i = 0; group != 0 && i < promotions->count; i++) {
            if (i != index && promotions->all[i].terms.group == group) {
                promotion_set_put(&quote->run.withheld, i, true);
            }
        }
        if (item.code.size > 0) {
            terms_add_code(quote, codes,
                           (struct price_code){index, item.code, item.code_id, false});
        }
    }
}

static void terms_enter_codes(struct quote *quote, struct price_code *codes)
{
    const Souk__V1__QuotePricesRequest *request = quote->request;
    quote->entered = arena_alloc(quote->run.scatter.arena,
                                 (request->n_codes + 1) * sizeof *quote->entered);
    for (size_t i = 0; i < request->n_codes; i++) {
        struct entered_code *entered = &quote->entered[i];
        code_enter(&quote->run,
                   &(struct code_shopper){quote->has_actor ? &quote->named : NULL,
                                          quote->address},
                   request->codes[i], quote->code_reads[i], entered);
        for (uint32_t k = 0;
             entered->status == SOUK__V1__CODE_STATUS__CODE_STATUS_NOT_APPLICABLE &&
             (k = promotion_set_next(&entered->promotions, k)) < PROMOTIONS_MAX;
             k++) {
            terms_add_code(quote, codes,
                           (struct price_code){k, slice_from_string(entered->text),
                                               entered->id, entered->tied});
        }
    }
}

static void terms_price_lines(struct quote *quote)
{
    for (uint32_t i = 0; i < quote->run.line_count; i++) {
        struct price_line *line = &quote->run.lines[i];
        struct price_scope scope = quote->scope;
        line->stored = quote->stored[i];
        scope.public_only = quote->at_public_price != NULL && quote->at_public_price[i];
        line->item = (struct priced_item){.sku = quote->stored[i],
                                          .available = quote->stock[i]->available,
                                          .expire_ms = quote->stock[i]->expire_ms};
        if (price_scope_concerns(&quote->scope, line->item.sku)) {
            struct inventory_sku *own =
                arena_copy(quote->run.scatter.arena, line->item.sku, sizeof *own);
            line->tier = price_scope_apply(&scope, line->quantity, own);
            kit_fill_cost(own, quote->stock[i]->parts, quote->visit.now_ms);
            line->item.sku = own;
        }
    }
}

/* Appends the line to the cart, in parts if promotions tell its units apart by their expiry. */
static void terms_add_to_cart(struct quote *quote, uint32_t index, struct buffer *cart)
{
    const struct promotions *promotions = price_run_promotions(&quote->run);
    struct price_line *line = &quote->run.lines[index];
    struct cart_line part = {.unit = promotions_unit(line->item.sku, quote->visit.now_ms),
                             .key = hash64(line->item.sku->sku_id, 0)};
    struct slice expiries = quote->stock[index]->expiries;
    struct buffer kept = {0};
    int64_t units = 0;
    line->cart_first = (uint32_t)(cart->size / sizeof part);
    for (struct expiry_step step, next;
         promotions != NULL && expiry_step_next(&expiries, &step);) {
        struct slice later = expiries;
        struct priced_item fresher = line->item;
        fresher.expire_ms =
            expiry_step_next(&later, &next) ? next.expire_ms : fresher.expire_ms;
        if (promotions_tell_apart(promotions, &promotions->by_expiry, &quote->visit,
                                  fresher, step.expire_ms)) {
            expiry_step_append(&kept, step);
            part.quantity = step.units - units;
            buffer_append(cart, &part, sizeof part);
            part.continues = true;
            units = step.units;
        }
    }
    part.quantity = line->quantity - units;
    buffer_append(cart, &part, sizeof part);
    line->cart_end = (uint32_t)(cart->size / sizeof part);
    line->expiries = arena_slice(quote->run.scatter.arena, buffer_slice(&kept));
    buffer_close(&kept);
}

static enum status terms_fill_cart(struct quote *quote, struct problem *problem)
{
    struct price_run *run = &quote->run;
    const char *currency = run->lines[0].item.sku->price.currency;
    for (uint32_t i = 0; i < run->line_count; i++) {
        const struct inventory_sku *sku = run->lines[i].item.sku;
        const int size = (int)sku->sku_id.size;
        REJECT_IF(!money_given(&sku->price), "lines",
                  "totals need a price%s%s for '%.*s'; give the SKU one",
                  quote->scope.currency[0] != '\0' ? " in " : "", quote->scope.currency,
                  size, sku->sku_id.data);
        REJECT_IF(!currency_equal(sku->price.currency, currency), "lines",
                  "totals need one currency, but '%.*s' is in %s and the first line in "
                  "%s; set context.currency",
                  size, sku->sku_id.data, sku->price.currency, currency);
    }
    struct buffer cart = {0};
    for (uint32_t i = 0; i < run->line_count; i++) {
        terms_add_to_cart(quote, i, &cart);
    }
    run->cart_lines = arena_copy(run->scatter.arena, cart.data, cart.size);
    run->cart_line_count = run->lines[run->line_count - 1].cart_end;
    buffer_close(&cart);
    return cart_fits(run->cart_lines, run->cart_line_count)
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "lines",
                             "lines: totals allow up to 10^12 units in a line, and 10^14 "
                             "minor units in all");
}

enum status quote_price_lines(struct quote *quote, struct problem *problem)
{
    terms_price_lines(quote);
    return quote->totals ? terms_fill_cart(quote, problem) : STATUS_OK;
}

enum status quote_set_terms(struct quote *quote, struct problem *problem)
{
    struct price_run *run = &quote->run;
    const struct promotions *promotions = price_run_promotions(run);
    struct price_code *codes =
        promotions != NULL && (quote->order != NULL || quote->request->n_codes > 0)
            ? arena_alloc(run->scatter.arena, promotions->count * sizeof *codes)
            : NULL;
    run->codes = codes;
    run->withheld =
        experiments_withheld(run->document, quote->variant_key, quote->visit.now_ms);
    if (quote->order != NULL) {
        terms_follow_buyer(run, quote->order->prices);
        terms_follow_order(quote, codes);
    }
    terms_enter_codes(quote, codes);
    if (price_lists_scope(&quote->visit, run->scatter.arena, &quote->scope) !=
        STATUS_OK) {
        return check_failed(problem, "", STATUS_TOO_LARGE);
    }
    run->order_only = quote->scope.order_only;
    return quote_price_lines(quote, problem);
}
