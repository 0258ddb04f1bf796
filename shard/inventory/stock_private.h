/* SPDX-License-Identifier: Apache-2.0 */
/* Levels, counts, the ledger and the commands that change stock (stock/). */
#ifndef SOUK_SHARD_INVENTORY_STOCK_PRIVATE_H
#define SOUK_SHARD_INVENTORY_STOCK_PRIVATE_H

#include "shard/inventory/state_private.h"

/* --- level.c -------------------------------------------------------------------------- */
int64_t level_clip(wide value);

/* Where units come from if nobody says. Of the locations that have enough in stock: the first that is
 * preferred, else by priority, then the nearest or the one with most. Else of those that have enough
 * with backorders: by priority, then the one with most in stock; a preorder
 * takes the earliest promise before that. Else the one with most room. Ties go to
 * the first that is offered. */
struct level_source {
    /* For one piece of a split line, at level 4: these come first, however little they have. */
    bool by_routing;       /* priority, then a preorder's promise, then distance */
    bool by_preference;    /* the preferred locations */
    struct geo_point near; /* not known: where most is */
    struct geo_vector near_vector; /* set with the first level */
    struct slice preferred;        /* as of inventory_hold_create */
    struct slice channel;
    int64_t preorder_ms; /* the present time; 0: no preorder */
    wide requested;
    struct level_row *level; /* NULL: nothing is anywhere */
    wide room;
    wide stock; /* the part of the room that needs no backorder */
};
void level_source_offer(struct level_source *source, struct level_row *level, wide room,
                        wide stock);
wide level_available(const int64_t buckets[STOCK_BUCKET_COUNT]);
/* Units on hand that are neither damaged nor being inspected. */
wide level_sound(const int64_t buckets[STOCK_BUCKET_COUNT]);
/* What a hold through the channel could take; below 0 if the level is oversold. */
wide level_supply(const struct level_row *level, struct slice channel,
                  bool allow_backorder);
/* The same with backorders, and with the deliveries that are not overdue at `now_ms`. */
wide level_preorder_supply(const struct level_row *level, struct slice channel,
                           int64_t now_ms);
/* Units that may still be granted through the channel (none: empty), claims of this command
 * taken off. */
wide level_room(const struct level_row *level, struct slice channel,
                bool allow_backorder);
struct lot_swap;
struct lot_targets;
struct level_change {
    enum stock_reason reason;
    struct slice reference;
    struct inventory_hold_id hold_id;
    struct slice channel;  /* of the hold */
    bool keeps_allotments; /* although it names a hold */
    bool unreturns;        /* the units go back to their order, at `shipped_from` */
    bool replayed;         /* from a journal, which has its net effect */
    bool always;           /* a movement is written even if no bucket changes */
    int64_t occurred_ms;   /* 0: undated */
    uint32_t values; /* buckets (1u << bucket) that level_history_value has recorded */
    struct inventory_trace trace;
    int64_t expire_ms;         /* of the lot, if it is new */
    struct slice shipped_from; /* the location, for a return or an undone shipment */
    /* lots_included, at the level and at the destination of a move. */
    int64_t included[2];
    int64_t repaid; /* of lots_deficit, where the units arrive; set by the write */
    const struct lot_swap *swap;       /* all that the write does; may be NULL */
    const struct lot_targets *targets; /* likewise */
    bool discarded; /* the units go to, or come from, the place of lot_discard.c */
    bool unnamed;   /* an empty trace.lot means the unnamed lot, not any lot */
    enum stock_bucket to_bucket; /* of a move; else 0 */
    bool writes_off;             /* an adjustment that lowers on_hand, and is included */
    bool on_hand_stays;          /* as of inventory_order */
    bool transfer; /* of incoming units in no delivery, it prefers those with lots */
    struct slice
        packing_list; /* what leaves `incoming`, if it is off its delivery already */
};
/* Appends the movement to the ledger, as the SKU's next. */
void level_note(struct inventory *inventory, struct sku_row *sku,
                const struct inventory_movement *movement);
/* Sets the buckets, writes the movement, marks dirty; nothing if they are as before. They may be
 * below 0 where state_takes_as_fact. */
void level_write(struct inventory *inventory, struct level_row *level,
                 const int64_t buckets[STOCK_BUCKET_COUNT],
                 const struct level_change *change);
/* The same for two levels of one SKU in one movement. Both must change. */
struct level_target {
    struct level_row *level;
    int64_t buckets[STOCK_BUCKET_COUNT];
};
void level_write_pair(struct inventory *inventory, const struct level_target *from,
                      const struct level_target *to, const struct level_change *change);

/* --- level_dated.c -------------------------------------------------------------------- */
/* The bucket less its deficit. */
wide level_balance(const struct level_row *level, enum stock_bucket bucket);
/* Keeps what is below 0 as the deficit, and returns what the bucket is to show. */
int64_t level_settle(struct inventory *inventory, struct level_row *level,
                     enum stock_bucket bucket, wide balance);
/* Takes shipped units off on_hand, which stops at 0 unless state_takes_as_fact. */
void level_ship(const struct inventory *inventory, int64_t buckets[STOCK_BUCKET_COUNT],
                int64_t units, int64_t occurred_ms);
/* Records how `buckets` differ from the level's, and turns them into what the level is to show.
 * False: there was nothing to record. `out_offset` gets the part of an increase of on_hand that only offsets forgiven decreases. */
bool level_date_changes(struct inventory *inventory, struct level_row *level,
                        int64_t buckets[STOCK_BUCKET_COUNT],
                        const struct level_change *change, int64_t *out_offset);
