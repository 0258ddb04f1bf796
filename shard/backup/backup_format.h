/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A backup is one byte stream:
 *
 *     "SOUKBAK" | version u8 | HEADER frame | PAGE frames | END frame
 *
 *     frame    kind u8 | size le32 | payload | checksum le64
 *     HEADER   pseudonym id (16) | hash seed le64 | time zigzag | shard count varint | shards
 *              in version 2 also: feature level varint | pseudonym secret (32)
 *              from feature level 4, only if it is set: splits by default u8
 *     shard    id varint | table u8 | range start le64, end le64 | index, term varint |
 *              log time zigzag
 *     PAGE     shard id varint | one zstd frame of rows (store_rows_add)
 *     END      empty
 *
 * Each checksum (XXH3-64 of the payload) is seeded with the previous checksum and the kind, so
 * a frame that is missing, repeated or out of order is detected. Any thread.
 */
#ifndef SOUK_SHARD_BACKUP_BACKUP_FORMAT_H
#define SOUK_SHARD_BACKUP_BACKUP_FORMAT_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "shard/base/buffer.h"
#include "shard/base/secret.h"
#include "shard/base/status.h"

/* Of the stream inside a backup directory. */
#define BACKUP_FILE_NAME "backup.souk"

enum {
    BACKUP_VERSION = 2, /* from feature level 3 on; else 1 */
    BACKUP_ID_BYTES = 16,
    BACKUP_SHARDS_MAX = 4096,
    BACKUP_FRAME_BYTES_MAX = 32 << 20, /* also of a page's rows, uncompressed */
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
/* Appends the payload of a PAGE. */
void backup_page_encode(uint64_t shard_id, struct slice rows, struct buffer *out);

/* Zeroed but for `file`. All of these answer IO, with errno set. */
struct backup_writer {
    FILE *file;
    uint64_t checksum;
    uint64_t bytes;
};
MUST_USE enum status backup_write_header(struct backup_writer *writer,
                                         struct slice payload);
MUST_USE enum status backup_write_page(struct backup_writer *writer,
                                       struct slice payload);
MUST_USE enum status backup_write_end(struct backup_writer *writer);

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

struct backup_stream {
    FILE *file;
    const char *name; /* for messages */
    FILE *copy; /* may be NULL; gets every byte that is read. Check it with ferror. */
};

/* As backup_read, from an open stream. */
MUST_USE enum status backup_read_stream(const struct backup_stream *stream,
                                        backup_page_visitor *visit, void *context,
                                        struct backup_summary *out_summary,
                                        struct problem *problem);

/* Tells stores apart, and stays the same across restores. */
uint32_t backup_header_store(const struct backup_header *header);

#endif
