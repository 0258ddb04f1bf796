/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/holdings.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"

#define HOLDINGS_BEGAN ".began"

enum {
    HOLDINGS_SKEW_MS = 3600 * 1000,
    /* A backup is dated before its pause, so it may have writes from this much later. */
    HOLDINGS_PAUSE_MS = 1000,
};

static void holdings_note_file(void *context, const char *text)
{
    struct holdings *holdings = context;
    const char *began = strstr(text, HOLDINGS_BEGAN);
    char stem[BACKUP_NAME_BYTES];
    struct archive_name name;
    struct backup_name first;
    if (archive_name_parse(text, &name)) {
        archive_names_add(&holdings->archive, &name);
    } else if (began != NULL) {
        (void)snprintf(stem, sizeof stem, "%.*s", (int)(began - text), text);
        if (backup_name_parse(stem, &first)) {
            name = (struct archive_name){.time_ms = first.created_ms,
                                         .store = first.store,
                                         .timeline = first.timeline};
            archive_names_add(&holdings->beginnings, &name);
        }
    }
}

enum status holdings_note_beginning(const struct location *location,
                                    const struct backup_name *first,
                                    struct problem *problem)
{
    char path[PATH_MAX], stem[BACKUP_NAME_BYTES], name[LOCATION_NAME_BYTES];
    const struct location archive = location_child(location, ARCHIVE_DIRECTORY, path);
    struct location_file file;
    backup_name_format(first, stem);
    (void)snprintf(name, sizeof name, "%s" HOLDINGS_BEGAN, stem);
    TRY(location_open(&archive, name, true, &file, problem));
    return location_finish(&file, problem);
}

enum status holdings_list(const struct location *location, const char *wanted,
                          struct holdings *out, struct problem *problem)
{
    char path[PATH_MAX];
    const struct location archive = location_child(location, ARCHIVE_DIRECTORY, path);
    *out = (struct holdings){.journal.any_store = true};
    TRY(location_list(location, wanted, &out->backups, problem));
    if (out->backups.is_file || out->backups.count == 0) {
        return STATUS_OK;
    }
    const enum status status = location_walk(&archive, holdings_note_file, out, problem);
    archive_names_sort(&out->archive);
    TRY(status == STATUS_NOT_FOUND ? STATUS_OK : status);
    return segment_list(location, &out->journal, problem);
}

void holdings_close(struct holdings *holdings)
{
    free(holdings->backups.entries);
    free(holdings->journal.names);
    archive_names_close(&holdings->archive);
    archive_names_close(&holdings->beginnings);
    *holdings = (struct holdings){0};
}

void holdings_limit(struct holdings *holdings, int64_t as_of_ms)
{
    struct location_listing *backups = &holdings->backups;
    struct archive_names *archive = &holdings->archive;
    struct segment_list *journal = &holdings->journal;
    while (backups->count > 0 &&
           backups->entries[backups->count - 1].name.created_ms > as_of_ms) {
        backups->count--;
    }
    while (archive->count > 0 && archive->items[archive->count - 1].time_ms > as_of_ms) {
        archive->count--;
    }
    while (journal->count > 0 && journal->names[journal->count - 1].time_ms > as_of_ms) {
        journal->count--;
    }
}

/* --- Timelines ----------------------------------------------------------------------------- */

void holdings_archive(const struct holdings *holdings, const struct backup_name *backup,
                      struct archive_names *out)
{
    for (size_t i = 0; i < holdings->archive.count; i++) {
        const struct archive_name *name = &holdings->archive.items[i];
        if (name->store == backup->store && name->timeline == backup->timeline) {
            archive_names_add(out, name);
        }
    }
}

bool holdings_has_segment(const struct holdings *holdings,
                          const struct backup_name *backup,
                          const struct segment_name *segment)
{
    bool restored = false;
    for (size_t i = 0; backup->timeline == 0 && !restored && i < holdings->backups.count;
         i++) {
        restored = holdings->backups.entries[i].name.timeline == segment->timeline;
    }
    return segment->store == backup->store &&
           (backup->timeline == 0 ? !restored : segment->timeline == backup->timeline);
}

