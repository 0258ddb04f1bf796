/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk backup archive and forget-archive. The archiver keeps no state of its own: it resumes from the cut that
 * the cluster has recorded. So it simply exits at a lasting failure, and may be killed at any time.
 */
#include <errno.h>
#include <string.h>
#include <time.h>

#include "client/cli/backup/holdings.h"
#include "client/cli/backup/transfer.h"
#include "client/cli/commands/cmd_backup.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "shard/backup/archive_file.h"

enum {
    ARCHIVER_INTERVAL_MS = 15 * 1000,
    ARCHIVER_RETRY_MS = 2 * 60 * 1000,
    /* A node may learn of a split, or store a new replica's id, some seconds late. */
    ARCHIVER_PATIENCE = 5,
    ARCHIVER_PAUSE_MS = 1000,
};

struct archiver {
    struct cli *cli;
    struct location location;
    int64_t retry_ms;
    int64_t interval_ms;
    uint64_t due_us;
    struct archive_cut cut; /* the recorded one; empty: the archive has to begin */
    bool cut_has_file;
    bool restorable; /* a backup and the files lead up to that cut */
    /* Of the last round. A failure is `gap`, `problem` or else cli->error. */
    char gap[sizeof((struct souk_error *)NULL)->message];
    struct problem problem;
    struct buffer bytes;
    uint64_t file_bytes;
    int64_t pause_ms;
};

static void archiver_sleep(int64_t ms)
{
    (void)nanosleep(&(struct timespec){ms / 1000, ms % 1000 * 1000 * 1000}, NULL);
}

static bool archiver_call(struct archiver *archiver, const char *method, json_t *request,
                          json_t **out_response)
{
    return backup_call(archiver->cli, archiver->retry_ms, method, request, out_response);
}

static bool archiver_failed_with(const struct archiver *archiver, const char *reason)
{
    return strcmp(archiver->cli->error.reason, reason) == 0;
}

static bool archiver_note_gap(struct archiver *archiver, const char *why)
{
    (void)snprintf(archiver->gap, sizeof archiver->gap, "%s", why);
    return false;
}

static json_t *archiver_number(uint64_t number)
{
    return json_sprintf("%llu", (unsigned long long)number);
}

/* --- Cuts ---------------------------------------------------------------------------------- */

static bool archiver_decode(struct archiver *archiver, const json_t *message,
                            struct archive_cut *out_cut)
{
    if (archive_cut_decode(backup_bytes(message, "cut", &archiver->bytes), out_cut) ==
        STATUS_OK) {
        return true;
    }
    problem_set(&archiver->problem, STATUS_VERSION, "",
                "this souk cannot read the cluster's cuts; use the souk of the cluster's "
                "release");
    return false;
}

/* `out_request` is the RecordArchiveRequest for it. */
static bool archiver_take_cut(struct archiver *archiver, struct archive_cut *out_cut,
                              json_t **out_request)
{
    json_t *response;
    archiver->due_us = progress_now_us() + (uint64_t)archiver->interval_ms * 1000;
    if (!archiver_call(archiver, "BackupService/CutArchive", json_object(), &response)) {
        return false;
    }
    const bool decoded = archiver_decode(archiver, response, out_cut);
    archiver->pause_ms = field_number(response, "pause_ms");
    json_decref(*out_request);
    *out_request = json_pack("{s:s}", "cut", field_text(response, "cut"));
    json_decref(response);
    return decoded;
}

static bool archiver_take_next_cut(struct archiver *archiver, struct archive_cut *out_cut,
                                   json_t **out_request)
{
    for (unsigned attempt = 1; archiver_take_cut(archiver, out_cut, out_request);
         attempt++) {
        if (archive_cut_follows(out_cut, &archiver->cut)) {
            return true;
        }
        if (attempt == ARCHIVER_PATIENCE) {
            return archiver_note_gap(archiver,
                                     "the cluster has other settings, an earlier "
                                     "clock or other data than at the last cut");
        }
        archiver_sleep(ARCHIVER_PAUSE_MS);
    }
    return false;
}

