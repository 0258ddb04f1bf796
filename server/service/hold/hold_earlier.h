/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A refused CreateHold may be a retry, with its lines in another order, of a request that another
 * shard has granted (shard/inventory/line_order.h). Any refusal may hide that, because the first hold
 * may have taken the last units. So the shards of the other lines are asked for the request's outcome.
 */
#ifndef SOUK_SERVER_SERVICE_HOLD_EARLIER_H
#define SOUK_SERVER_SERVICE_HOLD_EARLIER_H

#include "server/service/hold/hold_run.h"

bool hold_earlier_possible(const struct service *service,
                           const struct inventory_command *command,
                           const struct inventory_outcome *outcome);
/* Replaces the run's outcome if it finds such a hold, and finishes the run. */
void hold_earlier_find(struct hold_run *run);

#endif
