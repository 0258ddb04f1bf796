/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Orders (feature level 2): what happens to a hold line by line. Private to this directory.
 *
 * A request becomes a step: a list of items, each about one line, of which all happen or none.
 * Items on the hold's own shard are carried out at once. If other shards have some, the step is
 * a two-phase commit that the hold's shard coordinates, with one participant for each SKU:
 *
 *     PREPARE --all say yes--> APPLY ---------> over
 *        |                       +--> RELEASE -> over     (a merge)
 *        +--a no, or the deadline--> ABORT ----> over
 *
 * The coordinator repeats a phase until every participant has replied, and keeps its record
 * until then. A participant that said yes reserves what it promised and never decides alone.
 * A finished step leaves a tombstone there, so a late PREPARE reserves nothing.
 * A hold has one step at a time; other requests for it meanwhile are STOCK_CONTENDED.
 *
 * In a merge, PREPARE locks the donor and fetches its lines, APPLY moves each line from the
 * donor to the hold at the shard of its SKU, and RELEASE ends the emptied donor.
 */
#ifndef SOUK_SHARD_INVENTORY_ORDER_H
#define SOUK_SHARD_INVENTORY_ORDER_H

#include "shard/base/buffer.h"
#include "shard/base/encode.h"
#include "shard/inventory/allot.h"
#include "shard/inventory/hold.h"
#include "shard/inventory/order_statement.h"

struct location_row;

enum {
    ORDER_PREPARE_MS = 2000, /* for a command that names no deadline */
    BACKORDER_PLACES_MAX =
        16, /* of one line; beyond, the newest two share the later one */
};

/* A place in a level's queue. */
struct backorder_place {
    uint64_t sequence; /* of the SKU's movement that promised the units */
    int64_t units;
};

/* The places of a line's units, oldest first. A cart that has grown has several. The first place has all
 * units that the others do not, and its own `units` is 0. */
struct backorder_places {
    uint32_t count;
    struct backorder_place at[BACKORDER_PLACES_MAX];
};

/* A line that was promised beyond the stock of its level. From feature level 3 on it keeps its places
 * until it ends, because it waits again if the units that it got vanish. Its last units are those that wait. */
struct backorder {
    struct heap_node queue;  /* while it has `units` */
    struct heap_node served; /* at least while it has other units than those */
    struct level_row *level;
    struct hold_row *hold; /* the line's row: one of the two */
    struct part_row *part;
    int64_t units; /* that wait */
    int64_t claim; /* scratch of one command; 0 between commands */
    /* The first units that wait, and the last that do not, as far as they have one place. */
    struct backorder_place next;
    struct backorder_place last_served;
    bool committed;
    bool allotted; /* its channel's allotment counts the units as waiting */
    uint32_t place_count;
    struct backorder_place places[]; /* as in struct backorder_places */
};

/* What orders keep at a level; derived from their rows. */
struct level_orders {
    struct heap queue;  /* backorders, oldest first */
    struct heap served; /* newest first */
    struct list refill; /* the level has changed since the queue was served */
    struct level_row *level;
    wide waiting;           /* units in the queue */
    wide waiting_committed; /* of those, of committed holds */
    wide shipping;          /* reserved by prepared steps */
    wide confirming;
    /* Scratch of one command; 0 between commands. */
    wide lent_waiting; /* of `waiting`, of holds that are being replaced */
    wide lost;         /* sound units that left without being shipped */
    wide
        sold; /* level 5: units that a reported sale has taken, perhaps from other orders */
    /* What released lines leave to the line that replaces them. */
    struct backorder_place *vacated; /* sequence 0: units without a place */
    size_t vacated_count;
    size_t vacated_capacity;
    wide vacated_units; /* that did not wait */
};

struct kit_window;

struct order_peer {
    uint64_t key;
    bool replied;  /* to the present phase */
    bool received; /* its reply to APPLY, which is not applied yet; not state */
};

