/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What is known of a customer's events behind the newest CUSTOMER_EVIDENCE_EVENTS_MAX: their
 * items and kinds, so that who counts with histories can say where a count falls short. A
 * function of the events, not of their order.
 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/base/sorted.h"
#include "shard/customer/customer_private.h"

void left_out_clear(struct customer_shard *shard, struct customer_row *row)
{
    if (row->left_out != NULL) {
        shard->left_out -= row->left_out->capacity;
        free(row->left_out->items);
        free(row->left_out);
        row->left_out = NULL;
    }
}

static uint32_t left_out_place(const struct left_out *left, uint64_t sku_hash)
{
    return LOWER_BOUND(i, left->count, left->items[i].sku_hash < sku_hash);
}

uint32_t left_out_kinds(const struct left_out *left, uint64_t sku_hash)
{
    uint32_t at = left_out_place(left, sku_hash);
    return at < left->count && left->items[at].sku_hash == sku_hash
               ? left->items[at].kinds
               : 0;
}

/* Too many to tell them apart: from now on it may be any item. */
static void left_out_join(struct left_out *left)
{
    for (uint32_t i = 1; i < left->count; i++) {
        left->items[0].kinds |= left->items[i].kinds;
    }
    left->changed |= left->items[0].sku_hash != CUSTOMER_LEFT_OUT_ANY;
    left->items[0].sku_hash = CUSTOMER_LEFT_OUT_ANY;
    left->count = 1;
}

void left_out_add(struct customer_shard *shard, struct customer_row *row,
                  struct customer_left_out item)
{
    if (row->left_out == NULL) {
        row->left_out = memory_zalloc(sizeof *row->left_out);
    }
    struct left_out *left = row->left_out;
    if (left->count > 0 &&
        (item.sku_hash == CUSTOMER_LEFT_OUT_ANY ||
         (left->count == CUSTOMER_LEFT_OUT_MAX &&
          left->items[left_out_place(left, item.sku_hash) % left->count].sku_hash !=
              item.sku_hash))) {
        left_out_join(left);
    }
    bool any = left->count > 0 && left->items[0].sku_hash == CUSTOMER_LEFT_OUT_ANY;
    uint64_t sku_hash = any ? CUSTOMER_LEFT_OUT_ANY : item.sku_hash;
    uint32_t at = left_out_place(left, sku_hash);
    if (at == left->count || left->items[at].sku_hash != sku_hash) {
        size_t capacity = left->capacity;
        memory_reserve((void **)&left->items, &left->capacity, left->count + 1,
                       sizeof *left->items);
        shard->left_out += left->capacity - capacity;
        memmove(&left->items[at + 1], &left->items[at],
                (left->count - at) * sizeof *left->items);
        left->items[at] = (struct customer_left_out){.sku_hash = sku_hash};
        left->count++;
    }
    left->changed = left->changed || (item.kinds & ~left->items[at].kinds) != 0;
    left->items[at].kinds |= item.kinds;
}

void left_out_tell(struct customer_shard *shard, struct customer_row *row)
{
    struct left_out *left = customer_history_row(row)->left_out;
    uint32_t count = left != NULL && customer_is_evidence(row) ? left->count : 0;
    if (shard->sink.history_left_out != NULL &&
        (count != row->told.left_out || (count > 0 && left->changed))) {
        shard->sink.history_left_out(shard->sink.context, row->id,
                                     count > 0 ? left->items : NULL, count);
    }
    row->told.left_out = count;
    if (left != NULL) {
        left->changed = false;
    }
}
