/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock movements, souk stock audit: what became of every unit. */
#include <string.h>
#include <unistd.h>

#include "client/cli/commands/cmd_orphan.h"
#include "client/cli/commands/ledger_audit.h"
#include "client/cli/commands/stock_json.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/progress.h"
#include "client/cli/core/text.h"

/* What else changed: in a table as one text, else bucket by bucket. */
static void ledger_others(json_t *object, const struct souk_movement *movement,
                          const struct cli *cli)
{
    char text[OUTPUT_CHANGES_BYTES] = "";
    bool moved = movement->to_location_id[0] != '\0';
    if (cli->output.format == OUTPUT_TABLE) {
        output_changes(&movement->before, &movement->after, text);
        if (moved) {
            output_changes(&movement->to_before, &movement->to_after, text);
        }
        output_text(object, "others", text);
        return;
    }
    for (size_t i = 3; i < OUTPUT_BUCKETS; i++) { /* behind on_hand, held and committed */
        int64_t units = output_bucket_units(&movement->after, i);
        int64_t change = units - output_bucket_units(&movement->before, i);
        if (change != 0) {
            snprintf(text, sizeof text, "%s_change", output_buckets[i].name);
            output_number(object, output_buckets[i].name, units);
            output_number(object, text, change);
        }
        units = output_bucket_units(&movement->to_after, i);
        change = units - output_bucket_units(&movement->to_before, i);
        if (moved && change != 0) {
            snprintf(text, sizeof text, "to_%s", output_buckets[i].name);
            output_number(object, text, units);
            snprintf(text, sizeof text, "to_%s_change", output_buckets[i].name);
            output_number(object, text, change);
        }
    }
}

static json_t *ledger_movement(const json_t *told, const struct cli *cli)
{
    const struct souk_movement *movement = &(struct souk_movement){
        .before = field_level(json_object_get(told, "before")),
        .after = field_level(json_object_get(told, "after")),
        .to_location_id = field_text(told, "to_location_id"),
        .to_before = field_level(json_object_get(told, "to_before")),
        .to_after = field_level(json_object_get(told, "to_after"))};
    json_t *object = json_object();
    output_time(object, "time", field_time_ms(told, "log_time"));
    field_copy(object, told, "sku_id");
    field_copy(object, told, "location_id");
    json_object_set_new(object, "reason", field_word(told, "reason", "STOCK_REASON_"));
    output_number(object, "on_hand_change",
                  movement->after.on_hand - movement->before.on_hand);
    output_number(object, "on_hand", movement->after.on_hand);
    output_number(object, "held_change", movement->after.held - movement->before.held);
    output_number(object, "held", movement->after.held);
    output_number(object, "committed", movement->after.committed);
    ledger_others(object, movement, cli);
    field_copy(object, told, "reference");
    field_copy(object, told, "hold_id");
    output_time(object, "occurred_time", field_time_ms(told, "occurred_time"));
    field_copy(object, told, "lot");
    field_copy(object, told, "serials");
    if (movement->to_location_id[0] != '\0') {
        output_text(object, "to_location_id", movement->to_location_id);
        output_number(object, "to_on_hand_change",
                      movement->to_after.on_hand - movement->to_before.on_hand);
        output_number(object, "to_on_hand", movement->to_after.on_hand);
    }
    output_number(object, "shard_id", field_number(told, "shard_id"));
    output_number(object, "log_index", field_number(told, "log_index"));
    output_number(object, "log_sub", field_number(told, "log_sub"));
    return object;
}

/* --- Movements ------------------------------------------------------------------------ */

static bool ledger_wanted(struct cli *cli, json_t *request)
{
    const char *location = cli_option(cli, "location");
    if (location != NULL && cli_argument(cli, 1) != NULL) {
        cli_usage(cli, "the location as an argument or as --location, not both");
        return false;
    }
    output_text(request, "location_id", location);
    return option_texts(cli, (const char *const[]){"reference", "lot", "serial", NULL},
                        request) &&
           option_time(cli, "since", request, "start_time") &&
           option_time(cli, "until", request, "end_time");
}

static enum command_exit ledger_collect(struct cli *cli, json_t *request, int64_t limit,
                                        json_t *rows)
{
    do {
        int64_t left = limit - (int64_t)json_array_size(rows);
        json_t *response;
        output_number(request, "page_size", left < CLI_PAGE_ROWS ? left : CLI_PAGE_ROWS);
        enum command_exit result =
            cli_rpc(cli, "StockService/ListMovements", json_incref(request), &response);
        if (result != COMMAND_OK) {
            return result;
        }
        const json_t *movements = json_object_get(response, "movements");
        for (size_t i = 0; i < json_array_size(movements); i++) {
            json_array_append_new(rows,
                                  ledger_movement(json_array_get(movements, i), cli));
        }
        json_object_set_new(request, "page_token",
                            json_string(field_text(response, "next_page_token")));
        json_decref(response);
    } while (field_text(request, "page_token")[0] != '\0' &&
             (int64_t)json_array_size(rows) < limit);
    return COMMAND_OK;
}

