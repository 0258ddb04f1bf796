/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock audit. It reads the whole ledger, so it uses libsouk's structs for speed. */
#include <string.h>
#include <unistd.h>

#include "client/cli/commands/cmd_orphan.h"
#include "client/cli/commands/ledger_audit.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"

struct audit_run {
    struct cli *cli;
    struct ledger_audit *audit;
    struct progress progress;
    uint64_t done;
    json_t *orphans; /* NULL: they were not checked */
    json_t *deficits;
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

/* After the drift, which in JSON has them as a member, and in CSV as further rows. */
static bool audit_show_orphans(struct audit_run *run)
{
    size_t count = json_array_size(run->orphans);
    if (count == 0) {
        return false;
    }
    if (run->cli->output.format != OUTPUT_JSON) {
        orphans_show(run->cli, json_incref(run->orphans));
    }
    size_t unreserved = 0;
    for (size_t i = 0; i < count; i++) {
        const json_t *kind = json_object_get(json_array_get(run->orphans, i), "kind");
        unreserved += strcmp(json_string_value(kind), "unreserved") == 0;
    }
    if (count > unreserved) {
        fprintf(stderr,
                "%zu reservations belong to no hold; end them with souk hold "
                "release-orphans\n",
                count - unreserved);
    }
    if (unreserved > 0) {
        fprintf(stderr,
                "%zu lines of open holds have lost their reservation; ship, release or "
                "cancel those holds\n",
                unreserved);
    }
    return true;
}

/* A server of an earlier release lists all levels, none of them with a deficit. */
static bool audit_deficits(struct cli *cli, json_t *out)
{
    struct cli_pager pager = {.cli = cli,
                              .method = "StockService/ListStockLevels",
                              .request = json_pack("{s:b,s:i}", "deficit_only", true,
                                                   "page_size", CLI_PAGE_ROWS)};
    bool known = true;
    while (known && cli_pager_next(&pager)) {
        const json_t *levels = json_object_get(pager.response, "levels");
        for (size_t i = 0; known && i < json_array_size(levels); i++) {
            const json_t *level = json_array_get(levels, i);
            known = field_number(level, "deficit") > 0;
            if (known) {
                json_array_append_new(
                    out,
                    json_pack("{s:s,s:s,s:I}", "sku_id", field_text(level, "sku_id"),
                              "location_id", field_text(level, "location_id"), "deficit",
                              (json_int_t)field_number(level, "deficit")));
            }
        }
    }
    cli_pager_close(&pager);
    return pager.result == COMMAND_OK;
}

/* A deficit is no fault of the ledger, so it leaves the exit status alone. */
static void audit_show_deficits(const json_t *deficits)
{
    for (size_t i = 0; i < json_array_size(deficits); i++) {
        const json_t *level = json_array_get(deficits, i);
        (void)fprintf(stderr,
                      "souk: warning: %s at %s has a deficit of %lld; report the missing "
                      "receipt, or count it\n",
                      field_text(level, "sku_id"), field_text(level, "location_id"),
                      (long long)field_number(level, "deficit"));
    }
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
    if (json_array_size(run->deficits) > 0) {
        json_object_set(extra, "deficits", run->deficits);
    }
    drifted = json_array_size(rows);
    fprintf(stderr, "%llu levels, %llu movements: %s\n",
            (unsigned long long)totals.levels, (unsigned long long)totals.movements,
            drifted == 0 && totals.broken == 0
                ? "every bucket is the sum of its movements"
                : "levels and ledger differ");
    if (output->syntax == OUTPUT_SYNTAX_CSV && run->orphans != NULL) {
        json_array_extend(rows, run->orphans);
    }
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
    audit_show_deficits(run->deficits);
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
    run.deficits = json_array();
    read =
        audit_levels(&run) && audit_movements(&run) && audit_deficits(cli, run.deficits);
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
    json_decref(run.deficits);
    json_decref(run.orphans);
    return result;
}
