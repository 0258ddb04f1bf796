/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk backup journal and forget-journal. The shipper keeps no state of its own: it resumes from the newest
 * segment. So it simply exits at a lasting failure, and may be killed at any time.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/backup/segment.h"
#include "client/cli/backup/transfer.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/sku_tracking.h"
#include "client/cli/core/text.h"
#include "shard/base/hash.h"

enum {
    SHIP_INTERVAL_MS = 15 * 1000,
    SHIP_RETRY_MS = 2 * 60 * 1000,
    SHIP_IDLE_MS =
        5 * 60 * 1000, /* a segment is stored this often even if nothing has changed */
    SHIP_CATCH_UP_PAUSE_MS = 50,
    SHIP_CATCH_UP_ROUNDS_MAX = 100,
    SHIP_KNOWN_MAX = 200 * 1000,
    SHIP_SKUS_PER_CALL = 100,
};

struct shipper {
    struct cli *cli;
    struct location location;
    int64_t retry_ms;
    struct problem problem;   /* of the location; else a failure is cli->error */
    json_t *state;            /* a RecordJournalResponse */
    struct segment_name name; /* of the newest segment */
    json_t *stored;           /* the positions at which that ends */
    json_t *positions; /* those of reading, which pass changes that need no journal */
    json_t *revoked_keys;
    /* The ids that the journal has described since the last backup; a SKU's with a hash of its tracking. */
    json_t *known_skus;
    json_t *known_locations;
    /* Of the round. */
    struct segment segment;
    json_t *checked_skus;
    int64_t changes;
    int64_t complete_ms;
    int64_t newest_ms;
};

static void ship_replace(json_t **owned, json_t *value)
{
    json_decref(*owned);
    *owned = value;
}

static bool ship_call(struct shipper *shipper, const char *method, json_t *request,
                      json_t **out_response)
{
    return backup_call(shipper->cli, shipper->retry_ms, method, request, out_response);
}

/* Fails if another cluster has taken this one's address. With 0, it only checks that. */
static bool ship_record(struct shipper *shipper, int64_t complete_ms)
{
    json_t *request =
               json_pack("{s:s}", "timeline", field_text(shipper->state, "cluster_id")),
           *state;
    if (complete_ms != 0) {
        output_time(request, "ship_time", complete_ms);
    }
    if (!ship_call(shipper, "BackupService/RecordJournal", request, &state)) {
        return false;
    }
    if (!field_is(state, "backup_time", field_text(shipper->state, "backup_time"))) {
        json_object_clear(shipper->known_skus);
    }
    ship_replace(&shipper->state, state);
    return true;
}

/* --- A round --------------------------------------------------------------------------------- */

/* Returns whether the journal lacks the SKU, or has it with another tracking. */
static bool ship_note_tracking(struct shipper *shipper, const json_t *sku)
{
    const char *id = field_text(sku, "sku_id");
    json_t *tracking = sku_tracking_of(sku);
    char *text = json_dumps(tracking, JSON_COMPACT);
    json_t *hash = json_integer((json_int_t)(hash64(slice_from_string(text), 0) >> 1));
    const bool changed = !json_equal(json_object_get(shipper->known_skus, id), hash);
    json_object_set_new(shipper->known_skus, id, hash);
    free(text);
    json_decref(tracking);
    return changed;
}

static bool ship_describe_skus(struct shipper *shipper, json_t *ids)
{
    json_t *response, *each;
    size_t i;
    if (!ship_call(shipper, "CatalogService/BatchGetSkus",
                   json_pack("{s:O}", "sku_ids", ids), &response)) {
        return false;
    }
    json_array_foreach(json_object_get(response, "skus"), i, each)
    {
        if (ship_note_tracking(shipper, each)) {
            segment_add(&shipper->segment, json_pack("{s:O}", "sku", each));
        }
    }
    /* The orders of a SKU that has been deleted already still need one. */
    json_array_foreach(json_object_get(response, "missing_sku_ids"), i, each)
    {
        segment_add(&shipper->segment, json_pack("{s:{s:O, s:s}}", "sku", "sku_id", each,
                                                 "state", "SKU_STATE_DRAFT"));
    }
    json_decref(response);
    json_array_clear(ids);
    return true;
}

