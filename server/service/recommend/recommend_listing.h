/* SPDX-License-Identifier: Apache-2.0 */
/* The fields that a search adds to a recommendation. */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_LISTING_H
#define SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_LISTING_H

#include "proto/souk/v1/recommend.pb-c.h"
#include "server/service/convert/reply.h"
#include "server/service/recommend/recommend_run.h"

void recommend_listing_reply(const struct recommend_flow *flow, struct reply *reply,
                             Souk__V1__RecommendResponse *answer);

#endif
