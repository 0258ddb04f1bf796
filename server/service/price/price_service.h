/* SPDX-License-Identifier: Apache-2.0 */
/* The handlers of souk.v1.PriceService; the context is the service. */
#ifndef SOUK_SERVER_SERVICE_PRICE_PRICE_SERVICE_H
#define SOUK_SERVER_SERVICE_PRICE_PRICE_SERVICE_H

#include "proto/souk/v1/price.grpc-c.h"
#include "server/service/call/service_private.h"

void price_quote(struct rpc_call *rpc, const Souk__V1__QuotePricesRequest *request,
                 void *context);
void price_list_redemptions(struct rpc_call *rpc,
                            const Souk__V1__ListRedemptionsRequest *request,
                            void *context);
void price_issue_codes(struct rpc_call *rpc, const Souk__V1__IssueCodesRequest *request,
                       void *context);
void price_get_history(struct rpc_call *rpc,
                       const Souk__V1__GetPriceHistoryRequest *request, void *context);

#endif
