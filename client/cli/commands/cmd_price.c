/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_price.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/memory.h"

/* Takes the lines of `hold create` as they are; a price does not depend on their locations. */
bool bind_quote_line(const struct binding_input *input)
{
    char *copy = memory_string(input->text);
    struct text_line line;
    bool valid = text_line_parse(copy, &line) && line.quantity > 0;
    if (valid) {
        binding_append(input, json_pack("{s:s,s:I}", "sku_id", line.sku_id, "quantity",
                                        (json_int_t)line.quantity));
    } else {
        cli_usage(input->cli, "a line is SKU[:QTY] with QTY from 1, not '%s'",
                  input->text);
    }
    free(copy);
    return valid;
}

bool price_check_quote(struct cli *cli, json_t *request)
{
    (void)request;
    if (cli_switch(cli, "customer") && cli_switch(cli, "visitor")) {
        cli_usage(cli, "give --customer or --visitor, not both");
        return false;
    }
    return true;
}

/* Prints a further table, if it has rows. Takes the reference. */
static void quote_print_section(struct output *output, const struct view *view,
                                json_t *rows)
{
    if (json_array_size(rows) > 0) {
        (void)fputc('\n', output->data);
        view_print_rows(output, view, "", json_incref(rows), NULL);
    }
    json_decref(rows);
}

static json_t *quote_discounts(const json_t *prices)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(prices); i++) {
        const json_t *price = json_array_get(prices, i);
        const json_t *discounts = json_object_get(price, "discounts");
        for (size_t k = 0; k < json_array_size(discounts); k++) {
            field_copy(json_array_get(discounts, k), price, "sku_id");
            json_array_append(rows, json_array_get(discounts, k));
        }
    }
    return rows;
}

/* Prints the tables below the lines, and removes what they show from `quote`. */
static void quote_print_sections(struct output *output, const json_t *prices,
                                 json_t *quote)
{
    json_t *totals = json_object_get(quote, "totals");
    bool any = totals != NULL || json_object_get(quote, "codes") != NULL;
    quote_print_section(output, &discount_view, quote_discounts(prices));
    quote_print_section(output, &price_totals_view, json_pack("[O*]", totals));
    quote_print_section(output, &code_result_view,
                        json_incref(json_object_get(quote, "codes")));
    json_object_del(quote, "totals");
    json_object_del(quote, "codes");
    if (any && json_object_size(quote) > 0) {
        (void)fputc('\n', output->data);
    }
}

static void quote_hint_totals(struct cli *cli, const json_t *codes)
{
    for (size_t i = 0; i < json_array_size(codes); i++) {
        if (field_is(json_array_get(codes, i), "reason", "CODE_REASON_NEEDS_TOTALS")) {
            (void)output_flush(&cli->output);
            (void)fputs("souk: a code is for a cart promotion; add --totals\n", stderr);
            return;
        }
    }
}

enum command_exit price_show_quote(struct cli *cli, json_t *quote, const json_t *response)
{
    json_t *prices = json_incref(json_object_get(quote, "prices"));
    bool totals = json_object_get(response, "totals") != NULL;
    json_object_del(quote, "prices");
    for (size_t i = 0;
         cli->output.syntax == OUTPUT_SYNTAX_CSV && i < json_array_size(prices); i++) {
        json_object_update(json_array_get(prices, i), quote);
    }
    view_print_rows(&cli->output, totals ? &line_total_view : &price_view, "prices",
                    json_incref(prices), json_incref(quote));
    if (cli->output.format == OUTPUT_TABLE) {
        quote_print_sections(&cli->output, prices, quote);
    }
    if (cli->output.format != OUTPUT_JSON && json_object_size(quote) > 0) {
        output_object(&cli->output, json_incref(quote));
    }
    quote_hint_totals(cli, json_object_get(response, "codes"));
    json_decref(prices);
    return COMMAND_OK;
}

/* A price with a currency and no amount, which `souk price unset` removes. */
bool bind_removed_currency(const struct binding_input *input)
{
    if (strlen(input->text) != 3) {
        cli_usage(input->cli, "CURRENCY is three capital letters, such as EUR, not '%s'",
                  input->text);
        return false;
    }
    return binding_set(input, json_string(input->text));
}

/* The options are bound to a single entry, which becomes the list. */
bool price_check_write(struct cli *cli, json_t *request)
{
    json_t *sku = json_object_get(request, "sku");
    json_t *entry = json_object_get(sku, "list_prices");
    (void)cli;
    if (json_object_get(json_object_get(entry, "price"), "units") == NULL) {
        json_object_set_new(entry, "remove", json_true());
    }
    json_object_set_new(sku, "list_prices", json_pack("[O]", entry));
    output_text(sku, "etag", "*");
    output_text(request, "update_mask", "listPrices.entries");
    return true;
}

enum command_exit price_show_list(struct cli *cli, json_t *sku, const json_t *response)
{
    static const char *const keys[] = {"sku_id", "price",         "currency",
                                       "cost",   "cost_currency", "replayed"};
    json_t *rows = json_array(), *base = json_object();
    (void)response;
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        field_copy(base, sku, keys[i]);
    }
    if (cli->output.format == OUTPUT_TABLE && !field_is(base, "price", "")) {
        output_text(base, "price_list", "(base)");
        if (!field_is(base, "cost_currency", field_text(base, "currency"))) {
            json_object_del(base, "cost");
        }
        json_array_append(rows, base);
    }
    json_array_extend(rows, json_object_get(sku, "list_prices"));
    view_print_rows(&cli->output, &list_price_view, "list_prices", rows, base);
    return COMMAND_OK;
}

enum command_exit price_show_history(struct cli *cli, json_t *history,
                                     const json_t *response)
{
    (void)response;
    view_print_member(&cli->output, &price_period_view, "periods", history);
    json_object_del(history, "periods");
    if (cli->output.format == OUTPUT_TABLE && json_object_size(history) > 0) {
        json_object_del(history, "currency");
        (void)fputc('\n', cli->output.data);
        output_object(&cli->output, json_incref(history));
    }
    return COMMAND_OK;
}

bool price_check_redemptions(struct cli *cli, json_t *request)
{
    if (json_object_size(request) == 0) {
        cli_usage(cli, "give --customer, --hold, --reference or --promotion");
        return false;
    }
    return true;
}

enum command_exit price_show_redemptions(struct cli *cli, json_t *rows,
                                         const json_t *response)
{
    json_t *extra = json_object();
    if (cli_switch(cli, "promotion")) {
        output_number(extra, "total_uses", field_number(response, "total_uses"));
        output_number(extra, "total_units", field_number(response, "total_units"));
    }
    view_print_rows(&cli->output, &redemption_view, "redemptions", json_incref(rows),
                    extra);
    if (cli->output.format == OUTPUT_TABLE && field_number(response, "total_units") > 0) {
        (void)fprintf(stderr, "counted against its limits: uses %lld, units %lld\n",
                      (long long)field_number(response, "total_uses"),
                      (long long)field_number(response, "total_units"));
    }
    return COMMAND_OK;
}
