/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/history_walk.h"

#include <stdlib.h>

#include "shard/customer/history_cursor.h"

enum {
    COST_BYTES = 32, /* of a small event */
    COST_BLOCK = 2,  /* of a step in the store */
};

struct history_block {
    struct history_block *older;
    uint64_t ordinal;
    struct slice bytes;
};

/* --- Copying ----------------------------------------------------------------------------- */

struct copying {
    struct history_copy *copy;
    struct history_block **tail;
    struct arena *arena;
    int64_t from_ms;
    bool complete; /* older blocks are not wanted */
};

static enum status copying_add(struct copying *copying, uint64_t ordinal,
                               struct slice bytes)
{
    struct history_block *block = arena_alloc(copying->arena, sizeof *block);
    struct row_events_reader reader;
    struct row_event oldest;
    *block = (struct history_block){NULL, ordinal, arena_slice(copying->arena, bytes)};
    *copying->tail = block;
    copying->tail = &block->older;
    copying->copy->cost += COST_BLOCK + bytes.size / COST_BYTES;
    if (copying->from_ms > 0) {
        TRY(row_events_open(&reader, bytes));
        copying->complete = row_events_next(&reader, &oldest) == STATUS_OK &&
                            oldest.log_ms < copying->from_ms;
    }
    return STATUS_OK;
}

/* Leaves the cursor open if the history is long. */
static enum status copying_add_stored(struct copying *copying)
{
    struct store_cursor *cursor = copying->copy->rest;
    for (; cursor->valid && !copying->complete; store_cursor_next(cursor)) {
        uint64_t ordinal;
        if (history_copy_is_long(copying->copy)) {
            return STATUS_OK;
        }
        TRY(history_cursor_ordinal(cursor, &ordinal));
        TRY(copying_add(copying, ordinal, cursor->value));
    }
    enum status status = cursor->valid ? STATUS_OK : cursor->status;
    history_copy_close(copying->copy);
    return status;
}

enum status history_copy_open(const struct customer_shard *shard, struct hash128 customer,
                              int64_t from_ms, struct arena *arena,
                              struct history_copy *out_copy)
{
    const struct customer_row *row = customer_find(shard, customer);
    struct copying copying = {out_copy, &out_copy->blocks, arena, from_ms, false};
    *out_copy = (struct history_copy){.before = customer_history_end(shard, row)};
    for (const struct list *node = row != NULL ? row->blocks.previous : NULL;
         row != NULL && node != &row->blocks && !copying.complete;
         node = node->previous) {
        const struct event_block *block = LIST_ENTRY(node, struct event_block, blocks);
        TRY(copying_add(&copying, block->ordinal, buffer_slice(&block->bytes)));
    }
    if (!copying.complete) {
        TRY(history_cursor_open(shard, customer, out_copy->before, &out_copy->rest));
    }
    return out_copy->rest != NULL ? copying_add_stored(&copying) : STATUS_OK;
}

void history_copy_close(struct history_copy *copy)
{
    store_cursor_close(copy->rest);
    copy->rest = NULL;
}

/* --- Walking ----------------------------------------------------------------------------- */

struct walk {
    history_visit *visit;
    void *context;
    uint64_t before;
    bool ended;
    struct row_event *events; /* of one block */
    size_t capacity;
};

static enum status walk_block(struct walk *walk, uint64_t ordinal, struct slice bytes)
{
    struct row_events_reader reader;
    size_t count = 0;
    enum status status = row_events_open(&reader, bytes);
    while (status == STATUS_OK && ordinal + count < walk->before) {
        memory_reserve((void **)&walk->events, &walk->capacity, count + 1,
                       sizeof *walk->events);
        status = row_events_next(&reader, &walk->events[count]);
        count += status == STATUS_OK;
    }
    TRY(status == STATUS_NOT_FOUND ? STATUS_OK : status);
    walk->before = count > 0 ? ordinal : walk->before;
    while (count-- > 0 && !walk->ended) {
        const struct row_event *row = &walk->events[count];
        walk->ended = !walk->visit(walk->context, &row->event, row->log_ms);
    }
    return STATUS_OK;
}

static enum status walk_blocks(struct walk *walk, const struct history_copy *copy)
{
    struct store_cursor *cursor = copy->rest;
    for (const struct history_block *block = copy->blocks; block != NULL && !walk->ended;
         block = block->older) {
        TRY(walk_block(walk, block->ordinal, block->bytes));
    }
    for (; cursor != NULL && cursor->valid && !walk->ended; store_cursor_next(cursor)) {
        uint64_t ordinal;
        TRY(history_cursor_ordinal(cursor, &ordinal));
        TRY(walk_block(walk, ordinal, cursor->value));
    }
    return cursor == NULL || walk->ended ? STATUS_OK : cursor->status;
}

enum status history_copy_walk(struct history_copy *copy, history_visit *visit,
                              void *context)
{
    struct walk walk = {.visit = visit, .context = context, .before = copy->before};
    enum status status = walk_blocks(&walk, copy);
    free(walk.events);
    history_copy_close(copy);
    return status;
}