/* --- One file ------------------------------------------------------------------------------ */

static bool archiver_wrote(struct archiver *archiver, enum status status)
{
    if (status != STATUS_OK) {
        problem_set(&archiver->problem, status, "", "cannot write to %.200s: %s",
                    archiver->location.remote != NULL ? location_scratch()
                                                      : archiver->location.text,
                    strerror(errno));
    }
    return status == STATUS_OK;
}

static bool archiver_read_page(struct archiver *archiver, const struct archive_span *span,
                               json_t **out_page)
{
    for (unsigned attempt = 1;; attempt++) {
        if (archiver_call(archiver, "BackupService/ReadArchive",
                          json_pack("{s:o, s:o, s:o, s:o, s:o}", "shard_id",
                                    archiver_number(span->shard_id), "first_index",
                                    archiver_number(span->first_index), "last_index",
                                    archiver_number(span->last_index), "last_term",
                                    archiver_number(span->last_term), "split_operation",
                                    archiver_number(span->retired_by)),
                          out_page)) {
            return true;
        }
        const bool compacted = archiver_failed_with(archiver, "RESUME_POINT_COMPACTED");
        if (compacted && attempt < ARCHIVER_PATIENCE) {
            archiver_sleep(ARCHIVER_PAUSE_MS);
        } else if (compacted || (archiver->retry_ms > 0 &&
                                 archiver_failed_with(archiver, "QUORUM_LOST"))) {
            return archiver_note_gap(archiver, archiver->cli->error.message);
        } else {
            return false;
        }
    }
}

static bool archiver_write_entries(struct archiver *archiver,
                                   const struct archive_cut *cut,
                                   struct backup_writer *writer)
{
    struct archive_walk walk = {.previous = &archiver->cut, .cut = cut};
    struct archive_span span;
    uint64_t shown_us = progress_now_us();
    bool ok = true;
    while (ok && archive_walk_peek(&walk, &span)) {
        json_t *page = NULL;
        ok = archiver_read_page(archiver, &span, &page) &&
             archiver_wrote(
                 archiver,
                 backup_write_page(writer, backup_bytes(page, "page", &archiver->bytes)));
        if (ok) {
            archive_walk_pass(&walk, field_unsigned(page, "last_index"),
                              span.retired_by != 0 && field_flag(page, "complete"));
        }
        json_decref(page);
        if (backup_progress_due(&shown_us)) {
            fprintf(stderr, "archive   %llu MiB written\n",
                    (unsigned long long)(writer->bytes >> 20));
        }
    }
    archive_walk_close(&walk);
    return ok;
}

static json_t *archiver_position(uint64_t first_hash, uint64_t last_hash,
                                 uint64_t log_index, uint32_t log_sub)
{
    return json_pack("{s:s, s:o, s:o, s:o, s:I}", "feed", "JOURNAL_FEED_PRIVACY",
                     "first_hash", archiver_number(first_hash), "last_hash",
                     archiver_number(last_hash), "log_index", archiver_number(log_index),
                     "log_sub", (json_int_t)log_sub);
}

/* Reads the privacy feed from a position, which it takes over, to its end. `writer` may be NULL. */
static bool archiver_read_privacy(struct archiver *archiver, json_t *from,
                                  struct backup_writer *writer)
{
    json_t *positions = json_pack("[o]", from), *read = NULL;
    bool ok = true;
    for (size_t i = 0; ok && i < json_array_size(positions); json_decref(read)) {
        ok = archiver_call(archiver, "BackupService/ReadJournal",
                           json_pack("{s:O}", "position", json_array_get(positions, i)),
                           &read);
        if (ok && writer != NULL && json_object_get(read, "page") != NULL) {
            ok = archiver_wrote(
                archiver, frames_write(writer, FRAME_PRIVACY,
                                       backup_bytes(read, "page", &archiver->bytes)));
        }
        json_array_set(positions, i, json_object_get(read, "next"));
        json_array_append(positions, json_object_get(read, "rest"));
        i += json_object_get(read, "complete_time") != NULL;
    }
    json_decref(positions);
    return ok;
}