/* A step at its coordinator, or the part of it that one participant has prepared. */
struct order_step {
    struct inventory_hold_id hold_id;
    uint64_t id;
    struct inventory_hold_id donor; /* {0, 0}: no merge */
    struct slice reference;         /* of the hold, as are the next two */
    struct slice channel;
    bool allow_backorder;
    bool allow_preorder;
    struct geo_point near;
    struct inventory_order_item *items;
    uint32_t item_count;
    struct kit_window *windows; /* of each item; NULL: none adds a part of a preorder */
    int64_t
        occurred_ms; /* for the items that are being made, as is the next; not stored */
    bool on_hand_stays;
    struct slice fact_id; /* likewise */
    /* Level 3. The quote for the added units or, at the shard of a promotion, its uses in that. */
    struct slice prices;
    int64_t expire_by_ms;  /* at the shard of a SKU, from its PREPARE; not stored */
    struct slice expiries; /* likewise */
    struct arena arena;    /* of a stored step: all that it points at */
    /* The coordinator's. */
    struct hold_row *hold; /* NULL at a participant */
    enum order_phase phase;
    int64_t due_ms; /* of PREPARE */
    uint32_t lines_max;
    /* Level 4. */
    bool even_exchange;
    struct slice statement; /* of a recorded order: what each of its lines becomes */
    const struct order_details
        *details; /* while the items are made; NULL below that level */
    struct hold_waiter ask;
    struct order_peer *peers;
    uint32_t peer_count;
    struct heap_node outbox; /* this and the next three are not part of the state */
    uint64_t send_us;
    uint32_t sends;
    uint32_t cursor;
    /* A participant's. */
    uint64_t key;
    struct map_node node;
};

static inline bool order_id_given(struct inventory_hold_id id)
{
    return id.anchor != 0 || id.unique != 0;
}

static inline bool order_id_equal(struct inventory_hold_id a, struct inventory_hold_id b)
{
    return a.anchor == b.anchor && a.unique == b.unique;
}

static inline bool order_item_adds(const struct inventory_order_item *item)
{
    return item->action == ORDER_ADD || item->action == ORDER_ADOPT ||
           item->action == ORDER_RESTORE;
}

static inline bool order_item_opens(const struct inventory_order_item *item)
{
    return item->action == ORDER_SELL || item->action == ORDER_REOPEN;
}

static inline bool order_returns(enum order_action action)
{
    return action == ORDER_RETURN || action == ORDER_RETURN_DAMAGED ||
           action == ORDER_RETURN_INSPECTED || action == ORDER_RETURN_LOST;
}

/* Its units stop being open at their line without shipping. */
static inline bool order_withdraws(enum order_action action)
{
    return action == ORDER_CANCEL || action == ORDER_MOVE;
}

/* --- backorder.c -------------------------------------------------------------------------- */
struct level_orders *level_orders_get(struct level_row *level);
void level_orders_free(struct level_orders *orders);
/* Sound units on hand that no committed hold is counting on; below 0 if some have vanished. */
wide level_uncommitted(const struct level_row *level);
wide level_waiting(const struct level_row *level);
/* Sellable units that no hold has; below 0 if some have vanished. */
wide level_free(const struct level_row *level);
/* The same with the safety stock. */
wide level_unpromised(const struct level_row *level);
static inline int64_t backorder_units(const struct line_stock *stock)
{
    return stock->waiting != NULL ? stock->waiting->units : 0;
}
/* Level 5. The line had its units until they were sold elsewhere. It keeps the rights of such a line: it may ship
 * whatever is on hand, and gets arriving units before carts and the safety stock do. */
static inline bool backorder_is_displaced(const struct backorder *waiting)
{
    return waiting->place_count == 1 && waiting->places[0].sequence == 0;
}

struct slice backorder_channel(const struct backorder *waiting);
void backorder_set(struct backorder *waiting, int64_t units, bool committed);
/* Gives the line places in its level's queue; it has none. */
void backorder_restore(const struct hold_moved *line, int64_t units,
                       const struct backorder_places *places, bool committed);
/* The new line of an undone shipment waits for the units that other holds count on. */
void backorder_unshipped(struct inventory *inventory, const struct hold_moved *line);
/* A line whose units were held without it leaves those that arrived meanwhile to older backorders. */
void backorder_yield(struct inventory *inventory, const struct hold_moved *line);
/* Out of the queue, if it is in it. */
void backorder_drop(struct line_stock *stock);
/* Keeps the line's backorder true after its units have moved. */
void backorder_follow(struct inventory *inventory, const struct hold_moved *moved,
                      enum stock_reason reason);
