/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SKUs, products and locations: their structs, their mask bits, and one list each of the fields
 * that a client can write. The lists yield update masks, copies, simple checks, log entries, and
 * the conversion from requests and to responses. A row is one of:
 *
 *     ONE(kind, mask bit, feature level, member, field of souk.v1, detail)
 *     MANY(kind, mask bit, feature level, member, field of souk.v1, detail, count, most items)
 *
 *     kind           member                            detail
 *     TEXT           a slice of UTF-8                  its limit in bytes
 *     ID             a slice with an id, or empty      0
 *     NUMBER         an integer, enum or bool          0
 *     MONEY          a struct inventory_money          0
 *     BYTES, VALUE   a slice, or a number              its field in the log entry
 *     TEXTS          slices of UTF-8, none empty       the limit of each in bytes
 *     ATTRIBUTES     struct inventory_attribute        0
 *     AXES           struct inventory_axis             0
 *     PATHS, LISTS   likewise, as in sku_lists.h       0
 *
 * server/service/convert converts BYTES and VALUE by hand, and MONEY in requests. Requests are
 * checked in the order of the rows. Rows on disk, fingerprints and peer frames have released orders
 * of their own, in catalog/sku_forms.c and its two siblings.
 *
 * A new bit stays out of *_FIELDS_ALL, so that older clients that write a whole resource keep the field.
 */
#ifndef SOUK_SHARD_INVENTORY_CATALOG_FIELDS_H
#define SOUK_SHARD_INVENTORY_CATALOG_FIELDS_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/slice.h"

enum sku_state {
    SKU_STATE_UNSPECIFIED = 0, /* in a command: ACTIVE when new, else unchanged */
    SKU_STATE_DRAFT = 1,
    SKU_STATE_ACTIVE = 2,
    SKU_STATE_RETIRED = 3,
};

enum sku_tracking {
    SKU_TRACKING_UNSPECIFIED = 0, /* in a command: unchanged; in an answer: tracked */
    SKU_TRACKING_TRACKED = 1,
    SKU_TRACKING_UNTRACKED = 2, /* no stock levels; every hold is granted */
};

/* Level 3. What stock is kept by; one less than souk.v1.LotTracking. */
enum sku_lots {
    SKU_LOTS_NONE = 0,
    SKU_LOTS_LOTS = 1,
    SKU_LOTS_SERIALS = 2, /* and lots */
};

enum inventory_attribute_kind {
    INVENTORY_ATTRIBUTE_TEXT = 1,
    INVENTORY_ATTRIBUTE_NUMBER = 2,
    INVENTORY_ATTRIBUTE_FLAG = 3, /* number is 0 or 1 */
};

struct inventory_attribute {
    struct slice name;
    enum inventory_attribute_kind kind;
    struct slice text;
    int64_t number;
};

/* ISO 4217 and units + nanos / 1e9, both of one sign; an empty currency: no price. */
struct inventory_money {
    char currency[4]; /* NUL-terminated */
    int64_t units;
    int32_t nanos;
};

/* A list of texts: an option of a product, an attribute with several values or, unnamed, a category path. */
struct inventory_axis {
    struct slice name;
    const struct slice *values;
    uint32_t value_count;
};

struct inventory_sku {
    struct slice sku_id;
    struct slice product_id;
    struct slice name;
    enum sku_state state;
    const struct inventory_attribute *attributes;
    uint32_t attribute_count;
    const struct slice *categories; /* from the root */
    uint32_t category_count;
    struct slice brand;
    struct inventory_money price;
    struct inventory_money cost;
    struct slice unit;
    uint32_t unit_exponent; /* quantities count 10^-unit_exponent units */
    enum sku_tracking tracking;
    const struct inventory_attribute *options;
    uint32_t option_count;
    enum sku_lots lots;
    uint32_t min_shelf_life_days; /* level 4 */
    const struct slice *gtins;    /* as written; see inventory_identifier_canonical */
    uint32_t gtin_count;
    const struct slice *aliases;
    uint32_t alias_count;
    struct slice
        embedding;    /* numbers of 4 bytes (IEEE 754, little-endian): never read here */
    struct slice kit; /* level 3; its parts, as in kit.h; empty: it is no kit */
    int64_t release_ms;       /* level 3; 0: none */
    struct slice list_prices; /* level 3, as is the next; price_book.h */
    struct slice price_history;
    /* Level 5; sku_lists.h. */
    const struct inventory_axis *additional_categories;
    const struct inventory_axis *attribute_lists;
    uint32_t additional_category_count;
    uint32_t attribute_list_count;
    /* Not stored. Whether price_scope_apply has chosen `price`, and from where. */
    bool repriced;
    struct slice price_list;
    bool price_personal;
    bool price_contract; /* that personal price is of a contract list */
    bool on_sale;        /* a sale list or a dated price has reduced the public price */
    uint64_t etag;
    int64_t create_ms;
    int64_t update_ms;
};

