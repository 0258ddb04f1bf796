/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What else is in stock, beside the refusal of a hold that is short: asked for by the
 * recommender while the caller waits, told once, and never part of what was decided.
 */
#ifndef SOUK_SERVER_SERVICE_HOLD_SUBSTITUTES_H
#define SOUK_SERVER_SERVICE_HOLD_SUBSTITUTES_H

#include "proto/souk/v1/hold.pb-c.h"
#include "server/service/call/edge.h"

MUST_USE enum status hold_substitutes_check(const Souk__V1__CreateHoldRequest *request,
                                            struct problem *problem);
/* For edge_one.refused: answers with the refusal, and with substitutes if it is short. */
void hold_substitutes_refuse(struct edge_one *one);

#endif
