/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/walk_list.h"

#include "shard/recommend/best.h"

/* Discounts popular items strongly, because the head of the list has those already. */
static const double affinity_power = 0.45;

/* An item has at least the customers that voted for it, so most votes fail before their degree is read. */
static inline uint32_t cut_best(const struct walk_votes *all,
                                const struct degree_table *degrees,
                                double (*value_of)(const struct walk_vote *),
                                double power, struct best_item *best, uint32_t wanted)
{
    struct walk_discounts discounts = {.power = power};
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct walk_vote *vote = &all->votes[i];
        const double value = value_of(vote);
        if (count == wanted &&
            value * walk_discount(&discounts, vote->evidence) < best[0].score) {
            continue;
        }
        int64_t degree = degree_table_items(degrees, vote->sku_hash);
        degree = degree > vote->evidence ? degree : vote->evidence;
        count = best_add(best, count, wanted,
                         &(struct best_item){value * walk_discount(&discounts, degree),
                                             vote->sku_hash, i});
    }
    best_sort(best, count);
    return count;
}

/* Appends those of `best` that are not in the list yet, until it has `length` votes. */
static void cut_append(const struct walk_votes *all, const struct best_item *best,
                       uint32_t count, uint32_t length, bool *taken,
                       struct walk_votes *list)
{
    for (uint32_t i = 0; i < count && list->count < length; i++) {
        if (!taken[best[i].row]) {
            taken[best[i].row] = true;
            list->votes[list->count++] = all->votes[best[i].row];
        }
    }
}

enum status walk_list_cut(const struct walk_votes *all,
                          const struct degree_table *degrees, uint32_t power_hundredths,
                          bool directed, struct arena *arena, struct walk_votes *out)
{
    const uint32_t short_length = WALK_LIST_HEAD + WALK_LIST_AFFINE;
    struct best_item nearest[WALK_LIST_NEAREST],
        affine[WALK_LIST_HEAD + WALK_LIST_AFFINE];
    bool *taken = arena_zalloc(arena, all->count * sizeof *taken);
    *out = (struct walk_votes){
        .votes = arena_alloc(arena, WALK_LIST_MAX * sizeof *out->votes)};
    if (taken == NULL || out->votes == NULL) {
        return STATUS_TOO_LARGE;
    }
    const uint32_t nearest_count =
        cut_best(all, degrees, walk_vote_weight, power_hundredths / 100.0, nearest,
                 WALK_LIST_NEAREST);
    const uint32_t affine_count = directed
                                      ? 0
                                      : cut_best(all, degrees, walk_vote_affinity,
                                                 affinity_power, affine, short_length);
    cut_append(all, nearest, nearest_count, WALK_LIST_HEAD, taken, out);
    cut_append(all, affine, affine_count, short_length, taken, out);
    cut_append(all, nearest, nearest_count, WALK_LIST_MAX, taken, out);
    return STATUS_OK;
}
