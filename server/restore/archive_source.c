/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/archive_source.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>

#include "server/peer/peers.h"
#include "server/restore/later_privacy.h"
#include "server/runtime/system_clock.h"
#include "shard/base/log.h"
#include "shard/replica/archive_replay.h"

enum {
    SOURCE_PROGRESS_US = 5 * 1000 * 1000,
};

static bool source_progress_due(uint64_t *shown_us)
{
    const uint64_t now_us = system_clock_monotonic_us();
    const bool due = now_us - *shown_us >= SOURCE_PROGRESS_US;
    *shown_us = due ? now_us : *shown_us;
    return due;
}

/* --- Choosing the files -------------------------------------------------------------------- */

static enum status source_list(const char *dir, uint32_t store, struct archive_names *out,
                               struct problem *problem)
{
    const struct dirent *entry;
    struct archive_name name;
    DIR *listing = opendir(dir);
    if (listing == NULL) {
        return errno == ENOENT || errno == ENOTDIR
                   ? STATUS_OK
                   : problem_set(problem, STATUS_IO, "restore",
                                 "%.200s cannot be read: %s", dir, strerror(errno));
    }
    while ((entry = readdir(listing)) != NULL) {
        if (archive_name_parse(entry->d_name, &name) && name.store == store) {
            archive_names_add(out, &name);
        }
    }
    closedir(listing);
    archive_names_sort(out);
    return STATUS_OK;
}

static enum status source_choose(struct archive_source *source,
                                 const struct backup_header *backup, int64_t until_ms,
                                 struct archive_names *names, struct problem *problem)
{
    char later[sizeof source->dir + sizeof "/" ARCHIVE_LATER_DIRECTORY];
    TRY(source_list(source->dir, backup_header_store(backup), names, problem));
    for (size_t i = 1; i < names->count; i++) {
        if (names->items[i].timeline != names->items[0].timeline) {
            return problem_set(problem, STATUS_INVALID, "restore",
                               "%.140s has files of several timelines; restore a "
                               "directory that souk backup fetch has made",
                               source->dir);
        }
    }
    TRY(archive_chain_open(&source->chain, names, backup, until_ms, problem));
    names->count = 0;
    (void)snprintf(later, sizeof later, "%s/" ARCHIVE_LATER_DIRECTORY, source->dir);
    TRY(source_list(later, backup_header_store(backup), names, problem));
    archive_chain_add_foreign(&source->chain, names);
    return STATUS_OK;
}

static enum status source_until(struct archive_source *source, const char *until,
                                int64_t *out_ms, struct problem *problem)
{
    char path[sizeof source->dir + sizeof "/" ARCHIVE_UNTIL_NAME];
    char fetched[2 * ARCHIVE_TIME_BYTES] = "";
    (void)snprintf(path, sizeof path, "%s/" ARCHIVE_UNTIL_NAME, source->dir);
    FILE *file = until == NULL ? fopen(path, "re") : NULL;
    const bool unreadable =
        until == NULL && file == NULL && errno != ENOENT && errno != ENOTDIR;
    if (file != NULL) {
        fetched[fread(fetched, 1, sizeof fetched - 1, file)] = '\0';
        fetched[strcspn(fetched, "\n")] = '\0';
        (void)fclose(file);
    }
    *out_ms = INT64_MAX;
    source->has_until = until != NULL || file != NULL;
    if (until != NULL && (!archive_time_parse(until, out_ms) ||
                          *out_ms > system_clock_wall_ms() + ARCHIVE_SKEW_MS)) {
        return problem_set(
            problem, STATUS_INVALID, "until",
            "--until needs a past time with a zone, such as 2026-03-01T14:05:00Z");
    }
    return unreadable || (file != NULL && !archive_time_parse(fetched, out_ms))
               ? problem_set(problem, STATUS_CHECKSUM, "restore",
                             "%.160s cannot be read; name the time with --until", path)
               : STATUS_OK;
}