/* The line's row is to be stored, and reported if its hold lives on another shard. */
void backorder_changed(struct inventory *inventory, struct hold_row *hold,
                       struct part_row *part);
/* What a participant reports of a part's lines, and what its home makes of it. */
void backorder_report(const struct part_row *part, struct arena *arena,
                      struct inventory_hold_message *message);
void backorder_hear(struct inventory *inventory, struct hold_row *hold,
                    const struct inventory_hold_message *message);

/* --- backorder_place.c -------------------------------------------------------------------- */
/* None, for NULL. */
struct backorder_places backorder_places_of(const struct backorder *waiting);
/* How many of the units that wait have this place. */
int64_t backorder_waiting_at(const struct backorder *waiting, uint32_t place);
/* Sets `next` and `last_served`. */
void backorder_locate(struct backorder *waiting);
/* The line's last units are given up, or it has only so many left. */
void backorder_places_give_up(struct backorder *waiting, int64_t units);
void backorder_places_limit(struct backorder *waiting, int64_t units);
/* Leaves the places of a released line to the one that replaces it. */
void backorder_places_vacate(struct level_orders *orders, const struct hold_moved *line);
/* The places of a line that has just taken units: vacated ones first, and the rest at the end of the queue.
 * True if it has inherited any. */
bool backorder_places_join(const struct hold_moved *moved, struct backorder_places *out);

/* --- backorder_queue.c -------------------------------------------------------------------- */
/* All units that the line has taken, waiting or not. */
int64_t backorder_line_units(const struct backorder *waiting);
/* The level has `orders`, and is about to change; `lost` is by how many sound units. */
void backorder_level_changed(struct inventory *inventory, struct level_row *level,
                             wide lost);
void backorder_allotments_changed(struct inventory *inventory, struct level_row *level);
/* The location serves other channels now, so other allotments count. Looks at every SKU. */
void backorder_channels_changed(struct inventory *inventory,
                                const struct location_row *location);
/* Hands free units of changed levels to their queues, and takes vanished ones back. Not while a
 * hold is being replaced, so that a cart that changes keeps its units. */
void backorder_fill(struct inventory *inventory);
/* Reports a change of the hold's backorders to its watchers. */
void backorder_announce(struct inventory *inventory, const struct hold_row *hold);

/* --- order.c: requests -------------------------------------------------------------------- */
struct order_step order_step_of(const struct inventory *inventory, struct hold_row *hold,
                                int64_t prepare_ms, size_t items_max,
                                struct arena *arena);
/* Removes the serial numbers of the next `count` units, and returns them. */
struct slice order_serials_take(struct slice *serials, int64_t count);
/* Before all open units are cancelled without a step: refunds them in `out`. */
void order_refund_open(struct inventory *inventory, struct hold_row *hold,
                       struct arena *arena, struct inventory_outcome *out);
void order_change(struct inventory *inventory, const struct inventory_order *command,
                  struct arena *arena, struct inventory_outcome *out);
void order_merge(struct inventory *inventory, const struct inventory_order *command,
                 struct arena *arena, struct inventory_outcome *out);
/* FulfilHold of all that is open. */
void order_ship_all(struct inventory *inventory, struct hold_row *hold,
                    int64_t prepare_ms, struct arena *arena,
                    struct inventory_outcome *out);
/* CommitHold with require_stock, of all but the `back` of each line. */
void order_confirm(struct inventory *inventory, struct hold_row *hold, int64_t prepare_ms,
                   struct arena *arena, struct inventory_outcome *out);

/* --- order_item.c: the items of a step that are on this shard ------------------------------- */
/* Does a shard have anything to do for it? Lines of untracked SKUs have no location. */
static inline bool order_item_stocked(const struct inventory_order_item *item)
{
    return item->action == ORDER_ADD || item->fact ||
           (item->location_id.size > 0 && item->action != ORDER_UNSHIP &&
            item->action != ORDER_RETURN_LOST);
}
/* False: refused in `out`. Gives ADD items their locations. */
bool order_items_check(struct inventory *inventory, struct order_step *step,
                       struct arena *arena, struct inventory_outcome *out);
/* Reserves what was checked (sign 1), or ends that (-1). Writes nothing. */
void order_items_pin(struct inventory *inventory, const struct order_step *step,
                     int sign);
