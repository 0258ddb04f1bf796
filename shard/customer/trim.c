/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Bounding a shard's memory. The leader plans a CUSTOMER_TRIM from what the members can
 * afford; every replica applies the log times and the actors in it, so all evict alike (eviction.c).
 */
#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/impressions.h"

enum {
    /* Work of one step, to keep the loop responsive. */
    TRIM_IDS_MAX = 64 * 1024,
    TRIM_REQUESTS_MAX = 32 * 1024,
    TRIM_IDS_PARTS = 4,       /* event ids take at most this fraction of the allowance */
    TRIM_RETENTION_MS = 5000, /* between steps for retention alone */
    TRIM_ID_BYTES = 48,       /* in a ring that is between half full and full */
    TRIM_ALLOCATION_BYTES = 16, /* the allocator's own, per block */
};

/* --- Apply ----------------------------------------------------------------------------- */

/* Never past log time: later events must not be older than the cut. */
static void trim_raise(const struct customer_shard *shard, int64_t *cut_ms, int64_t to_ms)
{
    to_ms = to_ms < shard->log_ms ? to_ms : shard->log_ms;
    *cut_ms = to_ms > *cut_ms ? to_ms : *cut_ms;
}

enum status customer_trim_apply(struct customer_shard *shard,
                                const struct customer_trim *trim)
{
    struct row_trimmed *done = &shard->trimmed;
    const bool marks = shard->feature_level >= FEATURE_LEVEL_3;
    /* Restored actors may be older than the horizon. */
    int64_t cut_ms = marks ? 0 : done->evidence_before_ms;
    if (shard->feature_level < FEATURE_LEVEL_2 || (!marks && trim->evicted.size > 0)) {
        return STATUS_INVALID;
    }
    trim_raise(shard, &cut_ms, trim->evidence_before_ms);
    if (marks && (cut_ms != 0 || trim->evicted.size > 0)) {
        eviction_fence(shard);
        trim_raise(shard, &done->ids_before_ms,
                   1); /* the row then stores all of `done` */
    }
    trim_raise(shard, &done->purge_before_ms,
               trim->purge_before_ms < cut_ms ? trim->purge_before_ms : cut_ms);
    trim_raise(shard, &done->evidence_before_ms, marks ? done->purge_before_ms : cut_ms);
    trim_raise(shard, &done->ids_before_ms, trim->ids_before_ms);
    /* An erasure finds event ids through their actor's row. */
    trim_raise(shard, &done->ids_before_ms, done->evidence_before_ms);
    customer_forget(shard);
    customer_forget_requests(shard, trim->requests_before_ms, true);
    eviction_apply_cut(shard, cut_ms);
    eviction_apply_list(shard, trim);
    shard->shard_dirty = true;
    return customer_limits_apply(shard, trim);
}

/* --- Plan ------------------------------------------------------------------------------ */

static uint64_t trim_caps_percent(const struct customer_shard *shard)
{
    const struct customer_options *caps = &shard->options;
    const uint64_t percents[] = {shard->ids.living * 100 / caps->event_ids_max,
                                 shard->requests.count * 100 / caps->requests_max,
                                 shard->memory_events * 100 / caps->memory_events_max,
                                 shard->imported_ids * 100 / caps->memory_events_max};
    uint64_t most = 0;
    for (size_t i = 0; i < sizeof percents / sizeof percents[0]; i++) {
        most = percents[i] > most ? percents[i] : most;
    }
    return most;
}

struct customer_usage customer_usage(const struct customer_shard *shard)
{
    const uint64_t row_bytes =
        sizeof(struct customer_row) + 4 * sizeof(void *) + TRIM_ALLOCATION_BYTES;
    const struct list *oldest = shard->request_order.next;
    bool requests_cut =
        shard->request_floor_ms > shard->log_ms - CUSTOMER_REQUEST_KEEP_MS;
    int64_t ids_from_ms = shard->trimmed.ids_before_ms,
            from_ms = shard->trimmed.purge_before_ms;
    trim_raise(shard, &ids_from_ms, shard->cache.evicted_before_ms);
    if (shard->cache.version == 0) {
        from_ms = shard->trimmed.evidence_before_ms;
    } else if (eviction_has_cold(shard)) {
        trim_raise(shard, &from_ms, shard->cache.evicted_before_ms);
    }
    bool ids_cut = ids_from_ms > shard->log_ms - CUSTOMER_EVENT_ID_KEEP_MS;
    uint64_t ring_bytes =
        shard->ids.capacity * (sizeof *shard->ids.ring + 2 * sizeof *shard->ids.index);
    uint64_t id_bytes = shard->ids.living * TRIM_ID_BYTES;
    uint64_t spare_bytes =
        ring_bytes > id_bytes ? ring_bytes - id_bytes : 0; /* never shrinks */
    return (struct customer_usage){
        .fixed_bytes = shard->profiles * (row_bytes + TRIM_ALLOCATION_BYTES) +
                       shard->profile_bytes + shard->personas.bytes +
                       shard->personas.cold.bytes + outbox_bytes(shard->outbox) +
                       orders_bytes(shard->orders) + erased_bytes(shard->markers) +
                       spare_bytes,
        .evidence_bytes = (shard->actors + 2 * shard->persons) *
                              (row_bytes + 2 * (uint64_t)TRIM_ALLOCATION_BYTES) +
                          shard->event_slots * sizeof(struct session_event) +
                          shard->impression_slots * sizeof(struct customer_impression) +
                          shard->places * sizeof(uint64_t) +
                          shard->left_out * sizeof(struct customer_left_out) +
                          shard->imported_ids * 2 * sizeof(uint64_t) +
                          shard->sessions * sizeof(struct told_session) +
                          pooling_bytes(shard) + id_bytes,
        .request_bytes = shard->requests.count * (sizeof(struct request_row) +
                                                  sizeof(void *) + TRIM_ALLOCATION_BYTES),
        .evidence_from_ms = from_ms,
        .ids_from_ms = ids_cut ? ids_from_ms : 0,
        .requests_from_ms =
            requests_cut && oldest != &shard->request_order ? shard->request_floor_ms : 0,
        .actors = shard->actors,
        .evicted = eviction_has_cold(shard) || shard->cache.rebuild.requested,
        .caps_percent =
            shard->feature_level < FEATURE_LEVEL_2 ? trim_caps_percent(shard) : 0,
        .imports = shard->lanes.lanes.count,
        .imports_refused = shard->lanes.refused_count,
    };
}

