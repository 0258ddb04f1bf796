/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/listing.h"

#include "shard/base/buffer.h"
#include "shard/inventory/query/item_facts.h"
#include "shard/merchandising/offer_sheet.h"

enum {
    LISTING_POOL =
        300, /* of the best matches; evidence reorders these and the favoured */
    LISTING_SPARE = 250,
};

_Static_assert(RECOMMEND_FLOW_OFFSET_MAX + RECOMMEND_FLOW_COUNT_MAX + LISTING_SPARE <=
                   LISTING_MATCHES_MAX,
               "one response");

/* Days of cover are known only here, so the shards cannot apply every condition. */
static void listing_add_condition(struct stage_listing *self, struct slice *all,
                                  struct slice text)
{
    const struct filter *filter = NULL;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    if (self->query.eligible.condition_count < ELIGIBILITY_CONDITIONS_MAX &&
        item_facts_parse(text, FILTER_ANY_TIME, &arena, &filter) == STATUS_OK &&
        filter != NULL && (filter_measure(filter).facts >> ITEM_FACT_COVER & 1) == 0) {
        all[self->query.eligible.condition_count++] = text;
    } else {
        self->approximate = true;
    }
    arena_close(&arena);
}

static enum status listing_set_conditions(struct stage_listing *self,
                                          const struct stage_env *env)
{
    const struct stage_preferences *preferences = self->targeting->preferences;
    const struct rules *rules = self->targeting->rules;
    struct slice *all;
    TRY(STAGE_NEW(env, all, preferences->count + (rules != NULL ? rules->count : 1)));
    self->query.eligible.conditions = all;
    for (uint32_t i = 0; i < preferences->count; i++) {
        const struct recommend_preference *each = &preferences->entries[i];
        struct buffer text = {0};
        if (each->effect == PERSONA_PREFER) {
            continue;
        }
        buffer_append_slice(
            &text, slice_from_string(each->effect == PERSONA_ONLY ? "NOT (" : "("));
        buffer_append_slice(&text, each->items_text);
        buffer_append(&text, ")", 1);
        listing_add_condition(self, all, arena_slice(env->arena, buffer_slice(&text)));
        buffer_close(&text);
    }
    for (uint32_t i = 0;
         rules != NULL &&
         (i = rule_set_next(rules, &self->targeting->selected, i)) < rules->count;
         i++) {
        if (rules->entries[i].action == RULE_EXCLUDE) {
            listing_add_condition(self, all, rules->entries[i].items_text);
        }
    }
    return STATUS_OK;
}

static enum status listing_prepare(struct stage_listing *self,
                                   const struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    self->query = self->survey->query;
    self->query.eligible.filter =
        plan->offer_filter != NULL ? plan->offer_filter_text : plan->filter_text;
    self->query.order = plan->listing.order;
    self->query.facets = plan->listing.facets;
    self->query.facet_count = plan->listing.facet_count;
    self->query.counts = true;
    self->query.sold_out_last = plan->listing.sold_out_last;
    self->query.ranking.marks_weak =
        plan_is_sorted(plan) && plan->feature_level >= FEATURE_LEVEL_5;
    self->query.lists_kits = plan->stock != RECOMMEND_STOCK_NONE;
    self->approximate = plan->diversity_group_items_max > 0;
    TRY(offer_sheet_pack(plan->merchandising, &self->targeting->offers, env->arena,
                         &self->query.offers));
    self->query.eligible.limit = plan->count + LISTING_SPARE > LISTING_POOL
                                     ? plan->count + LISTING_SPARE
                                     : LISTING_POOL;
    TRY(listing_set_conditions(self, env));
    return plan_is_sorted(plan) ? STATUS_OK
                                : matches_favoured(self->matches, env, &self->favoured);
}

