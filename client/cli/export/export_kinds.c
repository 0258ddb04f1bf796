/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/export/export_kinds.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/sku_tracking.h"
#include "client/cli/core/text.h"
#include "client/cli/export/export_orders.h"
#include "client/cli/formats/sku_columns.h"
#include "client/cli/formats/sku_lists.h"
#include "client/cli/reader/schema.h"
#include "shard/base/memory.h"

#define SKU_COLUMN_NAME(name, ...) name,

/* --- Pages ------------------------------------------------------------------------------ */

static void export_put(struct export_job *job, json_t *row)
{
    export_row(job->file.out, job->format, job->kind->columns, row);
    job->page_rows++;
}

/* For lists that the server does not filter by time. Counts the rows that are skipped. */
static bool export_skips(struct export_job *job, int64_t time_ms)
{
    int64_t since_ms = job->movements.start_time_ms,
            until_ms = job->movements.end_time_ms;
    bool skips =
        (since_ms != 0 && time_ms < since_ms) || (until_ms != 0 && time_ms >= until_ms);
    job->skipped += skips;
    return skips;
}

/* Frees the reply. */
static bool export_paged(struct export_job *job, const struct souk_stamp *stamps,
                         size_t stamp_count, const char *next_token, void *reply)
{
    enum status status = export_file_page(&job->file, job->page_rows, stamps, stamp_count,
                                          next_token, &job->problem);
    job->page_rows = 0;
    souk_reply_free(reply);
    return status == STATUS_OK;
}

static bool export_locations(struct export_job *job)
{
    const struct souk_location_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                       .page_token = job->file.token};
    struct souk_location_list_reply *reply = NULL;
    if (souk_location_list(job->cli->client, &request, NULL, &reply, &job->cli->error) !=
        SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->location_count; i++) {
        const struct souk_location_routing routing = souk_location_list_routing(reply, i);
        json_t *row = export_location(&reply->locations[i]);
        if (routing.priority != 0) {
            output_number(row, "priority", routing.priority);
        }
        output_text(row, "disabled", routing.disabled ? "yes" : "");
        output_text(row, "supplied_by", routing.supplied_by);
        export_put(job, row);
    }
    return export_paged(job, reply->stamps, reply->stamp_count, reply->next_page_token,
                        reply);
}

static bool export_products(struct export_job *job)
{
    const struct souk_product_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                      .page_token = job->file.token};
    struct souk_product_list_reply *reply = NULL;
    if (souk_product_list(job->cli->client, &request, NULL, &reply, &job->cli->error) !=
        SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->product_count; i++) {
        if (!export_skips(job, reply->products[i].update_time_ms)) {
            export_put(job, export_product(&reply->products[i]));
        }
    }
    return export_paged(job, reply->stamps, reply->stamp_count, reply->next_page_token,
                        reply);
}

static bool export_identifiers(struct export_job *job)
{
    const struct souk_identifier_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                         .page_token = job->file.token};
    struct souk_identifier_list_reply *reply = NULL;
    if (souk_identifier_list(job->cli->client, &request, NULL, &reply,
                             &job->cli->error) != SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->identifier_count; i++) {
        export_put(job, export_identifier(&reply->identifiers[i]));
    }
    return export_paged(job, reply->stamps, reply->stamp_count, reply->next_page_token,
                        reply);
}

static void export_sku_columns(const struct souk_sku_list_reply *reply, size_t index,
                               json_t *row)
{
    for (size_t i = 0; i < SKU_COLUMN_COUNT; i++) {
        const struct sku_column *column = &sku_columns[i];
        char *text = souk_sku_list_field_json(reply, index, column->name);
        json_t *value = text != NULL ? json_loads(text, JSON_DECODE_ANY, NULL) : NULL;
        int64_t time_ms;
        if (value != NULL && column->kind == SKU_COLUMN_TIME &&
            text_time_ms(json_string_value(value), &time_ms)) {
            output_time(row, column->name, time_ms);
        } else if (value != NULL && column->kind == SKU_COLUMN_PATHS) {
            json_object_set_new(row, column->name, category_paths_format(value));
        } else if (value != NULL && column->kind == SKU_COLUMN_LISTS) {
            json_object_set_new(row, column->name, attribute_lists_format(value));
        } else if (value != NULL) {
            json_object_set(row, column->name, value);
        }
        json_decref(value);
        free(text);
    }
}

