/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/pooled_indexes.h"

enum {
    /* After a long sweep that changed nothing. A catalogue that grows all day then takes a few percent of the loop. */
    POOLED_REST_US_PER_WORK = 1,
    POOLED_REST_WORK_MIN = 16384,
};

static void pooled_keys(const void *map, uint64_t *hashes, size_t count)
{
    product_map_keys(map, hashes, count);
}

void pooled_indexes_close(struct pooled_indexes *pooled)
{
    if (pooled->started) {
        customer_indexes_close(&pooled->indexes);
    }
}

static uint64_t pooled_due_us(const struct pooled_indexes *pooled)
{
    if (!pooled->started) {
        return product_map_has_variants(pooled->products) ? 0 : UINT64_MAX;
    }
    return pooled->sweeping || pooled->version != product_map_version(pooled->products)
               ? pooled->rest_until_us
               : UINT64_MAX;
}

uint64_t pooled_indexes_advance(struct pooled_indexes *pooled, uint64_t applied_index,
                                uint64_t now_us, bool *out_worked)
{
    *out_worked = pooled_due_us(pooled) <= now_us;
    if (!*out_worked) {
        return pooled_due_us(pooled);
    }
    if (!pooled->started) {
        const struct customer_pooling pooling = {
            customer_indexes_init(&pooled->indexes, pooled->settings), pooled_keys,
            pooled->products};
        customer_pooling_start(pooled->shard, &pooling);
        pooled->started = true;
    }
    if (!pooled->sweeping) {
        pooled->version = product_map_version(pooled->products);
        pooled->sweep = (struct pooling_sweep){.changed = !pooled->complete};
    }
    /* A list read at the applied index may count an actor under an old key, and must not outlive their erasure. */
    histories_set_index(pooled->indexes.histories, applied_index + pooled->complete);
    pooled->sweeping = !customer_pooling_sweep(pooled->shard, &pooled->sweep);
    if (!pooled->sweeping && pooled->sweep.changed) {
        histories_next_generation(pooled->indexes.histories, pooled->shard_id);
        pooled->complete = true;
    } else if (!pooled->sweeping && pooled->sweep.work > POOLED_REST_WORK_MIN) {
        pooled->rest_until_us = now_us + pooled->sweep.work * POOLED_REST_US_PER_WORK;
    }
    return pooled_due_us(pooled);
}

void pooled_indexes_load(struct pooled_indexes *pooled, uint64_t applied_index)
{
    for (bool worked = true; worked && !pooled->complete;) {
        (void)pooled_indexes_advance(pooled, applied_index, 0, &worked);
    }
}
