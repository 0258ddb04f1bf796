/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An archive file has the log entries between two cuts, in frames (frames.h):
 *
 *     "SOUKARC" | version u8 | HEADER frame | PAGE frames | PRIVACY and REVOKED frames | END frame
 *
 *     HEADER   the previous cut and this one (archive_cut.h), each after its size
 *     PAGE     holds: first index varint | per entry: term varint, size varint, payload
 *              Pages come in the order of archive_walk.
 *     PRIVACY  a page of the privacy feed (shard/base/journal_page.h) from after the previous cut
 *     REVOKED  the ids of revoked API keys, one per line
 *
 * The first file of a chain has all that the feed keeps, and all revoked keys, for restores to before it.
 */
#ifndef SOUK_SHARD_BACKUP_ARCHIVE_FILE_H
#define SOUK_SHARD_BACKUP_ARCHIVE_FILE_H

#include "shard/backup/archive_cut.h"

struct archive_entry {
    uint64_t index;
    uint64_t term;
    struct slice payload;
};

/* Appends to the contents of a page. Entries are consecutive. */
void archive_page_add(struct buffer *contents, const struct archive_entry *entry);

/* IO, with errno set. backup_write_page, frames_write and backup_write_end follow. */
MUST_USE enum status archive_write_header(struct backup_writer *writer,
                                          const struct archive_cut *previous,
                                          const struct archive_cut *cut);

/* What to read of a file. A callback may be NULL, and a failure of one ends the reading. */
struct archive_visitor {
    uint64_t shard_id; /* whose entries `entry` gets */
    enum status (*entry)(void *context, const struct archive_entry *entry);
    enum status (*privacy)(void *context, struct slice page);
    enum status (*revoked)(void *context, struct slice key_ids);
    void *context;
    bool header_only;
    bool verifies; /* that the pages have exactly the entries between the cuts */
};

/* Zeroed at first. */
struct archive_summary {
    struct archive_cut previous;
    struct archive_cut cut;
    uint64_t bytes;
    uint64_t checksum; /* of all that was read */
};

/* Replaces the summary, whose cuts the callbacks may use. IO, CHECKSUM, VERSION, or a callback's status. */
MUST_USE enum status archive_read(const struct backup_stream *stream,
                                  const struct archive_visitor *visitor,
                                  struct archive_summary *summary,
                                  struct problem *problem);
void archive_summary_close(struct archive_summary *summary);

#endif
