/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/history_walk.h"

#include <stdlib.h>

#include "shard/customer/history_cursor.h"
#include "shard/customer/person.h"
#include "shard/storage/key.h"

enum {
    COST_BYTES = 32, /* of a small event */
    COST_BLOCK = 2,  /* of a step in the store */
};

struct history_part {
    struct hash128 actor;
    enum customer_event_origin origin;
    uint64_t before;       /* ordinals below it count */
    uint64_t stored_below; /* blocks from it on were in memory */
};

struct history_block {
    struct history_block *older;
    struct history_part *part;
    uint64_t ordinal;
    struct slice bytes;
};

static int part_compare(const void *left, const void *right)
{
    const struct history_part *a = left, *b = right;
    return (a->actor.low > b->actor.low) - (a->actor.low < b->actor.low);
}

/* The part whose block the cursor is at; NULL if the block does not count. */
static enum status part_at_cursor(const struct history_copy *copy,
                                  struct history_part **out_part, uint64_t *out_ordinal)
{
    struct key_state key;
    if (!key_parse_state(copy->rest->key, &key) || key.id.size != 16) {
        return STATUS_CHECKSUM;
    }
    const struct history_part wanted = {.actor.low = load_be64(key.id.data)};
    struct history_part *part =
        bsearch(&wanted, copy->parts, copy->part_count, sizeof wanted, part_compare);
    *out_ordinal = load_be64(key.id.data + 8);
    *out_part = part != NULL && *out_ordinal < part->stored_below ? part : NULL;
    return STATUS_OK;
}

/* --- Copying ----------------------------------------------------------------------------- */

struct copying {
    struct history_copy *copy;
    struct history_block **tail;
    struct arena *arena;
    int64_t from_ms;
    bool complete; /* older blocks are not wanted */
};

static enum status copying_add(struct copying *copying, struct history_part *part,
                               uint64_t ordinal, struct slice bytes)
{
    struct history_block *block = arena_alloc(copying->arena, sizeof *block);
    struct row_events_reader reader;
    struct row_event oldest;
    *block =
        (struct history_block){NULL, part, ordinal, arena_slice(copying->arena, bytes)};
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
        struct history_part *part;
        uint64_t ordinal;
        if (history_copy_is_long(copying->copy)) {
            return STATUS_OK;
        }
        TRY(part_at_cursor(copying->copy, &part, &ordinal));
        copying->copy->cost += part == NULL ? COST_BLOCK : 0;
        TRY(part != NULL ? copying_add(copying, part, ordinal, cursor->value)
                         : STATUS_OK);
    }
    enum status status = cursor->valid ? STATUS_OK : cursor->status;
    history_copy_close(copying->copy);
    return status;
}

static enum status copying_add_memory(const struct customer_shard *shard,
                                      struct copying *copying, struct history_part *part)
{
    const struct customer_row *row = customer_find(shard, part->actor);
    uint64_t below = history_stored_below(shard, part->actor, row);
    part->before = customer_history_end(shard, row);
    part->stored_below = below < part->before ? below : part->before;
    for (const struct list *node = row != NULL ? row->blocks.previous : NULL;
         row != NULL && node != &row->blocks && !copying->complete;
         node = node->previous) {
        const struct event_block *block = LIST_ENTRY(node, struct event_block, blocks);
        TRY(copying_add(copying, part, block->ordinal, buffer_slice(&block->bytes)));
    }
    return STATUS_OK;
}

/* The parts have one routing hash, so their blocks are neighbours in the store. */
static enum status copying_run(const struct customer_shard *shard,
                               struct copying *copying)
{
    struct history_copy *copy = copying->copy;
    const struct history_part *first = NULL, *last = NULL;
    struct buffer start = {0}, end = {0};
    for (size_t i = 0; i < copy->part_count; i++) {
        TRY(copying_add_memory(shard, copying, &copy->parts[i]));
        last = copy->parts[i].stored_below > 0 ? &copy->parts[i] : last;
        first = first != NULL ? first : last;
    }
    if (copying->complete || first == NULL) {
        return STATUS_OK;
    }
    row_key_events(&start, first->actor, 0);
    row_key_events(&end, last->actor, last->stored_below);
    const struct store_scan scan = {
        .start = buffer_slice(&start), .end = buffer_slice(&end), .descending = true};
    enum status status = store_cursor_open(shard->options.store, &scan, &copy->rest);
    buffer_close(&start);
    buffer_close(&end);
    return status == STATUS_OK ? copying_add_stored(copying) : status;
}

