/* SPDX-License-Identifier: Apache-2.0 */
/* souk hold buyers: from a lot or serial number to its orders, and from those to their buyers. */
#include "client/cli/commands/cmd_hold.h"
#include "shard/base/buffer.h"

enum {
    BUYERS_PER_CALL = 1000,
};

static int64_t bucket_change(const json_t *movement, const char *bucket)
{
    return field_number(json_object_get(movement, "after"), bucket) -
           field_number(json_object_get(movement, "before"), bucket);
}

/* The wanted units that a movement ships; negative if it undoes their shipment. */
static int64_t units_shipped(const json_t *movement, bool one_serial)
{
    if (field_is(movement, "reason", "STOCK_REASON_UNSHIP")) {
        return one_serial ? -1 : -bucket_change(movement, "committed");
    }
    if (!field_is(movement, "reason", "STOCK_REASON_FULFIL")) {
        return 0;
    }
    /* on_hand stays if the units were deducted before, and committed if a recovery lost the line. */
    int64_t committed = -bucket_change(movement, "committed");
    int64_t on_hand = -bucket_change(movement, "on_hand");
    int64_t units = committed > on_hand ? committed : on_hand;
    return one_serial || units < 1 ? 1 : units;
}

/* Appends the units to those of the movement's order and SKU. */
static void shipment_add(json_t *orders, const json_t *movement, int64_t units)
{
    json_t *key = json_sprintf("%s %s", field_text(movement, "hold_id"),
                               field_text(movement, "sku_id"));
    json_t *row = json_object_get(orders, json_string_value(key));
    if (row == NULL) {
        row = json_pack("{s:[]}", "units");
        field_copy(row, movement, "hold_id");
        field_copy(row, movement, "reference");
        field_copy(row, movement, "sku_id");
        json_object_set_new(orders, json_string_value(key), row);
    }
    json_array_append_new(json_object_get(row, "units"), json_integer(units));
    json_decref(key);
}

/* An undo counts only against earlier shipments: its own may have named no lot, or left the ledger. */
static bool shipment_stands(const json_t *units, bool newest_first)
{
    size_t count = json_array_size(units);
    int64_t out = 0;
    for (size_t i = 0; i < count; i++) {
        out +=
            json_integer_value(json_array_get(units, newest_first ? count - 1 - i : i));
        out = out > 0 ? out : 0;
    }
    return out > 0;
}

/* Takes the filter. */
static enum command_exit shipments_read(struct cli *cli, json_t *filter, json_t *orders)
{
    struct cli_pager pager = {cli, "StockService/ListMovements", .request = filter};
    bool one_serial = field_text(filter, "serial")[0] != '\0';
    output_number(filter, "page_size", CLI_PAGE_ROWS);
    while (cli_pager_next(&pager)) {
        const json_t *movements = json_object_get(pager.response, "movements");
        for (size_t i = 0; i < json_array_size(movements); i++) {
            const json_t *movement = json_array_get(movements, i);
            int64_t units = units_shipped(movement, one_serial);
            if (units != 0) {
                shipment_add(orders, movement, units);
            }
        }
    }
    enum command_exit result = pager.result;
    cli_pager_close(&pager);
    return result == COMMAND_FAILED ? cli_failed(cli) : result;
}

/* One row for each order and SKU that shipped such units, unless all of that was undone. */
static enum command_exit shipments_list(struct cli *cli, json_t *filter, json_t *rows)
{
    bool newest_first = field_text(filter, "sku_id")[0] != '\0';
    json_t *orders = json_object(), *row;
    const enum command_exit result = shipments_read(cli, filter, orders);
    const char *key;
    json_object_foreach(orders, key, row)
    {
        if (shipment_stands(json_object_get(row, "units"), newest_first)) {
            json_object_del(row, "units");
            json_array_append(rows, row);
        }
    }
    json_decref(orders);

    return result;
}

/* Adds the buyers to the rows from `first` on. */
static enum command_exit buyers_add(struct cli *cli, json_t *rows, size_t first)
{
    json_t *ids = json_array(), *response = NULL;
    for (size_t i = first; i < json_array_size(rows) && i < first + BUYERS_PER_CALL;
         i++) {
        json_array_append(ids, json_object_get(json_array_get(rows, i), "hold_id"));
    }
    enum command_exit result = cli_rpc(cli, "HoldService/BatchGetBuyers",
                                       json_pack("{s:o}", "hold_ids", ids), &response);
    const json_t *buyers = json_object_get(response, "buyers");
    for (size_t i = 0; i < json_array_size(buyers); i++) {
        json_t *row = json_array_get(rows, first + i);
        field_copy(row, json_array_get(buyers, i), "customer_id");
        field_copy(row, json_array_get(buyers, i), "visitor_id");
        field_copy(row, json_array_get(buyers, i), "current_customer_id");
    }
    json_decref(response);
    return result;
}

static enum command_exit orders_find(struct cli *cli, json_t *rows)
{
    static const struct rpc_command options_only = {.strict_text = true};
    json_t *filter = json_object();
    enum command_exit result = rpc_command_bind(cli, &options_only, filter);
    bool traces =
        field_text(filter, "lot")[0] != '\0' || field_text(filter, "serial")[0] != '\0';
    if (result == COMMAND_OK &&
        (cli->line.argument_count > 0 ? json_object_size(filter) > 0 : !traces)) {
        result = cli_usage(cli, "give either holds, or --lot or --serial");
    }
    if (result == COMMAND_OK && traces) {
        return shipments_list(cli, filter, rows);
    }
    json_decref(filter);
    for (size_t i = 0; result == COMMAND_OK && i < cli->line.argument_count; i++) {
        if (json_array_append_new(
                rows, json_pack("{s:s}", "hold_id", cli_argument(cli, i))) != 0) {
            result = cli_usage(cli, "HOLD is not valid UTF-8");
        }
    }
    return result;
}

enum command_exit cli_hold_buyers(struct cli *cli)
{
    static const struct output_column columns[] = {
        {"HOLD", "hold_id", false},
        {"REFERENCE", "reference", false},
        {"SKU", "sku_id", false},
        {"CUSTOMER", "customer_id", false},
        {"VISITOR", "visitor_id", false},
        {"CONTACT", "current_customer_id", false},
        {0}};
    json_t *rows = json_array();
    enum command_exit result = orders_find(cli, rows);
    for (size_t i = 0; result == COMMAND_OK && i < json_array_size(rows);
         i += BUYERS_PER_CALL) {
        result = buyers_add(cli, rows, i);
    }
    if (result == COMMAND_OK) {
        output_rows(&cli->output, "buyers", columns, json_incref(rows), NULL);
    }
    json_decref(rows);
    return result;
}
