/* SPDX-License-Identifier: Apache-2.0 */
/* The fields that a search adds to a recommendation. */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_LISTING_H
#define SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_LISTING_H

#include "proto/souk/v1/recommend.pb-c.h"
#include "server/service/convert/reply.h"
#include "server/service/recommend/recommend_run.h"

/* Reads a field by which SKUs are grouped, and leaves the name of an attribute or option in `field`. */
MUST_USE enum status recommend_group_field(const char *path, struct slice *field,
                                           enum recommend_diversity *out_kind,
                                           struct problem *problem);
/* Whether it has an offset, a sort or a facet. */
bool recommend_is_paged(const Souk__V1__RecommendRequest *request);
/* After the placement, the count and the query. */
MUST_USE enum status recommend_listing_intake(struct recommend_run *run,
                                              const Souk__V1__RecommendRequest *request,
                                              struct problem *problem);
void recommend_listing_item(const struct recommend_plan *plan,
                            const struct inventory_sku *sku, struct reply *reply,
                            Souk__V1__RecommendedItem *item);
void recommend_listing_reply(const struct recommend_flow *flow, struct reply *reply,
                             Souk__V1__RecommendResponse *answer);

#endif