enum status history_copy_open(const struct customer_shard *shard, struct hash128 customer,
                              int64_t from_ms, struct arena *arena,
                              struct history_copy *out_copy)
{
    const struct history_part part = {.actor = customer};
    *out_copy = (struct history_copy){.parts = arena_copy(arena, &part, sizeof part),
                                      .part_count = 1};
    return copying_run(
        shard, &(struct copying){out_copy, &out_copy->blocks, arena, from_ms, false});
}

/* Only counts while there is no array. */
static void part_add(void *context, struct hash128 actor,
                     enum customer_event_origin origin)
{
    struct history_copy *copy = context;
    if (copy->parts != NULL) {
        copy->parts[copy->part_count] =
            (struct history_part){.actor = actor, .origin = origin};
    }
    copy->part_count++;
}

enum status history_copy_open_person(const struct customer_shard *shard,
                                     struct hash128 person, struct arena *arena,
                                     struct history_copy *out_copy)
{
    struct history_copy counted = {.part_count = 1};
    person_members(shard, person, part_add, &counted);
    *out_copy = (struct history_copy){
        .parts = arena_alloc(arena, counted.part_count * sizeof *out_copy->parts)};
    part_add(out_copy, person, CUSTOMER_ORIGIN_OWN);
    person_members(shard, person, part_add, out_copy);
    qsort(out_copy->parts, out_copy->part_count, sizeof *out_copy->parts, part_compare);
    return copying_run(shard,
                       &(struct copying){out_copy, &out_copy->blocks, arena, 0, false});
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
    bool ended;
    struct row_event *events; /* of one block */
    size_t capacity;
};

static enum status walk_block(struct walk *walk, struct history_part *part,
                              uint64_t ordinal, struct slice bytes)
{
    struct row_events_reader reader;
    size_t count = 0;
    enum status status = row_events_open(&reader, bytes);
    while (status == STATUS_OK && ordinal + count < part->before) {
        memory_reserve((void **)&walk->events, &walk->capacity, count + 1,
                       sizeof *walk->events);
        status = row_events_next(&reader, &walk->events[count]);
        count += status == STATUS_OK;
    }
    TRY(status == STATUS_NOT_FOUND ? STATUS_OK : status);
    part->before = count > 0 ? ordinal : part->before;
    while (count-- > 0 && !walk->ended) {
        struct row_event *row = &walk->events[count];
        if (part->origin == CUSTOMER_ORIGIN_ORDERS &&
            !customer_event_has_hold(&row->event)) {
            continue;
        }
        row->event.customer = part->actor;
        row->event.origin =
            part->origin != CUSTOMER_ORIGIN_OWN ? part->origin : row->event.origin;
        walk->ended = !walk->visit(walk->context, &row->event, row->log_ms);
    }
    return STATUS_OK;
}

static enum status walk_blocks(struct walk *walk, const struct history_copy *copy)
{
    struct store_cursor *cursor = copy->rest;
    for (const struct history_block *block = copy->blocks; block != NULL && !walk->ended;
         block = block->older) {
        TRY(walk_block(walk, block->part, block->ordinal, block->bytes));
    }
    for (; cursor != NULL && cursor->valid && !walk->ended; store_cursor_next(cursor)) {
        struct history_part *part;
        uint64_t ordinal;
        TRY(part_at_cursor(copy, &part, &ordinal));
        TRY(part != NULL ? walk_block(walk, part, ordinal, cursor->value) : STATUS_OK);
    }
    return cursor == NULL || walk->ended ? STATUS_OK : cursor->status;
}

enum status history_copy_walk(struct history_copy *copy, history_visit *visit,
                              void *context)
{
    struct walk walk = {.visit = visit, .context = context};
    enum status status = walk_blocks(&walk, copy);
    free(walk.events);
    history_copy_close(copy);
    return status;
}
