/* SPDX-License-Identifier: Apache-2.0 */
/* The offered prices of a recommendation's items. On the run's home loop. */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_PRICE_H
#define SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_PRICE_H

#include "proto/souk/v1/recommend.pb-c.h"
#include "server/service/convert/reply.h"
#include "server/service/recommend/recommend_run.h"

/* Prices the items of a flow that is done, then calls run->finish: at once, or after the uses of
 * limited promotions have been read. */
void recommend_price_finish(struct recommend_run *run, struct moment now);
/* Sets the offer and the prior price of the item at this place, which has a SKU. */
void recommend_price_reply(const struct recommend_run *run, uint32_t place,
                           struct reply *reply, Souk__V1__RecommendedItem *message);
bool recommend_price_personalized(const struct recommend_run *run);

#endif
