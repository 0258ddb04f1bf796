/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/stage.h"

#include <string.h>

#include "server/coordinator/fan_out.h"
#include "shard/base/assert.h"

enum {
    GROW_MIN = 128,
};

void *stage_grow(struct arena *arena, void *items, uint32_t count, uint32_t *capacity,
                 size_t item_size)
{
    if (count < *capacity) {
        return items;
    }
    *capacity = count > 0 ? count * 4 : GROW_MIN;
    void *grown = arena_alloc(arena, *capacity * item_size);
    return grown != NULL && count > 0 ? memcpy(grown, items, count * item_size) : grown;
}

bool stage_shard_failed(const struct stage_env *env, enum shard_map_table table,
                        unsigned shard)
{
    enum coverage_outcome outcome = env->coverage->ranges[table][shard].outcome;
    return outcome == COVERAGE_TIMED_OUT || outcome == COVERAGE_UNREACHABLE ||
           outcome == COVERAGE_SHED;
}

enum status stage_round_open(struct stage_env *env, uint32_t capacity)
{
    env->round = (struct stage_round){.opened = true};
    return capacity > 0 ? stage_round_extend(env, capacity) : STATUS_OK;
}

enum status stage_round_extend(struct stage_env *env, uint32_t more)
{
    struct stage_round *round = &env->round;
    uint32_t capacity = round->count + more;
    struct recommend_ask *asks = arena_alloc(env->arena, capacity * sizeof *asks);
    bool *answered = arena_alloc(env->arena, capacity * sizeof *answered);
    if (asks == NULL || answered == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (round->count > 0) {
        memcpy(asks, round->asks, round->count * sizeof *asks);
        memcpy(answered, round->answered, round->count * sizeof *answered);
    }
    round->asks = asks;
    round->answered = answered;
    round->capacity = capacity;
    return STATUS_OK;
}

struct recommend_ask *stage_ask(struct stage_env *env, enum recommend_phase kind,
                                enum shard_map_table table, unsigned shard)
{
    struct stage_round *round = &env->round;
    uint32_t slot = round->count++;
    ASSERT(slot < round->capacity);
    round->answered[slot] = false;
    round->asks[slot] = (struct recommend_ask){.kind = kind,
                                               .slot = slot,
                                               .table = table,
                                               .shard = shard,
                                               .stock = env->plan->stock};
    return &round->asks[slot];
}

enum status stage_ask_owners(struct stage_env *env, enum recommend_phase kind,
                             const uint64_t *hashes, uint32_t count, uint32_t spare)
{
    const struct shard_map *map = env->plan->map;
    unsigned *shards = arena_alloc(env->arena, count * sizeof *shards);
    uint64_t *grouped = arena_alloc(env->arena, count * sizeof *grouped);
    struct fan_groups groups;
    if (shards == NULL || grouped == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        shards[i] = shard_map_find(map, SHARD_MAP_SKU, hashes[i]);
    }
    TRY(fan_groups_make(env->arena, shards, count, shard_map_count(map, SHARD_MAP_SKU),
                        &groups));
    TRY(stage_round_open(env, groups.count + spare));
    for (unsigned g = 0; g < groups.count; g++) {
        const struct fan_group *group = &groups.groups[g];
        if (stage_shard_failed(env, SHARD_MAP_SKU, group->shard)) {
            continue;
        }
        struct recommend_ask *ask = stage_ask(env, kind, SHARD_MAP_SKU, group->shard);
        ask->sku_hashes = grouped;
        ask->indexes = group->items;
        ask->sku_hash_count = group->count;
        for (uint32_t i = 0; i < group->count; i++) {
            *grouped++ = hashes[group->items[i]];
        }
    }
    return STATUS_OK;
}
