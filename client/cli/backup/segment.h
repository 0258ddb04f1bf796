/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of the journal, in the subdirectory `journal` of a backup location:
 *
 *     1772330400123-1a2b3c4d-0f1e2d3c4b5a6978.journal     when it was complete, the store and the timeline
 *
 * Each line is a checksum, which is seeded with that of the line before, a space and a JSON record:
 *
 *     {"feed": ..., "page": ...}             of ReadJournal
 *     {"sku": ...}, {"location": ...}        what this and later segments may need
 *     {"from": [...], "to": [...], "complete_ms": ..., "revoked_keys": {...}}     the last line
 */
#ifndef SOUK_CLIENT_CLI_BACKUP_SEGMENT_H
#define SOUK_CLIENT_CLI_BACKUP_SEGMENT_H

#include <jansson.h>

#include "client/cli/backup/location.h"

enum {
    /* A replay begins this long before its backup, because clocks differ. Pruning keeps as much. */
    SEGMENT_OVERLAP_MS = 60 * 1000,
};

struct segment_name {
    int64_t time_ms;
    uint32_t store;
    uint64_t timeline; /* backup_timeline, also of a store's first cluster */
    bool partial;
};

struct segment_list {
    uint32_t store;
    bool any_store;
    struct segment_name *names; /* oldest first; the caller frees them */
    size_t count;
    size_t capacity;
};

/* A segment in a temporary file. Close it whatever a function returns. */
struct segment {
    FILE *file;
    uint64_t checksum;
    json_t *summary; /* the last line of one that was fetched */
};

const char *segment_name_format(const struct segment_name *name,
                                char out[static BACKUP_NAME_BYTES]);
/* Lists the segments of list->store. A location without a journal has none. IO. */
MUST_USE enum status segment_list(const struct location *location,
                                  struct segment_list *list, struct problem *problem);
/* Deletes those of the listed segments that neither this backup nor a later one needs. */
MUST_USE enum status segment_prune(const struct location *location,
                                   const struct segment_list *list,
                                   const struct backup_name *oldest, int64_t *out_count,
                                   struct problem *problem);

MUST_USE enum status segment_create(struct segment *segment, struct problem *problem);
/* Takes the reference to `record`. segment_store reports a failure. */
void segment_add(struct segment *segment, json_t *record);
/* The file gets its name once it has been read back. */
MUST_USE enum status segment_store(struct segment *segment,
                                   const struct location *location,
                                   struct segment_name name, struct problem *problem);
/* Downloads and checks it. CHECKSUM: it is damaged or truncated. NOT_FOUND, IO. */
MUST_USE enum status segment_fetch(struct segment *segment,
                                   const struct location *location,
                                   const struct segment_name *name,
                                   struct problem *problem);
/* Reads a list in order, and downloads a remote's segments in batches. Zeroed but for the first two. */
struct segment_reading {
    const struct location *location;
    const struct segment_list *list;
    struct location_copy copy;
    size_t copied; /* the end of the batch */
};
/* As segment_fetch, of list->names[place]. */
MUST_USE enum status segment_reading_fetch(struct segment_reading *reading, size_t place,
                                           struct segment *segment,
                                           struct problem *problem);
void segment_reading_close(struct segment_reading *reading);
void segment_rewind(struct segment *segment);
/* The caller owns the record. NULL at the end, and at a damaged line. */
json_t *segment_next(struct segment *segment);
void segment_close(struct segment *segment);

#endif
