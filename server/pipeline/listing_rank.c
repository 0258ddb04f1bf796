/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/listing_rank.h"

#include "shard/recommend/blend.h"

enum {
    EVIDENCE_COUNT =
        20, /* the sources rank as for an answer of so many, whatever the request's count */
    RANK_GRADE_SHIFT = 60,
};

#define RANK_ONE 0x1p50

struct listing_blend {
    const struct stage_listing *listing;
    double query_share; /* of the weights of the tier */
    double score_max;
    struct recommend_ranked evidence;
    uint32_t *evidence_of; /* by place in the listing: 1 + the index of its item, or 0 */
};

static enum status blend_evidence(struct listing_blend *self, struct sources_input in,
                                  struct sources_output *out)
{
    struct recommend_plan plan = *in.env->plan;
    struct stage_env env = *in.env;
    struct sources_lists lists = {0};
    double query = 0, all = 0;
    for (uint32_t i = 0; i < plan.placement->source_count; i++) {
        const struct placement_source *source = &plan.placement->sources[i];
        all += tier_has(&in.tier, source) ? source->weight : 0;
        if (source->source == RECOMMEND_SOURCE_QUERY) {
            query = source->weight;
            out->reports[i].candidates += self->listing->count;
        }
    }
    self->query_share = query / all;
    plan.count = plan.listing.page_size = EVIDENCE_COUNT;
    env.plan = &plan;
    in.env = &env;
    in.length_min = tier_list_length(&in.tier, &plan, 0);
    in.tier.sources &= ~SOURCE_BIT(QUERY);
    in.tier.within = &self->listing->pool.skus;
    if (in.tier.sources != 0 && in.tier.within->count > 0) {
        TRY(sources_blend(&in, out, &lists));
    }
    self->evidence = lists.blend;
    TRY(STAGE_NEW_ZEROED(&env, self->evidence_of, self->listing->count + 1));
    struct hash_index items = {0};
    TRY(hash_index_reserve(&items, lists.blend.item_count, env.arena));
    for (uint32_t i = 0; i < lists.blend.item_count; i++) {
        TRY(hash_index_add(&items, lists.blend.items[i].sku_hash, i + 1, env.arena));
    }
    for (uint32_t place = 0; place < self->listing->count; place++) {
        (void)hash_index_find(&items, listing_item(&plan, &self->listing->found[place]),
                              &self->evidence_of[place]);
    }
    return STATUS_OK;
}

/* Variants share their evidence. Of equally relevant ones, the shopper's own comes first, and then the best seller. */
static uint64_t variant_tie(const struct sources_input *in,
                            const struct listing_match *match)
{
    const struct variant_choice *choice = &in->seeds->pooling->choice;
    if (!in->env->plan->by_product || in->env->plan->query.size == 0 ||
        match->group == match->sku_hash) {
        return 0;
    }
    return variant_was_bought(choice, match->sku_hash)
               ? UINT16_MAX
               : stage_min((uint32_t)degree_table_items(choice->buyers, match->sku_hash),
                           UINT16_MAX - 1);
}

static double query_part(const struct listing_blend *self, uint32_t place)
{
    return self->query_share *
           relevance_score((uint32_t)self->listing->found[place].detail) /
           self->score_max;
}

static double evidence_part(const struct listing_blend *self, uint32_t place)
{
    uint32_t item = self->evidence_of[place];
    return item > 0 ? (1 - self->query_share) *
                          blend_relevance(&self->evidence.items[item - 1])
                    : 0;
}

/* The reason MATCHES_QUERY joins those of the evidence. */
static void blend_item(const struct listing_blend *self, uint32_t place,
                       struct recommend_ranked_item *out)
{
    const double query = query_part(self, place), evidence = evidence_part(self, place),
                 sum = query + evidence;
    double kept = 0;
    out->reason_count = out->tier = 0;
    out->unexplained = NULL;
    if (evidence > 0) {
        recommend_item_copy(out, &self->evidence.items[self->evidence_of[place] - 1]);
        blend_explain(out);
    }
    out->sku_hash = self->listing->found[place].sku_hash;
    out->score = (BLEND_TIERS - 1 + sum) / BLEND_TIERS;
    uint32_t at = stage_min(out->reason_count, RECOMMEND_REASONS_MAX - 1);
    out->reason_count = at + 1;
    for (uint32_t i = 0; i < at; i++) {
        kept += out->reasons[i].weight;
    }
    for (uint32_t i = 0; i < at; i++) {
        out->reasons[i].weight *= evidence / sum / kept;
    }
    for (; at > 0 && out->reasons[at - 1].weight <= query / sum; at--) {
        out->reasons[at] = out->reasons[at - 1];
    }
    out->reasons[at] = (struct recommend_reason){.kind = RECOMMEND_REASON_MATCHES_QUERY,
                                                 .weight = query / sum};
}

enum status listing_rank(const struct stage_listing *listing,
                         const struct sources_input *in, struct sources_output *out,
                         struct recommend_ranked *out_ranked)
{
    struct listing_blend self = {.listing = listing, .score_max = 1};
    struct hash_index groups = {0};
    struct listing_match *order;
    TRY(blend_evidence(&self, *in, out));
    TRY(STAGE_NEW(in->env, order, listing->count + 1));
    TRY(STAGE_NEW(in->env, out_ranked->items, listing->count + 1));
    TRY(hash_index_reserve(&groups, listing->count, in->arena));
    for (uint32_t i = 0; i < listing->pool.list.count; i++) {
        double score = relevance_score((uint32_t)listing->found[i].detail);
        self.score_max = score > self.score_max ? score : self.score_max;
    }
    for (uint32_t i = 0; i < listing->count; i++) {
        uint64_t grade = relevance_grade((uint32_t)listing->found[i].detail);
        order[i] = listing->found[i];
        order[i].rank =
            (order[i].rank & LISTING_RANK_IN_STOCK) + (grade << RANK_GRADE_SHIFT) +
            (uint64_t)((query_part(&self, i) + evidence_part(&self, i)) * RANK_ONE);
        order[i].rank += self.evidence_of[i] > 0 ? variant_tie(in, &order[i]) : 0;
        order[i].detail = UINT32_MAX - i;
    }
    if (self.evidence.item_count > 0) {
        listing_sort(order, listing->count);
    }
    /* Past the limit, matches that the shards have cut may be better than the favoured ones. */
    for (uint32_t i = 0;
         i < listing->count &&
         !(listing->more && groups.count == listing->query.eligible.limit);
         i++) {
        uint32_t known = groups.count;
        struct recommend_ranked_item *item = &out_ranked->items[known];
        if (hash_index_number(&groups, order[i].group) == known) {
            blend_item(&self, (uint32_t)(UINT32_MAX - order[i].detail), item);
            item->score =
                known > 0 && item[-1].score < item->score ? item[-1].score : item->score;
        }
    }
    out_ranked->item_count = groups.count;
    return STATUS_OK;
}
