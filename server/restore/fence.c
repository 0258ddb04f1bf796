/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/fence.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/inventory/heritage.h"

enum status fence_sources(struct staging *staging, const struct backup_header *header,
                          const bool *behind)
{
    struct restored_shard *shards =
        memory_alloc((header->shard_count + 1) * sizeof *shards);
    struct store_batch batch;
    size_t count = 0;
    for (size_t i = 0; i < header->shard_count; i++) {
        const struct backup_shard *shard = &header->shards[i];
        if (shard->table == KEY_TABLE_SKU && staging_holds(staging, shard->shard_id)) {
            shards[count++] = (struct restored_shard){
                .range = {.start = shard->range_start, .end = shard->range_end},
                .behind = behind != NULL && behind[i]};
        }
    }
    store_batch_init(&batch);
    enum status status = inventory_fence(staging->store, shards, count, &batch);
    if (status == STATUS_OK) {
        status = inventory_spread_locations(staging->store, shards, count,
                                            header->hash_seed, &batch);
    }
    status = status == STATUS_OK
                 ? staging_write(staging, &batch)
                 : problem_set(staging->problem, status, "",
                               "stream positions or locations cannot be read: %s",
                               status_text(status));
    store_batch_close(&batch);
    free(shards);
    return status;
}
