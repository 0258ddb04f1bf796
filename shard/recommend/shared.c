/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/shared.h"

#include <math.h>
#include <stdlib.h>

#include "shard/base/sorted.h"

enum {
    SHARED_REASONS_FEW = 16,
};

uint32_t shared_read_small(struct reader *reader, uint32_t max)
{
    uint64_t value = read_varint(reader);
    if (value > max) {
        reader_fail(reader);
        return 0;
    }
    return (uint32_t)value;
}

/* Floating point only guesses; integers decide, so every machine agrees. */
uint64_t shared_root(shared_wide value)
{
    shared_wide root = (shared_wide)sqrt((double)value);
    if (root >> 48 != 0) {
        root = (root + value / root) / 2; /* Newton: a double has too few digits */
    }
    root = root < UINT64_MAX ? root : UINT64_MAX;
    while (root * root > value) {
        root--;
    }
    while (root < UINT64_MAX && (root + 1) * (root + 1) <= value) {
        root++;
    }
    return (uint64_t)root;
}

bool sku_set_has(const struct sku_set *set, uint64_t sku_hash)
{
    if (set == NULL || set->count == 0) {
        return set == NULL;
    }
    const uint64_t *first = set->hashes;
    for (uint32_t left = set->count; left > 1; left -= left / 2) {
        first += first[left / 2] <= sku_hash ? left / 2 : 0;
    }
    return *first == sku_hash;
}

bool shared_excluded(const struct recommend_rank_options *options, uint64_t sku_hash)
{
    if (!sku_set_has(options->within, sku_hash)) {
        return true;
    }
    if (options->excluded_sorted && options->excluded_count > 0) {
        return bsearch(&sku_hash, options->excluded, options->excluded_count,
                       sizeof *options->excluded, compare_u64) != NULL;
    }
    for (size_t i = 0; i < options->excluded_count; i++) {
        if (options->excluded[i] == sku_hash) {
            return true;
        }
    }
    return false;
}

static int reason_compare(const void *left, const void *right)
{
    const struct recommend_reason *a = left, *b = right;
    if (a->weight > b->weight || a->weight < b->weight) {
        return a->weight > b->weight ? -1 : 1;
    }
    if (a->related_sku_hash != b->related_sku_hash) {
        return a->related_sku_hash < b->related_sku_hash ? -1 : 1;
    }
    return a->kind < b->kind ? -1 : a->kind > b->kind;
}

/* Most items have a handful, and often in order. */
void shared_reasons_sort(struct recommend_reason *reasons, uint32_t count)
{
    if (count > SHARED_REASONS_FEW) {
        qsort(reasons, count, sizeof *reasons, reason_compare);
        return;
    }
    for (uint32_t i = 1; i < count; i++) {
        struct recommend_reason moved = reasons[i];
        uint32_t place = i;
        for (; place > 0 && reason_compare(&moved, &reasons[place - 1]) < 0; place--) {
            reasons[place] = reasons[place - 1];
        }
        reasons[place] = moved;
    }
}
