/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/public_table.h"

#include "proto/souk/v1/event.pb-c.h"
#include "proto/souk/v1/recommend.pb-c.h"
#include "proto/souk/v1/stock.pb-c.h"
#include "server/access/key_text.h"
#include "shard/inventory/query/item_facts.h"

/* Rows leave out the members that they do not need. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

#define FIELDS(...)                                                                      \
    (const struct public_field[])                                                        \
    {                                                                                    \
        __VA_ARGS__,                                                                     \
        {                                                                                \
            NULL                                                                         \
        }                                                                                \
    }
#define CHECK(NAME)                                                                      \
    static const char *NAME(const struct public_caller *caller __attribute__((unused)),  \
                            const ProtobufCMessage *message __attribute__((unused)),     \
                            const void *value __attribute__((unused)))
#define EVENT(KIND)  (1U << SOUK__V1__EVENT_KIND__EVENT_KIND_##KIND)
#define REASON(KIND) (1U << SOUK__V1__REASON_KIND__REASON_KIND_##KIND)

enum {
    PUBLIC_EVENTS_MAX = 50,
    PUBLIC_LINES_MAX = 100,
    PUBLIC_QUANTITY_MAX = 1000,
    BROWSING_EVENTS = EVENT(VIEW) | EVENT(SEARCH) | EVENT(CART_ADD) | EVENT(CART_REMOVE) |
                      EVENT(WISHLIST) | EVENT(IMPRESSION) | EVENT(CLICK) | EVENT(DISMISS),
    /* Not those that tell of the visitor's purchases, of rules or of days of cover. */
    SHOWN_REASONS = REASON(SESSION_NEIGHBOURS) | REASON(POPULAR) | REASON(ALSO_BOUGHT) |
                    REASON(THEN_BOUGHT) | REASON(RECENTLY_VIEWED) | REASON(SIMILAR) |
                    REASON(TRENDING) | REASON(NEW) | REASON(SIMILAR_WORDS) |
                    REASON(MATCHES_QUERY),
};

static struct slice text_of(const void *value)
{
    return slice_from_string(*(const char *const *)value);
}

static bool kind_in(unsigned kinds, unsigned kind)
{
    return kind < 32 && (kinds >> kind & 1) != 0;
}

/* --- Values in requests ----------------------------------------------------------------- */

CHECK(check_visitor)
{
    return key_visitor_valid(caller->visitor_secret, text_of(value))
               ? NULL
               : "an id from CreateVisitor";
}

CHECK(check_placement)
{
    return slice_equal(text_of(value), slice_from_string("buy-again"))
               ? "another placement than buy-again"
               : NULL;
}

/* An attribute may hold a cost or a supplier, which a filter would reveal by bisection. */
CHECK(check_filter)
{
    const struct filter *filter = NULL;
    struct problem problem;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    /* The handler reports a filter that cannot be parsed. */
    bool other = offer_filter_parse(text_of(value), FILTER_ANY_TIME, &arena, &filter,
                                    &problem) == STATUS_OK &&
                 filter_reads_other_attribute(filter, caller->key->attributes,
                                              caller->key->n_attributes);
    arena_close(&arena);
    return other ? "free of attributes that the key does not list" : NULL;
}

static bool key_lists(const struct public_caller *caller, struct slice attribute)
{
    bool listed = false;
    (void)filter_prefixed(attribute, "attributes.", &attribute);
    for (size_t i = 0; i < caller->key->n_attributes; i++) {
        listed |= slice_equal(attribute, slice_from_string(caller->key->attributes[i]));
    }
    return listed;
}

CHECK(check_groups)
{
    static const char *const open[] = {"brand", "category", "product_id"};
    struct slice name = text_of(value), rest;
    bool allowed = filter_prefixed(name, "options.", &rest) && rest.size > 0;
    for (size_t i = 0; i < sizeof open / sizeof open[0]; i++) {
        allowed |= slice_equal(name, slice_from_string(open[i]));
    }
    allowed |= key_lists(caller, name);
    return allowed ? NULL
                   : "brand, category, product_id, an option or an attribute that the "
                     "key lists";
}

CHECK(check_facets)
{
    const Souk__V1__RecommendRequest *request = (const void *)message;
    const char *fault = NULL;
    for (size_t i = 0; fault == NULL && i < request->n_facets; i++) {
        if (strcmp(request->facets[i], "price") != 0 &&
            strcmp(request->facets[i], "category.next") != 0) {
            fault = check_groups(caller, message, &request->facets[i]);
        }
    }
    return fault;
}

CHECK(check_item_attributes)
{
    const Souk__V1__RecommendRequest *request = (const void *)message;
    for (size_t i = 0; i < request->n_attributes; i++) {
        if (!key_lists(caller, slice_from_string(request->attributes[i]))) {
            return "attributes that the key lists";
        }
    }
    return NULL;
}

/* Lines of one SKU are summed, so they could count its units. */
CHECK(check_lines)
{
    const Souk__V1__CheckAvailabilityRequest *request = (const void *)message;
    bool allowed = request->n_lines <= PUBLIC_LINES_MAX;
    for (size_t i = 0; allowed && i < request->n_lines; i++) {
        allowed = request->lines[i]->quantity == 1;
        for (size_t earlier = 0; allowed && earlier < i; earlier++) {
            allowed =
                strcmp(request->lines[earlier]->sku_id, request->lines[i]->sku_id) != 0;
        }
    }
    return allowed ? NULL : "at most 100 distinct SKUs, each with the quantity 1";
}

CHECK(check_events)
{
    const Souk__V1__RecordEventsRequest *request = (const void *)message;
    return request->n_events <= PUBLIC_EVENTS_MAX ? NULL : "at most 50 events";
}

