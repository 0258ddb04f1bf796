/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The claims of a struct incoming. A claim is one serial number, or a number of *blanks* of a lot. A blank
 * is a unit without a serial number or, if the lot has too few of those, one whose number no list has room
 * for.
 */
#ifndef SOUK_SHARD_INVENTORY_LOT_INCOMING_PRIVATE_H
#define SOUK_SHARD_INVENTORY_LOT_INCOMING_PRIVATE_H

#include "shard/inventory/incoming.h"
#include "shard/inventory/lot/lot_private.h"

struct incoming_claim {
    struct incoming_share *share; /* NULL: the units are taken */
    struct lot *lot;
    struct lot_serial *serial;
    int64_t units;
};

/* Unclaimed units without a serial number. Below 0: so many blanks stand for units that have one. */
static inline int64_t incoming_spare_blanks(const struct lot *lot)
{
    return lot_anonymous(lot, STOCK_BUCKET_INCOMING) - lot->claimed_blanks;
}

static inline int64_t incoming_spare(const struct lot *lot)
{
    return lot->units[STOCK_BUCKET_INCOMING] - lot->claimed_blanks - lot->claimed_serials;
}

static inline int64_t incoming_least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Whether the serial number is incoming at this level. */
bool incoming_has(const struct incoming *incoming, const struct lot_serial *serial);
/* Nothing, if it has no units. Earlier claims may move in memory. */
void incoming_claim(struct incoming *incoming, struct incoming_claim claim);
void incoming_release(struct incoming_claim *claim, int64_t units);

#endif
