/* SPDX-License-Identifier: Apache-2.0 */
/* The indexes that shard/recommend keeps of what shard/customer derives. The two know nothing of
 * each other; the sink here is all that joins them. */
#ifndef SOUK_SHARD_REPLICA_CUSTOMER_INDEXES_H
#define SOUK_SHARD_REPLICA_CUSTOMER_INDEXES_H

#include "shard/base/setting.h"
#include "shard/customer/session.h"
#include "shard/recommend/evidence.h"
#include "shard/recommend/histories.h"
#include "shard/recommend/sources.h"

struct customer_indexes {
    struct evidence *evidence;
    struct histories *histories;
    /* Scratch of the sink. */
    struct histories_action *actions;
    size_t action_capacity;
    struct evidence_place *places;
    size_t place_capacity;
};

/* Returns the sink that feeds them. */
struct customer_sink customer_indexes_init(struct customer_indexes *indexes,
                                           const struct settings *settings);
void customer_indexes_close(struct customer_indexes *indexes);

/* Only `buckets` are searched: nobody here can speak for the others. `out` is zeroed. */
MUST_USE enum status
customer_indexes_search(const struct customer_indexes *indexes,
                        const struct recommend_customer_search *search, uint64_t buckets,
                        uint64_t version, struct arena *arena,
                        struct recommend_customer_found *out);
/* False if the counts of this kind have not changed since the last call. */
bool customer_indexes_take_degrees(struct customer_indexes *indexes,
                                   enum recommend_degrees kind, uint64_t version,
                                   struct degree_delta *out_delta);

#endif
