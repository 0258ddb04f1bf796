/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rounds of calls to several shards at once. Unlike edge_many it needs no RPC and answers none,
 * and the results of every round live until scatter_close.
 */
#ifndef SOUK_SERVER_SERVICE_PRICE_SCATTER_H
#define SOUK_SERVER_SERVICE_PRICE_SCATTER_H

#include <stdatomic.h>

#include "server/coordinator/shard_map.h"
#include "server/host/shard_call.h"

struct scatter;
struct service;

struct scatter_call {
    struct scatter_call *next;  /* of its round */
    struct scatter_call *older; /* of all rounds */
    struct scatter *scatter;
    enum shard_map_table table;
    unsigned place; /* in the shard map */
    /* The positions of the items that scatter_group gave it. */
    uint32_t *items;
    uint32_t item_count;
    struct arena arena;
    struct replica_query query;
    struct replica_answer answer;
    struct slice command; /* not empty: proposed instead of the query */
    struct replica_outcome *outcome;
    struct shard_call call;
};

struct scatter {
    struct service *service;
    uint64_t deadline_us;
    struct call_freshness fresh; /* of reads; zero: the leader serves them */
    struct arena arena;          /* without a limit; not for use while a round runs */
    struct scatter_call *round;  /* being added to, or the last one that ran */
    struct scatter_call *all;
    bool ran;
    _Atomic unsigned open;
    void (*finish)(struct scatter *scatter);
};

void scatter_init(struct scatter *scatter, struct service *service, uint64_t deadline_us);
void scatter_close(struct scatter *scatter);

/* A call to the owner of `hash`. After a round has run, this begins the next. */
struct scatter_call *scatter_add(struct scatter *scatter, enum shard_map_table table,
                                 uint64_t hash);
/* Adds one call for each shard that owns some of the hashes. */
void scatter_group(struct scatter *scatter, enum shard_map_table table,
                   const uint64_t *hashes, uint32_t count);
/* `finish` runs once, on any thread, perhaps before this returns. */
void scatter_run(struct scatter *scatter, void (*finish)(struct scatter *scatter));
enum status scatter_status(const struct scatter_call *call);

#endif
