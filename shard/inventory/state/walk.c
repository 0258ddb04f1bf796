/* SPDX-License-Identifier: Apache-2.0 */
/* Reading a shard's stored rows in the order of their keys. */
#include "shard/inventory/state/walk.h"

#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

static enum status walk_between(const struct row_walk *walk, struct slice start,
                                struct slice end)
{
    struct store_cursor *cursor = NULL;
    const struct store_scan scan = {.start = start, .end = end, .uncached = true};
    enum status status = store_cursor_open(walk->store, &scan, &cursor);
    for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
        struct key_state key;
        status = key_parse_state(cursor->key, &key)
                     ? walk->visit(walk->context, &key, cursor)
                     : STATUS_CHECKSUM;
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    return status;
}

struct batch_row {
    uint64_t hash;
    struct slice key;
    struct slice value;
};

/* By key, and then by position in the batch. */
static int batch_row_compare(const void *left, const void *right)
{
    const struct batch_row *a = left, *b = right;
    if (a->hash != b->hash) {
        return a->hash < b->hash ? -1 : 1;
    }
    const int order = slice_compare(a->key, b->key);
    return order != 0 ? order : (a->key.data > b->key.data) - (a->key.data < b->key.data);
}

static enum status walk_batch(const struct row_walk *walk, struct key_range range)
{
    struct batch_row *rows = NULL;
    size_t count = 0, capacity = 0;
    struct store_change change;
    struct key_state key;
    enum status status = STATUS_OK;
    for (size_t at = 0; store_batch_next(walk->rows, &at, &change);) {
        const bool parsed = key_parse_state(change.key, &key);
        ASSERT(parsed && change.kind == STORE_PUT);
        if (key.hash != range.start && key_range_contains(range, key.hash)) {
            const struct batch_row row = {key.hash, change.key, change.value};
            MEMORY_APPEND(rows, count, capacity, row);
        }
    }
    if (count > 0) {
        qsort(rows, count, sizeof *rows, batch_row_compare);
    }
    for (size_t i = 0; i < count && status == STATUS_OK; i++) {
        const bool last = i + 1 == count || !slice_equal(rows[i].key, rows[i + 1].key);
        if (last && key_parse_state(rows[i].key, &key)) {
            status = walk->visit(
                walk->context, &key,
                &(struct store_cursor){.key = rows[i].key, .value = rows[i].value});
        }
    }
    free(rows);
    return status;
}

enum status walk_rows(const struct row_walk *walk, struct key_range range)
{
    struct buffer start = {0}, end = {0}, skip_start = {0}, skip_end = {0};
    key_bounds_range(KEY_TABLE_SKU,
                     walk->rows != NULL ? walk_one_hash(range.start) : range, &start,
                     &end);
    key_bounds_kind(KEY_TABLE_SKU, range.start, ROW_REDEMPTION_ARCHIVE, &skip_start,
                    &skip_end);
    enum status status =
        walk_between(walk, buffer_slice(&start), buffer_slice(&skip_start));
    if (status == STATUS_OK) {
        status = walk_between(walk, buffer_slice(&skip_end), buffer_slice(&end));
    }
    buffer_close(&start);
    buffer_close(&end);
    buffer_close(&skip_start);
    buffer_close(&skip_end);
    return status == STATUS_OK && walk->rows != NULL ? walk_batch(walk, range) : status;
}
