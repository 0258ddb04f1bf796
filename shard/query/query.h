/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Packs, unpacks and serves the queries of table.h. Results live in the given arena. Every function
 * returns TOO_LARGE when that is full, and those that read bytes return CHECKSUM for malformed ones.
 */
#ifndef SOUK_SHARD_QUERY_QUERY_H
#define SOUK_SHARD_QUERY_QUERY_H

#include "shard/base/slicing.h"
#include "shard/query/read_job.h"
#include "shard/query/table.h"

/* clang-format off */
#define QUERY_METHOD(name, number, ...) REPLICA_METHOD_##name = (number),
enum replica_method { QUERY_ALL(QUERY_METHOD) };

#define QUERY_TYPES(name, number, machine, flags, Request, Response, serve) \
    typedef struct Request query_request_##name; \
    typedef struct Response query_response_##name;
QUERY_ALL(QUERY_TYPES)

/* These two do not compile unless the pointer has the type that the query's row names. */
#define QUERY_REQUEST(name, ...) ((const query_request_##name *){__VA_ARGS__})
#define QUERY_UNPACK(name, bytes, arena, out) \
    query_unpack(REPLICA_METHOD_##name, bytes, arena, (query_response_##name *){out})
/* clang-format on */

enum {
    QUERY_METHODS_END = 256,
};

struct replica_message_query {
    uint32_t method; /* enum replica_method; an unknown one is UNIMPLEMENTED */
    struct slice request;
};

struct inventory_command;

/* What a query may read. A state machine sets the members of its own kind of shard. */
struct query_context {
    struct read_result result;
    struct slicing *slicing; /* NULL if the read may not take several slices */
    int64_t now_ms;
    /* query_serve provides this arena. It has no limit, and lasts until the response is packed. */
    struct arena *scratch;

    const struct inventory *inventory;
    const struct content_indexes *content;
    const struct degree_table *tokens; /* NULL while the weights of tokens are unknown */
    enum status (*decode_command)(struct slice bytes, struct arena *arena,
                                  struct inventory_command *out);

    const struct customer_shard *customers;
    struct facts_cache *facts;
    uint64_t loaded_index; /* the log index of the state that was loaded from the store */
};

/* An unknown method has no flags. */
bool query_has_flag(uint32_t method, enum query_flag flag);

/* Prefer the typed QUERY_PACK (shard/replica/work.h) and QUERY_UNPACK. A NULL request is empty. */
MUST_USE enum status query_pack(enum replica_method method, const void *request,
                                struct arena *arena,
                                struct replica_message_query *out_query);
MUST_USE enum status query_unpack(enum replica_method method, struct slice bytes,
                                  struct arena *arena, void *out_response);
size_t query_response_size(enum replica_method method);

/* Runs on the loop that owns the shard, and leaves the response or a job in context->result. Returns
 * UNIMPLEMENTED for a method that this kind of shard does not have. */
MUST_USE enum status query_serve(struct query_context *context,
                                 const struct replica_message_query *query);

/* Returns the array with room for one more item. It must have begun empty. */
void *query_grow(struct arena *scratch, void *items, size_t count, size_t item_size);

#endif
