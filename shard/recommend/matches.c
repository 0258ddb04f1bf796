/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/matches.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/hash.h"
#include "shard/base/sorted.h"
#include "shard/recommend/shared.h"

enum {
    SLOTS_PER_FAVOURED = 2,
    FILTER_BITS = 1 << 16,
    RELEVANCE_BITS = 21,
    SESSIONS_BITS = 16,
    COARSE_RELEVANCE_BITS = 8,
};

/* A higher key is better. Its top bits are the score, and the rest favour a low hash. */
struct keyed {
    uint64_t key;
    uint64_t sku_hash;
};

/* Collects twice its limit and then keeps the better half. Most matches tie, which makes a heap slow. */
struct best_buffer {
    struct keyed *items;
    uint32_t count;
    uint32_t limit;
    uint64_t floor; /* the lowest key that the last cut kept */
};

struct match_picker {
    uint64_t *slots; /* the favoured, by open addressing; 0 is free */
    uint64_t slot_mask;
    uint64_t filter[FILTER_BITS / 64]; /* by their low bits */
    struct best_buffer favoured;
    struct best_buffer others;
};

static inline struct keyed keyed_of(uint64_t score, unsigned score_bits,
                                    uint64_t sku_hash)
{
    return (struct keyed){score << (64 - score_bits) | ~sku_hash >> score_bits, sku_hash};
}

static uint32_t keyed_relevance(const struct keyed *item)
{
    return (uint32_t)(item->key >> (64 - RELEVANCE_BITS));
}

static bool buffer_open(struct best_buffer *buffer, uint32_t limit, struct arena *arena)
{
    *buffer = (struct best_buffer){
        .limit = limit, .items = arena_alloc(arena, 2 * sizeof(struct keyed) * limit)};
    return buffer->items != NULL;
}

/* Quickselect, with a partition that does not branch. What is dropped stays behind what is kept. */
static void buffer_cut(struct best_buffer *buffer)
{
    struct keyed *items = buffer->items;
    uint32_t last = buffer->limit - 1;
    if (buffer->count <= buffer->limit) {
        return;
    }
    for (uint32_t low = 0, high = buffer->count - 1; low < high;) {
        uint32_t chosen =
                     low + (uint32_t)(hash_mix(items[low].key + high) % (high - low + 1)),
                 at = low;
        const struct keyed pivot = items[chosen];
        items[chosen] = items[high];
        for (uint32_t i = low; i < high; i++) {
            const struct keyed item = items[i];
            items[i] = items[at];
            items[at] = item;
            at += item.key > pivot.key;
        }
        items[high] = items[at];
        items[at] = pivot;
        low = at <= last ? at + 1 : low;
        high = at >= last ? (at > 0 ? at - 1 : 0) : high;
    }
    buffer->count = buffer->limit;
    buffer->floor = items[last].key;
}

static inline void buffer_offer(struct best_buffer *buffer, struct keyed item)
{
    buffer->items[buffer->count] = item;
    buffer->count += item.key > buffer->floor;
    if (buffer->count == 2 * buffer->limit) {
        buffer_cut(buffer);
    }
}

/* --- Picking --------------------------------------------------------------------------- */

static uint64_t *picker_slot(const struct match_picker *picker, uint64_t sku_hash)
{
    uint64_t at = sku_hash / FILTER_BITS & picker->slot_mask;
    while (picker->slots[at] != 0 && picker->slots[at] != sku_hash) {
        at = (at + 1) & picker->slot_mask;
    }
    return &picker->slots[at];
}