enum status listing_continue(struct stage_listing *listing, const struct stage_env *env,
                             struct hash_list seen, struct hash_list closed)
{
    listing->continues = true;
    listing->query.counts = listing->query.lists_kits = false;
    listing->query.facet_count = 0;
    listing->query.eligible.without = closed.hashes;
    listing->query.eligible.without_count = closed.count;
    return listing_exclude(&listing->query, seen, env);
}

static enum status listing_start(void *stage, struct stage_env *env)
{
    struct stage_listing *self = stage;
    if (!stage_lists_matches(env->plan) || (self->passes > 0 && !self->continues)) {
        return STATUS_OK;
    }
    self->continues = false;
    if (self->passes++ == 0) {
        TRY(listing_prepare(self, env));
    }
    return listing_ask_all(env, &self->query, self->favoured, &self->replies);
}

static enum status listing_reply(void *stage, struct stage_env *env,
                                 const struct recommend_ask *ask,
                                 const struct recommend_reply *reply,
                                 struct coverage_range *effect)
{
    struct stage_listing *self = stage;
    (void)env;
    (void)effect;
    if (ask->listing != NULL) {
        listing_replies_add(&self->replies, reply);
    } else {
        listing_kits_reply(&self->kits, ask, reply);
    }
    return STATUS_OK;
}

/* Makes the shards' cut in their union: the best of each group, and of those the best. */
static enum status listing_merge_best(struct stage_listing *self, struct arena *arena,
                                      uint32_t total)
{
    const uint32_t limit = self->query.eligible.limit;
    struct hash_index groups = {0};
    TRY(hash_index_reserve(&groups, total, arena));
    self->more = false;
    for (uint32_t p = 0; p < self->replies.count; p++) {
        const struct listing_page *page = &self->replies.pages[p];
        self->more |= page->eligible.more;
        for (uint32_t i = 0; i < page->best_count; i++) {
            uint32_t known = groups.count,
                     at = hash_index_number(&groups, page->best[i].group);
            if (at == known || listing_before(&page->best[i], &self->found[at])) {
                self->found[at] = page->best[i];
            }
        }
    }
    self->more |= groups.count > limit;
    self->count = stage_min(groups.count, limit);
    listing_keep_best(self->found, groups.count, limit);
    listing_keep_best(self->found, self->count, LISTING_POOL);
    return STATUS_OK;
}

/* The pool does not depend on the limit, so neither does the order. */
static enum status listing_merge_favoured(struct stage_listing *self,
                                          const struct stage_env *env, uint32_t total)
{
    uint32_t count = stage_min(self->count, LISTING_POOL);
    uint64_t *pool;
    TRY(STAGE_NEW(env, pool, count + total + 1));
    for (uint32_t i = 0; i < count; i++) {
        pool[i] = listing_item(env->plan, &self->found[i]);
    }
    for (uint32_t p = 0; p < self->replies.count; p++) {
        const struct listing_page *page = &self->replies.pages[p];
        for (uint32_t i = 0; i < page->favoured_count; i++) {
            self->found[self->count++] = page->favoured[i];
            pool[count++] = listing_item(env->plan, &page->favoured[i]);
        }
    }
    self->pool.skus = (struct sku_set){pool, hash_list_sort(pool, count).count};
    return STATUS_OK;
}

static enum status listing_index(struct stage_listing *self, const struct stage_env *env)
{
    uint32_t count = stage_min(self->count, LISTING_POOL), *scores;
    uint64_t *hashes;
    TRY(STAGE_NEW(env, hashes, count + 1));
    TRY(STAGE_NEW(env, scores, count + 1));
    self->pool.list = (struct match_list){hashes, scores, count, 0};
    self->places = (struct hash_index){0};
    TRY(hash_index_reserve(&self->places, self->count, env->arena));
    TRY(hash_index_reserve(&self->relevances, self->count, env->arena));
    for (uint32_t i = 0; i < self->count; i++) {
        const struct listing_match *match = &self->found[i];
        TRY(hash_index_add(&self->places, match->sku_hash, i, env->arena));
        TRY(hash_index_add(&self->relevances, match->sku_hash, (uint32_t)match->detail,
                           env->arena));
        if (i < count) {
            hashes[i] = match->sku_hash;
            scores[i] = stage_min(relevance_score((uint32_t)match->detail),
                                  i > 0 ? scores[i - 1] : UINT32_MAX);
        }
    }
    return STATUS_OK;
}

