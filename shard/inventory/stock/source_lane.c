/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Row of a lane: version, varint epoch, varint incarnation, varint last, u8 home,
 * varint through, varint count, then of each refused item: varint distance from the one
 * before it (the first: from 0), u8 code of its status (result.c), u8 field. With a mark of
 * the caller's: le64 mark, varint marked. Version 2 always has those two, and then: varint
 * confirmed, zigzag open_ms, zigzag delete_ms, bytes name, bytes warehouse.
 */
#include "shard/inventory/source_lane.h"

#include <stdlib.h>

#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"

enum {
    LANE_VERSION = 1,
    LANE_VERSION_NAMED = 2,
};

static void lane_free(struct source_lane *lane)
{
    free((void *)(uintptr_t)lane->name.data);
    free((void *)(uintptr_t)lane->warehouse.data);
    free(lane->failures);
    free(lane);
}

void source_lanes_init(struct source_lanes *lanes)
{
    *lanes = (struct source_lanes){0};
    map_init(&lanes->lanes);
    list_init(&lanes->dirty);
}

void source_lanes_close(struct source_lanes *lanes)
{
    struct map_node *node = map_next(&lanes->lanes, NULL);
    while (node != NULL) {
        struct source_lane *lane = CONTAINER_OF(node, struct source_lane, node);
        node = map_next(&lanes->lanes, node);
        lane_free(lane);
    }
    map_close(&lanes->lanes);
}

static bool lane_equal(const struct map_node *node, const void *key)
{
    const struct hash128 *id = key;
    const struct source_lane *lane = CONTAINER_OF(node, const struct source_lane, node);
    return lane->id.high == id->high && lane->id.low == id->low;
}

struct source_lane *source_lanes_find(const struct source_lanes *lanes, struct hash128 id)
{
    struct map_node *node = map_find(&lanes->lanes, id.low, lane_equal, &id);
    return node != NULL ? CONTAINER_OF(node, struct source_lane, node) : NULL;
}

struct source_lane *source_lanes_add(struct source_lanes *lanes, struct hash128 id)
{
    struct source_lane *lane = memory_zalloc(sizeof *lane);
    lane->id = id;
    list_init(&lane->dirty);
    map_insert(&lanes->lanes, &lane->node, id.low);
    lanes->shared_count++;
    return lane;
}

static void lane_count(struct source_lanes *lanes, const struct source_lane *lane,
                       int sign)
{
    if (lane->delete_ms != 0) {
        lanes->tombstone_count += (uint64_t)sign;
    } else if (lane->warehouse.size == 0) {
        lanes->shared_count += (uint64_t)sign;
    }
}

void source_lanes_remove(struct source_lanes *lanes, struct source_lane *lane)
{
    lane_count(lanes, lane, -1);
    list_remove(&lane->dirty);
    map_remove(&lanes->lanes, &lane->node);
    lane_free(lane);
}

static void lane_keep_text(struct slice *kept, struct slice text)
{
    void *before = (void *)(uintptr_t)kept->data;
    *kept = slice_of(text.size > 0 ? memory_copy(text.data, text.size) : NULL, text.size);
    free(before);
}

void source_lane_describe(struct source_lanes *lanes, struct source_lane *lane,
                          struct slice name, struct slice warehouse, int64_t delete_ms)
{
    lane_count(lanes, lane, -1);
    lane_keep_text(&lane->name, name);
    lane_keep_text(&lane->warehouse, warehouse);
    lane->delete_ms = delete_ms;
    lane_count(lanes, lane, 1);
}

uint64_t source_lanes_count(const struct source_lanes *lanes, struct slice warehouse)
{
    uint64_t count = 0;
    if (warehouse.size == 0) {
        return lanes->shared_count;
    }
    for (const struct map_node *node = map_next(&lanes->lanes, NULL); node != NULL;
         node = map_next(&lanes->lanes, node)) {
        count += slice_equal(
            CONTAINER_OF(node, const struct source_lane, node)->warehouse, warehouse);
    }
    return count;
}

/* Ties go by id, because the order of the map differs between replicas. */
static bool lane_deleted_before(const struct source_lane *a, const struct source_lane *b)
{
    if (a->delete_ms != b->delete_ms) {
        return a->delete_ms < b->delete_ms;
    }
    return a->id.high != b->id.high ? a->id.high < b->id.high : a->id.low < b->id.low;
}

struct source_lane *source_lanes_oldest_tombstone(const struct source_lanes *lanes)
{
    struct source_lane *oldest = NULL;
    for (struct map_node *node = map_next(&lanes->lanes, NULL); node != NULL;
         node = map_next(&lanes->lanes, node)) {
        struct source_lane *lane = CONTAINER_OF(node, struct source_lane, node);
        if (lane->delete_ms != 0 &&
            (oldest == NULL || lane_deleted_before(lane, oldest))) {
            oldest = lane;
        }
    }
    return oldest;
}

void source_lane_mark(struct source_lanes *lanes, struct source_lane *lane)
{
    list_remove(&lane->dirty);
    list_append(&lanes->dirty, &lane->dirty);
}

void source_lane_restart(struct source_lane *lane, uint64_t epoch)
{
    lane->epoch = epoch;
    lane->last = 0;
    lane->through = 0;
    lane->confirmed = 0;
    lane->mark = 0;
    lane->marked = 0;
    lane->failure_count = 0;
}

