/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A SKU's book has places, a place has lots, and a lot has units in four conditions. A place is a level, or what
 * an order has shipped from one: shipping moves units there, and a return moves them back. Each level may
 * have further places, whose ids are a tag and its own.
 *
 * A condition is named by its bucket. ON_HAND stands for the sound units.
 */
#ifndef SOUK_SHARD_INVENTORY_LOT_LOT_PRIVATE_H
#define SOUK_SHARD_INVENTORY_LOT_LOT_PRIVATE_H

#include "shard/inventory/inventory_private.h"

enum {
    LOT_CONDITIONS_END = STOCK_BUCKET_INCOMING + 1,
    LOT_ORDER_PREFIX_BYTES = 17,
    LOT_ORDER_ID_BYTES = LOT_ORDER_PREFIX_BYTES + INVENTORY_ID_BYTES_MAX,
    LOT_GUESSED_TAG = 1,   /* units that absolute values have guessed to be gone */
    LOT_EARLY_TAG = 2,     /* lot_early.c */
    LOT_DISCARDED_TAG = 3, /* level 4, as are the next; lot_discard.c */
    LOT_MISSING_TAG =
        4, /* units that snapshots have taken, perhaps for a late shipment */
    LOT_FOUND_TAG =
        5, /* units that counts have added to lots, perhaps for a late receipt */
    LOT_EARLIER_TAG = 6,  /* guesses from before the units were discarded */
    LOT_RESTORED_TAG = 7, /* units that higher values have brought back */
    LOT_WRITTEN_OFF_TAG =
        8, /* units set apart that adjustments or earlier values have removed */
    LOT_EXPIRIES_TAG =
        9, /* one unit for each lot that left without an order, for its expiry */
    LOT_TAGS_END,
    /* Level 4. In an order's place, this condition counts the returns that were guessed to be of the lot. */
    LOT_RETURN_GUESSED = STOCK_BUCKET_QUALITY_CONTROL,
};

struct lot_book {
    struct table_node node; /* the SKU's hash; no id */
    struct sku_row *sku;
    struct table places;
    struct table serials;
    struct table pins; /* derived from the prepared steps */
    struct table blocks;
    int64_t shelf_life_ms; /* the SKU's minimum */
};

struct lot_block {
    struct table_node node; /* the lot's name, by lot_block_hash */
    struct slice reason;
};

struct lot_place {
    struct table_node node; /* a location's id, or lot_order_id */
    struct list dirty;
    struct heap_node shipped;
    struct lot_book *book;
    struct level_row *level; /* NULL: an order, guessed or early */
    int64_t ship_ms;         /* an order's last shipment; the first guess */
    struct lot **lots;       /* by lot_compare */
    size_t count;
    size_t capacity;
};

struct lot {
    struct heap_node due;
    struct lot_place *place;
    struct slice name; /* empty: the unnamed lot */
    int64_t expire_ms; /* 0: never */
    /* Derived, and only at a level. */
    int64_t due_ms; /* when its sellable units are withdrawn; 0: never */
    bool blocked;
    int64_t units[LOT_CONDITIONS_END];
    /* While a struct incoming is open, the units that it has claimed; else 0. */
    int64_t claimed_blanks, claimed_serials;
    struct heap *serials; /* of each condition, by name; NULL until there is one */
};

struct lot_serial {
    struct table_node node;
    struct heap_node in_lot;
    struct lot *lot;
    enum stock_bucket condition;
    uint32_t claim; /* while a struct incoming is open, 1 + its index there; else 0 */
};

/* Units that steps have named: a serial number, or some of a place's lot. */
struct lot_pin {
    struct table_node node;
    wide units; /* by prepared steps */
    wide claim; /* by the step that is being checked */
};

/* --- lot_table.c ----------------------------------------------------------------------------- */
/* Divides a level's units. Damaged and inspected ones count only as far as they are on hand. */
void lot_conditions(const int64_t buckets[STOCK_BUCKET_COUNT],
                    int64_t out[LOT_CONDITIONS_END]);
/* The SKU has opted in. */
struct lot_book *lot_book(const struct inventory *inventory, const struct sku_row *sku);
/* A NUL, which no location's id has, the hold's id, and that of the location which shipped. */
struct slice lot_order_id(struct inventory_hold_id id, struct slice location_id,
                          uint8_t out[LOT_ORDER_ID_BYTES]);
struct lot_place *lot_place_find(const struct inventory *inventory,
                                 const struct lot_book *book, struct slice id);
struct lot_place *lot_place_get(struct inventory *inventory, struct lot_book *book,
                                struct slice id);
/* Of one of the level's further places. */
struct slice lot_tagged_id(uint8_t tag, const struct level_row *level,
                           uint8_t out[1 + INVENTORY_ID_BYTES_MAX]);
/* NULL: it has none, or none that is recent. */
struct lot_place *lot_tagged_find(const struct inventory *inventory, uint8_t tag,
                                  const struct level_row *level);
/* For a further guess. Older ones are dropped, so that no stale lot comes back. */
struct lot_place *lot_tagged_get(struct inventory *inventory, uint8_t tag,
                                 const struct level_row *level);
void lot_tagged_drop(struct inventory *inventory, uint8_t tag,
                     const struct level_row *level);
/* NULL if the level is empty. */
struct lot_place *lot_level_place(const struct inventory *inventory,
                                  const struct level_row *level);

/* NULL unless the lot is blocked. */
struct lot_block *lot_block_find(const struct inventory *inventory,
                                 const struct lot_book *book, struct slice name);
/* Empty unless the lot is blocked. */
struct slice lot_block_reason(const struct inventory *inventory,
                              const struct lot_book *book, struct slice name);
/* An empty reason removes the block. Stores nothing. */
void lot_block_put(struct inventory *inventory, struct lot_book *book, struct slice name,
                   struct slice reason);
