/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prices the items of a quote or a recommendation. Shards are asked only if a limited promotion
 * would set a price: first for the customer's buyer key, then for the uses, and then, if it once had no
 * limit, all of them for the uses from that time. A promotion whose uses could not be read is not offered.
 */
#ifndef SOUK_SERVER_SERVICE_PRICE_PRICE_RUN_H
#define SOUK_SERVER_SERVICE_PRICE_PRICE_RUN_H

#include "proto/rpc/rpc_call.h"
#include "server/runtime/runtime.h"
#include "server/service/call/scatter.h"
#include "server/service/convert/reply.h"
#include "shard/inventory/prices.h"
#include "shard/merchandising/document.h"
#include "shard/merchandising/promotions.h"
#include "shard/price/buyer.h"

struct price_line {
    const struct inventory_sku *sku; /* NULL: it is not priced */
    int64_t available;
    struct offer offer;
    struct promotion_uses earlier; /* of the offer's promotion: those in its stripes */
};

struct price_run {
    /* In. */
    struct scatter scatter;
    const struct promotions *promotions; /* NULL: none */
    struct visit *visit;
    uint64_t allowed;      /* the promotions that this actor may get */
    uint64_t shopper_work; /* segments_work of the visit's shopper */
    bool is_customer;
    struct hash128 actor; /* that of a merged account gives way to its owner */
    const struct inventory_hold_id *replaced;
    uint32_t replaced_count;
    struct price_line *lines;
    uint32_t line_count;
    void (*finish)(struct price_run *run);
    /* In, if it is known; else out, if it was needed. */
    bool buyer_read;
    struct buyer_keys buyer;
    /* Out: of the first read that failed. */
    enum status status;

    bool owner_taken;
    uint64_t open;
    uint64_t unchecked;      /* limited promotions that would lower a price */
    uint64_t *keys;          /* of those, in order */
    struct price_uses *uses; /* likewise */
    uint32_t chosen_count;   /* lines that have their offer */
    struct runtime_job job;
    const struct merchandising *document; /* of the job, as are the next two */
    const struct rpc_call *caller;
    void (*chosen)(struct price_run *run);
};

/* Sets each line's offer. True: they are final. False: call price_run_check. */
bool price_run_choose(struct price_run *run);
/* Whether choosing takes too long for a shard loop. */
bool price_run_is_costly(const struct price_run *run,
                         const struct merchandising *document);
/* price_run_choose as a job, which then calls `chosen`; the offers are final if `unchecked` is 0.
 * If the caller gives up, the job sets `status` and prices no further line. */
void price_run_offload(struct price_run *run, const struct merchandising *document,
                       const struct rpc_call *caller,
                       void (*chosen)(struct price_run *run));
/* Checks the limits and corrects the offers. `finish` runs once, on any thread. */
void price_run_check(struct price_run *run);

/* Adds a read of the customer's keys to the round, and takes them from its answer. */
struct shard_request *price_buyer_ask(struct scatter *scatter, struct hash128 customer);
MUST_USE enum status price_buyer_take(const struct shard_request *call,
                                      struct buyer_keys *out_buyer);

/* Once, if `buyer` says that the account was merged: makes its owner the actor, whose keys are yet to be read. */
bool price_run_take_owner(struct price_run *run);

/* The line as a hold stores it. It borrows from the SKU and the document. */
struct price_item price_line_item(const struct price_line *line, int64_t quantity);
Souk__V1__ItemPrice *price_line_reply(struct reply *reply, const struct price_line *line,
                                      int64_t quantity);

#endif
