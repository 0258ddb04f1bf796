/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What makes dated stock updates independent of their arrival order (feature level 2):
 *
 *     bucket = its newest value + the changes that occurred at that time or later
 *
 * So a level remembers when each bucket's value was true, and the changes since. An undated
 * update occurs at its log time. An undated value supersedes older values but never a change.
 *
 * From feature level 3 on a dated decrease is never refused. The bucket stops at 0, and the
 * history keeps the rest as its deficit, which later increases pay off first.
 *
 * The history is bounded. The newest LEVEL_HISTORY_EXACT changes are kept one by one; older
 * ones are summed into spans of about a quarter of their age. A value dated inside a span gets
 * the span's decreases but not its increases, so it errs towards less stock. Changes older
 * than LEVEL_HISTORY_KEEP_MS are dropped, and values from before them are superseded.
 */
#ifndef SOUK_SHARD_INVENTORY_LEVEL_HISTORY_H
#define SOUK_SHARD_INVENTORY_LEVEL_HISTORY_H

#include "shard/inventory/types.h"

struct buffer;
struct inventory;
struct level_row;

enum {
    LEVEL_HISTORY_EXACT = 128,
    LEVEL_HISTORY_KEEP_MS = 7 * 24 * 60 * 60 * 1000,
    /* A later time counts as this far ahead of log time. */
    LEVEL_HISTORY_AHEAD_MS = 10 * 60 * 1000,
    /* How far a till's time may lag log time, because of its clock or of rounding. */
    LEVEL_HISTORY_SKEW_MS = 60 * 1000,
};

/* In its stored form, which is several times smaller than an array. Freed with free(). */
struct level_history {
    int64_t last_ms; /* of the last record */
    uint32_t count;
    uint16_t size;
    uint16_t capacity;
    uint8_t bytes[];
};

/* Which values include an earlier change, while a command is applied. */
enum level_cover {
    COVER_DATED,
    /* Level 4, for recorded orders, which may be years old: an undated value was true at its log time. */
    COVER_ANY_VALUE,
    COVER_ALWAYS, /* the caller says that the level includes the change */
};

/* Does a dated value of the bucket include a change that occurred then? `level` may be NULL. */
bool level_history_covers(const struct inventory *inventory,
                          const struct level_row *level, enum stock_bucket bucket,
                          int64_t occurred_ms);
void level_history_change(struct inventory *inventory, struct level_row *level,
                          enum stock_bucket bucket, int64_t delta, int64_t occurred_ms);
/* Records a value and adds the changes since to it, which may take it below 0. False: it is
 * superseded. */
bool level_history_value(struct inventory *inventory, struct level_row *level,
                         enum stock_bucket bucket, int64_t occurred_ms, int64_t *value);
/* Level 5, before a change of on_hand is recorded. Until a level has a value, Souk does not know what it had before
 * its earliest receipt, so changes from then leave no deficit. Returns the units that this adds to the balance. */
int64_t level_history_forgive(struct inventory *inventory, struct level_row *level,
                              int64_t delta, int64_t occurred_ms, bool receipt);

/* `history` may be NULL. */
int64_t level_history_deficit(const struct level_history *history,
                              enum stock_bucket bucket);
void level_history_set_deficit(struct inventory *inventory, struct level_row *level,
                               enum stock_bucket bucket, int64_t deficit);
/* Appends the stored form with no time after `now_ms`. False: the bytes are no history. */
bool level_history_rewind(struct slice bytes, int64_t now_ms, struct buffer *out);
/* NULL: the bytes are no history. */
struct level_history *level_history_load(struct slice bytes);
/* Does nothing if the bytes are no history. */
void level_history_replace(struct inventory *inventory, struct level_row *level,
                           struct slice bytes);
size_t level_history_memory(const struct level_history *history);

#endif
