/* SPDX-License-Identifier: Apache-2.0 */
/* souk backup replay. The cluster remembers the last page that it has applied, so a second run resumes there. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/journal_check.h"
#include "client/cli/backup/transfer.h"
#include "client/cli/backup/unmatched_movements.h"
#include "client/cli/backup/waiting_orders.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "client/cli/core/sku_tracking.h"
#include "client/cli/core/text.h"

enum {
    REPLAY_RETRY_MS = 2 * 60 * 1000,
    REPLAY_STEP_BITS =
        21, /* a step is the segment's time, and then the page's number in it */
};

/* In the order of replaying. Stock comes before the orders that wait for it. */
static const struct replay_pass {
    const char *record;
    const char *feed;
    const char *counter;
} replay_passes[] = {
    {"location", NULL, "locations"},
    {"sku", NULL, "skus"},
    {"page", "JOURNAL_FEED_PRIVACY", "privacy_changes"},
    {"page", "JOURNAL_FEED_STOCK", "movements"},
    {"page", "JOURNAL_FEED_ORDERS", "order_changes"},
};

struct replayer {
    struct cli *cli;
    struct location location;
    int64_t retry_ms;
    bool reported;     /* else a failure is cli->error */
    json_t *applied;   /* the positions up to which the cluster has everything */
    json_t *waiting;   /* waiting_orders.h */
    json_t *unmatched; /* unmatched_movements.h */
    json_t *revoked_keys;
    json_t *trackings; /* the latest of each SKU */
    json_t *shown;
    int64_t backup_ms;
    bool follows_backup; /* the segment's SKUs were read after it */
    uint64_t step;
    int64_t complete_ms;
};

static bool replay_call(struct replayer *replayer, const char *method, json_t *request,
                        json_t **out_response)
{
    return backup_call(replayer->cli, replayer->retry_ms, method, request, out_response);
}

static void replay_count(struct replayer *replayer, const char *counter, int64_t more)
{
    json_object_set_new(replayer->shown, counter,
                        json_integer(field_number(replayer->shown, counter) + more));
}

/* Takes the reference to `why`. False: the replay must stop. */
static bool replay_gap(struct replayer *replayer, json_t *why)
{
    json_array_append_new(json_object_get(replayer->shown, "gaps"), why);
    if (cli_switch(replayer->cli, "accept-gaps")) {
        fprintf(stderr, "warning: the journal has a gap: %s\n", json_string_value(why));
        return true;
    }
    cli_problem(replayer->cli,
                "the journal has a gap: %s. The cluster does not serve yet. Correct that "
                "and run this again, "
                "restore a later backup, or add --accept-gaps",
                json_string_value(why));
    replayer->reported = true;
    return false;
}

/* --- Positions ------------------------------------------------------------------------------- */

static bool positions_include(const json_t *ends, const char *feed,
                              const struct journal_change *change)
{
    for (size_t i = 0; i < json_array_size(ends); i++) {
        const json_t *end = json_array_get(ends, i);
        const uint64_t index = field_unsigned(end, "log_index");
        if (field_is(end, "feed", feed) &&
            change->id.high >= field_unsigned(end, "first_hash") &&
            change->id.high <= field_unsigned(end, "last_hash") &&
            (change->index != index ? change->index < index
                                    : change->sub < field_number(end, "log_sub"))) {
            return true;
        }
    }
    return false;
}

/* --- Records --------------------------------------------------------------------------------- */

static bool replay_location(struct replayer *replayer, json_t *location)
{
    if (replay_call(
            replayer, "LocationService/GetLocation",
            json_pack("{s:s}", "location_id", field_text(location, "location_id")),
            NULL)) {
        return true;
    }
    json_object_del(location, "etag");
    replay_count(replayer, "locations", 1);
    return replayer->cli->error.code == SOUK_NOT_FOUND &&
           replay_call(replayer, "LocationService/UpsertLocation",
                       json_pack("{s:O}", "location", location), NULL);
}

static const json_t *replay_found_sku(const json_t *response)
{
    return json_array_get(json_object_get(response, "skus"), 0);
}

/* Writes `tracking` to the SKU. It does nothing if an earlier or concurrent replay has passed
 * this step. A refusal is only a warning, because the stock and the orders do not depend on it. */
