/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/ranker/upkeep.h"

#define MINUTE_MS INT64_C(60000)

enum {
    EVENTS_MIN = 5000,
    GROWTH_PARTS = 4,   /* a quarter more events call for a run */
    REST_FACTOR = 4,    /* runs take at most a fifth of a core */
    SETTLE_MINUTES = 5, /* after a start or a failover */
    PAUSE_MINUTES = 10,
    STALE_MINUTES = 24 * 60,
};

int64_t upkeep_period_ms(int64_t purge_ms)
{
    return purge_ms / 8 < MINUTE_MS ? purge_ms / 8 : MINUTE_MS;
}

static bool may_grow(const struct upkeep *upkeep)
{
    return upkeep->enabled && upkeep->leading_ms >= SETTLE_MINUTES * MINUTE_MS &&
           upkeep->now_ms - upkeep->last_end_ms >= PAUSE_MINUTES * MINUTE_MS;
}

bool upkeep_asks(const struct upkeep *upkeep)
{
    return upkeep->asked || upkeep->has_models || (upkeep->enabled && upkeep->retired) ||
           may_grow(upkeep);
}

static bool history_has_grown(const struct upkeep *upkeep)
{
    bool stale = upkeep->now_ms - upkeep->last_end_ms >= STALE_MINUTES * MINUTE_MS;
    return upkeep->recorded >= EVENTS_MIN &&
           (upkeep->recorded >=
                upkeep->last_recorded + upkeep->last_recorded / GROWTH_PARTS ||
            (stale && upkeep->recorded != upkeep->last_recorded));
}

enum upkeep_step upkeep_next(const struct upkeep *upkeep)
{
    int64_t left_ms = upkeep->expire_ms - upkeep->now_ms;
    bool outdated = upkeep->has_models && upkeep->withdrawn;
    bool rested =
        upkeep->now_ms - upkeep->last_end_ms >= REST_FACTOR * upkeep->last_elapsed_ms;
    if (outdated && left_ms <= 0) {
        return UPKEEP_RETIRE;
    }
    if (upkeep->has_models && !outdated && left_ms < upkeep->purge_ms / 4 * 3) {
        return UPKEEP_RENEW;
    }
    bool refit = upkeep->retired || (outdated && left_ms < upkeep->purge_ms / 2);
    return upkeep->asked || (upkeep->enabled && rested &&
                             (refit || (may_grow(upkeep) && history_has_grown(upkeep))))
               ? UPKEEP_TRAIN
               : UPKEEP_WAIT;
}