struct timeline_span holdings_span(const struct holdings *holdings,
                                   const struct backup_name *backup)
{
    struct timeline_span span = {.first_ms = INT64_MAX};
    for (size_t i = 0; i < holdings->backups.count; i++) {
        const struct backup_name *name = &holdings->backups.entries[i].name;
        if (!name->partial && backup_name_same_timeline(name, backup)) {
            span.first_ms =
                name->created_ms < span.first_ms ? name->created_ms : span.first_ms;
            span.last_ms = name->created_ms;
        }
    }
    for (size_t i = 0; i < holdings->beginnings.count; i++) {
        const struct archive_name *name = &holdings->beginnings.items[i];
        if (name->store == backup->store && name->timeline == backup->timeline &&
            name->time_ms < span.first_ms) {
            span.first_ms = name->time_ms;
        }
    }
    for (size_t i = holdings->archive.count; span.archive_ms == 0 && i-- > 0;) {
        const struct archive_name *name = &holdings->archive.items[i];
        if (name->store == backup->store && name->timeline == backup->timeline) {
            span.archive_ms = name->time_ms;
        }
    }
    for (size_t i = holdings->journal.count; span.journal_ms == 0 && i-- > 0;) {
        if (holdings_has_segment(holdings, backup, &holdings->journal.names[i])) {
            span.journal_ms = holdings->journal.names[i].time_ms;
        }
    }
    span.last_ms = span.archive_ms > span.last_ms ? span.archive_ms : span.last_ms;
    span.last_ms = span.journal_ms > span.last_ms ? span.journal_ms : span.last_ms;
    return span;
}

static bool spans_overlap(struct timeline_span a, struct timeline_span b)
{
    return a.first_ms <= b.last_ms && b.first_ms <= a.last_ms;
}

/* The newest backup of each timeline of the store, newest first. Free it. */
static struct backup_name *holdings_timelines(const struct holdings *holdings,
                                              uint32_t store, size_t *out_count)
{
    struct backup_name *timelines =
        memory_alloc((holdings->backups.count + 1) * sizeof *timelines);
    *out_count = 0;
    for (size_t i = holdings->backups.count; i-- > 0;) {
        const struct backup_name *name = &holdings->backups.entries[i].name;
        bool skipped = name->partial || name->store != store;
        for (size_t k = 0; k < *out_count; k++) {
            skipped = skipped || timelines[k].timeline == name->timeline;
        }
        if (!skipped) {
            timelines[(*out_count)++] = *name;
        }
    }
    return timelines;
}

void holdings_successors(const struct holdings *holdings,
                         const struct backup_name *backup, struct archive_names *out)
{
    size_t count;
    struct backup_name *timelines = holdings_timelines(holdings, backup->store, &count);
    const int64_t ended_ms = holdings_span(holdings, backup).last_ms;
    for (size_t i = 0; i < count; i++) {
        const struct timeline_span span = holdings_span(holdings, &timelines[i]);
        bool follows = span.first_ms > ended_ms;
        for (size_t k = 0; follows && k < count; k++) {
            follows =
                k == i || !spans_overlap(span, holdings_span(holdings, &timelines[k]));
        }
        if (follows) {
            holdings_archive(holdings, &timelines[i], out);
        }
    }
    archive_names_sort(out);
    free(timelines);
}

const struct backup_name *holdings_other_timeline(const struct holdings *holdings,
                                                  const struct backup_name *backup)
{
    for (size_t i = holdings->backups.count; i-- > 0;) {
        const struct backup_name *name = &holdings->backups.entries[i].name;
        if (!name->partial && name->store == backup->store &&
            name->timeline != backup->timeline) {
            return name;
        }
    }
    return NULL;
}

/* --- Choosing ------------------------------------------------------------------------------ */