static bool replay_retrack(struct replayer *replayer, const json_t *stored,
                           json_t *tracking)
{
    const struct souk_error *error = &replayer->cli->error;
    json_t *state;
    if (!replay_call(replayer, "BackupService/RecordJournal", json_object(), &state)) {
        return false;
    }
    const json_t *journal = json_object_get(state, "journal");
    const bool due = field_flag(journal, "replay_pending") &&
                     field_unsigned(journal, "replayed_step") <= replayer->step;
    json_decref(state);
    if (!due) {
        return true;
    }
    json_t *sku = json_copy(tracking);
    field_copy(sku, stored, "sku_id");
    field_copy(sku, stored, "etag");
    if (replay_call(replayer, "CatalogService/UpsertSku",
                    json_pack("{s:o, s:s}", "sku", sku, "update_mask", SKU_TRACKING_MASK),
                    NULL)) {
        return true;
    }
    fprintf(stderr,
            "warning: check the tracking, kit and unit of SKU %s, which could not be "
            "restored: %s\n",
            field_text(stored, "sku_id"), error->message);
    return error->code != SOUK_UNAVAILABLE && error->code != SOUK_DEADLINE_EXCEEDED;
}

/* A SKU begins to have stock at once, for the orders that follow. Other changes wait for replay_trackings. */
static bool replay_note_tracking(struct replayer *replayer, const json_t *sku,
                                 const json_t *stored)
{
    if (!replayer->follows_backup || json_object_get(sku, "etag") == NULL) {
        return true; /* without an etag, it stands for a deleted SKU */
    }
    json_t *tracking = sku_tracking_of(sku);
    json_object_set_new(replayer->trackings, field_text(sku, "sku_id"), tracking);
    return stored == NULL || sku_tracking_has_stock(stored) ||
           !sku_tracking_has_stock(sku) || replay_retrack(replayer, stored, tracking);
}

/* This comes last, because a SKU can stop being tracked only when its stock and its open orders are gone. */
static bool replay_trackings(struct replayer *replayer)
{
    const char *id;
    json_t *tracking, *found;
    json_object_foreach(replayer->trackings, id, tracking)
    {
        if (!replay_call(replayer, "CatalogService/BatchGetSkus",
                         json_pack("{s:[s]}", "sku_ids", id), &found)) {
            return false;
        }
        const json_t *stored = replay_found_sku(found);
        json_t *has = sku_tracking_of(stored);
        const bool ok = stored == NULL || json_equal(has, tracking) ||
                        replay_retrack(replayer, stored, tracking);
        json_decref(has);
        json_decref(found);
        if (!ok) {
            return false;
        }
    }
    return true;
}

static bool replay_sku(struct replayer *replayer, json_t *sku)
{
    static const char *const essentials[] = {"sku_id",       "name", "tracking",
                                             "lot_tracking", "unit", "unit_exponent"};
    const struct souk_error *error = &replayer->cli->error;
    json_t *found;
    if (!replay_call(replayer, "CatalogService/BatchGetSkus",
                     json_pack("{s:[s]}", "sku_ids", field_text(sku, "sku_id")),
                     &found)) {
        return false;
    }
    const bool exists = json_object_get(found, "skus") != NULL;
    const bool noted = replay_note_tracking(replayer, sku, replay_found_sku(found));
    json_decref(found);
    if (!noted) {
        return false;
    }
    json_object_del(sku, "etag");
    replay_count(replayer, "skus", !exists);
    if (exists || replay_call(replayer, "CatalogService/UpsertSku",
                              json_pack("{s:O}", "sku", sku), NULL)) {
        return true;
    }
    if (error->code == SOUK_UNAVAILABLE || error->code == SOUK_DEADLINE_EXCEEDED) {
        return false;
    }
    /* It conflicts with the older catalogue, but its stock and orders need it. */
    fprintf(stderr, "warning: SKU %s is restored as a draft: %s\n",
            field_text(sku, "sku_id"), error->message);
    json_t *draft = json_pack("{s:s}", "state", "SKU_STATE_DRAFT");
    for (size_t i = 0; i < sizeof essentials / sizeof *essentials; i++) {
        field_copy(draft, sku, essentials[i]);
    }
    return replay_call(replayer, "CatalogService/UpsertSku",
                       json_pack("{s:o}", "sku", draft), NULL) ||
           replay_gap(replayer, json_sprintf("SKU %s cannot be created",
                                             field_text(sku, "sku_id")));
}

static bool replay_page(struct replayer *replayer, json_t *page, const char *counter)
{
    const struct souk_error *error = &replayer->cli->error;
    json_t *response,
        *request = json_pack("{s:O, s:o, s:O}", "page", page, "step",
                             json_sprintf("%llu", (unsigned long long)++replayer->step),
                             "applied", replayer->applied);
    bool ok = replay_call(replayer, "BackupService/ReplayJournal", json_incref(request),
                          &response);
    if (!ok && strcmp(error->reason, "INVALID") == 0 &&
        replay_gap(replayer, json_string(error->message))) {
        json_object_set_new(request, "skip_failures", json_true());
        ok = replay_call(replayer, "BackupService/ReplayJournal", json_incref(request),
                         &response);
    }
    replay_count(replayer, counter, field_number(response, "changes"));
    json_decref(request);
    json_decref(response);
    return ok;
}

