/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The framing that backups and archive files share:
 *
 *     magic (7) | version u8 | frames
 *
 *     frame    kind u8 | size le32 | payload | checksum le64
 *     PAGE     shard id varint | one zstd frame
 *     END      empty, and the last
 *
 * Each checksum (XXH3-64 of the payload) is seeded with the previous checksum and the kind, so
 * a frame that is missing, repeated or out of order is detected. Any thread.
 */
#ifndef SOUK_SHARD_BACKUP_FRAMES_H
#define SOUK_SHARD_BACKUP_FRAMES_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "shard/base/buffer.h"
#include "shard/base/status.h"

enum {
    FRAME_MAGIC_BYTES = 7,
    BACKUP_FRAME_BYTES_MAX = 32 << 20, /* also of a page's contents, uncompressed */
};

/* Stored: do not renumber. */
enum frame_kind {
    FRAME_HEADER = 1,
    FRAME_PAGE = 2,
    FRAME_END = 3,
    FRAME_PRIVACY = 4,
    FRAME_REVOKED = 5,
};

/* Appends the payload of a PAGE. */
void backup_page_encode(uint64_t shard_id, struct slice contents, struct buffer *out);
/* 0: it is malformed. */
uint64_t backup_page_shard(struct slice payload);
/* Replaces `out`. False: it is malformed. */
MUST_USE bool backup_page_decode(struct slice payload, struct buffer *out);

/* Zeroed but for `file`. All of these return IO, with errno set. */
struct backup_writer {
    FILE *file;
    uint64_t checksum;
    uint64_t bytes;
};
MUST_USE enum status frames_write_start(struct backup_writer *writer, const char *magic,
                                        uint8_t version);
MUST_USE enum status frames_write(struct backup_writer *writer, enum frame_kind kind,
                                  struct slice payload);
MUST_USE enum status backup_write_page(struct backup_writer *writer,
                                       struct slice payload);
MUST_USE enum status backup_write_end(struct backup_writer *writer);

struct backup_stream {
    FILE *file;
    const char *name; /* for messages */
    FILE *copy; /* may be NULL; gets every byte that is read. Check it with ferror. */
};

/* Zeroed but for the first three. Close `payload`. The functions return IO or CHECKSUM. */
struct frame_reader {
    struct backup_stream stream;
    const char *remedy; /* for damage */
    struct problem *problem;
    uint64_t bytes;
    uint64_t checksum;
    uint64_t frame_at; /* the offset of the present frame */
    uint8_t kind;
    struct buffer payload;
};
MUST_USE enum status frames_read_start(struct frame_reader *reader, const char *magic,
                                       bool *out_matches, uint8_t *out_version);
/* After END, it also checks that nothing follows. */
MUST_USE enum status frames_read(struct frame_reader *reader);
/* Reports the present frame. */
MUST_USE enum status frames_damaged(const struct frame_reader *reader);

#endif
