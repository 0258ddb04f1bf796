/* SPDX-License-Identifier: Apache-2.0 */
/* Makes a profile write or an erasure wait until it has reached the actor's links. */
#ifndef SOUK_SERVER_SERVICE_PERSONA_PERSONA_SETTLE_H
#define SOUK_SERVER_SERVICE_PERSONA_PERSONA_SETTLE_H

#include "server/service/call/edge.h"

/* Both propose one->command to the actor's shard, as edge_submit_command, and use one->user
 * until `finish`. */
void persona_submit_upsert(struct edge_one *one, struct hash128 customer,
                           edge_finish *finish);
/* Also waits for the replicas of the other shards, and adds the linked visitors to the proof. */
void persona_submit_erase(struct edge_one *one, const struct customer_command *command,
                          edge_finish *finish);

/* Proposes one->command to the actor's shard. */
void persona_submit(struct edge_one *one, struct hash128 actor, edge_finish *finish);
/* Answers a call whose write is logged but whose wait for other shards failed. */
void persona_fail_wait(struct edge *edge, enum status status);

#endif
