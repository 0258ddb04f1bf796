/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the parts that several stored records of a SKU shard have in common. */
#ifndef SOUK_SHARD_INVENTORY_STATE_ROW_PARTS_H
#define SOUK_SHARD_INVENTORY_STATE_ROW_PARTS_H

#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"

WIRE_INLINE void row_version_wire(struct wire *wire)
{
    wire_version(wire, ROW_VERSION, ROW_VERSION, ROW_VERSION);
}

/* A row that holds a list of records begins with its version and a time. */
WIRE_INLINE void row_head_wire(struct wire *wire, int64_t *time_ms)
{
    row_version_wire(wire);
    wire_i64(wire, time_ms);
}

WIRE_INLINE void money_wire(struct wire *wire, struct inventory_money *money)
{
    bool given = money_given(money);
    wire_bool(wire, &given);
    if (given) {
        wire_chars(wire, money->currency, 3);
        wire_i64(wire, &money->units);
        wire_i32(wire, &money->nanos);
        wire_require(wire, money_given(money));
    }
}

WIRE_INLINE void hold_id_wire(struct wire *wire, struct inventory_hold_id *id)
{
    wire_be64(wire, &id->anchor);
    wire_be64(wire, &id->unique);
}

WIRE_INLINE void hold_line_wire(struct wire *wire, struct inventory_hold_line *line)
{
    wire_slice(wire, &line->sku_id);
    wire_slice(wire, &line->location_id);
    wire_quantity(wire, &line->quantity);
    WIRE_BOUNDED(wire, line->granted, line->quantity);
}

WIRE_INLINE void waiter_wire(struct wire *wire, struct hold_waiter *waiter)
{
    WIRE_BYTE(wire, waiter->kind);
    wire_hash_be(wire, &waiter->request_id);
    wire_be64(wire, &waiter->fingerprint);
    wire_i64(wire, &waiter->request_ms);
    wire_u32(wire, &waiter->attempt);
}

WIRE_INLINE void shortage_wire(struct wire *wire, struct inventory_shortage *shortage)
{
    WIRE_VARINT(wire, shortage->line);
    wire_i64(wire, &shortage->requested);
    wire_i64(wire, &shortage->available);
}

WIRE_INLINE void window_wire(struct wire *wire, struct kit_window *window)
{
    wire_i64(wire, &window->ready_ms);
    wire_i64(wire, &window->lapse_ms);
}

/* The part of a kit refers to an earlier line than its own. */
WIRE_INLINE void kit_role_wire(struct wire *wire, uint16_t *role, uint32_t line)
{
    uint32_t most = KIT_ROLE_PART + line - 1;
    WIRE_BOUNDED(wire, *role, most < UINT16_MAX ? most : UINT16_MAX);
}

#endif