static bool export_catalog(struct export_job *job)
{
    const struct souk_sku_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                  .page_token = job->file.token};
    struct souk_sku_list_reply *reply = NULL;
    if (souk_sku_list(job->cli->client, &request, NULL, &reply, &job->cli->error) !=
        SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->sku_count; i++) {
        if (export_skips(job, reply->skus[i].update_time_ms)) {
            continue;
        }
        json_t *row = export_sku(&reply->skus[i]);
        if (souk_sku_list_untracked(reply, i)) {
            output_text(row, "stock_tracking", "untracked");
        }
        enum souk_lot_tracking lots = souk_sku_list_lot_tracking(reply, i);
        if (lots != SOUK_LOT_TRACKING_NONE) {
            output_text(row, "lot_tracking",
                        lots == SOUK_LOT_TRACKING_LOTS ? "lots" : "serials");
        }
        export_sku_columns(reply, i, row);
        export_put(job, row);
    }
    return export_paged(job, reply->stamps, reply->stamp_count, reply->next_page_token,
                        reply);
}

/* One page of a list that libsouk has no structs for. Takes the request. */
static bool
export_json_page(struct export_job *job, const char *method, json_t *request,
                 const char *list, void (*rows_of)(json_t *item, json_t *rows),
                 bool (*complete)(struct export_job *job, const json_t *items))
{
    json_t *response = NULL, *rows = json_array();
    json_object_set_new(request, "page_size", json_integer(CLI_PAGE_ROWS));
    output_text(request, "page_token", job->file.token);
    bool fine = cli_rpc_try(job->cli, method, request, &response) == COMMAND_OK;
    const json_t *items = json_object_get(response, list),
                 *listed = json_object_get(response, "stamps");
    struct souk_stamp *stamps =
        memory_zalloc((json_array_size(listed) + 1) * sizeof *stamps);
    fine = fine && (complete == NULL || complete(job, items));
    for (size_t i = 0; fine && i < json_array_size(items); i++) {
        rows_of(json_array_get(items, i), rows);
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        export_put(job, json_incref(json_array_get(rows, i)));
    }
    for (size_t i = 0; i < json_array_size(listed); i++) {
        stamps[i].shard_id =
            (uint64_t)field_number(json_array_get(listed, i), "shard_id");
        stamps[i].log_index =
            (uint64_t)field_number(json_array_get(listed, i), "log_index");
        (void)text_time_ms(field_text(json_array_get(listed, i), "log_time"),
                           &stamps[i].log_time_ms);
    }
    fine = fine && export_paged(job, stamps, json_array_size(listed),
                                field_text(response, "next_page_token"), NULL);
    free(stamps);
    json_decref(rows);
    json_decref(response);
    return fine;
}

static bool export_kits(struct export_job *job)
{
    return export_json_page(job, "CatalogService/ListSkus", json_object(), "skus",
                            export_kit, NULL);
}

static bool export_prices(struct export_job *job)
{
    return export_json_page(job, "CatalogService/ListSkus", json_object(), "skus",
                            export_list_prices, NULL);
}

