/* SPDX-License-Identifier: Apache-2.0 */
/* The token searches of a SKU shard, and sums of what several shards of one node found. */
#include "shard/recommend/sources.h"

#include <string.h>

#include "shard/base/slicing.h"
#include "shard/recommend/best.h"
#include "shard/recommend/evidence.h"

#define HAS(sources, name) (((sources)&1U << RECOMMEND_SOURCE_##name) != 0)

/* Both searches may pause, so each has a slicing of its own. */
struct tokens_progress {
    struct recommend_sku_found found;
    struct slicing content;
    struct slicing words;
};

enum status recommend_search_tokens(const struct content_indexes *indexes,
                                    const struct degree_table *degrees,
                                    const struct recommend_sku_search *search,
                                    struct slicing *slicing, struct arena *arena,
                                    struct recommend_sku_found *out)
{
    struct tokens_progress progress = {.found = *out};
    (void)slicing_resume(slicing, &progress, sizeof progress);
    const struct {
        enum recommend_source source;
        const struct content_index *index;
        const struct content_query *query;
        struct slicing *slicing;
        struct recommend_partial *partial;
    } steps[] = {
        {RECOMMEND_SOURCE_CONTENT, indexes->attributes, &search->content,
         &progress.content, &progress.found.content},
        {RECOMMEND_SOURCE_WORDS, indexes->words, &search->words, &progress.words,
         &progress.found.words},
    };
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        if (((search->sources & ~progress.found.sources) >> steps[i].source & 1) == 0) {
            continue;
        }
        struct content_query query = *steps[i].query;
        query.slicing = slicing != NULL ? steps[i].slicing : NULL;
        steps[i].slicing->more = false;
        TRY(content_search(steps[i].index, degrees, &query, arena, steps[i].partial));
        if (slicing != NULL && steps[i].slicing->more) {
            return slicing_pause(slicing, arena, &progress, sizeof progress);
        }
        progress.found.sources |= 1U << steps[i].source;
    }
    *out = progress.found;
    return STATUS_OK;
}

static uint64_t walk_items(const struct walk_partial *partial)
{
    uint64_t items = 0;
    for (uint32_t i = 0; i < partial->seed_count; i++) {
        items += partial->seeds[i].count;
    }
    return items;
}

uint64_t recommend_customer_found_items(const struct recommend_customer_found *found)
{
    return (HAS(found->sources, NEIGHBOURS) ? found->neighbours.item_count : 0) +
           (HAS(found->sources, WALK) ? walk_items(&found->walk) : 0) +
           (HAS(found->sources, WALK_THEN) ? walk_items(&found->walk_then) : 0);
}

uint64_t recommend_sku_found_items(const struct recommend_sku_found *found)
{
    return (uint64_t)(HAS(found->sources, CONTENT) ? found->content.item_count : 0) +
           (HAS(found->sources, WORDS) ? found->words.item_count : 0) +
           (HAS(found->sources, ARRIVALS) ? found->arrivals.item_count : 0);
}

enum status
recommend_customer_found_merge(const struct recommend_customer_found *const *found,
                               size_t count, uint32_t sources, struct arena *arena,
                               struct recommend_customer_found *out)
{
    const struct recommend_partial *neighbours[EVIDENCE_BUCKETS_MAX];
    const struct walk_partial *walk[EVIDENCE_BUCKETS_MAX], *then[EVIDENCE_BUCKETS_MAX];
    struct list_reports reports[EVIDENCE_BUCKETS_MAX];
    if (count > EVIDENCE_BUCKETS_MAX) {
        return STATUS_INVALID;
    }
    for (size_t i = 0; i < count; i++) {
        neighbours[i] = &found[i]->neighbours;
        walk[i] = &found[i]->walk;
        then[i] = &found[i]->walk_then;
        reports[i] = found[i]->reports;
    }
    if (HAS(sources, NEIGHBOURS)) {
        TRY(recommend_merge(neighbours, count, arena, &out->neighbours));
    }
    if (HAS(sources, WALK)) {
        TRY(walk_merge(walk, count, arena, &out->walk));
    }
    if (HAS(sources, WALK_THEN)) {
        TRY(walk_merge(then, count, arena, &out->walk_then));
    }
    if ((sources & LIST_CHECK_BIT) != 0) {
        TRY(list_reports_merge(reports, count, arena, &out->reports));
    }
    out->sources |= sources;
    return STATUS_OK;
}

