/* SPDX-License-Identifier: Apache-2.0 */
/* A whole page: several placements and content slots, with no product twice. Needs feature level 3. */
#ifndef SOUK_PAGE_H
#define SOUK_PAGE_H

#include <souk/recommend.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Its members are those of a recommendation. */
struct souk_page_placement {
    const char *placement;
    int32_t count;
    const char *const *seeds; /* none: the page's */
    size_t seed_count;
    const char *filter;
    const char *diversity_attribute;
    uint32_t diversity_items_max;
    bool exclude_seen;
    bool exclude_current;
    bool exclude_purchased;
};

/* Members without a comment are those of a recommendation, and apply to the whole page. */
struct souk_recommend_page_request {
    const struct souk_page_placement *placements; /* up to 20, the most important first */
    size_t placement_count;
    const char *const *content_slots; /* up to 20 */
    size_t content_slot_count;
    const char *customer_id;
    const char *visitor_id;
    const char *const *session_items;
    size_t session_item_count;
    const char *const *seeds;
    size_t seed_count;
    const char *const *cart;
    size_t cart_count;
    enum souk_stock_mode stock_mode;
    const char *const *location_ids;
    size_t location_id_count;
    const char *channel;
    int64_t min_quantity;
    bool allow_backorder;
    int64_t budget_soft_ms;
    double min_coverage;
    struct souk_read read;
    bool no_personalization;
    bool separate_variants;
    bool missing_ranges_only;
    struct souk_recommend_extras extras;
};

/* Texts are empty where there are none. */
struct souk_shown_content {
    const char *slot;
    const char *name; /* empty: no content applies */
    const char *answer_id;
    const char *title;
    const char *body;
    const char *url;
    const char *image_url;
    const char *featured_sku_id;
    const char *experiment;
    const char *variant;
};

struct souk_recommend_page_reply {
    struct souk_answer answer;
    const struct souk_recommend_reply *placements; /* their `answer` is unset */
    size_t placement_count;
    const struct souk_shown_content *content;
    size_t content_count;
};

SOUK_CALL(recommend_page, souk_recommend_page_request, souk_recommend_page_reply);

#ifdef __cplusplus
}
#endif

#endif
