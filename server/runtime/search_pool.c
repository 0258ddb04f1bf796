/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/search_pool.h"

#include <stdio.h>
#include <stdlib.h>

#include "server/host/host_multi.h"
#include "server/runtime/system_clock.h"
#include "server/runtime/thread.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    SEARCH_POOL_NAME_BYTES = 16,
};

static void search_answer_shard(struct shard_call *call, bool late)
{
    const struct replica_search *search = &call->work.search.begun;
    if (late) {
        replica_search_drop(search);
        call->status = STATUS_OUTCOME_UNKNOWN;
    } else {
        const struct arena mark = *call->arena;
        replica_search_run(search, call->arena, call->answer);
        if (!arena_keep(call->arena, &mark)) {
            *call->answer = (struct replica_answer){.status = STATUS_OVERLOADED};
        }
        call->status = call->answer->status;
    }
    call->stamp = search->stamp;
}

static void search_worker_answer(struct search_worker *worker, struct shard_call *call)
{
    bool late = call->deadline_us != 0 && system_clock_monotonic_us() > call->deadline_us;
    if (call->kind != SHARD_CALL_MULTI) {
        search_answer_shard(call, late);
    } else if (late) {
        host_multi_drop(call, MULTI_SKIPPED);
    } else {
        host_multi_finish(call);
    }
    atomic_fetch_sub_explicit(&worker->depth, 1, memory_order_relaxed);
    worker->pool->answered(call->work.search.home, call);
}

static void *search_worker_run(void *context)
{
    struct search_worker *worker = context;
    for (;;) {
        while (sem_wait(&worker->wake) != 0) {
            /* interrupted */
        }
        /* Read before the box is emptied: what was offered before the stop is answered. */
        bool stopping =
            atomic_load_explicit(&worker->pool->stopping, memory_order_acquire);
        struct mailbox_node *node = mailbox_take(&worker->calls);
        while (node != NULL) {
            struct shard_call *call = CONTAINER_OF(node, struct shard_call, node);
            node = node->next; /* the call is its loop's again in a moment */
            search_worker_answer(worker, call);
        }
        if (stopping) {
            return NULL;
        }
    }
}

void search_pool_start(struct search_pool *pool, unsigned worker_count,
                       uint64_t work_least,
                       void (*answered)(void *home, struct shard_call *call))
{
    ASSERT(worker_count <= SEARCH_POOL_WORKERS_MAX);
    *pool = (struct search_pool){
        .worker_count = worker_count, .work_least = work_least, .answered = answered};
    atomic_init(&pool->stopping, false);
    pool->workers = memory_zalloc((worker_count + 1) * sizeof *pool->workers);
    for (unsigned i = 0; i < worker_count; i++) {
        struct search_worker *worker = &pool->workers[i];
        char name[SEARCH_POOL_NAME_BYTES];
        worker->pool = pool;
        mailbox_init(&worker->calls);
        atomic_init(&worker->depth, 0);
        int failed = sem_init(&worker->wake, 0, 0);
        ASSERT(failed == 0);
        snprintf(name, sizeof name, "souk-search-%u", i % 100);
        thread_start(&worker->thread, name, search_worker_run, worker);
    }
}

void search_pool_stop(struct search_pool *pool)
{
    atomic_store_explicit(&pool->stopping, true, memory_order_release);
    for (unsigned i = 0; i < pool->worker_count; i++) {
        sem_post(&pool->workers[i].wake);
        pthread_join(pool->workers[i].thread, NULL);
        sem_destroy(&pool->workers[i].wake);
    }
    free(pool->workers);
    pool->workers = NULL;
    pool->worker_count = 0;
}

static struct search_worker *search_pool_least_busy(struct search_pool *pool)
{
    struct search_worker *least = &pool->workers[0];
    for (unsigned i = 1; i < pool->worker_count; i++) {
        if (atomic_load_explicit(&pool->workers[i].depth, memory_order_relaxed) <
            atomic_load_explicit(&least->depth, memory_order_relaxed)) {
            least = &pool->workers[i];
        }
    }
    return least;
}

/* NULL: a short search stays on its loop, and a long one finds no room. */
static struct search_worker *search_pool_choose(struct search_pool *pool, uint64_t work,
                                                size_t behind)
{
    bool is_short = work < pool->work_least;
    if (pool->worker_count == 0 || (is_short && behind < SEARCH_POOL_BEHIND_LEAST)) {
        return NULL;
    }
    struct search_worker *worker = search_pool_least_busy(pool);
    /* Of short ones no more than the loop keeps for itself. */
    size_t short_most = behind < SEARCH_POOL_SHORT_MAX ? behind : SEARCH_POOL_SHORT_MAX;
    size_t most = is_short ? short_most : SEARCH_POOL_QUEUE_MAX;
    /* Several loops may pass this at once: the limit holds but for one call of each. */
    return atomic_load_explicit(&worker->depth, memory_order_relaxed) < most ? worker
                                                                             : NULL;
}

static void search_worker_take(struct search_worker *worker, void *home,
                               struct shard_call *call)
{
    call->work.search.home = home;
    metric_add(METRIC_SEARCHES_HANDED_OVER, 1);
    atomic_fetch_add_explicit(&worker->depth, 1, memory_order_relaxed);
    if (mailbox_post(&worker->calls, &call->node)) {
        sem_post(&worker->wake);
    }
}

enum search_offer search_pool_offer(struct search_pool *pool, struct shard_host *host,
                                    void *home, struct shard_call *call, size_t behind)
{
    if (pool->worker_count == 0 || call->kind != SHARD_CALL_READ ||
        call->query->kind != REPLICA_QUERY_SEARCH) {
        return SEARCH_OFFER_DECLINED;
    }
    struct replica *replica = host_replica(host, call->shard_id);
    struct replica_query query = *call->query;
    query.at_index = query.at_index != 0 ? query.at_index : call->travel.read_index.index;
    uint64_t work = replica != NULL ? replica_search_work(replica, &query) : 0;
    struct search_worker *worker =
        work > 0 ? search_pool_choose(pool, work, behind) : NULL;
    if (worker != NULL &&
        replica_search_begin(replica, &query, &call->work.search.begun)) {
        search_worker_take(worker, home, call);
        return SEARCH_OFFER_TAKEN;
    }
    if (work == 0 || work < pool->work_least) {
        return SEARCH_OFFER_DECLINED;
    }
    metric_add(METRIC_SEARCHES_SHED, 1);
    call->status = STATUS_OVERLOADED;
    return SEARCH_OFFER_REFUSED;
}

bool search_pool_finish_multi(struct search_pool *pool, const struct shard_host *host,
                              void *home, struct shard_call *call, size_t behind)
{
    uint64_t work = host_multi_work(host, call);
    struct search_worker *worker =
        work > 0 ? search_pool_choose(pool, work, behind) : NULL;
    if (worker != NULL) {
        search_worker_take(worker, home, call);
    } else if (work == 0 || work < pool->work_least) {
        host_multi_finish(call);
    } else if (pool->worker_count == 0) {
        host_multi_drop(call, MULTI_COSTLY); /* shard by shard, turns are shorter */
    } else {
        metric_add(METRIC_SEARCHES_SHED, 1);
        host_multi_drop(call, MULTI_SHED);
    }
    return worker != NULL;
}