static bool ship_new_skus(struct shipper *shipper, const json_t *ids)
{
    json_t *batch = json_array();
    bool ok = true;
    if (json_object_size(shipper->known_skus) > SHIP_KNOWN_MAX) {
        json_object_clear(shipper->checked_skus);
        json_object_clear(shipper->known_skus);
    }
    for (size_t i = 0; ok && i < json_array_size(ids); i++) {
        json_t *id = json_array_get(ids, i);
        if (json_object_get(shipper->checked_skus, json_string_value(id)) == NULL) {
            json_object_set_new(shipper->checked_skus, json_string_value(id),
                                json_true());
            json_array_append(batch, id);
        }
        ok = json_array_size(batch) < SHIP_SKUS_PER_CALL ||
             ship_describe_skus(shipper, batch);
    }
    ok = ok && (json_array_size(batch) == 0 || ship_describe_skus(shipper, batch));
    json_decref(batch);
    return ok;
}

/* Reads every feed to its end, in the order of the positions. Without a segment it only finds those ends. */
static bool ship_feeds(struct shipper *shipper)
{
    bool ok = true;
    json_object_clear(shipper->checked_skus);
    shipper->changes = 0;
    shipper->complete_ms = INT64_MAX;
    for (size_t i = 0; ok && i < json_array_size(shipper->positions);) {
        json_t *position = json_array_get(shipper->positions, i), *read;
        int64_t complete_ms;
        if (!ship_call(shipper, "BackupService/ReadJournal",
                       json_pack("{s:O}", "position", position), &read)) {
            return false;
        }
        if (shipper->segment.file != NULL && json_object_get(read, "page") != NULL) {
            segment_add(&shipper->segment,
                        json_pack("{s:s, s:s}", "feed", field_text(position, "feed"),
                                  "page", field_text(read, "page")));
            shipper->changes += field_number(read, "changes");
            ok = ship_new_skus(shipper, json_object_get(read, "sku_ids"));
        }
        json_array_set(shipper->positions, i, json_object_get(read, "next"));
        if (json_object_get(read, "rest") != NULL) {
            json_array_insert(shipper->positions, i + 1, json_object_get(read, "rest"));
        }
        if (text_time_ms(field_text(read, "complete_time"), &complete_ms)) {
            shipper->complete_ms =
                complete_ms < shipper->complete_ms ? complete_ms : shipper->complete_ms;
            shipper->newest_ms = complete_ms;
            i++;
        }
        json_decref(read);
    }
    return ok;
}

static bool ship_locations(struct shipper *shipper)
{
    json_t *page = NULL, *location;
    size_t i;
    do {
        json_t *request = json_pack("{s:i, s:s}", "page_size", CLI_PAGE_ROWS,
                                    "page_token", field_text(page, "next_page_token"));
        json_decref(page);
        if (!ship_call(shipper, "LocationService/ListLocations", request, &page)) {
            return false;
        }
        json_array_foreach(json_object_get(page, "locations"), i, location)
        {
            const char *id = field_text(location, "location_id");
            if (json_object_get(shipper->known_locations, id) == NULL) {
                json_object_set_new(shipper->known_locations, id, json_true());
                segment_add(&shipper->segment, json_pack("{s:O}", "location", location));
                shipper->changes++;
            }
        }
    } while (json_object_get(page, "next_page_token") != NULL);
    json_decref(page);
    return true;
}

static bool ship_keys(struct shipper *shipper)
{
    json_t *response, *key;
    size_t i;
    if (!ship_call(shipper, "KeyService/ListKeys", json_object(), &response)) {
        return false;
    }
    json_array_foreach(json_object_get(response, "keys"), i, key)
    {
        const char *id = field_text(key, "key_id");
        if (json_object_get(key, "revoke_time") != NULL &&
            json_object_get(shipper->revoked_keys, id) == NULL) {
            json_object_set_new(shipper->revoked_keys, id, json_true());
            shipper->changes++;
        }
    }
    json_decref(response);
    return true;
}

static bool ship_store(struct shipper *shipper)
{
    struct segment_name *name = &shipper->name;
    name->time_ms =
        shipper->newest_ms > name->time_ms ? shipper->newest_ms : name->time_ms + 1;
    segment_add(&shipper->segment,
                json_pack("{s:O, s:O, s:I, s:O}", "from", shipper->stored, "to",
                          shipper->positions, "complete_ms",
                          (json_int_t)shipper->complete_ms, "revoked_keys",
                          shipper->revoked_keys));
    ship_replace(&shipper->stored, json_copy(shipper->positions));
    return ship_record(shipper, 0) &&
           segment_store(&shipper->segment, &shipper->location, *name,
                         &shipper->problem) == STATUS_OK;
}

