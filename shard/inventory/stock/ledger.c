/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Movements are gathered into one block per log entry, already in the form of its row:
 *
 *     version, zigzag log_ms, movement...
 *     movement: bytes sku_id, bytes location_id, reason, bytes reference, flags,
 *               [be64 anchor, be64 unique] [be64 high, be64 low of the request id]
 *               [varint index back, varint sub | varint shard, varint index, varint sub]
 *               varint sequence,
 *               mask of buckets not 0 before, varint each,
 *               mask of buckets changed, zigzag difference each
 *               [bytes location_id, both masks again: the level that units went to]
 *               [varint occurred_ms] [bytes lot, bytes serial numbers]
 *
 * shard and index of a movement are those of the block's key, sub is its place in the
 * block.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/row_parts.h"

enum {
    LEDGER_HAS_HOLD = 1,
    LEDGER_HAS_REQUEST = 2,
    LEDGER_PREVIOUS_HERE = 4, /* in the same shard's log */
    LEDGER_PREVIOUS_ELSEWHERE = 8,
    LEDGER_HAS_TO = 16,
    LEDGER_HAS_OCCURRED = 32,
    LEDGER_HAS_TRACE = 64,
    LEDGER_FLAGS = 127,
};

/* Two masks say which buckets were not empty and which have changed. Only those are stored. */
WIRE_INLINE void ledger_buckets_wire(struct wire *wire,
                                     int64_t before[STOCK_BUCKET_COUNT],
                                     int64_t after[STOCK_BUCKET_COUNT])
{
    unsigned standing = 0, changed = 0;
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        standing |= (unsigned)(before[i] != 0) << (i - 1);
        changed |= (unsigned)(before[i] != after[i]) << (i - 1);
    }
    standing = wire_byte(wire, standing);
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        if (standing & 1u << (i - 1)) {
            wire_quantity(wire, &before[i]);
        }
    }
    changed = wire_byte(wire, changed);
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        WIRE_SET(wire, after[i], before[i]);
        if (changed & 1u << (i - 1)) {
            wide sum = (wide)before[i] + wire_zigzag(wire, after[i] - before[i]);
            wire_require(wire, sum >= 0 && sum <= INT64_MAX);
            WIRE_SET(wire, after[i], sum);
        }
    }
}

WIRE_INLINE unsigned movement_flags(const struct inventory_movement *movement)
{
    bool here = movement->previous.shard_id == movement->position.shard_id;
    return wire_bit((movement->hold_id.anchor | movement->hold_id.unique) != 0,
                    LEDGER_HAS_HOLD) |
           wire_bit((movement->request_high | movement->request_low) != 0,
                    LEDGER_HAS_REQUEST) |
           wire_bit(movement->sequence > 1,
                    here ? LEDGER_PREVIOUS_HERE : LEDGER_PREVIOUS_ELSEWHERE) |
           wire_bit(movement->to.location_id.size != 0, LEDGER_HAS_TO) |
           wire_bit(movement->occurred_ms > 0, LEDGER_HAS_OCCURRED) |
           wire_bit(inventory_trace_given(&movement->trace), LEDGER_HAS_TRACE);
}

/* The movement's position is not stored, and must be set before reading. */
WIRE_INLINE void movement_wire(struct wire *wire, struct inventory_movement *movement)
{
    const struct ledger_position *own = &movement->position;
    struct ledger_position *previous = &movement->previous;
    wire_slice(wire, &movement->sku_id);
    wire_slice(wire, &movement->location_id);
    WIRE_BYTE(wire, movement->reason);
    wire_slice(wire, &movement->reference);
    unsigned flags = wire_byte(wire, movement_flags(movement));
    wire_require(wire, flags <= LEDGER_FLAGS && movement->reason <= STOCK_REASON_LAST);
    if (flags & LEDGER_HAS_HOLD) {
        hold_id_wire(wire, &movement->hold_id);
    }
    if (flags & LEDGER_HAS_REQUEST) {
        wire_be64(wire, &movement->request_high);
        wire_be64(wire, &movement->request_low);
    }
    if (flags & LEDGER_PREVIOUS_HERE) {
        uint64_t back = wire_bounded(wire, own->index - previous->index, own->index);
        WIRE_SET(wire, previous->shard_id, own->shard_id);
        WIRE_SET(wire, previous->index, own->index - back);
        wire_u32(wire, &previous->sub);
    } else if (flags & LEDGER_PREVIOUS_ELSEWHERE) {
        wire_u64(wire, &previous->shard_id);
        wire_u64(wire, &previous->index);
        WIRE_VARINT(wire, previous->sub);
    }
    wire_u64(wire, &movement->sequence);
    ledger_buckets_wire(wire, movement->before, movement->after);
    if (flags & LEDGER_HAS_TO) {
        wire_nonempty(wire, &movement->to.location_id);
        ledger_buckets_wire(wire, movement->to.before, movement->to.after);
    }
    if (flags & LEDGER_HAS_OCCURRED) {
        wire_clipped(wire, &movement->occurred_ms);
    }
    if (flags & LEDGER_HAS_TRACE) {
        wire_slice(wire, &movement->trace.lot);
        wire_slice(wire, &movement->trace.serials);
    }
}

