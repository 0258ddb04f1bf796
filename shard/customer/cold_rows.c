/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/cold_rows.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/sorted.h"

enum {
    COLD_PAGE_BITS = 10,
    COLD_PAGES = 1 << COLD_PAGE_BITS,
    COLD_SLACK_PARTS = 8,
    COLD_SKIP_ROWS = 16, /* of other kinds that a scan steps over before it seeks */
};

/* The rows whose tags begin alike, by position. */
struct cold_page {
    struct cold_row *rows;
    uint32_t count;
    uint32_t capacity;
};

static size_t cold_page_number(uint64_t position)
{
    return (size_t)(position >> (64 - COLD_PAGE_BITS));
}

static uint32_t cold_page_seek(const struct cold_page *page, uint64_t position)
{
    return LOWER_BOUND(i, page->count, cold_position(page->rows[i]) < position);
}

/* The page's count if the row is absent. */
static uint32_t cold_page_find(const struct cold_page *page, struct cold_row row)
{
    const uint64_t position = cold_position(row);
    for (uint32_t at = cold_page_seek(page, position);
         at < page->count && cold_position(page->rows[at]) == position; at++) {
        if (page->rows[at].seconds == row.seconds) {
            return at;
        }
    }
    return page->count;
}

static void cold_page_fit(struct cold_rows *cold, struct cold_page *page)
{
    cold->bytes -= page->capacity * sizeof *page->rows;
    page->capacity = page->count + page->count / COLD_SLACK_PARTS + 2;
    page->rows = memory_realloc(page->rows, page->capacity * sizeof *page->rows);
    cold->bytes += page->capacity * sizeof *page->rows;
}

void cold_rows_close(struct cold_rows *cold)
{
    for (size_t i = 0; cold->pages != NULL && i < COLD_PAGES; i++) {
        free(cold->pages[i].rows);
    }
    free(cold->pages);
}

void cold_rows_add(struct cold_rows *cold, struct cold_row row)
{
    if (cold->pages == NULL) {
        cold->bytes = COLD_PAGES * sizeof *cold->pages;
        cold->pages = memory_zalloc(cold->bytes);
    }
    struct cold_page *page = &cold->pages[cold_page_number(cold_position(row))];
    const uint32_t at = cold_page_seek(page, cold_position(row));
    if (page->count == page->capacity) {
        cold_page_fit(cold, page);
    }
    memmove(page->rows + at + 1, page->rows + at, (page->count++ - at) * sizeof row);
    page->rows[at] = row;
    cold->count++;
}

bool cold_rows_has(const struct cold_rows *cold, struct cold_row row)
{
    if (cold->count == 0) {
        return false;
    }
    const struct cold_page *page = &cold->pages[cold_page_number(cold_position(row))];
    return cold_page_find(page, row) < page->count;
}

void cold_rows_remove(struct cold_rows *cold, struct cold_row row)
{
    struct cold_page *page = &cold->pages[cold_page_number(cold_position(row))];
    const uint32_t at = cold_page_find(page, row);
    ASSERT(at < page->count);
    memmove(page->rows + at, page->rows + at + 1, (--page->count - at) * sizeof row);
    cold->count--;
    if (page->count < page->capacity / 2) {
        cold_page_fit(cold, page);
    }
}

bool cold_rows_seek(const struct cold_rows *cold, uint64_t position, struct cold_row *out)
{
    for (size_t i = cold_page_number(position); cold->count > 0 && i < COLD_PAGES; i++) {
        const uint32_t at = cold_page_seek(&cold->pages[i], position);
        if (at < cold->pages[i].count) {
            *out = cold->pages[i].rows[at];
            return true;
        }
    }
    return false;
}

static int cold_compare_age(const void *left, const void *right)
{
    const struct cold_row *a = left, *b = right;
    return (a->seconds > b->seconds) - (a->seconds < b->seconds);
}

size_t cold_rows_oldest(const struct cold_rows *cold, size_t count, struct cold_row *out)
{
    uint64_t before_s = UINT64_MAX;
    size_t found = 0;
    for (size_t i = 0; cold->count > 0 && i < COLD_PAGES; i++) {
        for (uint32_t at = 0; at < cold->pages[i].count; at++) {
            out[found] = cold->pages[i].rows[at];
            if (out[found].seconds < before_s && ++found == 2 * count) {
                qsort(out, found, sizeof *out, cold_compare_age);
                found = count;
                before_s = out[count - 1].seconds;
            }
        }
    }
    qsort(out, found, sizeof *out, cold_compare_age);
    return found < count ? found : count;
}

/* --- The store ----------------------------------------------------------------------------- */

/* Visits from `*hash` on. Returns NOT_FOUND at the end, or OK to continue from the new `*hash`. */
static enum status cold_scan_from(const struct cold_rows *cold, struct slice end,
                                  uint64_t *hash, cold_visit *visit, void *context)
{
    struct store_cursor *cursor = NULL;
    struct buffer start = {0};
    struct key_state key = {
        .table = KEY_TABLE_CUSTOMER, .hash = *hash, .kind = cold->kind};
    key_append_state(&start, &key);
    enum status status = store_cursor_open(
        cold->store, &(struct store_scan){.start = buffer_slice(&start), .end = end},
        &cursor);
    for (unsigned skipped = 0; status == STATUS_OK && skipped < COLD_SKIP_ROWS;) {
        if (!cursor->valid) {
            status = cursor->status != STATUS_OK ? cursor->status : STATUS_NOT_FOUND;
        } else if (!key_parse_state(cursor->key, &key)) {
            status = STATUS_CHECKSUM;
        } else {
            status =
                key.kind == cold->kind ? visit(context, &key, cursor->value) : STATUS_OK;
            skipped += key.kind != cold->kind;
            store_cursor_next(cursor);
        }
    }
    *hash = key.hash + (key.kind > cold->kind);
    store_cursor_close(cursor);
    buffer_close(&start);
    return status;
}

void cold_rows_scan(struct cold_rows *cold, uint32_t prefix, cold_visit *visit,
                    void *context)
{
    uint64_t hash = (uint64_t)prefix << 32;
    struct buffer start = {0}, end = {0};
    enum status status = cold->failure;
    if (cold->count == 0) {
        return;
    }
    key_bounds_range(KEY_TABLE_CUSTOMER, (struct key_range){hash, hash + UINT32_MAX + 1},
                     &start, &end);
    while (status == STATUS_OK && cold_prefix(hash) == prefix) {
        status = cold_scan_from(cold, buffer_slice(&end), &hash, visit, context);
    }
    cold->failure = status == STATUS_NOT_FOUND ? cold->failure : status;
    buffer_close(&start);
    buffer_close(&end);
}
