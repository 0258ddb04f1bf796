/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/blend.h"

#include "shard/recommend/best.h"
#include "shard/recommend/shared.h"

/* One item of one list. */
struct blended {
    uint64_t sku_hash;
    const struct recommend_ranked_item *item;
    double value; /* weight * q */
    uint32_t tier;
    const struct blended *next; /* of the same item and tier, in a later list */
};

/* One item of the answer: a chain of `blended` of one tier. */
struct blend_row {
    uint64_t sku_hash;
    double sum;
    uint32_t tier;
    uint32_t count;
    const struct blended *first;
    struct blended *last;
};

static int row_compare(const void *left, const void *right)
{
    const struct blend_row *a = left, *b = right;
    if (a->tier != b->tier) {
        return a->tier < b->tier ? -1 : 1;
    }
    if (a->sum > b->sum || a->sum < b->sum) {
        return a->sum > b->sum ? -1 : 1;
    }
    return a->sku_hash < b->sku_hash ? -1 : a->sku_hash > b->sku_hash;
}

static double blend_scaled(double score, double highest)
{
    double part = highest > 0 && score > 0 ? score / highest : 0.0;
    return part < 1.0 ? part : 1.0;
}

static uint32_t blend_collect(const struct blend_list *lists, size_t list_count,
                              const struct recommend_rank_options *options,
                              struct blended *all)
{
    uint32_t count = 0;
    for (size_t l = 0; l < list_count; l++) {
        const struct recommend_ranked *ranked = lists[l].ranked;
        double highest = ranked->item_count > 0 ? ranked->items[0].score : 0.0;
        for (uint32_t i = 0; i < ranked->item_count; i++) {
            const struct recommend_ranked_item *item = &ranked->items[i];
            if (!shared_excluded(options, item->sku_hash)) {
                all[count++] = (struct blended){
                    .sku_hash = item->sku_hash,
                    .item = item,
                    .value = lists[l].weight * blend_scaled(item->score, highest),
                    .tier = lists[l].tier};
            }
        }
    }
    return count;
}

/* Only what stands in the item's lowest tier counts. */
static void blend_fold(struct blended *all, uint32_t count, struct sku_numbers *numbers,
                       struct blend_row *rows)
{
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t known = numbers->count;
        struct blend_row *row = &rows[sku_number(numbers, all[i].sku_hash)];
        if (numbers->count > known || all[i].tier < row->tier) {
            *row = (struct blend_row){.sku_hash = all[i].sku_hash,
                                      .sum = all[i].value,
                                      .tier = all[i].tier,
                                      .first = &all[i],
                                      .last = &all[i],
                                      .count = 1};
        } else if (all[i].tier == row->tier) {
            row->last->next = &all[i];
            row->last = &all[i];
            row->sum += all[i].value;
            row->count++;
        }
    }
}

/* Writes the best `wanted` rows in order. `*count` is that of `all` before, and of the rows after. */
static enum status blend_several(struct blended *all, uint32_t *count, uint32_t wanted,
                                 struct arena *arena, struct blend_row *out)
{
    struct blend_row *rows = arena_alloc(arena, *count * sizeof *rows);
    struct best_item *scored = arena_alloc(arena, *count * sizeof *scored);
    struct best_item *best = arena_alloc(arena, (wanted + BEST_SPARE) * sizeof *best);
    struct sku_numbers numbers;
    if (rows == NULL || scored == NULL || best == NULL) {
        return STATUS_TOO_LARGE;
    }
    TRY(sku_numbers_init(&numbers, *count, arena));
    blend_fold(all, *count, &numbers, rows);
    *count = 0;
    for (uint32_t tier = 0; *count < wanted && *count < numbers.count; tier++) {
        uint32_t found = 0;
        for (uint32_t i = 0; i < numbers.count; i++) {
            if (rows[i].tier == tier) {
                scored[found++] = (struct best_item){rows[i].sum, rows[i].sku_hash, i};
            }
        }
        found = best_select(scored, found, best, wanted - *count);
        for (uint32_t i = 0; i < found; i++) {
            out[(*count)++] = rows[best[i].row];
        }
    }
    return STATUS_OK;
}

