/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the stages of one recommendation (stages.h). It does no I/O and reads no clock, and one thread
 * at a time drives it:
 *
 *     recommend_flow_start
 *     until done: send what recommend_flow_next returns, pass replies to recommend_flow_answer, and
 *                 call recommend_flow_tick at recommend_flow_due
 *
 * If the caller `offloads`, the flow pauses before a costly stage. The caller then runs
 * recommend_flow_work on any thread, and recommend_flow_resume on its own.
 *
 * Everything that a reply points to must live as long as the flow.
 */
#ifndef SOUK_SERVER_PIPELINE_FLOW_H
#define SOUK_SERVER_PIPELINE_FLOW_H

#include "server/pipeline/stages.h"
#include "shard/base/clock.h"

const char *recommend_phase_text(enum recommend_phase phase);

/* `tables` must belong to the calling thread. */
void recommend_flow_start(struct recommend_flow *flow, const struct recommend_plan *plan,
                          const struct recommend_tables *tables, struct arena *arena,
                          struct moment now);
/* The next request to send; NULL when all of the round have been handed out. */
const struct recommend_ask *recommend_flow_next(struct recommend_flow *flow);
/* Hands out the next request and those that follow it with the same kind, table and options.
 * Returns the first of `*out_count`, or NULL. */
const struct recommend_ask *recommend_flow_next_alike(struct recommend_flow *flow,
                                                      uint32_t *out_count);
/* Whether the requests that wait to be handed out are slices of a long scan. */
bool recommend_flow_scans(const struct recommend_flow *flow);
/* False for a request that has been answered or has timed out. */
bool recommend_flow_awaits(const struct recommend_flow *flow,
                           const struct recommend_ask *ask);
/* Replies that are not awaited are ignored. */
void recommend_flow_answer(struct recommend_flow *flow, const struct recommend_ask *ask,
                           const struct recommend_reply *reply, struct moment now);
/* Ends a round whose time is over. */
void recommend_flow_tick(struct recommend_flow *flow, struct moment now);
/* When the current round times out (monotonic). */
uint64_t recommend_flow_due(const struct recommend_flow *flow);
/* The caller must not tick a paused flow. */
bool recommend_flow_paused(const struct recommend_flow *flow);
/* Does a slice of the paused stage's work, and returns true after the last. It reads no table and
 * allocates only from `arena`, which must live as long as the flow. */
bool recommend_flow_work(struct recommend_flow *flow, struct arena *arena);
void recommend_flow_resume(struct recommend_flow *flow, struct moment now);
/* Ends the flow with this status, unless it is done. Not during recommend_flow_work. */
void recommend_flow_abort(struct recommend_flow *flow, enum status status);
bool recommend_flow_done(const struct recommend_flow *flow);
/* An estimate of the CPU time so far, in units of about half a millisecond. It reads no clock. */
uint32_t recommend_flow_work_done(const struct recommend_flow *flow);

/* Whether the reason's evidence count is a lower bound. */
bool recommend_flow_at_least(const struct recommend_flow *flow,
                             const struct recommend_reason *reason);
/* The id of a seed or click, as its owner or else the request spelled it; {NULL, 0} if unknown. */
struct slice recommend_flow_sku_id(const struct recommend_flow *flow, uint64_t sku_hash);

#endif
