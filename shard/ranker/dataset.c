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
        .chosen = memory_zalloc(stride * sizeof *dataset->chosen)};
}

void dataset_close(struct dataset *dataset)
{
    free(dataset->rows.bins);
    free(dataset->chosen);
    free(dataset->examples);
    *dataset = (struct dataset){0};
}

void dataset_add(struct dataset *dataset, const struct feature_rows *rows,
                 const bool *chosen, uint32_t targets)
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

static struct list_quality example_quality(const struct dataset *dataset,
                                           const struct example *example,
                                           const struct forest *forest)
{
    const struct feature_rows rows = dataset_rows(dataset, example);
    int32_t scores[FOREST_ROWS_MAX];
    uint8_t order[FOREST_ROWS_MAX];
    bool chosen[FOREST_ROWS_MAX];
    forest_score(forest, &rows, scores);
    forest_order(scores, rows.count, order);
    for (uint32_t i = 0; i < rows.count; i++) {
        chosen[i] = dataset->chosen[example->first + order[i]];
    }
    return list_quality_of(chosen, rows.count, example->targets);
}

struct comparison dataset_compare(const struct dataset *dataset,
                                  const struct forest *first, const struct forest *second)
{
    struct comparison result = {0};
    double count = dataset->example_count, squares = 0;
    for (uint32_t i = 0; i < dataset->example_count; i++) {
        const struct example *example = &dataset->examples[i];
        const struct list_quality a = example_quality(dataset, example, first);
        const struct list_quality b = example_quality(dataset, example, second);
        result.first.ndcg += a.ndcg / count;
        result.first.hit_rate += a.hit_rate / count;
        result.second.ndcg += b.ndcg / count;
        result.second.hit_rate += b.hit_rate / count;
        squares += (a.ndcg - b.ndcg) * (a.ndcg - b.ndcg) / count;
    }
    double mean = result.first.ndcg - result.second.ndcg;
    result.error = count > 1 ? sqrt(fmax(squares - mean * mean, 0) / (count - 1)) : 1;
    return result;
}
