/* SPDX-License-Identifier: Apache-2.0 */
/* souk export: lists, page by page, as files that import takes again. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "client/cli/core/text.h"
#include "client/cli/export/export_file.h"
#include "client/cli/export/export_orders.h"
#include "client/cli/export/export_rows.h"
#include "client/cli/reader/notation.h"
#include "shard/base/memory.h"

struct export_job;

struct export_kind {
    const char *name;
    const char *columns[EXPORT_COLUMNS_MAX];
    /* Writes the page behind job->file.token and counts it; false: cli->error says why,
     * or job->problem. */
    bool (*page)(struct export_job *job);
    uint64_t (*total)(const struct souk_totals *totals);
};

struct export_job {
    struct cli *cli;
    const struct export_kind *kind;
    enum export_format format;
    struct export_file file;
    struct problem problem; /* of the file */
    struct progress progress;
    struct souk_movement_list_request movements; /* ledger, orders: what is wanted */
    int64_t promised;                            /* units of levels that holds have */
    uint64_t anonymous;                          /* events whose actor has no profile */
    bool below_level_3;
};

/* --- Pages ------------------------------------------------------------------------------ */

static void export_put(struct export_job *job, json_t *row)
{
    export_row(job->file.out, job->format, job->kind->columns, row);
}

/* Frees the reply. */
static bool export_paged(struct export_job *job, uint64_t rows,
                         const struct souk_stamp *stamps, size_t stamp_count,
                         const char *next_token, void *reply)
{
    enum status status = export_file_page(&job->file, rows, stamps, stamp_count,
                                          next_token, &job->problem);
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
    return export_paged(job, reply->location_count, reply->stamps, reply->stamp_count,
                        reply->next_page_token, reply);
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
        export_put(job, export_product(&reply->products[i]));
    }
    return export_paged(job, reply->product_count, reply->stamps, reply->stamp_count,
                        reply->next_page_token, reply);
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
    return export_paged(job, reply->identifier_count, reply->stamps, reply->stamp_count,
                        reply->next_page_token, reply);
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
        json_t *row = export_sku(&reply->skus[i]);
        if (souk_sku_list_untracked(reply, i)) {
            output_text(row, "stock_tracking", "untracked");
        }
        enum souk_lot_tracking lots = souk_sku_list_lot_tracking(reply, i);
        if (lots != SOUK_LOT_TRACKING_NONE) {
            output_text(row, "lot_tracking",
                        lots == SOUK_LOT_TRACKING_LOTS ? "lots" : "serials");
        }
        if (souk_sku_list_release_time_ms(reply, i) != 0) {
            output_time(row, "release_time", souk_sku_list_release_time_ms(reply, i));
        }
        export_put(job, row);
    }
    return export_paged(job, reply->sku_count, reply->stamps, reply->stamp_count,
                        reply->next_page_token, reply);
}

/* One page of a list that libsouk has no structs for. Takes the request. */
static bool export_json_page(struct export_job *job, const char *method, json_t *request,
                             const char *list,
                             void (*rows_of)(json_t *item, json_t *rows))
{
    json_t *response = NULL, *rows = json_array();
    json_object_set_new(request, "page_size", json_integer(CLI_PAGE_ROWS));
    output_text(request, "page_token", job->file.token);
    bool fine = cli_rpc_try(job->cli, method, request, &response) == COMMAND_OK;
    const json_t *items = json_object_get(response, list),
                 *listed = json_object_get(response, "stamps");
    struct souk_stamp *stamps =
        memory_zalloc((json_array_size(listed) + 1) * sizeof *stamps);
    for (size_t i = 0; i < json_array_size(items); i++) {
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
    fine =
        fine && export_paged(job, json_array_size(rows), stamps, json_array_size(listed),
                             field_text(response, "next_page_token"), NULL);
    free(stamps);
    json_decref(rows);
    json_decref(response);
    return fine;
}

static bool export_kits(struct export_job *job)
{
    return export_json_page(job, "CatalogService/ListSkus", json_object(), "skus",
                            export_kit);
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
                            export_order);
}