/* Gives each order its `buyer`, unless the caller's role may not read buyers. */
static bool export_add_buyers(struct export_job *job, const json_t *orders)
{
    if (job->buyers_denied || json_array_size(orders) == 0) {
        return true;
    }
    json_t *ids = json_array(), *response = NULL;
    for (size_t i = 0; i < json_array_size(orders); i++) {
        json_array_append(ids, json_object_get(json_array_get(orders, i), "hold_id"));
    }
    if (cli_rpc_try(job->cli, "HoldService/BatchGetBuyers",
                    json_pack("{s:o}", "hold_ids", ids), &response) != COMMAND_OK) {
        job->buyers_denied = job->cli->error.code == SOUK_PERMISSION_DENIED;
        if (job->buyers_denied) {
            souk_error_clear(&job->cli->error);
            fputs("souk: warning: the file has no buyers, because only an operator may "
                  "read them\n",
                  stderr);
        }
        return job->buyers_denied;
    }
    for (size_t i = 0; i < json_array_size(orders); i++) {
        json_object_set(json_array_get(orders, i), "buyer",
                        json_array_get(json_object_get(response, "buyers"), i));
    }
    json_decref(response);
    return true;
}

static bool export_orders(struct export_job *job)
{
    json_t *request = json_object();
    output_text(request, "location_id", job->movements.location_id);
    output_text(request, "reference", job->movements.reference);
    if (job->movements.start_time_ms != 0) {
        output_time(request, "start_time", job->movements.start_time_ms);
    }
    if (job->movements.end_time_ms != 0) {
        output_time(request, "end_time", job->movements.end_time_ms);
    }
    return export_json_page(job, "HoldService/SearchOrders", request, "orders",
                            export_order, export_add_buyers);
}

/* A SKU that has become untracked or a kit keeps its empty levels, which no import accepts. Adds their ids to a set. */
static bool export_find_stockless(struct export_job *job,
                                  const struct souk_stock_list_reply *reply,
                                  json_t *stockless)
{
    enum {
        SKUS_PER_CALL = 100
    };
    for (size_t i = 0; i < reply->level_count;) {
        json_t *ids = json_array(), *response, *sku;
        size_t k;
        for (; i < reply->level_count && json_array_size(ids) < SKUS_PER_CALL; i++) {
            if (reply->levels[i].on_hand == 0) {
                json_array_append_new(ids, json_string(reply->levels[i].sku_id));
            }
        }
        if (json_array_size(ids) == 0) {
            json_decref(ids);
            break;
        }
        if (cli_rpc_as(job->cli, "CatalogService/BatchGetSkus", SOUK_JSON_PROTO_NAMES,
                       json_pack("{s:o}", "sku_ids", ids), &response) != COMMAND_OK) {
            return job->cli->error.code ==
                   SOUK_PERMISSION_DENIED; /* the key may read only stock */
        }
        json_array_foreach(json_object_get(response, "skus"), k, sku)
        {
            if (!sku_tracking_has_stock(sku)) {
                json_object_set_new(stockless, field_text(sku, "sku_id"), json_true());
            }
        }
        json_decref(response);
    }
    return true;
}

/* Levels, or what is allotted of them. */
static bool export_levels(struct export_job *job, bool allotments)
{
    const struct souk_stock_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                    .page_token = job->file.token};
    struct souk_stock_list_reply *reply = NULL;
    if (souk_stock_list(job->cli->client, &request, NULL, &reply, &job->cli->error) !=
        SOUK_OK) {
        return false;
    }
    json_t *stockless = json_object();
    if (!export_find_stockless(job, reply, stockless)) {
        json_decref(stockless);
        souk_reply_free(reply);
        return false;
    }
    for (size_t i = 0; i < reply->level_count; i++) {
        const struct souk_stock_level *level = &reply->levels[i];
        if (json_object_get(stockless, level->sku_id) != NULL) {
            continue;
        }
        for (size_t a = 0; allotments && a < level->allotment_count; a++) {
            export_put(job, export_allotment(level, &level->allotments[a]));
        }
        if (!allotments && !export_skips(job, level->update_time_ms)) {
            export_put(job, export_level(level));
            job->promised += level->held + level->committed > 0;
        }
    }
    json_decref(stockless);
    return export_paged(job, reply->stamps, reply->stamp_count, reply->next_page_token,
                        reply);
}

static bool export_stock(struct export_job *job)
{
    return export_levels(job, false);
}

static bool export_allotments(struct export_job *job)
{
    return export_levels(job, true);
}

