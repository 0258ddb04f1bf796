/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_price.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/commands/rec_extras.h"
#include "client/cli/commands/stock_json.h"
#include "client/cli/core/text.h"
#include "shard/base/memory.h"

static void price_money(json_t *shown, const json_t *price, const char *key)
{
    const json_t *message = json_object_get(price, key);
    struct souk_money money = {.units = field_number(message, "units"),
                               .nanos = (int32_t)field_number(message, "nanos")};
    (void)snprintf(money.currency, sizeof money.currency, "%s",
                   field_text(message, "currency"));
    output_money(shown, key, &money);
}

json_t *price_shown(const json_t *price)
{
    static const char *const rest[] = {"promotion", "personalized", "floored",
                                       "description", "why"};
    json_t *shown = json_object();
    field_copy(shown, price, "sku_id");
    field_copy(shown, price, "quantity");
    price_money(shown, price, "list_price");
    price_money(shown, price, "offered_price");
    for (size_t i = 0; i < sizeof rest / sizeof rest[0]; i++) {
        field_copy(shown, price, rest[i]);
    }
    return shown;
}

json_t *prices_shown(const json_t *message)
{
    const json_t *prices = json_object_get(message, "prices");
    json_t *shown = json_array();
    for (size_t i = 0; i < json_array_size(prices); i++) {
        json_array_append_new(shown, price_shown(json_array_get(prices, i)));
    }
    return shown;
}

/* Pairs of an option and the field that it goes into, up to a NULL. */
static bool price_options(struct cli *cli, const char *const pairs[], json_t *request)
{
    for (; *pairs != NULL; pairs += 2) {
        const char *text = cli_option(cli, pairs[0]);
        if (text != NULL &&
            json_object_set_new(request, pairs[1], json_string(text)) != 0) {
            cli_usage(cli, "--%s is not valid UTF-8", pairs[0]);
            return false;
        }
    }
    return true;
}

/* --- souk price quote ---------------------------------------------------------------------- */

/* Takes the lines of `hold create` as they are; a price does not depend on their locations. */
static bool quote_lines(struct cli *cli, json_t *lines)
{
    for (size_t i = 0; i < cli->line.argument_count; i++) {
        char *copy = memory_string(cli_argument(cli, i));
        struct text_line line;
        json_t *made = text_line_parse(copy, &line) && line.quantity > 0
                           ? json_pack("{s:s,s:I}", "sku_id", line.sku_id, "quantity",
                                       (json_int_t)line.quantity)
                           : NULL;
        free(copy);
        if (json_array_append_new(lines, made) != 0) {
            cli_usage(cli, "a line is SKU[:QTY] with QTY from 1, not '%s'",
                      cli_argument(cli, i));
            return false;
        }
    }
    return true;
}

static bool quote_options(struct cli *cli, json_t *request)
{
    static const char *const pairs[] = {
        "customer", "customer_id", "visitor", "visitor_id", "channel", "channel", NULL};
    json_t *context = json_object_get(request, "context");
    static const char *const contexts[] = {
        "device",      "device", "context-channel", "channel", "context-location",
        "location_id", NULL};
    struct souk_recommend_extras extras;
    if (cli_switch(cli, "customer") && cli_switch(cli, "visitor")) {
        cli_usage(cli, "give --customer or --visitor, not both");
        return false;
    }
    if (!quote_lines(cli, json_object_get(request, "lines")) ||
        !price_options(cli, pairs, request) || !option_list(cli, "replaces", request) ||
        !option_list(cli, "location", request) ||
        !price_options(cli, contexts, context) || !rec_extras_options(cli, &extras)) {
        return false;
    }
    json_object_set(request, "location_ids", json_object_get(request, "location"));
    json_object_del(request, "location");
    if (extras.has_utc_offset) {
        output_number(context, "utc_offset_minutes", extras.utc_offset_minutes);
    }
    return true;
}

enum command_exit cli_price_quote(struct cli *cli)
{
    static const struct output_column columns[] = {
        {"SKU", "sku_id", false},
        {"QTY", "quantity", true},
        {"LIST", "list_price", true},
        {"OFFERED", "offered_price", true},
        {"CURRENCY", "currency", false},
        {"PROMOTION", "promotion", false},
        {"PERSONALIZED", "personalized", false},
        {"FLOORED", "floored", false},
        {"WHY", "why", false},
        {NULL, NULL, false},
    };
    json_t *request = json_pack("{s:[],s:{},s:b}", "lines", "context", "for_hold",
                                cli_switch(cli, "for-hold"));
    json_t *response;
    if (!quote_options(cli, request)) {
        return option_refused(request);
    }
    enum command_exit result =
        cli_rpc(cli, "PriceService/QuotePrices", request, &response);
    if (result != COMMAND_OK) {
        return result;
    }
    json_t *token = json_object();
    field_copy(token, response, "quote_token");
    output_time(token, "expire_time", field_time_ms(response, "expire_time"));
    output_rows(&cli->output, "prices", columns, prices_shown(response),
                json_incref(token));
    if (cli->output.format != OUTPUT_JSON && json_object_size(token) > 0) {
        output_object(&cli->output, json_incref(token));
    }
    json_decref(token);
    json_decref(response);
    return COMMAND_OK;
}

