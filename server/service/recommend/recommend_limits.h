/* SPDX-License-Identifier: Apache-2.0 */
/* Reads which promotions have reached their limits, before a run that filters or sorts by the offered price. */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_LIMITS_H
#define SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_LIMITS_H

#include "server/service/recommend/recommend_run.h"

/* On the run's home loop. Admits the run, at once or after the read. */
void recommend_limits_read(struct recommend_run *run, struct moment now);

#endif
