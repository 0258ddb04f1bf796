/* SPDX-License-Identifier: Apache-2.0 */
/* The field `context` of a request. */
#ifndef SOUK_SERVER_SERVICE_MERCHANDISING_REQUEST_CONTEXT_H
#define SOUK_SERVER_SERVICE_MERCHANDISING_REQUEST_CONTEXT_H

#include "proto/souk/v1/targeting.pb-c.h"
#include "shard/merchandising/condition.h"

struct service;

/* Overwrites the parts of `context` that `message` sets, and borrows their text. `message` may be
 * NULL. INVALID. */
MUST_USE enum status request_context_read(const struct service *service,
                                          const Souk__V1__RequestContext *message,
                                          struct visit_context *context,
                                          struct problem *problem);

#endif
