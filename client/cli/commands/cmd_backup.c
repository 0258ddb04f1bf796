/* SPDX-License-Identifier: Apache-2.0 */
/* souk backup create, run, list, verify and fetch */
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/segment.h"
#include "client/cli/backup/transfer.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "client/cli/core/text.h"

enum {
    BACKUP_RETRY_MS = 2 * 60 * 1000,
    BACKUP_SKEW_S = 3600,
};

static const char backup_partial[] = BACKUP_FILE_NAME BACKUP_PARTIAL;

/* False: it has said what is wrong. */
static bool backup_location(struct cli *cli, size_t argument,
                            struct location *out_location)
{
    struct problem problem;
    if (location_parse(cli_argument(cli, argument), out_location, &problem) !=
        STATUS_OK) {
        cli_usage(cli, "%s", problem.message);
        return false;
    }
    return true;
}

static enum command_exit backup_exit(struct cli *cli, enum status status,
                                     const struct problem *problem)
{
    return status == STATUS_OK ? COMMAND_OK : cli_problem(cli, "%s", problem->message);
}

/* Finds a wrong location before the cluster pauses. It need not exist yet. */
static enum status backup_probe(const struct location *location, bool *out_has_single,
                                struct problem *problem)
{
    struct location_listing listing;
    enum status status = location_list(location, NULL, &listing, problem);
    free(listing.entries);
    *out_has_single = listing.has_single;
    if (listing.is_file) {
        return problem_set(problem, STATUS_INVALID, "",
                           "cannot write %.200s: it is a file; name a directory",
                           location->text);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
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

/* Reads the upload back and renames it. The listing then has it. */
static enum status run_publish(const struct backup_job *job, const char *name,
                               struct location_listing *out_listing,
                               struct problem *problem)
{
    char partial[BACKUP_NAME_BYTES + sizeof BACKUP_PARTIAL];
    struct backup_summary summary;
    (void)snprintf(partial, sizeof partial, "%s" BACKUP_PARTIAL, name);
    enum status status = backup_check(job->location, partial, NULL, &summary, problem);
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
    TRY(location_rename(job->location, partial, name, problem));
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

/* A restored copy has the store of its original, and must not prune that one's backups. */
static bool run_is_alone(const struct backup_job *job,
                         const struct location_listing *listing, int64_t recorded_ms)
{
    for (size_t i = 0; recorded_ms != 0 && i < listing->count; i++) {
        const struct backup_name *other = &listing->entries[i].name;
        if (other->store == job->name.store && !other->partial &&
            other->created_ms > recorded_ms && other->created_ms < job->name.created_ms) {
            char name[BACKUP_NAME_BYTES];
            backup_name_format(other, name);
            (void)fprintf(stderr,
                          "warning: no backup was pruned, because this cluster has no "
                          "record of %s; if a "
                          "restored copy and its original both write here, give each its "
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
    enum status status = backup_check(location, name, NULL, &summary, &problem);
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
        if (location_remove(job->location, name, &problem) != STATUS_OK) {
            return cli_problem(
                job->cli,
                "the new backup is stored and verified, but %s could not be pruned: %s",
                name, problem.message);
        }
        json_array_append_new(pruned, json_string(name));
    }
    return COMMAND_OK;
}

static enum command_exit run_prune_journal(const struct backup_job *job,
                                           const struct location_listing *listing,
                                           json_t *shown)
{
    const struct backup_entry *oldest =
        listing->entries; /* the new backup is among them */
    struct problem problem;
    int64_t count = 0;
    while (oldest->pruned || oldest->name.partial ||
           oldest->name.store != job->name.store) {
        oldest++;
    }
    if (segment_prune(job->location, &oldest->name, &count, &problem) != STATUS_OK) {
        return cli_problem(job->cli,
                           "the new backup is stored and verified, but the journal could "
                           "not be pruned: %s",
                           problem.message);
    }
    if (count > 0) {
        output_number(shown, "pruned_segments", count);
    }
    return COMMAND_OK;
}

enum command_exit cli_backup_run(struct cli *cli)
{
    struct location location;
    struct backup_job job = {
        .cli = cli, .location = &location, .retry_ms = BACKUP_RETRY_MS};
    struct location_listing listing = {0};
    uint64_t started_us = progress_now_us();
    char name[BACKUP_NAME_BYTES];
    struct problem problem;
    int64_t keep = 0, recheck = LOCATION_ENTRIES_MAX;
    bool has_single;
    if (!backup_location(cli, 0, &location) ||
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
    /* Else "s3:bucket" would become a local directory, and count as a verified backup. */
    if (location.remote == NULL && location.text[strcspn(location.text, ":/")] == ':') {
        return cli_usage(cli, "write rclone:REMOTE:PATH for remote storage, or put ./ "
                              "before a directory whose name has a colon");
    }
    enum command_exit result =
        backup_exit(cli, backup_probe(&location, &has_single, &problem), &problem);
    result = result == COMMAND_OK ? backup_download(&job) : result;
    if (result != COMMAND_OK) {
        return result;
    }
    backup_name_format(&job.name, name);
    json_t *shown = json_pack("{s:s}", "name", name);
    output_time(shown, "create_time", job.name.created_ms);
    result = backup_exit(cli, run_publish(&job, name, &listing, &problem), &problem);
    if (result == COMMAND_OK && keep > 0 &&
        !run_is_alone(&job, &listing, run_last_recorded_ms(cli))) {
        retention.keep = 0;
    }
    result = result == COMMAND_OK ? run_record(&job, name, shown) : result;
    result = result == COMMAND_OK ? run_prune(&job, &listing, &retention, shown) : result;
    if (result == COMMAND_OK && retention.keep > 0) {
        result = run_prune_journal(&job, &listing, shown);
    }
    if (result == COMMAND_OK) {
        output_object(&cli->output,
                      json_incref(backup_job_shown(&job, shown, started_us)));
    }
    json_decref(shown);
    free(listing.entries);
    return result;
}

/* --- list, verify and fetch ------------------------------------------------------------- */

enum command_exit cli_backup_list(struct cli *cli)
{
    static const struct output_column columns[] = {{"NAME", "name", false},
                                                   {"CREATED", "create_time", false},
                                                   {"STORE", "store", false},
                                                   {"BYTES", "bytes", true},
                                                   {NULL, NULL, false}};
    struct location_listing listing;
    struct location location;
    struct problem problem;
    if (!backup_location(cli, 0, &location)) {
        return COMMAND_USAGE;
    }
    if (location_list(&location, NULL, &listing, &problem) != STATUS_OK) {
        return cli_problem(cli, "%s", problem.message);
    }
    json_t *rows = json_array();
    for (size_t i = 0; i < listing.count; i++) {
        const struct backup_entry *entry = &listing.entries[i];
        char name[BACKUP_NAME_BYTES];
        if (!entry->name.partial) {
            backup_name_format(&entry->name, name);
            json_t *row = json_pack("{s:s}", "name", name);
            output_time(row, "create_time", entry->name.created_ms);
            json_object_set_new(row, "store", json_sprintf("%08x", entry->name.store));
            output_number(row, "bytes", (int64_t)entry->bytes);
            json_array_append_new(rows, row);
        }
    }
    output_rows(&cli->output, "backups", columns, rows, NULL);
    free(listing.entries);
    return COMMAND_OK;
}

/* Refuses to guess: a cluster that lost its data may have backed up its emptiness since, and a wrong
 * clock makes an old backup the newest. Leaves `out` empty if there is no backup. */
static enum status backup_newest(const struct location_listing *listing,
                                 char out[static LOCATION_NAME_BYTES],
                                 struct problem *problem)
{
    const struct backup_name *newest = NULL;
    for (size_t i = listing->count; i-- > 0;) {
        const struct backup_name *name = &listing->entries[i].name;
        char other[BACKUP_NAME_BYTES];
        if (name->partial) {
            continue;
        }
        if (newest == NULL) {
            newest = name;
            backup_name_format(name, out);
        } else if (name->store != newest->store) {
            backup_name_format(name, other);
            return problem_set(problem, STATUS_INVALID, "",
                               "%.63s and %s are backups of different stores, and the "
                               "newer may be of an empty cluster; choose with --name",
                               out, other);
        }
    }
    if (newest != NULL && newest->created_ms / 1000 > time(NULL) + BACKUP_SKEW_S) {
        return problem_set(problem, STATUS_INVALID, "",
                           "%.63s is dated in the future, so it may not be the newest; "
                           "choose with --name",
                           out);
    }
    return STATUS_OK;
}

/* The file to read; "" is the location itself. */
static enum status backup_choose(struct cli *cli, const struct location *location,
                                 bool prefers_single,
                                 char out[static LOCATION_NAME_BYTES],
                                 struct problem *problem)
{
    const char *wanted = cli_option(cli, "name");
    struct location_listing listing;
    TRY(location_list(location, wanted, &listing, problem));
    enum status status = STATUS_OK;
    out[0] = '\0';
    if (wanted != NULL) {
        (void)snprintf(out, LOCATION_NAME_BYTES, "%s",
                       listing.has_wanted && !listing.is_file ? wanted : "");
    } else if (!listing.is_file) {
        if (!listing.has_single || !prefers_single) {
            status = backup_newest(&listing, out, problem);
        }
        if (out[0] == '\0' && listing.has_single) {
            (void)snprintf(out, LOCATION_NAME_BYTES, BACKUP_FILE_NAME);
        }
    }
    free(listing.entries);
    return out[0] != '\0' || (listing.is_file && wanted == NULL)
               ? status
               : problem_set(problem, STATUS_NOT_FOUND, "",
                             "%.120s has no backup%s%.60s; see souk backup list",
                             location->text, wanted != NULL ? " named " : "",
                             wanted != NULL ? wanted : "");
}

/* Closes the summary. */
static enum command_exit backup_show(struct cli *cli, enum status status,
                                     const char *name, struct backup_summary *summary,
                                     const struct problem *problem)
{
    struct backup_name parsed;
    if (status == STATUS_OK) {
        json_t *object = json_object();
        if (backup_name_parse(name, &parsed)) {
            output_text(object, "name", name);
        }
        output_time(object, "create_time", summary->header.created_ms);
        output_number(object, "shards", (int64_t)summary->header.shard_count);
        output_number(object, "bytes", (int64_t)summary->bytes);
        output_number(object, "uncompressed_bytes", (int64_t)summary->row_bytes);
        output_object(&cli->output, object);
    }
    backup_header_close(&summary->header);
    return backup_exit(cli, status, problem);
}

enum command_exit cli_backup_verify(struct cli *cli)
{
    bool piped = strcmp(cli_argument(cli, 0), "-") == 0;
    struct backup_summary summary = {0};
    char name[LOCATION_NAME_BYTES] = "";
    struct location location;
    struct problem problem;
    if (piped && cli_option(cli, "name") != NULL) {
        return cli_usage(cli,
                         "--name chooses a backup in a location; leave it out with -");
    }
    if (!piped && !backup_location(cli, 0, &location)) {
        return COMMAND_USAGE;
    }
    enum status status =
        piped ? STATUS_OK : backup_choose(cli, &location, true, name, &problem);
    if (status == STATUS_OK) {
        status = backup_check(piped ? NULL : &location, name, NULL, &summary, &problem);
    }
    return backup_show(cli, status, name, &summary, &problem);
}

/* OK if `target` already has this very backup, undamaged. */
static enum status fetch_compare(const struct location *source, const char *name,
                                 const struct location *target,
                                 struct backup_summary *out_summary,
                                 struct problem *problem)
{
    struct backup_name wanted;
    TRY(backup_check(target, BACKUP_FILE_NAME, NULL, out_summary, problem));
    const struct backup_name present = backup_name_of(&out_summary->header);
    if (!backup_name_parse(name, &wanted)) {
        backup_header_close(&out_summary->header);
        TRY(backup_check(source, name, NULL, out_summary, problem));
        wanted = backup_name_of(&out_summary->header);
    }
    return backup_same(&present, &wanted)
               ? STATUS_OK
               : problem_set(problem, STATUS_ALREADY_EXISTS, "",
                             "%.200s already holds another backup; name a new directory",
                             target->text);
}

static enum status fetch_into(const struct location *source, const char *name,
                              const struct location *target,
                              struct backup_summary *out_summary, struct problem *problem)
{
    struct location_file file;
    bool taken = false;
    TRY(backup_probe(target, &taken, problem));
    if (taken) {
        return fetch_compare(source, name, target, out_summary, problem);
    }
    TRY(location_open(target, backup_partial, true, &file, problem));
    enum status status = backup_check(source, name, file.stream, out_summary, problem);
    if (status == STATUS_OK) {
        status = location_finish(&file, problem);
    } else {
        location_abort(&file);
    }
    if (status != STATUS_OK) {
        location_discard(target, backup_partial);
        return status;
    }
    return location_rename(target, backup_partial, BACKUP_FILE_NAME, problem);
}

enum command_exit cli_backup_fetch(struct cli *cli)
{
    struct backup_summary summary = {0};
    char name[LOCATION_NAME_BYTES] = "";
    struct location source, target;
    struct problem problem;
    if (!backup_location(cli, 0, &source) || !backup_location(cli, 1, &target)) {
        return COMMAND_USAGE;
    }
    if (target.remote != NULL) {
        return cli_usage(cli, "DIR is a local directory, for soukd --restore");
    }
    enum status status = backup_choose(cli, &source, false, name, &problem);
    if (status == STATUS_OK) {
        status = fetch_into(&source, name, &target, &summary, &problem);
    }
    return backup_show(cli, status, name, &summary, &problem);
}
