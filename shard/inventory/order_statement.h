/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An order as another system states it (feature level 4): all its lines, with absolute counts and amounts.
 *
 * Recording one takes four steps, each of which may be repeated:
 *
 *     1. Find the hold that the order's number is bound to (order_key_find), and read it and the SKUs.
 *     2. Complete the statement from those (order_statement_complete).
 *     3. If the number is new, bind it to the hold that it adopts, or to the id that its key gives (ORDER_BIND).
 *     4. Propose it at the hold's shard (ORDER_RECORD), which applies the difference as one step (order.h).
 */
#ifndef SOUK_SHARD_INVENTORY_ORDER_STATEMENT_H
#define SOUK_SHARD_INVENTORY_ORDER_STATEMENT_H

#include "shard/inventory/order_details.h"
#include "shard/inventory/order_facts.h"
#include "shard/inventory/outcome.h"

struct inventory;

/* X(name, field). A count is a part of QUANTITY, of SHIPPED (RETURNED) or of RETURNED (the last two). */
#define STATED_COUNTS(X)                                                                 \
    X(QUANTITY, quantity)                                                                \
    X(SHIPPED, shipped)                                                                  \
    X(CANCELLED, cancelled) X(RETURNED, returned) X(LOST, lost) X(DAMAGED, damaged)

enum stated_count {
#define STATED_COUNT_ENUM(name, field) STATED_##name,
    STATED_COUNTS(STATED_COUNT_ENUM)
#undef STATED_COUNT_ENUM
    STATED_COUNT_COUNT,
};

struct stated_line {
    struct slice reference;
    struct slice sku_id;
    struct slice location_id; /* empty: where the line is, or where the shard picks */
    int64_t units[STATED_COUNT_COUNT];
    int64_t exchanged; /* as in line_details */
    int64_t ship_ms;   /* 0: the statement's update_ms */
    int64_t return_ms;
    struct inventory_trace trace; /* of the shipped units */
    bool priced;
    bool has_refund; /* else it is the share of the cancelled and returned units */
    int64_t paid;
    int64_t refunded;
    struct inventory_money list;
    struct inventory_money cost;
    uint16_t kit_role; /* a caller marks only parts */
    uint32_t id;       /* 0: the order's own */
    uint32_t asked;    /* the caller's line */
    /* Level 5. */
    bool inherits_refund; /* from the order, because the line has no total */
    int64_t
        baseline; /* the default refund when `refunded` was set, which follows its changes */
    struct fact_list facts; /* not stored */
};

/* A counter of the line. Inspected units count as sellable. */
static inline int64_t stated_units(const struct stated_line *line, enum fact_kind kind)
{
    const int64_t *units = line->units;
    const int64_t of_kind[FACT_KINDS] = {[FACT_SHIPPED] = units[STATED_SHIPPED],
                                         [FACT_SELLABLE] = units[STATED_RETURNED] -
                                                           units[STATED_LOST] -
                                                           units[STATED_DAMAGED],
                                         [FACT_DAMAGED] = units[STATED_DAMAGED],
                                         [FACT_LOST] = units[STATED_LOST]};
    return of_kind[kind];
}

static inline bool stated_is_money(const struct stated_line *line)
{
    return order_line_is_money(line->sku_id, line->units[STATED_QUANTITY]);
}

struct order_statement {
    struct slice source;
    struct slice number; /* empty: the order is known by its hold id alone */
    uint64_t version;
    struct slice reference; /* of a new hold, as is the next */
    struct slice channel;
    int64_t order_ms; /* 0: not said, as with the next two */
    int64_t update_ms;
    int64_t end_ms;
    enum hold_state end_state; /* FULFILLED, CANCELLED, or 0 to follow from the counts */
    int64_t read_ms;           /* when the order and its SKUs were read; not stored */
    char currency[4];
    int64_t minor_unit;
    struct slice buyer;  /* shard/base/sale.h */
    bool overwrite;      /* it applies also at the version that the order has */
    bool stock_included; /* on_hand includes its shipments and returns already */
    bool absent;         /* the read found no hold */
    struct stated_line *lines;
    uint32_t line_count;
    struct slice prices; /* for an order that has none, or is restored */
    /* An order from the journal also brings what its checkout gave it. */
    bool restored;
    bool buyer_current; /* no erasure so far concerns this order */
    bool allow_backorder;
    bool allow_preorder;
    uint64_t replay_step; /* orders its states, which may all have one version */
    struct slice owner;
    struct slice details; /* as the order had them; a line's are at its `asked` */

    /* Level 5; see order_reports.h. */
    bool merges;         /* with the order's other reports; else it replaces them */
    bool speaks_for_all; /* it names no reporter and no fact */
    bool sells;          /* it has lines, and is the source's or has totals */
    bool late;           /* the order has a newer version of this reporter; not stored */
    bool has_refund;     /* of the whole order */
    int64_t refund;
    struct slice reporter;
    uint64_t digest; /* of what the caller has stated; 0: unknown */
    struct fact_list facts;
    struct fact_list
        stock;            /* available units by SKU and location, for lines without one */
    struct slice copied;  /* from an export: order_reports_export of the original */
    struct slice reports; /* in a plan: all of the order's, packed */
};

