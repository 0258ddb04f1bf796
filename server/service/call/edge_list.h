/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A paged list, read from one shard after the other (server/coordinator/list_walk.h). A handler
 * describes it, and the response is filled by field name: its first field holds the items, and it
 * has `next_page_token` and perhaps `stamps` and `stamp`.
 */
#ifndef SOUK_SERVER_SERVICE_CALL_EDGE_LIST_H
#define SOUK_SERVER_SERVICE_CALL_EDGE_LIST_H

#include "server/coordinator/list_walk.h"
#include "server/service/call/shard_request.h"
#include "server/service/convert/reply.h"

/* What one shard returned. */
struct edge_page {
    struct edge_page *next;
    struct replica_stamp stamp;
    struct replica_answer answer;
    uint32_t count;
    struct slice next_token; /* the shard's own; empty at its end */
    const void *decoded;     /* for the listing's `take` to set */
};

struct edge_list;

struct edge_listing {
    enum page_list list;
    enum shard_map_table table; /* 0: SKUs */
    uint64_t fingerprint;       /* of the request's filters, which a token is bound to */
    int32_t page_size;
    const char *page_token;
    const uint64_t *only; /* the one key whose owner is asked; NULL: all shards */
    const Souk__V1__ReadOptions *read;
    bool one_shard; /* a response holds one page of one shard */
    bool costly;    /* `item` is too slow for a shard loop */
    void *user;

    /* An inventory list has its query, and EDGE_LIST_COUNT of the answer's item count. */
    struct inventory_query query;
    size_t count_offset;
    /* Any other list builds each query, and sets each page's count and token. */
    enum status (*ask)(struct edge_list *list, const struct list_ask *ask,
                       struct replica_query *out_query);
    enum status (*take)(struct edge_list *list, struct edge_page *page);

    /* The message or string for an item. NULL leaves it out. */
    void *(*item)(const struct edge_list *list, struct reply *reply,
                  const struct edge_page *page, uint32_t index);
    /* Optional: changes the response before it is sent. */
    void (*amend)(const struct edge_list *list, struct reply *reply, void *response);
    /* In place of `item`, for a handler that goes on with the pages. */
    void (*finish)(struct edge_list *list);
};

#define EDGE_LIST_COUNT(member) offsetof(struct inventory_answer, member)

struct edge_list {
    struct edge edge;
    struct edge_listing listing;
    struct list_walk walk;
    struct shard_request request;
    struct edge_page *first;
    struct edge_page *last;
    unsigned page_count;
    uint32_t item_count;
    uint32_t empty_slices; /* of the ledger */
    size_t bytes_before;   /* of the call's arena, before the first shard was asked */
};

/* NULL when the call has been answered. */
struct edge_list *edge_list_new(struct service *service, struct rpc_call *rpc);
void edge_list_start(struct edge_list *list, const struct edge_listing *listing);
/* Both of the above, for a request that needs no other check. */
void edge_list_serve(struct service *service, struct rpc_call *rpc,
                     const struct edge_listing *listing);
/* For a `finish` that has `item` too: sends the response. */
void edge_list_reply(struct edge_list *list);
char *edge_list_token(const struct edge_list *list, struct reply *reply);

#endif
