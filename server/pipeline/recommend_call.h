/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Translates the asks of a recommendation flow into replica queries, and their answers into
 * replies for the flow. The server and the simulator share it. Pure.
 */
#ifndef SOUK_SERVER_PIPELINE_RECOMMEND_CALL_H
#define SOUK_SERVER_PIPELINE_RECOMMEND_CALL_H

#include "server/pipeline/ask.h"
#include "shard/replica/work.h"

/* The query borrows from the plan, the ask and the arena. TOO_LARGE (arena). */
MUST_USE enum status recommend_call_query(const struct recommend_plan *plan,
                                          const struct recommend_ask *ask,
                                          struct arena *arena,
                                          struct replica_query *out_query);
/* Adds the contents of an OK answer to `reply`, which then borrows from the answer and the
 * arena. CHECKSUM, VERSION, TOO_LARGE (arena). */
MUST_USE enum status recommend_call_reply(const struct recommend_ask *ask,
                                          const struct replica_answer *answer,
                                          struct arena *arena,
                                          struct recommend_reply *reply);

#endif