static bool ship_round(struct shipper *shipper)
{
    bool ok = ship_record(shipper, 0) &&
              segment_create(&shipper->segment, &shipper->problem) == STATUS_OK &&
              ship_feeds(shipper) && ship_locations(shipper) && ship_keys(shipper);
    if (ok && (shipper->changes > 0 ||
               shipper->newest_ms - shipper->name.time_ms > SHIP_IDLE_MS)) {
        ok = ship_store(shipper);
    }
    segment_close(&shipper->segment);
    return ok && ship_record(shipper, shipper->complete_ms);
}

/* --- Starting -------------------------------------------------------------------------------- */

/* Leaves the positions unset if there is no segment to resume from. */
static bool ship_resume(struct shipper *shipper)
{
    struct segment_list list = {.store = (uint32_t)field_number(shipper->state, "store")};
    const char *cluster_id = field_text(shipper->state, "cluster_id");
    struct segment newest = {0};
    shipper->name = (struct segment_name){.store = list.store,
                                          .timeline = backup_timeline(cluster_id)};
    enum status status = segment_list(&shipper->location, &list, &shipper->problem);
    for (size_t i = 0; i < list.count; i++) {
        if (list.names[i].timeline == shipper->name.timeline && !list.names[i].partial) {
            shipper->name = list.names[i];
        }
    }
    free(list.names);
    if (status == STATUS_OK && shipper->name.time_ms != 0 &&
        field_is(json_object_get(shipper->state, "journal"), "timeline", cluster_id)) {
        status =
            segment_fetch(&newest, &shipper->location, &shipper->name, &shipper->problem);
    }
    if (status == STATUS_CHECKSUM) {
        fprintf(stderr, "warning: the journal has a gap: %s\n", shipper->problem.message);
        status = STATUS_OK;
    }
    shipper->stored = json_incref(json_object_get(newest.summary, "to"));
    shipper->positions = json_copy(shipper->stored);
    shipper->problem.status = status;
    segment_close(&newest);
    return status == STATUS_OK;
}

static enum command_exit ship_failed(struct shipper *shipper)
{
    return shipper->problem.status != STATUS_OK
               ? cli_problem(shipper->cli, "%s", shipper->problem.message)
               : cli_failed(shipper->cli);
}

/* A journal continues only backups that were taken after it began, so it takes one. */
static enum command_exit ship_begin(struct shipper *shipper)
{
    static const char *const feeds[] = {"JOURNAL_FEED_PRIVACY", "JOURNAL_FEED_ORDERS",
                                        "JOURNAL_FEED_STOCK"};
    struct cli *cli = shipper->cli;
    int64_t shipped_ms = 0;
    fprintf(stderr, "journal   beginning with a new backup\n");
    json_object_clear(shipper->known_skus);
    json_object_clear(shipper->known_locations);
    ship_replace(&shipper->positions, json_array());
    for (size_t i = 0; i < sizeof feeds / sizeof *feeds; i++) {
        json_array_append_new(shipper->positions,
                              json_pack("{s:s, s:s}", "feed", feeds[i], "last_hash",
                                        "18446744073709551615"));
    }
    /* The recorded time stays until a segment is stored, so that failing here raises the alert. */
    const bool shipped = text_time_ms(
        field_text(json_object_get(shipper->state, "journal"), "ship_time"), &shipped_ms);
    if (!ship_feeds(shipper) ||
        !ship_record(shipper, shipped ? shipped_ms : shipper->complete_ms)) {
        return ship_failed(shipper);
    }
    ship_replace(&shipper->stored, json_copy(shipper->positions));
    FILE *data = cli->output.data;
    cli->output.data = stderr;
    const enum command_exit result = cli_backup_run(cli);
    cli->output.data = data;
    return result != COMMAND_OK || ship_round(shipper) ? result : ship_failed(shipper);
}

