/* SPDX-License-Identifier: Apache-2.0 */
/* souk backup list, verify and fetch. They need no server. */
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/archive_files.h"
#include "client/cli/backup/holdings.h"
#include "client/cli/backup/journal_check.h"
#include "client/cli/commands/cmd_backup.h"

enum {
    /* A journal that is this recent beside the archive was still running. An idle one stores every 5 minutes. */
    FETCH_JOURNAL_RUNS_MS = 6 * 60 * 1000,
};

#define FETCH_PARTIAL BACKUP_FILE_NAME BACKUP_PARTIAL

/* --- list ---------------------------------------------------------------------------------- */

static json_t *list_row(const struct holdings *holdings, const struct backup_entry *entry)
{
    const struct backup_name *backup = &entry->name;
    struct archive_names names = {0};
    char name[BACKUP_NAME_BYTES];
    backup_name_format(backup, name);
    holdings_archive(holdings, backup, &names);
    const struct archive_name *reach =
        archive_names_reach(&names, backup->created_ms, INT64_MAX);
    json_t *row = json_pack("{s:s}", "name", name);
    output_time(row, "create_time", backup->created_ms);
    json_object_set_new(row, "store", json_sprintf("%08x", backup->store));
    output_number(row, "bytes", (int64_t)entry->bytes);
    output_text(row, "timeline", timeline_format(backup->timeline).text);
    output_time(row, "restorable_until",
                reach != NULL ? reach->time_ms : backup->created_ms);
    archive_names_close(&names);
    return row;
}

enum command_exit cli_backup_list(struct cli *cli)
{
    static const struct output_column columns[] = {
        {"NAME", "name", false},
        {"CREATED", "create_time", false},
        {"STORE", "store", false},
        {"BYTES", "bytes", true},
        {"TIMELINE", "timeline", false},
        {"RESTORABLE UNTIL", "restorable_until", false},
        {NULL, NULL, false}};
    struct holdings holdings;
    struct location location;
    struct problem problem;
    if (!backup_location(cli, 0, &location)) {
        return COMMAND_USAGE;
    }
    if (holdings_list(&location, NULL, &holdings, &problem) != STATUS_OK) {
        holdings_close(&holdings);
        return cli_problem(cli, "%s", problem.message);
    }
    json_t *rows = json_array();
    for (size_t i = 0; i < holdings.backups.count; i++) {
        if (!holdings.backups.entries[i].name.partial) {
            json_array_append_new(rows,
                                  list_row(&holdings, &holdings.backups.entries[i]));
        }
    }
    output_rows(&cli->output, "backups", columns, rows, NULL);
    holdings_close(&holdings);
    return COMMAND_OK;
}

/* --- Choosing a backup and its archive ------------------------------------------------------- */

struct restore_point {
    struct cli *cli;
    struct location location;
    struct backup_wish wish;
    struct holdings holdings;
    char file[LOCATION_NAME_BYTES]; /* "" is the location itself */
    struct backup_name backup;      /* all 0 for a file with another kind of name */
    struct archive_names names;     /* of its timeline; empty: the backup stands alone */
    struct archive_names foreign;   /* of the timelines after it */
    struct backup_summary summary;
    struct archive_chain chain;
    struct problem problem;
};

static bool point_time_option(struct cli *cli, const char *name, int64_t now_ms,
                              int64_t *out_ms)
{
    const char *text = cli_option(cli, name);
    *out_ms = text == NULL ? INT64_MAX : now_ms;
    if (text != NULL && strcmp(text, "now") != 0 &&
        (!archive_time_parse(text, out_ms) || *out_ms > now_ms + ARCHIVE_SKEW_MS)) {
        cli_usage(
            cli,
            "--%s needs a past time with a zone, such as 2026-03-01T14:05:00Z, or now",
            name);
        return false;
    }
    return true;
}

/* False: it has said what is wrong. */
static bool point_read_options(struct restore_point *point, int64_t *out_as_of_ms)
{
    struct cli *cli = point->cli;
    const char *timeline = cli_option(cli, "timeline");
    struct timespec now;
    (void)timespec_get(&now, TIME_UTC);
    point->wish.now_ms = now.tv_sec * 1000 + now.tv_nsec / 1000 / 1000;
    point->wish.has_timeline = timeline != NULL;
    if (timeline != NULL && (cli_option(cli, "name") != NULL ||
                             !timeline_parse(timeline, &point->wish.timeline))) {
        cli_usage(cli, "--timeline needs a TIMELINE of souk backup list, and no --name");
        return false;
    }
    return backup_location(cli, 0, &point->location) &&
           point_time_option(cli, "until", point->wish.now_ms, &point->wish.until_ms) &&
           point_time_option(cli, "as-of", point->wish.now_ms, out_as_of_ms);
}

