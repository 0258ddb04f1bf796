/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/sizes.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/base/sorted.h"

/* A change is recorded if it exceeds both this part of the figure and the least amount. */
enum {
    BYTES_PARTS = 16,
    MEMORY_BYTES_LEAST = 1 << 20,
    DISK_BYTES_LEAST = 8 << 20,
    WRITES_PARTS = 4,
    WRITES_LEAST = 100,
};

void sizes_close(struct sizes *sizes)
{
    free(sizes->shards);
    *sizes = (struct sizes){0};
}

void sizes_copy(struct sizes *to, const struct sizes *from)
{
    struct sizes copy = {.count = from->count};
    if (from->count > 0) {
        memory_reserve((void **)&copy.shards, &copy.capacity, from->count,
                       sizeof *copy.shards);
        memcpy(copy.shards, from->shards, from->count * sizeof *copy.shards);
    }
    sizes_close(to);
    *to = copy;
}

static size_t sizes_position(const struct sizes *sizes, uint64_t shard_id)
{
    return LOWER_BOUND(i, sizes->count, sizes->shards[i].shard_id < shard_id);
}

const struct shard_size *sizes_find(const struct sizes *sizes, uint64_t shard_id)
{
    size_t at = sizes_position(sizes, shard_id);
    return at < sizes->count && sizes->shards[at].shard_id == shard_id
               ? &sizes->shards[at]
               : NULL;
}

void sizes_set(struct sizes *sizes, const struct shard_size *size)
{
    size_t at = sizes_position(sizes, size->shard_id);
    if (sizes_find(sizes, size->shard_id) == NULL) {
        memory_reserve((void **)&sizes->shards, &sizes->capacity, sizes->count + 1,
                       sizeof *sizes->shards);
        memmove(&sizes->shards[at + 1], &sizes->shards[at],
                (sizes->count++ - at) * sizeof *sizes->shards);
    }
    sizes->shards[at] = *size;
}

void sizes_split(struct sizes *sizes, uint64_t parent_id, uint64_t first_child_id)
{
    const struct shard_size *parent = sizes_find(sizes, parent_id);
    if (parent == NULL) {
        return;
    }
    struct shard_size half = {.shard_id = first_child_id,
                              .memory_bytes = parent->memory_bytes / 2,
                              .fixed_bytes = parent->fixed_bytes / 2,
                              .disk_bytes = parent->disk_bytes / 2,
                              .writes_per_s = parent->writes_per_s / 2};
    size_t at = (size_t)(parent - sizes->shards);
    memmove(&sizes->shards[at], &sizes->shards[at + 1],
            (--sizes->count - at) * sizeof *sizes->shards);
    sizes_set(sizes, &half);
    half.shard_id++;
    sizes_set(sizes, &half);
}

bool shard_size_valid(const struct shard_size *size)
{
    return size->shard_id != 0 && size->memory_bytes <= SIZES_BYTES_MAX &&
           size->fixed_bytes <= size->memory_bytes &&
           size->disk_bytes <= SIZES_BYTES_MAX && size->writes_per_s <= UINT32_MAX;
}

bool node_capacity_valid(struct node_capacity capacity)
{
    return capacity.memory_bytes > 0 && capacity.memory_bytes <= SIZES_BYTES_MAX &&
           capacity.disk_bytes <= SIZES_BYTES_MAX;
}

static bool figure_differs(uint64_t recorded, uint64_t measured, uint64_t parts,
                           uint64_t least)
{
    uint64_t change = recorded > measured ? recorded - measured : measured - recorded;
    return change > recorded / parts && change > least;
}

bool shard_size_differs(const struct shard_size *recorded,
                        const struct shard_size *measured)
{
    return recorded == NULL ||
           figure_differs(recorded->memory_bytes, measured->memory_bytes, BYTES_PARTS,
                          MEMORY_BYTES_LEAST) ||
           figure_differs(recorded->fixed_bytes, measured->fixed_bytes, BYTES_PARTS,
                          MEMORY_BYTES_LEAST + recorded->memory_bytes / BYTES_PARTS) ||
           figure_differs(recorded->disk_bytes, measured->disk_bytes, BYTES_PARTS,
                          DISK_BYTES_LEAST) ||
           figure_differs(recorded->writes_per_s, measured->writes_per_s, WRITES_PARTS,
                          WRITES_LEAST);
}

bool node_capacity_differs(struct node_capacity recorded, struct node_capacity measured)
{
    return recorded.memory_bytes == 0 ||
           figure_differs(recorded.memory_bytes, measured.memory_bytes, BYTES_PARTS,
                          MEMORY_BYTES_LEAST) ||
           figure_differs(recorded.disk_bytes, measured.disk_bytes, BYTES_PARTS,
                          DISK_BYTES_LEAST);
}

bool sizes_clearly_less(uint64_t bytes, uint64_t other_bytes)
{
    return bytes < other_bytes - other_bytes / (BYTES_PARTS / 2);
}