/* Returns what is due of the page now. A malformed one is left for the cluster to reject. */
static json_t *replay_sift(struct replayer *replayer, const char *feed, json_t *text)
{
    struct journal_page page;
    struct arena arena;
    uint32_t kept = 0;
    arena_init(&arena, NULL, 0, 0);
    const bool valid = page_text_decode(text, &arena, &page);
    for (uint32_t i = 0; valid && i < page.change_count; i++) {
        struct journal_change *change = &page.changes[i];
        const bool applied = positions_include(replayer->applied, feed, change);
        if (!applied || change->kind == JOURNAL_ORDER) {
            unmatched_movements_follow(replayer->unmatched, change);
        }
        if (!applied && !waiting_orders_take(replayer->waiting, change)) {
            page.changes[kept++] = *change;
        }
    }
    json_t *due =
        valid ? page_text_encode(page.feed, page.changes, kept) : json_incref(text);
    arena_close(&arena);
    return due;
}

/* After the last segment, whose steps they continue. Takes the reference to `pages`. */
static bool replay_deferred(struct replayer *replayer, json_t *pages, const char *counter)
{
    bool ok = true;
    json_array_clear(replayer->applied);
    for (size_t i = 0; ok && i < json_array_size(pages); i++) {
        ok = replay_page(replayer, json_array_get(pages, i), counter);
    }
    json_decref(pages);
    return ok;
}

static bool replay_records(struct replayer *replayer, struct segment *segment,
                           const struct replay_pass *pass)
{
    bool ok = true;
    segment_rewind(segment);
    for (json_t *record; ok && (record = segment_next(segment)) != NULL;
         json_decref(record)) {
        json_t *value = json_object_get(record, pass->record);
        if (value != NULL && pass->feed == NULL) {
            ok = (strcmp(pass->record, "sku") == 0 ? replay_sku
                                                   : replay_location)(replayer, value);
        } else if (value != NULL && field_is(record, "feed", pass->feed)) {
            json_t *page = replay_sift(replayer, pass->feed, value);
            ok = replay_page(replayer, page, pass->counter);
            json_decref(page);
        }
    }
    return ok &&
           (feof(segment->file) ||
            replay_gap(replayer,
                       json_string("the copy of a segment in /tmp cannot be read")));
}

/* --- Segments -------------------------------------------------------------------------------- */

static bool replay_segment(struct replayer *replayer, struct segment_reading *reading,
                           size_t place, struct segment *segment)
{
    const struct segment_name *name = &reading->list->names[place];
    char text[BACKUP_NAME_BYTES];
    struct problem problem;
    json_t *position;
    size_t i;
    if (segment_reading_fetch(reading, place, segment, &problem) != STATUS_OK) {
        return replay_gap(replayer, json_string(problem.message));
    }
    const json_t *summary = segment->summary;
    bool ok = positions_reach(replayer->applied, json_object_get(summary, "from")) ||
              replay_gap(replayer, json_sprintf("changes before %s are missing",
                                                segment_name_format(name, text)));
    replayer->follows_backup = name->time_ms >= replayer->backup_ms;
    replayer->step = (uint64_t)name->time_ms << REPLAY_STEP_BITS;
    for (i = 0; ok && i < sizeof replay_passes / sizeof *replay_passes; i++) {
        ok = replay_records(replayer, segment, &replay_passes[i]);
    }
    json_array_foreach(json_object_get(summary, "to"), i, position)
    {
        positions_advance(replayer->applied, position);
    }
    json_object_update(replayer->revoked_keys, json_object_get(summary, "revoked_keys"));
    if (field_number(summary, "complete_ms") > replayer->complete_ms) {
        replayer->complete_ms = field_number(summary, "complete_ms");
    }
    unmatched_movements_expire(replayer->unmatched, replayer->complete_ms);
    replay_count(replayer, "segments", 1);
    return ok;
}

/* Leaves only the segments that may continue the backup. */
static bool replay_choose(struct replayer *replayer, struct segment_list *list,
                          uint64_t timeline)
{
    const int64_t backup_ms = replayer->backup_ms;
    bool found = false, superseded = false;
    size_t kept = 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct segment_name name = list->names[i];
        if (name.partial) {
            continue;
        }
        found = found || name.timeline == timeline;
        superseded = name.timeline != timeline && name.time_ms > backup_ms;
        if (name.timeline == timeline && name.time_ms >= backup_ms - SEGMENT_OVERLAP_MS) {
            list->names[kept++] = name;
        }
    }
    list->count = kept;
    return (found ||
            replay_gap(
                replayer,
                json_string("this location has no journal of the restored backup"))) &&
           (!superseded ||
            replay_gap(
                replayer,
                json_string("a cluster that was restored earlier has written a later "
                            "journal, which continues only its own backups")));
}