/* Just after a backup's time, an earlier backup is better if the archive reaches that time from it. */
static bool wish_admits(const struct holdings *holdings, const struct backup_wish *wish,
                        const struct backup_name *name)
{
    if (name->partial || (wish->has_timeline && name->timeline != wish->timeline) ||
        name->created_ms > wish->until_ms) {
        return false;
    }
    if (name->created_ms + HOLDINGS_PAUSE_MS <= wish->until_ms ||
        name->created_ms == wish->until_ms) {
        return true;
    }
    struct archive_names names = {0};
    bool earlier = false;
    holdings_archive(holdings, name, &names);
    const struct archive_name *last = archive_names_until(&names, wish->until_ms);
    for (size_t i = 0; last != NULL && i < holdings->backups.count; i++) {
        const struct backup_name *other = &holdings->backups.entries[i].name;
        earlier |= !other->partial && backup_name_same_timeline(other, name) &&
                   other->created_ms < name->created_ms &&
                   archive_names_reach(&names, other->created_ms, wish->until_ms) == last;
    }
    archive_names_close(&names);
    return !earlier;
}

static bool holdings_is_newest(const struct holdings *holdings,
                               const struct backup_wish *wish, size_t at)
{
    const struct backup_entry *entries = holdings->backups.entries;
    bool newest = wish_admits(holdings, wish, &entries[at].name);
    for (size_t i = at + 1; newest && i < holdings->backups.count; i++) {
        newest = !wish_admits(holdings, wish, &entries[i].name) ||
                 !backup_name_same_timeline(&entries[i].name, &entries[at].name);
    }
    return newest;
}

/* Keeps in `chosen` the timeline that has the latest files. */
static enum status holdings_compare(const struct holdings *holdings,
                                    const struct backup_wish *wish,
                                    const struct backup_name **chosen,
                                    const struct backup_name *other,
                                    struct problem *problem)
{
    char one_text[BACKUP_NAME_BYTES], other_text[BACKUP_NAME_BYTES];
    if (other->store != (*chosen)->store) {
        backup_name_format(*chosen, one_text);
        backup_name_format(other, other_text);
        return problem_set(problem, STATUS_INVALID, "",
                           "%.63s and %.63s are backups of different stores, and the "
                           "newer may be of an empty cluster; choose with --name",
                           one_text, other_text);
    }
    const struct timeline_span a = holdings_span(holdings, *chosen),
                               b = holdings_span(holdings, other);
    if (wish->asks && spans_overlap(a, b)) {
        return problem_set(problem, STATUS_INVALID, "",
                           "the timelines %s and %s ran side by side, so one may be a "
                           "drill; see souk backup list, and choose with --timeline",
                           timeline_format((*chosen)->timeline).text,
                           timeline_format(other->timeline).text);
    }
    *chosen = b.last_ms > a.last_ms ? other : *chosen;
    return STATUS_OK;
}

/* Refuses to guess: a cluster that lost its data may have backed up its emptiness since, and a wrong
 * clock makes an old backup the newest. */
enum status holdings_choose(const struct holdings *holdings,
                            const struct backup_wish *wish,
                            const struct backup_name **out_backup,
                            struct problem *problem)
{
    const struct backup_name *chosen = NULL;
    char text[BACKUP_NAME_BYTES];
    for (size_t i = holdings->backups.count; i-- > 0;) {
        const struct backup_name *name = &holdings->backups.entries[i].name;
        if (!holdings_is_newest(holdings, wish, i)) {
            continue;
        }
        if (chosen == NULL) {
            chosen = name;
        } else {
            TRY(holdings_compare(holdings, wish, &chosen, name, problem));
        }
    }
    *out_backup = chosen;
    if (chosen != NULL && chosen->created_ms > wish->now_ms + HOLDINGS_SKEW_MS) {
        backup_name_format(chosen, text);
        return problem_set(problem, STATUS_INVALID, "",
                           "%.63s is dated in the future, so it may not be the newest; "
                           "choose with --name",
                           text);
    }
    return STATUS_OK;
}