CHECK(check_kind)
{
    return kind_in(BROWSING_EVENTS, *(const unsigned *)value)
               ? NULL
               : "a view, search, cart change, wish, impression, click or dismissal";
}

CHECK(check_quantity)
{
    return *(const uint64_t *)value <= PUBLIC_QUANTITY_MAX ? NULL : "0 to 1000";
}

/* --- Values in responses ---------------------------------------------------------------- */

static bool keep_reason(const ProtobufCMessage *element)
{
    const Souk__V1__Reason *reason = (const void *)element;
    /* Without its count, a filler from the catalogue would pass for a best seller. */
    const bool filler = reason->kind == SOUK__V1__REASON_KIND__REASON_KIND_POPULAR &&
                        reason->evidence_count == 0;
    return kind_in(SHOWN_REASONS, (unsigned)reason->kind) && !filler;
}

static bool derive_in_stock(const ProtobufCMessage *message)
{
    const Souk__V1__ItemStock *stock = (const void *)message;
    return stock->available > 0;
}

/* --- The table -------------------------------------------------------------------------- */

/* clang-format off */
static const struct public_field nothing[] = {{NULL}};
static const struct public_field money[] = {{"currency"}, {"units"}, {"nanos"}, {NULL}};
static const struct public_field named_value[] = {{"name"}, {"text"}, {"number"}, {"flag"}, {NULL}};
static const struct public_field coverage[] = {{"fraction"}, {NULL}};

/* Of Recommend, RecommendPage and RankItems. */
#define SHOPPER_FIELDS \
    {"visitor_id", .check = check_visitor}, {"session_items"}, {"seeds"}, {"no_personalization"}, \
    {"stock", FIELDS({"mode"}, {"location_ids"}, {"channel"}, {"allow_backorder"})}, \
    {"context", FIELDS({"device"}, {"channel"}, {"location_id"}, {"utc_offset_minutes"}, \
                       {"market"}, {"currency"})}, \
    {"missing_ranges_only"}

static const struct public_field recommend_request[] = {
    SHOPPER_FIELDS, {"placement", .check = check_placement}, {"cart"}, {"count"}, {"exclude_seen"},
    {"exclude_current"}, {"separate_variants"}, {"query"}, {"query_language"}, {"all_words"},
    {"filter", .check = check_filter}, {"offset"}, {"sort"}, {"facets", .check = check_facets},
    {"attributes", .check = check_item_attributes}, {"multi_select"}, {"sold_out_last"},
    {"diversity", FIELDS({"attribute", .check = check_groups}, {"group_items_max"})},
    {NULL},
};

static const struct public_field recommend_response[] = {
    {"items", FIELDS(
        {"sku_id"}, {"rank"}, {"name"}, {"price", money}, {"prior_price", money}, {"partial_match"}, {"product_id"},
        {"attributes", named_value}, {"options", named_value}, {"attribute_lists", FIELDS({"name"}, {"values"})},
        {"reasons", FIELDS({"kind"}, {"fallback"}), .keep = keep_reason},
        {"stock", FIELDS({"in_stock", .derive = derive_in_stock})},
        {"offer", FIELDS({"list_price", money}, {"offered_price", money}, {"personalized"}, {"description"})})},
    {"answer_id"}, {"coverage", coverage}, {"degraded"},
    {"corrections", FIELDS({"word"}, {"correction"})}, {"total"}, {"approximate"},
    {"facets", FIELDS({"field"}, {"values", FIELDS({"value"}, {"count"})},
                      {"ranges", FIELDS({"min", money}, {"max", money})})},
    {NULL},
};

const struct public_method public_table[] = {
    {"KeyService/CreateVisitor", nothing, FIELDS({"visitor_id"})},
    {"RecommendService/Recommend", recommend_request, recommend_response},
    {"RecommendService/RecommendPage",
     FIELDS(SHOPPER_FIELDS, {"placements", recommend_request}, {"content_slots"}, {"cart"}, {"separate_variants"}),
     FIELDS({"placements", recommend_response},
            {"content", FIELDS({"slot"}, {"answer_id"}, {"title"}, {"body"}, {"url"}, {"image_url"}, {"featured_sku_id"})})},
    /* No name or price: it also returns SKUs that are not released. */
    {"RecommendService/RankItems",
     FIELDS(SHOPPER_FIELDS, {"placement", .check = check_placement}, {"sku_ids"}),
     FIELDS({"items", FIELDS({"item", FIELDS({"sku_id"}, {"rank"})}, {"sellable"})}, {"answer_id"}, {"coverage", coverage}, {"degraded"})},
    {"StockService/CheckAvailability",
     FIELDS({"lines", FIELDS({"sku_id"}, {"quantity"}, {"location_id"}), check_lines},
            {"location_ids"}, {"channel"}, {"allow_backorder"}, {"allow_preorder"}),
     FIELDS({"results", FIELDS({"status", FIELDS({"code"}, {"reason"})})}, {"all_available"})},
    {"EventService/RecordEvents",
     FIELDS({"events", FIELDS({"event_id"}, {"visitor_id", .check = check_visitor}, {"kind", .check = check_kind},
                              {"sku_id"}, {"session_id"}, {"quantity", .check = check_quantity}, {"detail"},
                              {"location_id"}, {"answer_id"}), check_events}),
     FIELDS({"stored"}, {"duplicates"},
            {"failures", FIELDS({"index"}, {"status", FIELDS({"code"}, {"reason"}, {"field"})})})},
    {NULL},
};
/* clang-format on */

const struct public_method *public_table_find(const char *method)
{
    for (size_t i = 0; public_table[i].method != NULL; i++) {
        if (strcmp(public_table[i].method, method) == 0) {
            return &public_table[i];
        }
    }
    return NULL;
}
