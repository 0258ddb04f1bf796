/* SPDX-License-Identifier: Apache-2.0 */
/* CreateHold with fewest_parcels: asks the shards where the lines are in stock, and plans. */
#ifndef SOUK_SERVER_SERVICE_HOLD_HOLD_PARCELS_H
#define SOUK_SERVER_SERVICE_HOLD_HOLD_PARCELS_H

#include "server/service/call/edge.h"

/* hold_propose, with the planned locations as the command's preferred ones. */
void hold_parcels_propose(struct edge_one *one, const struct inventory_command *command,
                          edge_finish *finish);

#endif
