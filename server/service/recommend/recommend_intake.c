/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/recommend_intake.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/access/access.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/intake_query.h"
#include "server/service/convert/source_options.h"
#include "server/service/merchandising/holder.h"
#include "server/service/merchandising/request_context.h"
#include "server/service/recommend/recommend_listing.h"
#include "shard/base/feature_level.h"
#include "shard/base/identifier.h"
#include "shard/inventory/query/item_facts.h"
#include "shard/merchandising/placements.h"
#include "shard/merchandising/synonyms.h"

enum {
    RECOMMEND_DAY_MS = 24 * 60 * 60 * 1000,
    RECOMMEND_PUBLIC_WORK_MAX =
        160, /* of a request with a publishable key; a usual page takes a third */
};

_Static_assert((int)RECOMMEND_STOCK_NONE == (int)SOUK__V1__STOCK_MODE__STOCK_MODE_NONE &&
                   (int)RECOMMEND_STOCK_VERIFIED ==
                       (int)SOUK__V1__STOCK_MODE__STOCK_MODE_VERIFIED,
               "stock modes are numbered as on the wire");

/* --- Parts of a question ----------------------------------------------------------- */

/* Ids of a repeated field. */
struct recommend_ids {
    const char *field;
    char *const *texts;
    size_t count;
    size_t most;
};

struct recommend_hash_list {
    const uint64_t *hashes;
    const struct slice *ids;
    uint32_t count;
};

/* The same as key hashes. */
static enum status recommend_hashes(struct edge *edge, const struct recommend_ids *ids,
                                    struct recommend_hash_list *out,
                                    struct problem *problem)
{
    uint64_t *hashes;
    struct slice *texts;
    TRY(check_count(ids->field, ids->count, 0, ids->most, problem));
    hashes = arena_alloc(edge->arena, (ids->count + 1) * sizeof *hashes);
    texts = arena_alloc(edge->arena, (ids->count + 1) * sizeof *texts);
    if (hashes == NULL || texts == NULL) {
        return check_failed(problem, ids->field, STATUS_TOO_LARGE);
    }
    for (size_t i = 0; i < ids->count; i++) {
        TRY(check_id_at((struct check_place){ids->field, i, ""}, ids->texts[i], &texts[i],
                        problem));
        hashes[i] = hash64(texts[i], edge->service->map->hash_seed);
    }
    *out = (struct recommend_hash_list){
        .hashes = hashes, .ids = texts, .count = (uint32_t)ids->count};
    return STATUS_OK;
}

/* A copy, since the document may be replaced before the run begins. NOT_FOUND, TOO_LARGE. */
static enum status recommend_named_placement(struct recommend_run *run, const char *name)
{
    const struct merchandising *document =
        merchandising_pin(run->edge.service->merchandising);
    const struct named_placement *named =
        document != NULL ? merchandising_placement(document, name) : NULL;
    struct placement *copy = NULL;
    named = named != NULL && named->slot == NULL ? named : NULL;
    if (named != NULL) {
        copy = arena_copy(run->edge.arena, &named->placement, sizeof *copy);
    }
    if (copy != NULL) {
        copy->name = name;
    }
    run->plan.placement = copy;
    enum status status = named == NULL  ? STATUS_NOT_FOUND
                         : copy == NULL ? STATUS_TOO_LARGE
                                        : STATUS_OK;
    merchandising_unpin(document);
    return status;
}

static enum status recommend_placement_find(struct recommend_run *run, const char *name,
                                            enum placement_name otherwise,
                                            struct problem *problem)
{
    char known[256] = "";
    size_t size = 0;
    const char *asked = name[0] == '\0' ? placement_at(otherwise)->name : name;
    run->plan.placement = placement_table_find(run->edge.service->options.placements,
                                               slice_from_string(asked));
    run->plan.placement_name = asked;
    const struct placement *built_in = run->plan.placement;
    enum status status = built_in != NULL && built_in->base != PLACEMENT_SEARCH
                             ? STATUS_OK
                             : recommend_named_placement(run, asked);
    if (status == STATUS_NOT_FOUND && built_in != NULL) {
        run->plan.placement = built_in; /* no document redefines it */
        return STATUS_OK;
    }
    if (status != STATUS_NOT_FOUND) {
        return status == STATUS_OK ? status
                                   : check_failed(problem, "placement", STATUS_TOO_LARGE);
    }
    for (unsigned i = 0; i < PLACEMENTS && size < sizeof known; i++) {
        size += (size_t)snprintf(known + size, sizeof known - size, "%s%s",
                                 i > 0 ? ", " : "", placement_at(i)->name);
    }
    return problem_set(problem, STATUS_NOT_FOUND, "placement",
                       "there is no placement '%.64s'; there are %s, and those of the "
                       "merchandising document",
                       name, known);
}