/* Levels, or what is allotted of them. */
static bool export_levels(struct export_job *job, bool allotments)
{
    uint64_t rows = 0;
    const struct souk_stock_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                    .page_token = job->file.token};
    struct souk_stock_list_reply *reply = NULL;
    if (souk_stock_list(job->cli->client, &request, NULL, &reply, &job->cli->error) !=
        SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->level_count; i++) {
        const struct souk_stock_level *level = &reply->levels[i];
        for (size_t a = 0; allotments && a < level->allotment_count; a++, rows++) {
            export_put(job, export_allotment(level, &level->allotments[a]));
        }
        if (!allotments) {
            export_put(job, export_level(level));
            job->promised += level->held + level->committed > 0;
            rows++;
        }
    }
    return export_paged(job, rows, reply->stamps, reply->stamp_count,
                        reply->next_page_token, reply);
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
static bool export_json_paged(struct export_job *job, uint64_t rows, json_t *page,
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
    bool noted = export_paged(job, rows, stamps, json_array_size(seen), next_token, NULL);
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
    return export_json_paged(job, json_array_size(rows), page,
                             field_text(page, "next_page_token"));
}

/* All named lots, and then all serial numbers, whose tokens have a prefix. */
static bool export_lots(struct export_job *job)
{
    static const char prefix[] = "serials:";
    bool serials = strncmp(job->file.token, prefix, strlen(prefix)) == 0;
    char token[EXPORT_TOKEN_BYTES];
    json_t *page = NULL;
    uint64_t count = 0;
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
        if (serials || field_text(row, "lot")[0] != '\0') {
            export_put(job, json_incref(row));
            count++;
        }
    }
    const char *next = field_text(page, "next_page_token");
    bool serials_next = next[0] != '\0' ? serials : !serials;
    snprintf(token, sizeof token, "%s%s", serials_next ? prefix : "", next);
    return export_json_paged(job, count, page, token);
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
        export_put(job, export_customer(&reply->customers[i]));
    }
    return export_paged(job, reply->customer_count, &reply->stamp, 1,
                        reply->next_page_token, reply);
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
        json_decref(persona);
        export_put(job, row);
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
    return export_paged(job, reply->customer_count + reply->record_count - next,
                        &reply->stamp, 1, reply->next_page_token, reply);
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
        job->anonymous +=
            visitor_id != NULL && strncmp(visitor_id, "anon:", strlen("anon:")) == 0;
        json_t *row = export_event(&reply->events[i]);
        output_text(row, "answer_id", souk_event_list_answer_id(reply, i));
        output_text(row, "profile_id", souk_event_list_profile_id(reply, i));
        output_text(row, "hold_id", souk_event_list_hold_id(reply, i));
        export_put(job, row);
    }
    return export_paged(job, reply->event_count, reply->stamps, reply->stamp_count,
                        reply->next_page_token, reply);
}

static bool export_ledger(struct export_job *job)
{
    struct souk_movement_list_reply *reply = NULL;
    uint64_t rows = 0;
    job->movements.page_size = CLI_PAGE_ROWS;
    job->movements.page_token = job->file.token;
    if (souk_movement_list(job->cli->client, &job->movements, NULL, &reply,
                           &job->cli->error) != SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < reply->movement_count; i++) {
        const struct souk_movement *movement = &reply->movements[i];
        export_put(job, export_movement(movement, false));
        rows++;
        if (movement->to_location_id[0] != '\0') {
            export_put(job, export_movement(movement, true));
            rows++;
        }
    }
    return export_paged(job, rows, reply->stamps, reply->stamp_count,
                        reply->next_page_token, reply);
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
     NULL},
    {"products",
     {"product_id", "name", "brand", "category", "axes"},
     export_products,
     NULL},
    {"kits", {"sku_id", "parts"}, export_kits, NULL},
    {"orders",
     {"hold_id",     "reference",   "state",      "owner",         "channel",
      "create_time", "end_time",    "line",       "sku_id",        "kit_sku_id",
      "location_id", "quantity",    "granted",    "shipped",       "cancelled",
      "returned",    "backordered", "list_price", "offered_price", "currency",
      "promotion"},
     export_orders,
     NULL},
    {"identifiers", {"identifier", "sku_id"}, export_identifiers, NULL},
    {"allotments",
     {"sku_id", "location_id", "channel", "allotted", "taken", "sold"},
     export_allotments,
     NULL},
    {"deliveries",
     {"reference", "sku_id", "location_id", "quantity", "received", "expected_time",
      "transfer", "transfer_lot"},
     export_deliveries,
     NULL},
    {"lots",
     {"sku_id", "location_id", "lot", "serial", "expire_time", "on_hand", "damaged",
      "quality_control", "incoming"},
     export_lots,
     NULL},
    {"catalog",
     {"sku_id",   "name",          "state",          "product_id",   "brand",
      "category", "price",         "currency",       "cost",         "cost_currency",
      "unit",     "unit_exponent", "gtins",          "aliases",      "attributes",
      "options",  "embedding",     "stock_tracking", "lot_tracking", "release_time"},
     export_catalog,
     export_total_skus},
    {"stock",
     {"sku_id", "location_id", "on_hand", "damaged", "quality_control", "incoming",
      "safety_stock", "backorder_limit", "held", "committed", "available"},
     export_stock,
     export_total_levels},
    {"customers",
     {"customer_id", "personalization_consent", "evidence_consent", "marketing_consent",
      "attributes", "souk_persona"},
     export_customers,
     NULL},
    {"events",
     {"time", "kind", "sku_id", "customer_id", "visitor_id", "session_id", "quantity",
      "price", "currency", "detail", "location_id", "event_id", "answer_id", "profile_id",
      "hold_id"},
     export_events,
     export_total_events},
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
     export_total_movements},
};

