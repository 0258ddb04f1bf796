/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The buyers of holds (feature level 3). Private to this directory.
 *
 * A hold with a buyer has a sale. Whenever its units are bought, cancelled or returned and all its
 * shards have applied that, the sale gets lines for the difference. The leader sends the lines to the
 * buyer's shard until that acknowledges them (shard/base/sale.h).
 *
 * The first acknowledgement removes the buyer, and only its bucket stays. The buyer's shard finds the
 * person by the hold id, so after an erasure there nothing leads from the order to anybody.
 *
 * A sale outlives its hold while it has lines to send.
 */
#ifndef SOUK_SHARD_INVENTORY_SALES_H
#define SOUK_SHARD_INVENTORY_SALES_H

#include "shard/base/digest_part.h"
#include "shard/base/sale.h"
#include "shard/inventory/hold.h"
#include "shard/inventory/money.h"
#include "shard/storage/key.h"

struct sale_sku {
    uint64_t sku_hash;
    int64_t units[SALE_ACTIONS]; /* that lines have been made for */
    int64_t refund;              /* minor units, in those lines */
    struct sale_price list;      /* for units without a quoted price */
    /* Level 4, as last reported. Units that were lost count as cancelled. */
    int64_t exchanged;
    struct sale_price total; /* paid and not refunded; no currency: it has no totals */
    struct sale_price cost;  /* of one unit */
};

struct sale_row {
    struct map_node node;
    struct list changed;
    struct hold_row *hold; /* NULL once that has left memory */
    struct inventory_hold_id id;
    uint8_t bucket;
    int64_t named_ms;
    uint64_t next_version; /* if it is ahead of the log, after a change of bucket */
    struct buffer buyer;
    struct buffer lines;
    struct sale_sku *skus;
    uint32_t sku_count;
    size_t sku_capacity;
    size_t bytes; /* as counted in row_bytes */
    /* Not part of the state. */
    struct list checkout;
    uint64_t buyer_hash; /* while it is in that list */
    struct heap_node outbox;
    uint64_t send_us;
    uint32_t sends;
    uint64_t received; /* the version of an acknowledgement that is not applied yet */
    bool unsaved;      /* it has changed since sale_put */
};

enum {
    SALE_CHECKOUT_LISTS = 1024,
};

struct sales {
    struct map rows;
    struct list changed; /* by the command at hand */
    /* Not part of the state. */
    struct list checkouts[SALE_CHECKOUT_LISTS]; /* by buyer; see checkout.h */
    struct heap outbox;
    uint64_t silent_buckets; /* whose shards are late; requests do not wait for them */
};

/* --- order/sale.c: deciding ---------------------------------------------------------------- */

/* Gives the hold this buyer, unless its purchase has been reported. Empty bytes change nothing. */
void sale_name(struct inventory *inventory, struct hold_row *hold, struct slice buyer);
/* Gives a recorded order the stated buyer, as of the time of the order. */
struct order_statement;
void sale_name_stated(struct inventory *inventory, struct hold_row *hold,
                      const struct order_statement *statement);
/* Gives a new hold the buyer of its command, or else that of the first replaced hold that has one. */
void sale_name_created(struct inventory *inventory, struct hold_row *hold,
                       const struct inventory_hold_create *command);
/* In a merge the donor's shard adds its buyer to the vote, and a hold without one takes that. */
void sale_tell_buyer(const struct inventory *inventory, struct inventory_hold_id donor,
                     struct inventory_hold_message *message);
void sale_inherit(struct inventory *inventory, struct hold_row *hold,
                  const struct inventory_hold_message *message);
/* For an order that comes back into memory, and whose lines have all been reported. */
void sale_revive(struct inventory *inventory, struct hold_row *hold, uint8_t bucket);
/* Takes the list price that the shard of a line has sent. */
void sale_hear(struct inventory *inventory, const struct inventory_hold_message *message);
/* Adds that price to a reply to the hold's shard. */
void sale_tell_price(const struct inventory *inventory, struct arena *arena,
                     struct inventory_hold_message *message);
/* Brings the sales of the holds that have changed up to date. */
void sales_follow(struct inventory *inventory);
void sale_acknowledged(struct inventory *inventory,
                       const struct inventory_hold_message *message, struct arena *arena,
                       struct inventory_outcome *out);
/* Before the hold is freed. */
void sale_detach(struct inventory *inventory, struct hold_row *hold);

static inline bool sale_pending(const struct hold_row *hold)
{
    return hold->sale != NULL && hold->sale->lines.size > 0;
}

/* Notes an acknowledgement before it is applied. False: none is awaited. */
bool sale_receive(struct hold_row *hold, uint64_t version);
/* Whether the sale may get lines when the hold is settled. */
bool sale_report_follows(const struct hold_row *hold);
/* Whether a request should wait for the acknowledgement. Not part of the state. */
bool sale_awaited(const struct inventory *inventory, const struct hold_row *hold);

/* Adding lines. Their cost is that of the sale_sku. */
struct sale_price sale_price_of(const struct inventory_money *money);
void sale_add_line(struct sale_row *sale, struct sale_line line, int64_t quantity);
/* Units that together cost so many nanos. If that does not divide, the last ones cost a minor unit more. */
void sale_add_value(struct sale_row *sale, struct sale_line line, const char *currency,
                    int64_t minor_unit, wide_money nanos, int64_t units);
/* Up to `to` bought units. They cost what their quote says, and those without one the SKU's list price. */
void sale_add_bought(struct sale_row *sale, const struct sale_sku *sku,
                     struct sale_line line, int64_t to);

/* --- order/sale_details.c: feature level 4 ------------------------------------------------- */

/* Brings the sale up to the order's details. With `report`, it gets lines for the difference. */
void sale_follow_details(struct inventory *inventory, struct sale_row *sale, bool report);
/* Moves what has been reported to this buyer and time, unless they are the same; only the buyer's shard knows. */
void sale_rename(struct inventory *inventory, struct sale_row *sale, struct slice buyer,
                 int64_t order_ms);

/* --- order/sale_table.c: memory, the store and the outbox ---------------------------------- */

void sales_init(struct sales *sales);
void sales_close(struct inventory *inventory);
struct sale_row *sale_find(const struct inventory *inventory,
                           struct inventory_hold_id id);
/* Finds or adds the hold's sale. */
struct sale_row *sale_get(struct inventory *inventory, struct hold_row *hold);
struct sale_sku *sale_sku_get(struct sale_row *sale, uint64_t sku_hash);
/* Stores the row as it is now, or deletes it if it has neither a hold nor lines. */
void sale_put(struct inventory *inventory, struct sale_row *sale);
/* Lists it under its buyer while its hold is open or its purchase is on its way there. */
void sale_index(struct inventory *inventory, struct sale_row *sale);
/* Sends its lines at once. */
void sale_send(struct inventory *inventory, struct sale_row *sale);
MUST_USE enum status sale_load(struct inventory *inventory, const struct key_state *key,
                               struct slice value);
/* After the holds are loaded. */
void sales_link(struct inventory *inventory);
MUST_USE enum status sale_rewind(struct slice value, int64_t now_ms, struct buffer *out);
uint64_t sales_digest(const struct inventory *inventory, struct digest_part part);
/* A new leader does not know what the one before it has sent. */
void sales_send_all(struct sales *sales);
uint64_t sales_due_us(const struct sales *sales);

/* Stages every row again, for inventory_copy_activity. */
void sales_stage_all(struct inventory *inventory);

#endif
