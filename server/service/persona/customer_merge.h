/* SPDX-License-Identifier: Apache-2.0 */
/* PersonaService.MergeCustomers. */
#ifndef SOUK_SERVER_SERVICE_PERSONA_CUSTOMER_MERGE_H
#define SOUK_SERVER_SERVICE_PERSONA_CUSTOMER_MERGE_H

#include "proto/souk/v1/persona.grpc-c.h"

void customer_merge(struct rpc_call *rpc, const Souk__V1__MergeCustomersRequest *request,
                    void *context);

#endif