static const struct export_kind *export_kind_of(const char *name)
{
    const struct export_kind *kind = export_kinds;
    while (strcmp(kind->name, name) != 0) {
        kind++;
    }
    return kind;
}

/* --- The command ------------------------------------------------------------------------ */

static bool export_format_wanted(struct export_job *job, const char *path)
{
    const char *name = cli_option(job->cli, "format");
    const char *dot = path != NULL ? strrchr(path, '.') : NULL;
    if (name == NULL) {
        bool lines =
            dot != NULL && (strcmp(dot, ".jsonl") == 0 || strcmp(dot, ".ndjson") == 0);
        job->format = lines ? EXPORT_JSONL : EXPORT_CSV;
        return true;
    }
    if (strcmp(name, "csv") != 0 && strcmp(name, "jsonl") != 0) {
        cli_usage(job->cli, "--format is csv or jsonl, not '%s'", name);
        return false;
    }
    job->format = name[0] == 'j' ? EXPORT_JSONL : EXPORT_CSV;
    return true;
}

/* What the file is a list of; so a run of another list never goes on with it. */
static json_t *export_what(const struct export_job *job)
{
    static const char *const filters[] = {"since", "until", "location", "reference"};
    json_t *what = json_object();
    output_text(what, "kind", job->kind->name);
    output_text(what, "format", job->format == EXPORT_JSONL ? "jsonl" : "csv");
    if (job->kind->page == export_locations || job->kind->page == export_customers ||
        job->kind->page == export_events || job->kind->page == export_catalog) {
        output_number(what, "layout", 2); /* release 0.2 wrote fewer columns */
    }
    for (size_t i = 0; i < sizeof filters / sizeof filters[0]; i++) {
        output_text(what, filters[i], cli_option(job->cli, filters[i]));
    }
    return what;
}

static uint64_t export_size(const struct export_job *job)
{
    const struct souk_cluster_get_request request = {.reserved = 0};
    struct souk_cluster_get_reply *reply = NULL;
    struct souk_error error = SOUK_ERROR_INIT;
    uint64_t rows = 0; /* not known: the bar is full at once, no more */
    if (job->kind->total != NULL &&
        souk_cluster_get(job->cli->client, &request, NULL, &reply, &error) == SOUK_OK) {
        rows = job->kind->total(&reply->totals);
        souk_reply_free(reply);
    }
    souk_error_clear(&error);
    return rows;
}

static bool export_pages(struct export_job *job)
{
    bool fine = true;
    if (job->format == EXPORT_CSV && !job->file.resumed) {
        export_header(job->file.out, job->kind->columns);
    }
    while (fine && !job->file.ended && !cli_interrupted()) {
        fine = job->kind->page(job);
        progress_update(&job->progress, job->file.rows, progress_now_us());
    }
    return fine;
}

