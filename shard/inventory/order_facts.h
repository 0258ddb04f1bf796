/* SPDX-License-Identifier: Apache-2.0 */
/* Shipments and returns of an order, as lists. The arenas of these functions must have no limit. */
#ifndef SOUK_SHARD_INVENTORY_ORDER_FACTS_H
#define SOUK_SHARD_INVENTORY_ORDER_FACTS_H

#include "shard/base/arena.h"
#include "shard/base/wire.h"
#include "shard/inventory/types.h"

#define FACT_NO_LINE UINT32_MAX

/* A return's kind is its souk.v1.ReturnCondition. */
enum fact_kind {
    FACT_SHIPPED,
    FACT_SELLABLE,
    FACT_INSPECTED,
    FACT_DAMAGED,
    FACT_LOST,
    FACT_KINDS,
};

/* Units of one SKU that left or came back together. */
struct order_fact {
    enum fact_kind kind;
    struct slice reporter;
    struct slice id; /* empty: it comes from a line's counter */
    struct slice sku_id;
    struct slice reference;   /* of its line; may be empty */
    struct slice location_id; /* empty: where its line is */
    struct inventory_trace trace;
    int64_t quantity;
    int64_t time_ms; /* 0: unknown */
    int64_t refund;
    uint64_t
        version; /* of its reporter; for a counter, the first known one with these units */
    uint64_t after_version; /* for a counter, the last known one without them */
    uint32_t line;          /* or FACT_NO_LINE */
    uint32_t asked;         /* its place among the caller's shipments or returns */
    bool has_refund;
    bool time_stated; /* else a counter has the time of its version */
    bool in_kit;      /* it was stated for a kit, of which this is a part */
    bool anonymous;   /* Souk has chosen its id */
    bool additional;  /* it happened after the counters were stated, so they exclude it */
    bool overruled;   /* by `overwrite`, so a counter's details replace its own */
    bool unsold;      /* a return that has no shipment in this order */
    bool
        on_site; /* a counter of a reporter without totals, which names its location; not stored */
    uint32_t mark; /* scratch */
};

struct fact_list {
    struct order_fact *at;
    uint32_t count;
    uint32_t capacity;
};

#define FACTS_EACH(fact, list)                                                           \
    for (struct order_fact *fact = (list).at;                                            \
         fact != NULL && fact < (list).at + (list).count; fact++)

static inline int64_t units_min(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline bool fact_returns(const struct order_fact *fact)
{
    return fact->kind != FACT_SHIPPED;
}

static inline bool fact_is_counted(const struct order_fact *fact)
{
    return fact->id.size == 0;
}

/* The counter of a line that has the fact's units. */
static inline enum fact_kind fact_counter(const struct order_fact *fact)
{
    return fact->kind == FACT_INSPECTED ? FACT_SELLABLE : fact->kind;
}

/* Whether both are shipments, or both are returns, of one SKU. */
static inline bool facts_comparable(const struct order_fact *a,
                                    const struct order_fact *b)
{
    return fact_returns(a) == fact_returns(b) && slice_equal(a->sku_id, b->sku_id);
}

/* Leaves out a fact without units. Pointers into the list do not stay valid. */
void facts_add(struct fact_list *list, struct order_fact fact, struct arena *arena);
/* Leaves out the facts without units. */
struct fact_list facts_copy(struct fact_list list, struct arena *arena);
/* Returns one list for each line. */
struct fact_list *facts_by_line(struct fact_list list, uint32_t line_count,
                                struct arena *arena);
/* The units of the facts that are comparable to `like`. */
int64_t facts_units(struct fact_list list, const struct order_fact *like);

/* Splits off up to so many units, beginning with those whose serial numbers are in `preferred`. */
struct order_fact fact_take(struct order_fact *fact, int64_t units,
                            struct slice preferred, struct arena *arena);
int64_t serials_in_common(struct slice a, struct slice b);

void facts_wire(struct wire *wire, struct fact_list *list);

#endif
