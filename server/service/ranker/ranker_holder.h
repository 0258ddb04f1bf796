/* SPDX-License-Identifier: Apache-2.0 */
/* The node's current models. It follows the local replica of the metadata group, and owns the
 * trainer. */
#ifndef SOUK_SERVER_SERVICE_RANKER_RANKER_HOLDER_H
#define SOUK_SERVER_SERVICE_RANKER_RANKER_HOLDER_H

#include "shard/ranker/ranker.h"

struct service;

struct ranker_holder *ranker_holder_start(struct service *service);
/* Before runtime_stop. It waits for the trainer to give up a run. */
void ranker_holder_stop(struct ranker_holder *holder);
void ranker_holder_free(struct ranker_holder *holder);

/* Any thread. NULL if no model may rank at this time; release it with ranker_unpin. */
const struct ranker *ranker_pin(struct ranker_holder *holder, int64_t now_ms);
void ranker_unpin(const struct ranker *ranker);

#endif
