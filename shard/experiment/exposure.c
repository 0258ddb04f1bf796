/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/exposure.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

void exposure_init(struct exposure *exposure, uint64_t seed)
{
    arena_init(&exposure->arena, NULL, 0, 0);
    map_init(&exposure->groups);
    exposure->seed = seed;
}

void exposure_close(struct exposure *exposure)
{
    map_close(&exposure->groups);
    arena_close(&exposure->arena);
}

static bool exposure_group_is(const struct map_node *node, const void *name)
{
    return slice_equal(((const struct exposure_group *)node)->name,
                       *(const struct slice *)name);
}

void exposure_add(struct exposure *exposure, struct slice group, uint32_t arm,
                  enum exposure_count what)
{
    uint64_t hash = hash64(group, exposure->seed);
    struct exposure_group *found =
        (void *)map_find(&exposure->groups, hash, exposure_group_is, &group);
    if (found == NULL) {
        found = arena_zalloc(&exposure->arena, sizeof *found);
        found->name = arena_slice(&exposure->arena, group);
        map_insert(&exposure->groups, &found->node, hash);
    }
    found->counts[arm][what]++;
}

static double exposure_weight(const struct exposure_row *row,
                              const struct exposure_row *total)
{
    return fmax((double)row->counts[EXPOSURE_IMPRESSIONS] /
                    fmax((double)total->counts[EXPOSURE_IMPRESSIONS], 1),
                (double)row->counts[EXPOSURE_PURCHASES] /
                    fmax((double)total->counts[EXPOSURE_PURCHASES], 1));
}

static int exposure_row_compare(const void *left, const void *right)
{
    const struct exposure_row *a = left, *b = right;
    for (unsigned i = 0; i < EXPOSURE_COUNTS; i++) {
        if (a->counts[i] != b->counts[i]) {
            return a->counts[i] > b->counts[i] ? -1 : 1;
        }
    }
    return slice_compare(a->name, b->name);
}

static bool exposure_outweighs(const struct exposure_row *a, const struct exposure_row *b,
                               const struct exposure_row *total)
{
    double excess = exposure_weight(a, total) - exposure_weight(b, total);
    return excess > 0 || (excess >= 0 && exposure_row_compare(a, b) < 0);
}

size_t exposure_top(const struct exposure *exposure, uint32_t arm,
                    struct exposure_row *rows, size_t rows_max,
                    struct exposure_row *out_total)
{
    const struct map *groups = &exposure->groups;
    size_t count = 0;
    *out_total = (struct exposure_row){0};
    for (const struct map_node *node = NULL; (node = map_next(groups, node)) != NULL;) {
        for (unsigned i = 0; i < EXPOSURE_COUNTS; i++) {
            out_total->counts[i] += ((const struct exposure_group *)node)->counts[arm][i];
        }
    }
    for (const struct map_node *node = NULL; (node = map_next(groups, node)) != NULL;) {
        const struct exposure_group *group = (const void *)node;
        struct exposure_row row = {.name = group->name};
        size_t at = count;
        memcpy(row.counts, group->counts[arm], sizeof row.counts);
        if ((row.counts[EXPOSURE_IMPRESSIONS] | row.counts[EXPOSURE_CLICKS] |
             row.counts[EXPOSURE_PURCHASES]) == 0) {
            continue;
        }
        while (at > 0 && exposure_outweighs(&row, &rows[at - 1], out_total)) {
            at--;
        }
        if (at < rows_max) {
            count += count < rows_max;
            memmove(&rows[at + 1], &rows[at], (count - 1 - at) * sizeof *rows);
            rows[at] = row;
        }
    }
    qsort(rows, count, sizeof *rows, exposure_row_compare);
    return count;
}
