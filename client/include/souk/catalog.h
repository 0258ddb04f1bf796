/* SPDX-License-Identifier: Apache-2.0 */
/* What can be sold: souk.v1.CatalogService. */
#ifndef SOUK_CATALOG_H
#define SOUK_CATALOG_H

#include <souk/common.h>

#ifdef __cplusplus
extern "C" {
#endif

enum souk_sku_state {
    SOUK_SKU_STATE_UNSPECIFIED = 0,
    SOUK_SKU_DRAFT = 1,
    SOUK_SKU_ACTIVE = 2,
    SOUK_SKU_RETIRED = 3,
};

/* An import row or a stream update can write the other fields of souk.v1.Sku too. Add the name and the
 * JSON value to its update mask, as in `release_time="2027-03-01T00:00:00Z"`. */
struct souk_sku {
    const char *sku_id;
    const char *product_id;
    const char *name;
    enum souk_sku_state state;
    const struct souk_attribute *attributes;
    size_t attribute_count;
    const char *const *category_path; /* from the root */
    size_t category_count;
    const char *brand;
    struct souk_money price;
    struct souk_money cost;
    const char *unit;
    uint32_t unit_exponent;
    const struct souk_attribute *options;
    size_t option_count;
    const char *const *gtins;
    size_t gtin_count;
    const char *const *aliases;
    size_t alias_count;
    const float
        *embedding; /* of a model of your own, up to 2,048 numbers; kept as it is */
    size_t embedding_count;
    const char *etag;
    /* In an import row or a stream update whose update mask has "release_time", this is the release time
     * to write, and 0 removes it (feature level 3). Other writes ignore it. */
    int64_t create_time_ms;
    int64_t update_time_ms;
};

struct souk_sku_upsert_request {
    const char *request_id;
    int64_t request_time_ms;
    struct souk_sku sku;
    const char *const *update_mask; /* fields of Sku to write; all when empty */
    size_t update_mask_count;
    bool validate_only;
};

struct souk_sku_upsert_reply {
    struct souk_answer answer;
    struct souk_sku sku;
    bool created;
    struct souk_stamp stamp;
};

struct souk_sku_get_request {
    const char *sku_id;
    struct souk_read read;
};

struct souk_sku_get_reply {
    struct souk_answer answer;
    struct souk_sku sku;
    struct souk_stamp stamp;
};

struct souk_sku_batch_get_request {
    const char *const *sku_ids;
    size_t sku_id_count;
    struct souk_read read;
};

struct souk_sku_batch_get_reply {
    struct souk_answer answer;
    const struct souk_sku *skus;
    size_t sku_count;
    const char *const *missing_sku_ids;
    size_t missing_count;
};

struct souk_sku_list_request {
    int32_t page_size;
    const char *page_token;
    struct souk_read read;
};

/* Lists the SKUs that match. A page may be empty although more follow. */
struct souk_sku_find_request {
    struct souk_sku_list_request list;
    const char *filter;
    const char *query;          /* feature level 3 */
    const char *query_language; /* NULL: the node's */
};

struct souk_sku_list_reply {
    struct souk_answer answer;
    const struct souk_sku *skus;
    size_t sku_count;
    const char *next_page_token;     /* empty on the last page */
    const struct souk_stamp *stamps; /* of each shard asked */
    size_t stamp_count;
};

struct souk_sku_delete_request {
    const char *request_id;
    int64_t request_time_ms;
    const char *sku_id;
    const char *etag;
};

struct souk_sku_delete_reply {
    struct souk_answer answer;
    struct souk_stamp stamp;
};

enum souk_identifier_kind {
    SOUK_IDENTIFIER_UNSPECIFIED = 0,
    SOUK_IDENTIFIER_SKU_ID = 1,
    SOUK_IDENTIFIER_GTIN = 2,
    SOUK_IDENTIFIER_ALIAS = 3,
};

struct souk_identifier_resolve_request {
    const char *identifier; /* a SKU's id, a GTIN in any of its lengths, an alias */
    struct souk_read read;
};

struct souk_identifier_resolve_reply {
    struct souk_answer answer;
    struct souk_sku sku;
    enum souk_identifier_kind kind;
    bool retired; /* the SKU had it once and lists it no more */
};

/* A GTIN in its 14 digits, or an alias, and the one SKU that it stands for, for ever. */
struct souk_identifier {
    const char *identifier;
    const char *sku_id;
};

/* All that SKUs have or ever had, also of SKUs that are gone. */
struct souk_identifier_list_request {
    int32_t page_size;
    const char *page_token;
    struct souk_read read;
};

struct souk_identifier_list_reply {
    struct souk_answer answer;
    const struct souk_identifier *identifiers;
    size_t identifier_count;
    const char *next_page_token; /* empty on the last page */
    const struct souk_stamp *stamps;
    size_t stamp_count;
};

/* One way in which the SKUs of a product differ. */
struct souk_option_axis {
    const char *name;
    const char *const *values;
    size_t value_count;
};

/* What SKUs are variants of: their product_id names it. */
struct souk_product {
    const char *product_id;
    const char *name;
    const char *const *category_path; /* from the root */
    size_t category_count;
    const char *brand;
    const struct souk_option_axis *axes;
    size_t axis_count;
    const char *etag;
    int64_t create_time_ms;
    int64_t update_time_ms;
};

struct souk_product_upsert_request {
    const char *request_id;
    int64_t request_time_ms;
    struct souk_product product;
    const char *const *update_mask; /* fields of Product to write; all when empty */
    size_t update_mask_count;
    bool validate_only;
};

struct souk_product_upsert_reply {
    struct souk_answer answer;
    struct souk_product product;
    bool created;
    struct souk_stamp stamp;
};

struct souk_product_get_request {
    const char *product_id;
    struct souk_read read;
};

struct souk_product_get_reply {
    struct souk_answer answer;
    struct souk_product product;
    struct souk_stamp stamp;
};

struct souk_product_list_request {
    int32_t page_size;
    const char *page_token;
    struct souk_read read;
};

struct souk_product_list_reply {
    struct souk_answer answer;
    const struct souk_product *products;
    size_t product_count;
    const char *next_page_token; /* empty on the last page */
    const struct souk_stamp *stamps;
    size_t stamp_count;
};

/* Its SKUs stay. */
struct souk_product_delete_request {
    const char *request_id;
    int64_t request_time_ms;
    const char *product_id;
    const char *etag;
};

struct souk_product_delete_reply {
    struct souk_answer answer;
    struct souk_stamp stamp;
};

/* A SKU for every combination of the product's axes. */
struct souk_sku_generate_request {
    const char *request_id;
    int64_t request_time_ms;
    const char *product_id;
    const char
        *code_template;   /* "{product}-{size}-{colour:3}"; NULL: all axes with '-' */
    struct souk_sku base; /* what every new one begins with */
    bool validate_only;   /* only what would be made */
};

struct souk_generated_sku {
    struct souk_sku sku;
    bool created; /* false: it was there, and is as it was */
    struct souk_item_status status;
};

struct souk_sku_generate_reply {
    struct souk_answer answer;
    const struct souk_generated_sku *skus; /* the last axis changes fastest */
    size_t sku_count;
};

SOUK_CALL(product_upsert, souk_product_upsert_request, souk_product_upsert_reply);
SOUK_CALL(product_get, souk_product_get_request, souk_product_get_reply);
SOUK_CALL(product_list, souk_product_list_request, souk_product_list_reply);
SOUK_CALL(product_delete, souk_product_delete_request, souk_product_delete_reply);
SOUK_CALL(sku_generate, souk_sku_generate_request, souk_sku_generate_reply);
SOUK_CALL(sku_upsert, souk_sku_upsert_request, souk_sku_upsert_reply);
SOUK_CALL(sku_get, souk_sku_get_request, souk_sku_get_reply);
SOUK_CALL(sku_batch_get, souk_sku_batch_get_request, souk_sku_batch_get_reply);
SOUK_CALL(sku_list, souk_sku_list_request, souk_sku_list_reply);
SOUK_CALL(sku_find, souk_sku_find_request, souk_sku_list_reply);
/* Whether reply->skus[index] has no stock levels and is always available. */
SOUK_API bool souk_sku_list_untracked(const struct souk_sku_list_reply *reply,
                                      size_t index);
/* The numbers of souk.v1.LotTracking, as responses have them. */
enum souk_lot_tracking {
    SOUK_LOT_TRACKING_NONE = 0,
    SOUK_LOT_TRACKING_LOTS = 2,
    SOUK_LOT_TRACKING_SERIALS = 3,
};
/* What the stock of reply->skus[index] is kept by. */
SOUK_API enum souk_lot_tracking
souk_sku_list_lot_tracking(const struct souk_sku_list_reply *reply, size_t index);
/* The release time of reply->skus[index]; 0 if it has none. */
SOUK_API int64_t souk_sku_list_release_time_ms(const struct souk_sku_list_reply *reply,
                                               size_t index);
/* Any field of souk.v1.Sku, by name, as a JSON value that the caller frees with free(). NULL if
 * reply->skus[index] does not have it. */
SOUK_API char *souk_sku_list_field_json(const struct souk_sku_list_reply *reply,
                                        size_t index, const char *field);
SOUK_CALL(sku_delete, souk_sku_delete_request, souk_sku_delete_reply);
SOUK_CALL(identifier_resolve, souk_identifier_resolve_request,
          souk_identifier_resolve_reply);
SOUK_CALL(identifier_list, souk_identifier_list_request, souk_identifier_list_reply);

#ifdef __cplusplus
}
#endif

#endif