struct match_picker *match_picker_new(const uint64_t *favoured, uint32_t count,
                                      struct arena *arena)
{
    struct match_picker *picker = arena_zalloc(arena, sizeof *picker);
    uint64_t size = 1;
    while (size < (uint64_t)count * SLOTS_PER_FAVOURED) {
        size *= 2;
    }
    if (picker == NULL ||
        !buffer_open(&picker->favoured, MATCHES_BEST_FAVOURED_MAX, arena) ||
        !buffer_open(&picker->others, MATCHES_BEST_MAX, arena)) {
        return NULL;
    }
    picker->slots = arena_zalloc(arena, size * sizeof *picker->slots);
    picker->slot_mask = size - 1;
    for (uint32_t i = 0; picker->slots != NULL && i < count; i++) {
        *picker_slot(picker, favoured[i]) = favoured[i];
        picker->filter[favoured[i] % FILTER_BITS / 64] |= UINT64_C(1) << favoured[i] % 64;
    }
    return picker->slots != NULL ? picker : NULL;
}

void match_picker_offer(void *picker, const uint64_t *hashes, const uint32_t *relevances,
                        uint32_t count)
{
    struct match_picker *self = picker;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t hash = hashes[i];
        const struct keyed item = keyed_of(relevances[i], RELEVANCE_BITS, hash);
        if ((self->filter[hash % FILTER_BITS / 64] >> hash % 64 & 1) != 0 &&
            *picker_slot(self, hash) != 0) {
            buffer_offer(&self->favoured, item);
        } else {
            buffer_offer(&self->others, item);
        }
    }
}

void match_picker_merge(struct match_picker *picker, const struct match_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        buffer_offer(i < list->favoured_count ? &picker->favoured : &picker->others,
                     keyed_of(list->relevances[i], RELEVANCE_BITS, list->hashes[i]));
    }
}

static enum status list_join(const struct best_buffer *first,
                             const struct best_buffer *second, struct arena *arena,
                             struct match_list *out_list)
{
    uint32_t count = first->count + second->count;
    uint64_t *hashes = arena_alloc(arena, count * sizeof *hashes);
    uint32_t *relevances = arena_alloc(arena, count * sizeof *relevances);
    if (hashes == NULL || relevances == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct keyed *item =
            i < first->count ? &first->items[i] : &second->items[i - first->count];
        hashes[i] = item->sku_hash;
        relevances[i] = keyed_relevance(item);
    }
    *out_list = (struct match_list){hashes, relevances, count, first->count};
    return STATUS_OK;
}

enum status match_picker_finish(struct match_picker *picker, struct arena *arena,
                                struct match_list *out_list)
{
    buffer_cut(&picker->favoured);
    buffer_cut(&picker->others);
    return list_join(&picker->favoured, &picker->others, arena, out_list);
}

/* --- The pool -------------------------------------------------------------------------- */

static int keyed_compare(const void *left, const void *right)
{
    const struct keyed *a = left, *b = right;
    return (a->key < b->key) - (a->key > b->key);
}

/* Appends to `all` the most relevant of `others`, and as many of the rest with most sessions. In
 * `popular`, an item's place in `others` stands for its hash. */
static void pool_take(struct best_buffer *others, const struct degree_table *sessions,
                      struct best_buffer *popular, struct best_buffer *all)
{
    const int64_t sessions_max = (1 << SESSIONS_BITS) - 1;
    uint32_t count = others->count;
    others->limit = popular->limit;
    buffer_cut(others);
    for (uint32_t i = 0; i < others->count; i++) {
        all->items[all->count++] = others->items[i];
    }
    for (uint32_t i = others->count; i < count; i++) {
        degree_table_prefetch(sessions, others->items[i].sku_hash);
    }
    for (uint32_t i = others->count; i < count; i++) {
        const struct keyed *item = &others->items[i];
        int64_t held = degree_table_items(sessions, item->sku_hash);
        uint64_t score = (uint64_t)(held < 0              ? 0
                                    : held < sessions_max ? held
                                                          : sessions_max);
        score =
            score << COARSE_RELEVANCE_BITS | item->key >> (64 - COARSE_RELEVANCE_BITS);
        buffer_offer(popular,
                     (struct keyed){keyed_of(score, SESSIONS_BITS + COARSE_RELEVANCE_BITS,
                                             item->sku_hash)
                                        .key,
                                    i});
    }
    buffer_cut(popular);
    for (uint32_t i = 0; i < popular->count; i++) {
        all->items[all->count++] = others->items[popular->items[i].sku_hash];
    }
}