static bool replay_keys(struct replayer *replayer)
{
    json_t *response;
    bool ok = replay_call(replayer, "KeyService/ListKeys", json_object(), &response);
    const json_t *keys = json_object_get(response, "keys");
    for (size_t i = 0; ok && i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        const char *id = field_text(key, "key_id");
        if (json_object_get(key, "revoke_time") == NULL &&
            json_object_get(replayer->revoked_keys, id) != NULL) {
            ok = replay_call(replayer, "KeyService/RevokeKey",
                             json_pack("{s:s}", "key_id", id), NULL);
            replay_count(replayer, "revoked_keys", 1);
        }
    }
    json_decref(response);
    return ok;
}

static bool replay_all(struct replayer *replayer, const json_t *state)
{
    const json_t *journal = json_object_get(state, "journal");
    struct segment_list list = {.store = (uint32_t)field_number(state, "store")};
    struct segment_reading reading = {.location = &replayer->location, .list = &list};
    struct progress progress;
    struct problem problem;
    replayer->applied = json_object_get(journal, "backup_positions");
    (void)text_time_ms(field_text(state, "backup_time"), &replayer->backup_ms);
    replayer->complete_ms = replayer->backup_ms;
    replayer->reported = segment_list(&replayer->location, &list, &problem) != STATUS_OK;
    if (replayer->reported) {
        cli_problem(replayer->cli, "%s", problem.message);
    }
    bool ok =
        !replayer->reported &&
        replay_choose(replayer, &list, backup_timeline(field_text(journal, "timeline")));
    progress_init(&progress, stderr, false);
    progress_begin(&progress, "replay", list.count, progress_now_us());
    progress.share_only = true;
    for (size_t i = 0; ok && i < list.count; i++) {
        struct segment segment = {0};
        ok = replay_segment(replayer, &reading, i, &segment);
        segment_close(&segment);
        progress_update(&progress, i + 1, progress_now_us());
    }
    segment_reading_close(&reading);
    free(list.names);
    output_time(replayer->shown, "complete_time", replayer->complete_ms);
    return ok &&
           replay_deferred(replayer, unmatched_movements_pages(replayer->unmatched),
                           "movements") &&
           replay_deferred(replayer, waiting_orders_pages(replayer->waiting),
                           "order_changes") &&
           replay_trackings(replayer) && replay_keys(replayer) &&
           replay_call(replayer, "BackupService/RecordJournal",
                       json_pack("{s:b, s:s}", "replayed", true, "timeline",
                                 field_text(state, "cluster_id")),
                       NULL);
}

enum command_exit cli_backup_replay(struct cli *cli)
{
    struct replayer replayer = {.cli = cli, .retry_ms = REPLAY_RETRY_MS};
    struct problem problem;
    json_t *state;
    if (!cli_option_duration(cli, "retry-for", &replayer.retry_ms) ||
        cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (location_parse(cli_argument(cli, 0), &replayer.location, &problem) != STATUS_OK) {
        return cli_usage(cli, "%s", problem.message);
    }
    if (!replay_call(&replayer, "BackupService/RecordJournal", json_object(), &state)) {
        return cli_failed(cli);
    }
    const bool pending = field_flag(json_object_get(state, "journal"), "replay_pending");
    replayer.revoked_keys = json_object();
    replayer.waiting = json_object();
    replayer.unmatched = json_object();
    replayer.trackings = json_object();
    replayer.shown = json_pack("{s:b, s:i, s:[], s:i}", "replayed", pending, "segments",
                               0, "gaps", "revoked_keys", 0);
    for (size_t i = 0; i < sizeof replay_passes / sizeof *replay_passes; i++) {
        replay_count(&replayer, replay_passes[i].counter, 0);
    }
    if (!pending) {
        fprintf(stderr, "this cluster awaits no journal, so nothing was replayed\n");
    }
    const bool ok = !pending || replay_all(&replayer, state);
    if (ok) {
        output_object(&cli->output, json_incref(replayer.shown));
    }
    json_decref(replayer.waiting);
    json_decref(replayer.unmatched);
    json_decref(replayer.trackings);
    json_decref(replayer.shown);
    json_decref(replayer.revoked_keys);
    json_decref(state);
    return ok ? COMMAND_OK : replayer.reported ? COMMAND_FAILED : cli_failed(cli);
}