/* After its lots have changed: drops the empty ones, and then the place if it has none. */
void lot_place_changed(struct inventory *inventory, struct lot_place *place);
/* Puts the place and its lots into the heaps. */
void lot_place_schedule(struct inventory *inventory, struct lot_place *place);
/* The order of leaving: by expiry, those without one last, then by name. */
int lot_compare(const struct lot *lot, int64_t expire_ms, struct slice name);
/* `place` may be NULL. */
struct lot *lot_find(const struct lot_place *place, struct slice name);
/* At any level of the SKU. */
const struct lot *lot_find_in_stock(const struct inventory *inventory,
                                    const struct lot_book *book, struct slice name);
struct lot *lot_add(struct inventory *inventory, struct lot_place *place,
                    struct slice name, int64_t expire_ms);
/* Adds units to the place's lot of that name, which is created if necessary. */
struct lot *lot_credit(struct inventory *inventory, struct lot_place *place,
                       const struct lot *like, int64_t units);
/* Its units that have no serial number; 0 for NULL. */
int64_t lot_anonymous(const struct lot *lot, enum stock_bucket condition);
/* Also one that is guessed to be gone. */
struct lot_serial *lot_serial_find_any(const struct inventory *inventory,
                                       const struct lot_book *book, struct slice name);
struct lot_serial *lot_serial_find(const struct inventory *inventory,
                                   const struct lot_book *book, struct slice name);
/* Gives the number, which may be in another lot, to an anonymous unit. Stores nothing. */
struct lot_serial *lot_serial_put(struct inventory *inventory, struct lot *lot,
                                  enum stock_bucket condition, struct slice name);
/* Its unit becomes anonymous. */
void lot_serial_remove(struct inventory *inventory, struct lot_serial *serial);

static inline bool lot_due(const struct lot *lot, int64_t now_ms)
{
    return lot->due_ms != 0 && lot->due_ms <= now_ms;
}

static inline bool lot_too_old(const struct lot_book *book, int64_t expire_ms,
                               int64_t now_ms)
{
    return expire_ms != 0 && expire_ms - book->shelf_life_ms <= now_ms;
}

static inline int64_t lot_least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* --- lot_expire.c ---------------------------------------------------------------------------- */
/* Moves sellable units that the change names to `damaged` or `quality_control`. */
void lot_set_apart(struct inventory *inventory, struct level_row *level,
                   enum stock_bucket bucket, int64_t units,
                   const struct level_change *change);

/* --- lot_former.c ---------------------------------------------------------------------------- */
/* Before units of a lot at a level leave the stock other than by a shipment. */
void lot_remember_expiry(struct inventory *inventory, const struct lot *lot);
/* Of a lot that is no longer in stock; 0 if it is not remembered. */
int64_t lot_former_expiry(const struct inventory *inventory,
                          const struct level_row *level, struct slice name);

/* --- lot_apart.c ----------------------------------------------------------------------------- */
/* Whether the change is a value that brings back what recent values and write-offs took. */
bool lot_value_restores(const struct inventory *inventory,
                        const struct level_change *change);
/* Units in this condition that values have taken, and that its bucket no longer counts. */
int64_t lot_apart_taken(const struct inventory *inventory, const struct level_row *level,
                        enum stock_bucket condition);
/* Makes `damaged` and `quality_control` follow a change of on_hand that names no lot. */
void lot_apart_follow(const struct inventory *inventory, const struct level_row *level,
                      int64_t buckets[STOCK_BUCKET_COUNT],
                      const struct level_change *change);

/* --- lot_suspect.c --------------------------------------------------------------------------- */
/* Whether it is blocked or expired. Unlike lot_due, it works in any place. */
bool lot_unsellable(const struct inventory *inventory, const struct lot *lot);
/* For a new block: quarantines the returns that were guessed to be of other lots, and may be of this one. */
void lot_quarantine_returns(struct inventory *inventory, struct lot_book *book,
                            struct slice name);

/* --- lot_named.c ----------------------------------------------------------------------------- */
/* At most `most`; 0 for NULL. */
int64_t lot_place_units(const struct lot_place *place, enum stock_bucket condition,
                        int64_t most);
/* Whether values have left the level with fewer units than are set apart, now or earlier. */
bool lot_guess_is_deep(const struct inventory *inventory, const struct level_row *level);
/* What a late write-off takes of each condition. */
void lot_named_units(const struct inventory *inventory, const struct level_row *level,
                     const struct level_change *change, int64_t out[LOT_CONDITIONS_END]);

/* --- lot_rows.c ------------------------------------------------------------------------------ */
void lot_serial_store(struct inventory *inventory, const struct lot_serial *serial);
void lot_block_store(struct inventory *inventory, const struct lot_book *book,
                     struct slice name, struct slice reason);
void lot_row_delete(struct inventory *inventory, const struct lot_book *book,
                    enum row_kind kind, struct slice id);

/* --- lot_check.c ----------------------------------------------------------------------------- */
static inline bool lot_refuse(struct inventory_outcome *out, enum status status,
                              enum inventory_field field)
{
    outcome_refuse(out, status, field);
    return false;
}

/* Can the location take the lot, with this expiry? False: refused in `out`. */
bool lot_check_arrival(const struct inventory *inventory, const struct lot_book *book,
                       struct slice location_id, struct slice name, int64_t expire_ms,
                       struct inventory_outcome *out);
bool lot_serial_pinned(const struct inventory *inventory, const struct lot_book *book,
                       struct slice serial);
bool lot_has_pins(const struct inventory *inventory, const struct lot *lot);
/* The units that steps have named by this lot alone. */
int64_t lot_pinned(const struct inventory *inventory, const struct lot *lot);

#endif
