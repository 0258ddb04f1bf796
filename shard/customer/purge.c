/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Event retention on disk. The log says before which time events may go. Each replica finds
 * them by itself, some with every flush, because blocks are cut by its own flushes. Only
 * blocks of runs that have left memory go, and no apply decision depends on those.
 */
#include "shard/base/encode.h"
#include "shard/customer/customer_private.h"
#include "shard/storage/key.h"
#include "shard/storage/store.h"

enum {
    PURGE_ROWS_MAX = 8192, /* looked at per flush */
};

/* The number of events in a block that is to go; else 0. */
static uint64_t purge_judge(const struct customer_shard *shard, struct slice key_bytes,
                            struct slice value, bool *out_copy)
{
    struct key_state key;
    struct row_events_reader reader;
    struct row_event event;
    uint64_t count = 0;
    if (!key_parse_state(key_bytes, &key) || key.kind != ROW_EVENTS ||
        key.id.size != 16) {
        return 0;
    }
    const struct customer_row *row =
        customer_find(shard, (struct hash128){key.hash, load_be64(key.id.data)});
    const uint64_t ordinal = load_be64(key.id.data + 8);
    const uint64_t run =
        row != NULL && row->event_count > 0 ? row->from_ordinal : UINT64_MAX;
    if (ordinal >= run || (row != NULL && !list_empty(&row->blocks))) {
        return 0;
    }
    enum status status = row_events_open(&reader, value);
    while (status == STATUS_OK &&
           (status = row_events_next(&reader, &event)) == STATUS_OK) {
        if (event.log_ms >= shard->trimmed.purge_before_ms) {
            return 0;
        }
        count++;
        *out_copy = event.event.origin == CUSTOMER_ORIGIN_COPY;
    }
    return status == STATUS_NOT_FOUND && ordinal + count <= run ? count : 0;
}

/* A mark goes once the horizon says the same, unless a newer one may be on its way to the store. */
static bool purge_judge_mark(const struct customer_shard *shard, struct slice key_bytes,
                             struct slice value)
{
    struct key_state key;
    struct row_mark mark;
    if (!key_parse_state(key_bytes, &key) || key.kind != ROW_MARK || key.id.size != 8 ||
        row_mark_decode(value, &mark) != STATUS_OK) {
        return false;
    }
    const struct customer_row *row =
        customer_find(shard, (struct hash128){key.hash, load_be64(key.id.data)});
    return mark.last_ms < shard->trimmed.purge_before_ms &&
           (row == NULL || row->event_count == 0) &&
           shard->eviction.marks_index <= shard->eviction.flushed_index;
}

void customer_purge(struct customer_shard *shard, struct store_batch *batch)
{
    struct buffer *resume = &shard->purge.key;
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    if (resume->size == 0 && shard->purge.before_ms == shard->trimmed.purge_before_ms) {
        return;
    }
    customer_key_bounds(shard, &start, &end);
    if (resume->size == 0) {
        shard->purge.before_ms = shard->trimmed.purge_before_ms;
    } else {
        buffer_clear(&start);
        buffer_append_slice(&start, buffer_slice(resume));
    }
    const struct store_scan scan = {
        .start = buffer_slice(&start), .end = buffer_slice(&end), .uncached = true};
    /* After a failure the next pass meets these rows again. */
    bool open = store_cursor_open(shard->options.store, &scan, &cursor) == STATUS_OK;
    for (unsigned rows = 0; open && cursor->valid && rows < PURGE_ROWS_MAX; rows++) {
        bool copy = false;
        uint64_t count = purge_judge(shard, cursor->key, cursor->value, &copy);
        if (count > 0 || purge_judge_mark(shard, cursor->key, cursor->value)) {
            store_batch_delete(batch, cursor->key);
            count = copy ? 0 : count < shard->events ? count : shard->events;
            shard->events -= count;
            shard->events_erased += count;
            census_doubt(&shard->census);
        }
        store_cursor_next(cursor);
    }
    buffer_clear(resume);
    if (open && cursor->valid) {
        buffer_append_slice(resume, cursor->key);
    }
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
}