/* Whether the actor's own purchases are the strongest source of one of its tiers. */
static bool placement_lists_purchases(const struct placement *placement)
{
    const struct placement_source *sources = placement->sources;
    for (uint32_t i = 0; i < placement->source_count; i++) {
        bool leads = sources[i].source == RECOMMEND_SOURCE_BUY_AGAIN;
        for (uint32_t other = 0; leads && other < placement->source_count; other++) {
            leads = sources[other].tier != sources[i].tier ||
                    sources[other].weight <= sources[i].weight;
        }
        if (leads) {
            return true;
        }
    }
    return false;
}

static enum status recommend_placement(struct recommend_run *run, const char *name,
                                       enum placement_name otherwise,
                                       struct problem *problem)
{
    TRY(recommend_placement_find(run, name, otherwise, problem));
    if (access_is_public(run->edge.rpc) &&
        placement_lists_purchases(run->plan.placement)) {
        return problem_set(
            problem, STATUS_PERMISSION_DENIED, "placement",
            "a publishable key may not use a placement that lists purchases");
    }
    return STATUS_OK;
}

/* Each location once. More than can be counted together are no place: then what trends is
 * that of the whole shop. */
static enum status recommend_places(struct recommend_run *run, struct problem *problem)
{
    struct recommend_place *places =
        arena_alloc(run->edge.arena, RECOMMEND_FLOW_PLACES_MAX * sizeof *places);
    uint32_t count = 0;
    TRY(check_allocated("stock", places, problem));
    for (uint32_t i = 0; i < run->plan.location_count; i++) {
        uint64_t place =
            hash_place(run->plan.location_ids[i], run->edge.service->map->hash_seed);
        uint32_t n = 0;
        while (n < count && places[n].place != place) {
            n++;
        }
        if (n == RECOMMEND_FLOW_PLACES_MAX) {
            return STATUS_OK;
        }
        if (n == count) {
            places[count++] = (struct recommend_place){place, run->plan.location_ids[i]};
        }
    }
    run->plan.places = places;
    run->plan.place_count = count;
    return STATUS_OK;
}

static enum status recommend_stock(struct recommend_run *run,
                                   const Souk__V1__StockFilter *filter,
                                   struct problem *problem)
{
    if (filter == NULL) {
        return STATUS_OK;
    }
    if (filter->mode != SOUK__V1__STOCK_MODE__STOCK_MODE_UNSPECIFIED) {
        run->plan.stock = (enum recommend_stock)filter->mode; /* one of the enum's */
    }
    REJECT_IF(filter->min_quantity < 0, "stock.min_quantity", "not below 0");
    TRY(check_count("stock.location_ids", filter->n_location_ids, 0,
                    (size_t)run->edge.service->settings->batch_max_items, problem));
    struct slice *ids =
        arena_alloc(run->edge.arena, (filter->n_location_ids + 1) * sizeof *ids);
    TRY(check_allocated("stock", ids, problem));
    for (size_t i = 0; i < filter->n_location_ids; i++) {
        TRY(check_id_at((struct check_place){"stock.location_ids", i, ""},
                        filter->location_ids[i], &ids[i], problem));
    }
    run->plan.location_ids = ids;
    run->plan.location_count = (uint32_t)filter->n_location_ids;
    TRY(recommend_places(run, problem));
    TRY(check_text("stock.channel", filter->channel, IDENTIFIER_BYTES_MAX,
                   &run->plan.demand.channel, problem));
    run->plan.demand.quantity = filter->min_quantity;
    run->plan.demand.allow_backorder = filter->allow_backorder;
    return STATUS_OK;
}

