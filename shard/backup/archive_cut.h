/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A cut is the log position of every shard at one moment. It is a restore point: the entries up to it are
 * what a power failure at that moment could have left. Backups are such cuts too, so all cuts of one
 * timeline are ordered. Pure.
 *
 *     version u8 | time zigzag | store le32 | timeline le64 | settings digest le64 | count varint | shards
 *     shard    as in a backup's header | parent, split operation, feature level: varints
 */
#ifndef SOUK_SHARD_BACKUP_ARCHIVE_CUT_H
#define SOUK_SHARD_BACKUP_ARCHIVE_CUT_H

#include "shard/backup/backup_format.h"

/* Values of backup_shard.table, for programs that have no store. */
enum {
    ARCHIVE_TABLE_CUSTOMER = 'c',
    ARCHIVE_TABLE_SKU = 's',
};

struct archive_shard {
    struct backup_shard at; /* a retired shard has no position */
    uint64_t parent_id;     /* 0: no split made it */
    uint64_t retired_by;    /* the operation that split it; 0: it serves */
    uint32_t feature_level; /* at that position */
};

struct archive_cut {
    int64_t time_ms;   /* it has what was acknowledged before, and nothing sent after */
    uint32_t store;    /* backup_header_store */
    uint64_t timeline; /* 0: the store's first cluster */
    uint64_t settings_digest;     /* of the settings that change what replicas store */
    struct archive_shard *shards; /* owned; ascending by id, so parents come first */
    size_t shard_count;           /* 0: there is no cut */
};

void archive_cut_encode(const struct archive_cut *cut, struct buffer *out);
/* Replaces `out`, which is empty after a failure. CHECKSUM, VERSION. */
MUST_USE enum status archive_cut_decode(struct slice bytes, struct archive_cut *out);
void archive_cut_copy(struct archive_cut *to, const struct archive_cut *from);
void archive_cut_close(struct archive_cut *cut);
bool archive_cut_equal(const struct archive_cut *a, const struct archive_cut *b);

/* These return NULL if there is none. */
const struct archive_shard *archive_cut_find(const struct archive_cut *cut,
                                             uint64_t shard_id);
/* The serving shard that owns the first key of `other`. */
const struct archive_shard *archive_cut_owner(const struct archive_cut *cut,
                                              const struct backup_shard *other);
/* The lower child of a retired shard, which the upper one follows. */
const struct archive_shard *archive_cut_children(const struct archive_cut *cut,
                                                 uint64_t parent_id);

/* Whether entries can lead from `previous` to `cut`. */
bool archive_cut_follows(const struct archive_cut *cut,
                         const struct archive_cut *previous);
/* Whether the cut has an entry that the backup lacks. */
bool archive_cut_exceeds(const struct archive_cut *cut,
                         const struct backup_header *backup);
/* The header that a backup at the cut would have. `backup` is an earlier one. */
void archive_cut_header(const struct archive_cut *cut, const struct backup_header *backup,
                        struct backup_header *out);

/* The entries of one shard that are still to come between two cuts. */
struct archive_span {
    uint64_t shard_id;
    uint64_t first_index;
    uint64_t last_index; /* these two are 0 for a retired shard */
    uint64_t last_term;
    uint64_t retired_by; /* the span ends with the entry that froze it for this split */
};

/* Goes through the spans in the order of an archive file. A child's log continues at its parent's freeze,
 * whose index only the parent's entries show. Zeroed, but for the two cuts, which it borrows. */
struct archive_walk {
    const struct archive_cut *previous;
    const struct archive_cut *cut;
    uint64_t *reached; /* by place in `cut`: the last index that was passed */
    size_t at;
};
/* False at the end. */
bool archive_walk_peek(struct archive_walk *walk, struct archive_span *out_span);
/* The span's entries through `index` are done. `frozen`: a retired shard has no more. */
void archive_walk_pass(struct archive_walk *walk, uint64_t index, bool frozen);
void archive_walk_close(struct archive_walk *walk);

#endif
