/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules of the document. A request selects its rules once; an item is then tested only
 * against those that an index by required text (brand = acme) does not rule out.
 */
#ifndef SOUK_SHARD_MERCHANDISING_RULES_H
#define SOUK_SHARD_MERCHANDISING_RULES_H

#include "shard/merchandising/targeting.h"

struct compiler;
struct condition_index;

enum {
    RULES_MAX = 1000,
    RULE_WORDS_MAX = (RULES_MAX + 63) / 64,
    RULE_FACTOR_MAX = 1000,
    RULE_POSITION_MAX = 200,
    RULE_NAMED_SKUS_MAX = 16,
    RULE_IMPRESSIONS_MAX = 100,
    RULE_WINDOW_DAYS_MAX = 90,
};

/* Numbered as souk.v1.ReasonKind. */
enum rule_action {
    RULE_BOOST = 10,
    RULE_BURY = 11,
    RULE_PIN = 12,
    RULE_EXCLUDE = 14,
    RULE_CAP = 15,
};

struct rule {
    struct targeting targeting;
    const struct filter *items;
    enum rule_action action;
    double factor;               /* BOOST, BURY: above 1 */
    uint32_t position;           /* PIN: from 1 */
    const struct slice *sku_ids; /* PIN: the SKUs that `items` names */
    uint32_t sku_id_count;
    uint32_t impressions; /* CAP */
    int64_t window_ms;
    struct slice name;
    struct slice items_text;
};

/* Bit i stands for rule i. */
struct rule_set {
    uint64_t words[RULE_WORDS_MAX];
};

struct rules {
    const struct rule *entries;
    uint32_t count;
    const struct rule_set *of_placement; /* by named_placement.index */
    struct rule_set of_all_placements;
    struct rule_set without_stock; /* their `items` depend on the SKU alone */
    int64_t cap_window_ms;         /* the longest; 0 without caps */
    const struct condition_index *index;
};

static inline void rule_set_add(struct rule_set *set, uint32_t rule)
{
    set->words[rule / 64] |= UINT64_C(1) << rule % 64;
}

/* The first member from `from` on, or rules->count. */
static inline uint32_t rule_set_next(const struct rules *rules,
                                     const struct rule_set *set, uint32_t from)
{
    for (; from < rules->count; from = (from | 63) + 1) {
        uint64_t rest = set->words[from / 64] >> from % 64;
        if (rest != 0) {
            return from + (uint32_t)__builtin_ctzll(rest);
        }
    }
    return rules->count;
}

/* Leaves document->rules NULL if there are none. */
MUST_USE enum status rules_compile(struct compiler *compiler);
/* The rules for a placement. An unknown name gets those that name no placement. */
const struct rule_set *rules_of_placement(const struct merchandising *document,
                                          const char *placement);
/* Writes the members of `set` whose `items` match, ascending, and returns how many. `out_rules`
 * has room for rules->count. */
uint32_t rules_match(const struct rules *rules, const struct rule_set *set,
                     const struct visit *visit, const struct inventory_sku *sku,
                     uint16_t *out_rules);

#endif
