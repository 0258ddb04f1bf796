/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/pooling.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/customer/customer_private.h"

enum {
    POOLING_SLICE_WORK = 16384,
    POOLING_CHAIN_WORK = 4,
    POOLING_DERIVE_WORK = 32,  /* per event */
    POOLING_ROW_OVERHEAD = 32, /* the allocator's share */
};

/* The keys of a history's events. */
struct event_keys {
    uint64_t keys[CUSTOMER_EVIDENCE_EVENTS_MAX];
    uint64_t digest; /* 0: there are none */
};

static void event_keys_read(const struct pooling *pooling,
                            const struct shared_history *history, struct event_keys *out)
{
    ASSERT(history->event_kept <= CUSTOMER_EVIDENCE_EVENTS_MAX);
    for (uint32_t i = 0; i < history->event_kept; i++) {
        out->keys[i] = history->events[i].sku_hash;
    }
    pooling->options.keys(pooling->options.context, out->keys, history->event_kept);
    out->digest =
        history->event_kept > 0
            ? hash64(slice_of(out->keys, history->event_kept * sizeof *out->keys), 0) | 1
            : 0;
}

/* A product may be named twice, which is harmless: readers only ask whether it is named. */
static void pooling_tell_left_out(const struct pooling *pooling,
                                  const struct customer_row *row, bool always)
{
    const struct left_out *left = customer_history_row(row)->left_out;
    const uint32_t count = left != NULL && row->pooled->keys != 0 ? left->count : 0;
    if (count == row->pooled->told.left_out &&
        (count == 0 || !(always || left->changed))) {
        return;
    }
    struct customer_left_out *items = memory_alloc((count + 1) * sizeof *items);
    for (uint32_t i = 0; i < count; i++) {
        items[i] = left->items[i];
        pooling->options.keys(pooling->options.context, &items[i].sku_hash, 1);
    }
    pooling->options.sink.history_left_out(pooling->options.sink.context, row->id, items,
                                           count);
    row->pooled->told.left_out = count;
    free(items);
}

static void pooling_derive(struct customer_shard *shard, struct customer_row *row,
                           const struct shared_history *history,
                           const struct event_keys *keys)
{
    struct pooling *pooling = &shard->pooling;
    struct shared_history keyed = *history;
    if (row->pooled == NULL) {
        row->pooled = memory_zalloc(sizeof *row->pooled);
        pooling->rows++;
    }
    keyed.events = memory_alloc((history->event_kept + 1) * sizeof *keyed.events);
    for (uint32_t i = 0; i < history->event_kept; i++) {
        keyed.events[i] = history->events[i];
        keyed.events[i].sku_hash = keys->keys[i];
    }
    row->pooled->keys = keys->digest;
    derive_tell(shard, &(struct derivation){row, &keyed, &pooling->options.sink,
                                            &row->pooled->told, &pooling->sessions});
    pooling_tell_left_out(pooling, row, false);
    free(keyed.events);
    if (history->event_kept == 0) {
        ASSERT(row->pooled->told.sessions == NULL && row->pooled->told.history == 0);
        free(row->pooled);
        row->pooled = NULL;
        pooling->rows--;
    }
}

void pooling_tell(struct customer_shard *shard, struct customer_row *row,
                  const struct shared_history *history)
{
    struct event_keys keys;
    if (shard->pooling.options.keys != NULL) {
        event_keys_read(&shard->pooling, history, &keys);
        pooling_derive(shard, row, history, &keys);
    }
}

uint64_t pooling_bytes(const struct customer_shard *shard)
{
    return shard->pooling.rows * (sizeof(struct pooled_row) + POOLING_ROW_OVERHEAD) +
           shard->pooling.sessions * sizeof(struct told_session);
}

void customer_pooling_start(struct customer_shard *shard,
                            const struct customer_pooling *pooling)
{
    ASSERT(shard->pooling.options.keys == NULL && !shard->open);
    shard->pooling.options = *pooling;
    customer_limits_tell(shard);
}

static void pooling_check(struct customer_shard *shard, struct customer_row *row,
                          struct pooling_sweep *sweep)
{
    const struct shared_history history = shared_history_of(row);
    struct event_keys keys;
    event_keys_read(&shard->pooling, &history, &keys);
    sweep->work += history.event_kept;
    if (keys.digest != (row->pooled != NULL ? row->pooled->keys : 0)) {
        derive_cut(shard, row, &history);
        pooling_derive(shard, row, &history, &keys);
        sweep->work += (uint64_t)history.event_kept * POOLING_DERIVE_WORK;
        sweep->changed = true;
    }
    if (row->pooled != NULL) {
        pooling_tell_left_out(&shard->pooling, row, true);
        sweep->work += (uint64_t)row->pooled->told.left_out * POOLING_CHAIN_WORK;
    }
    shared_history_close(&history);
}

bool customer_pooling_sweep(struct customer_shard *shard, struct pooling_sweep *sweep)
{
    const uint64_t work_max = sweep->work + POOLING_SLICE_WORK;
    ASSERT(!shard->open);
    do {
        for (struct map_node *node =
                 map_chain(&shard->customers, sweep->rank, &sweep->rank);
             node != NULL; node = node->next) {
            pooling_check(shard, CONTAINER_OF(node, struct customer_row, node), sweep);
        }
        sweep->work += POOLING_CHAIN_WORK;
    } while (sweep->rank != 0 && sweep->work < work_max);
    return sweep->rank == 0;
}
