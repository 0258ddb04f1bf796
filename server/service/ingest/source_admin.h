/* SPDX-License-Identifier: Apache-2.0 */
/* StockService.ListStreamSources and DeleteStreamSource. */
#ifndef SOUK_SERVER_SERVICE_SOURCE_ADMIN_H
#define SOUK_SERVER_SERVICE_SOURCE_ADMIN_H

#include "proto/souk/v1/stock.grpc-c.h"

void source_admin_list(struct rpc_call *rpc,
                       const Souk__V1__ListStreamSourcesRequest *request, void *context);
void source_admin_delete(struct rpc_call *rpc,
                         const Souk__V1__DeleteStreamSourceRequest *request,
                         void *context);

#endif
