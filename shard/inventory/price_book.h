/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A SKU's further prices and its price history (feature level 3). Pure. Both are runs of entries, in the
 * order of price_entry_compare, and stay in one encoded form from the request to the stored row:
 *
 *     entry: u8 kind and flags, bytes name, money price, varint start_ms, end_ms, since_ms,
 *            [varint quantity], [money cost], [bytes promotion]
 */
#ifndef SOUK_SHARD_INVENTORY_PRICE_BOOK_H
#define SOUK_SHARD_INVENTORY_PRICE_BOOK_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/inventory/money.h"

enum {
    PRICE_ENTRIES_MAX = 256,
    PRICE_SAMPLE_ENTRIES_MAX = 512,
    PRICE_NAME_BYTES_MAX = 64,
    PRICE_LISTS_MAX = 64,
    PRICE_HISTORY_DAYS = 90,
    PRICE_LOWEST_DAYS = 30,
    /* Beyond so many ended entries, neighbours are merged at the lower of their prices. */
    PRICE_HISTORY_ENDED_MAX = 128,
};

#define PRICE_DAY_MS INT64_C(86400000)

/* Stored: do not renumber. The last three are only in a history. */
enum price_kind {
    PRICE_KIND_LIST = 0,       /* of the list `name`, or for every request */
    PRICE_KIND_COMPETITOR = 1, /* of the competitor `name` */
    PRICE_KIND_BASE = 2,       /* an earlier Sku.price */
    PRICE_KIND_OFFER = 3,      /* a public price of the series `name`, as sampled */
    PRICE_KIND_COVER = 4,      /* `quantity` is the days of cover, as sampled */
};

struct price_entry {
    enum price_kind kind;
    bool removes; /* in a command */
    struct slice name;
    struct slice promotion; /* of an OFFER */
    struct inventory_money price;
    struct inventory_money cost;
    int64_t quantity; /* the least of its tier */
    int64_t start_ms; /* 0: none, as for the end */
    int64_t end_ms;
    int64_t since_ms; /* when it was written; it was not in effect before */
};

void price_entry_append(struct buffer *out, const struct price_entry *entry);
/* Removes the first entry, which borrows from the bytes. False at the end, and at malformed bytes,
 * which stay. */
bool price_entry_next(struct slice *entries, struct price_entry *out);
/* 0 if they stand for the same price, whatever their amounts. */
int price_entry_compare(const struct price_entry *a, const struct price_entry *b);
void price_entries_sort(struct price_entry *entries, size_t count);
/* Decodes them into an array with room for `extra` more. NULL past the arena's limit. */
struct price_entry *price_entries_decode(struct slice entries, size_t extra,
                                         struct arena *arena, size_t *out_count);
/* Whether the bytes are sorted, distinct entries of a write or, with `sampled`, of a sample. */
bool price_entries_valid(struct slice entries, bool sampled);

static inline bool price_list_is_sale(struct slice name)
{
    return slice_equal(name, slice_of(PRICE_LIST_SALE, sizeof PRICE_LIST_SALE - 1));
}

static inline bool price_entry_is_sale(const struct price_entry *entry)
{
    return entry->kind == PRICE_KIND_LIST && price_list_is_sale(entry->name);
}

static inline bool price_entry_in_effect(const struct price_entry *entry, int64_t at_ms)
{
    return entry->start_ms <= at_ms && (entry->end_ms == 0 || at_ms < entry->end_ms);
}

/* --- price_scope.c: the price that a request gets ------------------------------------------- */

/* A price list whose markets, channels and segments match. */
struct scope_list {
    struct slice name;
    char currency[4];
    bool personal;
    int64_t start_ms; /* 0: none, as for the end */
    int64_t end_ms;
    bool regular; /* it names markets or channels, and has no end */
    bool contract;
};

struct price_scope {
    char currency[4]; /* empty: that of each SKU's own price */
    int64_t now_ms;
    const struct scope_list *lists; /* in the document's order */
    uint32_t list_count;
    bool order_only;  /* one of them applies only because the order has used it */
    bool public_only; /* the personal ones are ignored */
};

/* Whether price_scope_apply may change the SKU. */
static inline bool price_scope_concerns(const struct price_scope *scope,
                                        const struct inventory_sku *sku)
{
    return sku->list_prices.size > 0 ||
           (scope->currency[0] != '\0' &&
            !currency_equal(scope->currency, sku->price.currency));
}

/* Replaces the SKU's price and cost with those of the scope, for a line of so many units. Returns the
 * least quantity of that price's tier. */
int64_t price_scope_apply(const struct price_scope *scope, int64_t quantity,
                          struct inventory_sku *sku);
/* The public entry that applies at a time, among sorted ones; it is zeroed if none does. */
struct price_entry price_scope_find(const struct price_scope *scope,
                                    const struct price_entry *entries, size_t count,
                                    int64_t at_ms);