static enum status point_choose(struct restore_point *point, bool prefers_single,
                                int64_t as_of_ms)
{
    const char *wanted = cli_option(point->cli, "name");
    const struct location_listing *listing = &point->holdings.backups;
    const struct backup_name *newest = NULL;
    const bool narrowed = point->wish.has_timeline || point->wish.until_ms != INT64_MAX;
    TRY(holdings_list(&point->location, wanted, &point->holdings, &point->problem));
    holdings_limit(&point->holdings, as_of_ms);
    if (wanted != NULL) {
        (void)snprintf(point->file, sizeof point->file, "%s",
                       listing->has_wanted && !listing->is_file ? wanted : "");
    } else if (!listing->is_file) {
        if (!listing->has_single || !prefers_single || narrowed) {
            TRY(holdings_choose(&point->holdings, &point->wish, &newest,
                                &point->problem));
        }
        if (newest != NULL) {
            backup_name_format(newest, point->file);
        } else if (listing->has_single && !point->wish.has_timeline) {
            (void)snprintf(point->file, sizeof point->file, BACKUP_FILE_NAME);
        }
    }
    if (point->file[0] == '\0' && wanted == NULL && listing->count > 0 &&
        listing->entries[0].name.created_ms > point->wish.until_ms) {
        return problem_set(&point->problem, STATUS_NOT_FOUND, "",
                           "%.120s has no backup of that time; its oldest is from %s",
                           point->location.text,
                           archive_time_format(listing->entries[0].name.created_ms).text);
    }
    if (point->file[0] == '\0' && (!listing->is_file || wanted != NULL)) {
        return problem_set(&point->problem, STATUS_NOT_FOUND, "",
                           "%.100s has no backup%s%.60s; see souk backup list%s",
                           point->location.text,
                           wanted != NULL ? " named "
                           : narrowed     ? " of that time or timeline"
                                          : "",
                           wanted != NULL ? wanted : "",
                           point->location.remote != NULL && listing->count == 0
                               ? ", and check a crypt remote's password"
                               : "");
    }
    if (backup_name_parse(point->file, &point->backup)) {
        holdings_archive(&point->holdings, &point->backup, &point->names);
    } else {
        point->backup = (struct backup_name){0};
    }
    return STATUS_OK;
}

/* `dir` is that of archive_fetch. */
static enum status point_read_archive(struct restore_point *point, const char *dir)
{
    const struct archive_fetch fetch = {.location = &point->location,
                                        .names = &point->names,
                                        .foreign = &point->foreign,
                                        .backup = &point->summary.header,
                                        .until_ms = point->wish.until_ms,
                                        .dir = dir};
    if (fetch.backup->created_ms > fetch.until_ms) {
        return problem_set(&point->problem, STATUS_INVALID, "",
                           "the backup is from %s, which is after --until; choose an "
                           "earlier one",
                           archive_time_format(fetch.backup->created_ms).text);
    }
    return archive_files_fetch(&fetch, &point->chain, &point->problem);
}

static int64_t point_time_ms(const struct restore_point *point)
{
    return point->chain.end.shard_count > 0 ? point->chain.end.time_ms
                                            : point->summary.header.created_ms;
}

/* Closes the point. */
static enum command_exit point_show(struct restore_point *point, enum status status)
{
    const struct backup_summary *summary = &point->summary;
    if (status == STATUS_OK) {
        json_t *object = json_object();
        if (point->backup.created_ms != 0) {
            output_text(object, "name", point->file);
        }
        output_time(object, "create_time", summary->header.created_ms);
        output_number(object, "shards", (int64_t)summary->header.shard_count);
        output_number(object, "bytes", (int64_t)summary->bytes);
        output_number(object, "uncompressed_bytes", (int64_t)summary->row_bytes);
        if (point->names.count > 0 || point->wish.until_ms != INT64_MAX) {
            output_text(object, "timeline", timeline_format(point->backup.timeline).text);
            output_number(object, "archive_files",
                          (int64_t)(point->chain.files.count - point->chain.first));
            output_number(object, "archive_bytes", (int64_t)point->chain.bytes);
            output_time(object, "restore_time", point_time_ms(point));
            output_time(object, "privacy_time", point->chain.privacy_until_ms);
        }
        output_object(&point->cli->output, object);
    }
    backup_header_close(&point->summary.header);
    archive_chain_close(&point->chain);
    archive_names_close(&point->names);
    archive_names_close(&point->foreign);
    holdings_close(&point->holdings);
    return status == STATUS_OK ? COMMAND_OK
                               : cli_problem(point->cli, "%s", point->problem.message);
}

/* --- verify -------------------------------------------------------------------------------- */

