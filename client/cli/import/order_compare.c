/* SPDX-License-Identifier: Apache-2.0 */
/* `souk import orders --compare` lists how Souk's orders differ from those of the files. */
#include <inttypes.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/import/order_files.h"
#include "shard/base/utf8.h"

enum {
    COMPARE_LISTED_MAX = 10000,
    COMPARE_PAGE_ORDERS = 200,
};

enum compare_kind {
    COMPARE_EQUAL,
    COMPARE_DIFFERENT,
    COMPARE_MISSING,
    COMPARE_EXTRA,
    COMPARE_REJECTED,
    COMPARE_KINDS,
};

static const char *const compare_names[COMPARE_KINDS] = {"equal", "different", "missing",
                                                         "extra", "rejected"};

struct order_comparison {
    struct order_files *files;
    uint64_t orders[COMPARE_KINDS];
    uint64_t unlisted;
    json_t *differences;
};

/* `identity` has the texts up to ORDER_HOLD. `details` may be NULL. */
static void compare_list(struct order_comparison *comparison, enum compare_kind kind,
                         const char *const *identity, json_t *details)
{
    if (json_array_size(comparison->differences) == COMPARE_LISTED_MAX) {
        comparison->unlisted++;
        return;
    }
    json_t *difference = json_object();
    output_text(difference, "kind", compare_names[kind]);
    for (unsigned i = 0; i <= ORDER_HOLD; i++) {
        output_text(difference, order_schema.fields[i].name, identity[i]);
    }
    if (comparison->files->cli->output.format == OUTPUT_TABLE &&
        identity[ORDER_NUMBER][0] == '\0') {
        output_text(difference, "order_number", identity[ORDER_HOLD]);
    }
    json_object_update(difference, details);
    json_array_append_new(comparison->differences, difference);
}

static void compare_result(void *context, const struct order_result *result)
{
    struct order_comparison *comparison = context;
    const json_t *differences = json_object_get(result->response, "differences");
    enum compare_kind kind =
        json_array_size(differences) > 0 ? COMPARE_DIFFERENT : COMPARE_EQUAL;
    struct order_row row;
    (void)order_files_row(comparison->files, result->tag, &row);
    if (result->outcome == ORDER_REJECTED) {
        char advice[TEXT_ADVICE_BYTES];
        text_advice(result->message, advice);
        utf8_repair(advice);
        json_t *details = json_pack("{s:s}", "message", advice);
        kind = COMPARE_REJECTED;
        compare_list(comparison, kind, row.texts, details);
        json_decref(details);
    } else if (result->outcome == ORDER_CREATED) {
        kind = COMPARE_MISSING;
        compare_list(comparison, kind, row.texts, NULL);
    }
    for (size_t i = 0; i < json_array_size(differences); i++) {
        compare_list(comparison, kind, row.texts, json_array_get(differences, i));
    }
    const int64_t waiting = field_number(result->response, "backordered");
    if (waiting > 0 && cli_switch(comparison->files->cli, "compare-stock")) {
        json_t *details = json_pack("{s:s,s:o,s:s}", "field", "backordered", "stored",
                                    json_sprintf("%" PRId64, waiting), "message",
                                    "open units are not in stock");
        kind = COMPARE_DIFFERENT;
        compare_list(comparison, kind, row.texts, details);
        json_decref(details);
    }
    comparison->orders[kind]++;
}

/* Finds the orders of the files' sources that only Souk has. */
static enum command_exit compare_find_extra(struct order_comparison *comparison)
{
    const struct order_files *files = comparison->files;
    struct cli_pager pager = {.cli = files->cli,
                              .method = "HoldService/SearchOrders",
                              .request =
                                  json_pack("{s:i}", "page_size", COMPARE_PAGE_ORDERS)};
    while (cli_pager_next(&pager)) {
        const json_t *orders = json_object_get(pager.response, "orders");
        for (size_t i = 0; i < json_array_size(orders); i++) {
            const json_t *order = json_array_get(orders, i);
            const char *source = field_text(order, "source"),
                       *number = field_text(order, "order_number"),
                       *hold_id = field_text(order, "hold_id");
            if (order_files_cover(files, source) &&
                !order_spool_has(&files->spool,
                                 order_identity(source, number, hold_id)) &&
                !order_spool_has(&files->spool, order_identity("", "", hold_id))) {
                comparison->orders[COMPARE_EXTRA]++;
                compare_list(comparison, COMPARE_EXTRA,
                             (const char *[]){source, number, hold_id}, NULL);
            }
        }
    }
    cli_pager_close(&pager);
    return pager.result == COMMAND_FAILED ? cli_failed(files->cli) : pager.result;
}

static enum command_exit compare_report(const struct order_comparison *comparison)
{
    static const struct output_column columns[] = {{"KIND", "kind", false},
                                                   {"SOURCE", "source", false},
                                                   {"ORDER", "order_number", false},
                                                   {"LINE", "reference", false},
                                                   {"SKU", "sku_id", false},
                                                   {"LOCATION", "location_id", false},
                                                   {"FIELD", "field", false},
                                                   {"IN SOUK", "stored", true},
                                                   {"IN FILE", "stated", true},
                                                   {"MESSAGE", "message", false},
                                                   {0}};
    struct order_files *files = comparison->files;
    const uint64_t *orders = comparison->orders;
    json_t *summary = json_object();
    for (unsigned kind = 0; kind < COMPARE_KINDS; kind++) {
        output_number(summary, compare_names[kind], (int64_t)orders[kind]);
    }
    output_number(summary, "unlisted", (int64_t)comparison->unlisted);
    warnings_output(&files->warnings, summary);
    warnings_print(&files->warnings, true);
    (void)fprintf(stderr,
                  "orders: %" PRIu64 " equal, %" PRIu64 " different, %" PRIu64
                  " missing from Souk, %" PRIu64 " only in Souk, %" PRIu64 " rejected\n",
                  orders[COMPARE_EQUAL], orders[COMPARE_DIFFERENT],
                  orders[COMPARE_MISSING], orders[COMPARE_EXTRA],
                  orders[COMPARE_REJECTED]);
    if (comparison->unlisted > 0) {
        (void)fprintf(stderr, "souk: only the first %d differences are listed\n",
                      COMPARE_LISTED_MAX);
    }
    output_rows(&files->cli->output, "differences", columns,
                json_incref(comparison->differences), summary);
    return json_array_size(comparison->differences) > 0 ? COMMAND_FAILED : COMMAND_OK;
}

enum command_exit order_compare(struct order_files *files,
                                struct order_sender_options options)
{
    struct order_comparison comparison = {.files = files, .differences = json_array()};
    if (files->spool.orders.count == 0 && cli_option(files->cli, "source") == NULL) {
        json_decref(comparison.differences);
        return cli_problem(
            files->cli,
            "the files have no orders; pass --source to check that Souk has none either");
    }
    options.on_result = compare_result;
    options.context = &comparison;
    enum command_exit result = order_files_send(files, &options);
    if (result == COMMAND_OK && !cli_switch(files->cli, "partial")) {
        result = compare_find_extra(&comparison);
    }
    if (result == COMMAND_OK) {
        result = compare_report(&comparison);
    }
    json_decref(comparison.differences);
    return result;
}