enum command_exit cli_stock_movements(struct cli *cli)
{
    static const struct output_column columns[] = {
        {"TIME", "time", false},
        {"SKU", "sku_id", false},
        {"LOCATION", "location_id", false},
        {"REASON", "reason", false},
        {"ON HAND", "on_hand", true},
        {"CHANGE", "on_hand_change", true},
        {"HELD", "held", true},
        {"COMMITTED", "committed", true},
        {"OTHER CHANGES", "others", false},
        {"TO", "to_location_id", false},
        {"REFERENCE", "reference", false},
        {"HOLD", "hold_id", false},
        {NULL, NULL, false},
    };
    json_t *request =
        json_pack("{s:s*,s:s*,s:b}", "sku_id", cli_argument(cli, 0), "location_id",
                  cli_argument(cli, 1), "with_deleted", cli_switch(cli, "deleted"));
    int64_t limit = INT64_MAX;
    if (!cli_option_number(cli, "limit", 1, INT64_MAX, &limit) ||
        !ledger_wanted(cli, request)) {
        return option_refused(request);
    }
    json_t *rows = json_array();
    enum command_exit result = ledger_collect(cli, request, limit, rows);
    json_decref(request);
    if (result != COMMAND_OK) {
        json_decref(rows);
        return result;
    }
    output_rows(&cli->output, "movements", columns, rows, NULL);
    return COMMAND_OK;
}

/* --- The audit ------------------------------------------------------------------------ */

struct audit_run {
    struct cli *cli;
    struct ledger_audit *audit;
    struct progress progress;
    uint64_t done;
    json_t *orphans; /* NULL: they were not checked */
};

static void audit_step(struct audit_run *run, size_t rows)
{
    run->done += rows;
    progress_update(&run->progress, run->done, progress_now_us());
}

static bool audit_levels(struct audit_run *run)
{
    struct cli *cli = run->cli;
    char token[1024] = "";
    do {
        struct souk_stock_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                  .page_token = token};
        struct souk_stock_list_reply *reply = NULL;
        if (souk_stock_list(cli->client, &request, NULL, &reply, &cli->error) !=
            SOUK_OK) {
            return false;
        }
        ledger_audit_page(run->audit, reply->stamps, reply->stamp_count);
        for (size_t i = 0; i < reply->level_count; i++) {
            ledger_audit_level(run->audit, &reply->levels[i]);
        }
        audit_step(run, reply->level_count);
        snprintf(token, sizeof token, "%s", reply->next_page_token);
        souk_reply_free(reply);
    } while (token[0] != '\0' && !ledger_audit_full(run->audit));
    return true;
}

static bool audit_movements(struct audit_run *run)
{
    struct cli *cli = run->cli;
    char token[1024] = "";
    do {
        struct souk_movement_list_request request = {.page_size = CLI_PAGE_ROWS,
                                                     .page_token = token};
        struct souk_movement_list_reply *reply = NULL;
        if (souk_movement_list(cli->client, &request, NULL, &reply, &cli->error) !=
            SOUK_OK) {
            return false;
        }
        for (size_t i = 0; i < reply->movement_count; i++) {
            ledger_audit_movement(run->audit, &reply->movements[i]);
        }
        audit_step(run, reply->movement_count);
        snprintf(token, sizeof token, "%s", reply->next_page_token);
        souk_reply_free(reply);
    } while (token[0] != '\0' && !ledger_audit_full(run->audit));
    return true;
}

/* A server of an earlier release cannot list orphans, and a bound warehouse may not. */
static bool audit_orphans(struct audit_run *run)
{
    struct cli *cli = run->cli;
    run->orphans = json_array();
    if (orphans_list(cli, run->orphans) == COMMAND_OK) {
        return true;
    }
    json_decref(run->orphans);
    run->orphans = NULL;
    if (cli->error.code != SOUK_UNIMPLEMENTED &&
        cli->error.code != SOUK_PERMISSION_DENIED &&
        strcmp(cli->error.reason, "UPGRADE_PENDING") != 0) {
        return false;
    }
    fprintf(stderr, "reservations are not checked against their holds: %s\n",
            cli->error.message);
    souk_error_clear(&cli->error);
    return true;
}

