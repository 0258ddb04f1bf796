/* SPDX-License-Identifier: Apache-2.0 */
/* Orders the matches of a listing by their grade, and within it by relevance and evidence. Each product keeps its
 * best variant. Part of the candidates stage. */
#ifndef SOUK_SERVER_PIPELINE_LISTING_RANK_H
#define SOUK_SERVER_PIPELINE_LISTING_RANK_H

#include "server/pipeline/listing.h"
#include "server/pipeline/sources.h"

/* TOO_LARGE, QUANTITY_OVERFLOW. */
MUST_USE enum status listing_rank(const struct stage_listing *listing,
                                  const struct sources_input *in,
                                  struct sources_output *out,
                                  struct recommend_ranked *out_ranked);

#endif
