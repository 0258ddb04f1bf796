/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes the votes that would show a web page what one person did.
 *
 * A linked visitor's events join the customer's sessions. A page can therefore mark a session with a rare or
 * invented SKU, and then ask what occurs with that SKU. So a request with a publishable key ranks only the pairs
 * of SKUs that several sessions or buyers share. The votes are removed from the sums over all shards, before any
 * source, search or learned ranker reads them.
 *
 * The functions do nothing for other callers. They copy what they keep, because the sums may borrow from a
 * shard's response or from a cached neighbour list.
 */
#ifndef SOUK_SERVER_PIPELINE_PUBLIC_EVIDENCE_H
#define SOUK_SERVER_PIPELINE_PUBLIC_EVIDENCE_H

#include "server/pipeline/stage.h"

/* Hides the clicks on SKUs that have one buyer from the search, which would find that buyer's session by them. */
void public_evidence_filter_clicks(const struct stage_env *env,
                                   struct recommend_query *query);
void public_evidence_filter_sessions(const struct stage_env *env,
                                     struct recommend_partial *sums);
void public_evidence_filter_walk(const struct stage_env *env, struct walk_votes *seeds,
                                 uint32_t seed_count);

#endif
