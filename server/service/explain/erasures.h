/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows the customer shards, by replica or subscription, and has the answers to whoever they erase
 * forgotten, whichever node took the call. That is posted to all loops before any call ends
 * that has seen the erasure applied here: so what such a call posts comes behind it.
 */
#ifndef SOUK_SERVER_SERVICE_ERASURES_H
#define SOUK_SERVER_SERVICE_ERASURES_H

#include "server/coordinator/shard_map.h"
#include "server/service/explain/answer_memory.h"

struct erasures;

/* All three outlive it. */
struct erasures *erasures_start(struct runtime *runtime, const struct shard_map *map,
                                struct answer_memory *answers);
/* Before runtime_stop. */
void erasures_stop(struct erasures *erasures);
/* After it. NULL is fine. */
void erasures_free(struct erasures *erasures);

/* Would this node hear of the actor's erasure? Not unless it follows their shard: then
 * nothing of theirs may be kept. Any thread. */
bool erasures_heard(const struct erasures *erasures, struct hash128 actor);

#endif