void blend_explain(struct recommend_ranked_item *item)
{
    const struct blend_row *row = item->unexplained;
    if (row == NULL) {
        return;
    }
    for (const struct blended *each = row->first; each != NULL; each = each->next) {
        /* Where nothing weighs anything, all lists weigh the same. */
        double share = row->sum > 0 ? each->value / row->sum : 1.0 / (double)row->count;
        for (uint32_t r = 0; r < each->item->reason_count; r++) {
            struct recommend_reason reason = each->item->reasons[r];
            reason.weight *= share;
            shared_reason_add(item, &reason);
        }
    }
    shared_reasons_normalize(item);
    item->unexplained = NULL;
}

static enum status blend_check(const struct blend_list *lists, size_t list_count,
                               const struct recommend_rank_options *options)
{
    if (list_count > BLEND_LISTS_MAX || options->count < 1 ||
        options->count > RECOMMEND_COUNT_MAX) {
        return STATUS_INVALID;
    }
    for (size_t l = 0; l < list_count; l++) {
        if (!(lists[l].weight > 0) || lists[l].weight > BLEND_WEIGHT_MAX ||
            lists[l].tier >= BLEND_TIERS ||
            lists[l].ranked->item_count > RECOMMEND_COUNT_MAX) {
            return STATUS_INVALID;
        }
    }
    return STATUS_OK;
}

static enum status blend_answer(bool defers_reasons, const struct blend_row *rows,
                                uint32_t row_count, const double *weights,
                                struct arena *arena, struct recommend_ranked *out_ranked)
{
    struct recommend_ranked ranked = {.item_count = row_count};
    ranked.items = arena_alloc(arena, ranked.item_count * sizeof *ranked.items);
    if (ranked.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < ranked.item_count; i++) {
        struct recommend_ranked_item *item = &ranked.items[i];
        double part = rows[i].sum / weights[rows[i].tier];
        shared_item_init(item, rows[i].sku_hash,
                         ((double)(BLEND_TIERS - 1 - rows[i].tier) + part) / BLEND_TIERS,
                         rows[i].tier);
        item->unexplained = &rows[i];
        if (!defers_reasons) {
            blend_explain(item);
        }
    }
    *out_ranked = ranked;
    return STATUS_OK;
}

/* A list alone is in order already, but where scaling made scores equal: nothing has to
 * be gathered. */
static uint32_t blend_alone(const struct blended *all, uint32_t count,
                            struct blend_row *rows)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct blend_row row = {.sku_hash = all[i].sku_hash,
                                      .sum = all[i].value,
                                      .tier = all[i].tier,
                                      .first = &all[i],
                                      .count = 1};
        uint32_t place = i;
        for (; place > 0 && row_compare(&row, &rows[place - 1]) < 0; place--) {
            rows[place] = rows[place - 1];
        }
        rows[place] = row;
    }
    return count;
}

enum status recommend_blend(const struct blend_list *lists, size_t list_count,
                            const struct recommend_rank_options *options,
                            struct arena *arena, struct recommend_ranked *out_ranked)
{
    double weights[BLEND_TIERS] = {0};
    size_t room = 0;
    TRY(blend_check(lists, list_count, options));
    for (size_t l = 0; l < list_count; l++) {
        room += lists[l].ranked->item_count;
        weights[lists[l].tier] += lists[l].weight;
    }
    struct blended *all = arena_alloc(arena, room * sizeof *all);
    struct blend_row *rows = arena_alloc(arena, room * sizeof *rows);
    if (all == NULL || rows == NULL) {
        return STATUS_TOO_LARGE;
    }
    uint32_t count = blend_collect(lists, list_count, options, all);
    if (list_count == 1) {
        count = blend_alone(all, count, rows);
    } else {
        TRY(blend_several(all, &count, options->count, arena, rows));
    }
    return blend_answer(options->defers_reasons, rows,
                        count < options->count ? count : options->count, weights, arena,
                        out_ranked);
}
