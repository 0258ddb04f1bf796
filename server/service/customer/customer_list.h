/* SPDX-License-Identifier: Apache-2.0 */
/* CustomerService.ListCustomers: a page of profiles from one customer shard. */
#ifndef SOUK_SERVER_SERVICE_CUSTOMER_LIST_H
#define SOUK_SERVER_SERVICE_CUSTOMER_LIST_H

#include "proto/souk/v1/customer.pb-c.h"

struct rpc_call;

void customer_list_call(struct rpc_call *rpc,
                        const Souk__V1__ListCustomersRequest *request, void *context);

#endif