/* Holds the units of ADD items (STOCK_REASON_HOLD), or releases them. */
void order_items_hold(struct inventory *inventory, const struct order_step *step,
                      enum stock_reason reason);
/* The lines of ADD and ADOPT items exist by now. CONFIRM is the caller's. */
void order_items_apply(struct inventory *inventory, const struct order_step *step);
/* Level 4. Expires the lots that have become due since the step was checked, so that it ships others. */
void order_items_expire_lots(struct inventory *inventory, const struct order_step *step);
/* Does the donor still have the line of an ADOPT item? */
bool order_item_adoptable(const struct inventory *inventory,
                          const struct order_step *step,
                          const struct inventory_order_item *item);

/* --- order_step.c: the coordinator --------------------------------------------------------- */
/* Checks the step, then carries it out or leaves it pending. It may live in the arena. */
void order_step_begin(struct inventory *inventory, struct order_step *step,
                      struct arena *arena, struct inventory_outcome *out);
void order_step_take(struct inventory *inventory,
                     const struct inventory_hold_message *message, struct arena *arena,
                     struct inventory_outcome *out);
/* A hold that has ended is COMMITTED. Its lines now count what its state implied. */
void order_reopen(struct inventory *inventory, struct hold_row *hold);
/* Ends a committed hold that has no open units, and returns whether it did. */
bool order_end_if_done(struct inventory *inventory, struct hold_row *hold);
void order_step_overdue(struct inventory *inventory, struct hold_row *hold);
/* Sends the present phase at once. */
/* NULL: the key takes no part. */
struct order_peer *order_step_peer(const struct order_step *step, uint64_t key);
void order_step_send(struct inventory *inventory, struct order_step *step);
/* Puts the hold into the due heaps as its state, its step and its lock require. */
void order_schedule(struct inventory *inventory, struct hold_row *hold);
/* The next message of the present round; false: the round is over. */
bool order_step_message(const struct inventory *inventory, struct order_step *step,
                        struct arena *arena, struct inventory_hold_message *out);

/* --- order_peer.c: a participant ------------------------------------------------------------ */
void order_peer_take(struct inventory *inventory,
                     const struct inventory_hold_message *message, struct arena *arena,
                     struct inventory_outcome *out);
struct order_step *order_peer_find(const struct inventory *inventory, uint64_t id,
                                   uint64_t key);
/* Into the shard's state, with its reservations or its lock. False: the donor is not there. */
bool order_peer_link(struct inventory *inventory, struct order_step *step);

/* --- order_details.c ------------------------------------------------------------------------- */
struct sku_prices {
    struct inventory_money list;
    struct inventory_money cost;
    struct slice other_costs; /* in other currencies; encoded */
};
/* Its cost in this currency, or else in its own. */
struct inventory_money sku_cost_in(const struct inventory_sku *sku, const char *currency,
                                   int64_t at_ms);
/* Without currencies if the SKU is not on this shard, and without costs if `arena` is NULL. */
struct sku_prices sku_prices_of(const struct inventory *inventory, uint64_t sku_hash,
                                struct arena *arena);
/* order_details_of, for a row. */
void hold_details_open(const struct hold_row *hold, struct arena *arena,
                       struct order_details *out);
void hold_details_store(struct inventory *inventory, struct hold_row *hold,
                        const struct order_details *details, struct arena *arena);
/* order_money_follow, which also stores the details. */
struct inventory_money hold_details_follow(struct inventory *inventory,
                                           struct hold_row *hold,
                                           struct order_details *details,
                                           const struct order_change *change,
                                           struct arena *arena);
/* Sold lines keep the list price and the cost of that day: those on this shard, and those of a participant. */
void hold_details_note_prices(struct inventory *inventory, struct hold_row *hold,
                              uint32_t first);
void hold_details_hear(struct inventory *inventory, struct hold_row *hold,
                       const struct inventory_hold_message *message);

/* --- order_record.c, order_key.c, order_fact.c: recorded orders -------------------------------- */
void order_record(struct inventory *inventory, const struct inventory_order *command,
                  struct arena *arena, struct inventory_outcome *out);
