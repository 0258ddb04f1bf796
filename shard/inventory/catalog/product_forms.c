/* SPDX-License-Identifier: Apache-2.0 */
/* A product as a row on disk, in a peer frame and in a fingerprint. All three orders are released. */
#include "shard/inventory/catalog_forms.h"
#include "shard/inventory/state/rows.h"

WIRE_KNOWS(inventory_axis, 32);
WIRE_KNOWS(inventory_product, 104);

void axis_wire(struct wire *wire, struct inventory_axis *axis)
{
    wire_slice(wire, &axis->name);
    WIRE_LIST(wire, axis->values, axis->value_count, wire_slice);
}

WIRE_INLINE void product_row_wire(struct wire *wire, struct inventory_product *product)
{
    row_version_wire(wire);
    wire_fixed(wire, &product->etag);
    wire_i64(wire, &product->create_ms);
    wire_i64(wire, &product->update_ms);
    wire_slice(wire, &product->name);
    WIRE_LIST(wire, product->categories, product->category_count, wire_slice);
    wire_slice(wire, &product->brand);
    WIRE_LIST(wire, product->axes, product->axis_count, axis_wire);
}
WIRE_ARENA_RECORD(struct inventory_product, product_row_wire, rows_product_encode,
                  rows_product_decode)

void product_frame_wire(struct wire *wire, struct inventory_product *product)
{
    wire_slice(wire, &product->product_id);
    wire_slice(wire, &product->name);
    WIRE_LIST(wire, product->categories, product->category_count, wire_slice);
    wire_slice(wire, &product->brand);
    WIRE_LIST(wire, product->axes, product->axis_count, axis_wire);
    wire_fixed(wire, &product->etag);
    wire_i64(wire, &product->create_ms);
    wire_i64(wire, &product->update_ms);
}

void product_fingerprint(struct buffer *out,
                         const struct inventory_product_upsert *command)
{
    const struct inventory_product *product = &command->product;
    encode_bytes(out, product->product_id);
    encode_bytes(out, product->name);
    FINGERPRINT_LIST(out, product->categories, product->category_count, wire_slice);
    encode_bytes(out, product->brand);
    FINGERPRINT_LIST(out, product->axes, product->axis_count, axis_wire);
    encode_varint(out, command->update_mask);
    encode_le64(out, command->etag);
}
