/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A recommendation that is done, as messages of souk.v1 in the run's arena. On the run's
 * home loop, inside `finish`.
 */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_REPLY_H
#define SOUK_SERVER_SERVICE_RECOMMEND_REPLY_H

#include "proto/souk/v1/recommend.pb-c.h"
#include "server/service/convert/reply_coverage.h"
#include "server/service/recommend/recommend_run.h"

/* Whether there is an answer: OK, or why there is none. */
MUST_USE enum status recommend_check(const struct recommend_run *run,
                                     struct problem *problem);
/* Fills the answer, names it and has it remembered for ExplainAnswer. On the way out of
 * memory reply->failed; then nothing is remembered. `answer` is initialised. */
void recommend_reply_answer(struct recommend_run *run, struct reply *reply,
                            Souk__V1__RecommendResponse *answer);
void recommend_reply_rank(struct recommend_run *run, struct reply *reply,
                          Souk__V1__RankItemsResponse *answer);
/* NULL if the request took part in no experiment. */
Souk__V1__ExperimentAssignment *recommend_reply_trial(const struct recommend_trial *trial,
                                                      struct reply *reply);
/* What was read; returns how many stamps. */
unsigned recommend_stamps(const struct recommend_run *run,
                          struct replica_stamp stamps[static SESSION_TOKEN_SHARDS_MAX]);

/* Sets run->items and run->record for either response. Any thread: it uses nothing of the loop. */
void recommend_reply_prepare(struct recommend_run *run, struct reply *reply);
/* False when the call has failed, or starts again because the shards are other ones now. */
bool recommend_responds(struct recommend_run *run);

#endif
