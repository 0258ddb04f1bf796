/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks the checksums of RocksDB's table files and manifest and of log segments, as far as they were
 * written when they were listed.
 * It reads the disk, past the block cache and, where the file system allows, the page cache. It pins
 * nothing, so a file may be deleted or reused meanwhile: a failure counts only if the file is still
 * listed afterwards. Any thread.
 */
#ifndef SOUK_SHARD_STORAGE_SCRUB_H
#define SOUK_SHARD_STORAGE_SCRUB_H

#include "shard/base/buffer.h"
#include "shard/base/status.h"

struct log_store;
struct store;

enum {
    SCRUB_NAME_BYTES = 32,
};

enum scrub_kind {
    SCRUB_TABLE,
    SCRUB_MANIFEST,
    SCRUB_SEGMENT,
};

struct scrub_file {
    enum scrub_kind kind;
    char name[SCRUB_NAME_BYTES]; /* in its directory */
    uint64_t bytes;
    /* Of a segment. */
    uint64_t log_id;
    uint64_t sequence;
    uint64_t first_batch;
    uint64_t end_batch;
};

/* These append struct scrub_file. The store is from store_rocks_open, the log from segment_log_open. */
void scrub_list_tables(struct store *store, struct buffer *files);
/* Lists CURRENT instead, which then fails its check, if that does not name a manifest. */
void scrub_list_manifest(const char *directory, struct buffer *files);
void scrub_list_segments(struct log_store *log, struct buffer *files);

/* Called after each read, and may sleep. False cancels. */
typedef bool scrub_pacer(void *context, size_t bytes);

/*
 * CHECKSUM: damaged or unreadable. NOT_FOUND: missing. IO: it cannot
 * be opened now. CANCELLED. Takes memory for the file's largest block or batch.
 */
MUST_USE enum status scrub_check(const char *directory, const struct scrub_file *file,
                                 scrub_pacer *pace, void *context);

#endif
