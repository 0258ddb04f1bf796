/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/shard_layout.h"

#include <stdlib.h>

#include "shard/base/memory.h"

void shard_layout_even(struct layout *layout, uint32_t sku_shards,
                       uint32_t customer_shards)
{
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        unsigned count = table == SHARD_MAP_SKU ? sku_shards : customer_shards;
        for (unsigned i = 0; i < count; i++) {
            layout_add(layout, &(struct layout_shard){
                                   .shard_id = layout->shard_count + 1,
                                   .table = (enum layout_table)table,
                                   .start = shard_map_even_start(table, i, count),
                                   .end = shard_map_even_start(table, i + 1, count)});
        }
    }
}

enum status shard_layout_to_map(const struct layout *layout, struct shard_map *map,
                                struct problem *problem)
{
    struct shard_range *ranges = memory_alloc(layout->shard_count * sizeof *ranges);
    enum status status = STATUS_OK;
    for (enum shard_map_table table = SHARD_MAP_SKU;
         status == STATUS_OK && table <= SHARD_MAP_CUSTOMER; table++) {
        unsigned count = 0;
        for (size_t i = 0; i < layout->shard_count; i++) {
            const struct layout_shard *shard = &layout->shards[i];
            if (shard->table != (enum layout_table)table) {
                continue;
            }
            if (shard->parent_id != 0) {
                shard_map_set_parent(map, shard->shard_id, shard->parent_id);
            }
            map->version += shard->retired_by != 0;
            if (shard->retired_by == 0) {
                ranges[count++] =
                    (struct shard_range){.shard_id = shard->shard_id,
                                         .start = shard->start,
                                         .end = shard->end,
                                         .epoch = 1,
                                         .depth = layout_depth(layout, shard)};
            }
        }
        status = shard_map_set(map, table, ranges, count, problem);
    }
    free(ranges);
    return status;
}

void shard_layout_of_map(const struct shard_map *map, struct layout *layout)
{
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        for (unsigned i = 0; i < shard_map_count(map, table); i++) {
            const struct shard_range *range = shard_map_range(map, table, i);
            layout_add(layout, &(struct layout_shard){.shard_id = range->shard_id,
                                                      .table = (enum layout_table)table,
                                                      .start = range->start,
                                                      .end = range->end});
        }
    }
}