/* Since when the SKU counts as new. */
static inline int64_t inventory_sku_arrival_ms(const struct inventory_sku *sku)
{
    return sku->release_ms != 0 ? sku->release_ms : sku->create_ms;
}

/* Fields of inventory_sku for update_mask. */
enum {
    SKU_FIELD_PRODUCT_ID = 1u << 0,
    SKU_FIELD_NAME = 1u << 1,
    SKU_FIELD_STATE = 1u << 2,
    SKU_FIELD_ATTRIBUTES = 1u << 3,
    SKU_FIELD_CATEGORIES = 1u << 4,
    SKU_FIELD_BRAND = 1u << 5,
    SKU_FIELD_PRICE = 1u << 6,
    SKU_FIELD_COST = 1u << 7,
    SKU_FIELD_UNIT = 1u << 8,
    SKU_FIELD_UNIT_EXPONENT = 1u << 9,
    SKU_FIELD_OPTIONS = 1u << 10,
    SKU_FIELD_GTINS = 1u << 11,
    SKU_FIELDS_NONE =
        1u << 12, /* alone: the caller gave a mask that names none of them */
    SKU_FIELD_ALIASES = 1u << 13,
    SKU_FIELD_EMBEDDING = 1u << 14,
    /* Not among ALL: a tracking that is given is written, whatever the mask. */
    SKU_FIELD_TRACKING = 1u << 15,
    SKU_FIELD_KIT =
        1u << 20, /* level 3; not among ALL either, so older clients keep it */
    SKU_FIELD_LOTS = 1u << 21,          /* likewise */
    SKU_FIELD_SHELF_LIFE = 1u << 22,    /* likewise, but level 4 */
    SKU_FIELD_RELEASE = 1u << 25,       /* likewise */
    SKU_FIELD_PRICES = 1u << 26,        /* likewise */
    SKU_FIELD_PRICE_ENTRIES = 1u << 27, /* likewise; the other list prices stay */
    /* Level 5, and not among ALL. */
    SKU_FIELD_ADDITIONAL_CATEGORIES = 1u << 16,
    SKU_FIELD_LISTS = 1u << 17,
    SKU_FIELD_LIST_ENTRIES = 1u << 18, /* with LISTS; the other lists stay */
    SKU_FIELD_SALE =
        1u << 19, /* with PRICE_ENTRIES; the other prices of PRICE_LIST_SALE go */
    SKU_FIELD_SALE_AMOUNT = 1u << 23, /* with SALE; the stored period stays */
    SKU_FIELD_EXACT_NAMES = 1u << 24, /* no masked attribute is taken for a misspelling */
    SKU_FIELDS_ALL = ((1u << 12) - 1) | SKU_FIELD_ALIASES | SKU_FIELD_EMBEDDING,
};

