/* SPDX-License-Identifier: Apache-2.0 */
/* souk backup create and run */
#include "client/cli/commands/cmd_backup.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/backup/archive_files.h"
#include "client/cli/backup/holdings.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "client/cli/core/text.h"

enum {
    BACKUP_RETRY_MS = 2 * 60 * 1000,
};

static const char backup_partial[] = BACKUP_FILE_NAME BACKUP_PARTIAL;

bool backup_location(struct cli *cli, size_t argument, struct location *out_location)
{
    struct problem problem;
    if (location_parse(cli_argument(cli, argument), out_location, &problem) !=
        STATUS_OK) {
        cli_usage(cli, "%s", problem.message);
        return false;
    }
    return true;
}

bool backup_scheduled_location(struct cli *cli, struct location *out_location)
{
    if (!backup_location(cli, 0, out_location)) {
        return false;
    }
    /* Else "s3:bucket" would become a local directory, and count as a verified backup. */
    if (out_location->remote == NULL &&
        out_location->text[strcspn(out_location->text, ":/")] == ':') {
        cli_usage(cli, "write rclone:REMOTE:PATH for remote storage, or put ./ "
                       "before a directory whose name has a colon");
        return false;
    }
    return true;
}

static enum command_exit backup_exit(struct cli *cli, enum status status,
                                     const struct problem *problem)
{
    return status == STATUS_OK ? COMMAND_OK : cli_problem(cli, "%s", problem->message);
}

