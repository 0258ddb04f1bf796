/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/matches.h"

#include <stdlib.h>

#include "shard/recommend/best.h"
#include "shard/recommend/shared.h"

enum {
    SLOTS_PER_FAVOURED = 4,
};

/* Collects twice its limit and then keeps the better half, which is cheaper than a heap. */
struct best_buffer {
    struct best_item *items;
    struct best_item *spare;
    uint32_t count;
    uint32_t limit;
    struct best_item worst; /* of those that the last cut kept */
};

struct match_picker {
    uint64_t *slots; /* the favoured, by open addressing; 0 is free */
    uint64_t slot_mask;
    struct best_buffer favoured;
    struct best_buffer others;
};

static bool buffer_open(struct best_buffer *buffer, uint32_t limit, struct arena *arena)
{
    *buffer = (struct best_buffer){
        .limit = limit,
        .items = arena_alloc(arena, 2 * sizeof(struct best_item) * limit),
        .spare = arena_alloc(arena, 2 * sizeof(struct best_item) * limit),
        .worst = {.score = -1}};
    return buffer->items != NULL && buffer->spare != NULL;
}

static inline bool item_before(const struct best_item *a, const struct best_item *b)
{
    return a->score > b->score || (a->score >= b->score && a->sku_hash < b->sku_hash);
}

static void buffer_cut(struct best_buffer *buffer)
{
    struct best_item *kept = buffer->spare;
    if (buffer->count <= buffer->limit) {
        return;
    }
    best_pick(buffer->items, buffer->count, kept, buffer->limit);
    buffer->spare = buffer->items;
    buffer->items = kept;
    buffer->count = buffer->limit;
    buffer->worst = kept[0];
    for (uint32_t i = 1; i < buffer->count; i++) {
        buffer->worst = item_before(&buffer->worst, &kept[i]) ? kept[i] : buffer->worst;
    }
}

static inline void buffer_offer(struct best_buffer *buffer, struct best_item item)
{
    if (item_before(&item, &buffer->worst)) {
        buffer->items[buffer->count++] = item;
        if (buffer->count == 2 * buffer->limit) {
            buffer_cut(buffer);
        }
    }
}

/* --- Picking --------------------------------------------------------------------------- */

static inline uint64_t *picker_slot(const struct match_picker *picker, uint64_t sku_hash)
{
    uint64_t at = sku_hash & picker->slot_mask;
    while (picker->slots[at] != 0 && picker->slots[at] != sku_hash) {
        at = (at + 1) & picker->slot_mask;
    }
    return &picker->slots[at];
}

struct match_picker *match_picker_new(const uint64_t *favoured, uint32_t count,
                                      struct arena *arena)
{
    struct match_picker *picker = arena_alloc(arena, sizeof *picker);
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
    }
    return picker->slots != NULL ? picker : NULL;
}

static inline void picker_add(struct match_picker *picker, bool favoured,
                              uint64_t sku_hash, uint32_t relevance)
{
    buffer_offer(favoured ? &picker->favoured : &picker->others,
                 (struct best_item){relevance, sku_hash, relevance});
}

void match_picker_offer(void *picker, uint64_t sku_hash, uint32_t relevance)
{
    picker_add(picker, *picker_slot(picker, sku_hash) != 0, sku_hash, relevance);
}

void match_picker_merge(struct match_picker *picker, const struct match_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        picker_add(picker, i < list->favoured_count, list->hashes[i],
                   list->relevances[i]);
    }
}

/* An item's row is its relevance. */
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
        const struct best_item *item =
            i < first->count ? &first->items[i] : &second->items[i - first->count];
        hashes[i] = item->sku_hash;
        relevances[i] = item->row;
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

static int hash_compare(const void *left, const void *right)
{
    uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

/* Leaves the `part` most relevant in `others`. Of the rest, `popular` gets those with most sessions. */
static void pool_divide(struct best_buffer *others, const struct degree_table *sessions,
                        struct best_buffer *popular)
{
    uint32_t count = others->count;
    others->limit = popular->limit;
    buffer_cut(others);
    for (uint32_t i = 0; count > others->count && i < count; i++) {
        degree_table_prefetch(sessions, others->spare[i].sku_hash);
    }
    for (uint32_t i = 0; count > others->count && i < count; i++) {
        struct best_item item = others->spare[i];
        if (item_before(&others->worst, &item)) {
            int64_t held = degree_table_items(sessions, item.sku_hash);
            item.score += held > 0 ? (double)held * UINT32_MAX : 0;
            buffer_offer(popular, item);
        }
    }
    buffer_cut(popular);
}

enum status match_picker_pool(struct match_picker *picker,
                              const struct degree_table *sessions, uint32_t part,
                              struct arena *arena, struct match_pool *out_pool)
{
    struct best_buffer popular, all = {0};
    buffer_cut(&picker->favoured);
    buffer_cut(&picker->others);
    size_t room = (size_t)picker->favoured.count + picker->others.count;
    uint64_t *hashes = arena_alloc(arena, room * sizeof *hashes);
    all.items = arena_alloc(arena, room * sizeof *all.items);
    if (!buffer_open(&popular, part, arena) || hashes == NULL || all.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    pool_divide(&picker->others, sessions, &popular);
    const struct best_buffer *parts[] = {&picker->favoured, &picker->others, &popular};
    for (size_t p = 0; p < sizeof parts / sizeof parts[0]; p++) {
        for (uint32_t i = 0; i < parts[p]->count; i++) {
            const struct best_item *item = &parts[p]->items[i];
            hashes[all.count] = item->sku_hash;
            all.items[all.count++] =
                (struct best_item){item->row, item->sku_hash, item->row};
        }
    }
    qsort(all.items, all.count, sizeof *all.items, best_compare);
    qsort(hashes, all.count, sizeof *hashes, hash_compare);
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
        struct best_item item = {.sku_hash = neighbours->items[row]};
        for (uint32_t i = 0; i < neighbours->related; i++) {
            int64_t part = neighbours->parts[(size_t)row * neighbours->related + i];
            item.score += part > 0 ? (double)part : 0;
        }
        buffer_offer(&best, item);
    }
    favoured_append(&best, out_hashes, out_count);
    if (!buffer_open(&best, most - *out_count, arena)) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t s = 0; s < walk->seed_count; s++) {
        for (uint32_t i = 0; i < walk->seeds[s].count; i++) {
            const struct walk_vote *vote = &walk->seeds[s].votes[i];
            buffer_offer(&best, (struct best_item){(double)vote->sum / (s + 1),
                                                   vote->sku_hash, 0});
        }
    }
    favoured_append(&best, out_hashes, out_count);
    return STATUS_OK;
}
