/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Divides a level's incoming units among its deliveries, for one change. Private to this directory.
 *
 * Each unit is in at most one delivery; the others are *spare*. A transfer has the units of its packing
 * list, and any other delivery units without a lot or a serial number. Whatever leaves `incoming` is
 * chosen here, and both the deliveries and the lots follow that choice.
 *
 * Nothing is changed before incoming_store. Close it before the level's lots change.
 */
#ifndef SOUK_SHARD_INVENTORY_INCOMING_H
#define SOUK_SHARD_INVENTORY_INCOMING_H

#include "shard/base/buffer.h"
#include "shard/inventory/command.h"

struct inventory;
struct level_row;
struct sku_row;

/* One delivery. */
struct incoming_share {
    struct slice reference;
    struct inventory_delivery view;
    bool transfer;
    bool changed;
    int64_t units; /* that it has claimed; further open ones are new, and have no lot */
};

struct incoming {
    struct inventory *inventory;
    const struct lot_book *book; /* NULL unless the SKU has serial numbers */
    struct lot *const *lots;     /* by expiry */
    size_t lot_count;
    struct lot *plain;             /* stands for the units of a SKU without lots */
    struct incoming_share *shares; /* earliest first */
    size_t share_count;
    struct incoming_claim *claims;
    size_t claim_count;
    size_t claim_capacity;
    struct buffer *taken; /* a packing list, whose blanks have no serial number */
};

struct incoming_ask {
    int64_t units;
    struct inventory_trace trace;
    struct incoming_share *share;
    bool labels; /* units without a lot or a serial number will do for named ones */
};

static inline int64_t incoming_share_open(const struct incoming_share *share)
{
    return share->view.quantity - share->view.received;
}

/* --- incoming_claim.c ------------------------------------------------------------------------ */
/* `level` may be NULL. A delivery whose list names too few units that are there gets spare ones. */
void incoming_open(struct incoming *incoming, struct inventory *inventory,
                   const struct sku_row *sku, const struct level_row *level,
                   struct buffer *taken);
void incoming_close(struct incoming *incoming);
/* Stores the deliveries that have changed. */
void incoming_store(struct incoming *incoming, struct level_row *level);
/* After incoming units have got or lost their names. */
void incoming_relist(struct inventory *inventory, struct level_row *level);
struct incoming_share *incoming_share_find(struct incoming *incoming,
                                           struct slice reference);
/* Adds it if need be, at most once. */
struct incoming_share *incoming_share_get(struct incoming *incoming,
                                          struct slice reference);
/* Makes it a transfer of the listed units. False: some that have a name are not spare. */
bool incoming_replace(struct incoming *incoming, struct incoming_share *share,
                      struct slice list);

/* --- incoming_choose.c ----------------------------------------------------------------------- */
/* Gives spare units to the share. False: those that the ask names are not spare. */
bool incoming_give(struct incoming *incoming, const struct incoming_ask *ask,
                   bool named_first);
/* Takes units of the share. False: it lacks those that the ask names. */
bool incoming_take_own(struct incoming *incoming, const struct incoming_ask *ask);
/* Takes the named units wherever they are. Among equals: the share's, which may be NULL, then spare
 * ones, then those of the earliest deliveries. */
void incoming_take(struct incoming *incoming, const struct incoming_ask *ask,
                   bool named_first);

#endif