struct order_plan;
struct order_statement;
/* record_items.c */
struct order_step order_record_step(const struct inventory *inventory,
                                    struct hold_row *hold, const struct order_plan *plan,
                                    int64_t prepare_ms, struct arena *arena);
/* `out->hold` is the view that the plan was made from. */
void order_record_begin(struct inventory *inventory, struct hold_row *hold,
                        const struct order_plan *plan, int64_t prepare_ms,
                        struct arena *arena, struct inventory_outcome *out);
/* Carries out a step that has a statement. */
void order_record_apply(struct inventory *inventory, const struct order_step *step);
/* Whether a loaded step can be carried out on this hold. */
bool order_record_fits(struct order_step *step, const struct hold_row *hold);
void order_bind(struct inventory *inventory, const struct inventory_order_bind *command,
                struct arena *arena, struct inventory_outcome *out);
void order_bind_recorded(struct inventory *inventory, struct inventory_hold_id id);
/* Whether that happened within the idempotency window. */
bool order_recorded_recently(const struct inventory *inventory,
                             struct inventory_hold_id id);
/* Leaves a value in the idempotency window, under requests_tombstone_id(id, mark). */
void order_mark(struct inventory *inventory, struct inventory_hold_id id, uint64_t mark,
                struct slice value);
struct request_record;
/* Empty if `record` is NULL. */
struct slice order_mark_value(const struct request_record *record);
/* order_items_check for facts. It gives the items of new lines their locations. */
bool order_facts_check(struct inventory *inventory, struct order_step *step,
                       struct inventory_outcome *out);
/* Makes the item's level if need be. NULL: it has no stock on this shard. */
struct level_row *order_fact_level(struct inventory *inventory,
                                   const struct inventory_order_item *item);
/* Adds the units of SELL, or those that REOPEN has put back, to their line. */
void order_fact_open(struct inventory *inventory, const struct inventory_order_item *item,
                     struct hold_moved line);
void order_fact_unreturn(struct inventory *inventory, const struct order_step *step,
                         const struct inventory_order_item *item);

/* --- hold_reports.c: the reports in a hold's details (level 5) -------------------------------- */

/* Before the step is carried out: the packed reports with its facts. Empty if they stay as they are. */
struct slice hold_reports_follow(const struct inventory *inventory,
                                 const struct order_step *step, struct arena *arena);
/* Gives the details the reports of a decided statement. */
void hold_reports_record(const struct order_step *step,
                         const struct order_statement *after,
                         struct order_details *details, struct arena *arena);
/* Handles a command with a fact id if the order may have its units already. Returns whether it did. */
bool hold_reports_identify(struct inventory *inventory, struct hold_row *hold,
                           const struct inventory_order *command, struct arena *arena,
                           struct inventory_outcome *out);

/* --- order_archive.c: shipped orders that have left memory ----------------------------------- */
/* `out_copy` may be NULL. Reads the store. */
MUST_USE enum status order_read(const struct inventory *inventory,
                                struct inventory_hold_id id, struct arena *arena,
                                struct inventory_hold *out_hold, struct slice *out_copy);
/* NULL: refused in `out`. */
struct hold_row *order_revive(struct inventory *inventory,
                              const struct inventory_order *command, struct arena *arena,
                              struct inventory_outcome *out);

/* --- orphan.c ----------------------------------------------------------------------------- */
void orphan_release(struct inventory *inventory,
                    const struct inventory_orphan_release *command, struct arena *arena,
                    struct inventory_outcome *out);

/* --- order_rows.c: stored forms --------------------------------------------------------------- */
struct order_step *order_step_copy(const struct order_step *step);
void order_step_free(struct order_step *step);
void order_step_encode(struct buffer *out, const struct order_step *step);
/* NULL: the bytes are no step. */
struct order_step *order_step_decode(struct slice bytes);
/* What level 2 adds to the row of a hold or a part; nothing if all of it is 0. */
void order_hold_encode(struct buffer *out, const struct hold_row *hold);
void order_part_encode(struct buffer *out, const struct part_row *part);
/* Into a row that is linked. */
MUST_USE enum status order_hold_load(struct inventory *inventory, struct hold_row *hold,
                                     struct slice bytes);
MUST_USE enum status order_part_load(struct part_row *part, struct slice bytes);

#endif
