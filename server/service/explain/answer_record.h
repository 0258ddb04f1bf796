/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What is remembered of an answer, so that it can be explained: one block of memory with
 * plain numbers and texts, made on every answer (so it must be cheap), turned into a
 * message only when somebody asks.
 *
 * On the home loop's thread.
 */
#ifndef SOUK_SERVER_SERVICE_ANSWER_RECORD_H
#define SOUK_SERVER_SERVICE_ANSWER_RECORD_H

#include "proto/souk/v1/recommend.pb-c.h"
#include "server/pipeline/flow.h"
#include "server/service/convert/reply.h"
#include "server/service/explain/answer_ring.h"
#include "server/service/explain/rule_effects.h"
#include "shard/recommend/together.h"

/* Takes down an answer that is done, and its items as they are shown. The head lacks its
 * id alone. */
struct answer_head *answer_record_new(const struct recommend_flow *flow,
                                      Souk__V1__RecommendedItem *const *items,
                                      size_t item_count, const struct rule_effects *rules,
                                      uint64_t now_us);
/* What has to be counted anew so that all its numbers are exact; none: they are. False past
 * the arena's limit. */
bool answer_record_together(const struct answer_head *head, uint64_t hash_seed,
                            struct arena *arena, struct together_query *out_query);
/* The same as a message in the reply's arena; texts are borrowed from the record. `map` is
 * that of the flow; `totals` answer answer_record_together, or are NULL. Items get their strongest
 * features if `ranker`, which may be NULL, is still the one that ranked them. */
void answer_record_explain(const struct answer_head *head, const uint64_t *totals,
                           const struct ranker *ranker, struct reply *reply,
                           Souk__V1__ExplainAnswerResponse *out_answer);

#endif
