/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an order keeps beside its stock (feature level 4): the shop's own names for it, and each line's money.
 *
 * A hold stores its details in encoded form, and most have none until they are committed. Until an order is
 * first cancelled, returned or edited, the money of its lines is derived from its quote (prices.h). From then
 * on it is stored here, and every change moves it unit by unit. Amounts are in minor units.
 */
#ifndef SOUK_SHARD_INVENTORY_ORDER_DETAILS_H
#define SOUK_SHARD_INVENTORY_ORDER_DETAILS_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/wire.h"
#include "shard/inventory/command.h"
#include "shard/inventory/money.h"

/* Level 5. A line of money alone, such as postage, has this SKU id and no units. */
#define ORDER_MONEY_SKU "(money)"

static inline bool order_line_is_money(struct slice sku_id, int64_t units)
{
    return units == 0 && slice_equal(sku_id, slice_from_string(ORDER_MONEY_SKU));
}

/* Units that cost the same. */
struct value_piece {
    int64_t units;
    int64_t value;
};

/* Belongs to the hold's line of the same index. A kit's money is on the lines of its parts. */
struct line_details {
    uint32_t id; /* from 1; units that move to a new line keep it */
    struct slice reference;
    /* Of one unit, on the day of the sale. No currency: the SKU had none, or its shard has not replied yet. */
    struct inventory_money list;
    struct inventory_money cost;
    bool priced; /* the amounts are known */
    bool added;  /* by an edit, an exchange or a merge */
    int64_t refunded;
    int64_t credit; /* level 5: refunded beyond what the line was paid */
    struct value_piece
        *pieces; /* what is neither cancelled nor returned, the cheapest first */
    uint32_t piece_count;
    /* The line whose quote priced these units, from 1. After an even exchange, that is the line they replace. */
    uint32_t quoted_as;
    int64_t quoted_unit; /* the place of that line's first unit among those of its SKU */
    bool
        replaces_return; /* the returned units still count against promotion limits, so these do not */
    int64_t
        exchanged; /* of the cancelled and returned units, those whose value another line carries */
    int64_t lost; /* of the returned units, as is the next */
    int64_t damaged;
    struct inventory_trace trace; /* of the shipped units, as last recorded */
    int64_t ship_ms;              /* as last recorded; 0: unknown */
    int64_t return_ms;
};

struct order_details {
    bool recorded;     /* RecordOrder has stated it */
    bool valued;       /* the lines' money is stored */
    bool one_purchase; /* no edit has added units on a later day than that of the order */
    bool per_kit;      /* level 5: its kits are shared by money_split_take_part */
    struct slice source;
    struct slice number;
    uint64_t version;
    int64_t end_ms;       /* as recorded, for callers; 0: the hold's own */
    struct slice context; /* of its first quote; only RPC handlers read it */
    struct slice reports; /* level 5; see order_reports.h */
    bool edited;          /* in Souk, since those were merged */
    char currency[4];     /* empty: no line is priced */
    int64_t minor_unit;   /* in nanos */
    struct line_details *lines;
    uint32_t line_count;
};

static inline bool hold_has_money(const struct inventory_hold *hold)
{
    return hold->prices.size > 0 || hold->details.size > 0;
}

/* The prices of such a hold. With details, an empty string comes first, and they follow the prices. */
WIRE_INLINE void hold_money_wire(struct wire *wire, struct inventory_hold *hold)
{
    const struct slice first =
        wire_bytes(wire, hold->details.size > 0 ? slice_of(NULL, 0) : hold->prices);
    WIRE_SET(wire, hold->prices.data, first.data);
    WIRE_SET(wire, hold->prices.size, first.size);
    if (first.size == 0) {
        wire_slice(wire, &hold->prices);
        wire_nonempty(wire, &hold->details);
    }
}

/* The arenas of these functions must have no limit. The details borrow from the bytes. */

/* Decodes what is stored, with defaults for lines that it lacks. False: the bytes are malformed. */
bool order_details_load(struct slice bytes, uint32_t line_count, struct arena *arena,
                        struct order_details *out);
/* Decodes all but the lines. */
struct order_details order_details_head(struct slice bytes);
void order_details_extend(struct order_details *details, uint32_t line_count,
                          struct arena *arena);
struct slice order_details_pack(const struct order_details *details, struct arena *arena);

/* --- order_money.c ------------------------------------------------------------------------ */

/* The hold's details, with the money of every line. */
void order_details_of(const struct inventory_hold *hold, struct arena *arena,
                      struct order_details *out);

struct value_piece line_pieces_sum(const struct line_details *line);

struct line_money {
    bool priced;
    int64_t paid;
    int64_t refunded;
    int64_t credit; /* among `refunded` */
};
/* A kit's line has the sum of its parts'. */
struct line_money order_line_money(const struct inventory_hold *hold,
                                   const struct order_details *details, uint32_t line);
/* The sums of the order. It is `priced` if any line is. */
struct line_money order_money(const struct order_details *details);

static inline struct inventory_money order_amount(const struct order_details *details,
                                                  int64_t amount)
{
    return money_of(details->currency, (wide_money)amount * details->minor_unit);
}

struct price_item;
/* Whether this line of the hold's quotes has priced the units of the hold's line. */
bool order_line_quoted_by(const struct inventory_hold *hold,
                          const struct order_details *details, uint32_t line,
                          const struct price_item *quoted);

/* Splits an amount exactly, in proportion to weights, whose sum is given first. */
struct money_split {
    int64_t amount;
    wide_money weight;
};
int64_t money_split_take(struct money_split *split, int64_t weight);
/* The same, but every share except the last is a multiple of `kits`, so that only one part of a kit rounds its refund. */
int64_t money_split_take_part(struct money_split *split, int64_t weight, int64_t kits);
/* The weight of a kit's part: its list value or, if some part has no `list`, its units. */
int64_t money_part_weight(int64_t units, const struct inventory_money *list);

/* The items of a step, with its quote. */
struct order_change {
    const struct inventory_order_item *items;
    uint32_t item_count;
    struct slice prices;
    bool even_exchange;
};
/* Moves the money of the details from before the change to the hold after it. Returns the refund, which has no
 * currency if no units left, or if some of them have no price. */
struct inventory_money order_money_follow(struct order_details *details,
                                          const struct inventory_hold *after,
                                          const struct order_change *change,
                                          struct arena *arena);

/* order_spread.c. For the lines from `first` on, which have just got the values of this quote. */
void order_spread_discounts(struct order_details *details,
                            const struct inventory_hold *hold, uint32_t first,
                            struct slice prices, struct arena *arena);

/* order.c. What cancelling and returning these items would refund, or how they would be refused. */
struct inventory_outcome;
void order_preview(const struct inventory_hold *hold,
                   const struct inventory_order *command, struct arena *arena,
                   struct inventory_outcome *out);

#endif
