/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both ends of REPLICA_METHOD_TRIGGER_SCAN and REPLICA_METHOD_TRIGGER_FEED, which need feature
 * level 2. Results live in the arena. Pages are bounded by their work, so one may be empty and
 * not the last.
 */
#ifndef SOUK_SHARD_REPLICA_TRIGGER_MESSAGE_H
#define SOUK_SHARD_REPLICA_TRIGGER_MESSAGE_H

#include "shard/customer/customer.h"
#include "shard/replica/read_job.h"
#include "shard/trigger/decision.h"

struct replica_query;

enum {
    TRIGGER_SCAN_SKUS_MAX = 1000, /* of all candidates and dismissals of a page */
};

struct trigger_scan_page {
    struct trigger_subject *subjects;
    uint32_t count;
    struct hash128 last; /* `after` of the next page */
    bool complete;
};
struct trigger_scan_request {
    struct hash128 after;
    int64_t now_ms;
    struct trigger_rules rules;
    uint32_t facts_wants; /* of each subject */
};
MUST_USE enum status trigger_scan_pack(const struct trigger_scan_request *request,
                                       struct arena *arena,
                                       struct replica_query *out_query);
MUST_USE enum status trigger_scan_serve(const struct customer_shard *shard,
                                        struct slice request, struct read_result *result);
MUST_USE enum status trigger_scan_unpack(struct slice response, struct arena *arena,
                                         struct trigger_scan_page *out_page);

struct trigger_feed_page {
    struct trigger *triggers;
    struct slice *customer_ids; /* of each */
    uint32_t count;
    uint64_t next;   /* `from` of the next page; 0 after the last */
    int64_t next_ms; /* no later trigger was created before this */
};
/* The triggers at or after a position, without withdrawn ones. */
MUST_USE enum status trigger_feed_pack(uint64_t from, bool include_holdout,
                                       struct arena *arena,
                                       struct replica_query *out_query);
/* All that are stored for one customer, as one page. */
MUST_USE enum status trigger_feed_pack_customer(struct hash128 customer,
                                                struct arena *arena,
                                                struct replica_query *out_query);
MUST_USE enum status trigger_feed_serve(const struct customer_shard *shard,
                                        struct slice request, struct arena *arena,
                                        struct slice *out_response);
MUST_USE enum status trigger_feed_unpack(struct slice response, struct arena *arena,
                                         struct trigger_feed_page *out_page);

#endif