/* The same for an absolute value. False: it is superseded. */
bool level_date_value(struct inventory *inventory, struct level_row *level,
                      enum stock_bucket bucket, int64_t occurred_ms, int64_t *value);

/* --- count.c -------------------------------------------------------------------------- */
struct count_row *count_find(const struct inventory *inventory, struct slice count_id);
struct count_row *count_add(struct inventory *inventory, struct slice count_id,
                            struct location_row *location);
struct count_line *count_line_add(struct inventory *inventory, struct count_row *count,
                                  struct slice sku_id);
void count_capture(struct inventory *inventory, const struct level_row *level);
/* Before on_hand changes by `delta`. True: that occurred before the baseline, which follows. */
bool count_correct(struct inventory *inventory, const struct level_row *level,
                   int64_t occurred_ms, wide delta);
/* After count_correct: on_hand gets a value that is newer than the count. */
void count_supersede(struct inventory *inventory, const struct level_row *level);
void count_line_set_lots(struct inventory *inventory, struct count_line *line,
                         struct slice lots, struct slice changes);
/* A movement of one lot changes the level's on_hand by `delta`. */
void count_follow_lot(struct inventory *inventory, const struct level_row *level,
                      const struct inventory_movement *movement, int64_t delta);
void count_free_all(struct inventory *inventory);
MUST_USE enum status count_read(const struct inventory *inventory,
                                const struct inventory_query *query, struct arena *arena,
                                struct inventory_answer *out);
void count_start(struct inventory *inventory, const struct inventory_count_start *command,
                 struct arena *arena, struct inventory_outcome *out);
void count_submit(struct inventory *inventory,
                  const struct inventory_count_submit *command, struct arena *arena,
                  struct inventory_outcome *out);
void count_close(struct inventory *inventory, const struct inventory_count_close *command,
                 struct arena *arena, struct inventory_outcome *out);

/* What this source told of last had happened then; 0: it never said. */
int64_t level_occurred_ms(const struct level_row *level, uint64_t source);
/* Remembers the later of both; the level is marked dirty by its own write. */
void level_occurred(struct inventory *inventory, struct level_row *level, uint64_t source,
                    int64_t occurred_ms);

/* --- ledger.c ------------------------------------------------------------------------- */
void ledger_append(struct inventory *inventory,
                   const struct inventory_movement *movement);
/* Of the entry being applied; made if it is the first to be told of. */
struct ledger_block *ledger_block_open(struct inventory *inventory);
void ledger_block_close(struct inventory *inventory);
void ledger_block_free(struct ledger_block *block);
struct ledger_reader {
    struct reader reader;
    uint64_t shard_id;
    uint64_t index;
    int64_t log_ms;
    uint32_t count;
    uint32_t next_sub;
};
MUST_USE enum status ledger_reader_init(struct ledger_reader *reader,
                                        const struct key_order *key, struct slice block);
/* NOT_FOUND behind the last; the movement borrows from the block. */
MUST_USE enum status ledger_reader_next(struct ledger_reader *reader,
                                        struct inventory_movement *out_movement);

/* The ledger is the ancestors' rows, oldest first, and then the shard's own. */
struct ledger_segment {
    uint64_t shard_id;
    uint64_t from; /* log indexes in [from, to) */
    uint64_t to;
};
/* Segment 0 to ancestry.count, cut to [from, to); empty if `from` is not below `to`. */
struct ledger_segment ledger_segment(const struct inventory *inventory, uint32_t number,
                                     uint64_t from, uint64_t to);
/* The shard under whose id the entry is stored. */
uint64_t ledger_shard_at(const struct inventory *inventory, uint64_t index);
/* An ancestor's rows also have the movements of the other half. */
bool ledger_owns(const struct inventory *inventory,
                 const struct inventory_movement *movement);

/* --- The commands ------------------------------------------------------------------------ */
/* A level that a command names; stock.c finds, writes and shows it. */
struct stock_target {
    struct sku_row *sku;
    struct location_row *location;
    struct level_row *level; /* NULL: never written, so all 0 */
};
/* False: refused. Expires what is due on the SKU. */
bool stock_find(struct inventory *inventory, struct slice sku_id,
                struct slice location_id, struct stock_target *target,
                struct inventory_outcome *out);
/* Makes the row if it was never written. */
void stock_level_make(struct inventory *inventory, struct stock_target *target);
void stock_view(const struct stock_target *target, struct arena *arena,
                struct inventory_level *out);
/* The level with its etag, as what the outcome shows. */
void stock_show(const struct stock_target *target, struct arena *arena,
                struct inventory_outcome *out);
bool stock_etag_matches(const struct stock_target *target, uint64_t etag);
void stock_adjust(struct inventory *inventory,
                  const struct inventory_stock_adjust *command, struct arena *arena,
                  struct inventory_outcome *out);
void stock_set(struct inventory *inventory, const struct inventory_stock_set *command,
               struct arena *arena, struct inventory_outcome *out);
void stock_move(struct inventory *inventory, const struct inventory_stock_move *command,
                struct arena *arena, struct inventory_outcome *out);
void stock_allot(struct inventory *inventory, const struct inventory_stock_allot *command,
                 struct arena *arena, struct inventory_outcome *out);
void source_open(struct inventory *inventory, const struct inventory_source_open *command,
                 struct inventory_outcome *out);
void source_update(struct inventory *inventory,
                   const struct inventory_source_update *command, struct arena *arena,
                   struct inventory_outcome *out);
void source_through(struct inventory *inventory,
                    const struct inventory_source_through *command,
                    struct inventory_outcome *out);
void source_delete(struct inventory *inventory,
                   const struct inventory_source_delete *command, struct arena *arena,
                   struct inventory_outcome *out);

#endif
