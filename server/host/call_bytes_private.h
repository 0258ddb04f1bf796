/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of call_bytes share; stays in this folder. */
#ifndef SOUK_SERVER_HOST_CALL_BYTES_PRIVATE_H
#define SOUK_SERVER_HOST_CALL_BYTES_PRIVATE_H

#include "server/host/shard_call.h"
#include "shard/base/wire.h"
#include "shard/replica/work.h"

void wire_inventory_query(struct wire *wire, struct inventory_query *query);
void wire_inventory_answer(struct wire *wire, struct inventory_answer *answer);
void wire_inventory_outcome(struct wire *wire, struct inventory_outcome *outcome);
void wire_inventory_counters(struct wire *wire, struct inventory_counters *counters);

void wire_customer_query(struct wire *wire, struct replica_customer_query *query);
void wire_customer_profile(struct wire *wire, struct customer_profile *profile);
void wire_customer_context(struct wire *wire, struct customer_context *context);
void wire_customer_actions(struct wire *wire, struct customer_actions *actions);
void wire_customer_history(struct wire *wire, struct customer_history *history);
void wire_customer_events(struct wire *wire, struct customer_events *page);
void wire_customer_outcome(struct wire *wire, struct customer_outcome *outcome);
void wire_customer_counters(struct wire *wire, struct customer_counters *counters);

/* Of recommendations: the question, and what was found. */
void wire_search(struct wire *wire, struct replica_query *query);
void wire_together(struct wire *wire, struct replica_query *query);
void wire_found(struct wire *wire, const struct replica_query *query,
                struct replica_answer *answer);
void wire_status_answer(struct wire *wire, struct replica_status *status);

void wire_query(struct wire *wire, struct replica_query *query);
void wire_answer_of(struct wire *wire, const struct replica_query *query,
                    struct replica_answer *answer);
void wire_stamp(struct wire *wire, struct replica_stamp *stamp);
void wire_read_index(struct wire *wire, struct read_index *at);

void multi_encode_request(struct wire *wire, const struct shard_call *call);
MUST_USE enum status multi_decode_request(struct wire *wire, struct shard_call *call);
void wire_multi_answer(struct wire *wire, const struct replica_query *query,
                       struct multi_read *multi);

/* Two bools in the byte that the first had to itself at feature level 1. */
static inline void wire_two_bools(struct wire *wire, bool *first, bool *second)
{
    bool extended = wire_bool_extended(wire, first, *second);
    WIRE_SET(wire, *second, extended);
}

/* A list whose length both sides know. The caller would read past the end of a shorter one. */
#define WIRE_EXACTLY(wire, list, wanted, each)                                           \
    do {                                                                                 \
        uint32_t count_ = (wanted);                                                      \
        WIRE_LIST(wire, list, count_, each);                                             \
        wire_require(wire, count_ == (wanted));                                          \
    } while (0)

#endif
