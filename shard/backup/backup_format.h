/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A backup is one byte stream of frames (frames.h):
 *
 *     "SOUKBAK" | version u8 | HEADER frame | PAGE frames | END frame
 *
 *     HEADER   pseudonym id (16) | hash seed le64 | time zigzag | shard count varint | shards
 *              in version 2 also: feature level varint | pseudonym secret (32)
 *              from feature level 4, only if it is set: splits by default u8
 *     shard    id varint | table u8 | range start le64, end le64 | index, term varint |
 *              log time zigzag
 *     PAGE     holds rows (store_rows_add)
 */
#ifndef SOUK_SHARD_BACKUP_BACKUP_FORMAT_H
#define SOUK_SHARD_BACKUP_BACKUP_FORMAT_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "shard/backup/frames.h"
#include "shard/base/buffer.h"
#include "shard/base/secret.h"
#include "shard/base/status.h"

/* Of the stream inside a backup directory. */
#define BACKUP_FILE_NAME "backup.souk"

enum {
    BACKUP_VERSION = 2, /* from feature level 3 on; else 1 */
    BACKUP_ID_BYTES = 16,
    BACKUP_SHARDS_MAX = 4096,
};

struct backup_shard {
    uint64_t shard_id;
    uint8_t table; /* enum key_table */
    uint64_t range_start;
    uint64_t range_end;
    uint64_t index; /* of the last log entry that the backup contains */
    uint64_t term;
    int64_t log_time_ms;
};

struct wire;
void backup_shard_wire(struct wire *wire, struct backup_shard *shard);

struct backup_header {
    uint32_t feature_level; /* 0 in version 1 */
    /* The key of customers' pseudonyms. If there is none, it derives from the next two. */
    struct secret pseudonym_secret;
    uint8_t pseudonym_id[BACKUP_ID_BYTES];
    uint64_t hash_seed;
    int64_t created_ms;
    bool
        splits_by_default; /* split_by_default of the store, which its shards no longer show */
    size_t shard_count;
    struct backup_shard *shards; /* owned */
};

void backup_header_encode(const struct backup_header *header, struct buffer *out);
/* CHECKSUM, VERSION. `header` is zeroed; close it whatever the result. */
MUST_USE enum status backup_header_decode(struct slice bytes,
                                          struct backup_header *header);
void backup_header_close(struct backup_header *header);
/* IO, with errno set. */
MUST_USE enum status backup_write_header(struct backup_writer *writer,
                                         struct slice payload);

struct backup_summary {
    struct backup_header header;
    uint64_t bytes;     /* of the stream, so far */
    uint64_t row_bytes; /* uncompressed */
};

/* Gets each page. The summary's header is complete by then. */
typedef enum status backup_page_visitor(void *context,
                                        const struct backup_summary *summary,
                                        const struct backup_shard *shard,
                                        struct slice rows);

/*
 * Reads and checks a whole backup, in constant memory. `path` is a backup directory, a file, or
 * "-" for standard input. NOT_FOUND, IO, CHECKSUM (damaged or truncated), VERSION, or what the
 * visitor answered. Close the summary's header whatever the result.
 */
MUST_USE enum status backup_read(const char *path, backup_page_visitor *visit,
                                 void *context, struct backup_summary *out_summary,
                                 struct problem *problem);

/* As backup_read, from an open stream. */
MUST_USE enum status backup_read_stream(const struct backup_stream *stream,
                                        backup_page_visitor *visit, void *context,
                                        struct backup_summary *out_summary,
                                        struct problem *problem);

/* Tells stores apart, and stays the same across restores. */
uint32_t backup_header_store(const struct backup_header *header);
/* Tells apart the clusters that were restored from one store. */
uint64_t backup_timeline(const char *cluster_id);

#endif
