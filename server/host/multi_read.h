/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One call that reads several shards of a node. It is a shortcut past the cost of a call per shard,
 * and serves only what is ready: a part that would have to wait, be redirected or be retried comes
 * back SKIPPED, and its submitter asks that shard with an ordinary call.
 *
 *     ROUTE, at the submitter's node: each part gets its read index and the node that is to serve it
 *     READ, at each of those nodes:   each part gets its stamp and its answer
 *
 * The parts of a search have no answers of their own. The call has one, the sum of the served parts.
 * A READ may go to another node from feature level 3 on.
 */
#ifndef SOUK_SERVER_HOST_MULTI_READ_H
#define SOUK_SERVER_HOST_MULTI_READ_H

#include "server/host/shard_call.h"

enum {
    MULTI_PARTS_MAX = 1024, /* the most shards of a table */
};

enum multi_step {
    MULTI_ROUTE,
    MULTI_READ,
};

/* The numbers travel between nodes. */
enum multi_outcome {
    MULTI_SKIPPED = 0,
    MULTI_SERVED = 1,
    MULTI_COSTLY = 2, /* skipped, because it needs several turns of its loop */
    MULTI_SHED = 3, /* the search workers have no room; asking again would add to that */
};

struct multi_part {
    uint64_t shard_id;
    /* In: what replaces the same member of the call's query. */
    const uint64_t *sku_hashes; /* TOKENS, INVENTORY */
    uint32_t sku_hash_count;
    struct slice request; /* MESSAGE */

    /* Out of ROUTE, in of READ. */
    uint64_t node_id;     /* 0: none is known */
    struct read_index at; /* index 0: the shard has one replica */

    /* Out of READ. */
    enum multi_outcome outcome;
    struct replica_stamp stamp;
    union {
        uint64_t item_count; /* searches: the items that this shard named */
        const struct recommend_tokens *tokens;
        struct slice response;
        struct {
            const struct inventory_availability *items;
            const struct slice *missing;
            uint32_t count;
            uint32_t missing_count;
        } stock;
    };
};

struct multi_read {
    enum multi_step step;
    struct multi_part **parts;
    uint32_t part_count; /* 1 .. MULTI_PARTS_MAX */
    /* Out of a search that served any part. */
    const struct recommend_customer_found *customer_found;
    const struct recommend_sku_found *sku_found;

    /* The serving node's. */
    size_t answer_bytes_max; /* past it, no further part is begun */
    uint64_t due_us; /* the end of its wait, and later of its work; 0: not begun */
    uint32_t next;   /* the first part that it still waits for, or has not tried */
    struct multi_search *search;
};

/* Whether a multi_read can carry the query. */
bool multi_read_takes(const struct replica_query *query);
static inline bool multi_read_sums(const struct replica_query *query)
{
    return query->kind == REPLICA_QUERY_SEARCH || query->kind == REPLICA_QUERY_SKU_SEARCH;
}
/* Nothing of the parts counts unless the call ends OK. */
void multi_read_init_call(struct shard_call *call, uint64_t node_id,
                          const struct replica_query *query, struct multi_read *multi);

/* Turns a copy of the call's query into the part's. */
void multi_part_query(const struct multi_part *part, struct replica_query *query);
/* Keeps an answer that is no search's, and makes it again. Other members of `out` are left alone. */
void multi_part_keep(struct multi_part *part, const struct replica_query *query,
                     const struct replica_answer *answer);
void multi_part_answer(const struct multi_part *part, const struct replica_query *query,
                       struct replica_answer *out);

/* Sets the call's result to the sum of those of `pieces`, which have read its parts between them. */
MUST_USE enum status multi_read_join(struct shard_call *call,
                                     const struct multi_read *pieces, size_t count);

#endif
