/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Paged lists. `struct pager` checks the request's token, collects a page and signs the next token. It
 * fills the response by field name: the first field holds the items, and there is a `next_page_token`.
 *
 * Most lists are read from one shard after the other (server/coordinator/list_walk.h). Their handler
 * only describes them in a `struct edge_listing`, which also fills `stamps` and `stamp`. A list that
 * merges several sources, or has a cursor of its own, reads them itself and feeds a pager.
 */
#ifndef SOUK_SERVER_SERVICE_CALL_EDGE_LIST_H
#define SOUK_SERVER_SERVICE_CALL_EDGE_LIST_H

#include "server/coordinator/list_walk.h"
#include "server/service/call/shard_request.h"
#include "server/service/convert/reply.h"

struct pager {
    struct edge *edge;
    struct page_query query;
    bool resumed;        /* the request has a token */
    struct slice cursor; /* from that token, in the list's own format */
    struct reply reply;  /* for building the items */
    void **items;
    size_t count;
    size_t capacity;
    size_t packed_bytes;
    char *next_token; /* NULL on the last page */
};

/* Returns BAD_TOKEN unless the token is empty, or was issued for this list and fingerprint. */
MUST_USE enum status pager_open(struct pager *pager, struct edge *edge, uint32_t list,
                                uint64_t fingerprint, const char *token,
                                struct problem *problem);
/* Adds a message or string to the page. NULL adds nothing. */
void pager_add(struct pager *pager, void *item);
/* Adds a message that may be large, and returns whether the page has room for another. */
bool pager_add_large(struct pager *pager, void *message);
/* Makes the next page begin at this cursor. Without that, the page is the last. */
void pager_continue(struct pager *pager, struct slice cursor);
/* These are for a cursor of 64-bit numbers. Reading returns false, and leaves them unchanged, unless
 * the cursor has exactly so many. */
bool pager_read_numbers(const struct pager *pager, uint64_t *numbers, size_t count);
void pager_continue_numbers(struct pager *pager, const uint64_t *numbers, size_t count);
/* Returns the response for the handler to complete and send, or NULL after failing the call. */
void *pager_response(struct pager *pager);
/* Sends a response that has only the items and the token. */
void pager_reply(struct pager *pager);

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
    uint32_t list;              /* as in struct page_query */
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

/* Defines the `item` of an inventory list, which converts each of the answer's `items`. */
#define EDGE_LIST_ITEM(name, items, convert)                                             \
    static void *name(const struct edge_list *list, struct reply *reply,                 \
                      const struct edge_page *page, uint32_t index)                      \
    {                                                                                    \
        (void)list;                                                                      \
        return convert(reply, &page->answer.inventory.items[index]);                     \
    }
/* The members of a listing that come straight from its request. */
#define EDGE_LIST_REQUEST(request)                                                       \
    .page_size = (request)->page_size, .page_token = (request)->page_token,              \
    .read = (request)->read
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

MUST_USE enum status edge_list_start(struct edge_list *list,
                                     const struct edge_listing *listing,
                                     struct problem *problem);
/* Fails the call, and returns true, unless the status and the stamp of a shard's answer are good. */
bool edge_list_failed(struct edge_list *list, const struct shard_request *request,
                      enum status status);
/* For a `finish` that has `item` too: sends the response. */
void edge_list_reply(struct edge_list *list);
char *edge_list_token(const struct edge_list *list, struct reply *reply);

#endif
