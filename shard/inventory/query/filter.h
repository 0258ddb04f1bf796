/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The filter language of questions about SKUs: a subset of AIP-160 (google.aip.dev/160),
 * parsed once per question and evaluated on every candidate.
 *
 *     filter      = [ expression ]                   nothing at all: every SKU
 *     expression  = factor { "AND" factor }
 *     factor      = term { "OR" term }               OR binds tighter, as AIP-160 says
 *     term        = [ "NOT" | "-" ] simple
 *     simple      = "(" expression ")" | field comparator value
 *     field       = "sku_id" | "product_id" | "name" | "brand" | "category" | "price"
 *                 | "price.currency" | "age_days" | "attributes." name | "options." name
 *     comparator  = "=" | "!=" | "<" | "<=" | ">" | ">=" | ":"
 *     value       = quoted text | number | "true" | "false" | bare text | "*" (after ":")
 *     name        = bare text | quoted text
 *
 * Text is quoted with " or ', with \\ \" \' \n \t inside; bare text is letters, digits,
 * and _ . ~ - beside bytes above 0x7f. Numbers have up to 9 decimals. Keywords are
 * upper-case.
 *
 * What it means
 *   - a comparison with what a SKU does not have is false, != too; NOT of it is true.
 *   - Text is compared byte by byte. `:` on text: it holds the value; on numbers and
 *     flags: as =. `field:*`: the SKU has it.
 *   - A bare number or true also stands for its own text, so that size = 42 finds the
 *     text "42"; a quoted one is text alone. Values of different kinds are never equal
 *     (so != is true) and have no order, except that < <= > >= compare a bare number with an
 *     attribute or option whose text is a number by value.
 *   - price compares amounts, whatever the currency. category is the path from the root:
 *     = and : are true when one of its names is the value, or when it begins with the value as a
 *     path ("Men > Shoes", "Men/Shoes"); != when neither holds.
 *
 * Pure; any thread. No floating point.
 */
#ifndef SOUK_SHARD_INVENTORY_FILTER_H
#define SOUK_SHARD_INVENTORY_FILTER_H

#include "shard/base/arena.h"
#include "shard/inventory/types.h"

enum {
    FILTER_BYTES_MAX = 2048,
    FILTER_DEPTH_MAX = 16, /* parentheses in parentheses */
    FILTER_DECIMALS_MAX = 9,
    FILTER_ANY_TIME = 1, /* the `now_ms` of a filter that is only checked or measured */
};

struct filter;

/* OK: `out_filter` lives in the arena and borrows from `text`; NULL when `text` is blank.
 * BAD_FILTER: the problem names the column (in characters, from 1) and what was expected
 * there, its field is "filter". TOO_LARGE (arena). */
MUST_USE enum status filter_parse(struct slice text, struct arena *arena,
                                  const struct filter **out_filter,
                                  struct problem *problem);
/* The same for a filter that serves one request, and so may test the age_days of SKUs at `now_ms`. */
MUST_USE enum status filter_parse_at(struct slice text, int64_t now_ms,
                                     struct arena *arena,
                                     const struct filter **out_filter,
                                     struct problem *problem);
/* Whole days since the SKU's release or creation; 0 before its release. */
int64_t filter_age_days(const struct inventory_sku *sku, int64_t now_ms);
/* NULL matches every SKU. */
bool filter_match(const struct filter *filter, const struct inventory_sku *sku);

/* --- Facts: fields that are not a SKU's, whose values the caller supplies -------------- */

enum filter_fact_kind {
    FILTER_FACT_TEXT,
    FILTER_FACT_NUMBER,
    FILTER_FACT_FLAG,
    FILTER_FACT_LIST,       /* of texts; compared like category */
    FILTER_FACT_ATTRIBUTES, /* the field is a prefix, followed by an attribute's name */
    FILTER_FACT_MONEY, /* a prefix too, followed by a currency; one that it lacks is 0 */
};

struct filter_fact_name {
    const char *field;
    enum filter_fact_kind kind;
    const char *choices; /* of a TEXT that has only these values: "A, B"; or NULL */
    bool
        is_words; /* a TEXT from words_normalize, which is then applied to the values too */
};

