/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/ranker/dataset.h"

#include <math.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

void dataset_init(struct dataset *dataset, uint32_t rows_max)
{
    size_t stride = (size_t)rows_max + FEATURE_LANES;
    *dataset = (struct dataset){
        .rows = {.bins = memory_zalloc(stride * FEATURES), .stride = stride},
        .items = memory_zalloc(stride * sizeof *dataset->items),
        .chosen = memory_zalloc(stride * sizeof *dataset->chosen)};
}

void dataset_close(struct dataset *dataset)
{
    free(dataset->rows.bins);
    free(dataset->chosen);
    free(dataset->items);
    free(dataset->examples);
    *dataset = (struct dataset){0};
}

void dataset_add(struct dataset *dataset, const struct feature_rows *rows,
                 const uint64_t *items, const bool *chosen, uint32_t targets)
{
    struct example example = {
        .first = dataset->rows.count, .count = (uint16_t)rows->count, .targets = targets};
    ASSERT((size_t)example.first + rows->count + FEATURE_LANES <= dataset->rows.stride);
    for (unsigned f = 0; f < FEATURES && rows->count > 0; f++) {
        memcpy(feature_column(&dataset->rows, f) + example.first, feature_column(rows, f),
               rows->count);
    }
    for (uint32_t row = 0; row < rows->count; row++) {
        dataset->chosen[example.first + row] = chosen[row];
        example.hits += chosen[row];
    }
    if (items != NULL) {
        memcpy(dataset->items + example.first, items, rows->count * sizeof *items);
    }
    dataset->rows.count += rows->count;
    MEMORY_APPEND(dataset->examples, dataset->example_count, dataset->example_capacity,
                  example);
}

struct feature_rows dataset_rows(const struct dataset *dataset,
                                 const struct example *example)
{
    return (struct feature_rows){.bins = dataset->rows.bins + example->first,
                                 .stride = dataset->rows.stride,
                                 .count = example->count};
}

struct list_quality list_quality_of(const bool *chosen, uint32_t count, uint32_t targets)
{
    double gain = 0, ideal = 0;
    for (uint32_t i = 0; i < DATASET_TOP; i++) {
        double discount = 1 / log2(i + 2);
        gain += i < count && chosen[i] ? discount : 0;
        ideal += i < targets ? discount : 0;
    }
    return (struct list_quality){.ndcg = ideal > 0 ? gain / ideal : 0,
                                 .hit_rate = gain > 0};
}

struct exposed_item {
    uint64_t key;
    uint64_t count;
};

void shown_counts_add(struct shown_counts *exposure, uint64_t item)
{
    struct exposed_item *entry =
        hash_table_add(&exposure->items, sizeof *entry, item != 0 ? item : UINT64_MAX);
    entry->count++;
    exposure->positions++;
}

void shown_counts_finish(struct shown_counts *exposure, uint32_t catalogue,
                         struct list_quality *quality)
{
    const struct exposed_item *slots = exposure->items.slots;
    uint64_t most[DATASET_MOST_SHOWN + 1] = {0}, sum = 0;
    for (uint32_t i = 0; i < exposure->items.capacity; i++) {
        const uint64_t count = slots[i].key != 0 ? slots[i].count : 0;
        uint32_t at = DATASET_MOST_SHOWN;
        for (; at > 0 && most[at - 1] < count; at--) {
            most[at] = most[at - 1];
        }
        most[at] = count;
    }
    for (uint32_t i = 0; i < DATASET_MOST_SHOWN; i++) {
        sum += most[i];
    }
    quality->coverage = catalogue > 0 ? (double)exposure->items.count / catalogue : 0;
    quality->concentration = sum > 0 ? (double)sum / (double)exposure->positions : 0;
    hash_table_close(&exposure->items);
}

static struct list_quality example_quality(const struct dataset *dataset,
                                           const struct example *example,
                                           const struct forest *forest,
                                           struct shown_counts *exposure)
{
    const struct feature_rows rows = dataset_rows(dataset, example);
    int32_t scores[FOREST_ROWS_MAX];
    uint8_t order[FOREST_ROWS_MAX];
    bool chosen[DATASET_TOP];
    forest_rank(forest, &rows, scores, order);
    for (uint32_t i = 0; i < rows.count && i < DATASET_TOP; i++) {
        shown_counts_add(exposure, dataset->items[example->first + order[i]]);
        chosen[i] = dataset->chosen[example->first + order[i]];
    }
    return list_quality_of(chosen, rows.count, example->targets);
}

struct comparison dataset_compare(const struct dataset *dataset,
                                  const struct forest *first, const struct forest *second)
{
    struct comparison result = {0};
    struct shown_counts exposures[2] = {0};
    double count = dataset->example_count, squares = 0;
    for (uint32_t i = 0; i < dataset->example_count; i++) {
        const struct example *example = &dataset->examples[i];
        const struct list_quality a =
            example_quality(dataset, example, first, &exposures[0]);
        const struct list_quality b =
            example_quality(dataset, example, second, &exposures[1]);
        result.first.ndcg += a.ndcg / count;
        result.first.hit_rate += a.hit_rate / count;
        result.second.ndcg += b.ndcg / count;
        result.second.hit_rate += b.hit_rate / count;
        squares += (a.ndcg - b.ndcg) * (a.ndcg - b.ndcg) / count;
    }
    shown_counts_finish(&exposures[0], dataset->catalogue, &result.first);
    shown_counts_finish(&exposures[1], dataset->catalogue, &result.second);
    double mean = result.first.ndcg - result.second.ndcg;
    result.error = count > 1 ? sqrt(fmax(squares - mean * mean, 0) / (count - 1)) : 1;
    return result;
}
