/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Retries of CreateHold with the lines in another order (feature level 4). Private to this directory.
 *
 * A fingerprint depends on the order of the lines. So the remembered result of a hold with several
 * lines ends with their order: the rank of each when they are sorted. That puts a retry's lines back
 * into the first order, in which its fingerprint can be compared and the result decoded.
 *
 * A retry whose first line is on another shard starts a new hold there. Each coordinator remembers
 * its request before it sends PREPARE, and has a line at the other's shard, so at least one is refused.
 * The RPC handler then looks for the hold that was made (server/service/hold/hold_earlier.h).
 */
#ifndef SOUK_SHARD_INVENTORY_LINE_ORDER_H
#define SOUK_SHARD_INVENTORY_LINE_ORDER_H

#include "shard/inventory/state_private.h"

/* Appends the order to the command's encoded result, if it needs one. */
void line_order_append(const struct inventory *inventory,
                       const struct inventory_command *command, struct buffer *result);
/* Whether these bytes after a result have the form of an order. */
bool line_order_valid(struct slice order);
/* Whether the command is the remembered request with its lines in another order. */
bool line_order_matches(const struct request_record *record,
                        const struct inventory_command *command);
/* Decodes the remembered outcome. A hold keeps its own order, and a refusal names the command's lines. */
MUST_USE enum status line_order_replay(const struct inventory *inventory,
                                       const struct request_record *record,
                                       const struct inventory_command *command,
                                       struct arena *arena,
                                       struct inventory_outcome *out);
/* Refuses a PREPARE in `out`, and returns true, if this shard coordinates another hold of its request. */
bool line_order_refuses_prepare(const struct inventory *inventory,
                                const struct inventory_hold_message *message,
                                struct inventory_outcome *out);
/* Likewise for a new hold that skips a shard, if another hold of its request has units here. */
bool line_order_refuses_bypass(const struct inventory *inventory,
                               const struct inventory_hold_create *command,
                               struct inventory_outcome *out);

#endif