static bool archiver_write_privacy(struct archiver *archiver,
                                   struct backup_writer *writer)
{
    const struct archive_cut *from = &archiver->cut;
    bool ok = true;
    for (size_t i = 0; ok && i < from->shard_count; i++) {
        const struct backup_shard *shard = &from->shards[i].at;
        if (shard->table == ARCHIVE_TABLE_CUSTOMER && from->shards[i].retired_by == 0) {
            ok = archiver_read_privacy(archiver,
                                       archiver_position(shard->range_start,
                                                         shard->range_end - 1,
                                                         shard->index + 1, 0),
                                       writer);
        }
    }
    return ok || !archiver_failed_with(archiver, "RESUME_POINT_COMPACTED")
               ? ok
               : archiver_note_gap(archiver, "the cluster no longer has the erasures and "
                                             "withdrawals since the last cut");
}

/* The privacy changes of a gap, or since a restore, as far as the cluster still has them. */
static bool archiver_write_earlier_privacy(struct archiver *archiver,
                                           struct backup_writer *writer)
{
    json_t *response = NULL, *key;
    size_t i;
    if (!archiver_read_privacy(archiver, archiver_position(0, UINT64_MAX, 0, UINT32_MAX),
                               writer) &&
        !archiver_failed_with(archiver, "RESUME_POINT_COMPACTED")) {
        return false;
    }
    if (!archiver_call(archiver, "KeyService/ListKeys", json_object(), &response)) {
        return false;
    }
    buffer_clear(&archiver->bytes);
    json_array_foreach(json_object_get(response, "keys"), i, key)
    {
        if (json_object_get(key, "revoke_time") != NULL) {
            buffer_append_slice(&archiver->bytes,
                                slice_from_string(field_text(key, "key_id")));
            buffer_append(&archiver->bytes, "\n", 1);
        }
    }
    json_decref(response);
    return archiver_wrote(
        archiver, frames_write(writer, FRAME_REVOKED, buffer_slice(&archiver->bytes)));
}

/* A remote gets the file under its name, because a bucket shows only whole objects and may forbid renaming. */
static bool archiver_store(struct archiver *archiver, const struct archive_cut *cut)
{
    char path[PATH_MAX], name[ARCHIVE_NAME_BYTES], written[LOCATION_NAME_BYTES];
    const struct location directory =
        location_child(&archiver->location, ARCHIVE_DIRECTORY, path);
    const bool renames = directory.remote == NULL;
    struct location_file file;
    archive_name_format(&(struct archive_name){.time_ms = cut->time_ms,
                                               .previous_ms = archiver->cut.time_ms,
                                               .store = cut->store,
                                               .timeline = cut->timeline,
                                               .first = !archiver->cut_has_file},
                        name);
    (void)snprintf(written, sizeof written, "%s%s", name, renames ? BACKUP_PARTIAL : "");
    if ((renames ? location_open(&directory, written, true, &file, &archiver->problem)
                 : location_open_spooled(&directory, written, &file,
                                         &archiver->problem)) != STATUS_OK) {
        return false;
    }
    struct backup_writer writer = {.file = file.stream};
    bool ok =
        archiver_wrote(archiver, archive_write_header(&writer, &archiver->cut, cut)) &&
        archiver_write_entries(archiver, cut, &writer) &&
        (archiver->cut_has_file || archiver_write_earlier_privacy(archiver, &writer)) &&
        archiver_write_privacy(archiver, &writer) &&
        archiver_wrote(archiver, backup_write_end(&writer));
    if (!ok) {
        location_abort(&file);
    }
    ok = ok && location_finish(&file, &archiver->problem) == STATUS_OK;
    ok = ok && (!renames || location_rename(&directory, written, name,
                                            &archiver->problem) == STATUS_OK);
    if (!ok && renames) {
        location_discard(&directory, written);
    }
    archiver->file_bytes = writer.bytes;
    return ok;
}

/* --- Rounds -------------------------------------------------------------------------------- */

