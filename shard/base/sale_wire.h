/* SPDX-License-Identifier: Apache-2.0 */
/* Describes a price, which a sale's lines and its row on the SKU shard both store. */
#ifndef SOUK_SHARD_BASE_SALE_WIRE_H
#define SOUK_SHARD_BASE_SALE_WIRE_H

#include "shard/base/sale.h"
#include "shard/base/wire.h"

WIRE_INLINE void sale_price_wire(struct wire *wire, struct sale_price *price)
{
    bool given = wire_string(wire, price->currency, sizeof price->currency).size > 0;
    wire_i64(wire, &price->units);
    wire_i32(wire, &price->nanos);
    WIRE_SET(wire, price->nanos, given ? price->nanos : 0);
}

#endif
