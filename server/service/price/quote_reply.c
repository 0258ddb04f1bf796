/* SPDX-License-Identifier: Apache-2.0 */
/* The response of a quote. It is made of the bytes that a hold would store, so that the two agree. */
#include "server/service/convert/reply_price.h"
#include "server/service/price/quote.h"
#include "server/service/price/quote_accounts.h"
#include "server/service/price/quote_token.h"
#include "shard/base/feature_level.h"

enum {
    QUOTE_VALID_MS = 10 * 60 * 1000,
    ON_LOOP_LINES_MAX = 200,
};

static void response_add_lines(struct quote *quote, struct slice prices,
                               struct reply *reply,
                               Souk__V1__QuotePricesResponse *response)
{
    const struct reply_prices made = reply_prices(reply, prices, NULL);
    response->prices = made.lines;
    response->n_prices = made.count;
    response->totals = made.totals;
    price_run_explain(&quote->run, reply, made.lines);
}

static void response_add_codes(const struct quote *quote, struct reply *reply,
                               Souk__V1__QuotePricesResponse *response)
{
    const Souk__V1__QuotePricesRequest *request = quote->request;
    REPLY_ROOM(reply, response->codes, request->n_codes);
    for (size_t i = 0; i < request->n_codes && !reply->failed; i++) {
        Souk__V1__CodeResult *result =
            code_result(&quote->run, &quote->entered[i], reply);
        if (result != NULL) {
            result->code = request->codes[i];
            response->codes[response->n_codes++] = result;
        }
    }
}

/* A line whose discount depends on its expiry is tied to the quoted locations. */
static char *quote_sign(const struct quote *quote, struct slice prices, int64_t expire_ms)
{
    const struct price_run *run = &quote->run;
    struct buffer skus = {0}, locations = {0}, context = {0};
    uint8_t accounts[QUOTE_ACCOUNTS_BYTES];
    for (size_t i = 0; i < quote->request->n_location_ids; i++) {
        encode_bytes(&locations, quote->location_ids[i]);
    }
    for (uint32_t i = 0; locations.size > 0 && i < run->line_count; i++) {
        if (run->lines[i].terms.expire_by_ms != 0) {
            encode_bytes(&skus, run->lines[i].item.sku->sku_id);
        }
    }
    struct quote_token content = {
        .prices = prices,
        .places = {buffer_slice(&skus), buffer_slice(&locations)},
        .expire_ms = expire_ms};
    if (service_cluster_level(quote->edge.service) >= FEATURE_LEVEL_3 &&
        prices_limit_customer(prices)) {
        quote_accounts_encode(run->actor, &run->buyer, accounts);
        content.accounts = slice_of(accounts, sizeof accounts);
    }
    if (run->level_4) {
        quote_context_encode(&quote->context, &context);
        content.context = buffer_slice(&context);
        content.order_id = run->order_only ? quote->order_id : content.order_id;
    }
    char *token = quote_token_make(quote->edge.service, &content, quote->edge.arena);
    buffer_close(&skus);
    buffer_close(&locations);
    buffer_close(&context);
    return token;
}

static void quote_send(void *user)
{
    struct quote *quote = user;
    const struct merchandising *document = quote->run.document;
    Souk__V1__QuotePricesResponse response = SOUK__V1__QUOTE_PRICES_RESPONSE__INIT;
    struct reply reply = {.arena = quote->edge.arena};
    struct buffer prices = {0};
    struct problem problem;
    if (quote->request->for_hold) {
        quote_bind_lines(quote);
    }
    price_run_encode(&quote->run, &prices);
    if (quote->totals && prices_count(buffer_slice(&prices)) > PRICE_RECORDS_MAX) {
        buffer_close(&prices);
        (void)problem_set(
            &problem, STATUS_TOO_LARGE, "lines",
            "lines: they have more than %d prices and discounts; quote fewer",
            PRICE_RECORDS_MAX);
        quote_fail(quote, &problem);
        return;
    }
    response_add_lines(quote, buffer_slice(&prices), &reply, &response);
    response_add_codes(quote, &reply, &response);
    if (quote->request->for_hold) {
        int64_t expire_ms = service_now().wall_ms + QUOTE_VALID_MS;
        response.quote_token = quote_sign(quote, buffer_slice(&prices), expire_ms);
        response.expire_time = reply_time(&reply, expire_ms);
    }
    response.public_fallback = quote->public_fallback;
    response.merchandising_version = document != NULL ? document->version : 0;
    buffer_close(&prices);
    merchandising_unpin(document);
    reply.failed |= response.quote_token == NULL;
    edge_reply_stamped(&quote->edge, &reply, &response.base, NULL, 0, false);
}

void quote_reply(struct quote *quote)
{
    edge_continue(&quote->edge, quote->run.line_count > ON_LOOP_LINES_MAX, quote_send,
                  quote);
}
