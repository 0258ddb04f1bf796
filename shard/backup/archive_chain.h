/* SPDX-License-Identifier: Apache-2.0 */
/* The archive files in a local directory that continue one backup, up to a chosen time. */
#ifndef SOUK_SHARD_BACKUP_ARCHIVE_CHAIN_H
#define SOUK_SHARD_BACKUP_ARCHIVE_CHAIN_H

#include "shard/backup/archive_file.h"
#include "shard/backup/archive_name.h"

/* Zeroed at first. */
struct archive_chain {
    const char *dir;            /* borrowed */
    struct archive_names files; /* those to replay, then the later ones */
    size_t first;               /* the file in which the backup lies */
    size_t
        later; /* the first file after the restore point; `first` if that is the backup */
    struct archive_cut start; /* the last cut that the backup has */
    struct archive_cut end;   /* the restore point; empty if that is the backup */
    /* Set by archive_chain_verify. */
    uint64_t digest;
    uint64_t bytes;
    size_t damaged; /* the number of files that it has left out */
    int64_t
        privacy_until_ms; /* the later files have every privacy change up to this time */
};

/* Chooses among the names of the backup's timeline, and reads the headers that it needs.
 * SEQUENCE_GAP: the last cut up to `until_ms` does not continue the backup. */
MUST_USE enum status archive_chain_open(struct archive_chain *chain,
                                        const struct archive_names *names,
                                        const struct backup_header *backup,
                                        int64_t until_ms, struct problem *problem);
/* Appends the sorted files of ARCHIVE_LATER_DIRECTORY. */
void archive_chain_add_foreign(struct archive_chain *chain,
                               const struct archive_names *names);
/* Reads all files, and leaves out the damaged ones after the restore point. `progress` gets the number that are done. */
MUST_USE enum status archive_chain_verify(struct archive_chain *chain,
                                          const struct backup_header *backup,
                                          void (*progress)(void *context, size_t done),
                                          void *context, struct problem *problem);
/* As archive_read, of files.items[file]. NOT_FOUND too. */
MUST_USE enum status archive_chain_read(const struct archive_chain *chain, size_t file,
                                        const struct archive_visitor *visitor,
                                        struct archive_summary *summary,
                                        struct problem *problem);
void archive_chain_close(struct archive_chain *chain);

#endif
