/* SPDX-License-Identifier: Apache-2.0 */
/* Reading a shard's stored rows in the order of their keys. */
#include "shard/inventory/state/walk.h"

#include "shard/inventory/inventory_private.h"

static enum status walk_between(const struct row_walk *walk, struct slice start,
                                struct slice end)
{
    struct store_cursor *cursor = NULL;
    const struct store_scan scan = {
        .start = start, .end = end, .uncached = !walk->short_range};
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

enum status walk_rows(const struct row_walk *walk, struct key_range range)
{
    struct buffer start = {0}, end = {0}, skip_start = {0}, skip_end = {0};
    key_bounds_range(KEY_TABLE_SKU, range, &start, &end);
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
    return status;
}