/* As export_paged, for a response in JSON. */
static bool export_json_paged(struct export_job *job, json_t *page,
                              const char *next_token)
{
    const json_t *seen = json_object_get(page, "stamps");
    struct souk_stamp *stamps =
        memory_zalloc((json_array_size(seen) + 1) * sizeof *stamps);
    for (size_t i = 0; i < json_array_size(seen); i++) {
        const json_t *stamp = json_array_get(seen, i);
        stamps[i].shard_id = (uint64_t)field_number(stamp, "shard_id");
        stamps[i].log_index = (uint64_t)field_number(stamp, "log_index");
        (void)text_time_ms(field_text(stamp, "log_time"), &stamps[i].log_time_ms);
    }
    bool noted = export_paged(job, stamps, json_array_size(seen), next_token, NULL);
    free(stamps);
    json_decref(page);
    return noted;
}

static bool export_deliveries(struct export_job *job)
{
    json_t *page = NULL;
    if (cli_rpc_try(job->cli, "DeliveryService/ListDeliveries",
                    json_pack("{s:i,s:s}", "page_size", CLI_PAGE_ROWS, "page_token",
                              job->file.token),
                    &page) != COMMAND_OK) {
        return false;
    }
    const json_t *rows = json_object_get(page, "deliveries");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        json_object_del(row, "open");
        json_object_del(row, "overdue");
        export_put(job, json_incref(row));
    }
    return export_json_paged(job, page, field_text(page, "next_page_token"));
}

/* All named lots, and then all serial numbers, whose tokens have a prefix. */
static bool export_lots(struct export_job *job)
{
    static const char prefix[] = "serials:";
    bool serials = strncmp(job->file.token, prefix, strlen(prefix)) == 0;
    char token[EXPORT_TOKEN_BYTES];
    json_t *page = NULL;
    if (cli_rpc_try(job->cli, "LotService/ListLots",
                    json_pack("{s:i,s:b,s:s}", "page_size", CLI_PAGE_ROWS, "serials",
                              serials, "page_token",
                              job->file.token + (serials ? strlen(prefix) : 0)),
                    &page) != COMMAND_OK) {
        return false;
    }
    const json_t *rows = json_object_get(page, "lots");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        const char *reason = field_text(row, "block_reason");
        if (reason[0] != '\0' &&
            schema_means_none(reason)) { /* an import would lift the block */
            json_object_set_new(row, "block_reason", json_string("blocked"));
        }
        if (serials || field_text(row, "lot")[0] != '\0') {
            export_put(job, json_incref(row));
        }
    }
    const char *next = field_text(page, "next_page_token");
    bool serials_next = next[0] != '\0' ? serials : !serials;
    snprintf(token, sizeof token, "%s%s", serials_next ? prefix : "", next);
    return export_json_paged(job, page, token);
}

/* Whether the call failed for the feature level. The export then goes on without personas. */
static bool export_steps_down(struct export_job *job)
{
    if (strcmp(job->cli->error.reason, "UPGRADE_PENDING") != 0) {
        return false;
    }
    fprintf(
        stderr,
        "souk: warning: until souk cluster finalize ends the upgrade, an export has no "
        "links, "
        "sub-profiles or preferences, and in a copy their events have consent again\n");
    souk_error_clear(&job->cli->error);
    job->below_level_3 = true;
    return true;
}

static bool export_profiles(struct export_job *job)
{
    const struct souk_customer_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                       .page_token = job->file.token};
    struct souk_customer_list_reply *reply = NULL;
    if (souk_customer_list(job->cli->client, &request, NULL, &reply, &job->cli->error) !=
        SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->customer_count; i++) {
        if (!export_skips(job, reply->customers[i].update_time_ms)) {
            export_put(job, export_customer(&reply->customers[i]));
        }
    }
    return export_paged(job, &reply->stamp, 1, reply->next_page_token, reply);
}

