/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stored forms of the rows; each begins with ROW_VERSION. Encoders are canonical (equal
 * values, equal bytes: the digest hashes them), decoders are total: CHECKSUM for bytes that
 * no encoder writes, VERSION for a form of a later release.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

WIRE_INLINE void alias_wire(struct wire *wire, struct inventory_alias *alias)
{
    row_version_wire(wire);
    WIRE_BYTE(wire, alias->state);
    wire_fixed(wire, &alias->by);
    wire_slice(wire, &alias->sku_id);
    wire_require(wire, alias->state >= INVENTORY_ALIAS_RESERVED &&
                           alias->state <= INVENTORY_ALIAS_BOUND);
    wire_require(wire, alias->state != INVENTORY_ALIAS_BOUND || alias->by == 0);
}
WIRE_RECORD(struct inventory_alias, alias_wire, rows_alias_encode, rows_alias_decode)

/* A level keeps the first form until a source has told of it with a time, and the second
 * until a channel has an allotment. */
enum {
    LEVEL_VERSION_STAMPS = 2,
    LEVEL_VERSION_ALLOTMENTS = 3,
    LEVEL_HAS_HISTORY = 0x40, /* beside any of the three: it follows the first form */
};

WIRE_INLINE void stamp_wire(struct wire *wire, struct level_stamp *stamp)
{
    wire_fixed(wire, &stamp->source);
    wire_i64(wire, &stamp->occurred_ms);
}

WIRE_INLINE void allotments_wire(struct wire *wire, struct level_allotments **field)
{
    struct level_allotment read[INVENTORY_ALLOTMENTS_MAX];
    struct level_allotment *items =
        wire_writes(wire) ? (*field)->items : memset(read, 0, sizeof read);
    uint32_t count = wire_number(wire, wire_writes(wire) ? (*field)->count : 0,
                                 INVENTORY_ALLOTMENTS_MAX);
    wire_require(wire, count > 0); /* a level without any has the older form */
    for (uint32_t i = 0; i < count; i++) {
        wire_nonempty(wire, &items[i].channel);
        wire_quantity(wire, &items[i].units);
        WIRE_BOUNDED(wire, items[i].share, INVENTORY_SHARE_WHOLE);
        wire_quantity(wire, &items[i].taken);
        wire_quantity(wire, &items[i].sold);
        wire_require(wire,
                     i == 0 || slice_compare(items[i - 1].channel, items[i].channel) < 0);
    }
    WIRE_SET(wire, *field, wire_ok(wire) ? allot_new(items, count) : NULL);
}

WIRE_INLINE void level_wire(struct wire *wire, struct stored_level *level)
{
    unsigned version = level->allotments != NULL ? LEVEL_VERSION_ALLOTMENTS
                       : level->stamps.count > 0 ? LEVEL_VERSION_STAMPS
                                                 : ROW_VERSION;
    unsigned first =
        wire_byte(wire, version | wire_bit(level->history.size > 0, LEVEL_HAS_HISTORY));
    version = first & ~(unsigned)LEVEL_HAS_HISTORY;
    wire_require_known(wire,
                       version >= ROW_VERSION && version <= LEVEL_VERSION_ALLOTMENTS);
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        wire_quantity(wire, &level->buckets[i]);
    }
    wire_fixed(wire, &level->etag);
    wire_i64(wire, &level->update_ms);
    wire_u64(wire, &level->movement_sequence);
    wire_u64(wire, &level->movement.shard_id);
    wire_u64(wire, &level->movement.index);
    wire_u32(wire, &level->movement.sub);
    if (first & LEVEL_HAS_HISTORY) {
        wire_nonempty(wire, &level->history);
    }
    if (version >= LEVEL_VERSION_STAMPS) {
        WIRE_BYTE(wire, level->stamps.count);
        wire_require(wire, level->stamps.count <= LEVEL_STAMPS_MAX);
        wire_require(wire, level->stamps.count > 0 || version > LEVEL_VERSION_STAMPS);
        WIRE_EACH(wire, level->stamps.stamps, level->stamps.count, stamp_wire);
    }
    if (version == LEVEL_VERSION_ALLOTMENTS) {
        allotments_wire(wire, &level->allotments);
    }
    if (wire_finish(wire) != STATUS_OK) {
        free(level->allotments);
    }
}
WIRE_RECORD(struct stored_level, level_wire, rows_level_encode, rows_level_decode)

static void count_wire(struct wire *wire, struct stored_count *count)
{
    row_version_wire(wire);
    wire_slice(wire, &count->location_id);
    wire_bool(wire, &count->at_submit);
    wire_i64(wire, &count->start_ms);
    wire_require(wire, count->start_ms >= 0);
}
WIRE_RECORD(struct stored_count, count_wire, rows_count_encode, rows_count_decode)

enum {
    COUNT_LINE_VERSION_DATED = 2, /* level 3 */
};

WIRE_INLINE void count_line_wire(struct wire *wire, struct stored_count_line *line)
{
    unsigned version = line->baseline_ms != 0 ? COUNT_LINE_VERSION_DATED : ROW_VERSION;
    if (wire_version(wire, version, ROW_VERSION, COUNT_LINE_VERSION_DATED) ==
        ROW_VERSION) {
        wire_quantity(wire, &line->baseline);
    } else {
        wire_i64(wire, &line->baseline_ms);
        wire_bool(wire, &line->superseded);
        wire_i64(wire, &line->baseline);
        wire_require(wire, line->baseline_ms != 0);
    }
    wire_bool(wire, &line->submitted);
    if (line->submitted) {
        wire_quantity(wire, &line->counted);
    }
    if (wire_has_tail(wire, line->lots.size + line->changes.size > 0)) {
        wire_slice(wire, &line->lots);
        wire_slice(wire, &line->changes);
        wire_require(wire, line->lots.size + line->changes.size > 0);
    }
}
WIRE_RECORD(struct stored_count_line, count_line_wire, rows_count_line_encode,
            rows_count_line_decode)

static void shard_wire(struct wire *wire, struct stored_shard *shard)
{
    row_head_wire(wire, &shard->log_ms);
    wire_i64(wire, &shard->floor_ms);
    wire_require(wire, shard->log_ms >= 0 && shard->floor_ms >= 0);
    wire_u64(wire, &shard->hold_sequence);
    wire_u64(wire, &shard->end_sequence);
    wire_u64(wire, &shard->holds_expired);
    wire_u64(wire, &shard->movement_count);
    wire_u64(wire, &shard->chunk_next);
    if (wire_has_tail(wire, shard->indexed_from != 0)) {
        wire_u64(wire, &shard->indexed_from);
        wire_require(wire, shard->indexed_from != 0);
    }
    if (wire_has_tail(wire, shard->folded_from != 0)) {
        wire_u64(wire, &shard->folded_from);
        wire_require(wire, shard->folded_from != 0);
    }
}
WIRE_RECORD(struct stored_shard, shard_wire, rows_shard_encode, rows_shard_decode)
