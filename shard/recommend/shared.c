/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/shared.h"

#include <math.h>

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

enum status sku_numbers_init(struct sku_numbers *numbers, size_t count_max,
                             struct arena *arena)
{
    const unsigned shift = (unsigned)__builtin_clzll(2 * count_max + 1);
    *numbers = (struct sku_numbers){
        .hashes = arena_alloc(arena, count_max * sizeof *numbers->hashes),
        .slots =
            arena_zalloc(arena, ((UINT64_MAX >> shift) + 1) * sizeof *numbers->slots),
        .shift = shift};
    return numbers->hashes != NULL && numbers->slots != NULL ? STATUS_OK
                                                             : STATUS_TOO_LARGE;
}

bool shared_excluded(const struct recommend_rank_options *options, uint64_t sku_hash)
{
    if (!sku_set_has(options->within, sku_hash)) {
        return true;
    }
    if (options->excluded_sorted && options->excluded_count > 0) {
        return sku_set_has(
            &(struct sku_set){options->excluded, (uint32_t)options->excluded_count},
            sku_hash);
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
    for (uint32_t i = 1; i < count; i++) {
        struct recommend_reason moved = reasons[i];
        uint32_t place = i;
        for (; place > 0 && reason_compare(&moved, &reasons[place - 1]) < 0; place--) {
            reasons[place] = reasons[place - 1];
        }
        reasons[place] = moved;
    }
}

void shared_reason_add(struct recommend_ranked_item *item,
                       const struct recommend_reason *reason)
{
    uint32_t place = item->reason_count;
    if (place < RECOMMEND_REASONS_MAX) {
        item->reason_count++;
    } else if (reason_compare(reason, &item->reasons[--place]) >= 0) {
        return;
    }
    for (; place > 0 && reason_compare(reason, &item->reasons[place - 1]) < 0; place--) {
        item->reasons[place] = item->reasons[place - 1];
    }
    item->reasons[place] = *reason;
}

void shared_reasons_normalize(struct recommend_ranked_item *item)
{
    double total = 0;
    for (uint32_t i = 0; i < item->reason_count; i++) {
        total += item->reasons[i].weight;
    }
    for (uint32_t i = 0; i < item->reason_count; i++) {
        item->reasons[i].weight =
            total > 0 ? item->reasons[i].weight / total : 1.0 / item->reason_count;
    }
}
