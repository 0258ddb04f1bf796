/* SPDX-License-Identifier: Apache-2.0 */
/* The second round of reads for a customer whose facts came with a digest (facts.h). */
#ifndef SOUK_SERVER_SERVICE_PRICE_LINKED_FACTS_H
#define SOUK_SERVER_SERVICE_PRICE_LINKED_FACTS_H

#include "server/service/call/scatter.h"
#include "shard/insight/facts.h"

/* Makes the scatter's next round, of one call for each link. */
MUST_USE enum status linked_facts_ask(struct scatter *scatter, const struct facts *own);
/* Completes the facts after that round. They then borrow from the scatter. */
MUST_USE enum status linked_facts_take(struct scatter *scatter,
                                       const struct facts_query *query,
                                       struct facts *own);

#endif