/* The file keeps what it has. */
static enum command_exit export_stopped(struct export_job *job, bool fine)
{
    struct problem problem;
    bool file_failed = !fine && job->problem.status != STATUS_OK;
    bool saved = !file_failed && export_file_save(&job->file, &problem) == STATUS_OK;
    if (job->file.path[0] != '\0' && saved) {
        fprintf(stderr,
                "souk: %llu rows are written; run the same command again to resume\n",
                (unsigned long long)job->file.rows);
    }
    if (file_failed) {
        return cli_problem(job->cli, "%s", job->problem.message);
    }
    if (fine) {
        (void)cli_problem(job->cli, "interrupted");
        return (enum command_exit)130;
    }
    if (strcmp(job->cli->error.reason, "BAD_TOKEN") == 0 && job->file.resumed) {
        fprintf(stderr, "souk: %s.part is from another cluster; --restart starts again\n",
                job->file.path);
    }
    return cli_failed(job->cli);
}

static void export_say(const struct export_job *job)
{
    fprintf(stderr, "%llu rows%s%s\n", (unsigned long long)job->file.rows,
            job->file.path[0] != '\0' ? " in " : "", job->file.path);
    if (job->anonymous > 0) {
        fprintf(stderr,
                "souk: warning: %llu events belong to visitors, or to customers "
                "without "
                "a profile. "
                "Their ids are not stored, so the file names them anon:..., and after an "
                "import these "
                "histories no longer belong to their customers. To keep a customer's id, "
                "create the "
                "profile (souk import customers) and export again\n",
                (unsigned long long)job->anonymous);
    }
    if (strcmp(job->kind->name, "events") == 0) {
        fprintf(stderr, "consent is not in this file: import the file of souk export "
                        "customers first\n");
    }
    if (job->promised > 0) {
        fprintf(stderr,
                "%lld levels have units that are held or committed. Holds are not in the "
                "file: where it is imported, those units are for sale\n",
                (long long)job->promised);
    }
}

static enum command_exit export_run(struct export_job *job)
{
    bool fine;
    if (job->file.resumed) {
        fprintf(stderr, "resuming after %llu rows of %s; --restart starts again\n",
                (unsigned long long)job->file.rows, job->file.begun);
    }
    progress_init(&job->progress, stderr, isatty(STDERR_FILENO) == 1);
    progress_begin(&job->progress, job->kind->name, export_size(job), progress_now_us());
    fine = export_pages(job);
    if (!fine || !job->file.ended) {
        return export_stopped(job, fine);
    }
    progress_end(&job->progress, job->file.rows, progress_now_us());
    if (export_file_complete(&job->file, &job->problem) != STATUS_OK) {
        return cli_problem(job->cli, "%s", job->problem.message);
    }
    export_say(job);
    if (job->file.path[0] != '\0') {
        output_object(&job->cli->output, export_file_summary(&job->file));
    }
    return COMMAND_OK;
}

static bool export_time(struct cli *cli, const char *name, int64_t *out_ms)
{
    const char *text = cli_option(cli, name);
    if (text != NULL &&
        notation_time(&(struct notation){.stated = 0}, text, out_ms) != NOTATION_OK) {
        cli_usage(cli, "--%s is UTC like 2026-11-30 or 2026-11-30T08:26:00Z, not '%s'",
                  name, text);
        return false;
    }
    return true;
}

enum command_exit cli_export(struct cli *cli)
{
    const char *path =
        strcmp(cli_argument(cli, 0), "-") == 0 ? NULL : cli_argument(cli, 0);
    struct export_job job = {.cli = cli,
                             .kind =
                                 export_kind_of(strchr(cli->line.command->path, ' ') + 1),
                             .movements = {.location_id = cli_option(cli, "location"),
                                           .reference = cli_option(cli, "reference")}};
    enum command_exit result;
    if (!export_format_wanted(&job, path) ||
        !export_time(cli, "since", &job.movements.start_time_ms) ||
        !export_time(cli, "until", &job.movements.end_time_ms) ||
        cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    cli_catch_interrupts(); /* before there is a file that would be left without its note */
    if (export_file_open(&job.file, path, export_what(&job), cli_switch(cli, "restart"),
                         &job.problem) != STATUS_OK) {
        result = cli_problem(cli, "%s", job.problem.message);
    } else {
        job.problem.status = STATUS_OK;
        result = export_run(&job);
        cli->output_failure_reported = path == NULL && job.problem.status != STATUS_OK;
    }
    export_file_close(&job.file);
    return result;
}
