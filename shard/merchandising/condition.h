/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Conditions: the filter language (shard/inventory/query/filter.h) over an item, the request's
 * context and the shopper. A `struct visit` holds the values for one request.
 */
#ifndef SOUK_SHARD_MERCHANDISING_CONDITION_H
#define SOUK_SHARD_MERCHANDISING_CONDITION_H

#include "shard/merchandising/demand_table.h"

/* What a condition may speak of. */
enum condition_scope {
    CONDITION_ITEM = 1, /* also the fields of a SKU */
    CONDITION_CONTEXT = 2,
    CONDITION_SHOPPER = 4,
    CONDITION_DEMAND = 8, /* of an item; nodes may differ on it, so it decides no price */
    CONDITION_PRICE = 16, /* of an item, for promotions */
    CONDITION_QUERY = 32, /* of a search; a quote has none, so it decides no price */
};

/* X(NAME, "field", scope, kind). The field of ATTRIBUTES or MONEY is a prefix with its dot. */
/* clang-format off */
#define FACT_TABLE(X)                                                                    \
    X(STOCK_AVAILABLE,  "stock.available",  ITEM,    NUMBER)                             \
    X(CUSTOMER_ID,             "customer.id",                     SHOPPER, TEXT)         \
    X(CUSTOMER_ATTRIBUTES,     "customer.attributes.",            SHOPPER, ATTRIBUTES)   \
    X(CUSTOMER_MARKETING,      "customer.marketing_consent",      SHOPPER, FLAG)         \
    X(CUSTOMER_FUNNEL_STAGE,   "customer.funnel_stage",           SHOPPER, TEXT)         \
    X(CUSTOMER_PURCHASE_DAYS,  "customer.purchase_days",          SHOPPER, NUMBER)       \
    X(CUSTOMER_RECENCY_DAYS,   "customer.recency_days",           SHOPPER, NUMBER)       \
    X(CUSTOMER_SPEND,          "customer.spend.",                 SHOPPER, MONEY)        \
    X(CUSTOMER_CHURN_RISK,     "customer.churn_risk",             SHOPPER, NUMBER)       \
    X(CUSTOMER_TENURE_DAYS,    "customer.tenure_days",            SHOPPER, NUMBER)       \
    X(CUSTOMER_OVERDUE_DAYS,   "customer.overdue_days",           SHOPPER, NUMBER)       \
    X(CUSTOMER_EXPECTED_DAYS,  "customer.expected_purchase_days", SHOPPER, NUMBER)       \
    X(CUSTOMER_EXPECTED_SPEND, "customer.expected_spend.",        SHOPPER, MONEY)        \
    X(CUSTOMER_LIFETIME_VALUE, "customer.lifetime_value.",        SHOPPER, MONEY)        \
    X(CUSTOMER_PURCHASED,      "customer.purchased",              SHOPPER, LIST)         \
    X(CUSTOMER_BRAND,          "customer.favourite_brand",        SHOPPER, TEXT)         \
    X(CUSTOMER_CATEGORY,       "customer.favourite_category",     SHOPPER, LIST)         \
    X(CONTEXT_DEVICE,   "context.device",   CONTEXT, TEXT)                               \
    X(CONTEXT_CHANNEL,  "context.channel",  CONTEXT, TEXT)                               \
    X(CONTEXT_LOCATION, "context.location", CONTEXT, TEXT)                               \
    X(CONTEXT_HOUR,     "context.hour",     CONTEXT, NUMBER)                             \
    X(CONTEXT_DAY,      "context.day",      CONTEXT, TEXT)                               \
    /* From here on, feature level 3. */                                                 \
    X(CUSTOMER_VIEWED,         "customer.viewed",                 SHOPPER, LIST)         \
    X(CUSTOMER_WISHLIST,       "customer.wishlist",               SHOPPER, LIST)         \
    X(CUSTOMER_CART,           "customer.cart",                   SHOPPER, LIST)         \
    X(CUSTOMER_DAYS_UNTIL,     "customer.days_until.",            SHOPPER, ATTRIBUTES)   \
    X(CUSTOMER_DAYS_SINCE,     "customer.days_since.",            SHOPPER, ATTRIBUTES)   \
    X(CUSTOMER_YEARS_SINCE,    "customer.years_since.",           SHOPPER, ATTRIBUTES)   \
    X(MARGIN,           "margin",              ITEM,   NUMBER)                           \
    X(MARGIN_PERCENT,   "margin_percent",      ITEM,   NUMBER)                           \
    X(STOCK_COVER,      "stock.days_of_cover", DEMAND, NUMBER)                           \
    X(CONTEXT_MARKET,   "context.market",       CONTEXT, TEXT)                           \
    X(PRICE_COVER,      "stock.days_of_cover",  PRICE,   NUMBER)                         \
    X(PRICE_EXPIRY,     "stock.days_to_expiry", PRICE,   NUMBER)                         \
    X(PRICE_AGE,        "age_days",             PRICE,   NUMBER)                         \
    /* From here on, feature level 4. */                                                 \
    X(CUSTOMER_YEAR_ORDERS,    "customer.orders_365d",            SHOPPER, NUMBER)       \
    X(CUSTOMER_YEAR_SPEND,     "customer.spend_365d.",            SHOPPER, MONEY)        \
    X(RULE_AGE,         "age_days",             DEMAND,  NUMBER) \
    /* From here on, feature level 5. */ \
    X(CONTEXT_QUERY, "context.query", QUERY, TEXT)