struct filter_vocabulary {
    bool sku;                             /* the fields of a SKU are allowed */
    const struct filter_fact_name *names; /* at most 64 */
    uint64_t facts;                       /* bit i: names[i] is allowed */
    int64_t now_ms;                       /* unless 0, age_days is allowed */
};

/* A zeroed fact is missing. The member that counts is that of the fact's kind. */
struct filter_fact {
    bool present;
    uint32_t count; /* of texts, attributes or amounts */
    union {
        struct slice text;
        struct {
            int64_t units;
            int32_t nanos; /* of the same sign */
        };
        bool flag;
        const struct slice *texts;
        const struct inventory_attribute *attributes;
        const struct inventory_money *amounts;
    };
};

static inline struct filter_fact filter_fact_text(struct slice text)
{
    return (struct filter_fact){.present = text.size > 0, .text = text};
}

static inline struct filter_fact filter_fact_number(int64_t units, int32_t nanos)
{
    return (struct filter_fact){.present = true, .units = units, .nanos = nanos};
}

/* As filter_parse. A SKU index can evaluate only the vocabulary of item_facts.h. */
MUST_USE enum status filter_parse_facts(struct slice text,
                                        const struct filter_vocabulary *vocabulary,
                                        struct arena *arena,
                                        const struct filter **out_filter,
                                        struct problem *problem);
/* `facts` are indexed as the vocabulary's names. */
bool filter_match_facts(const struct filter *filter, const struct inventory_sku *sku,
                        const struct filter_fact *facts);

struct filter_measures {
    uint64_t facts; /* bit i: it reads fact i */
    uint32_t tests; /* comparisons */
    bool options;   /* one of them is on options.NAME, which needs feature level 2 */
    bool narrows;   /* it requires a value that the SKU index can look up */
    bool price;     /* it reads the price */
    bool age;       /* it reads age_days, which needs feature level 4 */
};
struct filter_measures filter_measure(const struct filter *filter);

/* Appends, as slices, the texts that it compares a fact with. Returns whether every such test is for equality. */
struct buffer;
bool filter_fact_values(const struct filter *filter, uint32_t fact,
                        struct buffer *values);

/* Whether it reads a SKU's attribute other than these. */
bool filter_reads_other_attribute(const struct filter *filter, char *const *names,
                                  size_t count);

/* --- Cost ------------------------------------------------------------------------------ */

enum {
    /* A unit of work takes up to about 20 ns, so this is about a millisecond. */
    FILTER_SLICE_WORK = 50000,
};

/* Upper bounds, summed over filters. */
struct filter_cost {
    uint32_t tests;
    uint32_t searches; /* the tests that may search a text for a substring */
    bool attributes;   /* some test may read an attribute */
};

void filter_cost_add(struct filter_cost *cost, struct slice text);
/* The most work that the filters take on a subject with so many attributes and list entries, and
 * with a longest text of this size. */
uint64_t filter_work(struct filter_cost cost, size_t entries, size_t text_bytes);
uint64_t filter_sku_work(struct filter_cost cost, const struct inventory_sku *sku);

enum filter_text_field {
    FILTER_TEXT_SKU_ID = 1,
    FILTER_TEXT_PRODUCT_ID = 2,
    FILTER_TEXT_BRAND = 4,
    FILTER_TEXT_CATEGORY = 8,
    FILTER_TEXT_ATTRIBUTE = 16, /* of any name */
    FILTER_TEXT_ANY = 31,
};

struct filter_text {
    enum filter_text_field field;
    struct slice text;
};

/* Finds texts in the given `fields`, at least one of which every matching SKU has, and returns
 * how many. 0 if the filter requires none, or more than `count_max`. */
uint32_t filter_required_texts(const struct filter *filter, unsigned fields,
                               struct filter_text *out_texts, uint32_t count_max);

/* Whether a field begins with a prefix such as "options."; `out_name` is what follows it. */
bool filter_prefixed(struct slice field, const char *prefix, struct slice *out_name);

#endif