/* The lowest price of a competitor in the currency of the SKU's price, in nanos; 0: there is none. */
wide_money price_of_competitors(const struct inventory_sku *sku, int64_t now_ms);

/* For other shards. Empty past the arena's limit. */
struct slice price_scope_pack(const struct price_scope *scope, struct arena *arena);
/* The scope borrows from the bytes. CHECKSUM, TOO_LARGE. */
MUST_USE enum status price_scope_unpack(struct slice bytes, struct arena *arena,
                                        struct price_scope *out);

/* --- price_write.c: in apply, whose arena has no limit ---------------------------------------- */

/* Which stored prices a write replaces. */
enum price_write {
    PRICE_WRITE_ALL,
    PRICE_WRITE_ENTRIES,     /* those that it identifies */
    PRICE_WRITE_SALE,        /* those, and all of PRICE_LIST_SALE */
    PRICE_WRITE_SALE_AMOUNT, /* likewise, but the period of the current or next sale stays */
};

/* Gives `sku` the written prices. False: it would have too many. */
bool price_book_write(struct inventory_sku *sku, struct slice written,
                      enum price_write replaces, int64_t now_ms, struct arena *arena);
/* Adds the prices that `before` has and `sku` no longer has to the history of `sku`. */
void price_book_remember(struct inventory_sku *sku, const struct inventory_sku *before,
                         int64_t now_ms, struct arena *arena);
/* Removes the ended prices of this amount that applied at `at_ms`, or with 0 at any time. A price that one
 * of them replaced lasts that much longer. Returns false if there was none. */
bool price_book_strike(struct inventory_sku *sku, const struct inventory_money *price,
                       int64_t at_ms, int64_t now_ms, struct arena *arena);
/* A sample has all present offers of the SKU, and its days of cover. Whether it has any news. */
bool price_sample_differs(const struct inventory_sku *sku, struct slice sample);
void price_sample_take(struct inventory_sku *sku, struct slice sample, int64_t now_ms,
                       struct arena *arena);
/* As last sampled; -1: they are not known. */
int64_t price_sampled_cover(const struct inventory_sku *sku);

/* --- price_audience.c: whom a sampled offer is for ---------------------------------------------- */

enum audience_field {
    AUDIENCE_MARKET,
    AUDIENCE_CHANNEL,
    AUDIENCE_LOCATION,
    AUDIENCE_DEVICE,
    AUDIENCE_FIELDS,
};

/* An offer is named after the series of its price lists, "MARKET\nCHANNEL" or "". If it is for fewer shoppers, its name is
 *
 *     u8 1 + conditional, le32 series, le32 tags...
 */
struct price_audience {
    uint32_t series; /* price_audience_tag, as are the next; 0: none */
    uint32_t tags[AUDIENCE_FIELDS];
    bool conditional; /* not all of these shoppers get it, or pages do not show it */
};

enum audience_match {
    AUDIENCE_OTHER,
    AUDIENCE_UNLISTED, /* POSSIBLE, whenever no price list has priced the SKU */
    AUDIENCE_POSSIBLE, /* it counts for the lowest and the prior price */
    AUDIENCE_SAME,
};

uint32_t price_audience_tag(struct slice text);
/* The arena has no limit. */
struct slice price_audience_name(struct price_audience audience, struct arena *arena);
enum audience_match price_audience_match(const struct price_audience *shopper,
                                         struct slice offer_name);

/* --- price_history.c --------------------------------------------------------------------------- */

/* It lasts until the next one starts, which may differ only in `lowest`. */
struct price_period {
    int64_t start_ms;
    struct inventory_money price; /* no currency: there was none */
    struct slice price_list;
    struct slice promotion;
    struct inventory_money lowest; /* that anybody of the public may have paid */
};

struct price_history {
    struct price_period *periods; /* oldest first; the last is the present one */
    size_t count;
};

/* The public prices of one unit in the scope. `sku` is as stored. `present` is the shopper's public price, which no sample
 * may have seen yet, or NULL. TOO_LARGE. */
MUST_USE enum status price_history_read(const struct inventory_sku *sku,
                                        const struct price_scope *scope,
                                        const struct price_audience *shopper,
                                        const struct price_period *present,
                                        struct arena *arena, struct price_history *out);
/* Whether they have the same price for the same reason. */
bool price_periods_alike(const struct price_period *a, const struct price_period *b);
/* Of the last PRICE_LOWEST_DAYS. These two have no currency if there was no price. */
struct inventory_money price_history_lowest(const struct price_history *history,
                                            int64_t now_ms);
/* Of as many days before the present price took effect, if all of them are still known. */
struct inventory_money price_history_prior(const struct price_history *history,
                                           int64_t now_ms);

/* Of a SKU with this cost and these prices; docs/experiments.md has the rule. No currency: it has none in this one. */
struct inventory_money price_cost_at(const struct inventory_money *cost,
                                     struct slice list_prices, const char *currency,
                                     int64_t at_ms);

#endif