bool customer_request_known(const struct customer_shard *shard, struct hash128 request_id)
{
    return customer_request_find(shard, request_id) != NULL;
}

/* How many of `count` things that take `used` must go to get a little below `allowed`. */
static uint64_t trim_excess(uint64_t count, uint64_t used, uint64_t allowed)
{
    if (used <= allowed || count == 0) {
        return 0;
    }
    return (used - allowed + allowed / TRIM_SLACK_PARTS) / (used / count + 1) + 1;
}

static int64_t trim_plan_ids(const struct customer_shard *shard, uint64_t allowed_bytes)
{
    uint64_t allowed = allowed_bytes / TRIM_IDS_PARTS / TRIM_ID_BYTES;
    allowed =
        allowed < shard->options.event_ids_max ? allowed : shard->options.event_ids_max;
    if (shard->ids.living <= allowed) {
        return 0;
    }
    uint64_t count = shard->ids.living - allowed + allowed / TRIM_SLACK_PARTS;
    count = count < TRIM_IDS_MAX ? count : TRIM_IDS_MAX;
    return event_ids_time_at(&shard->ids, count - 1) + 1;
}

/* None of the last ten minutes, by the log's clock or by the request's own. */
static int64_t trim_plan_requests(const struct customer_shard *shard, uint64_t count,
                                  int64_t bounded_ms)
{
    int64_t least_ms = bounded_ms - CUSTOMER_REQUEST_KEEP_LEAST_MS, cut_ms = 0;
    count = count < TRIM_REQUESTS_MAX ? count : TRIM_REQUESTS_MAX;
    for (const struct list *node = shard->request_order.next;
         node != &shard->request_order && count > 0; node = node->next) {
        const struct row_request *row = &LIST_ENTRY(node, struct request_row, order)->row;
        if (row->log_ms >= least_ms) {
            break;
        }
        if (row->request_ms <= least_ms) {
            count--;
            cut_ms = row->log_ms + 1;
        }
    }
    return cut_ms;
}

bool customer_trim_plan(const struct customer_shard *shard,
                        const struct customer_allowance *allowance, int64_t bounded_ms,
                        struct customer_trim *out_trim)
{
    struct customer_trim trim = {0};
    if (shard->feature_level < FEATURE_LEVEL_2) {
        return false;
    }
    const struct customer_usage usage = customer_usage(shard);
    int64_t idle_ms =
        allowance->retention_ms > 0 ? bounded_ms - allowance->retention_ms : 0;
    uint64_t actors =
        trim_excess(shard->actors, usage.evidence_bytes + allowance->index_bytes,
                    allowance->evidence_bytes);
    const bool lists =
        shard->feature_level >= FEATURE_LEVEL_3; /* customer_eviction_plan */
    trim.evidence_before_ms = eviction_plan_cut(shard, lists ? 0 : actors, idle_ms);
    trim.ids_before_ms = trim_plan_ids(shard, allowance->evidence_bytes);
    /* From three quarters on, so that a burst finds room. */
    trim.requests_before_ms =
        trim_plan_requests(shard,
                           trim_excess(shard->requests.count, usage.request_bytes,
                                       allowance->request_bytes / 4 * 3),
                           bounded_ms);
    if (trim.evidence_before_ms == 0 && shard->events > 0 &&
        idle_ms >= shard->trimmed.purge_before_ms + TRIM_RETENTION_MS) {
        trim.evidence_before_ms = trim.purge_before_ms = idle_ms;
    } else if (trim.evidence_before_ms != 0 && idle_ms > 0) {
        trim.purge_before_ms = idle_ms;
    }
    *out_trim = trim;
    /* A cut in the present millisecond has to wait for the next. */
    return (trim.evidence_before_ms != 0 &&
            shard->trimmed.evidence_before_ms < bounded_ms) ||
           (trim.ids_before_ms != 0 && shard->trimmed.ids_before_ms < bounded_ms) ||
           trim.requests_before_ms != 0 || (lists && actors > 0);
}
