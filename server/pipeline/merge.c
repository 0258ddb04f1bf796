/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/merge.h"

#include <string.h>

#include "server/pipeline/public_evidence.h"

/* The shards' results, sorted by source. */
struct merge_parts {
    const struct recommend_partial **neighbours, **content, **words;
    const struct walk_partial **walk, **walk_then;
    struct arrivals_list *arrivals;
    size_t neighbours_count, content_count, words_count, walk_count, walk_then_count,
        arrivals_count;
};

static enum status merge_gather(const struct stage_search *search,
                                const struct stage_env *env, struct merge_parts *out)
{
    TRY(STAGE_NEW(env, out->neighbours, search->result_count));
    TRY(STAGE_NEW(env, out->content, search->result_count));
    TRY(STAGE_NEW(env, out->words, search->result_count));
    TRY(STAGE_NEW(env, out->walk, search->result_count));
    TRY(STAGE_NEW(env, out->walk_then, search->result_count));
    TRY(STAGE_NEW(env, out->arrivals, search->result_count));
    for (uint32_t i = 0; i < search->result_count; i++) {
        const struct search_result *result = &search->results[i];
        if ((result->sources & SOURCE_BIT(NEIGHBOURS)) != 0) {
            out->neighbours[out->neighbours_count++] = &result->customer->neighbours;
        }
        if ((result->sources & SOURCE_BIT(WALK)) != 0) {
            out->walk[out->walk_count++] = &result->customer->walk;
        }
        if ((result->sources & SOURCE_BIT(WALK_THEN)) != 0) {
            out->walk_then[out->walk_then_count++] = &result->customer->walk_then;
        }
        if ((result->sources & SOURCE_BIT(CONTENT)) != 0 &&
            result->sku->content.item_count > 0) {
            out->content[out->content_count++] = &result->sku->content;
        }
        if ((result->sources & SOURCE_BIT(WORDS)) != 0 &&
            result->sku->words.item_count > 0) {
            out->words[out->words_count++] = &result->sku->words;
        }
        if ((result->sources & SOURCE_BIT(ARRIVALS)) != 0) {
            out->arrivals[out->arrivals_count++] = result->sku->arrivals;
        }
    }
    return STATUS_OK;
}

static enum status merge_start(void *stage, struct stage_env *env)
{
    struct stage_merge *self = stage;
    const struct stage_search *search = self->search;
    uint32_t sources =
        search->sources & (self->tier->content_only ? SOURCES_BY_TOKENS : UINT32_MAX);
    struct merge_parts parts = {0};
    TRY(stage_round_open(env, 0)); /* an empty round reports the phase */
    if ((sources & SOURCES_OF_SHARDS) == 0) {
        return STATUS_OK;
    }
    TRY(self->scores == NULL ? STAGE_NEW_ZEROED(env, self->scores, 1) : STATUS_OK);
    TRY(merge_gather(search, env, &parts));
    struct merged_scores *out = self->scores;
    /* The sums replace what one shard would have returned, which the request's limit does not cover. */
    struct arena *arena =
        search->result_count > 1 ? arena_child(env->arena, 0) : env->arena;
    if ((sources & ~search->customer.sources & SOURCE_BIT(NEIGHBOURS)) != 0) {
        out->neighbours = env->plan->page->reads.neighbours;
    } else if ((sources & SOURCE_BIT(NEIGHBOURS)) != 0) {
        TRY(recommend_merge(parts.neighbours, parts.neighbours_count, arena,
                            &out->neighbours));
        public_evidence_filter_sessions(env, &out->neighbours);
    }
    if ((sources & SOURCE_BIT(WALK)) != 0) {
        TRY(walk_merge(parts.walk, parts.walk_count, arena, &out->walk));
        public_evidence_filter_walk(env, out->walk.seeds, out->walk.seed_count);
    }
    if ((sources & SOURCE_BIT(WALK_THEN)) != 0) {
        TRY(walk_merge(parts.walk_then, parts.walk_then_count, arena, &out->walk_then));
        public_evidence_filter_walk(env, out->walk_then.seeds, out->walk_then.seed_count);
    }
    if ((sources & SOURCE_BIT(CONTENT)) != 0) {
        TRY(content_union(parts.content, parts.content_count, &search->sku.content, arena,
                          &out->content));
    }
    if ((sources & SOURCE_BIT(WORDS)) != 0) {
        TRY(content_union(parts.words, parts.words_count, &search->sku.words, arena,
                          &out->words));
    }
    if ((sources & SOURCE_BIT(ARRIVALS)) != 0) {
        TRY(arrivals_merge(parts.arrivals, parts.arrivals_count, env->plan->arrivals.pool,
                           arena, &out->arrivals));
    }
    return STATUS_OK;
}

const struct stage_ops stage_merge_ops = {.start = merge_start};
