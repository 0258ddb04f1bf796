/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/recommend_listing.h"

#include "server/service/call/service_private.h"
#include "shard/base/attribute_name.h"
#include "shard/base/identifier.h"

enum {
    ITEM_ATTRIBUTES_MAX = 16,
};

/* --- The request ----------------------------------------------------------------------- */

enum status recommend_group_field(const char *path, struct slice *field,
                                  enum recommend_diversity *out_kind,
                                  struct problem *problem)
{
    static const char *const groups[] = {
        [RECOMMEND_DIVERSITY_BRAND] = "brand",
        [RECOMMEND_DIVERSITY_CATEGORY] = "category",
        [RECOMMEND_DIVERSITY_PRODUCT] = "product_id",
    };
    static const char *const others[] = {"sku_id", "name", "price", "offered_price",
                                         "price.currency"};
    struct slice name = *field;
    for (unsigned i = RECOMMEND_DIVERSITY_BRAND; i < sizeof groups / sizeof groups[0];
         i++) {
        if (slice_equal(name, slice_from_string(groups[i]))) {
            *out_kind = (enum recommend_diversity)i;
            return STATUS_OK;
        }
    }
    for (unsigned i = 0; i < sizeof others / sizeof others[0]; i++) {
        REJECT_IF(slice_equal(name, slice_from_string(others[i])), path,
                  "%s makes no groups; one of brand, category, product_id, options.NAME, "
                  "or the name of an attribute",
                  others[i]);
    }
    struct slice rest;
    if (filter_prefixed(name, "attributes.", &rest) && rest.size > 0) {
        *field = rest;
    } else if (filter_prefixed(name, "options.", &rest) && rest.size > 0) {
        *out_kind = RECOMMEND_DIVERSITY_OPTION;
        *field = rest;
    }
    return STATUS_OK;
}

bool recommend_is_paged(const Souk__V1__RecommendRequest *request)
{
    return request->_offset_case != 0 || request->sort[0] != '\0' ||
           request->n_facets > 0 || request->multi_select || request->sold_out_last;
}

static enum status listing_read_name(const char *path, const char *text,
                                     struct slice *out, struct problem *problem)
{
    REJECT_IF(text[0] == '\0', path, "is empty; give a name such as colour");
    return check_text(path, text, IDENTIFIER_BYTES_MAX, out, problem);
}

static enum status listing_read_attributes(struct recommend_run *run,
                                           const Souk__V1__RecommendRequest *request,
                                           struct problem *problem)
{
    TRY(check_count("attributes", request->n_attributes, 0, ITEM_ATTRIBUTES_MAX,
                    problem));
    struct slice *names =
        arena_alloc(run->edge.arena, request->n_attributes * sizeof *names + 1);
    TRY(check_allocated("attributes", names, problem));
    for (size_t i = 0; i < request->n_attributes; i++) {
        TRY(listing_read_name(FIELD_PATH("attributes[%zu]", i), request->attributes[i],
                              &names[i], problem));
        (void)filter_prefixed(names[i], "attributes.", &names[i]);
    }
    run->plan.attributes = names;
    run->plan.attribute_count = (uint32_t)request->n_attributes;
    return STATUS_OK;
}

static enum status listing_read_facets(struct recommend_run *run,
                                       const Souk__V1__RecommendRequest *request,
                                       struct problem *problem)
{
    TRY(check_count("facets", request->n_facets, 0, LISTING_FACETS_MAX, problem));
    struct listing_field *fields =
        arena_alloc(run->edge.arena, request->n_facets * sizeof *fields + 1);
    TRY(check_allocated("facets", fields, problem));
    for (size_t i = 0; i < request->n_facets; i++) {
        enum recommend_diversity kind = RECOMMEND_DIVERSITY_ATTRIBUTE;
        struct slice name;
        TRY(listing_read_name(FIELD_PATH("facets[%zu]", i), request->facets[i], &name,
                              problem));
        const bool prices = strcmp(request->facets[i], "price") == 0;
        if (prices || strcmp(request->facets[i], "category.next") == 0) {
            TRY(service_require_level(run->edge.service, FEATURE_LEVEL_5,
                                      "the facet price or category.next", problem));
            fields[i] = (struct listing_field){
                prices ? SKU_TERM_PRICE : SKU_TERM_CATEGORY_PATH, .next_level = !prices};
            run->plan.listing.counts_prices |= prices;
            continue;
        }
        TRY(recommend_group_field(FIELD_PATH("facets[%zu]", i), &name, &kind, problem));
        fields[i] = plan_group_field(kind, name);
    }
    run->plan.listing.facets = fields;
    run->plan.listing.facet_names = request->facets;
    run->plan.listing.facet_count = (uint32_t)request->n_facets;
    return STATUS_OK;
}