/* Takes a cut, stores what leads to it unless the archive begins there, and records it. */
static bool archiver_round(struct archiver *archiver)
{
    const bool begins = archiver->cut.shard_count == 0;
    struct archive_cut cut = {0};
    json_t *request = NULL;
    archiver->gap[0] = '\0';
    archiver->problem.status = STATUS_OK;
    /* Reading the end of the privacy feed switches it on. */
    bool ok = begins ? archiver_read_privacy(
                           archiver, archiver_position(0, UINT64_MAX, 0, 0), NULL) &&
                           archiver_take_cut(archiver, &cut, &request)
                     : archiver_take_next_cut(archiver, &cut, &request) &&
                           archiver_store(archiver, &cut);
    if (ok) {
        json_object_set_new(request, "restorable", json_boolean(archiver->restorable));
        ok = archiver_call(archiver, "BackupService/RecordArchive", json_incref(request),
                           NULL);
    }
    if (ok) {
        archive_cut_copy(&archiver->cut, &cut);
        archiver->cut_has_file = !begins;
    }
    json_decref(request);
    archive_cut_close(&cut);
    return ok;
}

/* During the archiver's own backup. A failure can wait for the first round after that. */
static void archiver_meanwhile(void *context)
{
    struct archiver *archiver = context;
    const int64_t retry_ms = archiver->retry_ms;
    if (progress_now_us() >= archiver->due_us) {
        archiver->retry_ms = 0;
        (void)archiver_round(archiver);
        archiver->retry_ms = retry_ms;
        archiver->due_us = progress_now_us() + (uint64_t)archiver->interval_ms * 1000;
        souk_error_clear(&archiver->cli->error);
    }
}

static enum command_exit archiver_failed(struct archiver *archiver)
{
    if (archiver->gap[0] != '\0') {
        return cli_problem(archiver->cli,
                           "the archive lost its place again: %s. Raise "
                           "archive_log_max_bytes, or give the nodes more disk",
                           archiver->gap);
    }
    return archiver->problem.status != STATUS_OK
               ? cli_problem(archiver->cli, "%s", archiver->problem.message)
               : cli_failed(archiver->cli);
}

/* Files continue only a backup that was taken after their chain began. */
static enum command_exit archiver_make_restorable(struct archiver *archiver)
{
    struct cli *cli = archiver->cli;
    fprintf(stderr, "archive   beginning with a new backup\n");
    if (archiver->cut.shard_count == 0 && !archiver_round(archiver)) {
        return archiver_failed(archiver);
    }
    FILE *data = cli->output.data;
    cli->output.data = stderr;
    const enum command_exit result =
        backup_run(cli, &(struct backup_interlude){archiver_meanwhile, archiver});
    cli->output.data = data;
    archiver->restorable = result == COMMAND_OK;
    return result != COMMAND_OK || archiver_round(archiver) ? result
                                                            : archiver_failed(archiver);
}

static enum command_exit archiver_next(struct archiver *archiver)
{
    if (archiver->restorable) {
        if (archiver_round(archiver)) {
            return COMMAND_OK;
        }
        if (archiver->gap[0] == '\0') {
            return archiver_failed(archiver);
        }
        fprintf(stderr, "warning: the archive has a gap after %s: %s\n",
                archive_time_format(archiver->cut.time_ms).text, archiver->gap);
        archive_cut_close(&archiver->cut);
        archiver->restorable = false;
    }
    return archiver_make_restorable(archiver);
}

/* --- Starting ------------------------------------------------------------------------------ */

/* Keeps the recorded cut only if a backup and files in this location lead up to it. */
static void archiver_check_chain(struct archiver *archiver,
                                 const struct holdings *holdings)
{
    const struct backup_name own = {.store = archiver->cut.store,
                                    .timeline = archiver->cut.timeline};
    struct archive_names names = {0};
    holdings_archive(holdings, &own, &names);
    const struct archive_name *last = archive_names_until(&names, archiver->cut.time_ms);
    if (last != NULL && last->time_ms == archiver->cut.time_ms) {
        const int64_t start_ms = archive_names_start(&names, last)->previous_ms;
        for (size_t i = 0; i < holdings->backups.count; i++) {
            const struct backup_name *backup = &holdings->backups.entries[i].name;
            archiver->restorable |= !backup->partial && backup->created_ms >= start_ms &&
                                    backup_name_same_timeline(backup, &own);
        }
    }
    archiver->cut_has_file = archiver->restorable;
    if (!archiver->restorable) {
        archive_cut_close(&archiver->cut);
    }
    archive_names_close(&names);
}

