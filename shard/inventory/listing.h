/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A shard's part of a search: the best eligible matches, one for each product, and what its total
 * and facets need. A survey comes first, from whose
 * sums the coordinator weighs and corrects the words, so that all shards rank alike.
 *
 * Needs feature level 4. Called between log entries, on the loop that owns the shard.
 */
#ifndef SOUK_SHARD_INVENTORY_LISTING_H
#define SOUK_SHARD_INVENTORY_LISTING_H

#include "shard/base/slicing.h"
#include "shard/inventory/eligibility.h"
#include "shard/inventory/sku_term.h"
#include "shard/inventory/words.h"

struct filter;

enum {
    LISTING_MATCHES_MAX = 1 << 14, /* the best of one response */
    LISTING_FACETS_MAX = 10,
    LISTING_VALUE_BYTES_MAX = 256, /* a longer value is not counted */
    /* Past these limits of one shard, the counts are approximate. */
    LISTING_PRODUCTS_MAX = 1 << 18,
    LISTING_VALUES_MAX = 10000, /* of a facet */
    LISTING_KITS_MAX = 1000,
    LISTING_CURRENCIES_MAX = 200,
    LISTING_EXCLUDED_MAX = 1 << 15,
    LISTING_ENOUGH =
        10, /* products with every word; with fewer, partial matches follow */
    LISTING_SPELLINGS_MAX = 24, /* of one word */
};

/* --- Relevance ------------------------------------------------------------------------- */

/* No evidence lifts a match above those of a higher grade. */
enum match_grade {
    GRADE_SOME_WORDS,
    GRADE_ALL_WORDS,
    GRADE_NAME, /* the query is its name */
    GRADE_ID,   /* or its id, an alias or a GTIN */
};

enum {
    RELEVANCE_SCORE_ONE = 700000, /* of all words, each just somewhere in the name */
    RELEVANCE_GRADE_SHIFT = 30,
    /* With word_ranking.marks_weak. No score reaches these bits. */
    RELEVANCE_WEAKNESS_SHIFT = 28,
    WEAK_WORD = 1,  /* it has some word only within a longer one */
    WEAK_FIELD = 2, /* or only in its description */
    WEAKNESS_MAX = WEAK_WORD | WEAK_FIELD,
};

/* A higher relevance is better. A partial match lacks a word, if only a connective. */
static inline uint32_t relevance_of(enum match_grade grade, uint32_t score, bool partial)
{
    return (uint32_t)grade << RELEVANCE_GRADE_SHIFT | score << 1 | partial;
}

static inline enum match_grade relevance_grade(uint32_t relevance)
{
    return (enum match_grade)(relevance >> RELEVANCE_GRADE_SHIFT);
}

static inline uint32_t relevance_score(uint32_t relevance)
{
    return relevance % (1U << RELEVANCE_GRADE_SHIFT) >> 1;
}

static inline bool relevance_is_partial(uint32_t relevance)
{
    return (relevance & 1) != 0;
}

/* All zero: every word is required, and all weigh the same. Bit i is term i of the query. */
struct word_ranking {
    uint64_t optional;
    uint64_t sufficient; /* any of these makes a partial match */
    const uint32_t *weights;
    uint32_t weight_count;
    bool marks_weak; /* level 5, for sorted pages */
};

struct word_spelling {
    uint32_t word; /* of the query */
    uint32_t typos;
    struct slice text;
    uint64_t sku_count;
};

/* By word, typos and text. */
int word_spelling_compare(const void *left, const void *right);
/* 0 for a short word, a number and a part of a model number. */
uint32_t word_typos_max(const struct word_query *query, uint32_t word);
/* Above `most`, it is only a lower bound. */
uint32_t word_typos(struct slice typed, struct slice word, uint32_t most);

/* --- Matches --------------------------------------------------------------------------- */

/* With sold_out_last, the ranks of matches in stock have this bit. */
#define LISTING_RANK_IN_STOCK (UINT64_C(1) << 62)

/* It travels as it is in memory, as does struct listing_value. */
struct listing_match {
    uint64_t rank;   /* higher is better; below UINT64_MAX */
    uint64_t detail; /* sku_summary.tie in the high half, the relevance in the low one */
    uint64_t sku_hash;
    uint64_t group; /* the term of its product, or else its own hash */
};

static inline bool listing_before(const struct listing_match *a,
                                  const struct listing_match *b)
{
    /* Without a branch that is hard to predict. */
    if (((a->rank ^ b->rank) | (a->detail ^ b->detail)) == 0) {
        return a->sku_hash < b->sku_hash;
    }
    return a->rank + (a->detail > b->detail) > b->rank;
}

/* Moves the best `limit` to the front, with the worst of them last. */
void listing_keep_best(struct listing_match *matches, uint32_t count, uint32_t limit);
void listing_sort(struct listing_match *matches, uint32_t count);

/* --- The query ------------------------------------------------------------------------- */

/* Weak and then partial matches stay after the others, and SKUs without a price come last among each. */
enum listing_order {
    LISTING_BY_RELEVANCE,
    LISTING_CHEAPEST_FIRST,
    LISTING_DEAREST_FIRST,
    LISTING_NEWEST_FIRST, /* level 5 */
};

static inline bool listing_is_by_price(enum listing_order order)
{
    return order == LISTING_CHEAPEST_FIRST || order == LISTING_DEAREST_FIRST;
}

struct listing_field {
    enum sku_term_field
        field; /* BRAND, CATEGORY_PATH, PRODUCT, OPTION, ATTRIBUTE or PRICE */
    struct slice name;
    bool next_level; /* of categories; the texts then keep a name that a path repeats */
};

