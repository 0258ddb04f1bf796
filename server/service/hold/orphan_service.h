/* SPDX-License-Identifier: Apache-2.0 */
/* HoldService.ListOrphans and ReleaseOrphans. */
#ifndef SOUK_SERVER_SERVICE_ORPHAN_SERVICE_H
#define SOUK_SERVER_SERVICE_ORPHAN_SERVICE_H

#include "proto/souk/v1/hold.grpc-c.h"

void orphan_service_list(struct rpc_call *rpc,
                         const Souk__V1__ListOrphansRequest *request, void *context);
void orphan_service_release(struct rpc_call *rpc,
                            const Souk__V1__ReleaseOrphansRequest *request,
                            void *context);

#endif