/* A call that has been at a shard already is running again after a split, and gets no new budget. */
static uint64_t budget_start_us(const struct recommend_run *run, uint64_t now_us)
{
    const struct timeline *timeline =
        run->repeatable ? rpc_call_timeline(run->edge.rpc) : NULL;
    return timeline != NULL && timeline->begun_us[TIMELINE_SHARD] != 0
               ? timeline->begun_us[TIMELINE_QUEUE]
               : now_us;
}

/* One deadline: the soft one answers with what came, the grace waits for min_coverage. */
static enum status recommend_budget(struct recommend_run *run,
                                    const Souk__V1__Budget *budget,
                                    struct problem *problem)
{
    uint64_t now_us = service_now().monotonic_us;
    uint64_t deadline_us = run->edge.deadline_us;
    uint64_t left_us = deadline_us > now_us ? deadline_us - now_us : 0;
    struct recommend_plan *plan = &run->plan;
    int64_t ms;
    plan->soft_us = now_us + left_us / 100 * RECOMMEND_SOFT_PERCENT;
    plan->grace_us = plan->soft_us;
    if (budget == NULL) {
        return STATUS_OK;
    }
    REJECT_IF(!(budget->min_coverage >= 0.0 && budget->min_coverage <= 1.0),
              "budget.min_coverage", "from 0 to 1");
    plan->min_coverage = budget->min_coverage;
    if (budget->soft != NULL) {
        TRY(check_duration("budget.soft", budget->soft,
                           run->edge.service->settings->deadline_max_ms, &ms, problem));
        plan->soft_us = budget_start_us(run, now_us) + (uint64_t)ms * 1000;
    }
    plan->soft_us = plan->soft_us < deadline_us ? plan->soft_us : deadline_us;
    plan->grace_us = plan->soft_us;
    if (budget->grace != NULL &&
        (budget->grace->seconds != 0 || budget->grace->nanos != 0)) {
        TRY(check_duration("budget.grace", budget->grace,
                           run->edge.service->settings->deadline_max_ms, &ms, problem));
        plan->grace_us += (uint64_t)ms * 1000;
        plan->grace_us = plan->grace_us < deadline_us ? plan->grace_us : deadline_us;
    }
    return STATUS_OK;
}

static bool recommend_filter_match(const void *context, const struct inventory_sku *sku)
{
    return filter_match(context, sku);
}

static enum status recommend_filter_text(struct recommend_run *run, const char *text,
                                         struct problem *problem)
{
    const struct filter *filter;
    if (text[0] == '\0') {
        return STATUS_OK;
    }
    TRY(offer_filter_parse(slice_from_string(text), service_now().wall_ms,
                           run->edge.arena, &filter, problem));
    struct filter_measures measures = filter_measure(filter);
    run->plan.listing.filter = filter;
    run->plan.filter_narrows = measures.narrows && measures.facts == 0;
    if (measures.options) {
        TRY(service_require_level(run->edge.service, FEATURE_LEVEL_2,
                                  "options.NAME in a filter", problem));
    }
    if (measures.age) {
        TRY(service_require_level(run->edge.service, FEATURE_LEVEL_4,
                                  "age_days in a filter", problem));
    }
    if (measures.facts != 0) {
        run->plan.offer_filter = filter;
        run->plan.offer_filter_text = slice_from_string(text);
    } else if (filter != NULL) {
        run->plan.filter = recommend_filter_match;
        run->plan.filter_context = filter;
        run->plan.filter_text = arena_slice(run->edge.arena, slice_from_string(text));
    }
    return STATUS_OK;
}

struct recommend_wanted {
    const struct filter *filter;
    const struct word_query *words;
};

static bool recommend_wanted_match(const void *context, const struct inventory_sku *sku)
{
    const struct recommend_wanted *wanted = context;
    return filter_match(wanted->filter, sku) && word_query_matches(wanted->words, sku);
}