/* After the drift, which in JSON has them as a member. */
static bool audit_show_orphans(struct audit_run *run)
{
    size_t count = json_array_size(run->orphans);
    if (count == 0) {
        return false;
    }
    if (run->cli->output.format != OUTPUT_JSON) {
        orphans_show(run->cli, json_incref(run->orphans));
    }
    fprintf(
        stderr,
        "%zu reservations belong to no hold; end them with souk hold release-orphans\n",
        count);
    return true;
}

static void audit_drift(void *context, const struct ledger_drift *drift)
{
    json_t *object = json_object();
    output_text(object, "sku_id", drift->sku_id);
    output_text(object, "location_id", drift->location_id);
    output_text(object, "bucket", drift->bucket);
    output_number(object, "level", drift->level);
    output_number(object, "ledger", drift->ledger);
    json_array_append_new(context, object);
}

static enum command_exit audit_show(struct audit_run *run)
{
    static const struct output_column columns[] = {
        {"SKU", "sku_id", false},    {"LOCATION", "location_id", false},
        {"BUCKET", "bucket", false}, {"LEVEL", "level", true},
        {"LEDGER", "ledger", true},  {NULL, NULL, false},
    };
    struct output *output = &run->cli->output;
    json_t *rows = json_array(), *extra = json_object();
    struct ledger_audit_totals totals;
    size_t drifted;
    ledger_audit_finish(run->audit, audit_drift, rows, &totals);
    output_number(extra, "levels", (int64_t)totals.levels);
    output_number(extra, "movements", (int64_t)totals.movements);
    output_number(extra, "broken_links", (int64_t)totals.broken);
    if (run->orphans != NULL) {
        json_object_set(extra, "orphans", run->orphans);
    }
    drifted = json_array_size(rows);
    fprintf(stderr, "%llu levels, %llu movements: %s\n",
            (unsigned long long)totals.levels, (unsigned long long)totals.movements,
            drifted == 0 && totals.broken == 0
                ? "every bucket is the sum of its movements"
                : "levels and ledger differ");
    if (drifted > 0 || output->format != OUTPUT_TABLE) {
        output_rows(output, "drift", columns, rows, extra);
    } else {
        json_decref(rows);
        json_decref(extra);
    }
    if (totals.broken > 0) {
        fprintf(stderr, "%llu movements do not begin where the one before them ended\n",
                (unsigned long long)totals.broken);
    }
    bool orphaned = audit_show_orphans(run);
    return drifted == 0 && totals.broken == 0 && !orphaned ? COMMAND_OK
                                                           : COMMAND_UNHEALTHY;
}

static uint64_t audit_size(struct cli *cli)
{
    struct souk_cluster_get_request request = {.reserved = 0};
    struct souk_cluster_get_reply *reply = NULL;
    struct souk_error error;
    uint64_t rows = 0; /* not known: the bar is full at once, no more */
    if (souk_cluster_get(cli->client, &request, NULL, &reply, &error) == SOUK_OK) {
        rows = reply->totals.levels + reply->totals.movements;
        souk_reply_free(reply);
    }
    return rows;
}

/* A server that cannot list its limits has no retention. */
static bool audit_has_retention(struct cli *cli)
{
    json_t *response, *limit;
    size_t place;
    bool set = false;
    if (cli_rpc_try(cli, "LimitService/ListLimits", json_object(), &response) !=
        COMMAND_OK) {
        souk_error_clear(&cli->error);
        return false;
    }
    json_array_foreach(json_object_get(response, "limits"), place, limit)
    {
        const char *name = json_string_value(json_object_get(limit, "name"));
        set = set || (name != NULL && strcmp(name, "ledger_retention_s") == 0 &&
                      json_integer_value(json_object_get(limit, "value")) > 0);
    }
    json_decref(response);
    return set;
}

enum command_exit cli_stock_audit(struct cli *cli)
{
    struct audit_run run = {.cli = cli};
    enum command_exit result;
    bool read;
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    run.audit = ledger_audit_new();
    if (cli_switch(cli, "truncated") || audit_has_retention(cli)) {
        ledger_audit_truncated(run.audit);
        fputs("the ledger is truncated: levels are checked from their oldest movement "
              "left\n",
              stderr);
    }
    progress_init(&run.progress, stderr, isatty(STDERR_FILENO) == 1);
    progress_begin(&run.progress, "audit", audit_size(cli), progress_now_us());
    read = audit_levels(&run) && audit_movements(&run);
    progress_end(&run.progress, run.done, progress_now_us());
    if (!read || !audit_orphans(&run)) {
        result = cli_failed(cli);
    } else if (ledger_audit_full(run.audit)) {
        result = cli_problem(cli, "more than %d levels: too many for one audit",
                             LEDGER_AUDIT_LEVELS_MAX);
    } else {
        result = audit_show(&run);
    }
    ledger_audit_free(run.audit);
    json_decref(run.orphans);
    return result;
}
