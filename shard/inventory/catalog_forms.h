/* SPDX-License-Identifier: Apache-2.0 */
/* The peer frames and fingerprints of SKUs, products and locations. Their rows are in state/rows.h. */
#ifndef SOUK_SHARD_INVENTORY_CATALOG_FORMS_H
#define SOUK_SHARD_INVENTORY_CATALOG_FORMS_H

#include "shard/base/wire.h"
#include "shard/inventory/command.h"

void axis_wire(struct wire *wire, struct inventory_axis *axis);
void money_frame_wire(struct wire *wire, struct inventory_money *money);
void sku_frame_wire(struct wire *wire, struct inventory_sku *sku);
void product_frame_wire(struct wire *wire, struct inventory_product *product);
void location_frame_wire(struct wire *wire, struct inventory_location *location);

/* Each appends the bytes that inventory_command_fingerprint hashes. */
void sku_fingerprint(struct buffer *out, const struct inventory_sku_upsert *command);
void product_fingerprint(struct buffer *out,
                         const struct inventory_product_upsert *command);
void location_fingerprint(struct buffer *out,
                          const struct inventory_location_upsert *command);

#define FINGERPRINT_LIST(out, list, count, each)                                         \
    do {                                                                                 \
        struct wire *writer_ = WIRE_WRITER(out);                                         \
        wire_varint(writer_, count);                                                     \
        WIRE_EACH(writer_, list, count, each);                                           \
    } while (0)

#endif
