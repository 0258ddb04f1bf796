/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lots and serial numbers as stock (feature level 3), for SKUs that opt in. Private to this directory.
 *
 * A level stays the authority on quantities. Every write of it moves units between lots so that, in each
 * condition, the lots add up to the level. A change that names no lot takes the first to expire, and
 * adds to the lot without a name.
 *
 * An absolute value names no lot, so what it takes is a guess, and is kept aside for some days. When a change
 * that the value includes arrives, the guess is undone, and the change moves its own lots.
 */
#ifndef SOUK_SHARD_INVENTORY_LOTS_H
#define SOUK_SHARD_INVENTORY_LOTS_H

#include "shard/base/buffer.h"
#include "shard/base/digest_part.h"
#include "shard/base/heap.h"
#include "shard/base/list.h"
#include "shard/inventory/allot.h"
#include "shard/inventory/command.h"
#include "shard/inventory/outcome.h"
#include "shard/inventory/table.h"
#include "shard/storage/store.h"

enum {
    LOTS_PER_LEVEL_MAX = 1000,
    LOTS_SERIALS_MAX = 250000,     /* of one SKU */
    LOTS_BLOCKS_MAX = 10000,       /* likewise */
    LOTS_SHIPPED_KEEP_MAX = 50000, /* lots and serial numbers of orders, in one shard */
};

struct inventory;
struct level_change;
struct level_row;
struct order_step;
struct sku_row;
struct stock_target;

struct lots {
    struct table books;  /* one for each SKU that has opted in */
    struct heap due;     /* lots with sound units in stock, by expiry */
    struct heap shipped; /* what orders have shipped, oldest first */
    uint64_t shipped_count;
    struct list dirty;
};

/* --- lot_table.c: memory -------------------------------------------------------------------- */
void lots_init(struct inventory *inventory);
void lots_close(struct inventory *inventory);
/* False: refused in `out`. */
bool lots_may_configure(const struct inventory *inventory, const struct sku_row *sku,
                        enum sku_lots mode, struct inventory_outcome *out);
void lots_configure(struct inventory *inventory, struct sku_row *sku, enum sku_lots mode);
void lots_set_shelf_life(struct inventory *inventory, const struct sku_row *sku,
                         uint32_t days);
void lots_forget_old(struct inventory *inventory);
/* 0 if the lot never expires, or is not in stock. */
int64_t lots_expiry_of(const struct inventory *inventory, struct slice sku_id,
                       struct slice name);

/* --- lot_rows.c: stored forms ---------------------------------------------------------------- */
void lots_collect(struct inventory *inventory, struct store_batch *batch);
/* `sku` is the last one that was loaded, with its levels; NULL if none was. */
MUST_USE enum status lots_load(struct inventory *inventory, struct sku_row *sku,
                               const struct key_state *key, struct slice value);
uint64_t lots_digest(const struct inventory *inventory, struct digest_part part);

/* --- lot_follow.c, lot_named.c: writes of a level --------------------------------------------- */
/* Units that leave or rejoin on_hand while they are set apart do so in that bucket too. */
void lots_widen(struct inventory *inventory, const struct level_row *level,
                int64_t buckets[STOCK_BUCKET_COUNT], const struct level_change *change);
/* Moves the lots, and writes the movement as one for each lot; it is left as the last of them. `to` is
 * NULL unless the movement has two levels. */
void lots_follow(struct inventory *inventory, struct level_row *level,
                 struct level_row *to, struct inventory_movement *movement,
                 const struct level_change *change);
/* The part of a dated change of on_hand that a later value includes, and whose lots are still to move.
 * `level` may be NULL. */
int64_t lots_included(const struct inventory *inventory, const struct level_row *level,
                      int64_t occurred_ms, int64_t delta);
/* Of so many units that an order brings back before the level's earliest receipt, those that only regain their serial numbers. */
int64_t lots_renumbered(const struct inventory *inventory, const struct level_row *level,
                        const struct level_change *change, int64_t units);
/* lots_included for an adjustment that a later value includes. It can also undo a guess of units set apart. */
int64_t lots_included_adjustment(const struct inventory *inventory,
                                 const struct level_row *level, int64_t occurred_ms,
                                 int64_t delta);

/* --- lot_early.c: units that leave `incoming` before they are reported to be there -------------- */
/* That of `incoming`; 0 for a SKU without lots. */
int64_t lots_deficit(const struct level_row *level);
/* After a write, with the deficit from before it. `to` is where a move has put the units. */
void lots_follow_deficit(struct inventory *inventory, const struct level_row *level,
                         const struct level_row *to, const struct level_change *change,
                         int64_t before);

/* --- lot_check.c: before a change that names units. False: refused in `out`. ------------------- */
bool lots_check_adjust(struct inventory *inventory, struct sku_row *sku,
                       const struct inventory_stock_adjust *command,
                       struct inventory_outcome *out);
bool lots_check_move(struct inventory *inventory, struct sku_row *sku,
                     const struct inventory_stock_move *command,
                     struct inventory_outcome *out);
bool lots_check_receipt(struct inventory *inventory, struct sku_row *sku,
                        const struct inventory_delivery_change *command, int64_t units,
                        struct inventory_outcome *out);
