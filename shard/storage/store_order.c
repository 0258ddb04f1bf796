/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/storage/store_order.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    ORDER_HEAD_BYTES = 4, /* even: each pass changes sides */
    ORDER_DIGITS = 256,
    ORDER_AHEAD = 12, /* changes that are asked of the memory before their turn */
};

struct store_order_item {
    uint8_t head[ORDER_HEAD_BYTES]; /* of the key; zeros behind a shorter one */
    uint32_t position;
};

static void order_by_byte(const struct store_order_item *from, size_t count,
                          unsigned byte, struct store_order_item *to)
{
    size_t starts[ORDER_DIGITS + 1] = {0};
    for (size_t i = 0; i < count; i++) {
        starts[from[i].head[byte] + 1]++;
    }
    for (size_t digit = 1; digit < ORDER_DIGITS; digit++) {
        starts[digit] += starts[digit - 1];
    }
    for (size_t i = 0; i < count; i++) {
        to[starts[from[i].head[byte]]++] = from[i];
    }
}

void store_order_init(struct store_order *order, const struct store_batch *batch,
                      size_t *position)
{
    struct store_order_item *items =
        memory_alloc(2 * batch->change_count * sizeof *items);
    struct store_change change;
    size_t count = 0, next = *position;
    ASSERT(store_batch_bytes(batch) <= STORE_BATCH_BYTES_MAX);
    while (store_batch_next(batch, &next, &change) &&
           (change.kind == STORE_PUT || change.kind == STORE_DELETE)) {
        items[count] = (struct store_order_item){.position = (uint32_t)*position};
        memcpy(items[count++].head, change.key.data,
               change.key.size < ORDER_HEAD_BYTES ? change.key.size : ORDER_HEAD_BYTES);
        *position = next;
    }
    for (unsigned byte = ORDER_HEAD_BYTES; byte > 0; byte -= 2) {
        order_by_byte(items, count, byte - 1, items + count);
        order_by_byte(items + count, count, byte - 2, items);
    }
    *order = (struct store_order){.batch = batch, .items = items, .count = count};
}

void store_order_close(struct store_order *order)
{
    free(order->items);
}

static struct store_change order_change(const struct store_order *order,
                                        const struct store_order_item *item)
{
    struct store_change change;
    size_t position = item->position;
    bool found = store_batch_next(order->batch, &position, &change);
    ASSERT(found);
    return change;
}

/* By key, and as given among equal keys. */
static int order_compare(const void *a, const void *b, void *order)
{
    const struct store_order_item *left = a, *right = b;
    int by_key =
        slice_compare(order_change(order, left).key, order_change(order, right).key);
    return by_key != 0
               ? by_key
               : (left->position > right->position) - (left->position < right->position);
}

/* Only when their turn has come, so that each key is fetched from memory once. */
static void order_break_tie(struct store_order *order)
{
    struct store_order_item *first = &order->items[order->next];
    size_t count = 1;
    while (order->next + count < order->count &&
           memcmp(first[count].head, first->head, ORDER_HEAD_BYTES) == 0) {
        count++;
    }
    if (count > 1) {
        qsort_r(first, count, sizeof *first, order_compare, order);
    }
    order->sorted = order->next + count;
}

bool store_order_next(struct store_order *order, struct store_change *out_change)
{
    while (order->next < order->count) {
        const struct store_order_item *item = &order->items[order->next];
        if (order->next + ORDER_AHEAD < order->count) {
            memory_prefetch(order->batch->changes.data + item[ORDER_AHEAD].position);
        }
        if (order->next == order->sorted) {
            order_break_tie(order);
        }
        *out_change = order_change(order, item);
        if (++order->next == order->sorted ||
            !slice_equal(out_change->key, order_change(order, item + 1).key)) {
            return true;
        }
    }
    return false;
}
