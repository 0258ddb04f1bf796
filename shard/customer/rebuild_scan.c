/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/rebuild_scan.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/encode.h"
#include "shard/storage/key.h"

enum {
    COST_MAX = 1024, /* of one step, in rows */
    COST_SEEK = 8,
    EVENTS_PER_COST = 4,
    PIECE_BYTES = 40, /* of a piece in the log, without its events */
    EVENT_BYTES = 56, /* at most, without its texts */
};

/* Puts the cursor on the last row below this block's key. */
static void scan_seek(struct rebuild_scan *scan, struct hash128 actor, uint64_t ordinal)
{
    struct buffer start = {0}, end = {0};
    store_cursor_close(scan->cursor);
    scan->cursor = NULL;
    customer_key_bounds(scan->shard, &start, &end);
    buffer_clear(&end);
    row_key_events(&end, actor, ordinal);
    const struct store_scan range = {.start = buffer_slice(&start),
                                     .end = buffer_slice(&end),
                                     .descending = true,
                                     .uncached = true};
    scan->status = store_cursor_open(scan->shard->options.store, &range, &scan->cursor);
    scan->cost += COST_SEEK;
    buffer_close(&start);
    buffer_close(&end);
}

static void scan_step(struct rebuild_scan *scan)
{
    store_cursor_next(scan->cursor);
    scan->cost++;
}

/* False at the end, and after a failure. */
static bool scan_key(struct rebuild_scan *scan, struct key_state *out_key)
{
    if (scan->status == STATUS_OK && !scan->cursor->valid) {
        scan->status = scan->cursor->status;
        return false;
    }
    if (scan->status == STATUS_OK &&
        (!key_parse_state(scan->cursor->key, out_key) ||
         (out_key->kind == ROW_EVENTS && out_key->id.size != 16))) {
        scan->status = STATUS_CHECKSUM;
    }
    return scan->status == STATUS_OK;
}

static bool scan_at_block(struct rebuild_scan *scan, struct hash128 actor,
                          uint64_t *out_ordinal)
{
    struct key_state key;
    if (!scan_key(scan, &key) || key.kind != ROW_EVENTS || key.hash != actor.high ||
        load_be64(key.id.data) != actor.low) {
        return false;
    }
    *out_ordinal = load_be64(key.id.data + 8);
    return true;
}

/* Passes the actor's blocks that begin at this ordinal or above. */
static void scan_skip(struct rebuild_scan *scan, struct hash128 actor, uint64_t from)
{
    uint64_t ordinal;
    for (unsigned steps = 0; scan_at_block(scan, actor, &ordinal) && ordinal >= from;
         steps++) {
        if (steps == COST_SEEK) {
            scan_seek(scan, actor, from);
            return;
        }
        scan_step(scan);
    }
}

/* Goes on to the next block of events, whose actor becomes the position. */
static bool scan_find_actor(struct rebuild_scan *scan)
{
    struct key_state key;
    for (; scan_key(scan, &key); scan_step(scan)) {
        if (key.kind == ROW_EVENTS) {
            scan->position = (struct hash128){key.hash, load_be64(key.id.data)};
            return scan->cost < COST_MAX;
        }
        if (key.kind < ROW_EVENTS && key.hash == scan->shard->options.range.first) {
            break;
        }
        if (scan->cost >= COST_MAX) {
            scan->position =
                (struct hash128){key.hash - (key.kind < ROW_EVENTS), UINT64_MAX};
            return false;
        }
    }
    scan->ended = scan->status == STATUS_OK;
    return false;
}

/* What memory needs of an event. */
static struct row_event event_strip(struct row_event row)
{
    struct customer_event *event = &row.event;
    event->event_id = event->line != 0 ? event->event_id : slice_of(NULL, 0);
    event->price = (struct customer_money){0};
    event->detail = slice_of(NULL, 0);
    event->answer_id = event->hold_id = (struct hash128){0};
    return row;
}

/* Reads up to `most` events of the block at the cursor into scan->events; returns how many. */
static size_t scan_read_block(struct rebuild_scan *scan, uint64_t most)
{
    struct row_events_reader reader;
    struct row_event event;
    size_t count = 0;
    enum status status = row_events_open(&reader, scan->cursor->value);
    while (count < most && status == STATUS_OK &&
           (status = row_events_next(&reader, &event)) == STATUS_OK) {
        MEMORY_APPEND(scan->events, count, scan->event_capacity, event_strip(event));
    }
    scan->status = status == STATUS_NOT_FOUND ? STATUS_OK : status;
    scan->cost += count / EVENTS_PER_COST;
    return count;
}

/* The first of the block's events that are within their retention and fit the step. */
static size_t scan_cut_block(const struct rebuild_scan *scan, size_t count,
                             struct rebuild_found *found)
{
    size_t bytes = scan->bytes.size + ((size_t)scan->piece_count + 1) * PIECE_BYTES;
    for (; count > 0; count--) {
        const struct customer_event *event = &scan->events[count - 1].event;
        if (scan->events[count - 1].log_ms < scan->shard->trimmed.purge_before_ms) {
            break;
        }
        bytes += EVENT_BYTES + event->event_id.size + event->sku_id.size +
                 event->session_id.size + event->location_id.size;
        if (bytes > scan->bytes_max) {
            found->more = true;
            break;
        }
    }
    return count;
}

