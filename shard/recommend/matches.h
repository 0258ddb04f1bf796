/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses which matches of a text query are ranked, since a query may match most of the catalogue.
 *
 * The coordinator names the SKUs that evidence favours. Each shard keeps the most relevant matches
 * among those and among the others. The coordinator makes the same two cuts in the union, so the result
 * does not depend on the number of shards.
 *
 * Pure; memory is the caller's arena.
 */
#ifndef SOUK_SHARD_RECOMMEND_MATCHES_H
#define SOUK_SHARD_RECOMMEND_MATCHES_H

#include "shard/recommend/walk.h"

enum {
    MATCHES_FAVOURED_MAX = 4096,
    MATCHES_BEST_MAX = 1000,
    MATCHES_BEST_FAVOURED_MAX = 400,
    MATCHES_POOL_PART_MAX = (RECOMMEND_COUNT_MAX - MATCHES_BEST_FAVOURED_MAX) / 2,
};

/* The favoured come first. */
struct match_list {
    const uint64_t *hashes;
    const uint32_t *relevances;
    uint32_t count;
    uint32_t favoured_count;
};

struct match_picker;

/* `favoured` may have repeats. NULL past the arena's limit. */
struct match_picker *match_picker_new(const uint64_t *favoured, uint32_t count,
                                      struct arena *arena);
/* `picker` is a struct match_picker. Each SKU is offered once, with a relevance of 1 to 2^20. */
void match_picker_offer(void *picker, const uint64_t *hashes, const uint32_t *relevances,
                        uint32_t count);
void match_picker_merge(struct match_picker *picker, const struct match_list *list);
/* TOO_LARGE. */
MUST_USE enum status match_picker_finish(struct match_picker *picker, struct arena *arena,
                                         struct match_list *out_list);

/* The matches that the sources rank. */
struct match_pool {
    struct sku_set skus;
    struct match_list list; /* most relevant first; none counts as favoured */
};

/* Takes the favoured, and of the others the `part` most relevant and the `part` with most sessions.
 * `part` is at most MATCHES_POOL_PART_MAX. TOO_LARGE. */
MUST_USE enum status match_picker_pool(struct match_picker *picker,
                                       const struct degree_table *sessions, uint32_t part,
                                       struct arena *arena, struct match_pool *out_pool);
/* All that the options do not leave out, whatever their count, since a match that is missing in a blend
 * would lose its relevance. Reason MATCHES_QUERY. TOO_LARGE. */
MUST_USE enum status match_pool_rank(const struct match_pool *pool,
                                     uint32_t relevance_max,
                                     const struct recommend_rank_options *options,
                                     struct arena *arena,
                                     struct recommend_ranked *out_ranked);

/* Writes the at most `most` items with the largest votes, perhaps with repeats. TOO_LARGE. */
MUST_USE enum status matches_favoured_by_votes(const struct recommend_partial *neighbours,
                                               const struct walk_partial *walk,
                                               uint32_t most, struct arena *arena,
                                               uint64_t *out_hashes, uint32_t *out_count);

#endif
