/* SPDX-License-Identifier: Apache-2.0 */
/* CheckAvailability of kits: the request gets a line for each part, and the results are folded back. */
#ifndef SOUK_SERVER_SERVICE_STOCK_CHECK_KITS_H
#define SOUK_SERVER_SERVICE_STOCK_CHECK_KITS_H

#include "proto/souk/v1/stock.pb-c.h"
#include "server/service/call/kit_date.h"
#include "server/service/convert/reply.h"
#include "shard/inventory/query.h"

/* `kits` has the parts of each line. NULL: none is a kit. The arena has no limit. */
const Souk__V1__CheckAvailabilityRequest *
check_kits_expand(const Souk__V1__CheckAvailabilityRequest *request,
                  const struct slice *kits, struct arena *arena);
/* Fails the lines of parts that are kits themselves. `inner` has the parts of each line, or is NULL. */
void check_kits_refuse_inner(const struct slice *inner, size_t count, struct reply *reply,
                             Souk__V1__CheckAvailabilityResponse *response);
/* Tells the parts among the lines of the expanded request the dates of their kits. */
void check_kits_date(const struct slice *kits, const struct kit_date *dates, size_t count,
                     struct inventory_check_line *lines);
/* Turns the response to the expanded request into that of its first `count` lines. True: a kit's date
 * needs another round. */
bool check_kits_fold(const struct slice *kits, struct kit_date *dates, size_t count,
                     bool preorder, struct reply *reply,
                     Souk__V1__CheckAvailabilityResponse *response);

#endif