/* --- souk price redemptions ---------------------------------------------------------------- */

const struct output_column redemption_columns[] = {
    {"TIME", "create_time", false},
    {"PROMOTION", "promotion", false},
    {"CUSTOMER", "customer_id", false},
    {"HOLD", "hold_id", false},
    {"REFERENCE", "reference", false},
    {"STATE", "state", false},
    {"GIVEN BACK", "given_back", false},
    {"PRICES", "prices", false},
    {NULL, NULL, false},
};

/* For the table: "MUG:2 at 9.00 of 12.00 EUR". */
static json_t *redemption_summary(const json_t *prices)
{
    json_t *texts = json_array();
    for (size_t i = 0; i < json_array_size(prices); i++) {
        const json_t *price = json_array_get(prices, i);
        json_array_append_new(
            texts,
            json_sprintf("%s:%lld at %s of %s %s", field_text(price, "sku_id"),
                         (long long)field_number(price, "quantity"),
                         field_text(price, "offered_price"),
                         field_text(price, "list_price"), field_text(price, "currency")));
    }
    return texts;
}

json_t *redemption_shown(const json_t *redemption, bool table)
{
    static const char *const copied[] = {"promotion",   "hold_id",         "reference",
                                         "customer_id", "customer_erased", "given_back"};
    json_t *shown = json_object(), *prices = prices_shown(redemption);
    output_time(shown, "create_time", field_time_ms(redemption, "create_time"));
    for (size_t i = 0; i < sizeof copied / sizeof copied[0]; i++) {
        field_copy(shown, redemption, copied[i]);
    }
    json_object_set_new(shown, "state", field_word(redemption, "state", "HOLD_STATE_"));
    json_object_set_new(shown, "prices",
                        table ? redemption_summary(prices) : json_incref(prices));
    if (table && json_object_get(shown, "customer_erased") != NULL) {
        output_text(shown, "customer_id", "(erased)");
    }
    json_decref(prices);
    return shown;
}

static enum command_exit redemptions_collect(struct cli *cli, json_t *request,
                                             int64_t limit, json_t *rows, json_t *extra)
{
    do {
        int64_t left = limit - (int64_t)json_array_size(rows);
        json_t *response;
        output_number(request, "page_size", left < CLI_PAGE_ROWS ? left : CLI_PAGE_ROWS);
        enum command_exit result =
            cli_rpc(cli, "PriceService/ListRedemptions", json_incref(request), &response);
        if (result != COMMAND_OK) {
            return result;
        }
        const json_t *page = json_object_get(response, "redemptions");
        for (size_t i = 0; i < json_array_size(page); i++) {
            json_array_append_new(rows,
                                  redemption_shown(json_array_get(page, i),
                                                   cli->output.format == OUTPUT_TABLE));
        }
        if (cli_switch(cli, "promotion")) {
            output_number(extra, "total_uses", field_number(response, "total_uses"));
        }
        json_object_set_new(request, "page_token",
                            json_string(field_text(response, "next_page_token")));
        json_decref(response);
    } while (field_text(request, "page_token")[0] != '\0' &&
             (int64_t)json_array_size(rows) < limit);
    return COMMAND_OK;
}

enum command_exit cli_price_redemptions(struct cli *cli)
{
    static const char *const pairs[] = {"customer",  "customer_id", "hold",
                                        "hold_id",   "reference",   "reference",
                                        "promotion", "promotion",   NULL};
    json_t *request = json_object();
    int64_t limit = INT64_MAX;
    if (!price_options(cli, pairs, request) ||
        !cli_option_number(cli, "limit", 1, INT64_MAX, &limit)) {
        return option_refused(request);
    }
    if (json_object_size(request) == 0) {
        cli_usage(cli, "give --customer, --hold, --reference or --promotion");
        return option_refused(request);
    }
    json_t *rows = json_array(), *extra = json_object();
    enum command_exit result = redemptions_collect(cli, request, limit, rows, extra);
    if (result == COMMAND_OK) {
        output_rows(&cli->output, "redemptions", redemption_columns, json_incref(rows),
                    json_incref(extra));
    }
    json_decref(rows);
    json_decref(extra);
    json_decref(request);
    return result;
}
