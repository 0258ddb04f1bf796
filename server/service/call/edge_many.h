/* SPDX-License-Identifier: Apache-2.0 */
/* An RPC that calls several shards at once, in one round or more. */
#ifndef SOUK_SERVER_SERVICE_CALL_EDGE_MANY_H
#define SOUK_SERVER_SERVICE_CALL_EDGE_MANY_H

#include "server/service/call/scatter.h"
#include "server/service/convert/reply.h"

struct edge_many;
typedef void edge_many_finish(struct edge_many *many);

struct edge_many {
    struct edge edge;
    struct scatter scatter;
    const void *request;
    edge_many_finish *finish;
    void *user;
    bool allow_partial; /* a read of a shard without a quorum counts as an empty answer */
};

/* Continues a call that was begun. NULL when the call has been answered. */
struct edge_many *edge_many_from(struct edge *edge, const void *request);

/* The routing keys of a request's SKU ids. INVALID: not 1 to batch_max_items valid ids. */
MUST_USE enum status edge_many_sku_keys(struct edge_many *many, const char *field,
                                        char *const *sku_ids, size_t count,
                                        const uint64_t **out_keys,
                                        struct problem *problem);
/* Adds a copy of `query` for each owner of the SKUs. A copy names its shard's SKUs in the order of
 * the request, and has their `check_lines`. */
MUST_USE enum status edge_many_by_sku(struct edge_many *many, const char *field,
                                      char *const *sku_ids, size_t count,
                                      const struct inventory_query *query,
                                      struct problem *problem);
/* Runs the round. `finish` runs whatever the parts' statuses, as a job if they read much. */
void edge_many_submit(struct edge_many *many, edge_many_finish *finish);

/* Whether every part was read. If not, the call has been answered. */
MUST_USE bool edge_many_read_ok(struct edge_many *many);
/* For a write that each shard applies by itself. True: GetOutcome has fenced it on some shards after
 * others had applied it, and the call has been answered with that. */
MUST_USE bool edge_many_fenced_halfway(struct edge_many *many);
/* After edge_many_read_ok: those of the request's ids whose part was not read. */
char **edge_many_unavailable(const struct edge_many *many, char *const *ids, size_t count,
                             struct reply *reply, size_t *out_count);
/* The stamp of each part that succeeded. */
Souk__V1__ReadStamp **edge_many_stamps(const struct edge_many *many, struct reply *reply,
                                       size_t *out_count);
void edge_many_trailers(struct edge_many *many);
/* The same for one command on each shard; a replay if it is one on all of them. */
void edge_many_write_trailers(struct edge_many *many);
/* edge_reply with edge_many_trailers. */
void edge_many_reply(struct edge_many *many, const struct reply *reply,
                     const ProtobufCMessage *response);
/* Whether the response to a batch read may be sent: it was built whole, and is within
 * message_max_bytes. If not, the call is answered with how to ask for less. */
MUST_USE bool edge_many_fits(struct edge_many *many, const struct reply *reply,
                             const ProtobufCMessage *response);
/* Ids of a repeated field, checked: at most batch_max_items. */
MUST_USE enum status edge_ids(struct edge *edge, const char *field, char *const *texts,
                              size_t count, struct slice **out, struct problem *problem);

#endif
