/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The names of archive files, and what they alone say about the chain. Pure.
 *
 *     1772330415123-1772330400087-1a2b3c4d-0000000000000000.archive
 *
 * These are the times of the cut and of the previous one, the store and the timeline. "-first" before the
 * dot says that the previous cut has no file. Two files can follow one cut, if an archiver stopped between
 * storing and recording; both are valid.
 */
#ifndef SOUK_SHARD_BACKUP_ARCHIVE_NAME_H
#define SOUK_SHARD_BACKUP_ARCHIVE_NAME_H

#include "shard/backup/archive_cut.h"

#define ARCHIVE_DIRECTORY "archive"
/* In that directory, after souk backup fetch --until: the time to restore. */
#define ARCHIVE_UNTIL_NAME "until"
/* In that directory too: the files of the timelines that followed, for their privacy changes. */
#define ARCHIVE_LATER_DIRECTORY "later"

enum {
    ARCHIVE_NAME_BYTES = 96,
    /* Another node's clock may have dated a backup, so its files begin this much earlier. */
    ARCHIVE_OVERLAP_MS = 60 * 1000,
    ARCHIVE_SKEW_MS =
        10 * 1000, /* a time to restore may be this far ahead of the clock */
    ARCHIVE_TIME_BYTES = sizeof "2026-03-01T14:05:00.123Z",
};

struct archive_name {
    int64_t time_ms;
    int64_t previous_ms;
    uint32_t store;
    uint64_t timeline;
    bool first;
    bool foreign; /* not in the name: it lies in ARCHIVE_LATER_DIRECTORY */
};

/* Zeroed at first. */
struct archive_names {
    struct archive_name *items;
    size_t count;
    size_t capacity;
};

struct archive_time {
    char text[ARCHIVE_TIME_BYTES];
};
struct archive_time archive_time_format(int64_t time_ms);
/* RFC 3339, also with a space for the T. A time without a zone could be an hour after the mistake. */
bool archive_time_parse(const char *text, int64_t *out_ms);

const char *archive_name_format(const struct archive_name *name,
                                char out[static ARCHIVE_NAME_BYTES]);
/* True only for what archive_name_format writes. */
bool archive_name_parse(const char *text, struct archive_name *out_name);

void archive_names_add(struct archive_names *names, const struct archive_name *name);
/* Oldest first. The functions below need sorted names of one timeline. */
void archive_names_sort(struct archive_names *names);
void archive_names_close(struct archive_names *names);

/* These return NULL if there is none. */
const struct archive_name *archive_names_until(const struct archive_names *names,
                                               int64_t until_ms);
const struct archive_name *archive_names_before(const struct archive_names *names,
                                                const struct archive_name *name);
/* The oldest file from which an unbroken chain leads to `name`. */
const struct archive_name *archive_names_start(const struct archive_names *names,
                                               const struct archive_name *name);
/* The newest file that an unbroken chain from that backup reaches, up to `until_ms`. */
const struct archive_name *archive_names_reach(const struct archive_names *names,
                                               int64_t backup_ms, int64_t until_ms);
/* A file after `since_ms` whose predecessor was stored, and is gone. */
const struct archive_name *archive_names_after_loss(const struct archive_names *names,
                                                    int64_t since_ms);

/* Adds the files that a restore of that backup needs, oldest first: the chain to the last cut up to
 * `until_ms`, and for their privacy changes all later ones. Returns the length of the chain. */
size_t archive_names_select(const struct archive_names *names, int64_t backup_ms,
                            int64_t until_ms, struct archive_names *out);

#endif
