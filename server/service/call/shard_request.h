/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One read or proposal from a handler to a shard. It applies the edge's deadline, follows its key
 * through splits, and always ends by running `done` once. scatter.h runs several at once.
 *
 *     shard_request_init(request, edge, to_customer(actor));
 *     SHARD_QUERY(request, TIMELINE, &query);
 *     shard_request_send(request, done);
 *
 * The runtime finds the leader and retries after an election (server/host/call_route.h).
 */
#ifndef SOUK_SERVER_SERVICE_CALL_SHARD_REQUEST_H
#define SOUK_SERVER_SERVICE_CALL_SHARD_REQUEST_H

#include "server/service/call/edge.h"

struct shard_address {
    enum shard_map_table
        table; /* set: whichever shard owns `key` when the request arrives */
    uint64_t key;
    uint64_t shard_id; /* or this shard; EPOCH_CHANGED once it has been split */
    uint64_t node_id;  /* the replica on this node, instead of the leader */
};

static inline struct shard_address to_key(enum shard_map_table table, uint64_t hash)
{
    return (struct shard_address){.table = table, .key = hash};
}

static inline struct shard_address to_customer(struct hash128 actor)
{
    return to_key(SHARD_MAP_CUSTOMER, customer_hash(actor));
}

static inline struct shard_address to_shard(uint64_t shard_id)
{
    return (struct shard_address){.shard_id = shard_id};
}

static inline struct shard_address to_replica(uint64_t shard_id, uint64_t node_id)
{
    return (struct shard_address){.shard_id = shard_id, .node_id = node_id};
}

static inline struct shard_address to_metadata(void)
{
    return to_shard(DIRECTORY_SHARD_ID);
}

struct shard_request;
typedef void shard_request_done(struct shard_request *request);

struct shard_request {
    /* Set by shard_request_init, and may be changed before sending. */
    const struct edge *edge;
    struct shard_address to;
    struct arena *arena; /* of the answer; no other thread may use it until `done` */
    uint64_t deadline_us;
    struct call_freshness fresh;
    uint64_t delay_us; /* before each sending */
    /* If set, the request is sent again for as long as this returns true. */
    bool (*repeat)(const struct shard_request *request);
    void *user;

    /* It reads `query`, unless a function below has made it something else. */
    struct replica_query query;
    struct slice *commands;
    size_t command_count;
    struct slice question;
    const ProtobufCMessageDescriptor *response_type;
    bool unpacks_query;
    uint64_t transfer_to;
    enum shard_call_kind kind;

    /* Out. The first failure of: building the request, delivering it, the answer or the only
     * command, and unpacking the response. A request that has failed already is not sent. */
    enum status status;
    struct replica_answer answer;
    struct replica_outcome *outcomes; /* one per command */
    const void *response;             /* of `response_type`, or of the query's row */
    struct shard_call call; /* has the stamp, and the status of the delivery alone */

    /* In a scatter. */
    struct scatter *scatter;
    const struct scatter_spread *spread;
    const uint32_t *items; /* positions of the keys that its shard owns, ascending */
    uint32_t item_count;
    const struct shard_range *range;

    shard_request_done *done;
    struct runtime_task task;
    struct runtime_timer timer;
};

void shard_request_init(struct shard_request *request, const struct edge *edge,
                        struct shard_address to);

/* Makes it a proposal, and returns where to encode the commands. */
struct slice *shard_request_commands(struct shard_request *request, size_t count);
/* Makes it the query of a row of shard/query/table.h, and has its response unpacked on arrival. The
 * last argument is the query's request, or NULL for an empty one. */
#define SHARD_QUERY(request, name, ...)                                                  \
    shard_request_query(request, REPLICA_METHOD_##name, QUERY_REQUEST(name, __VA_ARGS__))
void shard_request_query(struct shard_request *request, enum replica_method method,
                         const void *query);
/* Makes it a question to the node-local handlers of `node_id`, which may be this node. The response
 * is `call.reply`. */
void shard_request_node(struct shard_request *request, uint64_t node_id,
                        struct slice question,
                        const ProtobufCMessageDescriptor *response_type);
/* Makes it a transfer of leadership to a replica, or with 0 to the most up-to-date one. */
void shard_request_transfer(struct shard_request *request, uint64_t replica_id);

/* `done` runs on the shard's loop or, if the request could not be submitted, before this returns. */
void shard_request_send(struct shard_request *request, shard_request_done *done);

/* Whether its shard refused it because this node has split that shard. */
bool shard_request_met_split(const struct shard_request *request);
/* The status of one command of a proposal. Commands that were decided stand even if the proposal
 * failed later. */
enum status shard_request_command_status(const struct shard_request *request,
                                         size_t command);
/* Decodes the metadata that a DIRECTORY query or a command of that group returned. The caller
 * closes `out` whatever the status. */
MUST_USE enum status shard_request_directory(const struct shard_request *request,
                                             struct directory *out);

#endif
