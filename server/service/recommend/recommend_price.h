/* SPDX-License-Identifier: Apache-2.0 */
/* The offered prices of a recommendation's items. On the run's home loop. */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_PRICE_H
#define SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_PRICE_H

#include "server/service/convert/reply.h"
#include "server/service/recommend/recommend_run.h"

/* Prices the items of a flow that is done, then calls run->finish: at once, or after the uses of
 * limited promotions have been read. */
void recommend_price_finish(struct recommend_run *run, struct moment now);
/* NULL unless a promotion applies to the item at this place. */
Souk__V1__ItemPrice *recommend_price_reply(const struct recommend_run *run,
                                           uint32_t place, struct reply *reply);
bool recommend_price_personalized(const struct recommend_run *run);

#endif
