/* SPDX-License-Identifier: Apache-2.0 */
/* Reorders the first tier's blend with the learned ranker. It scores a pool: the blend's best items,
 * the actor's own and, for for-you, the popular ones. Part of the candidates stage. */
#ifndef SOUK_SERVER_PIPELINE_RERANK_H
#define SOUK_SERVER_PIPELINE_RERANK_H

#include "server/pipeline/rerank_features.h"

enum {
    RERANK_SESSION_ROWS = 64,
};

/* The tier's blend, reordered if a model applies to the request. The first pool of a request is kept
 * in `out`. TOO_LARGE, QUANTITY_OVERFLOW. */
MUST_USE enum status rerank_blend(const struct sources_input *in,
                                  struct sources_output *out,
                                  struct recommend_ranked *out_ranked);
uint32_t rerank_pool_max(enum ranker_task task);
/* False if there is no pool, or the SKU is not in it. */
bool rerank_row(const struct rerank_pool *pool, uint64_t sku_hash,
                struct forest_row *out);

#endif