static enum status backup_survey(const struct location *location,
                                 struct location_listing *out_listing,
                                 struct problem *problem)
{
    enum status status = location_list(location, NULL, out_listing, problem);
    if (out_listing->is_file) {
        return problem_set(problem, STATUS_INVALID, "",
                           "cannot write %.200s: it is a file; name a directory",
                           location->text);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status backup_probe(const struct location *location, bool *out_has_single,
                         struct problem *problem)
{
    struct location_listing listing;
    const enum status status = backup_survey(location, &listing, problem);
    free(listing.entries);
    *out_has_single = listing.has_single;
    return status;
}

static json_t *backup_job_shown(const struct backup_job *job, json_t *shown,
                                uint64_t started_us)
{
    output_number(shown, "shards", (int64_t)job->shards);
    output_number(shown, "bytes", (int64_t)job->bytes);
    json_object_set_new(shown, "pause_ms", json_integer(job->pause_ms));
    json_object_set_new(
        shown, "took_ms",
        json_integer((json_int_t)((progress_now_us() - started_us) / 1000)));
    output_number(shown, "attempts", job->attempts);
    return shown;
}

/* --- create ----------------------------------------------------------------------------- */

/* The file gets its name only when it is complete and stored. */
static enum command_exit create_in_location(struct backup_job *job)
{
    struct problem problem;
    bool taken = false;
    if (backup_probe(job->location, &taken, &problem) != STATUS_OK) {
        return cli_problem(job->cli, "%s", problem.message);
    }
    if (taken) {
        return cli_problem(job->cli, "%s already holds a backup; name a new directory",
                           job->location->text);
    }
    enum command_exit result = backup_download(job);
    return result != COMMAND_OK
               ? result
               : backup_exit(job->cli,
                             location_rename(job->location, backup_partial,
                                             BACKUP_FILE_NAME, &problem),
                             &problem);
}

enum command_exit cli_backup_create(struct cli *cli)
{
    struct backup_job job = {
        .cli = cli, .file_name = backup_partial, .retry_ms = BACKUP_RETRY_MS};
    uint64_t started_us = progress_now_us();
    bool piped = strcmp(cli_argument(cli, 0), "-") == 0;
    struct location location;
    if (!cli_option_duration(cli, "retry-for", &job.retry_ms) ||
        (!piped && !backup_location(cli, 0, &location))) {
        return COMMAND_USAGE;
    }
    if (piped && isatty(STDOUT_FILENO)) {
        return cli_usage(cli, "a backup is binary; redirect or pipe standard output");
    }
    job.location = piped ? NULL : &location;
    cli->output.data = piped ? stderr : cli->output.data;
    enum command_exit result = piped ? backup_download(&job) : create_in_location(&job);
    if (result == COMMAND_OK) {
        output_object(&cli->output, backup_job_shown(&job, json_object(), started_us));
    }
    return result;
}

/* --- run -------------------------------------------------------------------------------- */

static bool backup_same(const struct backup_name *a, const struct backup_name *b)
{
    return a->created_ms == b->created_ms && a->store == b->store &&
           a->partial == b->partial;
}

/* A remote that has a backup under both of its names forbids deleting, so each rename would leave a copy. */
static bool run_cannot_rename(const struct location_listing *listing)
{
    for (size_t i = 1; i < listing->count; i++) {
        if (listing->entries[i].name.created_ms ==
                listing->entries[i - 1].name.created_ms &&
            listing->entries[i].name.store == listing->entries[i - 1].name.store) {
            return true;
        }
    }
    return false;
}

/* Reads the upload back and renames it. The listing then has it. */
static enum status run_publish(const struct backup_job *job, const char *name,
                               struct location_listing *out_listing,
                               struct problem *problem)
{
    char partial[BACKUP_NAME_BYTES + sizeof BACKUP_PARTIAL];
    struct backup_summary summary;
    (void)snprintf(partial, sizeof partial, "%s%s", name,
                   job->skips_partial ? "" : BACKUP_PARTIAL);
    enum status status =
        backup_check(job->location, partial, NULL, job->interlude, &summary, problem);
    const struct backup_name stored = backup_name_of(&summary.header);
    backup_header_close(&summary.header);
    if (status == STATUS_CHECKSUM ||
        (status == STATUS_OK &&
         (!backup_same(&stored, &job->name) || summary.bytes != job->bytes))) {
        status = problem_set(
            problem, STATUS_CHECKSUM, "",
            "%.120s returned other bytes than were written to it; check that storage",
            job->location->text);
    }
    if (status != STATUS_OK) {
        location_discard(job->location, partial);
        return status;
    }
    TRY(job->skips_partial ? STATUS_OK
                           : location_rename(job->location, partial, name, problem));
    TRY(location_list(job->location, NULL, out_listing, problem));
    for (size_t i = 0; i < out_listing->count; i++) {
        if (backup_same(&out_listing->entries[i].name, &job->name) &&
            out_listing->entries[i].bytes == job->bytes) {
            return STATUS_OK;
        }
    }
    location_discard(job->location, name);
    return problem_set(
        problem, STATUS_IO, "",
        "%.120s does not list the new backup with its size; check that storage",
        job->location->text);
}

static void run_note_beginning(const struct backup_job *job,
                               const struct location_listing *listing)
{
    struct problem problem;
    size_t own = 0;
    for (size_t i = 0; i < listing->count; i++) {
        const struct backup_name *name = &listing->entries[i].name;
        own += !name->partial && backup_name_same_timeline(name, &job->name);
    }
    if (job->name.timeline != 0 && own == 1 &&
        holdings_note_beginning(job->location, &job->name, &problem) != STATUS_OK) {
        fprintf(stderr, "warning: %s\n", problem.message);
    }
}

static enum command_exit run_record(struct backup_job *job, const char *name,
                                    json_t *shown)
{
    struct cli *cli = job->cli;
    json_t *response = NULL;
    enum command_exit result;
    uint64_t started_us;
    do {
        started_us = progress_now_us();
        result = cli_rpc_try(cli, "BackupService/RecordBackup",
                             json_pack("{s:s, s:O}", "name", name, "create_time",
                                       json_object_get(shown, "create_time")),
                             &response);
    } while (result == COMMAND_FAILED && backup_retry(job, started_us));
    json_decref(response);
    json_object_set_new(shown, "recorded", json_boolean(result == COMMAND_OK));
    if (result == COMMAND_OK) {
        return result;
    }
    if (cli->error.code == SOUK_UNIMPLEMENTED ||
        strcmp(cli->error.reason, "UPGRADE_PENDING") == 0) {
        fprintf(
            stderr,
            "warning: the backup is verified but was not recorded in the cluster, which "
            "needs feature level 3; upgrade every node and run souk cluster finalize\n");
        souk_error_clear(&cli->error);
        return COMMAND_OK;
    }
    fprintf(stderr,
            "%s is stored and verified, but was not recorded; nothing was pruned\n",
            name);
    return cli_failed(cli);
}

/* The time of the last backup that the cluster has recorded or was restored from; 0: unknown. */
static int64_t run_last_recorded_ms(struct cli *cli)
{
    json_t *cluster = NULL;
    if (cli_rpc_try(cli, "ClusterService/GetCluster", json_object(), &cluster) !=
        COMMAND_OK) {
        souk_error_clear(&cli->error);
    }
    int64_t time_ms = 0;
    bool known = text_time_ms(
        field_text(json_object_get(cluster, "last_backup"), "create_time"), &time_ms);
    json_decref(cluster);
    return known ? time_ms : 0;
}

/* A copy of a cluster's disks has its timeline, and must not prune that one's backups. */
static bool run_is_alone(const struct backup_job *job,
                         const struct location_listing *listing, int64_t recorded_ms)
{
    for (size_t i = 0; recorded_ms != 0 && i < listing->count; i++) {
        const struct backup_name *other = &listing->entries[i].name;
        if (backup_name_same_timeline(other, &job->name) && !other->partial &&
            other->created_ms > recorded_ms && other->created_ms < job->name.created_ms) {
            char name[BACKUP_NAME_BYTES];
            backup_name_format(other, name);
            (void)fprintf(stderr,
                          "warning: no backup was pruned, because this cluster has no "
                          "record of %s; if a "
                          "copy and its original both write here, give each its "
                          "own location\n",
                          name);
            return false;
        }
    }
    return true;
}

static enum backup_health run_recheck(const struct location *location,
                                      const struct backup_name *listed)
{
    char name[BACKUP_NAME_BYTES];
    struct backup_summary summary;
    struct problem problem;
    backup_name_format(listed, name);
    enum status status = backup_check(location, name, NULL, NULL, &summary, &problem);
    const struct backup_name stored = backup_name_of(&summary.header);
    backup_header_close(&summary.header);
    if (status == STATUS_OK && !backup_same(&stored, listed)) {
        status = problem_set(&problem, STATUS_CHECKSUM, "",
                             "it was overwritten with another backup");
    }
    if (status == STATUS_OK) {
        return BACKUP_GOOD;
    }
    fprintf(stderr, "warning: %s does not count towards --keep: %s\n", name,
            problem.message);
    return status == STATUS_CHECKSUM ? BACKUP_DAMAGED : BACKUP_UNREADABLE;
}

static enum command_exit run_prune(const struct backup_job *job,
                                   struct location_listing *listing,
                                   const struct backup_retention *retention,
                                   json_t *shown)
{
    json_t *pruned = json_array(), *damaged = json_array(), *unreadable = json_array();
    struct backup_entry *entry;
    json_object_set_new(shown, "pruned", pruned);
    json_object_set_new(shown, "damaged", damaged);
    json_object_set_new(shown, "unreadable", unreadable);
    while ((entry = backup_entries_prune(listing->entries, listing->count, &job->name,
                                         retention)) != NULL) {
        entry->health = run_recheck(job->location, &entry->name);
    }
    for (size_t i = 0; i < listing->count; i++) {
        char name[BACKUP_NAME_BYTES];
        struct problem problem;
        entry = &listing->entries[i];
        backup_name_format(&entry->name, name);
        if (entry->health == BACKUP_DAMAGED || entry->health == BACKUP_UNREADABLE) {
            json_array_append_new(entry->health == BACKUP_DAMAGED ? damaged : unreadable,
                                  json_string(name));
        }
        if (!entry->pruned) {
            continue;
        }
        if (location_remove(job->location, name, &problem) == STATUS_OK) {
            json_array_append_new(pruned, json_string(name));
        } else if (retention->keep ==
                   0) { /* nobody asked for it, and the location may forbid it */
            fprintf(stderr, "warning: %s stays: %s\n", name, problem.message);
        } else {
            return cli_problem(
                job->cli,
                "the new backup is stored and verified, but %s could not be pruned: %s",
                name, problem.message);
        }
    }
    return COMMAND_OK;
}

static enum status run_prune_journal(const struct backup_job *job,
                                     const struct location_listing *listing,
                                     const struct backup_name *oldest, int64_t *out_count,
                                     struct problem *problem)
{
    struct holdings holdings = {.backups = *listing, .journal.store = oldest->store};
    struct segment_list *list = &holdings.journal;
    enum status status = segment_list(job->location, list, problem);
    size_t own = 0;
    for (size_t i = 0; i < list->count; i++) {
        if (holdings_has_segment(&holdings, oldest, &list->names[i])) {
            list->names[own++] = list->names[i];
        }
    }
    list->count = own;
    status = status == STATUS_OK
                 ? segment_prune(job->location, list, oldest, out_count, problem)
                 : status;
    free(list->names);
    return status;
}

static enum command_exit run_prune_changes(const struct backup_job *job,
                                           const struct location_listing *listing,
                                           json_t *shown)
{
    const struct backup_entry *oldest =
        listing->entries; /* the new backup is among them */
    struct problem problem;
    int64_t files = 0, segments = 0;
    while (oldest->pruned || oldest->name.partial ||
           !backup_name_same_timeline(&oldest->name, &job->name)) {
        oldest++;
    }
    const bool archive_pruned =
        archive_files_prune(job->location, &oldest->name, &files, &problem) == STATUS_OK;
    if (!archive_pruned || run_prune_journal(job, listing, &oldest->name, &segments,
                                             &problem) != STATUS_OK) {
        return cli_problem(job->cli,
                           "the new backup is stored and verified, but the %s could "
                           "not be pruned: %s",
                           archive_pruned ? "journal" : "archive", problem.message);
    }
    if (files > 0) {
        output_number(shown, "pruned_archive_files", files);
    }
    if (segments > 0) {
        output_number(shown, "pruned_segments", segments);
    }
    return COMMAND_OK;
}

enum command_exit backup_run(struct cli *cli, const struct backup_interlude *interlude)
{
    struct location location;
    struct backup_job job = {.cli = cli,
                             .location = &location,
                             .retry_ms = BACKUP_RETRY_MS,
                             .interlude = interlude};
    struct location_listing listing = {0};
    uint64_t started_us = progress_now_us();
    char name[BACKUP_NAME_BYTES];
    struct problem problem;
    int64_t keep = 0, recheck = LOCATION_ENTRIES_MAX;
    if (!backup_scheduled_location(cli, &location) ||
        !cli_option_number(cli, "keep", 1, LOCATION_ENTRIES_MAX, &keep) ||
        !cli_option_number(cli, "recheck", 1, LOCATION_ENTRIES_MAX, &recheck) ||
        !cli_option_duration(cli, "retry-for", &job.retry_ms)) {
        return COMMAND_USAGE;
    }
    if (keep == 0 && cli_option(cli, "recheck") != NULL) {
        return cli_usage(cli,
                         "--recheck limits the reading before pruning, and needs --keep");
    }
    struct backup_retention retention = {(size_t)keep, (size_t)recheck};
    enum command_exit result =
        backup_exit(cli, backup_survey(&location, &listing, &problem), &problem);
    job.skips_partial = location.remote != NULL && run_cannot_rename(&listing);
    free(listing.entries);
    listing = (struct location_listing){0};
    result = result == COMMAND_OK ? backup_download(&job) : result;
    if (result != COMMAND_OK) {
        return result;
    }
    backup_name_format(&job.name, name);
    json_t *shown = json_pack("{s:s}", "name", name);
    output_time(shown, "create_time", job.name.created_ms);
    result = backup_exit(cli, run_publish(&job, name, &listing, &problem), &problem);
    if (result == COMMAND_OK) {
        run_note_beginning(&job, &listing);
    }
    if (result == COMMAND_OK && keep > 0 &&
        !run_is_alone(&job, &listing, run_last_recorded_ms(cli))) {
        retention.keep = 0;
    }
    result = result == COMMAND_OK ? run_record(&job, name, shown) : result;
    result = result == COMMAND_OK ? run_prune(&job, &listing, &retention, shown) : result;
    if (result == COMMAND_OK && retention.keep > 0) {
        result = run_prune_changes(&job, &listing, shown);
    }
    if (result == COMMAND_OK) {
        output_object(&cli->output,
                      json_incref(backup_job_shown(&job, shown, started_us)));
    }
    json_decref(shown);
    free(listing.entries);
    return result;
}

enum command_exit cli_backup_run(struct cli *cli)
{
    return backup_run(cli, NULL);
}
