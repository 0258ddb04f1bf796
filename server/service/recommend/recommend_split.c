/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A flow gives each phase a share of the budget, so it gives up early on a shard that a split has
 * paused. The run then keeps its partial answer and waits. If the pause ends in time, the request runs
 * again; otherwise the partial answer is returned. On the run's home loop.
 */
#include "server/service/call/service_private.h"
#include "server/service/recommend/recommend_price.h"
#include "server/service/recommend/recommend_run_private.h"

enum {
    SPLIT_POLL_US = 20 * 1000,
    SPLIT_RESERVE_PARTS = 10, /* one such part of the budget is kept for running again */
};

struct missed_shards {
    unsigned paused;
    unsigned replaced; /* by their halves */
};

static void split_count_missed(const struct recommend_run *run,
                               enum shard_map_table table, struct missed_shards *missed)
{
    const struct coverage *coverage = &run->flow.coverage;
    for (unsigned i = 0;
         coverage->asked[table] && i < shard_map_count(coverage->map, table); i++) {
        if (!coverage_is_missing(coverage->ranges[table][i].outcome)) {
            continue;
        }
        const uint64_t shard_id = shard_map_range(coverage->map, table, i)->shard_id;
        if (runtime_shard_is_splitting(run->edge.service->runtime, shard_id)) {
            missed->paused++;
        } else if (!shard_map_names(shard_map_newest(coverage->map), shard_id)) {
            missed->replaced++;
        }
    }
}

static struct missed_shards split_missed(const struct recommend_run *run)
{
    struct missed_shards missed = {0};
    split_count_missed(run, SHARD_MAP_SKU, &missed);
    split_count_missed(run, SHARD_MAP_CUSTOMER, &missed);
    return missed;
}

/* Returns false if there is no time for another poll. */
static bool split_schedule_poll(struct recommend_run *run, struct moment now)
{
    const uint64_t at_us = now.monotonic_us + SPLIT_POLL_US;
    const uint64_t end_us = run->plan.soft_us;
    if (at_us >= end_us ||
        end_us - at_us < (end_us - run->flow.budget.start_us) / SPLIT_RESERVE_PARTS ||
        rpc_call_cancelled(run->edge.rpc)) {
        return false;
    }
    runtime_timer_set(run->edge.service->runtime, run->home, &run->timer, at_us);
    return true;
}

static void split_poll(struct runtime_timer *timer, struct moment now)
{
    struct recommend_run *run = CONTAINER_OF(timer, struct recommend_run, timer);
    run->outlasted_split = split_missed(run).paused == 0;
    if (run->outlasted_split || !split_schedule_poll(run, now)) {
        recommend_price_finish(run, now);
        run->asks_open--;
        recommend_run_go_on(run, now);
    }
}

void recommend_split_finish(struct recommend_run *run, struct moment now)
{
    const struct missed_shards missed = split_missed(run);
    const bool overloaded = run->plan.degraded || run->flow.status == STATUS_OVERLOADED;
    run->timer.fire = split_poll;
    if (run->repeatable && !overloaded && missed.paused + missed.replaced > 0 &&
        split_schedule_poll(run, now)) {
        run->asks_open++;
    } else {
        recommend_price_finish(run, now);
    }
}

bool recommend_split_hid_all(const struct recommend_run *run)
{
    struct missed_shards missed = {0};
    if (run->flow.answer.count == 0) {
        split_count_missed(run, SHARD_MAP_SKU, &missed);
    }
    return missed.paused + missed.replaced ==
           shard_map_count(run->plan.map, SHARD_MAP_SKU);
}
