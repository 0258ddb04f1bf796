/* SPDX-License-Identifier: Apache-2.0 */
/* The tree of a parsed filter, and its evaluation on the index. Stays in this folder. */
#ifndef SOUK_SHARD_INVENTORY_QUERY_FILTER_PRIVATE_H
#define SOUK_SHARD_INVENTORY_QUERY_FILTER_PRIVATE_H

#include "shard/inventory/price_book.h"
#include "shard/inventory/query/filter.h"

struct inventory;
struct roaring_bitmap_s;

enum filter_field {
    FILTER_SKU_ID,
    FILTER_PRODUCT_ID,
    FILTER_NAME,
    FILTER_BRAND,
    FILTER_CATEGORY,
    FILTER_PRICE,
    FILTER_CURRENCY,
    FILTER_ATTRIBUTE,
    FILTER_OPTION,
    FILTER_AGE,
    FILTER_FACT,
};

enum filter_compare {
    FILTER_EQUAL,
    FILTER_NOT_EQUAL,
    FILTER_LESS,
    FILTER_LESS_EQUAL,
    FILTER_GREATER,
    FILTER_GREATER_EQUAL,
    FILTER_HAS,
    FILTER_PRESENT, /* ":*" */
};

/* units + nanos / 1e9, both of one sign. */
struct filter_number {
    int64_t units;
    int32_t nanos;
};

struct filter_value {
    struct slice text; /* as written, without quotes */
    bool is_number;
    bool is_flag;
    bool flag;
    struct filter_number number;
};

enum filter_kind {
    FILTER_AND,
    FILTER_OR,
    FILTER_TEST,
};

struct filter {
    enum filter_kind kind;
    bool negated;
    struct filter *next;  /* of the parent's parts */
    struct filter *parts; /* AND, OR: at least one */
    /* TEST */
    enum filter_field field;
    enum filter_compare compare;
    struct slice name; /* ATTRIBUTE, OPTION, and a FACT of attributes */
    int64_t now_ms;    /* AGE */
    uint32_t fact;
    enum filter_fact_kind fact_kind;
    struct filter_value value;
};

/* Digits with up to FILTER_DECIMALS_MAX decimals; false: no number that can be held. */
bool filter_number_read(struct slice text, struct filter_number *out);

/* A category's value may be a path such as "Men > Shoes" or "Men/Shoes". False if it has a single name. */
bool filter_is_path(struct slice value);
/* Whether the value is a path, with which these names begin. */
bool filter_path_begins(struct slice value, const struct slice *names, uint32_t count);
/* The term of the SKUs whose categories begin with the path. `present` is that of SKU_TERM_CATEGORY. */
uint64_t filter_path_term(struct slice value, uint64_t present);

/* Returns a new bitmap (sku_index.h) that has every ACTIVE SKU that the filter matches.
 * Clears *exact if it may also have ACTIVE SKUs that do not match. */
struct roaring_bitmap_s *filter_candidates(const struct filter *filter,
                                           const struct inventory *inventory,
                                           const struct price_scope *scope, bool *exact);

#endif