enum status match_picker_pool(struct match_picker *picker,
                              const struct degree_table *sessions, uint32_t part,
                              struct arena *arena, struct match_pool *out_pool)
{
    struct best_buffer popular;
    buffer_cut(&picker->favoured);
    buffer_cut(&picker->others);
    size_t room = picker->favoured.count + 2 * (size_t)part;
    uint64_t *hashes = arena_alloc(arena, room * sizeof *hashes);
    struct best_buffer all = {.items = arena_alloc(arena, room * sizeof *all.items),
                              .count = picker->favoured.count};
    if (!buffer_open(&popular, part, arena) || hashes == NULL || all.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    memcpy(all.items, picker->favoured.items, all.count * sizeof *all.items);
    pool_take(&picker->others, sessions, &popular, &all);
    for (uint32_t i = 0; i < all.count; i++) {
        hashes[i] = all.items[i].sku_hash;
    }
    qsort(all.items, all.count, sizeof *all.items, keyed_compare);
    qsort(hashes, all.count, sizeof *hashes, compare_u64);
    out_pool->skus = (struct sku_set){hashes, all.count};
    return list_join(&(struct best_buffer){0}, &all, arena, &out_pool->list);
}

enum status match_pool_rank(const struct match_pool *pool, uint32_t relevance_max,
                            const struct recommend_rank_options *options,
                            struct arena *arena, struct recommend_ranked *out_ranked)
{
    struct recommend_ranked ranked = {
        .items = arena_alloc(arena, pool->list.count * sizeof *ranked.items)};
    if (ranked.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < pool->list.count; i++) {
        if (!shared_excluded(options, pool->list.hashes[i])) {
            ranked.items[ranked.item_count++] = (struct recommend_ranked_item){
                .sku_hash = pool->list.hashes[i],
                .score = (double)pool->list.relevances[i] / relevance_max,
                .reasons = {{.kind = RECOMMEND_REASON_MATCHES_QUERY, .weight = 1.0}},
                .reason_count = 1};
        }
    }
    *out_ranked = ranked;
    return STATUS_OK;
}

/* --- What evidence favours ------------------------------------------------------------- */

/* The bits of a float that is not negative are in its order. */
static void vote_offer(struct best_buffer *buffer, float vote, uint64_t sku_hash)
{
    uint32_t bits;
    memcpy(&bits, &vote, sizeof bits);
    buffer_offer(buffer, keyed_of(bits, 32, sku_hash));
}

static void favoured_append(struct best_buffer *buffer, uint64_t *hashes, uint32_t *count)
{
    buffer_cut(buffer);
    for (uint32_t i = 0; i < buffer->count; i++) {
        hashes[(*count)++] = buffer->items[i].sku_hash;
    }
}

enum status matches_favoured_by_votes(const struct recommend_partial *neighbours,
                                      const struct walk_partial *walk, uint32_t most,
                                      struct arena *arena, uint64_t *out_hashes,
                                      uint32_t *out_count)
{
    struct best_buffer best;
    *out_count = 0;
    if (!buffer_open(&best, most / 3, arena)) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t row = 0; row < neighbours->item_count; row++) {
        float vote = 0;
        for (uint32_t i = 0; i < neighbours->related; i++) {
            int64_t part = neighbours->parts[(size_t)row * neighbours->related + i];
            vote += part > 0 ? (float)part : 0;
        }
        vote_offer(&best, vote, neighbours->items[row]);
    }
    favoured_append(&best, out_hashes, out_count);
    if (!buffer_open(&best, most - *out_count, arena)) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t s = 0; s < walk->seed_count; s++) {
        for (uint32_t i = 0; i < walk->seeds[s].count; i++) {
            const struct walk_vote *vote = &walk->seeds[s].votes[i];
            vote_offer(&best, (float)vote->sum / (float)(s + 1), vote->sku_hash);
        }
    }
    favoured_append(&best, out_hashes, out_count);
    return STATUS_OK;
}
