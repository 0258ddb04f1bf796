/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/split_follow.h"

uint64_t split_follow_next(const struct layout *layout, split_follow_serves *serves,
                           void *context)
{
    for (size_t i = 0; i < layout->shard_count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        if (shard->retired_by != 0 && serves(context, shard->shard_id)) {
            return shard->shard_id;
        }
    }
    return 0;
}

enum split_write split_follow_write(struct replica_split *rows, enum split_write last)
{
    if (last == SPLIT_WRITE_NOTHING && !log_batch_empty(&rows->log)) {
        return SPLIT_WRITE_LOGS;
    }
    if (last == SPLIT_WRITE_NOTHING || last == SPLIT_WRITE_LOGS) {
        return SPLIT_WRITE_STATE;
    }
    if (last == SPLIT_WRITE_STATE && rows->parent_replica_id != 0) {
        log_batch_clear(&rows->log);
        log_batch_add_forget(&rows->log, rows->parent_replica_id);
        return SPLIT_WRITE_FORGET;
    }
    return SPLIT_WRITE_NOTHING;
}
