/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/recounts.h"

static enum status recounts_resume(void *stage, struct stage_env *env)
{
    struct stage_recounts *self = stage;
    const struct recommend_listing *wanted = &env->plan->listing;
    self->approximate |= self->current != NULL &&
                         listing_kit_count(self->current) > self->listing->kit_count;
    for (uint32_t p = 0; self->current != NULL && p < self->current->count; p++) {
        self->approximate |= self->current->pages[p].approximate;
    }
    while (wanted->multi_select && self->next_facet < wanted->facet_count) {
        const uint32_t facet = self->next_facet++;
        if (listing_has_own_term(wanted->filter, &wanted->facets[facet])) {
            self->query.relaxed = true;
            self->query.facets = &wanted->facets[facet];
            self->query.facet_count = 1;
            self->current = &self->relaxed[facet];
            return listing_ask_all(env, &self->query, (struct hash_list){0},
                                   self->current);
        }
    }
    return STATUS_OK;
}

static enum status recounts_include_page(struct listing_query *query,
                                         const struct stage_env *env)
{
    const struct hash_list skus = stage_page_skus(env->plan),
                           products = {env->plan->page->products, skus.count};
    uint64_t *kept;
    uint32_t count = 0;
    TRY(STAGE_NEW(env, kept, query->excluded_count));
    for (uint32_t i = 0; i < query->excluded_count; i++) {
        kept[count] = query->excluded[i];
        count +=
            !hash_list_has(skus, kept[count]) && !hash_list_has(products, kept[count]);
    }
    query->excluded = kept;
    query->excluded_count = count;
    return STATUS_OK;
}

static enum status recounts_start(void *stage, struct stage_env *env)
{
    struct stage_recounts *self = stage;
    if (self->listing->passes != 1 || self->current != NULL) {
        return STATUS_OK;
    }
    self->query = self->listing->query;
    self->query.eligible.limit = 1;
    self->query.order = LISTING_BY_RELEVANCE;
    self->query.ranking.marks_weak = false;
    self->query.lists_kits =
        env->plan->stock != RECOMMEND_STOCK_NONE && !self->query.sold_out_last;
    if (stage_page_skus(env->plan).count == 0) {
        return recounts_resume(self, env);
    }
    TRY(recounts_include_page(&self->query, env));
    self->current = &self->whole;
    return listing_ask_all(env, &self->query, (struct hash_list){0}, self->current);
}

static enum status recounts_reply(void *stage, struct stage_env *env,
                                  const struct recommend_ask *ask,
                                  const struct recommend_reply *reply,
                                  struct coverage_range *effect)
{
    (void)env;
    (void)ask;
    (void)effect;
    listing_replies_add(((struct stage_recounts *)stage)->current, reply);
    return STATUS_OK;
}

const struct stage_ops stage_recounts_ops = {
    .start = recounts_start, .reply = recounts_reply, .resume = recounts_resume};
