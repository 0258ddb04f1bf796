/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's log as the source of the archive. While the metadata group records a cut, the node keeps every
 * later entry readable, up to a limit. That includes the logs of replicas that have left or were split: a row
 * remembers whose each such log is.
 *
 * These functions use only the store and the log, so they need no replica and block no shard loop.
 */
#ifndef SOUK_SHARD_REPLICA_ARCHIVE_LOG_H
#define SOUK_SHARD_REPLICA_ARCHIVE_LOG_H

#include "shard/backup/archive_cut.h"
#include "shard/storage/log_store.h"
#include "shard/storage/store.h"

/* Holds the log from `cut` on, or not at all if that is empty, and drops the closed logs that it has passed.
 * Writes the store. */
MUST_USE enum status archive_log_hold(struct store *store, struct log_store *log,
                                      const struct archive_cut *cut, uint64_t max_bytes);

/* The same for the cut that this node's store has recorded. Call it before the log is first appended to,
 * and then every few seconds. If the store fails, the hold stays as it is. */
void archive_log_follow(struct store *store, struct log_store *log, uint64_t max_bytes);

struct closed_log {
    uint64_t replica_id;
    uint64_t shard_id;
    uint64_t committed; /* later entries may differ from the shard's */
};
/* If the log is held, adds the row to the batch that deletes or converts the replica, and returns true.
 * The caller must then not forget the replica's log. */
bool archive_log_keep_closed(struct log_store *log, const struct closed_log *closed,
                             struct store_batch *batch);
/* As log_store_keep, but it also keeps the closed logs. */
MUST_USE enum status archive_log_keep(struct store *store, struct log_store *log,
                                      const uint64_t *replica_ids, size_t count);

struct archive_page {
    struct buffer payload; /* of a PAGE frame */
    uint64_t last_index;
    bool complete; /* it ends the span */
};
/* The first entries of the span. RESUME_POINT_COMPACTED: this node lacks them, or does not know them to be
 * committed. Any thread. Close the payload whatever the status. */
MUST_USE enum status archive_log_read(struct store *store, struct log_store *log,
                                      const struct archive_span *span,
                                      struct archive_page *out_page);

#endif