/* Adds synonyms, and limits a publishable key to its attributes, whose values a match would reveal. */
static enum status recommend_extend_query(struct recommend_run *run,
                                          struct intake_query *query,
                                          struct problem *problem)
{
    const struct merchandising *document =
        merchandising_pin(run->edge.service->merchandising);
    struct slice packed = query->packed;
    enum status status = document != NULL && document->synonyms != NULL
                             ? synonyms_expand(document->synonyms, query->parsed,
                                               UINT64_MAX, &packed, run->edge.arena)
                             : STATUS_OK;
    merchandising_unpin(document);
    if (status == STATUS_OK && access_is_public(run->edge.rpc)) {
        size_t count;
        char *const *names = access_public_attributes(run->edge.rpc, &count);
        status = word_query_restrict(&packed, names, count, run->edge.arena);
    }
    if (status != STATUS_OK) {
        return check_failed(problem, "query", status);
    }
    if (packed.size > query->packed.size) {
        TRY(word_query_parse(packed, query->parsed, problem));
    }
    /* Older shards search all attributes, and the filter then drops those matches. */
    query->packed = run->plan.feature_level >= FEATURE_LEVEL_4 ? packed : query->packed;
    return STATUS_OK;
}

/* The query joins the filter, so whatever finds a candidate, only matches are shown. */
static enum status recommend_query_text(struct recommend_run *run,
                                        const Souk__V1__RecommendRequest *request,
                                        struct problem *problem)
{
    struct recommend_plan *plan = &run->plan;
    struct intake_query query;
    bool searches = context_needs(plan, RECOMMEND_NEEDS_QUERY);
    TRY(intake_query(run->edge.service, request->query, request->query_language,
                     run->edge.arena, &query, problem));
    if (query.parsed == NULL) {
        REJECT_IF(searches && request->filter[0] == '\0' && !recommend_is_paged(request),
                  "query", "missing; the placement '%.64s' needs a query or a filter",
                  plan->placement_name);
        plan->is_search = searches;
        return STATUS_OK;
    }
    TRY(recommend_extend_query(run, &query, problem));
    plan->listing.all_words = request->all_words;
    const struct recommend_wanted wanted = {plan->filter_context, query.parsed};
    plan->query = query.packed;
    plan->context.query = words_normalize(slice_from_string(request->query),
                                          arena_child(run->edge.arena, 0));
    plan->filter = recommend_wanted_match;
    plan->filter_context = arena_copy(run->edge.arena, &wanted, sizeof wanted);
    plan->filter_narrows = !searches;
    /* A document may define `search` with other sources. */
    plan->is_search = searches || strcmp(plan->placement_name,
                                         placement_at(PLACEMENT_SEARCH)->name) == 0;
    return plan->filter_context != NULL
               ? STATUS_OK
               : check_failed(problem, "query", STATUS_TOO_LARGE);
}

static enum status recommend_diversity(struct recommend_run *run,
                                       const Souk__V1__Diversity *diversity,
                                       struct problem *problem)
{
    if (diversity == NULL) {
        return STATUS_OK;
    }
    TRY(check_text("diversity.attribute", diversity->attribute, IDENTIFIER_BYTES_MAX,
                   &run->plan.diversity_attribute, problem));
    REJECT_IF(diversity->group_items_max > 0 && diversity->attribute[0] == '\0',
              "diversity.attribute",
              "brand, category, product_id, or the name of an attribute whose values are "
              "groups");
    run->plan.diversity_group_items_max = diversity->group_items_max;
    return recommend_group_field("diversity.attribute", &run->plan.diversity_attribute,
                                 &run->plan.diversity, problem);
}

/* --- The plan ---------------------------------------------------------------------- */

/* Who sees which of the new items: others for everybody and every day, the same for one
 * caller on one day. */
static void recommend_chance(struct recommend_plan *plan)
{
    uint64_t day = (uint64_t)(service_now().wall_ms / RECOMMEND_DAY_MS);
    uint64_t who = plan->has_actor ? plan->actor.high ^ plan->actor.low : 0;
    for (uint32_t i = 0; i < plan->session_item_count; i++) {
        who = hash_mix(who ^ plan->session_items[i]);
    }
    plan->arrivals.seed = hash_mix(who ^ hash_mix(day));
}