/* clang-format on */

enum fact {
#define FACT_ENUM(name, ...) FACT_##name,
    FACT_TABLE(FACT_ENUM)
#undef FACT_ENUM
    FACT_COUNT,
};

enum {
    SEGMENTS_MAX = 256,
    VISIT_OFFSET_MINUTES_MAX = 14 * 60,
    VISIT_DAYS = 7,
};

/* Bit i stands for the document's segment i. */
struct segment_set {
    uint64_t words[SEGMENTS_MAX / 64];
};

static inline void segment_set_add(struct segment_set *set, uint32_t segment)
{
    set->words[segment / 64] |= UINT64_C(1) << segment % 64;
}

static inline bool segment_set_has(const struct segment_set *set, uint32_t segment)
{
    return (set->words[segment / 64] >> segment % 64 & 1) != 0;
}

static inline bool segment_set_meets(const struct segment_set *a,
                                     const struct segment_set *b)
{
    uint64_t common = 0;
    for (unsigned i = 0; i < SEGMENTS_MAX / 64; i++) {
        common |= a->words[i] & b->words[i];
    }
    return common != 0;
}

/* souk.v1.RequestContext. */
struct visit_context {
    struct slice device;
    struct slice channel;
    struct slice location;
    struct slice market;
    struct slice query; /* words_normalize */
    char currency[4];   /* empty: the request names none */
    bool has_offset;
    int32_t offset_minutes;
};

/* One request. It borrows the text of its facts. */
struct visit {
    const struct merchandising *document; /* may be NULL */
    struct demand_places places;          /* whose stock counts */
    int64_t now_ms;
    uint32_t day;     /* local; 0 is Monday */
    uint32_t minute;  /* of the local day */
    char currency[4]; /* of the context */
    struct slice
        order_prices; /* of the order that gets the lines; its price lists still apply */
    struct filter_fact facts[FACT_COUNT];
    /* The shopper's facts and segments are filled in. False without consent to
     * personalization: then no entry that asks about the shopper applies. */
    bool shopper_known;
    struct segment_set segments;
    struct segment_set
        contracts; /* without consent: the segments of contract price lists */
};

struct merchandising;

extern const char *const visit_day_names[VISIT_DAYS];

/* Sets the time and the context facts. The shopper and the stock are unknown. */
void visit_init(struct visit *visit, const struct merchandising *document,
                const struct visit_context *context, int64_t now_ms);

/* Call before matching an item. It sets the facts of the item that the document reads. */
void visit_set_item(struct visit *visit, const struct inventory_sku *sku,
                    int64_t available);

/* As filter_parse. `scopes` is a sum of enum condition_scope. */
MUST_USE enum status condition_parse(struct slice text, unsigned scopes,
                                     struct arena *arena,
                                     const struct filter **out_condition,
                                     struct problem *problem);
/* The facts of these scopes: bit i stands for enum fact i. */
uint64_t condition_facts_of(unsigned scopes);
/* The field of one of these facts that needs feature level 3, or NULL. */
const char *condition_level_3_field(uint64_t facts);
const char *condition_level_4_field(uint64_t facts);

/* A NULL condition holds. `sku` may be NULL unless it was parsed with CONDITION_ITEM. */
static inline bool condition_match(const struct filter *condition,
                                   const struct visit *visit,
                                   const struct inventory_sku *sku)
{
    return filter_match_facts(condition, sku, visit->facts);
}

#endif