/* clang-format off */
#define SKU_FIELDS(ONE, MANY) \
    ONE(ID, SKU_FIELD_PRODUCT_ID, 1, product_id, product_id, 0) \
    ONE(TEXT, SKU_FIELD_NAME, 1, name, name, INVENTORY_TEXT_BYTES_MAX) \
    ONE(TEXT, SKU_FIELD_BRAND, 1, brand, brand, INVENTORY_TEXT_BYTES_MAX) \
    ONE(TEXT, SKU_FIELD_UNIT, 1, unit, unit, INVENTORY_ID_BYTES_MAX) \
    ONE(NUMBER, SKU_FIELD_STATE, 1, state, state, 0) \
    ONE(NUMBER, SKU_FIELD_UNIT_EXPONENT, 1, unit_exponent, unit_exponent, 0) \
    ONE(MONEY, SKU_FIELD_PRICE, 1, price, price, 0) \
    ONE(MONEY, SKU_FIELD_COST, 1, cost, cost, 0) \
    MANY(ATTRIBUTES, SKU_FIELD_ATTRIBUTES, 1, attributes, attributes, 0, \
         attribute_count, INVENTORY_ATTRIBUTES_MAX) \
    MANY(ATTRIBUTES, SKU_FIELD_OPTIONS, 1, options, options, 0, \
         option_count, INVENTORY_OPTIONS_MAX) \
    MANY(TEXTS, SKU_FIELD_CATEGORIES, 1, categories, category_path, INVENTORY_TEXT_BYTES_MAX, \
         category_count, INVENTORY_CATEGORY_DEPTH_MAX) \
    MANY(TEXTS, SKU_FIELD_GTINS, 1, gtins, gtins, INVENTORY_ID_BYTES_MAX, \
         gtin_count, INVENTORY_GTINS_MAX) \
    MANY(TEXTS, SKU_FIELD_ALIASES, 1, aliases, aliases, INVENTORY_ID_BYTES_MAX, \
         alias_count, INVENTORY_ALIASES_MAX) \
    ONE(BYTES, SKU_FIELD_EMBEDDING, 1, embedding, embedding, embedding) \
    ONE(VALUE, SKU_FIELD_TRACKING, 2, tracking, tracking, tracking) \
    ONE(BYTES, SKU_FIELD_KIT, 3, kit, kit, kit) \
    ONE(VALUE, SKU_FIELD_RELEASE, 3, release_ms, release_time, release_ms) \
    ONE(BYTES, SKU_FIELD_PRICES, 3, list_prices, list_prices, list_prices) \
    ONE(VALUE, SKU_FIELD_LOTS, 3, lots, lot_tracking, lots) \
    ONE(NUMBER, SKU_FIELD_SHELF_LIFE, 4, min_shelf_life_days, min_shelf_life_days, 0) \
    MANY(PATHS, SKU_FIELD_ADDITIONAL_CATEGORIES, 5, additional_categories, additional_categories, 0, \
         additional_category_count, INVENTORY_LISTS_MAX) \
    MANY(LISTS, SKU_FIELD_LISTS, 5, attribute_lists, attribute_lists, 0, \
         attribute_list_count, INVENTORY_LISTS_MAX)
/* clang-format on */

/* What SKUs are variants of; they name it by its id, and it does not know them. */
struct inventory_product {
    struct slice product_id;
    struct slice name;
    const struct slice *categories; /* from the root */
    uint32_t category_count;
    struct slice brand;
    const struct inventory_axis *axes;
    uint32_t axis_count;
    uint64_t etag;
    int64_t create_ms;
    int64_t update_ms;
};

/* Fields of inventory_product for update_mask. */
enum {
    PRODUCT_FIELD_NAME = 1u << 0,
    PRODUCT_FIELD_CATEGORIES = 1u << 1,
    PRODUCT_FIELD_BRAND = 1u << 2,
    PRODUCT_FIELD_AXES = 1u << 3,
    PRODUCT_FIELDS_ALL = (1u << 4) - 1,
    PRODUCT_FIELDS_NONE = 1u << 4, /* alone: as SKU_FIELDS_NONE */
};

/* clang-format off */
#define PRODUCT_FIELDS(ONE, MANY) \
    ONE(TEXT, PRODUCT_FIELD_NAME, 1, name, name, INVENTORY_TEXT_BYTES_MAX) \
    ONE(TEXT, PRODUCT_FIELD_BRAND, 1, brand, brand, INVENTORY_TEXT_BYTES_MAX) \
    MANY(TEXTS, PRODUCT_FIELD_CATEGORIES, 1, categories, category_path, INVENTORY_TEXT_BYTES_MAX, \
         category_count, INVENTORY_CATEGORY_DEPTH_MAX) \
    MANY(AXES, PRODUCT_FIELD_AXES, 1, axes, axes, 0, \
         axis_count, INVENTORY_AXES_MAX)
/* clang-format on */

enum location_type {
    LOCATION_TYPE_UNSPECIFIED = 0,
    LOCATION_TYPE_WAREHOUSE = 1,
    LOCATION_TYPE_STORE = 2,
    LOCATION_TYPE_SUPPLIER = 3,
    LOCATION_TYPE_TRANSIT = 4,
};