/* What Recommend and RankItems have in common. */
struct recommend_common {
    struct recommend_ids session;
    struct recommend_ids seeds;
    const Souk__V1__StockFilter *stock;
    const Souk__V1__Budget *budget;
    const Souk__V1__ReadOptions *read;
    const Souk__V1__RequestContext *context;
};

static enum status recommend_common(struct recommend_run *run,
                                    const struct recommend_common *common,
                                    struct problem *problem)
{
    struct recommend_hash_list session, seeds;
    TRY(recommend_hashes(&run->edge, &common->session, &session, problem));
    TRY(recommend_hashes(&run->edge, &common->seeds, &seeds, problem));
    run->plan.session_items = session.hashes;
    run->plan.session_item_count = session.count;
    run->plan.session_item_ids = session.ids;
    run->plan.seeds = seeds.hashes;
    run->plan.seed_ids = seeds.ids;
    run->plan.seed_count = seeds.count;
    run->plan.feature_level = service_cluster_level(run->edge.service);
    run->plan.is_public = access_is_public(run->edge.rpc);
    run->plan.work_max = run->plan.is_public ? RECOMMEND_PUBLIC_WORK_MAX : 0;
    recommend_chance(&run->plan);
    TRY(recommend_stock(run, common->stock, problem));
    run->plan.context.channel = run->plan.demand.channel;
    if (run->plan.location_count == 1) {
        run->plan.context.location = run->plan.location_ids[0];
    }
    TRY(request_context_read(run->edge.service, common->context, &run->plan.context,
                             problem));
    TRY(recommend_budget(run, common->budget, problem));
    run->wants_fresh =
        common->read != NULL &&
        common->read->consistency_case == SOUK__V1__READ_OPTIONS__CONSISTENCY_STRONG;
    return edge_read_options(&run->edge, common->read, problem);
}

enum status recommend_intake(struct recommend_run *run,
                             const Souk__V1__RecommendRequest *request,
                             struct problem *problem)
{
    const struct service *service = run->edge.service;
    const struct recommend_common common = {
        .session = {"session_items", request->session_items, request->n_session_items,
                    (size_t)service->settings->batch_max_items},
        .seeds = {"seeds", request->seeds, request->n_seeds, RECOMMEND_SEEDS_MAX},
        .stock = request->stock,
        .budget = request->budget,
        .read = request->read,
        .context = request->context};
    const struct recommend_ids given_cart = {"cart", request->cart, request->n_cart,
                                             (size_t)service->settings->batch_max_items};
    struct recommend_plan *plan = &run->plan;
    struct recommend_hash_list cart;
    recommend_plan_init(plan, service->map);
    source_options_set(plan, service);
    TRY(recommend_placement(run, request->placement,
                            request->query[0] != '\0' || recommend_is_paged(request)
                                ? PLACEMENT_SEARCH
                                : PLACEMENT_SESSION,
                            problem));
    if (request->actor_case != 0) {
        TRY(INTAKE_ACTOR(service, request, RECOMMEND_REQUEST, &run->plan.actor, problem));
        run->plan.has_actor = true;
        run->plan.is_customer = ACTOR_IS(request, RECOMMEND_REQUEST, CUSTOMER);
    }
    TRY(intake_profile_id(service, request->profile_id, run->plan.is_customer,
                          &run->plan.profile_id, problem));
    REJECT_IF(request->count < 0 || request->count > RECOMMEND_FLOW_COUNT_MAX, "count",
              "1 to %d, or 0 for %d", RECOMMEND_FLOW_COUNT_MAX, RECOMMEND_COUNT_DEFAULT);
    plan->count =
        request->count == 0 ? RECOMMEND_COUNT_DEFAULT : (uint32_t)request->count;
    plan->exclude_seen = request->exclude_seen;
    plan->exclude_current = request->exclude_current;
    plan->exclude_purchased = request->exclude_purchased;
    plan->separate_variants = request->separate_variants;
    plan->missing_ranges_only = request->missing_ranges_only;
    plan->no_personalization = request->no_personalization;
    TRY(recommend_hashes(&run->edge, &given_cart, &cart, problem));
    plan->excluded = cart.hashes;
    plan->excluded_ids = cart.ids;
    plan->excluded_count = cart.count;
    TRY(recommend_common(run, &common, problem));
    TRY(recommend_filter_text(run, request->filter, problem));
    TRY(recommend_query_text(run, request, problem));
    TRY(recommend_listing_intake(run, request, problem));
    TRY(recommend_diversity(run, request->diversity, problem));
    recommend_plan_cart_as_seeds(plan);
    return STATUS_OK;
}

