/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/cut_flow.h"

#include "shard/base/memory.h"
#include "shard/placement/directory.h"

enum {
    CUT_PROBE_US = 2000 * 1000,
    CUT_PAUSE_US =
        600 * 1000, /* leaves RESUME time to arrive before a pause ends by itself */
    CUT_RESUME_US = 3000 * 1000,
    CUT_ABORT_US = 300 * 1000,
    CUT_POLL_US = 5 * 1000,
};

void cut_flow_begin(struct cut_flow *flow, const struct layout *layout, uint64_t id,
                    struct moment now)
{
    const size_t count = layout->shard_count;
    struct archive_shard *shards = memory_zalloc((count + 1) * sizeof *shards);
    for (size_t i = 0; i < count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        shards[i] = (struct archive_shard){.at = {.shard_id = shard->shard_id,
                                                  .table = shard->table == LAYOUT_SKU
                                                               ? KEY_TABLE_SKU
                                                               : KEY_TABLE_CUSTOMER,
                                                  .range_start = shard->start,
                                                  .range_end = shard->end},
                                           .parent_id = shard->parent_id,
                                           .retired_by = shard->retired_by};
    }
    shards[count].at = (struct backup_shard){.shard_id = DIRECTORY_SHARD_ID,
                                             .table = KEY_TABLE_DIRECTORY};
    *flow = (struct cut_flow){.cut = {.shards = shards, .shard_count = count + 1},
                              .id = id,
                              .step = CUT_PROBE,
                              .deadline_us = now.monotonic_us + CUT_PROBE_US};
}

bool cut_flow_asks(const struct cut_flow *flow, size_t place)
{
    const struct archive_shard *shard = &flow->cut.shards[place];
    return shard->retired_by == 0 && shard->at.index == 0;
}

void cut_flow_take(struct cut_flow *flow, size_t place, enum status status,
                   struct slice response)
{
    struct archive_shard *shard = &flow->cut.shards[place];
    struct cut_position position = {0};
    if (status == STATUS_OK && flow->step == CUT_RESUME) {
        status = replica_cut_response(response, &position);
    }
    if (status == STATUS_OK) {
        shard->at.index = position.index;
        shard->at.term = position.term;
        shard->at.log_time_ms = position.log_time_ms;
        shard->feature_level = position.feature_level;
    } else if (flow->failed == STATUS_OK) {
        flow->failed = status;
        flow->failed_shard_id = shard->at.shard_id;
    }
}

static bool cut_flow_round(struct cut_flow *flow, enum cut_step step,
                           uint64_t deadline_us)
{
    flow->step = step;
    flow->delay_us = 0;
    flow->deadline_us = deadline_us;
    return true;
}

bool cut_flow_advance(struct cut_flow *flow, struct moment now)
{
    const uint64_t now_us = now.monotonic_us;
    if (flow->failed != STATUS_OK) {
        return flow->step != CUT_PROBE && flow->step != CUT_ABORT &&
               cut_flow_round(flow, CUT_ABORT, now_us + CUT_ABORT_US);
    }
    if (flow->step == CUT_PROBE) {
        flow->paused_us = now_us;
        return cut_flow_round(flow, CUT_PAUSE, now_us + CUT_PAUSE_US);
    }
    if (flow->step == CUT_PAUSE) {
        flow->cut.time_ms = now.wall_ms; /* every shard is paused now */
        return cut_flow_round(flow, CUT_RESUME, now_us + CUT_RESUME_US);
    }
    if (flow->delay_us == 0) {
        flow->pause_us = now_us - flow->paused_us;
    }
    flow->delay_us = CUT_POLL_US;
    for (size_t i = 0; i < flow->cut.shard_count; i++) {
        if (cut_flow_asks(flow, i)) {
            return true;
        }
    }
    return false;
}