static bool export_customers(struct export_job *job)
{
    const struct souk_customer_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                       .page_token = job->file.token};
    struct souk_customer_list_personas_reply *reply = NULL;
    size_t next = 0;
    if (job->below_level_3 ||
        souk_customer_list_personas(job->cli->client, &request, NULL, &reply,
                                    &job->cli->error) != SOUK_OK) {
        return (job->below_level_3 || export_steps_down(job)) && export_profiles(job);
    }
    for (size_t i = 0; i < reply->customer_count; i++) {
        json_t *row = export_customer(&reply->customers[i]), *persona = json_array();
        while (next < reply->record_count &&
               strcmp(reply->records[next].customer_id,
                      reply->customers[i].customer_id) == 0) {
            json_array_append_new(persona, export_persona(&reply->records[next++]));
        }
        if (json_array_size(persona) > 0) {
            json_object_set(row, "souk_persona", persona);
        }
        /* Links and preferences have no time of change. */
        if (json_array_size(persona) > 0 ||
            !export_skips(job, reply->customers[i].update_time_ms)) {
            export_put(job, json_incref(row));
        }
        json_decref(persona);
        json_decref(row);
    }
    for (size_t i = next; i < reply->record_count; i++) {
        /* An id in the row's own column would give the customer a profile in the copy. */
        json_t *element = export_persona(&reply->records[i]);
        if (reply->records[i].customer_id[0] != '\0') {
            output_text(element, "customer_id", reply->records[i].customer_id);
        }
        export_put(job,
                   json_pack("{s:s,s:[o]}", "customer_id", "", "souk_persona", element));
    }
    return export_paged(job, &reply->stamp, 1, reply->next_page_token, reply);
}

static bool export_events(struct export_job *job)
{
    const struct souk_event_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                    .page_token = job->file.token};
    struct souk_event_list_reply *reply = NULL;
    if (!job->below_level_3 &&
        souk_event_list_identified(job->cli->client, &request, NULL, &reply,
                                   &job->cli->error) != SOUK_OK &&
        !export_steps_down(job)) {
        return false;
    }
    if (job->below_level_3 && souk_event_list(job->cli->client, &request, NULL, &reply,
                                              &job->cli->error) != SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->event_count; i++) {
        const char *visitor_id = reply->events[i].visitor_id;
        if (export_skips(job, reply->events[i].occurred_time_ms)) {
            continue;
        }
        job->anonymous +=
            visitor_id != NULL && strncmp(visitor_id, "anon:", strlen("anon:")) == 0;
        json_t *row = export_event(&reply->events[i]);
        output_text(row, "answer_id", souk_event_list_answer_id(reply, i));
        output_text(row, "profile_id", souk_event_list_profile_id(reply, i));
        output_text(row, "hold_id", souk_event_list_hold_id(reply, i));
        export_put(job, row);
    }
    return export_paged(job, reply->stamps, reply->stamp_count, reply->next_page_token,
                        reply);
}

static bool export_ledger(struct export_job *job)
{
    struct souk_movement_list_reply *reply = NULL;
    job->movements.page_size = CLI_PAGE_ROWS;
    job->movements.page_token = job->file.token;
    if (souk_movement_list(job->cli->client, &job->movements, NULL, &reply,
                           &job->cli->error) != SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->movement_count; i++) {
        const struct souk_movement *movement = &reply->movements[i];
        export_put(job, export_movement(movement, false));
        if (movement->to_location_id[0] != '\0') {
            export_put(job, export_movement(movement, true));
        }
    }
    return export_paged(job, reply->stamps, reply->stamp_count, reply->next_page_token,
                        reply);
}

/* --- Kinds ------------------------------------------------------------------------------ */

static uint64_t export_total_skus(const struct souk_totals *totals)
{
    return totals->skus;
}

static uint64_t export_total_levels(const struct souk_totals *totals)
{
    return totals->levels;
}

static uint64_t export_total_events(const struct souk_totals *totals)
{
    return totals->events;
}

static uint64_t export_total_movements(const struct souk_totals *totals)
{
    return totals->movements;
}

