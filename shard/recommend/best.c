/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/best.h"

#include <math.h>
#include <string.h>

enum {
    PICK_BINS = 1024,
    SELECT_BINS = 512,
    /* A floor's bin is a double's exponent and three more bits, from 2^-16 on. */
    FLOOR_SHIFT = 49,
    FLOOR_FIRST = (1023 - 16) << 3,
};

int best_compare(const void *left, const void *right)
{
    const struct best_item *a = left, *b = right;
    if (a->score > b->score || a->score < b->score) {
        return a->score > b->score ? -1 : 1;
    }
    return a->sku_hash < b->sku_hash ? -1 : a->sku_hash > b->sku_hash;
}

static void best_sift(struct best_item *best, uint32_t count, uint32_t place)
{
    struct best_item moved = best[place];
    for (;;) {
        uint32_t child = 2 * place + 1;
        if (child >= count) {
            break;
        }
        if (child + 1 < count && best_compare(&best[child], &best[child + 1]) < 0) {
            child++;
        }
        if (best_compare(&best[child], &moved) <= 0) {
            break;
        }
        best[place] = best[child];
        place = child;
    }
    best[place] = moved;
}

uint32_t best_add(struct best_item *best, uint32_t count, uint32_t count_max,
                  const struct best_item *item)
{
    if (count < count_max) {
        best[count++] = *item;
        if (count == count_max) {
            for (uint32_t i = count / 2; i-- > 0;) {
                best_sift(best, count, i);
            }
        }
    } else if (best_compare(item, &best[0]) < 0) {
        best[0] = *item;
        best_sift(best, count, 0);
    }
    return count;
}

uint32_t best_add_distinct(struct best_item *best, uint32_t count, uint32_t count_max,
                           const struct best_item *item)
{
    if (count == count_max && best_compare(item, &best[0]) >= 0) {
        return count;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (best[i].sku_hash == item->sku_hash) {
            best[i] = item->score > best[i].score ? *item : best[i];
            if (count == count_max) {
                best_sift(best, count, i);
            }
            return count;
        }
    }
    return best_add(best, count, count_max, item);
}

/* By the heap that it mostly is already, in place. */
void best_sort(struct best_item *best, uint32_t count)
{
    for (uint32_t i = count / 2; i-- > 0;) {
        best_sift(best, count, i);
    }
    for (uint32_t left = count; left > 1; left--) {
        struct best_item worst = best[0];
        best[0] = best[left - 1];
        best[left - 1] = worst;
        best_sift(best, left - 1, 0);
    }
}

/* In the order of the scores, as none is below 0. */
static uint64_t score_bits(const struct best_item *item)
{
    uint64_t bits;
    memcpy(&bits, &item->score, sizeof bits);
    return bits;
}

/* Counts by score: what lies in the bin of the last one kept is all that is compared. */
void best_pick(const struct best_item *items, uint32_t count, struct best_item *best,
               uint32_t kept)
{
    uint32_t bins[PICK_BINS] = {0};
    uint64_t most = 0, least = UINT64_MAX;
    uint32_t cut = 0, above = 0, taken = 0, ties = 0;
    unsigned shift = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t bits = score_bits(&items[i]);
        most = bits > most ? bits : most;
        least = bits < least ? bits : least;
    }
    while ((most - least) >> shift >= PICK_BINS) {
        shift++;
    }
    for (uint32_t i = 0; i < count; i++) {
        bins[(most - score_bits(&items[i])) >> shift]++;
    }
    while (above + bins[cut] < kept) {
        above += bins[cut++];
    }
    for (uint32_t i = 0; i < count; i++) {
        uint64_t bin = (most - score_bits(&items[i])) >> shift;
        if (bin < cut) {
            best[taken++] = items[i];
        } else if (bin == cut) {
            ties = best_add(best + above, ties, kept - above, &items[i]);
        }
    }
}

/* In the order of any scores. Adding zero makes -0.0 equal to 0.0. */
static uint64_t score_key(const struct best_item *item)
{
    uint64_t bits = score_bits(&(struct best_item){.score = item->score + 0.0});
    return bits ^ ((0 - (bits >> 63)) | UINT64_C(1) << 63);
}

static void best_insertion_sort(struct best_item *best, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        const struct best_item moved = best[i];
        uint32_t place = i;
        for (; place > 0 && best_compare(&moved, &best[place - 1]) < 0; place--) {
            best[place] = best[place - 1];
        }
        best[place] = moved;
    }
}

/* A counting sort by score leaves little for the insertion sort, and compares nothing. If a bin is
 * crowded, the heap does the work. */
uint32_t best_select(const struct best_item *items, uint32_t count,
                     struct best_item *best, uint32_t count_max)
{
    uint32_t bins[SELECT_BINS + 1] = {0};
    uint64_t most = 0, least = UINT64_MAX;
    uint32_t kept = count < count_max ? count : count_max, cut = 0, taken = 0, crowd = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t key = score_key(&items[i]);
        most = key > most ? key : most;
        least = key < least ? key : least;
    }
    unsigned shift =
        63u - (unsigned)__builtin_clzll((most - least) / (SELECT_BINS / 2) | 1);
    for (uint32_t i = 0; i < count; i++) {
        bins[(most - score_key(&items[i])) >> shift]++;
    }
    for (; taken < kept; cut++) {
        uint32_t size = bins[cut];
        crowd = size > crowd ? size : crowd;
        bins[cut] = taken;
        taken += size;
    }
    if (crowd > BEST_SPARE) {
        for (uint32_t i = 0, held = 0; i < count; i++) {
            held = best_add(best, held, kept, &items[i]);
        }
        best_sort(best, kept);
        return kept;
    }
    bins[cut] = taken; /* all later bins share one spare place */
    for (uint32_t i = 0; i < count; i++) {
        uint64_t bin = (most - score_key(&items[i])) >> shift;
        bin = bin < cut ? bin : cut;
        best[bins[bin]] = items[i];
        bins[bin] += bin < cut;
    }
    best_insertion_sort(best, taken);
    return kept;
}

void best_floor_init(struct best_floor *floor, uint32_t count_max)
{
    *floor = (struct best_floor){.score = -(double)INFINITY, .count_max = count_max};
}

void best_floor_raise(struct best_floor *floor, const struct best_item *items,
                      uint32_t count)
{
    uint32_t above = floor->above + count, bin = floor->bin;
    for (uint32_t i = 0; i < count; i++) {
        int64_t at = ((int64_t)score_bits(&items[i]) >> FLOOR_SHIFT) - FLOOR_FIRST;
        at = at < 0 ? 0 : at;
        floor->bins[at < BEST_FLOOR_BINS ? at : BEST_FLOOR_BINS - 1]++;
    }
    while (above - floor->bins[bin] >= floor->count_max) {
        above -= floor->bins[bin++];
    }
    if (bin > 0) {
        uint64_t bits = (uint64_t)(bin + FLOOR_FIRST) << FLOOR_SHIFT;
        memcpy(&floor->score, &bits, sizeof bits);
    }
    floor->above = above;
    floor->bin = bin;
}