/* The location comes first, so that the cluster records nothing for one that cannot be used. */
static bool archiver_resume(struct archiver *archiver)
{
    struct holdings holdings;
    json_t *state = NULL;
    const enum status status =
        holdings_list(&archiver->location, NULL, &holdings, &archiver->problem);
    archiver->problem.status = status == STATUS_NOT_FOUND ? STATUS_OK : status;
    bool ok =
        archiver->problem.status == STATUS_OK &&
        archiver_call(archiver, "BackupService/RecordArchive", json_object(), &state);
    if (ok && json_object_get(state, "archive") != NULL) {
        ok = archiver_decode(archiver, json_object_get(state, "archive"), &archiver->cut);
        archiver_check_chain(archiver, &holdings);
    }
    json_decref(state);
    holdings_close(&holdings);
    return ok;
}

static enum command_exit archiver_run(struct archiver *archiver)
{
    struct cli *cli = archiver->cli;
    enum command_exit result =
        archiver_resume(archiver) ? archiver_next(archiver) : archiver_failed(archiver);
    if (result == COMMAND_OK && !cli_switch(cli, "once")) {
        fprintf(stderr, "archive   stored up to %s, and continuing\n",
                archive_time_format(archiver->cut.time_ms).text);
    }
    for (uint64_t stored_us = progress_now_us();
         result == COMMAND_OK && !cli_switch(cli, "once");) {
        const uint64_t now_us = progress_now_us();
        archiver_sleep(
            archiver->due_us > now_us ? (int64_t)(archiver->due_us - now_us) / 1000 : 0);
        result = archiver_next(archiver);
        stored_us = result == COMMAND_OK ? progress_now_us() : stored_us;
        /* A location that fails is tried again with the next cut. */
        if (archiver->restorable && archiver->problem.status != STATUS_OK &&
            progress_now_us() - stored_us < (uint64_t)archiver->retry_ms * 1000) {
            result = COMMAND_OK;
        }
    }
    if (result == COMMAND_OK) {
        json_t *shown = json_object();
        output_time(shown, "restore_time", archiver->cut.time_ms);
        output_number(shown, "bytes", (int64_t)archiver->file_bytes);
        json_object_set_new(shown, "pause_ms", json_integer(archiver->pause_ms));
        output_object(&cli->output, shown);
    }
    return result;
}

enum command_exit cli_backup_archive(struct cli *cli)
{
    struct archiver archiver = {
        .cli = cli, .retry_ms = ARCHIVER_RETRY_MS, .interval_ms = ARCHIVER_INTERVAL_MS};
    if (!cli_option_duration(cli, "interval", &archiver.interval_ms) ||
        !cli_option_duration(cli, "retry-for", &archiver.retry_ms) ||
        !backup_scheduled_location(cli, &archiver.location) || cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (cli_switch(cli, "once") && cli_option(cli, "interval") != NULL) {
        return cli_usage(cli,
                         "--interval is the time between cuts; leave it out with --once");
    }
    const enum command_exit result = archiver_run(&archiver);
    archive_cut_close(&archiver.cut);
    buffer_close(&archiver.bytes);
    return result;
}

enum command_exit cli_backup_forget_archive(struct cli *cli)
{
    json_t *response = NULL;
    const enum command_exit result =
        cli_rpc(cli, "BackupService/RecordArchive", json_pack("{s:b}", "forget", true),
                &response);
    if (result == COMMAND_OK) {
        output_object(&cli->output, json_pack("{s:b}", "forgotten", true));
    }
    json_decref(response);
    return result;
}