/* Level 3. */
struct inventory_routing {
    int32_t priority;         /* holds prefer the highest */
    bool disabled;            /* no new hold takes its units */
    struct slice supplied_by; /* the location that restocks it; empty: none */
};

static inline bool inventory_routing_given(const struct inventory_routing *routing)
{
    return routing->priority != 0 || routing->disabled || routing->supplied_by.size > 0;
}

struct inventory_location {
    struct slice location_id;
    struct slice name;
    enum location_type type;
    struct slice address;
    int32_t latitude_e7;
    int32_t longitude_e7;
    struct slice time_zone;
    const struct slice *channels; /* all channels when none is named */
    uint32_t channel_count;
    struct inventory_routing routing;
    uint64_t version; /* counts the writes at its home; copies take only a higher one */
    uint64_t etag;
    int64_t create_ms;
    int64_t update_ms;
};

/* Fields of inventory_location for update_mask. */
enum {
    LOCATION_FIELD_NAME = 1u << 0,
    LOCATION_FIELD_TYPE = 1u << 1,
    LOCATION_FIELD_ADDRESS = 1u << 2,
    LOCATION_FIELD_COORDINATES = 1u << 3,
    LOCATION_FIELD_TIME_ZONE = 1u << 4,
    LOCATION_FIELD_CHANNELS = 1u << 5,
    LOCATION_FIELDS_ALL = (1u << 6) - 1,
    LOCATION_FIELDS_NONE = 1u << 6, /* alone: as SKU_FIELDS_NONE; a new one is a WAREHOUSE
                                     * unless its type is named */
    /* Level 3. Not among ALL, so that older clients, which write whole locations, keep them. */
    LOCATION_FIELD_PRIORITY = 1u << 7,
    LOCATION_FIELD_DISABLED = 1u << 8,
    LOCATION_FIELD_SUPPLIED_BY = 1u << 9,
    LOCATION_FIELDS_ROUTING = 7u << 7,
};

/* clang-format off */
#define LOCATION_FIELDS(ONE, MANY) \
    ONE(TEXT, LOCATION_FIELD_NAME, 1, name, name, INVENTORY_TEXT_BYTES_MAX) \
    ONE(NUMBER, LOCATION_FIELD_TYPE, 1, type, type, 0) \
    ONE(TEXT, LOCATION_FIELD_ADDRESS, 1, address, address, INVENTORY_TEXT_BYTES_MAX) \
    ONE(NUMBER, LOCATION_FIELD_COORDINATES, 1, latitude_e7, latitude_e7, 0) \
    ONE(NUMBER, LOCATION_FIELD_COORDINATES, 1, longitude_e7, longitude_e7, 0) \
    ONE(TEXT, LOCATION_FIELD_TIME_ZONE, 1, time_zone, time_zone, INVENTORY_ID_BYTES_MAX) \
    MANY(TEXTS, LOCATION_FIELD_CHANNELS, 1, channels, channels, INVENTORY_ID_BYTES_MAX, \
         channel_count, INVENTORY_CHANNELS_MAX) \
    ONE(VALUE, LOCATION_FIELD_PRIORITY, 3, routing.priority, routing.priority, priority) \
    ONE(VALUE, LOCATION_FIELD_DISABLED, 3, routing.disabled, routing.disabled, disabled) \
    ONE(BYTES, LOCATION_FIELD_SUPPLIED_BY, 3, routing.supplied_by, routing.supplied_by, supplied_by)
/* clang-format on */

static inline bool field_slice_given(struct slice value)
{
    return value.size > 0;
}

static inline bool field_money_given(struct inventory_money value)
{
    return value.currency[0] != '\0';
}

static inline bool field_number_given(bool value)
{
    return value;
}

/* clang-format off */
#define FIELD_GIVEN(value) \
    _Generic(value, struct slice: field_slice_given, struct inventory_money: field_money_given, \
             default: field_number_given)(value)
/* clang-format on */
#define FIELD_SKIP(...)
#define FIELD_BIT(kind, bit, ...) | (bit)
/* The bits of all fields in a list. */
#define FIELDS_KNOWN(fields) (0U fields(FIELD_BIT, FIELD_BIT))

#endif