uint32_t listing_kit_count(const struct listing_replies *replies)
{
    uint32_t count = 0;
    for (uint32_t p = 0; p < replies->count; p++) {
        count += replies->pages[p].kit_count;
    }
    return count;
}

/* Reads the parts of the kits among the matches, and then lists again without those that are sold out. */
static enum status listing_settle_kits(struct stage_listing *self, struct stage_env *env,
                                       bool *out_asked)
{
    struct hash_list sold_out;
    if (!self->query.lists_kits) {
        return STATUS_OK;
    }
    if (self->kits.parts == NULL) {
        self->kit_count = listing_kit_count(&self->replies);
        TRY(listing_kits_ask(&self->kits, &self->replies, env));
        *out_asked = self->kits.parts != NULL;
        return STATUS_OK;
    }
    TRY(listing_kits_sold_out(&self->kits, &self->replies, env, &sold_out));
    if (self->query.sold_out_last && sold_out.count > 0) {
        uint64_t *sorted =
            arena_copy(env->arena, sold_out.hashes, sold_out.count * sizeof *sorted);
        TRY(stage_allocated(sorted));
        self->query.sold_out = sorted;
        self->query.sold_out_count =
            stage_min(hash_list_sort(sorted, sold_out.count).count, LISTING_EXCLUDED_MAX);
    } else {
        TRY(listing_exclude(&self->query, sold_out, env));
    }
    self->kit_count -= self->query.sold_out_last ? 0 : sold_out.count;
    self->query.lists_kits = false;
    self->approximate |= self->kits.incomplete;
    *out_asked = sold_out.count > 0;
    return *out_asked ? listing_ask_all(env, &self->query, self->favoured, &self->replies)
                      : STATUS_OK;
}

static enum status listing_resume(void *stage, struct stage_env *env)
{
    struct stage_listing *self = stage;
    uint32_t best = 0, favoured = 0;
    bool asked = false;
    TRY(listing_settle_kits(self, env, &asked));
    if (asked) {
        return STATUS_OK;
    }
    for (uint32_t p = 0; p < self->replies.count; p++) {
        best += self->replies.pages[p].best_count;
        favoured += self->replies.pages[p].favoured_count;
        self->approximate |= self->replies.pages[p].approximate;
    }
    /* The filter has left nothing of what the survey found. */
    if (best + favoured == 0 && self->passes == 1 &&
        self->query.ranking.sufficient != self->survey->sufficient) {
        self->query.ranking.sufficient = self->survey->sufficient;
        return listing_ask_all(env, &self->query, self->favoured, &self->replies);
    }
    /* Its size follows from that of the replies, and it counts as working memory like them. */
    struct arena *merged = arena_child(env->arena, 0);
    self->found = arena_alloc(merged, (best + favoured + 1) * sizeof *self->found);
    TRY(listing_merge_best(self, merged, best));
    TRY(listing_merge_favoured(self, env, favoured));
    listing_sort(self->found, self->count);
    return listing_index(self, env);
}

const struct listing_match *listing_match_of(const struct stage_listing *listing,
                                             uint64_t sku_hash)
{
    uint32_t place = 0;
    return hash_index_find(&listing->places, sku_hash, &place) ? &listing->found[place]
                                                               : NULL;
}

bool listing_is_partial(const struct stage_listing *listing, uint64_t sku_hash)
{
    uint32_t relevance;
    return hash_index_find(&listing->relevances, sku_hash, &relevance) &&
           relevance_is_partial(relevance);
}

const struct stage_ops stage_listing_ops = {
    .start = listing_start, .reply = listing_reply, .resume = listing_resume};