enum status archive_source_open(struct archive_source *source, const char *path,
                                const char *until, const struct backup_header *backup,
                                struct problem *problem)
{
    struct archive_names names = {0};
    int64_t until_ms;
    archive_chain_close(&source->chain);
    (void)snprintf(source->dir, sizeof source->dir, "%.*s/" ARCHIVE_DIRECTORY,
                   FILE_PATH_BYTES_MAX, path);
    source->chain.dir = source->dir;
    TRY(source_until(source, until, &until_ms, problem));
    if (backup->created_ms > until_ms) {
        return problem_set(problem, STATUS_INVALID, "until",
                           "the backup is from %s, which is after that time; get an "
                           "earlier one with souk backup fetch --until",
                           archive_time_format(backup->created_ms).text);
    }
    const enum status status = source_choose(source, backup, until_ms, &names, problem);
    archive_names_close(&names);
    return status;
}

static void source_verified(void *shown_us, size_t done)
{
    if (source_progress_due(shown_us)) {
        log_event(LOG_INFO, "verifying the archive", LOG_U64("files", done));
    }
}

enum status archive_source_verify(struct archive_source *source,
                                  const struct backup_header *backup,
                                  const struct settings *settings,
                                  struct problem *problem)
{
    const struct archive_cut *end = &source->chain.end;
    uint64_t shown_us = system_clock_monotonic_us();
    if (end->shard_count > 0 && end->settings_digest != peers_settings_digest(settings)) {
        return problem_set(
            problem, STATUS_INVALID, "restore",
            "the archive replays only with its cluster's values of "
            "request_id_memory_max_bytes, session_gap_s, session_items_max, "
            "virtual_buckets, bucket_sessions_max and walk_kinds; use that "
            "cluster's settings");
    }
    TRY(archive_chain_verify(&source->chain, backup, source_verified, &shown_us,
                             problem));
    if (source->chain.damaged > 0) {
        log_event(LOG_WARN,
                  "damaged archive files after the restored cut are left out, with their "
                  "erasures",
                  LOG_U64("files", source->chain.damaged));
    }
    return STATUS_OK;
}

/* --- Replaying ----------------------------------------------------------------------------- */

struct source_replay {
    const struct archive_chain *chain;
    struct staging *staging;
    struct archive_replay replay;
};

static bool source_wants(void *context, uint64_t shard_id)
{
    return staging_holds(((struct source_replay *)context)->staging, shard_id);
}

static enum status source_read(void *context, const struct archive_visitor *visitor)
{
    const struct source_replay *run = context;
    const struct archive_chain *chain = run->chain;
    struct archive_summary summary = {0};
    enum status status = STATUS_OK;
    for (size_t i = chain->first; status == STATUS_OK && i < chain->later; i++) {
        status = archive_chain_read(chain, i, visitor, &summary, run->staging->problem);
        if (source_progress_due(&run->staging->shown_us)) {
            log_event(LOG_INFO, "replaying the archive",
                      LOG_U64("shard", visitor->shard_id),
                      LOG_U64("files", i + 1 - chain->first),
                      LOG_U64("of", chain->later - chain->first));
        }
    }
    archive_summary_close(&summary);
    return status;
}

static enum status source_finish(void *context, struct replica *replica,
                                 const struct backup_shard *shard)
{
    const struct source_replay *run = context;
    return later_privacy_apply(run->chain, run->replay.backup, replica, shard,
                               run->staging->problem);
}

static void source_prepare(struct source_replay *run, const struct archive_source *source,
                           struct staging *staging)
{
    const struct archive_chain *chain = &source->chain;
    *run = (struct source_replay){
        .chain = chain,
        .staging = staging,
        .replay = {.store = staging->store,
                   .log = staging->log,
                   .settings = staging->settings,
                   .start = &chain->start,
                   .end = chain->end.shard_count > 0 ? &chain->end : NULL,
                   .problem = staging->problem,
                   .wants = source_wants,
                   .read = source_read,
                   .finish = source_finish,
                   .context = run}};
}

bool archive_source_needs(const struct archive_source *source, struct staging *staging,
                          uint64_t shard_id)
{
    struct source_replay run;
    source_prepare(&run, source, staging);
    return archive_replay_needs(&run.replay, shard_id);
}

enum status archive_source_replay(const struct archive_source *source,
                                  const struct backup_header *backup,
                                  struct staging *staging)
{
    struct source_replay run;
    source_prepare(&run, source, staging);
    run.replay.backup = backup;
    return source->chain.first < source->chain.files.count
               ? archive_replay_run(&run.replay)
               : STATUS_OK;
}