/* A missing file also matters to the earlier backups, from which --until restores. */
static enum status verify_no_loss(struct restore_point *point)
{
    const bool named = cli_option(point->cli, "name") != NULL;
    const struct archive_name *after = archive_names_after_loss(
        &point->names, named ? point->backup.created_ms
                             : holdings_span(&point->holdings, &point->backup).first_ms);
    return after == NULL
               ? STATUS_OK
               : problem_set(
                     &point->problem, STATUS_SEQUENCE_GAP, "",
                     "the archive file of the cut at %s is missing; put it back. "
                     "Without it, a restore cannot reach the times from then to the "
                     "next backup",
                     archive_time_format(after->previous_ms).text);
}

static void verify_name_unread(const struct restore_point *point)
{
    size_t earlier = 0;
    for (size_t i = 0; point->names.count > 0 && i < point->holdings.backups.count; i++) {
        const struct backup_name *name = &point->holdings.backups.entries[i].name;
        earlier += !name->partial && backup_name_same_timeline(name, &point->backup) &&
                   name->created_ms < point->backup.created_ms;
    }
    if (earlier > 0 && cli_option(point->cli, "name") == NULL) {
        fprintf(stderr,
                "note: earlier backups are not read; verify the other %zu with --name\n",
                earlier);
    }
}

static enum status verify_location(struct restore_point *point)
{
    TRY(point_choose(point, true, INT64_MAX));
    TRY(backup_check(&point->location, point->file, NULL, NULL, &point->summary,
                     &point->problem));
    TRY(verify_no_loss(point));
    verify_name_unread(point);
    if (point->location.remote != NULL && access(location_scratch(), W_OK) != 0 &&
        point->names.count + point->holdings.journal.count > 0) {
        fprintf(stderr,
                "warning: the files after the backup were not read, because %s is not "
                "writable; set TMPDIR\n",
                location_scratch());
        point->names.count = 0;
        return STATUS_OK;
    }
    if (cli_option(point->cli, "name") !=
        NULL) { /* its chain may have ended before the newest began */
        const struct archive_name *reach =
            archive_names_reach(&point->names, point->backup.created_ms, INT64_MAX);
        point->names.count = reach != NULL ? (size_t)(reach - point->names.items) + 1 : 0;
    }
    TRY(point_read_archive(point, NULL));
    return journal_check(&point->location, &point->holdings, &point->backup,
                         &point->summary.header, &point->problem);
}

enum command_exit cli_backup_verify(struct cli *cli)
{
    struct restore_point point = {.cli = cli, .wish.until_ms = INT64_MAX};
    int64_t as_of_ms;
    if (strcmp(cli_argument(cli, 0), "-") != 0) {
        return point_read_options(&point, &as_of_ms)
                   ? point_show(&point, verify_location(&point))
                   : COMMAND_USAGE;
    }
    if (cli_option(cli, "name") != NULL || cli_option(cli, "timeline") != NULL) {
        return cli_usage(cli, "--%s chooses a backup in a location; leave it out with -",
                         cli_option(cli, "name") != NULL ? "name" : "timeline");
    }
    return point_show(&point,
                      backup_check(NULL, "", NULL, NULL, &point.summary, &point.problem));
}

/* --- fetch --------------------------------------------------------------------------------- */

/* Scripts that name a backup, or that replay a journal, expect the backup alone. */
static void fetch_decide_archive(struct restore_point *point)
{
    const struct timeline_span span = holdings_span(&point->holdings, &point->backup);
    const bool journal_runs = span.journal_ms > span.archive_ms - FETCH_JOURNAL_RUNS_MS &&
                              span.journal_ms > point->backup.created_ms;
    if (point->wish.until_ms == INT64_MAX && span.archive_ms > point->backup.created_ms &&
        (cli_option(point->cli, "name") != NULL || journal_runs)) {
        fprintf(
            stderr,
            "warning: this is the backup without its archive, because %s; add --until "
            "now to restore up to %s\n",
            journal_runs ? "it has a journal too" : "of --name",
            archive_time_format(span.archive_ms).text);
        point->names.count = 0;
    }
}

/* OK if `target` already has this very backup, undamaged. */
static enum status fetch_compare(struct restore_point *point,
                                 const struct location *target)
{
    struct backup_summary *summary = &point->summary;
    struct backup_name wanted = point->backup;
    TRY(backup_check(target, BACKUP_FILE_NAME, NULL, NULL, summary, &point->problem));
    const struct backup_name present = backup_name_of(&summary->header);
    if (wanted.created_ms == 0) {
        backup_header_close(&summary->header);
        TRY(backup_check(&point->location, point->file, NULL, NULL, summary,
                         &point->problem));
        wanted = backup_name_of(&summary->header);
    }
    return present.created_ms == wanted.created_ms && present.store == wanted.store
               ? STATUS_OK
               : problem_set(&point->problem, STATUS_ALREADY_EXISTS, "",
                             "%.200s already holds another backup; name a new directory",
                             target->text);
}

