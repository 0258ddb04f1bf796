/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_price.h"

#include <stdlib.h>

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

enum command_exit price_show_quote(struct cli *cli, json_t *quote, const json_t *response)
{
    json_t *prices = json_incref(json_object_get(quote, "prices"));
    (void)response;
    json_object_del(quote, "prices");
    for (size_t i = 0;
         cli->output.syntax == OUTPUT_SYNTAX_CSV && i < json_array_size(prices); i++) {
        json_object_update(json_array_get(prices, i), quote);
    }
    view_print_rows(&cli->output, &price_view, "prices", prices, json_incref(quote));
    if (cli->output.format != OUTPUT_JSON && json_object_size(quote) > 0) {
        output_object(&cli->output, json_incref(quote));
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
    }
    view_print_rows(&cli->output, &redemption_view, "redemptions", json_incref(rows),
                    extra);
    return COMMAND_OK;
}