static void lane_push(struct source_lane *lane, const struct source_failure *failure)
{
    void *failures = lane->failures;
    memory_reserve(&failures, &lane->failure_capacity, lane->failure_count + 1,
                   sizeof *failure);
    lane->failures = failures;
    lane->failures[lane->failure_count++] = *failure;
}

bool source_lane_settle(struct source_lane *lane, uint64_t sequence,
                        const struct source_failure *failure)
{
    ASSERT(sequence > lane->last);
    if (failure != NULL) {
        if (lane->failure_count >= SOURCE_FAILURES_MAX) {
            return false;
        }
        lane_push(lane, failure);
    }
    lane->last = sequence;
    return true;
}

void source_lane_know(struct source_lane *lane, uint64_t mark, uint64_t sequence)
{
    if (mark != 0 && sequence >= lane->marked) {
        lane->mark = mark;
        lane->marked = sequence;
    }
}

/* How many refused items lie below this sequence. */
static uint32_t lane_below(const struct source_lane *lane, uint64_t sequence)
{
    uint32_t low = 0, high = lane->failure_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (lane->failures[middle].sequence < sequence) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void source_lane_forget(struct source_lane *lane, uint64_t through)
{
    uint32_t gone =
        through < UINT64_MAX ? lane_below(lane, through + 1) : lane->failure_count;
    if (gone > 0) {
        memmove(lane->failures, lane->failures + gone,
                (lane->failure_count - gone) * sizeof *lane->failures);
        lane->failure_count -= gone;
    }
}

const struct source_failure *source_lane_failure(const struct source_lane *lane,
                                                 uint64_t sequence)
{
    uint32_t at = lane_below(lane, sequence);
    return at < lane->failure_count && lane->failures[at].sequence == sequence
               ? &lane->failures[at]
               : NULL;
}

/* --- Stored form ---------------------------------------------------------------------- */

/* Each sequence is stored as its distance from the one before. */
static void lane_failures_wire(struct wire *wire, struct source_lane *lane)
{
    uint32_t count = wire_number(wire, lane->failure_count, SOURCE_FAILURES_MAX);
    uint64_t before = 0;
    for (uint32_t i = 0; i < count && wire_ok(wire); i++) {
        if (!wire_writes(wire)) {
            lane_push(lane, &(struct source_failure){0});
        }
        struct source_failure *failure = &lane->failures[i];
        uint64_t step =
            wire_bounded(wire, failure->sequence - before, lane->last - before);
        uint8_t code = result_code(failure->status);
        wire_u8(wire, &code);
        wire_u8(wire, &failure->field);
        wire_require(wire, step > 0 && result_status(code, &failure->status) &&
                               failure->field <= INVENTORY_FIELD_LAST);
        before += step;
        WIRE_SET(wire, failure->sequence, before);
    }
}

/* Only reading needs `lanes`, which counts its lanes by their names. */
static void source_lane_wire(struct wire *wire, struct source_lane *lane,
                             struct source_lanes *lanes)
{
    bool named = lane->confirmed != 0 || lane->open_ms != 0 || lane->delete_ms != 0 ||
                 lane->name.size > 0 || lane->warehouse.size > 0;
    named = wire_version(wire, named ? LANE_VERSION_NAMED : LANE_VERSION, LANE_VERSION,
                         LANE_VERSION_NAMED) == LANE_VERSION_NAMED;
    wire_u64(wire, &lane->epoch);
    wire_u64(wire, &lane->incarnation);
    wire_u64(wire, &lane->last);
    wire_bool(wire, &lane->home);
    wire_u64(wire, &lane->through);
    wire_require(wire, lane->home || lane->through == 0);
    lane_failures_wire(wire, lane);
    if (wire_has_tail(wire, lane->mark != 0 || named)) {
        wire_fixed(wire, &lane->mark);
        uint64_t marked = wire_varint(wire, lane->mark != 0 ? lane->marked : 0);
        WIRE_SET(wire, lane->marked, marked);
        wire_require(wire, lane->mark != 0 || named);
    }
    if (named) {
        wire_u64(wire, &lane->confirmed);
        wire_i64(wire, &lane->open_ms);
        int64_t delete_ms = wire_zigzag(wire, lane->delete_ms);
        const struct slice name = wire_bytes(wire, lane->name);
        const struct slice warehouse = wire_bytes(wire, lane->warehouse);
        if (!wire_writes(wire)) {
            source_lane_describe(lanes, lane, name, warehouse, delete_ms);
        }
    }
}

void source_lane_encode(struct buffer *value, const struct source_lane *lane)
{
    source_lane_wire(WIRE_WRITER(value), WIRE_MUTABLE(lane), NULL);
}

const struct source_lane *source_lanes_collect(struct source_lanes *lanes)
{
    struct list *node = list_pop(&lanes->dirty);
    return node != NULL ? LIST_ENTRY(node, const struct source_lane, dirty) : NULL;
}

enum status source_lanes_load(struct source_lanes *lanes, struct hash128 id,
                              struct slice value)
{
    struct wire *wire = WIRE_READER(value, NULL);
    if (source_lanes_find(lanes, id) != NULL) {
        return STATUS_CHECKSUM;
    }
    source_lane_wire(wire, source_lanes_add(lanes, id), lanes);
    return wire_finish(wire);
}
