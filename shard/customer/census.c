/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How many actors have stored events and no row. A load counts them, and eviction and rebuilding keep the
 * number. But apply cannot tell a new actor from one that returns, nor what an erasure or a purge removes
 * from the store. After those, each replica counts again by itself, some rows with every flush.
 */
#include "shard/base/encode.h"
#include "shard/customer/customer_private.h"
#include "shard/storage/key.h"
#include "shard/storage/store.h"

enum {
    CENSUS_ROWS_MAX = 4096, /* looked at per flush */
};

static bool census_has_passed(const struct census *census, struct hash128 actor)
{
    return census->under_way && actor.high < census->next_hash;
}

void census_leave(struct census *census, struct hash128 actor)
{
    census->absent++;
    census->found += census_has_passed(census, actor);
}

void census_return(struct census *census, struct hash128 actor)
{
    census->absent -= census->absent > 0;
    census->found -= census->found > 0 && census_has_passed(census, actor);
}

void census_doubt(struct census *census)
{
    census->due = census->due || census->absent > 0;
}

static bool block_is_own(struct slice value)
{
    struct row_events_reader reader;
    struct row_event event;
    return row_events_open(&reader, value) == STATUS_OK &&
           row_events_next(&reader, &event) == STATUS_OK &&
           event.event.origin != CUSTOMER_ORIGIN_COPY;
}

/* Stops between two hashes. False: rows are left. */
static bool census_walk(struct customer_shard *shard, struct store_cursor *cursor)
{
    struct census *census = &shard->census;
    struct hash128 last = {0};
    struct key_state key;
    for (unsigned rows = 0; cursor->valid && key_parse_state(cursor->key, &key);
         store_cursor_next(cursor)) {
        bool stops = rows++ >= CENSUS_ROWS_MAX && key.hash != census->next_hash;
        census->next_hash = key.hash;
        if (stops) {
            return false;
        }
        if (key.kind != ROW_EVENTS || key.id.size != 16) {
            continue;
        }
        const struct hash128 actor = {key.hash, load_be64(key.id.data)};
        census->found +=
            !persona_same(actor, last) && customer_find(shard, actor) == NULL &&
            block_is_own(cursor->value) && !customer_erasure_pending(shard, actor);
        last = actor;
    }
    return true;
}

void census_continue(struct customer_shard *shard)
{
    struct census *census = &shard->census;
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    if (!census->under_way && !census->due) {
        return;
    }
    if (!census->under_way) {
        *census = (struct census){.absent = census->absent,
                                  .under_way = true,
                                  .next_hash = shard->options.range.first};
    }
    const struct key_range rest = {census->next_hash, shard->options.range.last + 1};
    key_bounds_range(KEY_TABLE_CUSTOMER, rest, &start, &end);
    const struct store_scan scan = {
        .start = buffer_slice(&start), .end = buffer_slice(&end), .uncached = true};
    if (store_cursor_open(shard->options.store, &scan, &cursor) == STATUS_OK &&
        census_walk(shard, cursor)) {
        bool complete = !cursor->valid && cursor->status == STATUS_OK;
        census->absent = complete ? census->found : census->absent;
        census->due = census->due || !complete;
        census->under_way = false;
    }
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
}