static const struct recommend_partial *content_of(const struct recommend_sku_found *found,
                                                  bool words)
{
    return words ? &found->words : &found->content;
}

/* Keeps the query's count of rows, in the order of content_search. A kept row is numbered by its
 * shard and its place there. */
static enum status content_merge(const struct recommend_sku_found *const *found,
                                 size_t count, bool words,
                                 const struct content_query *query, struct arena *arena,
                                 struct recommend_partial *out)
{
    struct best_item *best = arena_alloc(arena, query->count * sizeof *best);
    size_t related = query->seed_count;
    uint32_t kept = 0;
    for (size_t i = 0; best != NULL && i < count; i++) {
        const struct recommend_partial *from = content_of(found[i], words);
        for (uint32_t row = 0; row < from->item_count; row++) {
            struct best_item item = {.sku_hash = from->items[row],
                                     .row = (uint32_t)i * RECOMMEND_COUNT_MAX + row};
            for (size_t s = 0; s < related; s++) {
                item.score += (double)from->parts[row * related + s]; /* exact */
            }
            kept = (query->by_product && i > 0 ? best_add_distinct : best_add)(
                best, kept, query->count, &item);
        }
    }
    *out = (struct recommend_partial){
        .bucket_count = query->bucket_count,
        .buckets = query->buckets,
        .related = query->seed_count,
        .item_count = kept,
        .items = arena_alloc(arena, kept * sizeof *out->items),
        .parts = arena_alloc(arena, kept * related * sizeof *out->parts),
        .evidence = arena_alloc(arena, kept * related * sizeof *out->evidence)};
    if (best == NULL || out->items == NULL || out->parts == NULL ||
        out->evidence == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < kept; i++) {
        const struct recommend_partial *from =
            content_of(found[best[i].row / RECOMMEND_COUNT_MAX], words);
        size_t first = best[i].row % RECOMMEND_COUNT_MAX * related;
        out->items[i] = best[i].sku_hash;
        memcpy(out->parts + i * related, from->parts + first,
               related * sizeof *out->parts);
        memcpy(out->evidence + i * related, from->evidence + first,
               related * sizeof *out->evidence);
    }
    return STATUS_OK;
}

enum status recommend_sku_found_merge(const struct recommend_sku_found *const *found,
                                      size_t count,
                                      const struct recommend_sku_search *search,
                                      struct arena *arena,
                                      struct recommend_sku_found *out)
{
    if (HAS(search->sources, CONTENT)) {
        TRY(content_merge(found, count, false, &search->content, arena, &out->content));
    }
    if (HAS(search->sources, WORDS)) {
        TRY(content_merge(found, count, true, &search->words, arena, &out->words));
    }
    if (HAS(search->sources, ARRIVALS)) {
        struct arrivals_list *lists = arena_alloc(arena, count * sizeof *lists);
        if (lists == NULL) {
            return STATUS_TOO_LARGE;
        }
        for (size_t i = 0; i < count; i++) {
            lists[i] = found[i]->arrivals;
        }
        TRY(arrivals_merge(lists, count, search->arrivals_pool, arena, &out->arrivals));
    }
    if ((search->sources & LIST_CHECK_BIT) != 0) {
        struct list_reports *reports = arena_alloc(arena, count * sizeof *reports);
        if (reports == NULL) {
            return STATUS_TOO_LARGE;
        }
        for (size_t i = 0; i < count; i++) {
            reports[i] = found[i]->reports;
        }
        TRY(list_reports_merge(reports, count, arena, &out->reports));
    }
    out->sources = search->sources;
    return STATUS_OK;
}

void recommend_tokens_split(struct recommend_tokens all,
                            struct recommend_tokens *out_attributes,
                            struct recommend_tokens *out_words)
{
    uint32_t count = 0;
    while (count < all.token_count && all.tokens[count] != CONTENT_TOKEN_SKUS) {
        count++;
    }
    *out_attributes = *out_words = (struct recommend_tokens){0};
    if (count <= CONTENT_TOKENS_MAX) {
        *out_attributes = (struct recommend_tokens){all.tokens, count};
    }
    if (count < all.token_count && all.token_count - count - 1 <= CONTENT_TOKENS_MAX) {
        *out_words = (struct recommend_tokens){all.tokens + count + 1,
                                               all.token_count - count - 1};
    }
}