bool lots_check_step(struct inventory *inventory, const struct order_step *step,
                     struct inventory_outcome *out);
/* Keeps the units that an item names from other changes (sign 1), or ends that (-1). */
void lots_pin(struct inventory *inventory, const struct order_step *step,
              const struct inventory_order_item *item, int sign);

/* --- lot_label.c: INVENTORY_LOT_LABEL ---------------------------------------------------------- */
void lots_label(struct inventory *inventory, const struct inventory_lot_label *command,
                struct arena *arena, struct inventory_outcome *out);

/* --- lot_block.c: INVENTORY_LOT_BLOCK ---------------------------------------------------------- */
void lots_block(struct inventory *inventory, const struct inventory_lot_block *command,
                struct arena *arena, struct inventory_outcome *out);
/* Moves no units. An empty reason lifts the block. */
void lots_set_block(struct inventory *inventory, struct sku_row *sku, struct slice name,
                    struct slice reason);
bool lots_have_blocks(const struct inventory *inventory, const struct sku_row *sku);

/* --- lot_suspect.c: units that may be of a blocked lot (level 4) -------------------------------- */
/* The level's sellable units without a lot, if those that the change adds are suspect; else -1. */
int64_t lots_suspect_baseline(const struct inventory *inventory,
                              const struct level_row *level,
                              const struct level_change *change);
/* After the write: quarantines the units above that baseline, up to the rise of on_hand. */
void lots_quarantine(struct inventory *inventory, struct level_row *level,
                     const struct level_change *change, int64_t baseline, int64_t rise);
/* Whether returned units may be of a blocked or expired lot that their line is not known to have shipped. */
bool lots_return_suspect(const struct inventory *inventory, const struct sku_row *sku,
                         const struct level_change *change, int64_t units);

/* --- lot_replace.c: an absolute value with its lots (level 4) ----------------------------------- */
struct lots_value {
    struct slice lots; /* lot_snapshot.h */
    uint32_t mask;
    int64_t buckets[STOCK_BUCKET_COUNT]; /* the totals, where masked */
    /* For a count: how on_hand has changed since its baseline, by lot and in all. */
    struct slice changes;
    wide changed;
};
/* False: refused in `out`, whose alias may borrow the serial number at fault from its row. */
bool lots_check_value(struct inventory *inventory, const struct stock_target *target,
                      const struct lots_value *value, struct inventory_outcome *out);
/* In place of level_write. `buckets` become the sums of the lots. */
void lots_write_value(struct inventory *inventory, const struct stock_target *target,
                      const struct lots_value *value, int64_t buckets[STOCK_BUCKET_COUNT],
                      struct level_change change);

/* --- lot_discard.c: an absolute value without lots (level 4) ------------------------------------ */
/* Before the value is written: discards unsellable units, and updates `buckets`. */
void lots_presume(struct inventory *inventory, struct level_row *level,
                  int64_t buckets[STOCK_BUCKET_COUNT], const struct level_change *value);
/* Before an arrival that a value includes: takes back the lots that the value restored in its place, and
 * updates `buckets`. */
void lots_unrestore(struct inventory *inventory, struct level_row *level,
                    int64_t buckets[STOCK_BUCKET_COUNT], int64_t units);
/* Before a decrease that a value includes: turns presumptions into guesses, which it can undo.
 * Returns whether there were any. `level` may be NULL. */
bool lots_reconsider(struct inventory *inventory, struct level_row *level,
                     struct inventory_trace trace, int64_t units);

/* --- lot_expire.c: the sellable units of an expired or blocked lot are withdrawn ---------------- */
int64_t lots_next_due(const struct inventory *inventory);
bool lots_due(const struct inventory *inventory, const struct sku_row *sku,
              int64_t now_ms);
void lots_expire_sku(struct inventory *inventory, struct sku_row *sku);
/* Level 4. As lots_expire_sku, but serves no backorders, so it can run in the middle of a change. */
void lots_withdraw(struct inventory *inventory, const struct sku_row *sku);
void lots_expire_due(struct inventory *inventory, uint32_t count_max);
/* When a lot that the level has, in any bucket, stops selling; 0: never, or it has no such lot. */
int64_t lots_expiry(const struct level_row *level, struct slice name);
/* When the level's sound unit of this number expires, in the order of leaving and from 1; 0: never, or
 * it has fewer. */
int64_t lots_unit_expiry(const struct level_row *level, wide number);
/* The level's sellable units that expire by then, with those of holds and orders. */
wide lots_expiring_units(const struct level_row *level, int64_t expire_by_ms);
/* Sets the view's expiries. */
void lots_view_expiries(const struct inventory *inventory, const struct level_row *level,
                        struct arena *arena, struct inventory_level *view);

/* Stages every row again, for inventory_copy_activity. */
void lots_stage_all(struct inventory *inventory);

/* Blocks and recalls know a lot's name in any case of the ASCII letters. */
bool lot_names_alike(struct slice a, struct slice b);
uint64_t lot_block_hash(const struct inventory *inventory, struct slice name);

#endif
