/* SPDX-License-Identifier: Apache-2.0 */
/* Refusals of holds and orders whose cause only the command shows: those of kits and moves. */
#ifndef SOUK_SERVER_SERVICE_CONVERT_HOLD_REFUSAL_H
#define SOUK_SERVER_SERVICE_CONVERT_HOLD_REFUSAL_H

#include "server/service/convert/refusal.h"

/* Rewords the message of refusal_of_outcome if it can say more. The command's kits are expanded. */
void hold_refusal_explain(const struct inventory_command *command,
                          const struct inventory_outcome *outcome,
                          struct problem *problem);

#endif