/* The arenas of these functions must have no limit. */

struct slice order_statement_pack(const struct order_statement *statement,
                                  struct arena *arena);
void order_statement_wire(struct wire *wire, struct order_statement *statement);
/* CHECKSUM also if the counts or amounts of a line are impossible. */
MUST_USE enum status order_statement_decode(struct slice bytes, struct arena *arena,
                                            struct order_statement *out);
/* INVALID, with the field, for a caller's line that cannot be true. */
MUST_USE enum status order_statement_check(const struct order_statement *statement,
                                           struct problem *problem);

/* An error about a field of one of the caller's lines, shipments or returns. */
enum status order_line_refuse(const struct stated_line *line, enum status status,
                              const char *name, const char *message,
                              struct problem *problem);
enum status order_fact_refuse(const struct order_fact *fact, enum status status,
                              const char *name, const char *message,
                              struct problem *problem);

/* Whether a shard at this feature level knows all that the statement uses. */
bool order_statement_supported(const struct order_statement *statement,
                               uint32_t feature_level);

/* Takes a discount on the whole order off the totals of its lines. */
MUST_USE enum status order_statement_discount(struct order_statement *statement,
                                              int64_t discount, struct problem *problem);
/* Tells a repeat from another change. It leaves out the buyer, and the request's options. */
uint64_t order_statement_digest(const struct order_statement *statement,
                                struct arena *arena);

/* Returns NULL for an unknown SKU. */
typedef const struct inventory_sku *order_sku_lookup(void *context, struct slice sku_id);
/* Adds the parts of kits, and takes what the caller left out from the order, which may be NULL, or else from the
 * catalogue. NOT_FOUND for a SKU that neither has. */
MUST_USE enum status order_statement_complete(struct order_statement *statement,
                                              const struct inventory_hold *order,
                                              order_sku_lookup *lookup, void *context,
                                              struct arena *arena,
                                              struct problem *problem);

/* Replaces each fact of a kit with those of its parts. `lookup` may be NULL. */
MUST_USE enum status order_facts_complete(struct order_statement *statement,
                                          const struct inventory_hold *order,
                                          order_sku_lookup *lookup, void *context,
                                          struct arena *arena, struct problem *problem);

/* The units by which SKUs that ship without a location exceed the order's, with the location of those. A single
 * unit of a new SKU is left out, because it cannot be split. */
struct inventory_hold_line *
order_statement_unlocated(const struct order_statement *statement,
                          const struct inventory_hold *order, struct arena *arena,
                          uint32_t *out_count);

/* --- order_plan.c ------------------------------------------------------------------------- */

/* Whether the hold is an order of another number. */
bool order_is_other(const struct inventory_hold *hold,
                    const struct order_statement *statement);
/* Whether the order has this version already, or a later one. */
bool order_is_current(const struct inventory_hold *hold,
                      const struct order_statement *statement);

/* The reporter's stored version, and the digest of that statement. */
struct order_version {
    uint64_t version;
    uint64_t digest;
    bool sells;
};
struct order_version order_version_of(const struct inventory_hold *hold,
                                      struct slice reporter);

struct stated_line order_stated_line(const struct inventory_hold *hold,
                                     const struct order_details *details, uint32_t index);
/* Returns the statement's line for each of these earlier ones, or FACT_NO_LINE. */
uint32_t *order_lines_match(const struct stated_line *lines, uint32_t line_count,
                            const struct order_statement *statement, struct arena *arena);

/* The statement that restores this order, without its buyer. It borrows from the hold. */
struct order_statement order_statement_of(const struct inventory_hold *hold,
                                          struct arena *arena);

/* An order before and after a statement. Each has one line for each of the hold's, and for each new one. */
struct order_plan {
    struct stated_line *before;
    struct order_statement after;
    /* If the statement merges. */
    struct fact_list undone, done; /* shipments first */
    bool unchanged; /* a late version has taught nothing, and the rest is unset */
    enum inventory_field fault; /* or none */
};
void order_plan_make(const struct inventory_hold *hold,
                     const struct order_statement *statement, struct arena *arena,
                     struct order_plan *out);

/* --- order_journal.c ---------------------------------------------------------------------- */

/* The packed statement that the journal keeps of an order which changed at `update_ms`. */
struct slice order_journal_encode(const struct inventory *inventory,
                                  const struct inventory_hold *hold, int64_t update_ms,
                                  struct arena *arena);

/* --- order_key.c -------------------------------------------------------------------------- */

/* Routes to the binding of the order's number. It is also the id of the hold, unless the order adopts one. */
struct inventory_hold_id order_key(struct slice source, struct slice number,
                                   uint64_t hash_seed);

struct order_binding {
    struct inventory_hold_id hold_id; /* {0, 0}: the number is new */
    bool recorded;                    /* the key is the id of a recorded hold */
    bool before_ledger;               /* and that has ended and left the ledger */
};
/* Reads the store. */
MUST_USE enum status order_key_find(const struct inventory *inventory,
                                    struct inventory_hold_id key,
                                    struct order_binding *out);

#endif
