/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/hedge.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"

enum {
    HEDGE_WHOLE = 100,
    HEDGE_RECKON_EVERY = 16, /* answers */
};

void hedge_init(struct hedge *hedge, const struct shard_map *map, uint32_t percent)
{
    *hedge = (struct hedge){.percent = percent, .earned = HEDGE_BURST * HEDGE_WHOLE};
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        /* With room for splits. They shift positions, which costs one wrong guess each. */
        size_t count =
            table == SHARD_MAP_SKU ? SHARD_MAP_RANGES_MAX : map->virtual_buckets;
        hedge->nodes_of[table] = memory_zalloc(count * sizeof *hedge->nodes_of[table]);
    }
}

void hedge_close(struct hedge *hedge)
{
    for (unsigned table = 0; table < SHARD_MAP_TABLES; table++) {
        free(hedge->nodes_of[table]);
        hedge->nodes_of[table] = NULL;
    }
}

static struct hedge_node *hedge_find(struct hedge *hedge, uint64_t node_id)
{
    for (unsigned i = 0; i < HEDGE_NODES_MAX; i++) {
        if (hedge->nodes[i].node_id == node_id) {
            return &hedge->nodes[i];
        }
    }
    return NULL;
}

uint64_t hedge_after_us(struct hedge *hedge, enum shard_map_table table, unsigned shard)
{
    uint64_t node_id = hedge->nodes_of[table][shard];
    const struct hedge_node *node = node_id != 0 ? hedge_find(hedge, node_id) : NULL;
    hedge->earned += (int32_t)hedge->percent;
    if (hedge->earned > HEDGE_BURST * HEDGE_WHOLE) {
        hedge->earned = HEDGE_BURST * HEDGE_WHOLE;
    }
    return node != NULL && node->after_us > 0 ? node->after_us : HEDGE_LEARN_US;
}

/* Its percentile: the value that so many of the newest answers do not pass. */
static uint32_t hedge_reckon(const struct hedge_node *node)
{
    uint32_t found = 0;
    for (unsigned i = 0; i < HEDGE_ANSWERS; i++) {
        unsigned above = 0;
        for (unsigned k = 0; k < HEDGE_ANSWERS; k++) {
            above += node->took_us[k] > node->took_us[i];
        }
        if (above * HEDGE_WHOLE <= HEDGE_ANSWERS * (HEDGE_WHOLE - HEDGE_PERCENTILE) &&
            (found == 0 || node->took_us[i] < found)) {
            found = node->took_us[i];
        }
    }
    return found > HEDGE_LEAST_US ? found : HEDGE_LEAST_US;
}

/* A node that is new takes the place of the one that was heard least. */
static struct hedge_node *hedge_place(struct hedge *hedge, uint64_t node_id)
{
    struct hedge_node *node = hedge_find(hedge, node_id);
    if (node == NULL) {
        node = &hedge->nodes[0];
        for (unsigned i = 1; i < HEDGE_NODES_MAX; i++) {
            node = hedge->nodes[i].heard < node->heard ? &hedge->nodes[i] : node;
        }
        *node = (struct hedge_node){.node_id = node_id};
    }
    return node;
}

void hedge_heard(struct hedge *hedge, enum shard_map_table table, unsigned shard,
                 uint64_t node_id, uint64_t asked_us, uint64_t now_us)
{
    struct hedge_node *node = hedge_place(hedge, node_id);
    uint64_t took_us = now_us - asked_us;
    node->heard_us = now_us;
    hedge->nodes_of[table][shard] = node_id;
    node->took_us[node->heard++ % HEDGE_ANSWERS] =
        took_us < UINT32_MAX ? (uint32_t)took_us : UINT32_MAX;
    if (node->heard >= HEDGE_ANSWERS && node->heard % HEDGE_RECKON_EVERY == 0) {
        node->after_us = hedge_reckon(node);
    }
}

bool hedge_silent(struct hedge *hedge, uint64_t node_id, uint64_t asked_us,
                  uint64_t now_us)
{
    const struct hedge_node *node = node_id != 0 ? hedge_find(hedge, node_id) : NULL;
    if (node == NULL || hedge->percent == 0) {
        return false;
    }
    uint64_t since_us = node->heard_us > asked_us ? node->heard_us : asked_us;
    uint64_t usual_us = node->after_us > 0 ? node->after_us : HEDGE_LEARN_US;
    return now_us >= since_us + HEDGE_SILENT_LEAST_US &&
           now_us >= since_us + HEDGE_SILENT_FACTOR * usual_us;
}

bool hedge_take(struct hedge *hedge)
{
    if (hedge->earned < HEDGE_WHOLE || hedge->percent == 0) {
        return false;
    }
    hedge->earned -= HEDGE_WHOLE;
    return true;
}

void hedge_in_vain(struct hedge *hedge)
{
    hedge->earned -= HEDGE_VAIN_COST * HEDGE_WHOLE;
    if (hedge->earned < -HEDGE_BURST * HEDGE_WHOLE) {
        hedge->earned = -HEDGE_BURST * HEDGE_WHOLE;
    }
}
