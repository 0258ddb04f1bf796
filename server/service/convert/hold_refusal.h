/* SPDX-License-Identifier: Apache-2.0 */
/* Refusals of holds and orders whose cause only the command shows: those of kits and moves. */
#ifndef SOUK_SERVER_SERVICE_CONVERT_HOLD_REFUSAL_H
#define SOUK_SERVER_SERVICE_CONVERT_HOLD_REFUSAL_H

#include "server/service/convert/refusal.h"

/* Rewords the message of refusal_of_outcome if it can say more. The command's kits are expanded. */
void hold_refusal_explain(const struct inventory_command *command,
                          const struct inventory_outcome *outcome,
                          struct problem *problem);

/* Makes the problem name the promotion that the outcome reports as exhausted, and returns that name. Empty: it is not known. */
struct slice hold_refusal_name_promotion(const struct inventory_command *command,
                                         const struct inventory_outcome *outcome,
                                         uint64_t hash_seed, struct problem *problem);

#endif