enum status recommend_listing_intake(struct recommend_run *run,
                                     const Souk__V1__RecommendRequest *request,
                                     struct problem *problem)
{
    struct recommend_plan *plan = &run->plan;
    const char *sort = request->sort;
    TRY(listing_read_attributes(run, request, problem));
    plan->listing.required =
        recommend_is_paged(request) || (plan->is_search && plan->query.size == 0);
    if (!stage_lists_matches(plan)) {
        if (!plan->listing.required) {
            return STATUS_OK;
        }
        TRY(service_require_level(run->edge.service, FEATURE_LEVEL_4,
                                  "a search with an offset, a sort, a facet or no query",
                                  problem));
        return problem_set(problem, STATUS_INVALID, "placement",
                           "placement: '%.64s' has no pages, sort or facets; use search, "
                           "or a placement with the source query in its first tier",
                           plan->placement_name);
    }
    plan->listing.order = strcmp(sort, "price") == 0    ? LISTING_CHEAPEST_FIRST
                          : strcmp(sort, "-price") == 0 ? LISTING_DEAREST_FIRST
                          : strcmp(sort, "newest") == 0 ? LISTING_NEWEST_FIRST
                                                        : LISTING_BY_RELEVANCE;
    REJECT_IF(!plan_is_sorted(plan) && sort[0] != '\0' && strcmp(sort, "relevance") != 0,
              "sort", "expected price, -price (the highest first), newest or relevance");
    REJECT_IF(request->offset > RECOMMEND_FLOW_OFFSET_MAX, "offset",
              "at most %d; narrow the filter, or read the whole catalogue with ListSkus",
              RECOMMEND_FLOW_OFFSET_MAX);
    if (request->multi_select || request->sold_out_last ||
        plan->listing.order == LISTING_NEWEST_FIRST) {
        TRY(service_require_level(run->edge.service, FEATURE_LEVEL_5,
                                  "multi_select, sold_out_last or the order newest",
                                  problem));
    }
    plan->listing.multi_select = request->multi_select;
    plan->listing.sold_out_last = request->sold_out_last;
    if (request->sold_out_last && plan->stock == RECOMMEND_STOCK_NONE) {
        plan->stock =
            RECOMMEND_STOCK_INDEXED; /* the same read, and it still hides nothing */
    }
    plan->listing.offset = request->offset;
    plan->listing.page_size = plan->count;
    plan->count += request->offset;
    return listing_read_facets(run, request, problem);
}

/* --- The response ---------------------------------------------------------------------- */

void recommend_listing_item(const struct recommend_plan *plan,
                            const struct inventory_sku *sku, struct reply *reply,
                            Souk__V1__RecommendedItem *item)
{
    struct inventory_attribute chosen[ITEM_ATTRIBUTES_MAX];
    struct inventory_axis lists[ITEM_ATTRIBUTES_MAX];
    uint32_t count = 0, list_count = 0;
    if (!plan->is_search && plan->attribute_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < sku->attribute_count && count < plan->attribute_count; i++) {
        chosen[count] = sku->attributes[i];
        count += attribute_name_listed(plan->attributes, plan->attribute_count,
                                       chosen[count].name);
    }
    for (uint32_t i = 0;
         i < sku->attribute_list_count && list_count < plan->attribute_count; i++) {
        lists[list_count] = sku->attribute_lists[i];
        list_count += attribute_name_listed(plan->attributes, plan->attribute_count,
                                            lists[list_count].name);
    }
    if (list_count > 0) {
        item->attribute_lists =
            reply_attribute_lists(reply, lists, list_count, &item->n_attribute_lists);
    }
    item->product_id = reply_text(reply, sku->product_id);
    if (sku->option_count > 0) {
        item->options =
            reply_attributes(reply, sku->options, sku->option_count, &item->n_options);
    }
    if (count > 0) {
        item->attributes = reply_attributes(reply, chosen, count, &item->n_attributes);
    }
}

static Souk__V1__FacetValue *facet_value_reply(const struct facet_value *value,
                                               struct reply *reply)
{
    REPLY_BEGIN(reply, message, FacetValue, facet_value);
    message->value = reply_text(reply, value->text);
    message->count = value->count;
    return message;
}

static Souk__V1__PriceRange *price_range_reply(const struct price_range *range,
                                               struct reply *reply)
{
    REPLY_BEGIN(reply, message, PriceRange, price_range);
    message->min = reply_money(reply, &range->min);
    message->max = reply_money(reply, &range->max);
    return message;
}

static Souk__V1__Facet *facet_reply(const char *field, const struct facet_values *all,
                                    struct reply *reply)
{
    REPLY_BEGIN(reply, message, Facet, facet);
    message->field = reply_string(reply, field);
    REPLY_EACH(reply, message, values, all->count,
               facet_value_reply(&all->values[i], reply));
    REPLY_EACH(reply, message, ranges, all->prices.count,
               price_range_reply(&all->prices.ranges[i], reply));
    return message;
}

static Souk__V1__QueryCorrection *correction_reply(const struct stage_survey *survey,
                                                   const struct word_spelling *spelling,
                                                   struct reply *reply)
{
    const struct query_word *word = &survey->words->words[spelling->word];
    REPLY_BEGIN(reply, message, QueryCorrection, query_correction);
    message->word = reply_text(reply, slice_of(word->text, word->size));
    message->correction = reply_text(reply, spelling->text);
    return message;
}

void recommend_listing_reply(const struct recommend_flow *flow, struct reply *reply,
                             Souk__V1__RecommendResponse *answer)
{
    if (flow->listing.passes == 0) {
        return;
    }
    answer->_total_case = SOUK__V1__RECOMMEND_RESPONSE___TOTAL_TOTAL;
    answer->total = flow->facets.total;
    answer->approximate = flow->listing.approximate || flow->recounts.approximate;
    REPLY_EACH(
        reply, answer, facets, flow->plan.listing.facet_count,
        facet_reply(flow->plan.listing.facet_names[i], &flow->facets.of_field[i], reply));
    REPLY_EACH(reply, answer, corrections, flow->survey.correction_count,
               correction_reply(&flow->survey, &flow->survey.corrections[i], reply));
}
