/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Feeds (streams, imports, batches and events) wait before the log, where a checkout can pass them. Only a
 * window of their bytes is unapplied at a time, and they keep their order. The host narrows the window while
 * checkouts arrive; a proposal then enters the log in pieces.
 *
 * A node resends a call after forward_timeout_ms, and its rows would then be reported as duplicates. So a
 * proposal that has not begun after half of that time is refused, and one that has begun is finished at once
 * a little later.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_BACKLOG_H
#define SOUK_SHARD_REPLICA_REPLICA_BACKLOG_H

#include "shard/replica/replica.h"

struct replica_backlog {
    struct list proposals;
    size_t narrow_bytes; /* 0: the window is wide */
    size_t used_bytes;
    bool in_pieces; /* a proposal has left the list with only some of its commands */
};

/* How long a proposal may wait to begin. */
uint64_t replica_backlog_wait_us(const struct settings *settings);

/* For the host: the narrow window, or 0 for the wide one. */
void replica_narrow_feeds(struct replica *replica, size_t window_bytes);
bool replica_has_feeds(const struct replica *replica);
/* Whether a checkout was applied since the last call. */
bool replica_take_checkout(struct replica *replica);

/* Takes an admitted proposal if it is of a feed. */
bool replica_backlog_add(struct replica *replica, struct replica_proposal *proposal);
/* Passes on what the window has room for, and refuses what has waited too long. */
void replica_backlog_advance(struct replica *replica, struct moment now);
/* For a proposal that has left replica->proposals. True: it waits here again, with its further commands. */
bool replica_backlog_resume(struct replica *replica, struct replica_proposal *proposal);
/* Moves all waiting proposals to replica->proposals, to be ended there. No piece may be under way. */
void replica_backlog_drain(struct replica *replica);

#endif