struct recommend_given {
    uint64_t hash;
    uint32_t place;
};

static int recommend_given_order(const void *left, const void *right)
{
    const struct recommend_given *a = left, *b = right;
    return a->hash != b->hash ? (a->hash > b->hash) - (a->hash < b->hash)
                              : (a->place > b->place) - (a->place < b->place);
}

/* 1 to RECOMMEND_FLOW_GIVEN_MAX, each once; which one is named twice, if any. */
static enum status recommend_given(struct recommend_run *run,
                                   const Souk__V1__RankItemsRequest *request,
                                   struct problem *problem)
{
    const struct recommend_ids ids = {"sku_ids", request->sku_ids, request->n_sku_ids,
                                      RECOMMEND_FLOW_GIVEN_MAX};
    struct recommend_hash_list list;
    uint32_t twice = UINT32_MAX;
    TRY(check_count(ids.field, ids.count, 1, ids.most, problem));
    TRY(recommend_hashes(&run->edge, &ids, &list, problem));
    struct recommend_given *given =
        arena_alloc(run->edge.arena, list.count * sizeof *given);
    TRY(check_allocated("sku_ids", given, problem));
    for (uint32_t i = 0; i < list.count; i++) {
        given[i] = (struct recommend_given){list.hashes[i], i};
    }
    qsort(given, list.count, sizeof *given, recommend_given_order);
    for (uint32_t i = 1; i < list.count; i++) {
        if (given[i].hash == given[i - 1].hash && given[i].place < twice) {
            twice = given[i].place;
        }
    }
    REJECT_IF(twice != UINT32_MAX, FIELD_PATH("sku_ids[%u]", twice),
              "'%.64s' was named before; each once", request->sku_ids[twice]);
    run->plan.given = list.hashes;
    run->plan.given_count = list.count;
    run->plan.count =
        list.count < RECOMMEND_FLOW_COUNT_MAX ? list.count : RECOMMEND_FLOW_COUNT_MAX;
    return STATUS_OK;
}

enum status recommend_intake_rank(struct recommend_run *run,
                                  const Souk__V1__RankItemsRequest *request,
                                  struct problem *problem)
{
    const struct service *service = run->edge.service;
    const struct recommend_common common = {
        .session = {"session_items", request->session_items, request->n_session_items,
                    (size_t)service->settings->batch_max_items},
        .seeds = {"seeds", request->seeds, request->n_seeds, RECOMMEND_SEEDS_MAX},
        .stock = request->stock,
        .budget = request->budget,
        .read = request->read,
        .context = request->context};
    recommend_plan_init(&run->plan, service->map);
    source_options_set(&run->plan, service);
    TRY(recommend_placement(run, request->placement, PLACEMENT_FOR_YOU, problem));
    REJECT_IF(context_needs(&run->plan, RECOMMEND_NEEDS_QUERY), "placement",
              "'%.64s' needs a query, and a ranking has none; rank by another placement, "
              "such as for-you",
              run->plan.placement_name);
    if (request->actor_case != 0) {
        TRY(INTAKE_ACTOR(service, request, RANK_ITEMS_REQUEST, &run->plan.actor,
                         problem));
        run->plan.has_actor = true;
        run->plan.is_customer = ACTOR_IS(request, RANK_ITEMS_REQUEST, CUSTOMER);
    }
    TRY(intake_profile_id(service, request->profile_id, run->plan.is_customer,
                          &run->plan.profile_id, problem));
    run->plan.no_personalization = request->no_personalization;
    run->plan.missing_ranges_only = request->missing_ranges_only;
    TRY(recommend_given(run, request, problem));
    return recommend_common(run, &common, problem);
}