static void scan_add_piece(struct rebuild_scan *scan, struct customer_piece piece,
                           const struct row_event *events, size_t count)
{
    buffer_clear(&scan->block);
    row_events_begin(&scan->block);
    for (size_t i = 0; i < count; i++) {
        row_events_add(&scan->block, &events[i]);
    }
    piece.block.size = scan->block.size;
    buffer_append_slice(&scan->bytes, buffer_slice(&scan->block));
    MEMORY_APPEND(scan->pieces, scan->piece_count, scan->piece_capacity, piece);
}

/* Adds pieces for the actor's newest events below its run. */
static void scan_read_actor(struct rebuild_scan *scan, const struct customer_row *row,
                            struct rebuild_found *found)
{
    const bool runs = row != NULL && row->event_count > 0;
    const uint64_t below = runs ? row->from_ordinal : UINT64_MAX;
    uint64_t ordinal, total = 0;
    size_t first = 0;
    found->value = runs ? (enum customer_value)row->value : CUSTOMER_VALUE_VISITOR;
    found->last_ms = runs ? row->last_ms : 0;
    scan_skip(scan, found->actor, runs && row->whole ? 0 : below);
    for (; first == 0 && scan_at_block(scan, found->actor, &ordinal); scan_step(scan)) {
        size_t count = scan_read_block(scan, below - ordinal);
        first = scan_cut_block(scan, count, found);
        for (size_t i = first; i < count; i++) {
            const struct row_event *event = &scan->events[i];
            enum customer_value value = eviction_value_of(row, &event->event);
            found->value = value > found->value ? value : found->value;
            found->last_ms =
                event->log_ms > found->last_ms ? event->log_ms : found->last_ms;
        }
        if (first < count) {
            scan_add_piece(scan,
                           (struct customer_piece){.actor = found->actor,
                                                   .ordinal = ordinal + first},
                           scan->events + first, count - first);
        }
        total += count - first;
    }
    found->weight =
        runs ? eviction_weight(row->event_kept + total) - eviction_weight(row->event_kept)
             : eviction_weight(total);
}

void rebuild_scan_open(struct rebuild_scan *scan, const struct customer_shard *shard,
                       struct hash128 position, size_t bytes_max)
{
    const struct customer_range range = shard->options.range;
    /* The position of the shard's parent may be in the other half. */
    *scan = (struct rebuild_scan){
        .position = position.high > range.last ? (struct hash128){range.last, UINT64_MAX}
                                               : position,
        .ended = position.high < range.first,
        .shard = shard,
        .bytes_max = bytes_max};
    if (!scan->ended) {
        scan_seek(scan, scan->position, UINT64_MAX);
    }
}

void rebuild_scan_close(struct rebuild_scan *scan)
{
    store_cursor_close(scan->cursor);
    free(scan->pieces);
    free(scan->events);
    buffer_close(&scan->bytes);
    buffer_close(&scan->block);
}

void rebuild_scan_reject(struct rebuild_scan *scan, const struct rebuild_found *found)
{
    scan->piece_count = found->first_piece;
    scan->bytes.size = found->first_byte;
    scan_skip(scan, found->actor, 0);
}

bool rebuild_scan_next(struct rebuild_scan *scan, struct rebuild_found *out_found)
{
    while (!scan->ended && scan_find_actor(scan)) {
        struct rebuild_found found = {.actor = scan->position,
                                      .first_piece = scan->piece_count,
                                      .first_byte = scan->bytes.size};
        scan_read_actor(scan, customer_find(scan->shard, found.actor), &found);
        if (found.more && found.first_piece > 0) {
            rebuild_scan_reject(scan, &found); /* it begins the next step */
            return false;
        }
        if (scan->piece_count > found.first_piece &&
            !customer_erasure_pending(scan->shard, found.actor)) {
            scan->pieces[scan->piece_count - 1].oldest = !found.more;
            scan_skip(scan, found.actor, 0);
            *out_found = found;
            return scan->status == STATUS_OK;
        }
        rebuild_scan_reject(scan, &found);
    }
    return false;
}

void rebuild_scan_take(const struct rebuild_scan *scan, struct arena *arena,
                       struct customer_restore *restore)
{
    const uint32_t count = scan->piece_count;
    struct customer_piece *pieces = arena_alloc(arena, (count + 1) * sizeof *pieces);
    const uint8_t *bytes = arena_slice(arena, buffer_slice(&scan->bytes)).data;
    for (uint32_t i = 0; i < count; i++) {
        pieces[count - 1 - i] = scan->pieces[i];
        pieces[count - 1 - i].block.data = bytes;
        bytes += scan->pieces[i].block.size;
    }
    restore->pieces = pieces;
    restore->piece_count = count;
}
