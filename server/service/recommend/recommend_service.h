/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of souk.v1.RecommendService that have files of their own; for
 * recommend_service.c, which registers them. */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_SERVICE_H
#define SOUK_SERVER_SERVICE_RECOMMEND_SERVICE_H

#include "proto/rpc/rpc_stream.h"
#include "proto/souk/v1/recommend.pb-c.h"

struct recommend_run;
/* False when the call has failed, or starts again because the shards are other ones now. */
bool recommend_responds(struct recommend_run *run);

#endif
