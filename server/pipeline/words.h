/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The source WORDS. Shared words predict less than behaviour does, so they count only where that is
 * scarce. In an adaptive placement they find new SKUs with few sessions, for any seed. In the others
 * they find any SKU, for seeds with few sessions. A helper of the stages `search` and `candidates`.
 */
#ifndef SOUK_SERVER_PIPELINE_WORDS_H
#define SOUK_SERVER_PIPELINE_WORDS_H

#include "server/pipeline/tokens.h"

/* The reach of a query, before content_query_bound. */
uint32_t words_reach(const struct recommend_plan *plan);
/* `count` SKUs are wanted. The query has no seeds if there is nothing to search for. */
void words_query(const struct stage_tokens *tokens, const struct stage_env *env,
                 uint32_t count, struct content_query *out_query);
/* Turns the list of content_rank into that of the source. A score is then the sum of the seeds'
 * cosines, each relative to the heaviest seed. */
void words_rescore(const struct content_query *query, const struct stage_env *env,
                   struct recommend_ranked *list);
/* What the source's weight is multiplied by, above 0 and at most 1. A blend scales each list by its
 * best score, which would make one common word as good as an almost equal name. */
double words_factor(const struct content_query *query, const struct stage_env *env,
                    const struct recommend_ranked *list);

/* A new, unsold item that resembles several seeds, such as the next volume of a series, cannot outscore items with
 * sales. Moves the best of those in `words`, the source's list, up to a fixed position of `ranked`. */
void words_promote_sequel(const struct recommend_ranked *words,
                          const struct stage_env *env, struct recommend_ranked *ranked);

#endif