static enum status fetch_download(struct restore_point *point,
                                  const struct location *target)
{
    struct location_file file;
    TRY(location_open(target, FETCH_PARTIAL, true, &file, &point->problem));
    const enum status status = backup_check(&point->location, point->file, file.stream,
                                            NULL, &point->summary, &point->problem);
    if (status != STATUS_OK) {
        location_abort(&file);
        return status;
    }
    return location_finish(&file, &point->problem);
}

/* The later files are there for their privacy changes, so soukd has to know where to stop. That also holds
 * for the files of an earlier fetch into this directory. */
static enum status fetch_note_until(struct restore_point *point,
                                    const struct location *target)
{
    char path[PATH_MAX];
    const struct location directory = location_child(target, ARCHIVE_DIRECTORY, path);
    struct location_file file;
    struct stat found;
    const bool stops = point->wish.until_ms != INT64_MAX ||
                       (point->names.count == 0 && stat(path, &found) == 0);
    if (!stops) {
        return location_remove(&directory, ARCHIVE_UNTIL_NAME, &point->problem);
    }
    TRY(location_open(&directory, ARCHIVE_UNTIL_NAME, true, &file, &point->problem));
    (void)fprintf(file.stream, "%s\n", archive_time_format(point_time_ms(point)).text);
    return location_finish(&file, &point->problem);
}

static void fetch_warn_of_time(const struct restore_point *point)
{
    const struct archive_chain *chain = &point->chain;
    const struct backup_name *other =
        holdings_other_timeline(&point->holdings, &point->backup);
    const int64_t last_ms = holdings_span(&point->holdings, &point->backup).last_ms;
    if (other != NULL && !point->wish.has_timeline &&
        cli_option(point->cli, "name") == NULL) {
        fprintf(stderr,
                "warning: this is the timeline %s. The timeline %s wrote here until %s; "
                "if that is "
                "the real cluster's, choose it with --timeline\n",
                timeline_format(point->backup.timeline).text,
                timeline_format(other->timeline).text,
                archive_time_format(holdings_span(&point->holdings, other).last_ms).text);
    }
    if (point->wish.until_ms == INT64_MAX) {
        return;
    }
    const struct archive_name *next =
        chain->later < chain->files.count ? &chain->files.items[chain->later] : NULL;
    if (next != NULL && !next->foreign && next->previous_ms > point_time_ms(point) &&
        point->wish.until_ms > point_time_ms(point)) {
        fprintf(
            stderr,
            "warning: the archive has a gap from %s to %s, so this restores its start\n",
            archive_time_format(point_time_ms(point)).text,
            archive_time_format(next->previous_ms).text);
    }
    if (chain->damaged > 0) {
        fprintf(stderr, "warning: %zu later files are damaged and left out\n",
                chain->damaged);
    }
    if (last_ms > chain->privacy_until_ms ||
        (other != NULL && other->created_ms > chain->privacy_until_ms)) {
        fprintf(
            stderr,
            "warning: the files may lack erasures, withdrawals and key revocations from "
            "after %s; repeat them after the restore\n",
            archive_time_format(chain->privacy_until_ms).text);
    }
}

/* The backup gets its name last, so that an interrupted fetch cannot be restored. */
static enum status fetch_into(struct restore_point *point, const struct location *target)
{
    bool taken = false;
    fetch_decide_archive(point);
    if (point->wish.until_ms != INT64_MAX && !point->wish.has_timeline &&
        point->backup.created_ms != 0) {
        holdings_successors(&point->holdings, &point->backup, &point->foreign);
    }
    TRY(backup_probe(target, &taken, &point->problem));
    enum status status =
        taken ? fetch_compare(point, target) : fetch_download(point, target);
    status = status == STATUS_OK ? point_read_archive(point, target->text) : status;
    status = status == STATUS_OK ? fetch_note_until(point, target) : status;
    if (status != STATUS_OK) {
        location_discard(target, FETCH_PARTIAL);
        return status;
    }
    fetch_warn_of_time(point);
    return taken ? STATUS_OK
                 : location_rename(target, FETCH_PARTIAL, BACKUP_FILE_NAME,
                                   &point->problem);
}

enum command_exit cli_backup_fetch(struct cli *cli)
{
    struct restore_point point = {.cli = cli, .wish.asks = true};
    struct location target;
    int64_t as_of_ms;
    if (!point_read_options(&point, &as_of_ms) || !backup_location(cli, 1, &target)) {
        return COMMAND_USAGE;
    }
    if (target.remote != NULL) {
        return cli_usage(cli, "DIR is a local directory, for soukd --restore");
    }
    const enum status status = point_choose(&point, false, as_of_ms);
    return point_show(&point, status == STATUS_OK ? fetch_into(&point, &target) : status);
}