struct ledger_block *ledger_block_open(struct inventory *inventory)
{
    struct ledger_block *block = inventory->apply.block;
    if (block == NULL) {
        block = memory_zalloc(sizeof *block);
        block->index = inventory->apply.position.index;
        buffer_init(&block->bytes);
        buffer_init(&block->holds);
        inventory->apply.block = block;
    }
    return block;
}

void ledger_block_free(struct ledger_block *block)
{
    buffer_close(&block->bytes);
    buffer_close(&block->holds);
    free(block->terms);
    free(block);
}

static void ledger_index_movement(struct inventory *inventory,
                                  const struct inventory_movement *movement)
{
    struct slice serials = movement->trace.serials;
    if (movement->reference.size > 0) {
        ledger_index_add(inventory, ledger_term(inventory, LEDGER_TERM_REFERENCE,
                                                movement->reference));
    }
    if (movement->trace.lot.size > 0) {
        ledger_index_add(
            inventory,
            inventory->folded_from != 0
                ? ledger_term_of_lot(inventory, movement->trace.lot)
                : ledger_term(inventory, LEDGER_TERM_LOT, movement->trace.lot));
    }
    while (serials.size > 0) {
        ledger_index_add(inventory, ledger_term(inventory, LEDGER_TERM_SERIAL,
                                                inventory_serial_next(&serials)));
    }
}

void ledger_append(struct inventory *inventory, const struct inventory_movement *movement)
{
    struct ledger_block *block = ledger_block_open(inventory);
    struct wire *wire = WIRE_WRITER(&block->bytes);
    if (block->bytes.size == 0) {
        row_head_wire(wire, WIRE_MUTABLE(&movement->log_ms));
    }
    movement_wire(wire, WIRE_MUTABLE(movement));
    if (state_level_2(inventory)) {
        ledger_index_movement(inventory, movement);
    }
}

void ledger_block_close(struct inventory *inventory)
{
    struct ledger_block *block = inventory->apply.block;
    if (block != NULL) {
        list_append(&inventory->blocks, &block->blocks);
        map_insert(&inventory->block_map, &block->node, hash_mix(block->index));
        inventory->dirty_bytes += block->bytes.size + block->holds.size;
        inventory->apply.block = NULL;
    }
}

/* --- Reading ------------------------------------------------------------------------------- */

enum status ledger_reader_init(struct ledger_reader *reader, const struct key_order *key,
                               struct slice block)
{
    *reader = (struct ledger_reader){.shard_id = key->shard_id, .index = key->index};
    struct wire *wire = WIRE_RESUME(wire_open(&reader->reader, block), NULL);
    row_head_wire(wire, &reader->log_ms);
    return wire_result(wire);
}

enum status ledger_reader_next(struct ledger_reader *reader,
                               struct inventory_movement *out_movement)
{
    struct inventory_movement movement = {0};
    struct wire *wire = WIRE_RESUME(&reader->reader, NULL);
    if (reader_left(&reader->reader) == 0) {
        return STATUS_NOT_FOUND;
    }
    movement.position =
        (struct ledger_position){reader->shard_id, reader->index, reader->next_sub};
    movement.log_ms = reader->log_ms;
    movement_wire(wire, &movement);
    TRY(wire_result(wire));
    reader->next_sub++;
    *out_movement = movement;
    return STATUS_OK;
}

/* --- Ancestors --------------------------------------------------------------------------- */

struct ledger_segment ledger_segment(const struct inventory *inventory, uint32_t number,
                                     uint64_t from, uint64_t to)
{
    const struct ancestor *ancestors = inventory->ancestry.ancestors;
    bool own = number == inventory->ancestry.count;
    uint64_t first = number > 0 ? ancestors[number - 1].end_index : LEDGER_FIRST_INDEX;
    uint64_t end = own ? LEDGER_INDEX_BASE : ancestors[number].end_index;
    return (struct ledger_segment){.shard_id = own ? inventory->options.shard_id
                                                   : ancestors[number].shard_id,
                                   .from = from > first ? from : first,
                                   .to = to < end ? to : end};
}

uint64_t ledger_shard_at(const struct inventory *inventory, uint64_t index)
{
    for (uint32_t i = 0; i < inventory->ancestry.count; i++) {
        if (index < inventory->ancestry.ancestors[i].end_index) {
            return inventory->ancestry.ancestors[i].shard_id;
        }
    }
    return inventory->options.shard_id;
}

bool ledger_owns(const struct inventory *inventory,
                 const struct inventory_movement *movement)
{
    return movement->position.shard_id == inventory->options.shard_id ||
           state_owns(inventory, state_hash(inventory, movement->sku_id));
}