static enum command_exit ship_next(struct shipper *shipper)
{
    if (shipper->positions != NULL) {
        if (ship_round(shipper)) {
            return COMMAND_OK;
        }
        if (shipper->problem.status != STATUS_OK ||
            strcmp(shipper->cli->error.reason, "RESUME_POINT_COMPACTED") != 0) {
            return ship_failed(shipper);
        }
        fprintf(stderr, "warning: the journal has a gap: the cluster no longer has the "
                        "changes after its newest segment\n");
    }
    return ship_begin(shipper);
}

static void ship_pause(int64_t pause_ms)
{
    (void)nanosleep(&(struct timespec){pause_ms / 1000, pause_ms % 1000 * 1000 * 1000},
                    NULL);
}

/* A round leaves out the orders that other shards have not confirmed yet, although their callers have a
 * response. With --once, no later round would store them. */
static enum command_exit ship_catch_up(struct shipper *shipper)
{
    const int64_t wanted_ms = shipper->newest_ms;
    enum command_exit result = COMMAND_OK;
    for (unsigned round = 0; result == COMMAND_OK && shipper->complete_ms <= wanted_ms;
         round++) {
        const int64_t changes = shipper->changes;
        if (round == SHIP_CATCH_UP_ROUNDS_MAX) {
            fprintf(stderr, "warning: the journal lacks orders after complete_time, "
                            "because they wait for "
                            "another shard; check souk status, and run this again\n");
            break;
        }
        ship_pause(SHIP_CATCH_UP_PAUSE_MS);
        result = ship_next(shipper);
        shipper->changes += changes;
    }
    return result;
}

static enum command_exit ship_run(struct shipper *shipper, int64_t interval_ms)
{
    struct cli *cli = shipper->cli;
    if (!ship_record(shipper, 0) || !ship_resume(shipper)) {
        return ship_failed(shipper);
    }
    if (field_flag(json_object_get(shipper->state, "journal"), "replay_pending")) {
        return cli_problem(cli,
                           "this cluster was restored; run souk backup replay first");
    }
    enum command_exit result = ship_next(shipper);
    while (result == COMMAND_OK && !cli_switch(cli, "once")) {
        if (shipper->changes > 0) {
            fprintf(stderr, "journal   %lld changes stored\n",
                    (long long)shipper->changes);
        }
        ship_pause(interval_ms);
        result = ship_next(shipper);
    }
    result = result == COMMAND_OK ? ship_catch_up(shipper) : result;
    if (result == COMMAND_OK) {
        json_t *shown = json_pack("{s:I}", "changes", (json_int_t)shipper->changes);
        output_time(shown, "complete_time", shipper->complete_ms);
        output_object(&cli->output, shown);
    }
    return result;
}

enum command_exit cli_backup_journal(struct cli *cli)
{
    struct shipper shipper = {.cli = cli, .retry_ms = SHIP_RETRY_MS};
    int64_t interval_ms = SHIP_INTERVAL_MS;
    if (!cli_option_duration(cli, "interval", &interval_ms) ||
        !cli_option_duration(cli, "retry-for", &shipper.retry_ms) ||
        cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (cli_switch(cli, "once") && cli_option(cli, "interval") != NULL) {
        return cli_usage(
            cli, "--interval is the pause between rounds; leave it out with --once");
    }
    if (location_parse(cli_argument(cli, 0), &shipper.location, &shipper.problem) !=
        STATUS_OK) {
        return cli_usage(cli, "%s", shipper.problem.message);
    }
    shipper.revoked_keys = json_object();
    shipper.checked_skus = json_object();
    shipper.known_skus = json_object();
    shipper.known_locations = json_object();
    const enum command_exit result = ship_run(&shipper, interval_ms);
    json_decref(shipper.state);
    json_decref(shipper.stored);
    json_decref(shipper.positions);
    json_decref(shipper.revoked_keys);
    json_decref(shipper.checked_skus);
    json_decref(shipper.known_skus);
    json_decref(shipper.known_locations);
    return result;
}

enum command_exit cli_backup_forget_journal(struct cli *cli)
{
    json_t *response = NULL;
    const enum command_exit result =
        cli_rpc(cli, "BackupService/RecordJournal", json_pack("{s:b}", "forget", true),
                &response);
    if (result == COMMAND_OK) {
        output_object(&cli->output, json_pack("{s:b}", "forgotten", true));
    }
    json_decref(response);
    return result;
}