/* Whether all tests of the filter are of the facet's field. */
bool listing_tests_only(const struct filter *filter, const struct listing_field *facet);
/* Whether that is true of one of its AND terms. `filter` may be NULL, also below. */
bool listing_has_own_term(const struct filter *filter, const struct listing_field *facet);
/* How many names of a category path lead to the deepest one that the filter selects; 0 if it selects none. */
uint32_t listing_category_depth(const struct filter *filter, const struct slice *names,
                                uint32_t count);

/* One for each currency, ordered by its code. */
struct price_ranges {
    struct price_range {
        struct inventory_money min;
        struct inventory_money max;
    } * ranges;
    uint32_t count;
};

/* The arena has no limit. Returns false if there are too many currencies. */
bool price_ranges_add(struct price_ranges *all, const struct inventory_money *price,
                      struct arena *arena);

/* Applies the request's promotions, which this layer does not know. */
struct listing_pricer {
    const struct listing_offer {
        const struct filter *items; /* NULL: all */
        bool needs_row;             /* the discount depends on more than the list price */
    } * offers;
    uint32_t count;
    uint32_t work; /* of pricing a row */
    /* Without `stock`, the SKU has only its price, and bit i of `offers` says that it is among the items of offer i. */
    struct inventory_money (*price)(struct listing_pricer *pricer, uint64_t offers,
                                    const struct inventory_sku *sku,
                                    const struct inventory_availability *stock);
};

struct listing_query {
    /* The words, filter, prices, stock, `without`, favoured SKUs and limit. A SKU that meets one of its conditions
 * is left out. A survey ignores those and the filter. */
    struct eligibility_query eligible;
    struct word_ranking ranking;
    const uint64_t *excluded; /* hashes of SKUs and terms of products */
    uint32_t excluded_count;
    bool separate_variants;
    bool survey;
    uint64_t misspelled; /* of a survey; bit i: word i needs corrections */
    enum listing_order order;
    struct slice offers; /* packed; empty: the list prices are offered */
    /* Set on the shard. The arena has no limit. */
    enum status (*open_offers)(struct slice offers, int64_t now_ms, struct arena *arena,
                               struct listing_pricer **out_pricer);
    bool counts; /* for the total */
    bool lists_kits;
    const struct listing_field *facets;
    uint32_t facet_count;
    /* Level 5. */
    bool relaxed; /* the filter's own terms of the first facet are ignored */
    bool sold_out_last;
    const uint64_t *sold_out; /* kits that lack parts, ascending */
    uint32_t sold_out_count;
};

struct listing_survey {
    uint64_t sku_count;          /* ACTIVE */
    const uint64_t *frequencies; /* how many of those have each term */
    uint32_t term_count;
    uint64_t known;         /* word_search_known */
    const uint64_t *groups; /* up to LISTING_ENOUGH that match and are in stock */
    uint32_t group_count;
    bool identifies; /* the query is some SKU's id, alias or GTIN */
    const struct word_spelling *spellings;
    uint32_t spelling_count;
    const uint64_t *excluded_products;
    uint32_t excluded_product_count;
};

/* The matches with one value of a facet. */
struct listing_value {
    uint32_t singles;
    uint32_t product_count;
    uint32_t text_bytes;
};

/* Level 5. Ends the texts of a value that is a prefix of a path. A SKU with several paths has each prefix once. */
enum {
    LISTING_PREFIX_MARK = 0,
};

/* Each value has the next run of the products and of the texts. */
struct listing_facet {
    const struct listing_value *values;
    uint32_t value_count;
    const uint32_t
        *products; /* indexes into those of the page, distinct within a value */
    uint32_t product_count;
    struct slice
        texts; /* the value, or each element of a category path: a byte with its size less 1, and the text */
};

/* It counts as in stock, but its parts may be on other shards. */
struct listing_kit {
    uint64_t sku_hash;
    struct slice parts;
};

struct listing_page {
    struct eligibility_slice eligible; /* what is wrong with the locations, and `more` */
    struct listing_survey survey;
    /* In no order: all favoured matches, and the best of the others, one for each group. */
    const struct listing_match *favoured;
    uint32_t favoured_count;
    const struct listing_match *best;
    uint32_t best_count;
    /* Other shards may have variants of the same products, so those are named. SKUs without one are only counted. */
    uint32_t singles;
    uint64_t *products;
    uint32_t product_count;
    struct listing_facet *facets;
    uint32_t facet_count;
    struct listing_kit *kits;
    uint32_t kit_count;
    bool approximate;
    struct price_ranges prices; /* if a facet is PRICE */
};

/* For both, the page borrows from the shard and the arena. INVALID, BAD_FILTER, TOO_LARGE, OVERLOADED. */
MUST_USE enum status inventory_survey(const struct inventory *inventory,
                                      const struct listing_query *query,
                                      struct arena *arena, struct listing_page *out);
/* Each SKU is read at one moment, but with a slicing not all at the same. */
MUST_USE enum status inventory_list(const struct inventory *inventory,
                                    const struct listing_query *query,
                                    struct slicing *slicing, struct arena *arena,
                                    struct listing_page *out);

/* Whether the filter asks for a category. */
bool listing_selects_category(const struct filter *filter);

/* Whether a match of a query by price was ranked at this one. */
bool listing_match_costs(const struct listing_query *query,
                         const struct listing_match *match,
                         const struct inventory_money *price);

#endif
