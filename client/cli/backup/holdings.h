/* SPDX-License-Identifier: Apache-2.0 */
/* What a location has: backups, archive files and journal segments, of one or more timelines. */
#ifndef SOUK_CLIENT_CLI_BACKUP_HOLDINGS_H
#define SOUK_CLIENT_CLI_BACKUP_HOLDINGS_H

#include "client/cli/backup/segment.h"
#include "shard/backup/archive_name.h"

/* Each list is sorted by time. */
struct holdings {
    struct location_listing backups;
    struct archive_names archive;
    struct segment_list journal;
    struct archive_names beginnings; /* only their times, stores and timelines */
};

/* Notes a restored cluster's first backup in an empty file, because pruning would hide when it began. */
MUST_USE enum status holdings_note_beginning(const struct location *location,
                                             const struct backup_name *first,
                                             struct problem *problem);

/* As location_list. Close the result whatever the status. */
MUST_USE enum status holdings_list(const struct location *location, const char *wanted,
                                   struct holdings *out, struct problem *problem);
void holdings_close(struct holdings *holdings);

/* --- Pure ---------------------------------------------------------------------------------- */

/* Drops what is dated after that time. */
void holdings_limit(struct holdings *holdings, int64_t as_of_ms);
/* Adds the archive files of the backup's timeline. */
void holdings_archive(const struct holdings *holdings, const struct backup_name *backup,
                      struct archive_names *out);
/* Whether a segment is of the backup's timeline. The name of a store's first cluster is in its segments,
 * but not in its backups. */
bool holdings_has_segment(const struct holdings *holdings,
                          const struct backup_name *backup,
                          const struct segment_name *segment);

/* The times of a timeline's files. */
struct timeline_span {
    int64_t first_ms; /* of its first backup */
    int64_t last_ms;
    int64_t archive_ms; /* of the newest file of each kind; 0: there is none */
    int64_t journal_ms;
};
struct timeline_span holdings_span(const struct holdings *holdings,
                                   const struct backup_name *backup);

/* Adds the archive files of the timelines that began after the backup's had ended, and ran beside no other. */
void holdings_successors(const struct holdings *holdings,
                         const struct backup_name *backup, struct archive_names *out);
/* The newest backup of another timeline of that store; NULL if there is none. */
const struct backup_name *holdings_other_timeline(const struct holdings *holdings,
                                                  const struct backup_name *backup);

struct backup_wish {
    bool has_timeline;
    uint64_t timeline;
    int64_t until_ms;
    int64_t now_ms;
    bool asks; /* refuses to choose between timelines that ran side by side */
};
/* The newest backup that fits; NULL if there is none. INVALID: it would have to guess. */
MUST_USE enum status holdings_choose(const struct holdings *holdings,
                                     const struct backup_wish *wish,
                                     const struct backup_name **out_backup,
                                     struct problem *problem);

#endif
