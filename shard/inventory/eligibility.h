/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which SKUs of a shard may be recommended: ACTIVE, matching a filter, and in stock as
 * demanded. The bitmaps of the shard's index select candidates; whatever they cannot decide
 * (substrings, ranges, quantities, allotments) is checked row by row.
 *
 * One call reads one slice, in the order of SKU hashes, with bounded work and memory. The
 * cursor is a hash, so the next slice may be read from any replica.
 *
 * Called between log entries, on the loop that owns the shard.
 */
#ifndef SOUK_SHARD_INVENTORY_ELIGIBILITY_H
#define SOUK_SHARD_INVENTORY_ELIGIBILITY_H

#include "shard/base/arena.h"
#include "shard/inventory/query.h"

struct inventory;
struct roaring_bitmap_s;

enum {
    ELIGIBILITY_SLICE_MAX = 2048,  /* SKUs that one slice returns */
    ELIGIBILITY_TERMS_MAX = 2048,  /* of `without` */
    ELIGIBILITY_LOOKUP_MAX = 8192, /* hashes of one lookup, and of `among` */
    ELIGIBILITY_CONDITIONS_MAX = 512,
    ELIGIBILITY_RELEVANCE_MAX = 1 << 20,
};

struct eligibility_query {
    struct slice filter; /* query/filter.h */
    struct slice
        price_scope; /* price_scope_pack, for it and the conditions; empty: Sku.price */
    bool in_stock;   /* false: the locations and the demand do not restrict */
    const struct slice *location_ids; /* none: all */
    uint32_t location_count;
    struct inventory_demand demand;
    const uint64_t *without; /* terms (sku_term.h) whose SKUs are omitted */
    uint32_t without_count;
    uint64_t from;           /* the lowest SKU hash of the slice */
    uint32_t limit;          /* 1 .. ELIGIBILITY_SLICE_MAX */
    uint32_t candidates_max; /* with more candidates they are only counted; 0: no limit */
    bool with_create_ms;
    int64_t now_ms; /* the shard's own */
    struct slice
        words; /* a packed query (words.h) that the SKUs must match, or empty; level 3 */
    /* Level 3: the request is for the best matches (shard/recommend/matches.h), not for a slice. */
    bool best_matches;
    const uint64_t *favoured;
    uint32_t favoured_count;

    /* Level 3. With conditions (query/item_facts.h), the slice has a group of eligible SKUs for each
     * that any SKU meets, in their order. `from` then applies to the first condition. */
    const struct slice *conditions;
    uint32_t condition_count;
    uint32_t group_limit;  /* a group ends with so many SKUs */
    uint32_t groups_max;   /* the slice ends with so many groups */
    const uint64_t *among; /* if there are any, groups have no other SKUs */
    uint32_t among_count;
    /* The daily demand (item_facts.h) of each of those, which then are ascending. Without any, a
     * condition on days of cover is met by every SKU that the bitmaps select. */
    const int64_t *demands;
    uint32_t demand_count;
};

struct eligibility_group {
    uint32_t condition; /* index in the query */
    uint32_t count;     /* of the slice's hashes, after those of the earlier groups */
};

struct eligibility_slice {
    /* SKUs of the whole shard that the bitmaps select: an upper bound of the eligible. Its
     * sum over the shards does not depend on how many shards there are. */
    uint64_t candidates;
    /* ACTIVE SKUs ruled out by the filter, and by stock. The slices of a shard add up. */
    uint32_t filtered;
    uint32_t not_sellable;
    const uint64_t *hashes; /* ascending */
    /* Beside `hashes`, if requested: the release time if there is one, and INT64_MIN before it. */
    const int64_t *create_ms;
    uint32_t count;
    bool more;
    uint64_t next; /* with `more`: the next slice's `from` */
    /* Of best matches: beside `hashes`, which are in no order and begin with the favoured. */
    const uint32_t *relevances;
    uint32_t relevance_count;
    uint32_t favoured_count;
    bool channel_unserved;     /* no location at all serves the demand's channel */
    uint32_t location_missing; /* 1 + the index of an unknown location; 0: all exist */
    const struct eligibility_group *groups; /* each has ascending hashes */
    uint32_t group_count;
    uint32_t conditions_read; /* to their end; `next` is within the one after them */
};

/* The slice lives in the arena. INVALID (a limit), BAD_FILTER, TOO_LARGE (arena). */
MUST_USE enum status inventory_eligible(const struct inventory *inventory,
                                        const struct eligibility_query *query,
                                        struct arena *arena,
                                        struct eligibility_slice *out);

/* Gets some of the matches. A relevance is 1 to ELIGIBILITY_RELEVANCE_MAX, and depends only on the SKU and the words. */
typedef void eligibility_match_visit(void *context, const uint64_t *sku_hashes,
                                     const uint32_t *relevances, uint32_t count);
/* Visits all SKUs that match the query's words and that the bitmaps select, in no order. It reads no
 * rows, so some may not be eligible. `out` gets no hashes. Errors as above. */
MUST_USE enum status inventory_match(const struct inventory *inventory,
                                     const struct eligibility_query *query,
                                     eligibility_match_visit *visit, void *context,
                                     struct eligibility_slice *out);

/* For listings: a new bitmap of the ACTIVE SKUs that may have the stock and lack the terms of `without`. */
struct roaring_bitmap_s *eligibility_stocked(const struct inventory *inventory,
                                             const struct eligibility_query *query,
                                             struct eligibility_slice *out);
/* Whether only their rows can confirm that stock. For SKUs with allotments, that is always so. */
bool eligibility_doubts_stock(const struct eligibility_query *query);

struct eligibility_identity {
    uint64_t sku_hash; /* 0: the hash is of no SKU id, alias or GTIN of this shard */
    uint64_t
        product; /* the SKU's product term; 0 without one, and for an alias or GTIN */
};

/* Identifies the SKU whose id, or whose canonical alias or GTIN, has this hash. */
struct eligibility_identity inventory_identify(const struct inventory *inventory,
                                               uint64_t hash);

#endif
