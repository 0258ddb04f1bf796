/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader's walk over the evicted events in the store, from the highest actor down, at a bounded
 * cost. The store must have all evicted events. Private to this directory.
 */
#ifndef SOUK_SHARD_CUSTOMER_REBUILD_SCAN_H
#define SOUK_SHARD_CUSTOMER_REBUILD_SCAN_H

#include "shard/customer/customer_private.h"

struct rebuild_scan {
    struct hash128 position; /* the highest actor that is yet to come */
    bool ended;              /* none is */
    enum status status;      /* of the store */
    /* What was kept, newest first. Blocks are in `bytes`, one after the other. */
    struct customer_piece *pieces;
    uint32_t piece_count;
    struct buffer bytes;

    const struct customer_shard *shard;
    struct store_cursor *cursor;
    uint64_t cost;
    size_t bytes_max;
    size_t piece_capacity;
    struct row_event *events; /* of one block */
    size_t event_capacity;
    struct buffer block;
};

/* An actor with evicted events. The newest of them are the scan's last pieces. */
struct rebuild_found {
    struct hash128 actor;
    enum customer_value value;
    int64_t last_ms;
    uint64_t weight; /* that they add */
    bool more;       /* older ones did not fit, so the scan stays at this actor */
    uint32_t first_piece;
    size_t first_byte;
};

void rebuild_scan_open(struct rebuild_scan *scan, const struct customer_shard *shard,
                       struct hash128 position, size_t bytes_max);
void rebuild_scan_close(struct rebuild_scan *scan);
/* False at the end of the shard or of the step, and after a failure. */
bool rebuild_scan_next(struct rebuild_scan *scan, struct rebuild_found *out_found);
/* Takes back the pieces of the actor that was found last, and goes on below it. */
void rebuild_scan_reject(struct rebuild_scan *scan, const struct rebuild_found *found);
/* Moves the pieces into the arena, ascending. */
void rebuild_scan_take(const struct rebuild_scan *scan, struct arena *arena,
                       struct customer_restore *restore);

#endif