static const struct export_kind export_kinds[] = {
    {"locations",
     {"location_id", "name", "type", "address", "time_zone", "latitude", "longitude",
      "channels", "priority", "disabled", "supplied_by"},
     export_locations,
     NULL,
     true},
    {"products",
     {"product_id", "name", "brand", "category", "axes"},
     export_products,
     NULL,
     false},
    {"kits", {"sku_id", "parts"}, export_kits, NULL, false},
    {"prices",
     {"sku_id", "price_list", "price", "currency", "min_quantity", "start_time",
      "end_time", "cost", "competitor"},
     export_prices,
     NULL,
     false},
    {"orders",
     {"hold_id",         "reference",     "state",       "owner",         "channel",
      "create_time",     "end_time",      "line",        "sku_id",        "kit_sku_id",
      "location_id",     "quantity",      "granted",     "shipped",       "cancelled",
      "returned",        "backordered",   "list_price",  "offered_price", "currency",
      "promotion",       "subtotal",      "discount",    "total",         "refund",
      "source",          "order_number",  "version",     "line_count",    "line_id",
      "line_reference",  "kit_line_id",   "line_total",  "line_refund",   "line_currency",
      "unit_list_price", "list_currency", "unit_cost",   "cost_currency", "lost",
      "damaged",         "ship_time",     "return_time", "customer_id",   "visitor_id",
      "exchanged",       "kit_position",  "shipments",   "returns",       "report_state"},
     export_orders,
     NULL,
     true},
    {"identifiers", {"identifier", "sku_id"}, export_identifiers, NULL, false},
    {"allotments",
     {"sku_id", "location_id", "channel", "allotted", "taken", "sold"},
     export_allotments,
     NULL,
     false},
    {"deliveries",
     {"reference", "sku_id", "location_id", "quantity", "received", "expected_time",
      "transfer", "transfer_lot"},
     export_deliveries,
     NULL,
     false},
    {"lots",
     {"sku_id", "location_id", "lot", "serial", "expire_time", "on_hand", "damaged",
      "quality_control", "incoming", "block_reason"},
     export_lots,
     NULL,
     false},
    {"catalog",
     {"sku_id",    "name",           "state",        "product_id",
      "brand",     "category",       "price",        "currency",
      "cost",      "cost_currency",  "unit",         "unit_exponent",
      "gtins",     "aliases",        "attributes",   "options",
      "embedding", "stock_tracking", "lot_tracking", SKU_COLUMNS(SKU_COLUMN_NAME)},
     export_catalog,
     export_total_skus,
     true},
    {"stock",
     {"sku_id", "location_id", "on_hand", "damaged", "quality_control", "incoming",
      "safety_stock", "backorder_limit", "held", "committed", "available"},
     export_stock,
     export_total_levels,
     false},
    {"customers",
     {"customer_id", "personalization_consent", "evidence_consent", "marketing_consent",
      "attributes", "souk_persona"},
     export_customers,
     NULL,
     true},
    {"events",
     {"time", "kind", "sku_id", "customer_id", "visitor_id", "session_id", "quantity",
      "price", "currency", "detail", "location_id", "event_id", "answer_id", "profile_id",
      "hold_id"},
     export_events,
     export_total_events,
     true},
    {"ledger",
     {"time",
      "sku_id",
      "location_id",
      "other_location_id",
      "reason",
      "reference",
      "hold_id",
      "on_hand",
      "on_hand_change",
      "held",
      "held_change",
      "committed",
      "committed_change",
      "damaged",
      "damaged_change",
      "quality_control",
      "quality_control_change",
      "incoming",
      "incoming_change",
      "safety_stock",
      "safety_stock_change",
      "backorder_limit",
      "backorder_limit_change",
      "shard_id",
      "log_index",
      "log_sub"},
     export_ledger,
     export_total_movements,
     false},
};

const struct export_kind *export_kind_of(const char *name)
{
    const struct export_kind *kind = export_kinds;
    while (strcmp(kind->name, name) != 0) {
        kind++;
    }
    return kind;
}
